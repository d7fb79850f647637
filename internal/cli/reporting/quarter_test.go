package reporting

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakemail"
)

const noHeartbeat = "no heartbeat"

// A quarter is a site whose daily timer runs, with a record of all that its administrator gets.
type quarter struct {
	*site
	// mails has the subjects, and noHeartbeat for each day on which the monitor would raise its alarm.
	mails []string
	posts []string
	// bodies has each mail in full.
	bodies strings.Builder
}

// passDay runs the daily timer, whose looks see the scenes, and waits for the next morning. Without a scene nothing runs.
func (q *quarter) passDay(looks ...scene) {
	var result runResult
	if len(looks) > 0 {
		result = q.daily(looks...)
	}

	q.mails = append(q.mails, result.subjects()...)
	if len(result.heartbeats) == 0 {
		q.mails = append(q.mails, noHeartbeat)
	}
	for _, post := range result.posts {
		subject, _, _ := strings.Cut(post, "\n")
		q.posts = append(q.posts, subject)
	}
	for _, received := range result.mails {
		fmt.Fprintf(&q.bodies, "== %s\n%s\n", received.subject, received.body)
	}
	q.wait(day - result.took)
}

func (q *quarter) passDays(scenes ...scene) {
	for _, seen := range scenes {
		q.passDay(seen)
	}
}

func repeated[T any](count int, value T) []T { return slices.Repeat([]T{value}, count) }

const attemptsPerRun = 4

// quarterEvents were written down, with their right messages, by somebody who had not read the code.
var quarterEvents = []struct {
	name string
	play func(*testing.T, *quarter)
	want []string
}{
	{name: "the first run is healthy", play: playDays(healthy)},
	{name: "a night without mail", play: playDays(healthy)},
	{name: "mail, a typo, relay attempts and wrong passwords", play: playDays(scene{recording: "mail-with-noise"})},
	{name: "the log is rotated", play: playDays(scene{recording: "log-rotated"})},
	{name: "a reboot, 23 minutes before the run", play: playDays(healthy.replacing(`"for":\d+`, `"for":1380000000000`))},
	{name: "updates want a reboot", play: playDays(scene{recording: "reboot-required"})},
	{
		name: "a certificate for 90 days nears its end, and is renewed",
		play: func(_ *testing.T, q *quarter) {
			for _, daysLeft := range []time.Duration{29, 20, 19, 6, 1, 89} {
				q.passDay(healthy.withCertificateUntil(time.Now().Add(daysLeft*day + time.Hour)))
			}
		},
		want: []string{
			"WARNING mail.example.com: certificate expires in 20 days",
			"PROBLEM mail.example.com: certificate expires in 6 days",
			"OK mail.example.com: certificate is valid and current",
		},
	},
	{
		name: "the disk fills, and is cleaned up",
		play: func(_ *testing.T, q *quarter) {
			for _, percent := range []int{70, 76, 82, 88, 92, 96, 99, 60} {
				q.passDay(healthy.withDiskAt(percent))
			}
		},
		want: []string{
			"WARNING mail.example.com: the root disk will be full on 23 Jan",
			"WARNING mail.example.com: the root disk is 96% full and runs out on 22 Jan",
			"WARNING mail.example.com: the root disk is 99% full and runs out on 22 Jan",
			"OK mail.example.com: the root disk has enough space again",
		},
	},
	{
		name: "Postfix is stopped for two runs",
		play: playDays(postfixStopped, postfixStopped, healthy),
		want: []string{
			"DOWN mail.example.com: Postfix is stopped",
			"DOWN mail.example.com: Postfix is stopped (since 24 Jan)",
			"OK mail.example.com: Postfix runs again",
		},
	},
	{
		name: "the resolver is silent for 45 seconds",
		play: func(_ *testing.T, q *quarter) { q.passDay(scene{recording: "resolver-stopped"}, healthy) },
	},
	{
		name: "the run meets a restart of the mailbox",
		play: func(_ *testing.T, q *quarter) { q.passDay(mailboxStarting, mailboxStarting, mailboxStarting, healthy) },
	},
	{
		name: "stopped Files is waived, the waiver expires, and Files is repaired",
		play: func(_ *testing.T, q *quarter) {
			until := time.Now().UTC().Add(21 * day).Format(time.DateOnly)
			q.configure(fullConfig + "waivers: [{check: services.units, target: '*carbonio-files*', accept: fail, reason: migration, until: " + until + "}]")
			for _, daysUntilNextRun := range []time.Duration{7, 1, 14, 1} {
				q.passDay(filesStopped)
				q.wait((daysUntilNextRun - 1) * day)
			}

			q.configure(fullConfig)
			q.passDay(healthy)
		},
		want: []string{
			"WARNING mail.example.com: a waiver expires on 19 Feb",
			"PROBLEM mail.example.com: Files is stopped",
			"OK mail.example.com: Files runs again (and 1 more)",
		},
	},
	{
		name: "Files stops while the webhook returns 503 for two runs",
		play: func(t *testing.T, q *quarter) {
			q.posts = nil
			q.failNext(nil, repeated(2*attemptsPerRun, http.StatusServiceUnavailable))
			q.passDays(filesStopped, filesStopped, filesStopped, healthy)
			assert.Equal(t, []string{"PROBLEM mail.example.com: Files is stopped", "OK mail.example.com: Files runs again"}, q.posts)
		},
		want: []string{
			"PROBLEM mail.example.com: Files is stopped",
			"WARNING mail.example.com: cannot notify the webhook",
			noHeartbeat,
			noHeartbeat,
			"OK mail.example.com: alerts reach all recipients again",
			"OK mail.example.com: Files runs again",
		},
	},
	{
		name: "the only channel is the own MTA, which is down for one run",
		play: func(_ *testing.T, q *quarter) {
			q.configure(mailOnlyConfig)
			q.failNext(repeated(attemptsPerRun, fakemail.Drop), nil)
			q.passDays(postfixStopped, healthy)
			q.configure(fullConfig)
		},
		want: []string{
			noHeartbeat,
			"OK mail.example.com: Postfix runs again after a fault on 26 Feb",
		},
	},
	{
		name: "a waiver is misspelt, then indented wrongly, and then removed",
		play: func(_ *testing.T, q *quarter) {
			q.configure(fullConfig + "waivers: [{chek: services.units}]")
			q.passDay(healthy)
			q.configure(fullConfig + "waivers:\n  - check: services.units\n   reason: migration\n")
			q.passDay(healthy)
			q.configure(fullConfig)
			q.passDay(healthy)
		},
		want: []string{
			"UNKNOWN mail.example.com: cannot check, invalid configuration",
			noHeartbeat,
			"UNKNOWN mail.example.com: cannot check, invalid configuration",
			noHeartbeat,
			"OK mail.example.com: the checks run again",
		},
	},
	{
		name: "a problem stays for a week",
		play: playDays(append(repeated(8, filesStopped), healthy)...),
		want: []string{
			"PROBLEM mail.example.com: Files is stopped",
			"PROBLEM mail.example.com: Files is stopped (since 3 Mar)",
			"OK mail.example.com: Files runs again",
		},
	},
	{
		name: "a message for a dead domain waits two days",
		play: playDays(scene{recording: "mail-deferred"}, scene{recording: "mail-deferred"}),
	},
	{
		name: "LDAP is stopped",
		play: playDays(ldapStopped, healthy),
		want: []string{
			"DOWN mail.example.com: LDAP is stopped",
			"OK mail.example.com: LDAP runs again",
		},
	},
	{
		name: "the mailbox is killed, and systemd restarts it",
		play: playDays(scene{recording: "mailbox-crashed"}, healthy),
		want: []string{
			"WARNING mail.example.com: the mailbox crashed and restarted",
		},
	},
	{
		name: "Carbonio is upgraded to 26.12",
		play: playDays(repeated(3, healthy.replacing(`"26\.9\b`, `"26.12`))...),
		want: []string{
			"WARNING mail.example.com: this monitor needs an update",
		},
	},
	{
		name: "the server is dead",
		play: func(_ *testing.T, q *quarter) { q.passDay() },
		want: []string{
			noHeartbeat,
		},
	},
}

func playDays(scenes ...scene) func(*testing.T, *quarter) {
	return func(_ *testing.T, q *quarter) { q.passDays(scenes...) }
}

// The events follow each other on one state. The golden file has the mails in full.
func TestSlowAQuarter(t *testing.T) {
	simulate(t, fullConfig, func(t *testing.T, s *site) {
		q := &quarter{site: s}
		for _, event := range quarterEvents {
			q.mails = nil
			event.play(t, q)
			assert.Equal(t, event.want, q.mails, event.name)
		}
		checkstest.Golden(t, "testdata/scheduled/quarter.txt", strings.ReplaceAll(q.bodies.String(), s.dir, "/etc/carbonio-check"))
	})
}
