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
	"io"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/jimlambrt/gldap"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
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
	bound      map[int]bool
	release    chan struct{}
}

// An entryStore holds the canary entries. Fake servers that share one store replicate instantly.
type entryStore struct {
	mu             sync.Mutex
	entries        map[string]bool
	deleted        int
	refusesDeletes bool
	onAdd          func()
}

// start runs the fake server and returns its address.
func (f *fakeServer) start(t *testing.T) string {
	t.Helper()

	f.bound = map[int]bool{}
	f.release = make(chan struct{})

	server, err := gldap.NewServer(gldap.WithLogger(hclog.New(&hclog.LoggerOptions{Output: io.Discard})))
	require.NoError(t, err)

	mux, err := gldap.NewMux()
	require.NoError(t, err)
	require.NoError(t, mux.Bind(f.bind))
	require.NoError(t, mux.ExtendedOperation(f.startTLS, gldap.ExtendedOperationStartTLS))
	require.NoError(t, mux.Search(f.search))
	require.NoError(t, mux.Add(f.add))
	require.NoError(t, mux.Delete(f.delete))
	require.NoError(t, server.Router(mux))

	address := unusedAddress(t)
	done := make(chan struct{})

	go func() {
		defer close(done)
		_ = server.Run(address)
	}()

	for !server.Ready() {
		time.Sleep(time.Millisecond)
	}

	t.Cleanup(func() {
		close(f.release)
		_ = server.Stop()
		<-done
	})

	return address
}

var fakeServerCount atomic.Uint32

// unusedAddress returns a free port on a loopback address that no other server has. The port is free again until gldap
// listens on it, so on a shared address a parallel test could get it too.
func unusedAddress(t *testing.T) string {
	t.Helper()
	n := fakeServerCount.Add(1)
	l, err := net.Listen("tcp", netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 89, byte(n >> 8), byte(n)}), 0).String())
	require.NoError(t, err)
	defer l.Close()
	return l.Addr().String()
}

func (f *fakeServer) startTLS(w *gldap.ResponseWriter, r *gldap.Request) {
	code := gldap.ResultSuccess
	if f.tls == nil {
		code = gldap.ResultProtocolError
	}

	response := r.NewExtendedResponse(gldap.WithResponseCode(code))
	response.SetResponseName(gldap.ExtendedOperationStartTLS)
	_ = w.Write(response)

	if f.tls != nil {
		_ = r.StartTLS(f.tls)
	}
}

func (f *fakeServer) bind(w *gldap.ResponseWriter, r *gldap.Request) {
	message, err := r.GetSimpleBindMessage()
	code := gldap.ResultInvalidCredentials
	// A bind without a name is no login. The probe sends one to time a server again that was slow.
	if err == nil && message.UserName != "" && f.loginErrorText != nil {
		f.receivedPassword = string(message.Password)
		_ = w.Write(r.NewBindResponse(gldap.WithResponseCode(code),
			gldap.WithDiagnosticMessage(f.loginErrorText(f.receivedPassword))))
		return
	}

	if err == nil && message.UserName == rootDN && string(message.Password) == rootPassword {
		code = gldap.ResultSuccess
		f.mu.Lock()
		f.bound[r.ConnectionID()] = true
		f.mu.Unlock()
	}

	_ = w.Write(r.NewBindResponse(gldap.WithResponseCode(code)))
}

func (f *fakeServer) search(w *gldap.ResponseWriter, r *gldap.Request) {
	if f.mute {
		<-f.release
	}

	message, err := r.GetSearchMessage()
	if err != nil {
		return
	}

	f.mu.Lock()
	allowed := f.bound[r.ConnectionID()]
	f.mu.Unlock()

	sendEntry := func(dn string, attributes map[string][]string) {
		_ = w.Write(r.NewSearchResponseEntry(dn, gldap.WithAttributes(attributes)))
	}

	code := gldap.ResultNoSuchObject
	if allowed && message.BaseDN == "" && message.Scope == gldap.WholeSubtree {
		f.sendGlueEntries(w, r)
		code = gldap.ResultSuccess
	} else if (message.BaseDN == "" || allowed) && f.sendEntries(message.BaseDN, sendEntry) {
		code = gldap.ResultSuccess
	}

	_ = w.Write(r.NewSearchDoneResponse(gldap.WithResponseCode(code)))
}

// sendGlueEntries sends the root entry and the placeholder entries. Like slapd, it sends stored attributes first.
func (f *fakeServer) sendGlueEntries(w *gldap.ResponseWriter, r *gldap.Request) {
	root := r.NewSearchResponseEntry("")
	names := []string{"contextCSN", "entryDN"}

	if f.rootIsSynthetic {
		slices.Reverse(names)
	}

	for _, name := range names {
		root.AddAttribute(name, []string{csn1})
	}

	_ = w.Write(root)
	for _, dn := range f.glue {
		_ = w.Write(r.NewSearchResponseEntry(dn, gldap.WithAttributes(map[string][]string{"entryDN": {dn}})))
	}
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

func (f *fakeServer) add(w *gldap.ResponseWriter, r *gldap.Request) {
	message, err := r.GetAddMessage()
	if err != nil {
		return
	}

	if f.writeResultCode != 0 {
		_ = w.Write(r.NewResponse(gldap.WithApplicationCode(gldap.ApplicationAddResponse),
			gldap.WithResponseCode(f.writeResultCode), gldap.WithDiagnosticMessage("operation restricted")))
		return
	}

	f.store.mu.Lock()
	f.store.entries[message.DN] = true
	f.store.mu.Unlock()

	if f.store.onAdd != nil {
		f.store.onAdd()
	}

	_ = w.Write(r.NewResponse(gldap.WithApplicationCode(gldap.ApplicationAddResponse),
		gldap.WithResponseCode(gldap.ResultSuccess)))
}

func (f *fakeServer) delete(w *gldap.ResponseWriter, r *gldap.Request) {
	message, err := r.GetDeleteMessage()
	if err != nil {
		return
	}

	code := gldap.ResultUnwillingToPerform
	f.store.mu.Lock()

	if !f.refusesDeletes && !f.store.refusesDeletes {
		code = gldap.ResultSuccess
		delete(f.store.entries, message.DN)
		f.store.deleted++
	}

	f.store.mu.Unlock()
	_ = w.Write(r.NewResponse(gldap.WithApplicationCode(gldap.ApplicationDelResponse), gldap.WithResponseCode(code)))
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
	ca              testCA
	scope           checks.Scope
	host            checks.Host
	listenAddresses map[string]string // listenAddresses maps a platform address to the address of its fake.
	dialError       error             // dialError is returned for an address that has no fake.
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
		ca:              newTestCA(t),
		listenAddresses: map[string]string{},
		dialError:       &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED},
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
			if at := env.listenAddresses[address]; at != "" {
				return (&net.Dialer{}).DialContext(ctx, network, at)
			}
			return nil, env.dialError
		}},
	}

	return env
}

// serve starts f as port 389 of the node with index i.
func (l *testPlatform) serve(t *testing.T, i int, f *fakeServer) {
	t.Helper()
	l.listenAddresses[netip.AddrPortFrom(l.scope.Topology.Nodes[i].Address, 389).String()] = f.start(t)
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
