package mail

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/mynetworks"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

// A node probes its own services and the other MTAs.
func TestTargets(t *testing.T) {
	nodes := []platform.Node{
		checkstest.Node("mta1.example.com", "10.0.0.21", platform.ComponentMTA),
		checkstest.Node("mta2.example.com", "", platform.ComponentMTA),
		checkstest.Node("mbox1.example.com", "10.0.0.11", platform.ComponentMailstore),
	}

	tests := map[string]string{
		"mta1.example.com": "queue mta1.example.com, postfix mta1.example.com, " +
			"clamd mta1.example.com 127.0.0.1:3310, relay mta2.example.com",
		"mbox1.example.com": "relay mta1.example.com 10.0.0.21:25, relay mta2.example.com",
	}

	for node, want := range tests {
		scope := checkstest.Scope(nodes...)
		scope.Vantages[0].Node = node

		var got []string
		for _, probe := range []checks.AnyProbe{queueProbe, mynetworksProbe, antivirusProbe, openRelayProbe} {
			plan, err := probe.Plan(scope, checks.Host{})
			require.NoError(t, err)
			for _, planned := range plan {
				got = append(got, strings.TrimSpace(planned.Kind+" "+planned.Target.Name+" "+planned.Target.Address))
			}
		}

		require.Equal(t, want, strings.Join(got, ", "))
	}
}

// postqueueLine returns the line that "postqueue -j" of Postfix 3.7 prints for a message.
func postqueueLine(queue string, arrival int, reason string) string {
	return fmt.Sprintf(`{"queue_name": %q, "queue_id": "87697A4229F", "arrival_time": %d, "message_size": 296, `+
		`"forced_expire": false, "sender": "ann@example.com", `+
		`"recipients": [{"address": "bob@example.org", "delay_reason": %q}, {"address": "eve@example.org"}]}`+"\n",
		queue, arrival, reason)
}

func TestObserveQueue(t *testing.T) {
	greylisted := func(address string) string {
		return "host mx.example.org[203.0.113.9] said: 450 4.2.0 <" + address +
			">: Greylisted (in reply to RCPT TO command)"
	}

	tooLarge := errors.New("output larger than 67108864 bytes")
	unixTime := func(unix int64) time.Time { return time.Unix(unix, 0).UTC() }

	listing := postqueueLine(deferredQueueName, 1000, greylisted("bob@example.org")) +
		postqueueLine(deferredQueueName, 900, "delivery temporarily suspended: "+greylisted("eve@example.org")) +
		postqueueLine(deferredQueueName, 950, "") + postqueueLine("active", 990, "")

	counted := queueData{
		Queues:  map[string]messageTally{deferredQueueName: {3, unixTime(900)}, "active": {1, unixTime(990)}},
		Reasons: []deferralReason{{greylisted("…"), 2, unixTime(900)}},
	}

	tests := map[string]struct {
		text    string
		err     error
		want    queueData
		wantErr string
	}{
		"an empty queue": {want: queueData{Queues: map[string]messageTally{}}},
		"counted":        {text: listing, want: counted},
		"truncated output": {
			text:    listing + postqueueLine(deferredQueueName, 1, "")[:50],
			err:     tooLarge,
			want:    counted,
			wantErr: "larger than",
		},
		"no JSON": {text: listing + "Mail queue is empty\n", want: counted, wantErr: "Mail queue is empty"},
		"unrelated JSON": {
			text:    "{}\n",
			want:    queueData{},
			wantErr: "cannot be read: {}",
		},
		"the system is down": {
			err:     &checks.ExitError{Name: postqueue.Path, Code: 69, Stderr: "mail system is down"},
			want:    queueData{},
			wantErr: "mail system is down",
		},
	}

	for name, test := range tests {
		host := checks.Host{
			Files: checkstest.FakeFiles(nil),
			Zextras: func(_ context.Context, name string, args ...string) (string, error) {
				require.Equal(t, "/opt/zextras/common/sbin/postqueue -j",
					strings.Join(append([]string{name}, args...), " "))
				return test.text, test.err
			},
		}

		got, err := observeQueue(t.Context(), host, logTarget{})
		if test.wantErr == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, test.wantErr, name)
		}

		got.Progress = nil // The tests of stalled delivery cover it.
		require.Equal(t, test.want, got, name)
	}
}

type deniedFS struct{ fstest.MapFS }

func (deniedFS) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
}

func TestCountCorrupt(t *testing.T) {
	dir := "opt/zextras/data/postfix/spool/corrupt"

	tests := map[string]fs.FS{
		"0 error":  checkstest.FakeFiles(map[string]string{dir: "a file"}),
		"0 denied": deniedFS{},
		"0 ":       checkstest.FakeFiles(nil),
		"2 ":       checkstest.FakeFiles(map[string]string{dir + "/87697A4229F": "", dir + "/7CC7DA4229D": ""}),
	}

	for want, files := range tests {
		count, readErr := countCorruptMessages(checks.Host{Files: files})
		require.Equal(t, want, fmt.Sprintf("%d %s", count, readErr.Code))
	}
}

func TestObserveConfiguration(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(nil), Machine: checkstest.FakeMachine{}, Zextras: checkstest.FakeCommands(map[string]string{
		"/opt/zextras/common/sbin/postconf -x mynetworks": "mynetworks = 127.0.0.0/8, [::1]/128 10.0.0.0/24\n",
	})}

	got, err := observeMynetworks(t.Context(), host, logTarget{})
	require.NoError(t, err)
	require.Equal(t, mynetworks.List{"127.0.0.0/8", "[::1]/128", "10.0.0.0/24"}, got.Networks)

	host.Zextras = checkstest.FakeCommands(map[string]string{"/opt/zextras/common/sbin/postconf -x mynetworks": "?"})
	_, err = observeMynetworks(t.Context(), host, logTarget{})
	require.Error(t, err)
}

func TestObserveRelay(t *testing.T) {
	const denied = "454 4.7.1 <postmaster@example.net>: Relay access denied"
	loopback := netip.MustParseAddr("127.0.0.1")
	failIfSent := func(string) { t.Error("a message was sent") }

	tests := map[string]struct {
		server func(net.Conn)
		want   openRelayAttempt
	}{
		"refuses": {
			server: fakemail.Server{Port: 25, Refuses: denied, Take: failIfSent}.ServeConn,
			want:   openRelayAttempt{Contact: peer.Contact{State: peer.Open}, Source: loopback, Refusal: denied},
		},
		"relays": {
			server: fakemail.Server{Port: 25, Take: failIfSent}.ServeConn,
			want:   openRelayAttempt{Contact: peer.Contact{State: peer.Open}, Source: loopback, Accepted: true},
		},
		"is not an MTA": {
			server: replyAndClose("HTTP/1.1 400 Bad Request\r\n"),
			want: openRelayAttempt{
				Contact: peer.Contact{State: peer.WrongProtocol, Words: "mail server"},
				Source:  loopback,
			},
		},
		"never ends": {
			server: replyAndClose(strings.Repeat("220-and\r\n", maxSMTPReplyBytes/8)),
			want: openRelayAttempt{
				Contact: peer.Contact{State: peer.WrongProtocol, Words: "mail server"},
				Source:  loopback,
			},
		},
		"hangs up": {
			server: replyAndClose(""),
			want:   openRelayAttempt{Contact: peer.Contact{State: peer.HungUp}, Source: loopback},
		},
		"is overloaded": {
			server: replyAndClose("421 4.3.2 All server ports are busy\r\n"),
			want: openRelayAttempt{
				Contact: peer.Contact{State: peer.Open},
				Source:  loopback,
				Refusal: "421 4.3.2 All server ports are busy",
			},
		},
	}

	for name, test := range tests {

		host := checks.Host{
			Machine: checkstest.FakeMachine{Name: "mbox1.example.com"},
			Network: checkstest.FakeNetwork{},
		}

		target := checks.Target[checks.NoParams]{Address: checkstest.Serve(t, test.server)}

		got, err := observeOpenRelay(t.Context(), host, target)
		require.NoError(t, err, name)
		require.Equal(t, test.want, got, name)
	}

	_, err := observeOpenRelay(t.Context(), checks.Host{}, checks.Target[checks.NoParams]{})
	require.ErrorIs(t, err, checks.ErrNoAddress)
}

// replyAndClose returns a server that sends reply and closes the connection.
func replyAndClose(reply string) func(net.Conn) {
	return func(c net.Conn) { fmt.Fprint(c, reply) }
}

// closedAddress returns a loopback address on which nothing listens.
func closedAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, listener.Close())
	return listener.Addr().String()
}

func TestObserveScanner(t *testing.T) {
	listening := checkstest.Serve(t, fakemail.ClamdHandler("ClamAV 1.4.3/27434/Mon Oct 21 08:55:12 2024"))
	web := checkstest.Serve(t, replyAndClose("HTTP/1.1 400 Bad Request\r\n"))
	closed := closedAddress(t)

	tests := map[string]struct {
		address  string
		programs []checks.Process
		service  string // service is the one that LDAP enables. Without it, the node has no LDAP.
		want     string
	}{
		"responds": {
			address: listening,
			want:    "open ClamAV 1.4.3 2024-10-21 running:false disabled:false unasked:",
		},
		"another program": {address: web, want: "stranger  0001-01-01 running:false disabled:false unasked:"},
		"starts": {
			address:  closed,
			programs: []checks.Process{{Name: "clamd"}},
			want:     "refused  0001-01-01 running:true disabled:false unasked:",
		},
		"is down": {
			address: closed,
			service: "antivirus",
			want:    "refused  0001-01-01 running:false disabled:false unasked:",
		},
		"is disabled": {
			address: closed,
			service: "mta",
			want:    "refused  0001-01-01 running:false disabled:true unasked:",
		},
		"LDAP cannot be queried": {
			address: closed,
			want:    "refused  0001-01-01 running:false disabled:false unasked:error",
		},
	}

	for name, test := range tests {
		host := checks.Host{
			Files: checkstest.FakeFiles(map[string]string{
				"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname",
					"mta1.example.com"),
			}),
			Machine: checkstest.FakeMachine{Programs: test.programs},
			Network: checkstest.FakeNetwork{},
			Zextras: checkstest.FakeCommands(nil),
		}
		if test.service != "" {
			servers := map[string]provisioningtest.Values{"mta1.example.com": {provisioning.ServiceEnabled: {test.service}}}
			host = provisioningtest.Serve(host, "mta1.example.com", provisioningtest.Directory{Servers: servers})
		}

		got, err := observeAntivirus(t.Context(), host, checks.Target[checks.NoParams]{Address: test.address})
		require.NoError(t, err, name)

		if !got.Signatures.IsZero() {
			got.Signatures = got.Signatures.Local()
		}

		require.Equal(t, test.want, fmt.Sprintf("%s %s %s running:%v disabled:%v unasked:%s",
			got.State, got.Version, got.Signatures.Format(time.DateOnly), got.Running, got.Disabled,
			got.EnabledErr.Code),
			name)
	}
}

// clamd prints the date with ctime(3).
func TestSignaturesInLocalTime(t *testing.T) {
	_, builtAt := parseClamdVersion("ClamAV 1.4.3/27434/Mon Oct 21 21:55:12 2024", time.FixedZone("NZDT", 13*3600))
	require.Equal(t, time.Date(2024, 10, 21, 8, 55, 12, 0, time.UTC), builtAt)
}

func FuzzCountQueue(f *testing.F) {
	f.Add(postqueueLine(deferredQueueName, 1000, "mail transport unavailable"))
	f.Add(`{"queue_name":"hold","arrival_time":-9223372036854775808}`)

	f.Fuzz(func(t *testing.T, text string) {
		data, _ := countListing(text)
		require.LessOrEqual(t, len(data.Reasons), maxReportedDeferralReasons)
		require.LessOrEqual(t, len(data.Queues), 11)
	})
}

func FuzzNetwork(f *testing.F) {
	f.Add("[::1]/128")
	f.Fuzz(func(_ *testing.T, entry string) {
		_ = mynetworks.List{entry}.Includes(netip.IPv4Unspecified())
	})
}
