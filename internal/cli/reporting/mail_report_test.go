package reporting

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These scripts stand in for curl.
const (
	curlDelivers    = "cat > mail"
	curlFails       = "exit 7"
	curlKillsScript = "kill -KILL $PPID"
)

// A mailReportDir is a directory with a copy of packaging/mail-report that keeps its state in the subdirectory "state".
type mailReportDir string

func newMailReportDir(t *testing.T) mailReportDir {
	t.Helper()
	script, err := os.ReadFile("../../../packaging/mail-report")
	require.NoError(t, err)
	require.Contains(t, string(script), "/var/lib/carbonio-check")

	dir := t.TempDir()
	relocated := strings.ReplaceAll(string(script), "/var/lib/carbonio-check", "state")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mail-report"), []byte(relocated), 0o600))
	require.NoError(t, os.Mkdir(filepath.Join(dir, "state"), 0o700))
	return mailReportDir(dir)
}

func (d mailReportDir) path(name string) string { return filepath.Join(string(d), name) }

// run runs mail-report on a command that prints report. It returns the script's output and the body of the mail.
func (d mailReportDir) run(t *testing.T, report, curlScript string, env ...string) (output, body string) {
	t.Helper()
	require.NoError(t, os.WriteFile(d.path("curl"), []byte("#!/bin/sh\n"+curlScript+"\n"), 0o700))
	require.NoError(t, os.WriteFile(d.path("mail"), nil, 0o600))

	command := exec.CommandContext(t.Context(), "sh", "mail-report", "printf", "%s", report)
	command.Dir = string(d)
	command.Env = []string{"PATH=" + string(d) + ":" + os.Getenv("PATH"), "MAILTO=a@example.com", "SMTP_URL=smtp://unused"}
	command.Env = append(command.Env, env...)

	printed, err := command.CombinedOutput()
	require.Equal(t, curlScript == curlDelivers, err == nil, "%v: %s", err, printed)

	mail, err := os.ReadFile(d.path("mail"))
	require.NoError(t, err)

	_, encoded, _ := strings.Cut(string(mail), "\n\n")
	decoded, err := base64.StdEncoding.DecodeString(encoded)
	require.NoError(t, err)
	return string(printed), string(decoded)
}

func TestMailReportSendsUndeliveredReportsOnce(t *testing.T) {
	dir := newMailReportDir(t)
	dir.run(t, "first", curlKillsScript)
	dir.run(t, "second", curlFails)
	dir.run(t, "", curlKillsScript)

	_, body := dir.run(t, "third", curlDelivers)
	assert.Equal(t, "first\n\nsecond\n\nthird\n", body)

	_, body = dir.run(t, "", curlDelivers)
	assert.Empty(t, body)
}

func TestMailReportWithoutWritableState(t *testing.T) {
	dir := newMailReportDir(t)
	require.NoError(t, os.Remove(dir.path("state")))

	output, body := dir.run(t, "disk full", curlDelivers)
	assert.Equal(t, "disk full\n", output)
	assert.Equal(t, "disk full\n", body)

	output, _ = dir.run(t, "disk full", curlFails)
	assert.NotContains(t, output, "tries again")
}

func TestMailReportSummarizesTheChangesInTheSubject(t *testing.T) {
	const report = "svc1.example.com: 3 new (2 problems, 1 warning), 1 fixed  since 2026-07-01 09:30 UTC\n\nNEW"
	dir := newMailReportDir(t)

	for setting, want := range map[string]string{"yes": `: 3 new \(2 problems, 1 warning\), 1 fixed`, "": ""} {
		dir.run(t, report, curlDelivers, "SUMMARY_IN_SUBJECT="+setting)

		mail, err := os.ReadFile(dir.path("mail"))
		require.NoError(t, err)
		assert.Regexp(t, `\nSubject: carbonio-check on [^ :]+`+want+`\n`, string(mail))
	}
}

func TestMailReportHasAMessageID(t *testing.T) {
	dir := newMailReportDir(t)
	dir.run(t, "report", curlDelivers)

	mail, err := os.ReadFile(dir.path("mail"))
	require.NoError(t, err)
	assert.Regexp(t, `\nMessage-ID: <\d+\.[0-9a-f]{16}@example\.com>\n`, string(mail))
}
