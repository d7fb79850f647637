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
	"carbonio-check/platform"
)

// A queue below the size limits is judged by the reasons for which its messages are deferred.
func TestShortQueueIsJudgedByDeferralReason(t *testing.T) {
	const store = "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"
	away := []string{
		"connect to a.example.net[192.0.2.1]:25: Connection timed out", "connect to b.example.net[192.0.2.2]:25: Connection timed out",
		"connect to c.example.net[2001:db8::3]:25: Network is unreachable",
	}

	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.11", platform.ComponentMailstore), checkstest.Node("mbox2.example.com", ""))
	for name, c := range map[string]struct {
		reasons  []string
		age      time.Duration
		relay    string
		provider error
		want     checks.Status
	}{
		"port 25 is blocked":        {away, day, "", syscall.ECONNREFUSED, checks.Fail},
		"mistyped domains":          {away, day, "", nil, checks.Pass},
		"we have no descriptors":    {away, day, "", syscall.EMFILE, checks.Pass},
		"a mailstore is away":       {[]string{store}, day, "", nil, checks.Fail},
		"a mailstore is restarted":  {[]string{store}, 5 * time.Minute, "", nil, checks.Pass},
		"a filter is away":          {[]string{"connect to 127.0.0.1[127.0.0.1]:10024: Connection refused"}, day, "", nil, checks.Fail},
		"an MX record of localhost": {[]string{"connect to localhost[127.0.0.1]:25: Connection refused"}, day, "", nil, checks.Pass},
		"the relay is away":         {away[:1], day, "[a.example.net]:25", nil, checks.Fail},
		"others beside the relay":   {away, day, "relay.example.net", syscall.ECONNREFUSED, checks.Pass},
		"a wrong password":          {[]string{"SASL authentication failed; server a.example.net[192.0.2.1] said: 535 5.7.8"}, day, "a.example.net", nil, checks.Fail},
		"greylisted":                {[]string{"host a.example.net[192.0.2.1] said: 450 Greylisted"}, day, "", nil, checks.Pass},
	} {
		listed := map[string]string{}
		for _, r := range c.reasons {
			listed[postqueuePath+" -j"] += postqueueLine(deferredQueue, int(now.Add(-c.age).Unix()), r)
		}

		q, err := observeQueue(t.Context(), checks.Host{
			Files: checkstest.FakeFiles(map[string]string{"opt/zextras/common/conf/main.cf": "relayhost = " + c.relay}), Zextras: checkstest.FakeCommands(listed),
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				conn, _ := net.Pipe()
				return conn, c.provider
			}},
		}, checks.Target[checks.NoParams]{})
		require.NoError(t, err, name)

		got, _ := q.assessDeferred(scope, checks.Origin{At: now})
		require.Equal(t, c.want, got, name)
	}
}

func FuzzBlocklists(f *testing.F) {
	f.Add("warn_if_reject reject_rbl_client a=127.0.[0;1].[2..11].5*-2, reject_rbl_client")
	f.Fuzz(func(t *testing.T, text string) {
		data := parseBlocklists(map[string]string{"postscreen_dnsbl_sites": text, smtpdRestrictionParameters[0]: text})
		require.Empty(t, data.listsRejectingEveryone(), "without an answer")
		matchesReplyFilter(text, netip.IPv4Unspecified())
	})
}
