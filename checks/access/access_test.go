package access

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

const (
	nodeName   = "mail.example.com"
	publicName = "webmail.example.com"
)

var serverTLS = sync.OnceValue(func() *tls.Config { return newSelfSignedTLS("*.example.com") })

// newSelfSignedTLS returns the configuration of a server with that name. It has the cheapest algorithms, because the tests
// make thousands of handshakes.
func newSelfSignedTLS(name string) *tls.Config {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		panic(err)
	}

	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, NotAfter: time.Now().AddDate(100, 0, 0)}
	encoded, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		panic(err)
	}

	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{encoded}, PrivateKey: private}},
		// Over a pipe, nobody would read the tickets.
		SessionTicketsDisabled: true,
	}
}

type ldapValues = provisioningtest.Values

// A testServer is a healthy single server, which a test changes before it calls judge.
type testServer struct {
	files    fstest.MapFS
	commands map[string]string
	ldap     provisioningtest.Directory
	// handlers maps a host and a port to the server there. Every other port is closed.
	handlers map[string]func(net.Conn)
	// publicAddresses are those of the public name.
	publicAddresses []netip.Addr

	mutex  sync.Mutex
	dialed []string
}

func newTestServer() *testServer {
	s := &testServer{
		files:    checkstest.FakeFiles(map[string]string{"opt/zextras/conf/nginx.conf": carbonio.Output("conf/nginx.conf")}),
		commands: map[string]string{},
		ldap: provisioningtest.Directory{
			Global:   ldapValues{provisioning.DefaultDomainName: {"example.com"}},
			Servers:  map[string]ldapValues{nodeName: {}},
			Domains:  map[string]ldapValues{"example.com": {}},
			Accounts: map[string]ldapValues{},
		},
		handlers: map[string]func(net.Conn){},
	}
	for _, port := range []int{143, 443, 465, 587, 993} {
		s.handlers[ownAddress(port)] = fakemail.Server{Name: nodeName, Port: port, TLS: serverTLS()}.ServeConn
	}
	return s
}

func ownAddress(port int) string {
	return netip.AddrPortFrom(netip.MustParseAddr("10.0.0.11"), uint16(port)).String()
}

// editNginx replaces the first occurrence of a text in nginx's configuration.
func (s *testServer) editNginx(t *testing.T, oldText, newText string) {
	file := s.files["opt/zextras/conf/nginx.conf"]
	require.Contains(t, string(file.Data), oldText)
	file.Data = []byte(strings.Replace(string(file.Data), oldText, newText, 1))
}

// setServerAttribute makes LDAP return a value for an attribute of the server.
func (s *testServer) setServerAttribute(name provisioning.Attribute, value string) {
	s.ldap.Servers[nodeName][name] = []string{value}
}

func (s *testServer) writeLog(path, text string) {
	s.files[strings.TrimPrefix(path, "/")] = &fstest.MapFile{Data: []byte(text), ModTime: time.Now()}
}

func (s *testServer) host(t *testing.T) checks.Host {
	listeners := map[string]string{}
	for address, handler := range s.handlers {
		listeners[address] = checkstest.Serve(t, handler)
	}

	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		s.mutex.Lock()
		s.dialed = append(s.dialed, address)
		s.mutex.Unlock()

		switch {
		case strings.Contains(address, ".invalid:"):
			return nil, &net.DNSError{IsNotFound: true}
		case listeners[address] == "":
			return nil, syscall.ECONNREFUSED
		}
		return new(net.Dialer).DialContext(ctx, network, listeners[address])
	}

	lookup := func(context.Context, string) ([]netip.Addr, error) { return s.publicAddresses, nil }

	host := checks.Host{
		Files:   s.files,
		Run:     checkstest.FakeCommands(s.commands),
		Zextras: checkstest.FakeCommands(s.commands),
		Network: checkstest.FakeNetwork{DialFunc: dial, LookupFunc: lookup},
		Machine: checkstest.FakeMachine{Links: []checks.Interface{{Addresses: []netip.Prefix{
			netip.MustParsePrefix("10.0.0.11/24"), netip.MustParsePrefix("10.0.0.12/24"),
		}}}},
	}
	return provisioningtest.Serve(host, nodeName, s.ldap)
}

func singleServerScope() checks.Scope {
	scope := checkstest.Scope(checkstest.Node(nodeName, "10.0.0.11",
		platform.ComponentProxy, platform.ComponentMTA, platform.ComponentMailstore))
	scope.Topology.Discovery = &platform.Discovery{WebmailHostname: publicName}
	return scope
}

// judge probes the server, and returns the finding of a check on a target.
func (s *testServer) judge(t *testing.T, check *checks.Check, target string) checks.Finding {
	// Only the probes of this check run, and those of the check with which it shares the logins.
	module := *Module
	module.Checks = []*checks.Check{check}
	if check == webmailCheck {
		module.Checks = append(module.Checks, clientsCheck)
	}
	findings := checkstest.ObserveAndJudge(t, &module, singleServerScope(), s.host(t))

	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == check && f.Target == target })
	require.GreaterOrEqual(t, i, 0, checkstest.RenderFindings(findings))
	return findings[i]
}

// summarize returns the status of a finding and the state that it shows for a service, such as "fail broken".
func summarize(finding checks.Finding, service userservice.Service) string {
	summary := string(finding.Status)
	for _, effect := range finding.Effects {
		if effect.Service == service {
			summary += " " + string(effect.State)
		}
	}
	return summary
}
