package services

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/platform"
)

var (
	filesHCL     = carbonio.Output("hcl/carbonio-files")
	memcachedHCL = carbonio.Output("hcl/carbonio-memcached")
)

// unusualHCL uses the rest of the syntax: comments, quoted keys, and a "name" in a nested block.
const unusualHCL = `service = {
  "name" = "a" # }
  "tags" = ["x"] /* } */
  meta = { name = "not this one" } // {
}
services = [{ name = "b", checks = [{ name = "nor this", tcp = "b:1" }] }, { name = "c" }]
`

func TestParseDefinitions(t *testing.T) {
	require.Equal(t, []meshServiceDefinition{{Name: "carbonio-files", Sidecar: true, HTTP: "http://127.78.0.2:10000/health/ready/"}}, parseDefinitions(filesHCL))
	require.Equal(t, []meshServiceDefinition{{Name: "a"}, {Name: "b", TCP: "b:1"}, {Name: "c"}}, parseDefinitions(unusualHCL))
	require.Equal(t, []meshServiceDefinition{{Name: "carbonio-memcached", Sidecar: true, TCP: "127.0.0.1:11211"}}, parseDefinitions(memcachedHCL))
	require.Empty(t, parseDefinitions("datacenter = \"dc1\"\nacl { name = \"x\" }"))
	require.Empty(t, parseDefinitions("service { name = \"x; reboot\" }"))
}

func FuzzParseDefinitions(f *testing.F) {
	for _, text := range []string{filesHCL, unusualHCL, memcachedHCL, "}]= service {{ name = = \"", "service { name = \"a\" service { name = b"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, d := range parseDefinitions(text) {
			require.True(t, checks.IsShellSafe(d.Name))
		}
	})
}

func TestObserveControl(t *testing.T) {
	observe := func(text string, err error) ([]zmcontrolService, error) {
		host := checks.Host{Zextras: func(context.Context, string, ...string) (string, error) { return text, err }}
		return observeZmcontrol(t.Context(), host, checks.Target[checks.NoParams]{})
	}
	exit := &checks.ExitError{Name: "zmcontrol", Code: 1}
	got, err := observe(carbonio.Output("zmcontrol/stopped"), exit)
	require.NoError(t, err, "it exits with 1 when a service is stopped")
	require.Len(t, got, 9)
	require.Equal(t, zmcontrolService{Name: "mta", Detail: "zmsaslauthdctl is not running"}, got[4])
	require.Equal(t, []zmcontrolService{
		{Name: "mailbox", Running: true}, {Name: "service webapp", Running: true}, {Name: "stats", Running: true}, {Name: "config service", Running: true},
	}, parseZmcontrolStatus(carbonio.Output("zmcontrol/mailstore")), "modules are no services")

	for text, want := range map[string]string{
		carbonio.Output("zmcontrol/no-services"): "Cannot determine services",
		carbonio.Output("zmcontrol/timeout"):     "gave up: Timeout after 180 seconds",
		"":                                       "lists no service",
	} {
		_, err := observe(text, exit)
		require.ErrorContains(t, err, want)
	}

	_, err = observe("", &checks.ExitError{Name: "zmcontrol", Code: 255, Stderr: carbonio.Output("zmcontrol/other-user")})
	require.ErrorContains(t, err, "Run as the zextras user!")
	_, err = observe("", context.DeadlineExceeded)
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

func FuzzParseControl(f *testing.F) {
	f.Add(carbonio.Output("zmcontrol/stopped"))
	f.Add("\t\tx\n\ta Stopped\n\t\t\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, c := range parseZmcontrolStatus(text) {
			require.NotEmpty(t, c.Name)
			require.False(t, c.Running && c.Detail != "")
		}
	})
}

// zmcontrol is run only on systems where it starts the services.
func TestControlTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"opt/zextras/bin/zmcontrol": "#!"})}
	scope := checkstest.Scope(checkstest.Node("mbox1.example.com", "10.0.0.7", platform.ComponentMailstore))
	for version, want := range map[string]int{"22.04": 1, "24.04": 0} {
		scope.Vantages[0].OS.Version = version
		targets, err := zmcontrolTargets(scope, host)
		require.NoError(t, err)
		require.Len(t, targets, want, version)
	}
	scope.Vantages[0].OS.Version = "22.04"
	targets, err := zmcontrolTargets(scope, checks.Host{Files: checkstest.FakeFiles(nil)})
	require.NoError(t, err)
	require.Empty(t, targets)
}

// Every Carbonio unit that has a file is queried exactly once, in a single systemctl call.
func TestObserveUnits(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"usr/lib/systemd/system/carbonio-files.service": "", "etc/systemd/system/carbonio-files.service": "",
			"usr/lib/systemd/system/service-discover.service": "", "usr/lib/systemd/system/carbonio-x@.service": "",
			"usr/lib/systemd/system/carbonio.target.wants/carbonio-mta.target": "", "usr/lib/systemd/system/ssh.service": "",
			"usr/lib/systemd/system/carbonio.slice": "", "usr/lib/systemd/system/carbonio;reboot.service": "",
			"etc/zextras/service-discover/carbonio-files.hcl": filesHCL, "etc/zextras/service-discover/main.json": "{}",
		}),
		Run: checkstest.FakeCommands(map[string]string{
			"systemctl show --property=" + systemd.DetailProperties + " carbonio-files.service service-discover.service": "Id=carbonio-files.service\nLoadState=loaded\nActiveState=active\n",
		}),
	}
	got, err := observeUnits(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, unitsData{Units: []systemd.UnitDetails{{Unit: systemd.Unit{Name: "carbonio-files.service", Load: "loaded", Active: "active"}, By: []string{}}}, MeshServices: []string{"carbonio-files"}}, got)
	_, err = observeUnits(t.Context(), checks.Host{Files: checkstest.FakeFiles(nil)}, checks.Target[checks.NoParams]{})
	require.ErrorContains(t, err, "there is no unit of Carbonio")
}

// hostDialingOnly returns a host on which every connection goes to the given address.
func hostDialingOnly(address string) checks.Host {
	return checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}}}
}

func TestObserveHealthWithoutReply(t *testing.T) {
	closed := checkstest.Serve(t, func(c net.Conn) { _, _ = c.Read(make([]byte, 1)) }) // Closing with unread data sends a reset.
	hung := checkstest.Serve(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })
	refused := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}}}
	for state, host := range map[peer.ContactState]checks.Host{peer.HungUp: hostDialingOnly(closed), peer.AcceptsButSilent: hostDialingOnly(hung), peer.Refused: refused} {
		wait := time.Minute
		if state == peer.AcceptsButSilent {
			wait = 500 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), wait)
		got, err := observeHealth(ctx, host, checks.Target[healthEndpoint]{Ask: healthEndpoint{URL: "http://127.78.0.2:10000/ready"}})
		cancel()
		require.NoError(t, err, state)
		require.Equal(t, state, got.State, got.Words)
	}
}

func TestHealthTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/zextras/service-discover/a.hcl": filesHCL, "etc/zextras/service-discover/b.hcl": memcachedHCL,
		"etc/zextras/service-discover/c.hcl": carbonio.Output("hcl/carbonio-mailbox-admin"),
	})}
	got, err := healthTargets(checkstest.Scope(checkstest.Node("a", "")), host)
	require.NoError(t, err)
	require.Equal(t, []checks.Target[healthEndpoint]{{
		Name: "carbonio-files", Node: "a", Address: "127.78.0.2:10000", Ask: healthEndpoint{"http://127.78.0.2:10000/health/ready/", "/health/"},
	}}, got)
}

func TestObserveCatalog(t *testing.T) {
	for name, c := range map[string]struct {
		agentServices, catalogServices string
		want                           registrationData
		error                          string
	}{
		"registered": {
			`{"carbonio-files": {"ID": "x", "Service": "carbonio-files"}, "p": {"Service": "carbonio-files-sidecar-proxy", "Proxy": {"DestinationServiceName": "carbonio-files"}}}`, "",
			registrationData{Services: []string{"carbonio-files"}, Sidecars: []string{"carbonio-files"}},
			"",
		},
		"nothing registered": {`{}`, `{"consul": [], "carbonio-mta": []}`, registrationData{}, ""},
		"hidden":             {`{}`, `{"consul": []}`, registrationData{Hidden: true}, ""},
		"no agent of Consul": {`<html>`, "", registrationData{}, "/v1/agent/services: it is not the expected JSON"},
	} {
		mux := http.NewServeMux()
		mux.HandleFunc("/v1/agent/services", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, c.agentServices) })
		mux.HandleFunc("/v1/catalog/services", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, c.catalogServices) })
		server := httptest.NewServer(mux)
		got, err := observeRegistration(t.Context(), hostDialingOnly(server.Listener.Addr().String()), checks.Target[[]meshServiceDefinition]{})
		server.Close()
		if c.error != "" {
			require.EqualError(t, err, c.error, name)
			continue
		}
		require.NoError(t, err, name)
		c.want.State = peer.Open
		require.Equal(t, c.want, got, name)
	}
}

// The probe tells each protocol from silence and from other protocols.
func TestObservePort(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = nil
	server.StartTLS()
	defer server.Close()
	certificate := server.TLS.Certificates[0]
	plain := func(expect, reply string) string {
		return checkstest.Serve(t, func(c net.Conn) {
			if got := make([]byte, len(expect)); expect != "" {
				if _, err := io.ReadFull(c, got); err != nil || string(got) != expect {
					return
				}
			}
			_, _ = io.WriteString(c, reply)
		})
	}
	secure := func(reply string) string {
		return checkstest.Serve(t, func(c net.Conn) {
			s := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{certificate}})
			_, _ = io.WriteString(s, reply)
			_ = s.CloseWrite()
		})
	}

	ldap := string(bytes.Join([][]byte{{0x30, 0x0c, 0x02, 0x01, 0x01, 0x61, 0x07, 0x0a, 0x01, 0x00, 0x04, 0x00, 0x04, 0x00}}, nil))
	for name, c := range map[string]struct {
		port   int
		server string
		want   peer.ContactState
	}{
		"SMTP": {25, plain("", "220 mta1 ESMTP\r\n"), peer.Open}, "postscreen's teaser": {25, plain("", "220-mta1 ESMTP\r\n"), peer.Open},
		"IMAP where SMTP should be": {25, plain("", "* OK IMAP4\r\n"), peer.WrongProtocol},
		"SMTPS":                     {465, secure("220 mta1 ESMTP\r\n"), peer.Open}, "IMAPS where SMTPS should be": {465, secure("* OK\r\n"), peer.WrongProtocol},
		"SMTP where SMTPS should be": {465, plain("", "220 mta1 ESMTP\r\n"), peer.WrongProtocol},
		"HTTPS":                      {443, server.Listener.Addr().String(), peer.Open},
		"HTTP":                       {8080, plain(httpRootRequest, "HTTP/1.1 302 Found\r\n\r\n"), peer.Open},
		"LDAP":                       {389, plain(ldapAnonymousBind, ldap), peer.Open},
		"memcached":                  {11211, plain("version\r\n", "VERSION 1.6.14\r\n"), peer.Open},
		"ClamAV":                     {3310, plain("PING\n", "PONG\n"), peer.Open},
		"nobody":                     {7025, plain("", ""), peer.HungUp},
		"XMPP through the proxy":     {5222, secure("<stream:stream from='carbonio'></stream:stream>"), peer.Open},
		"HTTPS where XMPP should be": {5222, secure("HTTP/1.1 400 Bad Request\r\n\r\n"), peer.WrongProtocol},
		"nobody behind the proxy":    {5222, secure(""), peer.HungUp},
	} {
		params := protocolsByPort[c.port]
		params.Port = c.port
		got, err := observePort(t.Context(), hostDialingOnly(c.server), checks.Target[portProtocol]{Address: "10.0.0.7:1", Ask: params})
		require.NoError(t, err, name)
		require.Equal(t, c.want, got.State, "%s: %s", name, got.Words)
	}

	for name, c := range map[string]struct{ service, server, stranger string }{
		"MongooseIM":                 {"carbonio-message-dispatcher-xmpp", plain(xmppOpenCloseStream, "<stream:stream from='carbonio'>"), ""},
		"Prosody":                    {"carbonio-message-dispatcher-xmpp", plain(xmppOpenCloseStream, "<?xml version='1.0'?><stream:stream from='carbonio'>"), ""},
		"AMQP where XMPP should be":  {"carbonio-message-dispatcher-xmpp", plain("", "AMQP\x00\x00\x09\x01"), "AMQP\x00\x00\t\x01"},
		"RabbitMQ":                   {"carbonio-message-broker", plain("AMQP\x00\x00\x09\x01", "\x01\x00\x00\x00\x00\x01\xf0\x00\n\x00\n"), ""},
		"another version of AMQP":    {"carbonio-message-broker", plain("", "AMQP\x00\x01\x00\x00"), "AMQP\x00\x01\x00\x00"},
		"memcached instead of a bus": {"carbonio-message-broker", plain("", "ERROR\r\n"), "ERROR"},
	} {
		got, err := observePort(t.Context(), hostDialingOnly(c.server), checks.Target[portProtocol]{Address: "127.78.0.18:10000", Ask: protocolsByMeshService[c.service]})
		require.NoError(t, err, name)
		want := peer.Contact{State: peer.Open}
		if c.stranger != "" {
			want = peer.Contact{State: peer.WrongProtocol, Words: c.stranger}
		}
		require.Equal(t, want, got, name)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	got, err := observePort(ctx, hostDialingOnly(checkstest.Serve(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })), checks.Target[portProtocol]{Address: "x", Ask: portProtocol{Port: 25, ReplyPrefix: "220"}})
	require.NoError(t, err)
	require.Equal(t, peer.AcceptsButSilent, got.State)
}

// A shared port is probed at the node's own address, and a local port on loopback.
// memcached is probed only on the first proxy.
func TestPortTargets(t *testing.T) {
	scope := checkstest.Scope(
		checkstest.Node("mta1.example.com", "10.0.0.7", platform.ComponentMTA, platform.ComponentProxy),
		checkstest.Node("proxy2.example.com", "10.0.0.8", platform.ComponentProxy))
	describeTargets := func() string {
		targets, err := portTargets(scope, checks.Host{})
		require.NoError(t, err)
		var lines []string
		for _, target := range targets {
			lines = append(lines, fmt.Sprintf("%s %s", target.Address, target.Ask.Name))
		}
		return strings.Join(lines, ", ")
	}
	require.Equal(t, "10.0.0.7:25 SMTP, 10.0.0.7:465 SMTP, 10.0.0.7:587 SMTP, 127.0.0.1:3310 ClamAV, 10.0.0.7:80 HTTP, 10.0.0.7:110 POP3, 10.0.0.7:143 IMAP, "+
		"10.0.0.7:443 HTTPS, 10.0.0.7:993 IMAP, 10.0.0.7:995 POP3, 10.0.0.7:5222 XMPP, 10.0.0.7:6071 HTTPS, 10.0.0.7:8636 LDAPS, 127.0.0.1:11211 memcached", describeTargets())
	scope.Vantages[0].Node = "proxy2.example.com"
	require.NotContains(t, describeTargets(), "memcached")
}

// Without a Chats node to forward to, the proxy's XMPP port is tested only for TLS.
func TestPortTargetsOfChats(t *testing.T) {
	for begins, c := range map[string]platform.Component{"": platform.ComponentFiles, xmppProtocol.ReplyPrefix: platform.ComponentChats} {
		targets, err := portTargets(checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.7", platform.ComponentProxy, c)), checks.Host{})
		require.NoError(t, err)
		i := slices.IndexFunc(targets, func(t checks.Target[portProtocol]) bool { return t.Ask.Port == 5222 })
		require.Equal(t, begins, targets[i].Ask.ReplyPrefix)
		require.True(t, targets[i].Ask.TLS)
	}
}

func TestMeshedTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/zextras/service-discover/a.hcl": carbonio.Output("hcl/carbonio-message-broker"),
		"etc/zextras/service-discover/b.hcl": carbonio.Output("hcl/carbonio-message-dispatcher-xmpp", "127.78.0.11:10000", "nowhere"),
		"etc/zextras/service-discover/c.hcl": memcachedHCL,
	})}
	got, err := meshPortTargets(checkstest.Scope(checkstest.Node("svc1", "")), host)
	require.NoError(t, err)
	want := amqpProtocol
	want.Service, want.Port = "carbonio-message-broker", 10000
	require.Equal(t, []checks.Target[portProtocol]{{Name: "127.78.0.18:10000 on svc1", Node: "svc1", Address: "127.78.0.18:10000", Ask: want}}, got)
}

func TestObservePackages(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"var/lib/dpkg/status": "Package: carbonio-mta\nStatus: install ok half-configured\nVersion: 4.2.2-1jammy\n\nPackage: bash\nStatus: install ok installed\nVersion: 5\n",
	})}
	got, err := observePackages(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Len(t, got.Packages, 1)
	_, err = observePackages(t.Context(), checks.Host{Files: checkstest.FakeFiles(nil), Run: checkstest.FakeCommands(nil)}, checks.Target[checks.NoParams]{})
	require.Error(t, err)
	require.False(t, errors.Is(err, context.Canceled))
}

func TestObserveExposure(t *testing.T) {
	link := func(addresses ...string) checks.Interface {
		i := checks.Interface{Name: "eth0"}
		for _, a := range addresses {
			i.Addresses = append(i.Addresses, netip.MustParsePrefix(a))
		}
		return i
	}
	socket := func(address string, port int) checks.Listener {
		return checks.Listener{Protocol: "tcp", Address: netip.MustParseAddr(address), Port: port}
	}

	sockets := []checks.Listener{
		socket("0.0.0.0", 389), socket("::", 389), socket("127.0.0.1", 8500), socket("10.0.0.7", 8301),
		socket("::ffff:203.0.113.7", 5432), socket("::", 443), socket("2001:db8::7", 7071),
	}
	for name, c := range map[string]struct {
		links []checks.Interface
		want  []int
	}{
		"private":         {[]checks.Interface{link("10.0.0.7/24", "100.64.0.3/10", "fd00::7/64", "fe80::7/64")}, nil},
		"public":          {[]checks.Interface{link("10.0.0.7/24"), link("203.0.113.7/24")}, []int{389, 443, 5432}},
		"public, of IPv6": {[]checks.Interface{link("10.0.0.7/24", "2001:db8::7/64")}, []int{389, 443, 7071}},
	} {
		got, err := observeExposure(t.Context(), checks.Host{Machine: checkstest.FakeMachine{Links: c.links, Sockets: sockets}}, checks.Target[checks.NoParams]{})
		require.NoError(t, err)
		var at []int
		for _, p := range got.Ports {
			at = append(at, p.Port)
		}
		require.Equal(t, c.want, at, name)
	}
}

func TestObserveDescriptors(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"proc/12/limits": "Limit                     Soft Limit           Hard Limit           Units\nMax open files            1024                 524288               files\n",
			"proc/12/fd/0":   "", "proc/12/fd/1": "", "proc/13/limits": "", "proc/14/fd/0": "",
		}),
		Machine: checkstest.FakeMachine{Programs: []checks.Process{{PID: 12, Name: "nginx"}, {PID: 13, Name: "slapd"}, {PID: 14, Name: "bash"}}},
	}
	got, err := observeDescriptors(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, []descriptorUsage{{"nginx", 12, 2, 1024}}, got)
	host.Machine = checkstest.FakeMachine{User: 1000}
	_, err = observeDescriptors(t.Context(), host, checks.Target[checks.NoParams]{})
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestObserveLog(t *testing.T) {
	now := time.Now()
	refused := func(ago time.Duration) string {
		return carbonio.Output("mailbox/no-database", "2026-01-02 10:00:00", now.Add(-ago).Format(mailboxLogTimeLayout))
	}

	dir := t.TempDir()
	write := func(name, text string) {
		file := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	write(mailboxLogPath, refused(0)+strings.Repeat("x\n", maxLogTailBytes)+refused(3*time.Hour)+refused(2*time.Minute)+"  at java.net\n"+refused(time.Minute))
	write(pendingSetupsLogDir+"/2026-01-01T10:00:00.log", carbonio.Output("pending-setups/wrong-password"))
	write(pendingSetupsLogDir+"/2026-01-02T10:00:00.log", carbonio.Output("pending-setups/failed"))
	host := checks.Host{Files: os.DirFS(dir), Machine: checkstest.FakeMachine{}, Run: checkstest.FakeCommands(map[string]string{
		"journalctl -u service-discover --since -1h -n 5000 -o short-iso -q --no-pager": carbonio.Output("service-discoverd/away-too-long"),
	})}

	observe := func(l logSource) string {
		got, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: l})
		require.NoError(t, err)
		var lines []string
		for _, h := range got {
			require.Contains(t, h.LastLine, h.Pattern)
			lines = append(lines, fmt.Sprintf("%d %s", h.Count, h.Pattern))
		}
		return strings.Join(lines, ", ")
	}
	require.Equal(t, "2 Connection to 127.78.0.25:20000 refused", observe(logSource{File: mailboxLogPath}))
	require.Equal(t, "1 Setup script failed, keeping it", observe(logSource{File: pendingSetupsLogDir}), "only of the last run")
	require.Equal(t, "1 refusing to rejoin cluster because server has been offline", observe(logSource{Unit: meshAgentJournal}))

	targets, err := logTargets(checkstest.Scope(checkstest.Node("a", "")), host)
	require.NoError(t, err)
	require.Len(t, targets, len(distinctLogSources())-len(componentsByJournal))
	host.Machine = checkstest.FakeMachine{User: 1000}
	_, err = observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{Unit: meshAgentJournal}})
	require.ErrorIs(t, err, fs.ErrPermission)
}
