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
	"carbonio-check/platform"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

// A look is made at what stands on the node itself, and at the other MTAs.
func TestTargets(t *testing.T) {
	nodes := []platform.Node{
		checkstest.Node("mta1.example.com", "10.0.0.21", platform.MTA),
		checkstest.Node("mta2.example.com", "", platform.MTA),
		checkstest.Node("mbox1.example.com", "10.0.0.11", platform.Mailstore),
	}
	for node, want := range map[string]string{
		"mta1.example.com":  "queue mta1.example.com, postfix mta1.example.com, clamd mta1.example.com 127.0.0.1:3310, relay mta2.example.com",
		"mbox1.example.com": "relay mta1.example.com 10.0.0.21:25, relay mta2.example.com",
	} {
		scope := checkstest.Scope(nodes...)
		scope.Vantages[0].Node = node
		var got []string
		for _, look := range []checks.AnyProbe{queued, settings, scanner, attempts} {
			plan, err := look.Plan(scope, checks.Host{})
			require.NoError(t, err)
			for _, p := range plan {
				got = append(got, strings.TrimSpace(p.Kind+" "+p.Target.Name+" "+p.Target.Address))
			}
		}
		require.Equal(t, want, strings.Join(got, ", "))
	}
}

// line is what Postfix 3.7 prints of a message.
func line(queue string, arrival int, reason string) string {
	return fmt.Sprintf(`{"queue_name": %q, "queue_id": "87697A4229F", "arrival_time": %d, "message_size": 296, "forced_expire": false, "sender": "ann@example.com", `+
		`"recipients": [{"address": "bob@example.org", "delay_reason": %q}, {"address": "eve@example.org"}]}`+"\n", queue, arrival, reason)
}

func TestObserveQueue(t *testing.T) {
	greylisted := func(address string) string {
		return "host mx.example.org[203.0.113.9] said: 450 4.2.0 <" + address + ">: Greylisted (in reply to RCPT TO command)"
	}
	full := errors.New("output larger than 67108864 bytes")
	at := func(unix int64) time.Time { return time.Unix(unix, 0).UTC() }
	three := line(deferred, 1000, greylisted("bob@example.org")) + line(deferred, 900, "delivery temporarily suspended: "+greylisted("eve@example.org")) + line(deferred, 950, "") + line("active", 990, "")
	counted := queue{
		Waiting: map[string]waiting{deferred: {3, at(900)}, "active": {1, at(990)}},
		Reasons: []reason{{greylisted("…"), 2, at(900)}},
	}
	for name, c := range map[string]struct {
		text  string
		err   error
		want  queue
		error string
	}{
		"an empty queue":     {"", nil, queue{Waiting: map[string]waiting{}}, ""},
		"counted":            {three, nil, counted, ""},
		"more than is read":  {three + line(deferred, 1, "")[:50], full, counted, "larger than"},
		"no JSON":            {three + "Mail queue is empty\n", nil, counted, "Mail queue is empty"},
		"JSON of another":    {"{}\n", nil, queue{Waiting: map[string]waiting{}}, "cannot be read: {}"},
		"the system is down": {"", &checks.ExitError{Name: postqueue, Code: 69, Stderr: "mail system is down"}, queue{}, "mail system is down"},
	} {
		host := checks.Host{Files: checkstest.FakeFiles(nil), Zextras: func(_ context.Context, name string, args ...string) (string, error) {
			require.Equal(t, "/opt/zextras/common/sbin/postqueue -j", strings.Join(append([]string{name}, args...), " "))
			return c.text, c.err
		}}
		got, err := observeQueue(t.Context(), host, checks.Target[checks.NoParams]{})
		if c.error == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, c.error, name)
		}
		require.Equal(t, c.want, got, name)
	}
}

// What is frequent is found among more different reasons than are held at once.
func TestSlowReasonsAreBounded(t *testing.T) {
	var text strings.Builder
	for i := range 4 * maxReasons {
		text.WriteString(line(deferred, 1000, fmt.Sprintf("lost connection %d", i)))
		if i%2 == 0 {
			text.WriteString(line(deferred, 1000, "mail transport unavailable"))
		}
	}
	seen, err := countQueue(text.String())
	require.NoError(t, err)
	require.Equal(t, 6*maxReasons, seen.Waiting[deferred].Messages)
	require.Equal(t, reason{"mail transport unavailable", 2 * maxReasons, time.Unix(1000, 0).UTC()}, seen.Reasons[0])
}

// A full queue of a large platform.
func BenchmarkCountQueue(b *testing.B) {
	text := strings.Repeat(line(deferred, 1000, "connect to mbox1.example.com[10.0.0.11]:7025: Connection refused"), 200_000)
	b.ReportAllocs()
	for b.Loop() {
		seen, err := countQueue(text)
		require.NoError(b, err)
		require.Equal(b, 200_000, seen.Waiting[deferred].Messages)
	}
}

type unreadable struct{ fstest.MapFS }

func (unreadable) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
}

func TestCountCorrupt(t *testing.T) {
	folder := "opt/zextras/data/postfix/spool/corrupt"
	for want, files := range map[string]fs.FS{
		"0 error":  checkstest.FakeFiles(map[string]string{folder: "a file"}),
		"0 denied": unreadable{},
		"0 ":       checkstest.FakeFiles(nil),
		"2 ":       checkstest.FakeFiles(map[string]string{folder + "/87697A4229F": "", folder + "/7CC7DA4229D": ""}),
	} {
		n, why := countCorrupt(checks.Host{Files: files})
		require.Equal(t, want, fmt.Sprintf("%d %s", n, why.Code))
	}
}

func TestObserveConfiguration(t *testing.T) {
	host := checks.Host{Zextras: checkstest.FakeCommands(map[string]string{
		"/opt/zextras/common/sbin/postconf -x mynetworks": "mynetworks = 127.0.0.0/8, [::1]/128 10.0.0.0/24\n",
	})}
	got, err := observeConfiguration(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, []string{"127.0.0.0/8", "[::1]/128", "10.0.0.0/24"}, got.Networks)
	host.Zextras = checkstest.FakeCommands(map[string]string{"/opt/zextras/common/sbin/postconf -x mynetworks": "?"})
	_, err = observeConfiguration(t.Context(), host, checks.Target[checks.NoParams]{})
	require.Error(t, err)
}

func TestObserveRelay(t *testing.T) {
	const denied = "454 4.7.1 <postmaster@example.net>: Relay access denied"
	self := netip.MustParseAddr("127.0.0.1")
	sent := func(string) { t.Error("a message was sent") }
	for name, c := range map[string]struct {
		server func(net.Conn)
		want   attempt
	}{
		"refuses":       {fakemail.Server{Port: 25, Refuses: denied, Take: sent}.Talk, attempt{Contact: peer.Contact{State: peer.Open}, Source: self, Reply: denied}},
		"relays":        {fakemail.Server{Port: 25, Take: sent}.Talk, attempt{Contact: peer.Contact{State: peer.Open}, Source: self, Accepted: true}},
		"is no MTA":     {saying("HTTP/1.1 400 Bad Request\r\n"), attempt{Contact: peer.Contact{State: peer.WrongProtocol, Words: "mail server"}, Source: self}},
		"never ends":    {saying(strings.Repeat("220-and\r\n", mostReplies/8)), attempt{Contact: peer.Contact{State: peer.WrongProtocol, Words: "mail server"}, Source: self}},
		"hangs up":      {saying(""), attempt{Contact: peer.Contact{State: peer.HungUp}, Source: self}},
		"is overloaded": {saying("421 4.3.2 All server ports are busy\r\n"), attempt{Contact: peer.Contact{State: peer.Open}, Source: self, Reply: "421 4.3.2 All server ports are busy"}},
	} {
		got, err := observeRelay(t.Context(), checks.Host{Machine: checkstest.FakeMachine{Name: "mbox1.example.com"}, Network: checkstest.FakeNetwork{}}, checks.Target[checks.NoParams]{Address: checkstest.Serve(t, c.server)})
		require.NoError(t, err, name)
		require.Equal(t, c.want, got, name)
	}
	_, err := observeRelay(t.Context(), checks.Host{}, checks.Target[checks.NoParams]{})
	require.ErrorIs(t, err, checks.ErrNoAddress)
}

// saying is a server that says something and hangs up.
func saying(words string) func(net.Conn) {
	return func(c net.Conn) { fmt.Fprint(c, words) }
}

// nobody is an address at which nobody listens any more.
func nobody(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	return l.Addr().String()
}

func TestObserveScanner(t *testing.T) {
	listening := checkstest.Serve(t, fakemail.Scanner("ClamAV 1.4.3/27434/Mon Oct 21 08:55:12 2024"))
	web, away := checkstest.Serve(t, saying("HTTP/1.1 400 Bad Request\r\n")), nobody(t)
	services := func(name string) map[string]string {
		return map[string]string{"carbonio prov -l gs mta1.example.com zimbraServiceEnabled": carbonio.Says("prov/mesh-agent", "svc1", "mta1", "stats", name)}
	}
	for name, c := range map[string]struct {
		at       string
		programs []checks.Process
		commands map[string]string
		want     string
	}{
		"responds":        {at: listening, want: "open ClamAV 1.4.3 2024-10-21 running:false disabled:false unasked:"},
		"another program": {at: web, want: "stranger  0001-01-01 running:false disabled:false unasked:"},
		"starts":          {at: away, programs: []checks.Process{{Name: "clamd"}}, want: "refused  0001-01-01 running:true disabled:false unasked:"},
		"is down":         {at: away, commands: services("antivirus"), want: "refused  0001-01-01 running:false disabled:false unasked:"},
		"is disabled":     {at: away, commands: services("mta"), want: "refused  0001-01-01 running:false disabled:true unasked:"},
		"nobody says":     {at: away, want: "refused  0001-01-01 running:false disabled:false unasked:error"},
	} {
		host := checks.Host{
			Files:   checkstest.FakeFiles(map[string]string{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfig("zimbra_server_hostname", "mta1.example.com")}),
			Machine: checkstest.FakeMachine{Programs: c.programs}, Network: checkstest.FakeNetwork{}, Zextras: checkstest.FakeCommands(c.commands),
		}
		got, err := observeScanner(t.Context(), host, checks.Target[checks.NoParams]{Address: c.at})
		require.NoError(t, err, name)
		if !got.Signatures.IsZero() {
			got.Signatures = got.Signatures.Local()
		}
		require.Equal(t, c.want, fmt.Sprintf("%s %s %s running:%v disabled:%v unasked:%s",
			got.State, got.Version, got.Signatures.Format(time.DateOnly), got.Running, got.Disabled, got.Unasked.Code), name)
	}
}

// clamd prints the date with ctime(3).
func TestSignaturesInLocalTime(t *testing.T) {
	_, made := parseVersion("ClamAV 1.4.3/27434/Mon Oct 21 21:55:12 2024", time.FixedZone("NZDT", 13*3600))
	require.Equal(t, time.Date(2024, 10, 21, 8, 55, 12, 0, time.UTC), made)
}

func FuzzCountQueue(f *testing.F) {
	f.Add(line(deferred, 1000, "mail transport unavailable"))
	f.Add(`{"queue_name":"hold","arrival_time":-9223372036854775808}`)
	f.Fuzz(func(t *testing.T, text string) {
		seen, _ := countQueue(text)
		require.LessOrEqual(t, len(seen.Reasons), keptReasons)
		require.LessOrEqual(t, len(seen.Waiting), 11)
	})
}

func FuzzNetwork(f *testing.F) {
	f.Add("[::1]/128")
	f.Fuzz(func(_ *testing.T, entry string) { _ = configuration{[]string{entry}}.trusts(netip.IPv4Unspecified()) })
}
