package directory

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/platform"
)

// rootPassword is the password of cn=config on every fake server.
const rootPassword = "s3cret"

// A fakeServer is an LDAP server whose responses come from its fields.
type fakeServer struct {
	tls  *tls.Config // The server refuses StartTLS if tls is nil.
	mute bool        // A mute server completes the handshake but answers no search.

	csns            func(query int) []string
	ids             []string
	syncrepl        []string
	links           map[string]string // links maps each provider to the value of olmSRConnection.
	entries         string
	glue            []string // glue holds the DNs of placeholder entries.
	rootIsSynthetic bool     // A synthetic root entry is generated for each search and is not stored.
	readOnly        string   // readOnly is the value of olcReadOnly.
	usedLogPages    string   // The access log has a maximum of 1000 pages.

	loginErrorText   func(password string) string // If loginErrorText is set, every login fails with its result.
	receivedPassword string
	writeResultCode  int // If writeResultCode is not 0, every add fails with that code.
	store            *entryStore
	refusesDeletes   bool

	mu         sync.Mutex
	csnQueries int
	logins     int
}

// An entryStore holds the canary entries. Fake servers that share one store replicate instantly.
type entryStore struct {
	mu             sync.Mutex
	entries        map[string]bool
	deleted        int
	refusesDeletes bool
	onAdd          func()
}

func (f *fakeServer) serveConn(conn net.Conn) {
	fakeldap.Options{TLS: f.tls, User: rootDN, Password: rootPassword, Intercept: f.respond}.ServeConn(conn)
}

func (f *fakeServer) respond(request fakeldap.Request) *fakeldap.Response {
	switch request.Operation {
	case fakeldap.Bind:
		return f.bind(request)
	case fakeldap.Add:
		return f.add(request.DN)
	case fakeldap.Delete:
		return f.delete(request.DN)
	default:
		return f.search(request)
	}
}

func (f *fakeServer) bind(request fakeldap.Request) *fakeldap.Response {
	f.mu.Lock()
	defer f.mu.Unlock()

	// A bind without a name is no login. The probe sends one to time a server again that was slow.
	if request.DN != "" && f.loginErrorText != nil {
		f.receivedPassword = request.Password
		return &fakeldap.Response{Code: ldap.LDAPResultInvalidCredentials, Text: f.loginErrorText(request.Password)}
	}

	if request.DN == rootDN && request.Password == rootPassword {
		f.logins++
	}
	return nil
}

func (f *fakeServer) search(request fakeldap.Request) *fakeldap.Response {
	if f.mute {
		return &fakeldap.Response{IsWithheld: true}
	}
	if request.IsFromAdmin && request.DN == "" && request.IsOfSubtree {
		return &fakeldap.Response{Entries: f.glueEntries()}
	}

	var response fakeldap.Response
	sendEntry := func(dn string, attributes map[string][]string) {
		response.Entries = append(response.Entries, fakeldap.Entry{DN: dn, Attributes: attributes})
	}
	if isVisible := request.DN == "" || request.IsFromAdmin; !isVisible || !f.sendEntries(request.DN, sendEntry) {
		response.Code = ldap.LDAPResultNoSuchObject
	}
	return &response
}

// glueEntries returns the root entry and the placeholder entries. Like slapd, it puts stored attributes first.
func (f *fakeServer) glueEntries() []fakeldap.Entry {
	root := fakeldap.Entry{
		Attributes: map[string][]string{"contextCSN": {csn1}, "entryDN": {csn1}},
		Order:      []string{"contextCSN", "entryDN"},
	}
	if f.rootIsSynthetic {
		slices.Reverse(root.Order)
	}

	entries := []fakeldap.Entry{root}
	for _, dn := range f.glue {
		entries = append(entries, fakeldap.Entry{DN: dn, Attributes: map[string][]string{"entryDN": {dn}}})
	}
	return entries
}

// sendEntries sends the entries at and below base, and reports whether base exists.
func (f *fakeServer) sendEntries(base string, sendEntry func(dn string, attributes map[string][]string)) bool {
	switch base {
	case "":
		f.mu.Lock()
		query := f.csnQueries
		f.csnQueries++
		f.mu.Unlock()
		sendEntry("", map[string][]string{"contextCSN": f.csns(query)})

	case "cn=config":
		sendEntry("cn=config", map[string][]string{"olcServerID": f.ids})
		sendEntry("olcDatabase={3}mdb,cn=config", map[string][]string{
			"olcSuffix":     {""},
			"olcSyncrepl":   f.syncrepl,
			"olcMirrorMode": {"TRUE"},
			"olcReadOnly":   {f.readOnly},
		})

	case "cn=Databases,cn=Monitor":
		sendEntry("cn=Database 2", map[string][]string{
			"namingContexts":  {"cn=accesslog"},
			"olmMDBPagesMax":  {"1000"},
			"olmMDBPagesUsed": {f.usedLogPages},
			"olmMDBEntries":   {"7"},
		})
		sendEntry("cn=Database 3", map[string][]string{
			"namingContexts":  {""},
			"olmMDBPagesMax":  {"1000"},
			"olmMDBPagesUsed": {"40"},
			"olmMDBEntries":   {f.entries},
		})
		for provider, conn := range f.links {
			sendEntry("cn=Consumer", map[string][]string{
				"olmSRProviderURIList": {provider},
				"olmSRConnection":      {conn},
				"olmSRSyncPhase":       {"Persist"},
			})
		}

	case canaryParentDN:
	case "cn=Start,cn=Time,cn=Monitor":
		sendEntry(base, map[string][]string{"monitorTimestamp": {"20251122004800Z"}})

	default:
		f.store.mu.Lock()
		exists := f.store.entries[base]
		f.store.mu.Unlock()
		if exists {
			sendEntry(base, map[string][]string{"entryCSN": {csn1[:len(csn1)-8] + f.ids[0] + csn1[len(csn1)-7:]}})
		}
		return exists
	}

	return true
}

func (f *fakeServer) add(dn string) *fakeldap.Response {
	if f.writeResultCode != 0 {
		return &fakeldap.Response{Code: f.writeResultCode, Text: "operation restricted"}
	}

	f.store.mu.Lock()
	f.store.entries[dn] = true
	f.store.mu.Unlock()

	if f.store.onAdd != nil {
		f.store.onAdd()
	}
	return &fakeldap.Response{}
}

func (f *fakeServer) delete(dn string) *fakeldap.Response {
	f.store.mu.Lock()
	defer f.store.mu.Unlock()

	if f.refusesDeletes || f.store.refusesDeletes {
		return &fakeldap.Response{Code: ldap.LDAPResultUnwillingToPerform}
	}
	delete(f.store.entries, dn)
	f.store.deleted++
	return &fakeldap.Response{}
}

// A testCA signs the certificates of the fake servers.
type testCA struct {
	pem  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newTestCA(t *testing.T) testCA {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)

	cert := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "test"},
		NotBefore:             time.Now().AddDate(-1, 0, 0),
		NotAfter:              time.Now().AddDate(1, 0, 0),
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	}

	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	require.NoError(t, err)

	return testCA{string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), cert, key}
}

func (a testCA) issue(t *testing.T, from, until time.Time, common string, names ...string) *tls.Config {
	t.Helper()

	cert := &x509.Certificate{
		SerialNumber: big.NewInt(2),
		Subject:      pkix.Name{CommonName: common},
		DNSNames:     names,
		NotBefore:    from,
		NotAfter:     until,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}

	der, err := x509.CreateCertificate(rand.Reader, cert, a.cert, a.key.Public(), a.key)
	require.NoError(t, err)

	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: a.key}}}
}

// A testPlatform has two LDAP masters, for which each test starts the fake servers that it needs.
type testPlatform struct {
	ca        testCA
	scope     checks.Scope
	host      checks.Host
	servers   map[string]func(net.Conn) // servers holds the fakes by their addresses.
	dialError error                     // dialError is returned for an address that has no fake.
}

const (
	firstMaster  = "ldap1.example.com"
	secondMaster = "ldap2.example.com"
)

// localConfig returns the text of Carbonio's localconfig.xml for alternating keys and values.
var localConfig = carbonio.LocalConfigXML

func newTestPlatform(t *testing.T) *testPlatform {
	t.Helper()

	env := &testPlatform{
		ca:        newTestCA(t),
		servers:   map[string]func(net.Conn){},
		dialError: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED},
	}

	env.scope = checkstest.Scope(checkstest.Node(firstMaster, "10.0.0.1", platform.ComponentDirectory),
		checkstest.Node(secondMaster, "10.0.0.2", platform.ComponentDirectory))
	env.scope.Topology.Inventory = &platform.Inventory{}

	env.host = checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"opt/zextras/conf/ca/ca.pem":       env.ca.pem,
			"opt/zextras/conf/localconfig.xml": localConfig("ldap_root_password", rootPassword),
		}),
		Machine: checkstest.FakeMachine{},
		Network: checkstest.FakeNetwork{DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
			if serve := env.servers[address]; serve != nil {
				return pipe.Dialer(serve)(ctx, network, address)
			}
			return nil, env.dialError
		}},
	}

	return env
}

// serve starts f as port 389 of the node with index i.
func (l *testPlatform) serve(i int, f *fakeServer) {
	l.servers[netip.AddrPortFrom(l.scope.Topology.Nodes[i].Address, 389).String()] = f.serveConn
}

// healthyServer returns a correctly configured fake for the master with index i, which is 0 or 1.
func (l *testPlatform) healthyServer(t *testing.T, i int, s *entryStore) *fakeServer {
	t.Helper()

	names := []string{firstMaster, secondMaster}
	other := "ldap://" + names[1-i] + ":389/"

	return &fakeServer{
		tls:  l.ca.issue(t, time.Now().Add(-time.Hour), time.Now().AddDate(0, 1, 0), names[i], names[i]),
		csns: func(int) []string { return []string{csn1, csn2} },
		ids:  []string{string('1' + rune(i))},
		syncrepl: []string{
			"{0}rid=100 provider=" + other +
				" bindmethod=simple binddn=uid=zmreplica,cn=admins,cn=zimbra credentials=" + rootPassword +
				" starttls=critical filter=\"(objectclass=*)\"",
		},
		links:        map[string]string{other: "IP=10.0.0.1:389"},
		entries:      "100",
		usedLogPages: "40",
		store:        s,
	}
}

const (
	csn1      = "20261122004857.148561Z#000000#001#000000"
	csn2      = "20261122004857.204598Z#000000#002#000000"
	laterCSN2 = "20261122004900.304598Z#000000#002#000000"
)

// renderFindingsOf returns the findings of one check as "status target: message".
func renderFindingsOf(findings []checks.Finding, check *checks.Check) []string {
	var out []string
	for _, finding := range findings {
		if finding.Check == check {
			out = append(out, string(finding.Status)+" "+finding.Target+": "+finding.Message.String())
		}
	}

	return out
}

// generousTimeout is far longer than a probe of responding servers takes on any machine.
const generousTimeout = 30 * time.Second

// observeAndJudge probes the servers within the timeout, and returns the data and the findings.
func (l *testPlatform) observeAndJudge(t *testing.T, timeout time.Duration) (directorySnapshot, []checks.Finding) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()

	data, err := observeServers(ctx, l.host, l.target(t))
	require.NoError(t, err)

	for _, secret := range []string{rootPassword, "credentials"} {
		require.NotContains(t, string(mustMarshal(t, data)), secret)
	}

	return data, judgeObservation(t, l.scope, serversProbe, l.target(t), data, nil)
}

// target returns the single target of the servers probe.
func (l *testPlatform) target(t *testing.T) checks.Target[serversParams] {
	t.Helper()
	targets, err := serversTargets(l.scope, l.host)
	require.NoError(t, err)
	require.Len(t, targets, 1)
	return targets[0]
}

// problemStatuses returns the status of every finding that neither passed nor was skipped, keyed by "check target".
func problemStatuses(findings []checks.Finding) map[string]checks.Status {
	statuses := map[string]checks.Status{}
	for _, finding := range findings {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			statuses[strings.TrimPrefix(finding.Check.ID, "directory.")+" "+finding.Target] = finding.Status
		}
	}

	return statuses
}
