package provisioning_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/cluster"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/shared"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/internal/x/xtime"
)

type (
	values  = provisioningtest.Values
	entries = map[string]values
)

const (
	serverName    = "mail.example.com"
	adminPassword = "admin-secret"
	rootPassword  = "root-secret"
)

func readDirectory(t *testing.T, directory provisioningtest.Directory) *provisioning.Snapshot {
	t.Helper()
	snapshot, err := provisioning.Read(t.Context(), provisioningtest.Serve(checks.Host{}, serverName, directory))
	require.NoError(t, err)
	return snapshot
}

func TestInheritance(t *testing.T) {
	snapshot := readDirectory(t, provisioningtest.Directory{
		Global: values{
			provisioning.SMTPHostname: {"127.78.0.7"},
			provisioning.SMTPPort:     {"20025"},
			provisioning.DomainStatus: {"maintenance"},

			provisioning.AuthFallbackToLocal: {"FALSE"},
		},
		Servers: entries{
			serverName:          {provisioning.SMTPHostname: {"mta1", "mta2"}},
			"mbox2.example.com": {provisioning.ServiceEnabled: {"mailbox"}},
		},
		Domains: entries{"a.example": nil, "b.example": {provisioning.DomainStatus: {"locked"}}},
	})

	assert.Equal(t, []string{"mta1", "mta2"}, snapshot.Server.Values(provisioning.SMTPHostname))
	assert.Equal(t, "20025", snapshot.Server.Value(provisioning.SMTPPort))
	assert.Empty(t, snapshot.Server.Value(provisioning.LmtpBindPort), "prov knows no built-in defaults")

	require.Len(t, snapshot.Peers, 1)
	assert.Equal(t, "127.78.0.7", snapshot.Peers[0].Value(provisioning.SMTPHostname))

	assert.Equal(t, provisioning.Maintenance, snapshot.Domains[0].Status())
	assert.Equal(t, provisioning.Locked, snapshot.Domains[1].Status())
	assert.Equal(t, "FALSE", snapshot.Domains[0].Value(provisioning.AuthFallbackToLocal))
	assert.Empty(t, snapshot.Domains[0].Value(provisioning.SMTPPort), "only a server inherits it")
}

func TestWhichDomainsHaveUsers(t *testing.T) {
	closed := values{provisioning.DomainStatus: {"closed"}}
	snapshot := readDirectory(t, provisioningtest.Directory{
		Global: values{provisioning.DefaultDomainName: {"system.example"}},
		Domains: entries{
			"system.example": nil, "first.example": nil, "second.example": nil,
			"alias.example":  {provisioning.DomainType: {"alias"}},
			"tenant.example": closed, "left.example": closed, "sub.left.example": closed,
		},
		Accounts: entries{
			"spam@system.example":   provisioningtest.SystemAccount(serverName),
			"gal@system.example":    {"zimbraIsSystemResource": {"TRUE"}},
			"admin@system.example":  {"zimbraIsAdminAccount": {"TRUE"}},
			"helper@system.example": {"zimbraIsDelegatedAdminAccount": {"TRUE"}},
			"gone@system.example":   {"zimbraAccountStatus": {"closed"}},
			"ann@first.example":     nil,
			"ann@second.example":    nil,
			"ann@tenant.example":    nil,
			"bob@tenant.example":    nil,
			"ann@sub.left.example":  nil,
		},
	})

	assert.Equal(t, "system.example", snapshot.Domains[0].Name)
	hasUsers := map[string]cluster.Tristate{}
	for _, domain := range snapshot.Domains {
		hasUsers[domain.Name] = domain.HasUsers
	}
	assert.Equal(t, map[string]cluster.Tristate{
		"system.example": cluster.No, "first.example": cluster.Yes, "second.example": cluster.Unknown,
		"alias.example": cluster.No, "tenant.example": cluster.Yes, "left.example": cluster.No, "sub.left.example": cluster.Yes,
	}, hasUsers)
}

func TestQuarantineComesFirstAmongManySystemAccounts(t *testing.T) {
	const quarantine = "virus-quarantine.x@example.com"
	accounts := entries{quarantine: provisioningtest.SystemAccount(serverName), "ann@example.com": nil}
	for i := range 2 * ldapclient.DefaultMaxResults {
		accounts[fmt.Sprintf("galsync@d%d.example", i)] = provisioningtest.SystemAccount("other.example.com")
	}

	snapshot := readDirectory(t, provisioningtest.Directory{
		Global:   values{"zimbraAmavisQuarantineAccount": {quarantine}},
		Accounts: accounts,
	})
	assert.Equal(t, provisioning.Account{Address: quarantine, MailHost: serverName}, snapshot.SystemAccounts[0])
	assert.Len(t, snapshot.SystemAccounts, ldapclient.DefaultMaxResults+1)
}

// A node is a host whose LDAP servers and prov record their use.
type node struct {
	checks.Host
	// servers holds what listens at each address. The name ldapN has the address 10.0.0.N.
	servers map[string]func(net.Conn)

	connections, provCalls atomic.Int32
	provOutput             string

	mu   sync.Mutex
	sent bytes.Buffer
}

func newNode(ldapURL string, moreConfig ...string) *node {
	n := &node{servers: map[string]func(net.Conn){}, provOutput: carbonio.Output("prov/batch")}

	config := append([]string{"zimbra_server_hostname", serverName, "zimbra_ldap_password", adminPassword, "ldap_url", ldapURL}, moreConfig...)
	n.Files = checkstest.FakeFiles(map[string]string{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML(config...)})
	n.Network = checkstest.FakeNetwork{DialFunc: n.dial, LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
		address, err := netip.ParseAddr(strings.Replace(name, "ldap", "10.0.0.", 1))
		return []netip.Addr{address}, err
	}}
	n.Zextras = func(context.Context, string, ...string) (string, error) {
		n.provCalls.Add(1)
		return n.provOutput, nil
	}
	return n
}

func (n *node) dial(_ context.Context, network, address string) (net.Conn, error) {
	serve := n.servers[address]
	if serve == nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	n.connections.Add(1)

	client, server := net.Pipe()
	go func() {
		defer server.Close()
		serve(server)
	}()
	return recordingConn{client, n}, nil
}

type recordingConn struct {
	net.Conn
	node *node
}

func (c recordingConn) Write(p []byte) (int, error) {
	c.node.mu.Lock()
	c.node.sent.Write(p)
	c.node.mu.Unlock()
	return c.Conn.Write(p)
}

func (n *node) serveSocket(serve func(net.Conn)) {
	n.Files.(fstest.MapFS)[ldapclient.SocketPath[1:]] = &fstest.MapFile{Mode: fs.ModeSocket}
	n.servers[ldapclient.SocketPath] = serve
}

// serverWithoutTLS serves a directory to the login.
func serverWithoutTLS(user, password string) func(net.Conn) {
	directory := provisioningtest.Directory{
		Servers: entries{serverName: {provisioning.ServiceEnabled: {"from-ldap"}}},
		Domains: entries{"example.com": nil},
	}
	return fakeldap.Options{User: user, Password: password, Entries: directory.Entries()}.ServeConn
}

func frozenServer(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

func TestAllProbesShareOneLogin(t *testing.T) {
	n := newNode("ldap://" + serverName + ":389")
	n.serveSocket(serverWithoutTLS(ldapclient.AdminDN, adminPassword))

	ctx, stop := shared.WithReadings(t.Context())
	defer stop()
	var probes sync.WaitGroup
	for range 5 {
		probes.Go(func() {
			snapshot, err := provisioning.Read(ctx, n.Host)
			if assert.NoError(t, err) {
				assert.Equal(t, "from-ldap", snapshot.Server.Value(provisioning.ServiceEnabled))
			}
		})
	}
	probes.Wait()

	assert.EqualValues(t, 1, n.connections.Load())
	assert.Zero(t, n.provCalls.Load())
}

func TestWrongAdministratorPassword(t *testing.T) {
	n := newNode("")
	n.serveSocket(serverWithoutTLS(ldapclient.RootDN, rootPassword))
	_, err := provisioning.Read(t.Context(), n.Host)
	require.ErrorContains(t, err, "login as uid=zimbra,cn=admins,cn=zimbra failed: Invalid Credentials")
	assert.Zero(t, n.provCalls.Load(), "prov has the same password")

	n = newNode("", "ldap_root_password", rootPassword)
	n.serveSocket(serverWithoutTLS(ldapclient.RootDN, rootPassword))
	_, err = provisioning.Read(t.Context(), n.Host)
	require.NoError(t, err)
}

func TestUnauthenticatedServerGetsNoPasswordAndProvRunsOnce(t *testing.T) {
	n := newNode("ldap://ldap1:389 ldap://ldap2:3389")
	n.servers["10.0.0.2:3389"] = serverWithoutTLS(ldapclient.AdminDN, adminPassword)

	ctx, stop := shared.WithReadings(t.Context())
	defer stop()
	for range 2 {
		snapshot, err := provisioning.Read(ctx, n.Host)
		require.NoError(t, err)
		assert.Equal(t, []string{"mailbox", "mta"}, snapshot.Server.Values(provisioning.ServiceEnabled))
	}

	assert.EqualValues(t, 1, n.connections.Load())
	assert.EqualValues(t, 1, n.provCalls.Load())
	assert.NotContains(t, n.sent.String(), adminPassword)
}

func TestImpatientProbeDoesNotEndTheReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode("")
		n.Zextras = func(ctx context.Context, _ string, _ ...string) (string, error) {
			n.provCalls.Add(1)
			xtime.Sleep(ctx, 10*time.Second)
			return n.provOutput, ctx.Err()
		}

		ctx, stop := shared.WithReadings(t.Context())
		defer stop()
		impatient, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()

		_, err := provisioning.Read(impatient, n.Host)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		_, err = provisioning.Read(ctx, n.Host)
		require.NoError(t, err)
		assert.EqualValues(t, 1, n.provCalls.Load())
	})
}

func TestAnotherUsersSocketGetsNoPassword(t *testing.T) {
	n := newNode("")
	n.serveSocket(serverWithoutTLS(ldapclient.AdminDN, adminPassword))
	n.Owner = func(net.Conn) (string, error) { return "nobody", nil }

	_, err := provisioning.Read(t.Context(), n.Host)
	require.Error(t, err)
	assert.Empty(t, n.sent.String())
}

func TestProvDoesNotRunWhileLDAPIsDown(t *testing.T) {
	t.Run("stopped", func(t *testing.T) {
		n := newNode("ldap://ldap1:389 ldap://ldap2:389")
		_, err := provisioning.Read(t.Context(), n.Host)

		require.EqualError(t, err, "LDAP cannot be read: ldap1: the server refuses connections")
		assert.Zero(t, n.provCalls.Load())
	})

	t.Run("stopped, with ldaps", func(t *testing.T) {
		n := newNode("ldaps://ldap1:636")
		_, err := provisioning.Read(t.Context(), n.Host)

		require.ErrorContains(t, err, "refuses connections")
		assert.Zero(t, n.provCalls.Load())
	})

	t.Run("frozen", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			const patience = 5 * time.Second
			n := newNode("ldap://ldap1:389")
			n.serveSocket(frozenServer)
			n.servers["10.0.0.1:389"] = frozenServer

			start := time.Now()
			ctx, stop := shared.WithReadings(silence.WithPatience(t.Context(), patience))
			defer stop()
			for range 2 {
				_, err := provisioning.Read(ctx, n.Host)
				require.ErrorIs(t, err, context.DeadlineExceeded)
			}
			assert.Less(t, time.Since(start), patience+time.Second)
			assert.Zero(t, n.provCalls.Load())
		})
	})
}

func TestNodeWithoutCarbonio(t *testing.T) {
	_, err := provisioning.Read(t.Context(), checks.Host{Files: fstest.MapFS{}})
	require.ErrorIs(t, err, fs.ErrNotExist)

	files := checkstest.FakeFiles(map[string]string{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML()})
	_, err = provisioning.Read(t.Context(), checks.Host{Files: files})
	require.ErrorIs(t, err, fs.ErrNotExist)
}

func readProvOutput(t *testing.T, output string) (*provisioning.Snapshot, error) {
	t.Helper()
	n := newNode("")
	n.provOutput = output
	return provisioning.Read(t.Context(), n.Host)
}

func TestProvOutput(t *testing.T) {
	batch := carbonio.Output("prov/batch")
	snapshot, err := readProvOutput(t, batch)
	require.NoError(t, err)

	assert.Equal(t, "20025", snapshot.Server.Value(provisioning.SMTPPort))
	assert.Equal(t, "TRUE", snapshot.DefaultCOS.Value(provisioning.ImapEnabled))
	assert.Equal(t, []string{"example.com", "closed.example"},
		xslices.Map(snapshot.Domains, func(domain provisioning.Domain) string { return domain.Name }))
	assert.Equal(t, provisioning.Closed, snapshot.Domains[1].Status())
	assert.Regexp(t, `(?s)^sel\._domainkey.*"p=MIIBIjAN.*IDAQAB" \)$`, snapshot.Domains[0].Value(provisioning.DKIMPublicKey))
	assert.Equal(t, []provisioning.Account{{Address: "virus-quarantine.x@example.com"}, {Address: "spam.x@example.com"}},
		snapshot.SystemAccounts)

	cos := strings.Split(batch, "prov> ")[3]
	snapshot, err = readProvOutput(t, strings.Replace(batch, cos, "ERROR: account.NO_SUCH_COS (no such cos: default)\n", 1))
	require.NoError(t, err)
	assert.Empty(t, snapshot.DefaultCOS.Value(provisioning.ImapEnabled))

	_, err = readProvOutput(t, strings.Replace(batch, cos, "ERROR: service.FAILURE (system failure: unable to get connection)\n", 1))
	require.ErrorContains(t, err, "carbonio prov reports service.FAILURE")

	_, err = readProvOutput(t, batch[:len(batch)/2])
	_, isUnexpected := errors.AsType[*checks.UnexpectedAnswerError](err)
	assert.True(t, isUnexpected, err)
}

func FuzzProvOutput(f *testing.F) {
	f.Add(carbonio.Output("prov/batch"))
	f.Add(strings.Repeat("prov> ", 6))

	f.Fuzz(func(t *testing.T, output string) {
		snapshot, err := readProvOutput(t, output)
		if err != nil {
			return
		}
		for _, account := range snapshot.SystemAccounts {
			require.NotContains(t, account.Address, "\n")
		}
	})
}
