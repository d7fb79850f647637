package site

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// observeFailingCommand returns the recorded outcome of a command that prints stdout and stderr, and then fails.
func observeFailingCommand(t *testing.T, command []string, stdout, stderr string) commandData {
	t.Helper()
	host := checks.Host{Plugin: func(string) checks.Command {
		return func(context.Context, string, ...string) (string, error) {
			return stdout, &checks.ExitError{Code: nagiosExitCritical, Stderr: stderr}
		}
	}}
	target := checks.Target[commandParams]{Ask: commandParams{entry: Entry{Command: command}}}

	outcome, err := observeCommand(t.Context(), host, target)
	require.NoError(t, err)
	return outcome
}

func TestRepeatedSecretsAreNotRecorded(t *testing.T) {
	for _, args := range [][]string{
		{"--api-key", "hunter2"},
		{"--apikey=hunter2"},
		{"--access_key", "hunter2"},
		{"--credentials", "hunter2"},
		{"--bind-pw", "hunter2"},
		{"-token", "hunter2"},
		{"-C", "hunter2"},
		{"-w", "hunter2"},
		{"-whunter2"},
		{"-A", "hunter2"},
		{"-X", "hunter2"},
		{"-a", "me:hunter2"},
		{"PGPASSWORD=hunter2"},
		{"-k", "X-Api-Key: hunter2"},
		{"--header=Authorization: Bearer hunter2"},
		{"-c", "check --password 'hunter2' | head"},
		{"https://me:hunter2@example.com/"},
		{"-P", "hunt", "--token", "hunter2"},
	} {
		command := append([]string{"check"}, args...)

		outcome := observeFailingCommand(t, command, "refused hunter2 | hunter2=1", strings.Join(args, " "))

		assert.NotContains(t, fmt.Sprint(outcome), "er2", args)
	}
}

func TestValueOfRejectedOptionIsNotRecorded(t *testing.T) {
	for stderr, command := range map[string][]string{
		"unrecognized option '--pssword=hunter2'": {"check", "--pssword=hunter2"},
		"unrecognized arguments: --tokn hunter2":  {"check", "--tokn", "hunter2"},
	} {
		assert.NotContains(t, observeFailingCommand(t, command, "", stderr).Stderr, "hunter2")
	}
}

func TestTruncationLeavesNoPartOfASecret(t *testing.T) {
	stdout := strings.Repeat("x", 1004) + " https://me:hunter2hunter2@example.com/"
	stderr := "the machine cut this line within hunter2h"

	outcome := observeFailingCommand(t, []string{"check", "--token", "hunter2has-more"}, stdout, stderr)

	assert.NotContains(t, fmt.Sprint(outcome), "hunter")
}

func TestOrdinaryArgumentsAreRecorded(t *testing.T) {
	for command, message := range map[string]string{
		"check_load -w 5.0,4.0,3.0":                 "load 5.0,4.0,3.0",
		"check_ping -w 100.0,20%":                   "limit 100.0,20%",
		"check -w @10:200 -w 1000000 -w 512MB":      "@10:200 1000000 512MB",
		"check_http -C 30,14":                       "expires within 30,14",
		"/usr/lib/nagios/check_procs -C postfix":    "0 processes with command name 'postfix'",
		"check_smtp --hostname relay.example.com":   "relay.example.com refused",
		"check_disk --path /opt --warning 10000000": "--path /opt --warning 10000000",
	} {
		assert.Equal(t, message, observeFailingCommand(t, strings.Fields(command), message, "").Message)
	}
}

func TestColourCodesAreDroppedBeforeSecretsAreMasked(t *testing.T) {
	stdout := "\x1b[1;31mcaf\xe9\x1b(B\x1b[m refused hun\x1b[4mter2\x1b[0m | a=1\x1b[0m\n\x1b[32m✓ größer\x1b[0m\n\x1b[0m"

	outcome := observeFailingCommand(t, []string{"check", "--token", "hunter2"}, stdout, "")

	assert.Equal(t, "caf\ufffd refused [redacted]", outcome.Message)
	assert.Equal(t, "a=1", outcome.Performance)
	assert.Equal(t, []string{"✓ größer"}, outcome.Details)
}
