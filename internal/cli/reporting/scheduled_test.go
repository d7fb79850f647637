package reporting

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/history"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/notify"
	"carbonio-check/report/terminal"
)

const (
	postfixDown = "DOWN mail.example.com: Postfix is stopped"
	postfixBack = "OK mail.example.com: Postfix runs again"
)

func TestAnOutageIsToldWithItsFix(t *testing.T) {
	simulate(t, fullConfig, func(t *testing.T, s *site) {
		result := s.daily(postfixStopped.withDiskAt(92))
		require.Equal(t, []string{postfixDown + " (and 1 more)"}, result.subjects())
		assert.Contains(t, result.mails[0].body, "\n  systemctl start carbonio-postfix\n")
		assert.Equal(t, []string{postfixDown + " (and 1 more)\nBroken: incoming mail, outgoing mail, webmail and mail clients.\n" +
			"- WARNING mail.example.com: the root disk is 92% full"}, result.posts)

		result = s.daily(healthy.withDiskAt(92))
		require.Equal(t, []string{postfixBack}, result.subjects())
		assert.True(t, strings.HasSuffix(result.mails[0].body, "\n\nAlso open: the root disk is 92% full.\n"), result.mails[0].body)
		assert.Regexp(t, `^mail.example.com: 1 fixed  since .*\n\nFIXED\n.* Postfix runs again \[services.units\]\n`, result.stdout)

		result = s.daily(healthy.withDiskAt(92))
		assert.Equal(t, runResult{heartbeats: []string{"GET /daily"}, looks: 1}, result)
	})
}

func TestTheRepairOfAFailureComesBeforeANewWarning(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.daily(filesStopped)
		assert.Equal(t, []string{"OK mail.example.com: Files runs again (and 1 more)"}, s.daily(healthy.withDiskAt(92)).subjects())
	})
}

func TestARepairDoesNotHideWhatIsStillDown(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		assert.Equal(t, []string{
			"1 " + postfixDown + " (and 1 more)",
			"2 DOWN mail.example.com: the root disk has free space again, but mail is still down",
			"3 DOWN mail.example.com: LDAP is stopped (and 1 more)",
			"4 OK mail.example.com: LDAP runs again; 1 problem remains",
		}, s.every(time.Hour, s.daily, postfixStopped.withDiskAt(92), postfixStopped, ldapStopped, filesStopped))
	})
}

func TestDailyRunsHoldNoOutageBack(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		assert.Equal(t, []string{
			"1 " + postfixDown, "2 " + postfixBack, "3 " + postfixDown, "4 " + postfixBack, "5 " + postfixDown,
			"6 " + postfixDown + " (since 8 Jan)",
		}, s.every(day-time.Hour/2, s.daily, postfixStopped, healthy, postfixStopped, healthy, postfixStopped, postfixStopped))
	})
}

func TestTheThirdOutageWithinAnHourStandsForTheRest(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		scenes := slices.Concat(slices.Repeat([]scene{ldapStopped, healthy}, 4), []scene{healthy, healthy, healthy, ldapStopped})

		assert.Equal(t, []string{
			"1 DOWN mail.example.com: LDAP is stopped",
			"2 OK mail.example.com: LDAP runs again",
			"3 DOWN mail.example.com: LDAP is stopped",
			"4 OK mail.example.com: LDAP runs again",
			"5 DOWN mail.example.com: keeps failing: LDAP is stopped",
			"11 OK mail.example.com: LDAP runs again",
			"12 DOWN mail.example.com: LDAP is stopped",
		}, s.every(11*time.Minute, s.outages, scenes...))
	})
}

func TestTwoTimersTellEachOutageOnce(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		for _, timers := range [][2]func(...scene) runResult{{s.outages, s.daily}, {s.daily, s.outages}} {
			first, second := timers[0], timers[1]
			assert.Len(t, first(ldapStopped).mails, 1)
			assert.Empty(t, second(ldapStopped).mails)
			assert.Empty(t, first(ldapStopped).mails)

			s.wait(day)
			assert.Len(t, first(ldapStopped).mails, 1, "the reminder")
			assert.Empty(t, second(ldapStopped).mails)

			assert.Equal(t, []string{"OK mail.example.com: LDAP runs again"}, first(healthy).subjects())
			assert.Empty(t, second(healthy).mails)
		}
	})
}

func TestTheFiveMinuteTimerLeavesOtherNewsToTheDailyRun(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		quiet := s.outages(filesStopped)
		assert.Equal(t, inbox{heartbeats: []string{"GET /outages"}}, quiet.inbox)
		assert.Equal(t, 1, quiet.looks)
		assert.Empty(t, quiet.stdout)

		assert.Len(t, s.daily(filesStopped.withDiskAt(92)).mails, 1)
		assert.Empty(t, s.outages(healthy).mails)
		assert.Equal(t, []string{"OK mail.example.com: Files runs again"}, s.daily(healthy.withDiskAt(92)).subjects())
	})
}

func TestARunOfSomeChecksSaysNothingAboutTheOthers(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		assert.Len(t, s.daily(healthy.withDiskAt(92)).mails, 1)

		result := s.daily(scene{recording: "healthy", only: []string{"services", "mail"}})
		assert.Empty(t, result.mails)
		assert.Empty(t, result.stdout)
		assert.Empty(t, s.daily(healthy.withDiskAt(92)).mails)
	})
}

func TestWhatHasGoneAtTheSecondLookIsOnlyRecorded(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		result := s.daily(postfixStopped, healthy)
		assert.Equal(t, runResult{heartbeats: []string{"GET /daily"}, looks: 2, took: time.Minute}, result)

		runs, _, err := history.ReadRuns(s.opts.StateDir, history.NewestRuns)
		require.NoError(t, err)
		var page strings.Builder
		require.NoError(t, history.WriteTerminal(&page, runs, terminal.Terminal{Width: 120}, checks.Suite{}))
		assert.Contains(t, page.String(), "CAUSED NO ALERT\n  2027-01-04 06:21  services.units: carbonio-postfix on mail.example.com is stopped\n")

		assert.Equal(t, 1, s.daily(healthy.withDiskAt(92)).looks, "a warning needs no second look")
		assert.Equal(t, 2, s.daily(postfixStopped).looks)
		assert.Equal(t, 1, s.daily(postfixStopped).looks, "nor does a failure that is known")
	})
}

func TestAStartingUnitGetsFiveMinutes(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		result := s.daily(mailboxStarting)
		assert.Equal(t, []string{"UNKNOWN mail.example.com: the mailbox is still starting"}, result.subjects())
		assert.Equal(t, 5*time.Minute, result.took)
	})
}

func TestAnOutageDoesNotWaitForAnotherUnitsStart(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		result := s.daily(postfixStopped.replacing(`("name":"carbonio-files.service"[^{}]*"active"):"active","sub":"running"([^{}]*"for"):\d+`,
			`$1:"activating","sub":"start"$2:5000000000`))

		assert.Equal(t, []string{postfixDown + " (and 1 more)"}, result.subjects())
		assert.Contains(t, result.mails[0].body, "UNKNOWN mail.example.com: Files is still starting")
		assert.Equal(t, time.Minute, result.took)
	})
}

func TestTheSecondLookStaysWithinTheDeadline(t *testing.T) {
	slow := func(s scene, takes time.Duration) scene {
		s.takes = takes
		return s
	}

	for name, test := range map[string]struct {
		first, second time.Duration
		wantLooks     int
		want          []string
	}{
		"the pause is shortened":          {5 * time.Second, 5 * time.Second, 2, nil},
		"there is no time for a look":     {20 * time.Second, 0, 1, []string{postfixDown}},
		"the second look does not finish": {5 * time.Second, 11 * time.Second, 2, []string{postfixDown}},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				s.deadline = 45 * time.Second
				result := s.daily(slow(postfixStopped, test.first), slow(healthy, test.second))

				assert.Equal(t, test.want, nilIfEmpty(result.subjects()))
				assert.Equal(t, test.wantLooks, result.looks)
				assert.LessOrEqual(t, result.took, s.deadline)
			})
		})
	}
}

func TestASecondLookWithAProbeThatWasCutShortRefutesNothing(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		cutShort := healthy.replacing(`("subject":"hosts","kind":"file",.*?)"data":`, `$1"unseen":{"code":"deadline"},"data":`)

		s.deadline = time.Hour
		assert.Equal(t, []string{postfixDown}, s.daily(postfixStopped, cutShort).subjects())
	})
}

func nilIfEmpty(texts []string) []string { return append([]string(nil), texts...) }

// stoppedAfter returns a context that a signal ends.
func stoppedAfter(t *testing.T, delay time.Duration, cause error) context.Context {
	ctx, cancel := context.WithCancelCause(t.Context())
	time.AfterFunc(delay, func() { cancel(cause) })
	return ctx
}

func TestARunThatIsStoppedBetweenItsLooksSendsNothing(t *testing.T) {
	for name, test := range map[string]struct {
		timer notify.Timer
		cause error
	}{
		"outages": {notify.OutagesTimer, app.ErrTerminated},
		"Ctrl-C":  {notify.NodeTimer, context.Canceled},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				result := s.run(stoppedAfter(t, 30*time.Second, test.cause), test.timer, []scene{postfixStopped})
				assert.Equal(t, app.ExitInterrupted, result.err)
				assert.Empty(t, result.inbox)
				assert.Equal(t, []string{postfixDown}, s.outages(postfixStopped).subjects())
			})
		})
	}
}

func TestARunUnderTimeoutDeliversItsFirstLook(t *testing.T) {
	const limit = 20 * time.Second

	for _, timer := range []notify.Timer{notify.NodeTimer, notify.FleetTimer} {
		simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
			result := s.run(stoppedAfter(t, limit, app.ErrTerminated), timer, []scene{postfixStopped})
			assert.Equal(t, app.ExitStatus(1), result.err)
			assert.Equal(t, []string{postfixDown}, result.subjects())
			assert.Len(t, result.heartbeats, 1)
			assert.Empty(t, s.daily(postfixStopped).mails)

			s.failNext([]string{"451 4.3.0 try again later"}, nil)
			result = s.run(stoppedAfter(t, limit, app.ErrTerminated), timer, []scene{ldapStopped})
			assert.Equal(t, app.ExitCannotRun, result.err)
			assert.Equal(t, limit, result.took, "it waits for no retry")
			assert.Len(t, s.daily(ldapStopped).mails, 1)
		})
	}
}

func TestThereIsNoPauseWithoutARecipient(t *testing.T) {
	for _, config := range []string{skipSection, skipSection + "notify:\n" + heartbeatSection} {
		simulate(t, config, func(t *testing.T, s *site) {
			result := s.daily(postfixStopped, healthy)
			assert.Zero(t, result.took)
			assert.Equal(t, app.ExitCannotRun, result.err)
			assert.Contains(t, result.stdout, "carbonio-postfix on mail.example.com is stopped")
		})
	}
}

func TestAnExplicitPauseNeedsNoRecipient(t *testing.T) {
	// One minute is also the default.
	for _, pause := range []time.Duration{6 * time.Second, time.Minute} {
		config := skipSection + "notify:\n  recheck_after: " + pause.String() + "\n" + heartbeatSection

		for _, timer := range []notify.Timer{notify.NodeTimer, notify.OutagesTimer} {
			simulate(t, config, func(t *testing.T, s *site) {
				run := func(scenes ...scene) runResult { return s.run(t.Context(), timer, scenes) }
				before := run(healthy)
				require.NotEqual(t, app.ExitStatus(1), before.err)

				passing := run(postfixStopped, healthy)
				assert.Equal(t, pause, passing.took)
				assert.Equal(t, before.err, passing.err)
				assert.Empty(t, passing.stdout)
				assert.Len(t, passing.heartbeats, 1)

				lasting := run(postfixStopped)
				assert.Equal(t, 2, lasting.looks)
				assert.Equal(t, app.ExitCannotRun, lasting.err)
				assert.Contains(t, lasting.stdout, "carbonio-postfix on mail.example.com is stopped")

				assert.Zero(t, run(postfixStopped).took, "a known failure is not checked twice")
			})
		}
	}
}

func TestOnlyTemporaryErrorsAreRetried(t *testing.T) {
	simulate(t, fullConfig, func(t *testing.T, s *site) {
		s.failNext([]string{"451 4.3.0 try again later", fakemail.Drop}, []int{http.StatusServiceUnavailable, http.StatusTooManyRequests})
		result := s.daily(postfixStopped)
		assert.Equal(t, []string{postfixDown}, result.subjects())
		assert.Len(t, result.posts, 1)
		assert.Len(t, result.heartbeats, 1)
		assert.Empty(t, result.stderr)

		s.failNext([]string{"550 5.1.1 no such user"}, []int{http.StatusNotFound})
		result = s.daily(healthy)
		assert.Equal(t, app.ExitCannotRun, result.err)
		assert.Empty(t, result.inbox)
		assert.Zero(t, result.took)
	})
}

func TestTheHeartbeatFollowsNoRedirect(t *testing.T) {
	simulate(t, strings.Replace(mailOnlyConfig, "file: daily", "file: moved", 1), func(t *testing.T, s *site) {
		result := s.daily(healthy)
		assert.Equal(t, app.ExitCannotRun, result.err)
		assert.Empty(t, result.heartbeats)
		assert.Contains(t, result.stderr, "redirects")
		assert.NotContains(t, result.stderr, s.webURL)
	})
}

func TestOneTimerCannotBeatForAnother(t *testing.T) {
	simulate(t, skipSection+"notify:\n  heartbeat: {url: {file: daily}}\n", func(t *testing.T, s *site) {
		assert.Empty(t, s.outages(healthy).heartbeats)
		assert.Equal(t, []string{"GET /daily"}, s.run(t.Context(), notify.FleetTimer, []scene{healthy}).heartbeats)

		s.configure(skipSection + "notify:\n  heartbeat: {url: {file: daily}, fleet_url: {file: outages}}\n")
		assert.Equal(t, []string{"GET /outages"}, s.run(t.Context(), notify.FleetTimer, []scene{healthy}).heartbeats)
	})
}

func TestAnInvalidConfigurationIsToldBeforeAnyHasLoaded(t *testing.T) {
	simulate(t, "waiver: []\n"+mailOnlyConfig, func(t *testing.T, s *site) {
		assert.Equal(t, []string{"1 " + invalidConfig, "3 " + invalidConfig}, s.every(12*time.Hour, s.outages, healthy, healthy, healthy))

		s.configure(mailOnlyConfig)
		s.outages(healthy)
		s.configure("polcy: {}\n" + mailOnlyConfig)
		assert.Len(t, s.outages(healthy).mails, 1, "another mistake is news")
	})
}

func TestARunWaitsForTheOtherTimer(t *testing.T) {
	for _, locked := range []string{".", channelStateDir} {
		simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
			store, err := history.Open(filepath.Join(s.opts.StateDir, locked))
			require.NoError(t, err)
			time.AfterFunc(6*time.Minute, store.Close)

			result := s.daily(healthy)
			require.NoError(t, result.err)
			assert.Equal(t, inbox{heartbeats: []string{"GET /daily"}}, result.inbox)
			assert.GreaterOrEqual(t, result.took, 6*time.Minute)
		})
	}
}

func TestAnUnwritableStateRepeatsNoMessage(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		s.write("state", "not a directory")
		assert.Equal(t, []string{"1 " + postfixDown}, s.every(5*time.Minute, s.outages, postfixStopped, postfixStopped))

		require.NoError(t, os.Remove(filepath.Join(s.dir, "state")))
		assert.Equal(t, []string{"2 " + postfixBack}, s.every(5*time.Minute, s.outages, postfixStopped, healthy, healthy))
	})
}

func TestADiskIsNewsEachTimeItsFreeSpaceHalves(t *testing.T) {
	simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
		var scenes []scene
		for _, percent := range []int{92, 95, 96, 92, 96, 97, 98} {
			scenes = append(scenes, healthy.withDiskAt(percent))
		}

		assert.Equal(t, []string{
			"1 WARNING mail.example.com: the root disk is 92% full",
			"3 WARNING mail.example.com: the root disk is 96% full",
			"7 WARNING mail.example.com: the root disk is 98% full",
		}, s.every(time.Hour, s.daily, scenes...))
	})
}

func TestAFailureThatOutlivesItsCauseIsTold(t *testing.T) {
	// LDAP runs again, but Postfix still gets the answers of the outage.
	lookupsFail := healthy.withObservationsOf(ldapStopped, `{"subject":"mail","kind":"lookup",`)

	for name, timer := range map[string]notify.Timer{"daily": notify.NodeTimer, "outages": notify.OutagesTimer} {
		t.Run(name, func(t *testing.T) {
			simulate(t, mailOnlyConfig, func(t *testing.T, s *site) {
				run := func(seen scene) runResult { return s.run(t.Context(), timer, []scene{seen}) }
				run(ldapStopped)

				result := run(lookupsFail)
				require.Equal(t, []string{"DOWN mail.example.com: LDAP runs again, but mail is still down"}, result.subjects())
				assert.Contains(t, result.mails[0].body, "\nFix:\n")
				assert.Equal(t, []string{"OK mail.example.com: Postfix's LDAP lookups work again"}, run(healthy).subjects())
			})
		})
	}
}
