package services

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

// judgeForeignData returns the finding on a Patroni that has refused its data two minutes ago.
func judgeForeignData(t *testing.T, config string, later ...unitEvent) checks.Finding {
	t.Helper()
	const age = 2 * time.Minute
	now := time.Now()
	text := journalOfEvents(now, unitEvent{age, startedMessages}) +
		now.Add(-age).Format(time.RFC3339) + " mail patroni[7]: " + upstreamLogLines[logSource{Unit: "patroni"}][0] + "\n" +
		journalOfEvents(now, append([]unitEvent{{age, exitedMessages}}, later...)...)
	host := checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{rhelPatroniConfigPath[1:]: config}),
		Machine: checkstest.FakeMachine{},
		Run:     func(context.Context, string, ...string) (string, error) { return carbonio.NewestFirst(text), nil },
	}

	scope := checkstest.Scope(checkstest.Node("svc2", "10.0.0.12", platform.ComponentDatabase))
	module := &checks.Module{Name: Module.Name, Checks: []*checks.Check{logsCheck}, Judge: judge}
	findings, _ := judge(scope, checks.NewObservations(checkstest.Observe(t, module, scope, host)))

	i := slices.IndexFunc(findings, func(finding checks.Finding) bool { return finding.Target == "system ID mismatch" })
	require.GreaterOrEqual(t, i, 0)
	return findings[i]
}

func TestForeignDataIsMovedAsideByItsPath(t *testing.T) {
	for setting, want := range map[string]string{
		"/srv/pg/":             "/srv/pg",
		`"/srv/pg" # new disk`: "/srv/pg",
		"/srv/pg; reboot":      "/var/lib/postgresql/16/main",
	} {
		remedy := judgeForeignData(t, "postgresql:\n  data_dir: "+setting+"\n").Remedy.String()
		assert.Regexp(t, `(?s)grep -w Leader &&.*! pgrep .*mv -T --backup=numbered `+want+` .*systemctl start patroni`, remedy)
		assert.NotRegexp(t, `(?m)^[^#\n]*\bmv |\brm |reboot`, remedy)
	}
}

func TestForeignDataIsForgottenOncePatroniRuns(t *testing.T) {
	assert.Equal(t, checks.Skip, judgeForeignData(t, "", unitEvent{time.Minute, startedMessages}).Status)
	assert.Equal(t, checks.Warn, judgeForeignData(t, "", unitEvent{0, startedMessages}).Status, "this start may still fail")
}
