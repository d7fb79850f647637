package debuglog

import (
	"encoding/base64"
	"errors"
	"log"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// installForTest installs the debug log until the test ends, and returns its redactor and its output.
func installForTest(t *testing.T) (*Redactor, *strings.Builder) {
	t.Helper()
	previous, previousOutput, previousFlags := slog.Default(), log.Writer(), log.Flags()
	t.Cleanup(func() {
		slog.SetDefault(previous)
		log.SetOutput(previousOutput)
		log.SetFlags(previousFlags)
	})

	output := &strings.Builder{}
	return Install(output), output
}

func TestRecordsAreWrittenAsText(t *testing.T) {
	_, output := installForTest(t)

	slog.DebugContext(t.Context(), "command ended", "args", []string{"-f", "x"}, "duration", time.Second, "exit_status", 3)

	assert.Contains(t, output.String(), `level=DEBUG msg="command ended" args="[-f x]" duration=1s exit_status=3`)
}

func TestPlantedSecretsAreRemoved(t *testing.T) {
	const configured, learned = `SEKRET "one" & SEKRET/two`, "SEKRET3"
	redactor, output := installForTest(t)
	host := redactor.WatchHost(checks.Host{Secret: func(platform.SecretRef) (string, error) { return configured, nil }})

	secret, err := host.Secret(platform.SecretRef{Env: "PASSWORD"})
	require.NoError(t, err)
	require.Equal(t, configured, secret)
	host.RegisterSecret(learned)
	host.RegisterSecret(learned + "-SEKRET4")
	host.RegisterSecret("")

	encoded := base64.StdEncoding.EncodeToString([]byte(configured))
	slog.DebugContext(t.Context(), "message with "+learned,
		"args", []string{"-w", configured, "password=" + configured, learned + "-SEKRET4", encoded},
		"address", "host/"+url.PathEscape(configured),
		"error", errors.New("refused "+learned),
		"unregistered", []string{"https://user:SEKRET5@example.com/", "token=SEKRET6"},
		slog.Group("group", "nested", learned),
	)

	assert.NotContains(t, output.String(), "SEKRET")
	assert.NotContains(t, output.String(), encoded)
	assert.Contains(t, output.String(), "address=host/[redacted] ")
}

func TestPackageLogStaysSilent(t *testing.T) {
	_, output := installForTest(t)

	log.Print("Unsolicited response received on idle HTTP channel")

	assert.Empty(t, output.String())
}
