package site

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

func TestLongTextOfAFailedCommandIsKept(t *testing.T) {
	tests := map[string]struct {
		output string
		status int
		want   []string
	}{
		"the fault on the second line": {"CRITICAL:\n\nrelay refuses mail\n", 2, []string{"relay refuses mail"}},
		"before performance data":      {"CRITICAL | a=1\nfirst\nsecond | b=2\nc=3\n", 2, []string{"first", "second"}},
		"a bar that is text":           {"UNKNOWN\nUsage: x [-4|-6]\n", 3, []string{"Usage: x [-4|-6]"}},
		"only five lines":              {"WARNING\n1\n2\n3\n4\n5\n6\n", 1, []string{"1", "2", "3", "4", "5"}},
		"without a password":           {"CRITICAL\nlogin hunter2hunter2 failed\n", 2, []string{"login [redacted] failed"}},
		"not after a success":          {"OK\nall is well\n", 0, nil},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			run := func(context.Context, string, ...string) (string, error) {
				if test.status == 0 {
					return test.output, nil
				}
				return test.output, &checks.ExitError{Code: test.status}
			}
			host := checks.Host{Plugin: func(string) checks.Command { return run }}
			params := commandParams{entry: Entry{Command: []string{"check_relay", "--password", "hunter2hunter2"}}}

			data, err := observeCommand(t.Context(), host, checks.Target[commandParams]{Ask: params})
			require.NoError(t, err)
			require.Equal(t, test.want, data.Details)
		})
	}
}

func TestCommandThatTheControlNodeKeptBackIsAnError(t *testing.T) {
	scope := checks.Scope{Settings: checks.Settings{}, Vantages: []checks.Vantage{{Node: "mta1"}}}
	scope.Topology.Nodes = []platform.Node{{Name: "mta1"}}
	siteCommandsSetting.Set(scope.Settings, []Entry{{Name: "relay", Nodes: []string{"mta1"}}})

	_, err := commandTargets(scope, checks.Host{})
	require.ErrorContains(t, err, "did not send the command of relay")
}
