package fleetrun

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/observe"
	"carbonio-check/runner"
	"carbonio-check/subjects"
)

func TestNoteNamesTheSecretsThatEveryListedNodeGets(t *testing.T) {
	for _, name := range []string{"ACCESS", "SECRET", "LDAP", "POSTGRES", "TOKEN", "ACCOUNT"} {
		t.Setenv(name, "planted-"+name)
	}
	path := filepath.Join(t.TempDir(), "config.yaml")
	require.NoError(t, os.WriteFile(path, []byte(`
s3: [{endpoint: 'https://s3.example.com', bucket: mail, access_key: {env: ACCESS}, secret_key: {env: SECRET}}]
mailbox: {server: mail.example.com, round_trip: true, user: test@example.com, password: {env: ACCOUNT}}
logins:
  directory: {user: cn=config, password: {env: LDAP}}
  postgres: {user: monitor, password: {env: POSTGRES}}
  mesh_token: {env: TOKEN}
`), 0o600))

	suite, err := subjects.Assemble()
	require.NoError(t, err)
	loaded, err := config.Load(suite, path)
	require.NoError(t, err)

	const list = "a.example.com,b.example.com"
	for _, test := range []struct {
		inventory string
		phase     checks.Phase
		names     []string
		want      string
	}{
		{list, "", nil, `of logins.directory, logins.mesh_token, logins.postgres, mailbox and s3 went .* inventory .* --phase preinstall`},
		{list, "", []string{"s3"}, `of s3 went to every node.* list only the nodes`},
		{list, "", []string{"hosts"}, "^$"},
		{list, checks.Preinstall, nil, "^$"},
		{"../../../docs/inventories/ha", "", nil, "^$"},
	} {
		request, err := fleetproto.NewRequest(suite, "test", []string{test.inventory}, []string{path})
		require.NoError(t, err)

		opts := observe.Options{Phase: test.phase, Timeout: runner.DefaultTimeout, Parallel: 1}
		assert.Regexp(t, test.want, strings.Join(describeSharedSecrets(suite, opts, request, loaded.Settings, test.names), "\n"), "%+v", test)
	}
}
