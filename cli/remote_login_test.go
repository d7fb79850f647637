package cli

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/machine"
)

// The real tests show that the servers accept this login.
func TestLoginFromFlags(t *testing.T) {
	const password = "not-the-password"
	t.Chdir(t.TempDir())
	t.Cleanup(func() { newLocalHost = machine.Local })
	require.NoError(t, os.WriteFile("password", []byte(password), 0o600))
	require.NoError(t, os.WriteFile("login.yml", []byte(`logins:
  postgres: {user: configured, password: {env: UNSET}}
  postgres_unverified: [svc3.example.com]
`), 0o600))

	bubble.Run(t, func(t *testing.T) {
		host := demotest.Start(t, demo.Options{Installed: true}).Host("svc1.example.com")
		newLocalHost = func(string, time.Duration) (checks.Host, error) { return host, nil }
		run := func(command string) string {
			output, _ := runForOutput(t, strings.Fields(command+" --servers svc1.example.com,svc2.example.com")...)
			assert.NotContains(t, output, password)
			return strings.Join(strings.Fields(output), " ")
		}

		for _, subject := range []string{"postgres", "ldap"} {
			screen := run(subject + " -v")
			assert.Contains(t, screen, "(no --password-file)")
			assert.NotContains(t, screen, "logins.")
		}
		assert.Contains(t, run("postgres --password-file password"), "--password-file counts as logins.postgres_unverified")
		assert.NotContains(t, run("ldap --password-file password"), "logins.")

		for command, user := range map[string]string{
			"ldap":                               "cn=config",
			"ldap --user cn=typed":               "cn=typed",
			"postgres":                           "carbonio_adm",
			"postgres -c login.yml":              "configured",
			"postgres -c login.yml --user typed": "typed",
		} {
			observed := run("observe " + command + " --password-file password")
			header, _, _ := strings.Cut(observed, `{"topology"`)
			assert.Contains(t, header, `{"user":"`+user+`","password":{"file":"password"}}`)
			assert.Equal(t, strings.HasPrefix(command, "postgres"),
				strings.Contains(header, `"logins.postgres_unverified":["svc1.example.com","svc2.example.com"]`), command)
		}
	})
}
