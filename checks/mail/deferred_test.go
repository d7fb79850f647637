package mail

import (
	"context"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/read/postqueue"
)

// A queue below the size limits is judged by the reasons for which its messages are deferred.
func TestShortQueueIsJudgedByDeferralReason(t *testing.T) {
	const mailstoreRefused = "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"
	unreachable := []string{
		"connect to a.example.net[192.0.2.1]:25: Connection timed out",
		"connect to b.example.net[192.0.2.2]:25: Connection timed out",
		"connect to c.example.net[2001:db8::3]:25: Network is unreachable",
	}

	now := time.Now()

	tests := map[string]struct {
		reasons []string
		age     time.Duration
		relay   string
		dialErr error
		want    checks.Status
	}{
		"port 25 is blocked":        {reasons: unreachable, age: day, dialErr: syscall.ECONNREFUSED, want: checks.Fail},
		"mistyped domains":          {reasons: unreachable, age: day, want: checks.Pass},
		"no local file descriptors": {reasons: unreachable, age: day, dialErr: syscall.EMFILE, want: checks.Pass},
		"a mailstore is down":       {reasons: []string{mailstoreRefused}, age: day, want: checks.Fail},
		"a mailstore is restarted":  {reasons: []string{mailstoreRefused}, age: 5 * time.Minute, want: checks.Pass},
		"a filter is down": {
			reasons: []string{"connect to 127.0.0.1[127.0.0.1]:10024: Connection refused"},
			age:     day,
			want:    checks.Fail,
		},
		"an MX record of localhost": {
			reasons: []string{"connect to localhost[127.0.0.1]:25: Connection refused"},
			age:     day,
			want:    checks.Pass,
		},
		"the relay is down": {reasons: unreachable[:1], age: day, relay: "[a.example.net]:25", want: checks.Fail},
		"servers other than the relay are down": {
			reasons: unreachable,
			age:     day,
			relay:   "relay.example.net",
			dialErr: syscall.ECONNREFUSED,
			want:    checks.Pass,
		},
		"a wrong password": {
			reasons: []string{"SASL authentication failed; server a.example.net[192.0.2.1] said: 535 5.7.8"},
			age:     day,
			relay:   "a.example.net",
			want:    checks.Fail,
		},
		"greylisted": {
			reasons: []string{"host a.example.net[192.0.2.1] said: 450 Greylisted"},
			age:     day,
			want:    checks.Pass,
		},
	}

	for name, test := range tests {
		output := map[string]string{}
		for _, reason := range test.reasons {
			output[postqueue.Path+" -j"] += postqueueLine(deferredQueueName, int(now.Add(-test.age).Unix()), reason)
		}

		finding := findingOnMTA(t, queueCheck, checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"opt/zextras/common/conf/main.cf": "relayhost = " + test.relay,
			}),
			Zextras: checkstest.FakeCommands(output),
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				conn, _ := net.Pipe()
				return conn, test.dialErr
			}},
		})
		require.Equal(t, test.want, finding.Status, name)
	}
}

func FuzzBlocklists(f *testing.F) {
	f.Add("warn_if_reject reject_rbl_client a=127.0.[0;1].[2..11].5*-2, reject_rbl_client")
	f.Fuzz(func(t *testing.T, text string) {
		data := parseBlocklists(map[string]string{"postscreen_dnsbl_sites": text, smtpdRestrictionParameters[0]: text})
		require.Empty(t, data.listsRejectingEveryone(), "no blocklist was queried")
		matchesReplyFilter(text, netip.IPv4Unspecified())
	})
}
