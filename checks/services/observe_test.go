package services

import (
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
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/meshdef"
	"carbonio-check/platform"
)

var (
	filesHCL     = carbonio.Output("hcl/carbonio-files")
	memcachedHCL = carbonio.Output("hcl/carbonio-memcached")
)

func TestStoredDefinitions(t *testing.T) {
	targets, err := meshRegistrationTargets(checkstest.Scope(checkstest.Node("a", "")), checks.Host{
		Files: checkstest.FakeFiles(map[string]string{meshdef.Dir + "/a.hcl": filesHCL, meshdef.Dir + "/b.hcl": memcachedHCL}),
	})
	require.NoError(t, err)

	require.Equal(t, []meshServiceDefinition{
		{Name: "carbonio-files", Sidecar: true, HTTP: "http://127.78.0.2:10000/health/ready/"},
		{Name: "carbonio-memcached", Sidecar: true, TCP: "127.0.0.1:11211"},
	}, targets[0].Ask)
}

func TestObserveControl(t *testing.T) {
	observe := func(text string, err error) ([]zmcontrolService, error) {
		host := checks.Host{
			Files:   checkstest.FakeFiles(nil),
			Zextras: func(context.Context, string, ...string) (string, error) { return text, err },
		}
		return observeZmcontrol(t.Context(), host, checks.Target[checks.NoParams]{})
	}

	exit := &checks.ExitError{Name: "zmcontrol", Code: 1}
	got, err := observe(carbonio.Output("zmcontrol/stopped"), exit)
	require.NoError(t, err, "zmcontrol exits with 1 when a service is stopped")
	require.Len(t, got, 10)
	require.Equal(t, []zmcontrolService{
		{Name: "mta", Detail: "zmsaslauthdctl is not running"},
		{Name: "mta", Detail: "postfix is not running"},
	}, got[4:6])
	require.Equal(t, []zmcontrolService{
		{Name: "mailbox", Running: true},
		{Name: "service webapp", Running: true},
		{Name: "stats", Running: true},
		{Name: "config service", Running: true},
	}, parseZmcontrolStatus(carbonio.Output("zmcontrol/mailstore")), "modules must not be listed as services")

	tests := map[string]string{
		carbonio.Output("zmcontrol/no-services"): "Cannot determine services",
		carbonio.Output("zmcontrol/timeout"):     "timed out: Timeout after 180 seconds",
		"":                                       "returned no services",
	}

	for text, want := range tests {
		_, err := observe(text, exit)
		require.ErrorContains(t, err, want)
	}

	_, err = observe("", &checks.ExitError{
		Name:   "zmcontrol",
		Code:   255,
		Stderr: carbonio.Output("zmcontrol/other-user"),
	})
	require.ErrorContains(t, err, "Run as the zextras user!")

	_, err = observe("", context.DeadlineExceeded)
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

func FuzzParseControl(f *testing.F) {
	f.Add(carbonio.Output("zmcontrol/stopped"))
	f.Add("\t\tx\n\ta Stopped\n\t\t\n")

	f.Fuzz(func(t *testing.T, text string) {
		for _, service := range parseZmcontrolStatus(text) {
			require.NotEmpty(t, service.Name)
			require.False(t, service.Running && service.Detail != "")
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
	showCommand := "systemctl show --property=" + systemd.UnitDetailPropertyNames +
		" carbonio-files.service service-discover.service"

	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"usr/lib/systemd/system/carbonio-files.service":                    "",
			"etc/systemd/system/carbonio-files.service":                        "",
			"usr/lib/systemd/system/service-discover.service":                  "",
			"usr/lib/systemd/system/carbonio-x@.service":                       "",
			"usr/lib/systemd/system/carbonio.target.wants/carbonio-mta.target": "",
			"usr/lib/systemd/system/ssh.service":                               "",
			"usr/lib/systemd/system/carbonio.slice":                            "",
			"usr/lib/systemd/system/carbonio;reboot.service":                   "",
			"etc/zextras/service-discover/carbonio-files.hcl":                  filesHCL,
			"etc/zextras/service-discover/main.json":                           "{}",
		}),
		Run: checkstest.FakeCommands(map[string]string{
			showCommand: "Id=carbonio-files.service\nLoadState=loaded\nActiveState=active\n",
		}),
	}

	got, err := observeUnits(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, unitsData{
		Units: []systemd.UnitDetails{
			{Name: "carbonio-files.service", Load: "loaded", Active: "active", By: []string{}},
		},
		MeshServices: []string{"carbonio-files"},
	}, got)

	_, err = observeUnits(t.Context(), checks.Host{Files: checkstest.FakeFiles(nil)}, checks.Target[checks.NoParams]{})
	require.ErrorContains(t, err, "no Carbonio units were found")
}

// hostDialingOnly returns a host on which every connection goes to the given address.
func hostDialingOnly(address string) checks.Host {
	return checks.Host{
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}},
	}
}

var hostOfSilentServers = checks.Host{
	Network: checkstest.FakeNetwork{DialFunc: pipe.Dialer(func(c net.Conn) { _, _ = io.Copy(io.Discard, c) })},
}

func TestObserveHealthWithoutReply(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		reset := pipe.Dialer(func(c net.Conn) {
			_, _ = c.Read(make([]byte, 1))
			c.(*pipe.Conn).CloseWithError(syscall.ECONNRESET)
		})

		refused := checks.Host{
			Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
				return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
			}},
		}

		tests := map[peer.ContactState]checks.Host{
			peer.HungUp:           {Network: checkstest.FakeNetwork{DialFunc: reset}},
			peer.AcceptsButSilent: hostOfSilentServers,
			peer.Refused:          refused,
		}

		for state, host := range tests {
			ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
			definition := meshdef.Service{HTTPCheck: meshdef.HTTPCheck{URL: "http://127.78.0.2:10000/ready"}}
			got, err := observeHealth(ctx, host, checks.Target[healthEndpoint]{Ask: healthEndpoint{Definition: definition}})
			cancel()
			require.NoError(t, err, state)
			require.Equal(t, state, got.State, got.Words)
		}
	})
}

func TestHealthTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/zextras/service-discover/a.hcl": filesHCL,
		"etc/zextras/service-discover/b.hcl": memcachedHCL,
		"etc/zextras/service-discover/c.hcl": carbonio.Output("hcl/carbonio-mailbox-admin"),
	})}

	got, err := healthTargets(checkstest.Scope(checkstest.Node("a", "")), host)
	require.NoError(t, err)
	require.Len(t, got, 1)

	got[0].Ask.Definition = meshdef.Service{}
	require.Equal(t, []checks.Target[healthEndpoint]{{
		Name:    "carbonio-files",
		Node:    "a",
		Address: "127.78.0.2:10000",
		Ask:     healthEndpoint{URL: "http://127.78.0.2:10000/health/ready/", Details: "/health/", Method: "GET", LacksUnit: true},
	}}, got)
}

func TestObserveCatalog(t *testing.T) {
	tests := map[string]struct {
		agentServices, catalogServices string
		want                           meshRegistrationData
		wantErr                        string
	}{
		"registered": {
			agentServices: `{"carbonio-files": {"ID": "x", "Service": "carbonio-files"},` +
				` "p": {"Service": "carbonio-files-sidecar-proxy", "Proxy": {"DestinationServiceName": "carbonio-files"}}}`,
			want: meshRegistrationData{Services: []string{"carbonio-files"}, Sidecars: []string{"carbonio-files"}},
		},
		"nothing registered": {
			agentServices:   `{}`,
			catalogServices: `{"consul": [], "carbonio-mta": []}`,
			want:            meshRegistrationData{},
		},
		"hidden": {agentServices: `{}`, catalogServices: `{"consul": []}`, want: meshRegistrationData{Hidden: true}},
		"not a Consul agent": {
			agentServices: `<html>`,
			want:          meshRegistrationData{},
			wantErr:       "/v1/agent/services: it is not the expected JSON",
		},
	}

	for name, test := range tests {
		mux := http.NewServeMux()
		mux.HandleFunc("/v1/agent/services", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, test.agentServices)
		})
		mux.HandleFunc("/v1/catalog/services", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, test.catalogServices)
		})

		server := httptest.NewServer(mux)
		got, err := observeMeshRegistration(t.Context(), hostDialingOnly(server.Listener.Addr().String()),
			checks.Target[[]meshServiceDefinition]{})
		server.Close()

		if test.wantErr != "" {
			require.EqualError(t, err, test.wantErr, name)
			continue
		}
		require.NoError(t, err, name)

		test.want.State = peer.Open
		require.Equal(t, test.want, got, name)
	}
}

// The probe tells each protocol from silence and from other protocols.
func TestObservePort(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = nil
	server.StartTLS()
	defer server.Close()

	certificate := server.TLS.Certificates[0]

	servePlain := func(expect, reply string) string {
		return checkstest.Serve(t, func(c net.Conn) {
			if got := make([]byte, len(expect)); expect != "" {
				if _, err := io.ReadFull(c, got); err != nil || string(got) != expect {
					return
				}
			}
			_, _ = io.WriteString(c, reply)
		})
	}

	serveTLS := func(reply string) string {
		return checkstest.Serve(t, func(c net.Conn) {
			tlsConn := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{certificate}})
			_, _ = io.WriteString(tlsConn, reply)
			_ = tlsConn.CloseWrite()
		})
	}

	ldap := string([]byte{0x30, 0x0c, 0x02, 0x01, 0x01, 0x61, 0x07, 0x0a, 0x01, 0x00, 0x04, 0x00, 0x04, 0x00})

	tests := map[string]struct {
		port   int
		server string
		want   peer.ContactState
	}{
		"SMTP":                        {25, servePlain("", "220 mta1 ESMTP\r\n"), peer.Open},
		"postscreen's teaser":         {25, servePlain("", "220-mta1 ESMTP\r\n"), peer.Open},
		"IMAP where SMTP should be":   {25, servePlain("", "* OK IMAP4\r\n"), peer.WrongProtocol},
		"SMTPS":                       {465, serveTLS("220 mta1 ESMTP\r\n"), peer.Open},
		"IMAPS where SMTPS should be": {465, serveTLS("* OK\r\n"), peer.WrongProtocol},
		"SMTP where SMTPS should be":  {465, servePlain("", "220 mta1 ESMTP\r\n"), peer.WrongProtocol},
		"HTTPS":                       {443, server.Listener.Addr().String(), peer.Open},
		"HTTP":                        {8080, servePlain(httpRootRequest, "HTTP/1.1 302 Found\r\n\r\n"), peer.Open},
		"LDAP":                        {389, servePlain(ldapAnonymousBind, ldap), peer.Open},
		"memcached":                   {11211, servePlain("version\r\n", "VERSION 1.6.14\r\n"), peer.Open},
		"ClamAV":                      {3310, servePlain("PING\n", "PONG\n"), peer.Open},
		"closed without a reply":      {7025, servePlain("", ""), peer.HungUp},
		"XMPP through the proxy":      {5222, serveTLS("<stream:stream from='carbonio'></stream:stream>"), peer.Open},
		"HTTPS where XMPP should be":  {5222, serveTLS("HTTP/1.1 400 Bad Request\r\n\r\n"), peer.WrongProtocol},
		"no server behind the proxy":  {5222, serveTLS(""), peer.HungUp},
	}

	for name, test := range tests {
		params := protocolsByPort[test.port]
		params.Port = test.port
		got, err := observePort(t.Context(), hostDialingOnly(test.server),
			checks.Target[portProtocol]{Address: "10.0.0.7:1", Ask: params})
		require.NoError(t, err, name)
		require.Equal(t, test.want, got.State, "%s: %s", name, got.Words)
	}

	meshTests := map[string]struct{ service, server, wantWords string }{
		"MongooseIM": {
			service: "carbonio-message-dispatcher-xmpp",
			server:  servePlain(xmppOpenCloseStream, "<stream:stream from='carbonio'>"),
		},
		"Prosody": {
			service: "carbonio-message-dispatcher-xmpp",
			server:  servePlain(xmppOpenCloseStream, "<?xml version='1.0'?><stream:stream from='carbonio'>"),
		},
		"AMQP where XMPP should be": {
			service:   "carbonio-message-dispatcher-xmpp",
			server:    servePlain("", "AMQP\x00\x00\x09\x01"),
			wantWords: "AMQP\x00\x00\t\x01",
		},
		"RabbitMQ": {
			service: "carbonio-message-broker",
			server:  servePlain("AMQP\x00\x00\x09\x01", "\x01\x00\x00\x00\x00\x01\xf0\x00\n\x00\n"),
		},
		"another version of AMQP": {
			service:   "carbonio-message-broker",
			server:    servePlain("", "AMQP\x00\x01\x00\x00"),
			wantWords: "AMQP\x00\x01\x00\x00",
		},
		"memcached instead of a broker": {
			service:   "carbonio-message-broker",
			server:    servePlain("", "ERROR\r\n"),
			wantWords: "ERROR",
		},
	}

	for name, test := range meshTests {
		got, err := observePort(t.Context(), hostDialingOnly(test.server), checks.Target[portProtocol]{
			Address: "127.78.0.18:10000",
			Ask:     protocolsByMeshService[test.service],
		})
		require.NoError(t, err, name)

		want := peer.Contact{State: peer.Open}
		if test.wantWords != "" {
			want = peer.Contact{State: peer.WrongProtocol, Words: test.wantWords}
		}

		require.Equal(t, want, got, name)
	}
}

func TestObserveSilentPort(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()

		got, err := observePort(ctx, hostOfSilentServers,
			checks.Target[portProtocol]{Address: "127.0.0.1:25", Ask: portProtocol{Port: 25, ReplyPrefix: "220"}})
		require.NoError(t, err)
		require.Equal(t, peer.AcceptsButSilent, got.State)
	})
}

// A shared port is probed at the node's own address, and a local port on loopback.
// memcached is probed only on the first proxy.
func TestPortTargets(t *testing.T) {
	scope := checkstest.Scope(
		checkstest.Node("mta1.example.com", "10.0.0.7", platform.ComponentMTA, platform.ComponentProxy),
		checkstest.Node("proxy2.example.com", "10.0.0.8", platform.ComponentProxy))
	scope.Topology.Inventory = &platform.Inventory{}

	describeTargets := func() string {
		targets, err := portTargets(scope, checks.Host{})
		require.NoError(t, err)

		var lines []string
		for _, target := range targets {
			lines = append(lines, fmt.Sprintf("%s %s", target.Address, target.Ask.Name))
		}

		return strings.Join(lines, ", ")
	}

	require.Equal(t,
		"10.0.0.7:25 SMTP, 10.0.0.7:465 SMTP, 10.0.0.7:587 SMTP, 127.0.0.1:3310 ClamAV, 10.0.0.7:80 HTTP, "+
			"10.0.0.7:110 POP3, 10.0.0.7:143 IMAP, 10.0.0.7:443 HTTPS, 10.0.0.7:993 IMAP, 10.0.0.7:995 POP3, "+
			"10.0.0.7:5222 XMPP, 10.0.0.7:6071 HTTPS, 10.0.0.7:8636 LDAPS, 127.0.0.1:11211 memcached",
		describeTargets())

	scope.Vantages[0].Node = "proxy2.example.com"
	require.NotContains(t, describeTargets(), "memcached")
}

// Without a Chats node to forward to, the proxy's XMPP port is tested only for TLS.
func TestPortTargetsOfChats(t *testing.T) {
	tests := map[string]platform.Component{
		"":                       platform.ComponentFiles,
		xmppProtocol.ReplyPrefix: platform.ComponentChats,
	}

	for wantPrefix, component := range tests {
		targets, err := portTargets(
			checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.7", platform.ComponentProxy, component)),
			checks.Host{Files: checkstest.FakeFiles(nil)},
		)
		require.NoError(t, err)

		i := slices.IndexFunc(targets, func(t checks.Target[portProtocol]) bool { return t.Ask.Port == 5222 })
		require.Equal(t, wantPrefix, targets[i].Ask.ReplyPrefix)
		require.True(t, targets[i].Ask.TLS)
	}
}

func TestMeshedTargets(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"etc/zextras/service-discover/a.hcl": carbonio.Output("hcl/carbonio-message-broker"),
		"etc/zextras/service-discover/b.hcl": carbonio.Output("hcl/carbonio-message-dispatcher-xmpp",
			"127.78.0.11:10000", "nowhere"),
		"etc/zextras/service-discover/c.hcl": memcachedHCL,
	})}

	got, err := meshPortTargets(checkstest.Scope(checkstest.Node("svc1", "")), host)
	require.NoError(t, err)

	want := amqpProtocol
	want.Service = "carbonio-message-broker"
	want.Port = 10000

	require.Equal(t, []checks.Target[portProtocol]{
		{Name: "127.78.0.18:10000 on svc1", Node: "svc1", Address: "127.78.0.18:10000", Ask: want},
	}, got)
}

func TestObservePackages(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
		"var/lib/dpkg/status": "Package: carbonio-mta\n" +
			"Status: install ok half-configured\n" +
			"Version: 4.2.2-1jammy\n\n" +
			"Package: bash\n" +
			"Status: install ok installed\n" +
			"Version: 5\n",
	})}

	got, err := observePackages(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Len(t, got.Packages, 1)

	_, err = observePackages(t.Context(),
		checks.Host{Files: checkstest.FakeFiles(nil), Run: checkstest.FakeCommands(nil)},
		checks.Target[checks.NoParams]{})
	require.Error(t, err)
	require.False(t, errors.Is(err, context.Canceled))
}

func TestObserveExposure(t *testing.T) {
	link := func(addresses ...string) checks.Interface {
		iface := checks.Interface{Name: "eth0"}
		for _, address := range addresses {
			iface.Addresses = append(iface.Addresses, netip.MustParsePrefix(address))
		}
		return iface
	}

	socket := func(address string, port int) checks.Listener {
		return checks.Listener{Protocol: "tcp", Address: netip.MustParseAddr(address), Port: port}
	}

	sockets := []checks.Listener{
		socket("0.0.0.0", 389), socket("::", 389), socket("127.0.0.1", 8500), socket("10.0.0.7", 8301),
		socket("::ffff:203.0.113.7", 5432), socket("::", 443), socket("2001:db8::7", 7071),
	}

	tests := map[string]struct {
		links []checks.Interface
		want  []int
	}{
		"private":     {[]checks.Interface{link("10.0.0.7/24", "100.64.0.3/10", "fd00::7/64", "fe80::7/64")}, nil},
		"public":      {[]checks.Interface{link("10.0.0.7/24"), link("203.0.113.7/24")}, []int{389, 443, 5432}},
		"public IPv6": {[]checks.Interface{link("10.0.0.7/24", "2001:db8::7/64")}, []int{389, 443, 7071}},
	}

	for name, test := range tests {
		got, err := observePublicPorts(t.Context(),
			checks.Host{Files: checkstest.FakeFiles(nil), Machine: checkstest.FakeMachine{Links: test.links, Sockets: sockets}},
			checks.Target[checks.NoParams]{})
		require.NoError(t, err)

		var ports []int
		for _, port := range got.Ports {
			ports = append(ports, port.Port)
		}

		require.Equal(t, test.want, ports, name)
	}
}

func TestObserveDescriptors(t *testing.T) {
	host := checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"proc/12/limits": "Limit                     Soft Limit           Hard Limit           Units\n" +
				"Max open files            1024                 524288               files\n",
			"proc/12/fd/0":   "",
			"proc/12/fd/1":   "",
			"proc/13/limits": "",
			"proc/14/fd/0":   "",
		}),
		Machine: checkstest.FakeMachine{
			Programs: []checks.Process{{PID: 12, Name: "nginx"}, {PID: 13, Name: "slapd"}, {PID: 14, Name: "bash"}},
		},
	}

	got, err := observeFileDescriptors(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	require.Equal(t, []fileDescriptorUsage{{Process: "nginx", PID: 12, Open: 2, Limit: 1024}}, got)

	host.Machine = checkstest.FakeMachine{User: 1000}
	_, err = observeFileDescriptors(t.Context(), host, checks.Target[checks.NoParams]{})
	require.ErrorIs(t, err, fs.ErrPermission)
}

func TestObserveLog(t *testing.T) {
	now := time.Now()
	refused := func(age time.Duration) string {
		return carbonio.Output("mailbox/no-database", "2026-01-02 10:00:00", now.Add(-age).Format(logTimeLayout))
	}

	dir := t.TempDir()
	write := func(name, text string) {
		file := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}

	write(programs.MailboxLog,
		refused(0)+strings.Repeat("x\n", maxLogTailBytes)+refused(3*time.Hour)+refused(2*time.Minute)+
			"  at java.net\n"+refused(time.Minute))

	write(pendingSetupsLogDir+"/2026-01-01T10:00:00.log", carbonio.Output("pending-setups/wrong-password"))
	write(pendingSetupsLogDir+"/2026-01-02T10:00:00.log", carbonio.Output("pending-setups/failed"))

	mismatch := carbonio.Output("postgres/collation-mismatch-in-file")
	write(ubuntuPostgresLogPath, mismatch)
	write(rhelPostgresLogDir+"/postgresql-Fri.log", now.Format(logTimeLayout)+mismatch[len(logTimeLayout):])
	write(rhelPostgresLogDir+"/postgresql-Thu.log", mismatch)
	yesterday := now.AddDate(0, 0, -1)
	require.NoError(t, os.Chtimes(filepath.Join(dir, rhelPostgresLogDir, "postgresql-Thu.log"), yesterday, yesterday))

	host := checks.Host{
		Files:   os.DirFS(dir),
		Machine: checkstest.FakeMachine{},
		Run: checkstest.FakeCommands(map[string]string{
			"journalctl -u service-discover --since -1h -r -n 5000 -o short-iso -q --no-pager": carbonio.Output(
				"service-discoverd/away-too-long",
			),
		}),
	}

	observe := func(source logSource) string {
		got, err := observeLog(t.Context(), host, checks.Target[logSource]{Ask: source})
		require.NoError(t, err)

		var lines []string
		for _, hit := range got {
			require.Contains(t, hit.LastLine, hit.Pattern)
			lines = append(lines, fmt.Sprintf("%d %s", hit.Count, hit.Pattern))
		}

		return strings.Join(lines, ", ")
	}

	require.Equal(t, "2 Connection to 127.78.0.25:20000 refused", observe(logSource{File: programs.MailboxLog}))
	require.Equal(t, "1 Setup script failed, keeping it", observe(logSource{File: pendingSetupsLogDir}),
		"only the last run's log counts")
	require.Empty(t, observe(logSource{File: ubuntuPostgresLogPath}), "the line is older than an hour")
	require.Equal(t, "1 has a collation version mismatch", observe(logSource{File: rhelPostgresLogDir}))
	require.Equal(t, "1 refusing to rejoin cluster because server has been offline",
		observe(logSource{Unit: programs.Consul.Unit}))

	targets, err := logTargets(checkstest.Scope(checkstest.Node("a", "")), host)
	require.NoError(t, err)
	require.Len(t, targets, 7, "four files exist, and three journals are read on every node")

	host.Machine = checkstest.FakeMachine{User: 1000}
	_, err = observeLog(t.Context(), host, checks.Target[logSource]{Ask: logSource{Unit: programs.Consul.Unit}})
	require.ErrorIs(t, err, fs.ErrPermission)
}
