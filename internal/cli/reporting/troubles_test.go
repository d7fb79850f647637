package reporting

// This file tests that each trouble gives one alert and one OK, also if it hits carbonio-check itself.

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/need"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/config"
)

const (
	invalidConfig = "UNKNOWN mail.example.com: cannot check, invalid configuration"
	runFailed     = "UNKNOWN mail.example.com: cannot check, the run has failed"
	checksRun     = "OK mail.example.com: the checks run again"
)

func TestAnyErrorInTheConfigurationGivesOneAlertAndOneOK(t *testing.T) {
	for name, spoil := range map[string]func(s *site){
		"an unknown key":     func(s *site) { s.configure("polcy: {}\n" + mailOnlyConfig) },
		"its syntax":         func(s *site) { s.configure(mailOnlyConfig + "maintenance:\n- reason: kernel: reboot\n") },
		"the section's name": func(s *site) { s.configure(strings.Replace(mailOnlyConfig, "notify:", "notfy:", 1)) },
		"a recipient":        func(s *site) { s.configure(strings.Replace(mailOnlyConfig, "ann@", "ann", 1)) },
		"a custom check":     func(s *site) { s.configure(strings.Replace(mailOnlyConfig, "system.cpu", "site.none", 1)) },
		"a missing file":     func(s *site) { require.NoError(s.t, os.Remove(s.configPath())) },
		"an unsafe file":     func(s *site) { s.configErr = config.ErrUnsafeSystemFile },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				require.Len(t, s.daily(filesStopped).mails, 1)

				spoil(s)
				first := s.outages(healthy)
				assert.True(t, isFailure(first.err))
				assert.Equal(t, inbox{mails: first.mails}, first.inbox, "no heartbeat")
				assert.Equal(t, []string{invalidConfig}, first.subjects())
				assert.Empty(t, s.every(time.Hour, s.daily, healthy, healthy))
				assert.Empty(t, s.outages(healthy).inbox)

				s.wait(day)
				assert.Equal(t, []string{"1 " + invalidConfig}, s.every(time.Hour, s.daily, healthy, healthy), "the reminder")

				s.wait(2 * day)
				s.configure(mailOnlyConfig + "# mended\n")
				s.configErr = nil
				assert.Equal(t, []string{checksRun}, s.daily(filesStopped).subjects())
				assert.Empty(t, s.outages(filesStopped).mails)
				assert.Equal(t, []string{"OK mail.example.com: Files runs again"}, s.daily(healthy).subjects())
			})
		})
	}
}

func TestTheEndOfAnErrorDoesNotHideAnOutage(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.outages(postfixStopped)
		s.configure("[")
		s.outages(postfixStopped)

		s.configure(mailOnlyConfig)
		assert.Equal(t, []string{"DOWN mail.example.com: the checks run again, but mail is still down"}, s.outages(postfixStopped).subjects())
	})
}

func TestWhoIsNotToldOfAnErrorInTheConfiguration(t *testing.T) {
	for name, prepare := range map[string]func(s *site){
		"a recipient who was removed": func(s *site) {
			s.daily(healthy)
			s.configure(skipSection)
			s.daily(healthy)
			s.configure("[")
		},
		"the recipient of another configuration": func(s *site) {
			s.daily(healthy)
			s.configName = "other.yaml"
			s.configure("[")
		},
		"the recipient in an unsafe file": func(s *site) { s.configErr = config.ErrUnsafeSystemFile },
		"the recipient in a state that others can write": func(s *site) {
			s.daily(healthy)
			require.NoError(s.t, os.Chmod(s.opts.StateDir, 0o777))
			s.configure("[")
		},
		"the recipient in another user's file": func(s *site) {
			need.Root(s.t)
			require.NoError(s.t, os.Chown(s.configPath(), 65534, 0))
			s.daily(healthy)
			s.configure("[")
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				prepare(s)
				result := s.daily(healthy)
				assert.True(t, isFailure(result.err))
				assert.Empty(t, result.inbox)
			})
		})
	}
}

func TestOnlyTheFailedCommandEndsItsFailure(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		failing := scene{err: errors.New("the inventory is missing")}
		some := scene{recording: "healthy", only: []string{"services"}}

		assert.Equal(t, []string{"1 " + runFailed}, s.every(time.Hour, s.daily, failing, some, failing))
		assert.Empty(t, s.outages(healthy).mails)

		s.failNext([]string{"550 5.1.1 no such user"}, nil)
		undelivered := s.daily(healthy)
		assert.Equal(t, app.ExitCannotRun, undelivered.err)
		assert.Empty(t, undelivered.inbox)
		assert.Equal(t, []string{"1 " + checksRun}, s.every(time.Hour, s.daily, healthy, healthy))
	})
}

func TestAnOutputThatCannotBeWrittenIsOneTrouble(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.opts.Outputs = []string{"json=/dev/full"}
		assert.Equal(t, []string{"1 " + runFailed}, s.every(time.Hour, s.daily, healthy, healthy, healthy))

		s.opts.Outputs = []string{"tty"}
		assert.Equal(t, []string{"1 " + checksRun}, s.every(time.Hour, s.daily, healthy, healthy))
	})
}

func TestNewsWithoutARecipientIsUndelivered(t *testing.T) {
	simulate(t, skipSection+"notify:\n"+heartbeatSection, func(t *testing.T, s *site) {
		for range 2 {
			result := s.outages(postfixStopped)
			assert.Equal(t, app.ExitCannotRun, result.err)
			assert.Empty(t, result.heartbeats)
			assert.Contains(t, result.stderr, `the alert "`+postfixDown+`" has no recipient`)
		}

		quiet := s.daily(healthy)
		require.NoError(t, quiet.err)
		assert.Len(t, quiet.heartbeats, 1)
	})
}

func TestAnotherConfigurationEndsNoProblem(t *testing.T) {
	waiver := "waivers: [{check: services.units, accept: fail, reason: unused, until: 2099-01-01}]\n"
	skip := strings.Replace(mailOnlyConfig, "skip: [", "skip: [{check: services, reason: test}, {check: mesh, reason: test}, ", 1)

	for name, other := range map[string]struct {
		config string
		seen   scene
	}{
		"it passes":       {mailOnlyConfig, healthy},
		"it has a waiver": {waiver + mailOnlyConfig, filesStopped},
		"it has a skip":   {skip, filesStopped},
		"it finds it too": {mailOnlyConfig, filesStopped},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				require.Len(t, s.daily(filesStopped).mails, 1)

				for range 2 {
					s.configName = "other.yaml"
					s.configure(other.config)
					result := s.daily(other.seen)
					assert.Empty(t, result.mails)
					assert.Empty(t, result.stdout)

					s.configName = "config.yaml"
					assert.Empty(t, s.daily(filesStopped).mails)
				}
				assert.Equal(t, []string{"OK mail.example.com: Files runs again"}, s.daily(healthy).subjects())
			})
		})
	}
}

func TestWhichConfigurationsAreTheSame(t *testing.T) {
	t.Chdir(t.TempDir())
	identify := func(stateDir, path string) string { return NewStateDir(stateDir).identifyConfig([]string{path}) }

	assert.Equal(t, identify("/builds/1/cache/state", "/builds/1/a.yaml"), identify("/srv/2/x/cache/state", "/srv/2/x/a.yaml"))
	assert.Equal(t, identify("/builds/1/state", "/etc/a.yaml"), identify("/builds/2/x/state", "/etc/a.yaml"))
	assert.Equal(t, identify("state", "./a.yaml"), identify(absolutePath("state"), absolutePath("a.yaml")))
	assert.NotEqual(t, identify("/srv/state", "/srv/1/a.yaml"), identify("/srv/state", "/srv/2/a.yaml"))
}

func TestARenamedConfigurationEndsWhatItHasFound(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.daily(filesStopped)

		s.configName = "renamed.yaml"
		s.configure(mailOnlyConfig)
		assert.Equal(t, []string{"2 OK mail.example.com: Files runs again"}, s.every(time.Hour, s.daily, filesStopped, healthy))
	})
}

func TestAWorseStatusAlertsFromAnyConfigurationOnce(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		var subjects []string
		for range 3 {
			for _, job := range []struct {
				name string
				seen scene
			}{{"config.yaml", healthy.withDiskAt(92)}, {"other.yaml", healthy.withDiskAt(99).replacing(`"free":1000000000,`, `"free":1000,`)}} {
				s.configName = job.name
				s.configure(mailOnlyConfig)
				subjects = append(subjects, s.daily(job.seen).subjects()...)
			}
		}

		require.Len(t, subjects, 2)
		assert.Regexp(t, "^WARNING", subjects[0])
		assert.Regexp(t, "^(PROBLEM|DOWN)", subjects[1])
	})
}
