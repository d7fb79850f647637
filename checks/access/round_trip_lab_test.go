package access

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/fakemail"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	tripUser     = "carbonio-check@example.com"
	tripPassword = "made-up \"secret\""
)

// A tripLab is a healthy platform with a test account, on a simulated clock. A test changes it before it calls run.
type tripLab struct {
	t     *testing.T
	scope checks.Scope
	files fstest.MapFS
	ldap  provisioningtest.Directory

	mailstore  *fakemail.Mailstore
	attributes map[string]string
	stores     map[string]*fakemail.MemoryStore

	// certificates holds the certificate of each node that has not the deployed one.
	certificates map[string]*tls.Config
	// dialErrors holds the ports that cannot be reached, as "NODE:PORT".
	dialErrors map[string]error
	// intercept may reply to an SMTP or IMAP command in the place of the server at "NODE:PORT".
	intercept func(server, command string) string
	// pages may replace nginx's responses for some paths.
	pages map[string]http.HandlerFunc
	// route returns where a message goes, and after how long. The folder 0 loses it.
	route func(message string) (fakemail.Folder, time.Duration)
	queue string
	// isConfined makes it a run of "outages".
	isConfined bool

	mutex sync.Mutex
	// events lists the logins, the accepted messages and the SOAP requests.
	events []string
	// last holds the data of the last run.
	last map[string]roundtrip.Data
}

// inTripLab runs a test on a single server, or on the given nodes, of which the first makes the round trip.
func inTripLab(t *testing.T, test func(*testing.T, *tripLab), nodes ...platform.Node) {
	synctest.Test(t, func(t *testing.T) {
		l := &tripLab{
			t:            t,
			scope:        singleServerScope(),
			files:        fstest.MapFS{},
			ldap:         newTestServer().ldap,
			attributes:   map[string]string{},
			stores:       map[string]*fakemail.MemoryStore{tripUser: {}},
			certificates: map[string]*tls.Config{},
			dialErrors:   map[string]error{},
			intercept:    func(string, string) string { return "" },
			route:        func(string) (fakemail.Folder, time.Duration) { return fakemail.Inbox, time.Second },
		}
		if len(nodes) > 0 {
			l.scope = checkstest.Scope(nodes...)
		}
		l.mailstore = l.newMailstore()
		l.certificates[""] = l.newCertificate("opt/zextras/conf/nginx.crt", "other.example")
		l.setAccounts(tripUser)

		test(t, l)
		time.Sleep(time.Hour) // Hooks that imitate a silent server end.
	})
}

func (l *tripLab) setAccounts(first string, more ...string) {
	secret := platform.SecretRef{File: "/root/password"}
	setting := testaccount.Mailbox{User: first, Password: secret, RoundTrip: true}
	for _, user := range more {
		setting.MoreAccounts = append(setting.MoreAccounts, testaccount.Login{User: user, Password: secret})
		l.stores[user] = &fakemail.MemoryStore{}
	}
	l.scope.Settings = checks.Settings{testaccount.Setting.Key: setting}
}

// newCertificate returns a self-signed certificate for a name, and writes it to a file unless the path is empty.
func (l *tripLab) newCertificate(path, name string) *tls.Config {
	config := newSelfSignedTLS(name)
	if path != "" {
		l.files[path] = &fstest.MapFile{Data: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: config.Certificates[0].Certificate[0]})}
	}
	return config
}

func (l *tripLab) newMailstore() *fakemail.Mailstore {
	return &fakemail.Mailstore{
		LogIn: func(client fakemail.Client, password string) error {
			l.note("login " + client.Protocol + " " + client.User)
			if password != tripPassword {
				return fakemail.AuthFailed(client.User)
			}
			return nil
		},
		Open: func(client fakemail.Client) (fakemail.Account, error) {
			name := strings.ToLower(client.User)
			return fakemail.Account{Name: name, Attributes: l.attributes, Store: l.stores[name]}, nil
		},
		Send: func(_ fakemail.Client, recipients []string, message string) error {
			l.note("recipient " + strings.Join(recipients, " "))
			l.deliver("webmail", message)
			return nil
		},
		Intercept: func(_ fakemail.Client, request string) error {
			l.note(request)
			return nil
		},
	}
}

func (l *tripLab) note(event string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.events = append(l.events, event)
}

// eventsOf returns the rest of each event of the last run that starts with the prefix.
func (l *tripLab) eventsOf(prefix string) []string {
	l.mutex.Lock()
	defer l.mutex.Unlock()

	var found []string
	for _, event := range l.events {
		if rest, ok := strings.CutPrefix(event, prefix); ok {
			found = append(found, rest)
		}
	}
	return found
}

func (l *tripLab) deliver(origin, message string) {
	l.note("message " + origin)

	store := l.stores[strings.Trim(fakemail.Message{Text: message}.Header("To"), "<>")]
	if folder, delay := l.route("X-Origin: " + origin + "\r\n" + message); folder != 0 {
		time.AfterFunc(delay, func() { store.AddAt(time.Now(), folder, message) })
	}
}

func (l *tripLab) dial(_ context.Context, _, address string) (net.Conn, error) {
	target := netip.MustParseAddrPort(address)
	i := slices.IndexFunc(l.scope.Topology.Nodes, func(node platform.Node) bool { return node.Address == target.Addr() })
	node, port := l.scope.Topology.Nodes[i].Name, int(target.Port())
	name := fmt.Sprintf("%s:%d", node, port)
	if err := l.dialErrors[name]; err != nil {
		return nil, err
	}
	l.note("connection " + name)

	server := fakemail.Server{
		Name:      node,
		Port:      port,
		TLS:       cmp.Or(l.certificates[node], l.certificates[""]),
		Mailstore: l.mailstore,
		Take:      func(message string) { l.deliver(name, message) },
		Intercept: func(command string) string {
			l.note(command)
			return l.intercept(name, command)
		},
	}

	client, conn := net.Pipe()
	go func() {
		defer conn.Close()
		if port == httpsPort {
			l.serveWeb(tls.Server(conn, server.TLS))
		} else {
			server.ServeConn(conn)
		}
	}()
	return client, nil
}

func (l *tripLab) serveWeb(conn net.Conn) {
	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}

	response := httptest.NewRecorder()
	switch page := l.pages[request.URL.Path]; {
	case page != nil:
		page(response, request)
	case request.Method == http.MethodPost:
		l.mailstore.ServeHTTP(response, request)
	}

	result := response.Result()
	result.ContentLength = int64(response.Body.Len())
	_, _ = io.Copy(io.Discard, request.Body)
	_ = cmp.Or(result.Write(conn), result.Body.Close())
}

func (l *tripLab) host() checks.Host {
	host := checks.Host{
		Files:   l.files,
		Run:     checkstest.FakeCommands(nil),
		Zextras: checkstest.FakeCommands(map[string]string{postqueue.Path + " -j": l.queue}),
		Network: checkstest.FakeNetwork{DialFunc: l.dial},
		Machine: checkstest.FakeMachine{},
		Secret:  func(platform.SecretRef) (string, error) { return tripPassword, nil },
	}
	host = provisioningtest.Serve(host, nodeName, l.ldap)
	if l.isConfined {
		return confine.Network(host, l.scope)
	}
	return host
}

// A tripReport holds the findings of a round trip.
type tripReport []checks.Finding

// run makes the round trips, and judges them.
func (l *tripLab) run() tripReport {
	l.events = nil

	plan, err := tripProbe.Plan(l.scope, l.host())
	require.NoError(l.t, err)

	l.last = map[string]roundtrip.Data{}
	var observations []checks.Observation
	for _, probe := range plan {
		observation := checks.Observation{Subject: Module.Name, Kind: probe.Kind, Target: probe.Target, Vantage: l.scope.Self().Node, At: time.Now()}
		observation.Data, err = probe.Observe(l.t.Context(), l.host())
		require.NoError(l.t, err)
		require.NotContains(l.t, string(observation.Data), "made-up")
		observations = append(observations, observation)

		var data roundtrip.Data
		require.NoError(l.t, json.Unmarshal(observation.Data, &data))
		l.last[probe.Target.Name] = data
	}

	findings, _ := checkstest.RunJudge(Module, l.scope, observations)
	return findings
}

// runOnSchedule waits, and then makes a run that knows the last run.
func (l *tripLab) runOnSchedule(pause time.Duration) tripReport {
	time.Sleep(pause)
	records := roundtrip.Records{}
	for _, login := range testaccount.RoundTripLogins(l.scope) {
		records[login.User] = &roundtrip.Record{}
	}
	records[tripUser].Last = l.last[tripUser]
	roundtrip.Schedule.Set(&l.scope.Inputs, records)
	return l.run()
}

// problems returns the status and message of each problem.
func (r tripReport) problems() []string {
	var lines []string
	for _, finding := range r {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			lines = append(lines, fmt.Sprintf("%s: %s", finding.Status, finding.Message))
		}
	}
	return lines
}

// effects returns the different states that the findings show for a service, each with its node.
func (r tripReport) effects(service userservice.Service) []string {
	var states []string
	for _, finding := range r {
		for _, effect := range finding.Effects {
			if effect.Service == service {
				states = append(states, strings.TrimSpace(string(effect.State)+" "+effect.Node))
			}
		}
	}
	return xslices.SortedUnique(states)
}

func (r tripReport) String() string { return checkstest.RenderInFull(r) }
