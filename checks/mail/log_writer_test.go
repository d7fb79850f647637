package mail

import (
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/maillog"
)

func TestCauseOfAStoppedLog(t *testing.T) {
	type state struct {
		syslogDaemon
		gap  maillog.Gap
		free uint64
	}

	for name, test := range map[string]struct {
		change func(*state)
		want   logCause
	}{
		"no sign":            {func(*state) {}, logCauseUnknown},
		"stopped":            {func(s *state) { s.pid = 0 }, logCauseStopped},
		"starting":           {func(s *state) { s.pid, s.unit.Queued = 0, true }, ""},
		"started since":      {func(s *state) { s.unit.For = time.Second }, ""},
		"masked":             {func(s *state) { s.pid, s.unit.File = 0, "masked" }, ""},
		"masked, no journal": {func(s *state) { s.pid, s.unit.File, s.gap.IsInJournal = 0, "masked", false }, logCauseStopped},
		"just removed":       {func(s *state) { s.pid, s.unit.Load = 0, systemd.LoadStateNotFound }, logCauseNoDaemon},
		"never installed":    {func(s *state) { s.pid, s.unit.Load, s.gap.LastLine = 0, systemd.LoadStateNotFound, time.Time{} }, ""},
		"forwarding":         {func(s *state) { s.rules = maillog.Rules{SendsElsewhere: true} }, ""},
		"no rule":            {func(s *state) { s.rules = maillog.Rules{} }, logCauseNoRule},
		"full disk":          {func(s *state) { s.free = 0 }, logCauseFullDisk},
		"filtered sessions":  {func(s *state) { s.rules.MayFilter, s.gap.HasOnlySessions = true, true }, ""},
		"missing messages":   {func(s *state) { s.rules.MayFilter = true }, logCauseUnknown},
	} {
		now := time.Now()
		s := state{
			name:  "rsyslog",
			pid:   7,
			rules: maillog.Rules{File: programs.MailLog},
			gap:   maillog.Gap{LastLine: now.Add(-time.Hour), LastActivity: now.Add(-time.Minute), IsInJournal: true},
			free:  1 << 30,
		}
		test.change(&s)

		host := checks.Host{Files: fstest.MapFS{}, Machine: checkstest.FakeMachine{Usages: map[string]checks.Usage{"/var/log": {Total: 1 << 30, Free: s.free}}}}
		assert.Equal(t, test.want, s.explain(t.Context(), host, s.gap, programs.MailLog), name)
	}
}
