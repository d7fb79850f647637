package discovery_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/discovery"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/fakekafka"
	"carbonio-check/fixtures/fakeldap"
	"carbonio-check/fixtures/pipe"
	"carbonio-check/fixtures/real"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	ldapPassword = "the password of zimbra"

	hostsFile = `127.0.0.1 localhost
10.0.0.1 svc1.example.com svc1
10.0.0.2 svc2.example.com svc2
10.0.0.3 svc3.example.com svc3
10.0.0.4 mbox1.example.com mbox1
10.0.0.5 Proxy1.example.com
10.0.0.9 printer.example.com
`
	localConfigPath = "opt/zextras/conf/localconfig.xml"
	kafkaConfigPath = "opt/kafka/config/server.properties"
	voters          = "1@svc1.example.com:9093,2@svc2.example.com:9093,3@svc3.example.com:9093"

	haproxyConfig = `backend ldap_service_back
  server ldap-1 svc1.example.com:389 check
  server ldap-2 svc2.example.com:389 check backup
listen region_one
	server svc1.example.com 10.0.0.1:5432 maxconn 500 check port 8008
	server svc2.example.com 10.0.0.2:5432 maxconn 500 check port 8008
#	server old.example.com 10.0.0.8:5432
`
	haproxyStats = "# pxname,svname,status\nregion_one,svc1.example.com,UP\nregion_one,svc2.example.com,DOWN\n"
)

// haNodes describes the platform that newHAPlatform sets up, as every node should discover it.
var haNodes = []string{
	"mbox1.example.com 10.0.0.4 applicationServers",
	"Proxy1.example.com 10.0.0.5 mtaServers proxyServers",
	"svc1.example.com 10.0.0.1 kafka postgresServers masterDirectoryServers serviceDiscoverServers",
	"svc2.example.com 10.0.0.2 kafka postgresServers masterDirectoryServers serviceDiscoverServers",
	"svc3.example.com 10.0.0.3 kafka replicaDirectoryServers serviceDiscoverServers",
}

// A fakePlatform is one node's files, and the servers that the node can reach.
type fakePlatform struct {
	t       *testing.T
	ca      *real.CertificateAuthority
	request discovery.Request
	files   map[string]string
	// servers maps an address with a port to the function that serves a connection.
	servers map[string]func(net.Conn)
	dns     map[string]string

	mutex  sync.Mutex
	dialed []string
}

func newFakePlatform(t *testing.T, self string, installed ...platform.Component) *fakePlatform {
	ca, err := real.NewCertificateAuthority()
	require.NoError(t, err)

	return &fakePlatform{
		t:       t,
		ca:      ca,
		request: discovery.Request{Self: self, Installed: installed, Hosts: platform.ParseHosts(hostsFile)},
		files:   map[string]string{"opt/zextras/conf/ca/ca.pem": string(ca.PEM)},
		servers: map[string]func(net.Conn){},
		dns:     map[string]string{},
	}
}

// newHAPlatform returns an HA platform in which svc2 has been down for long enough to have left every live list.
func newHAPlatform(t *testing.T, self string, installed ...platform.Component) *fakePlatform {
	p := newFakePlatform(t, self, installed...)
	p.serveLDAP("10.0.0.1", "svc1.example.com",
		serverEntry("svc1.example.com", "directory-server", "service-discover"),
		serverEntry("svc2.example.com", "directory-server", "service-discover"),
		serverEntry("svc3.example.com", "directory-server", "service-discover"),
		serverEntry("mbox1.example.com", "mailbox", "service"),
		serverEntry("proxy1.example.com", "proxy", "mta", "memcached"))
	p.serveKafka(map[string]string{"process.roles": "broker,controller", "controller.quorum.voters": voters})
	p.serveHTTP("10.0.0.4:7000", haproxyStats)
	p.serveHTTP("10.0.0.1:8008",
		`{"members": [{"name": "svc1.example.com", "host": "10.0.0.1", "api_url": "http://127.0.0.1:8008/patroni"},
		{"name": "third", "host": "10.0.0.3", "api_url": "http://127.0.0.1:8008/patroni"}]}`)
	return p
}

// newServiceNode returns the platform of newHAPlatform, as seen from svc1.
func newServiceNode(t *testing.T) *fakePlatform {
	p := newHAPlatform(t, "svc1.example.com",
		platform.ComponentDirectory, platform.ComponentMesh, platform.ComponentDatabase, platform.ComponentKafka)
	p.setLocalConfig("ldap_master_url", "ldap://svc1.example.com:389")
	p.files["opt/zextras/data/ldap/config/cn=config/olcDatabase={3}mdb.ldif"] = "dn: olcDatabase={3}mdb\nolcSyncrepl: {0}rid=100 provider=ldap://svc2.exa\n mple.com:389/ credentials=secret\n"
	p.files[kafkaConfigPath] = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=" + voters
	p.files["etc/patroni/config.yml"] = "scope: carbonio-psql-cluster\n"
	return p
}

func (p *fakePlatform) setLocalConfig(keysAndValues ...string) {
	p.files[localConfigPath] = carbonio.LocalConfigXML(append(keysAndValues, "zimbra_ldap_password", ldapPassword)...)
}

func serverEntry(name string, services ...string) fakeldap.Entry {
	return fakeldap.Entry{
		DN:         "cn=" + name + ",cn=servers,cn=zimbra",
		Attributes: map[string][]string{"zimbraServiceHostname": {name}, "zimbraServiceEnabled": services},
	}
}

func domainEntry(name string, attributes map[string][]string) fakeldap.Entry {
	entry := fakeldap.Entry{DN: "dc=" + name, Attributes: map[string][]string{
		"objectClass":      {"zimbraDomain"},
		"zimbraDomainName": {name},
	}}
	maps.Copy(entry.Attributes, attributes)
	return entry
}

func (p *fakePlatform) serveLDAP(address, certifiedName string, entries ...fakeldap.Entry) {
	certificate, err := p.ca.Issue(certifiedName, time.Now().AddDate(1, 0, 0))
	require.NoError(p.t, err)
	pair, err := tls.X509KeyPair(certificate.PEM, certificate.KeyPEM)
	require.NoError(p.t, err)

	p.servers[address+":389"] = fakeldap.Options{
		TLS:      &tls.Config{Certificates: []tls.Certificate{pair}},
		User:     "uid=zimbra,cn=admins,cn=zimbra",
		Password: ldapPassword,
		Entries:  entries,
	}.ServeConn
}

func (p *fakePlatform) serveKafka(config map[string]string) {
	p.servers["10.0.0.1:9092"] = fakekafka.BrokerHandler(1, fakekafka.Cluster{
		ID:      "cluster",
		Brokers: []fakekafka.Broker{{ID: 1, Host: "svc1.example.com", Port: 9092}, {ID: 3, Host: "svc3", Port: 9092}},
		Topics:  map[string][]fakekafka.Partition{"mail": {{Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}}}},
		Config:  config,
	})
}

func (p *fakePlatform) serveHTTP(address, body string) {
	p.servers[address] = func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 4096))
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	}
}

func (p *fakePlatform) host() checks.Host {
	return checks.Host{
		Files:   checkstest.FakeFiles(p.files),
		Machine: checkstest.FakeMachine{},
		Network: checkstest.FakeNetwork{
			DialFunc: func(ctx context.Context, network, address string) (net.Conn, error) {
				p.mutex.Lock()
				p.dialed = append(p.dialed, address)
				p.mutex.Unlock()

				if p.servers[address] == nil {
					return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
				}
				return pipe.Dialer(p.servers[address])(ctx, "tcp", "127.0.0.1:1")
			},
			LookupFunc: func(_ context.Context, name string) ([]netip.Addr, error) {
				address, err := netip.ParseAddr(p.dns[name])
				return []netip.Addr{address}, err
			},
		},
	}
}

func (p *fakePlatform) discover() platform.Topology {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	return discovery.Discover(ctx, p.host(), p.request)
}

func describeNodes(topology platform.Topology) []string {
	return xslices.Map(topology.Nodes, func(node platform.Node) string {
		components := strings.Trim(fmt.Sprint(node.Components), "[]")
		return strings.TrimSpace(node.Name + " " + node.Address.String() + " " + components)
	})
}

func describeGaps(topology platform.Topology) string {
	return strings.Join(xslices.Map(topology.Discovery.Gaps, platform.DiscoveryGap.String), "\n")
}

func TestServiceNodeFindsMembersThatAreDown(t *testing.T) {
	topology := newServiceNode(t).discover()

	assert.Equal(t, haNodes, describeNodes(topology))
	assert.Empty(t, describeGaps(topology))
	assert.True(t, topology.KnowsAllNodesWith(platform.ComponentDatabase))
	assert.True(t, topology.KnowsAllNodesWith(platform.ComponentKafka))
	assert.False(t, topology.KnowsAllNodesWith(platform.ComponentFiles))
	assert.Equal(t, map[string]string{"svc1.example.com": "1", "svc2.example.com": "2", "svc3.example.com": "3"},
		topology.BrokerIDs())
}

func TestMailstoreFindsTheClustersBehindHAProxy(t *testing.T) {
	p := newHAPlatform(t, "mbox1.example.com", platform.ComponentMailstore)
	p.setLocalConfig("ldap_url", "ldap://localhost:389", "ldap_master_url", "ldap://localhost:389")
	p.files["etc/haproxy/haproxy.cfg"] = haproxyConfig
	topology := p.discover()

	assert.Equal(t, "mbox1.example.com 10.0.0.4 dbsConnectorServers applicationServers", describeNodes(topology)[0])
	assert.Equal(t, haNodes[1:], describeNodes(topology)[1:])
	assert.Empty(t, describeGaps(topology))
}

func TestMailstoreFindsKafkaWhileLDAPIsDown(t *testing.T) {
	p := newHAPlatform(t, "mbox1.example.com", platform.ComponentMailstore)
	p.setLocalConfig("ldap_master_url", "ldap://localhost:389")
	p.files["etc/haproxy/haproxy.cfg"] = haproxyConfig
	delete(p.servers, "10.0.0.1:389")

	assert.Len(t, p.discover().NodesWith(platform.ComponentKafka), 3)
}

func TestLiveMembersDoNotCompleteADiscovery(t *testing.T) {
	p := newServiceNode(t)
	delete(p.servers, "10.0.0.4:7000")
	p.files[kafkaConfigPath] = "broker.id=1\nzookeeper.connect=localhost:2181\n"
	p.files["opt/zookeeper/conf/zoo.cfg"] = "server.1=0.0.0.0:2888:3888\nserver.2=svc2:2888:3888\n"
	p.serveKafka(nil)
	topology := p.discover()

	assert.Equal(t, []string{
		"svc1.example.com 10.0.0.1 kafka zookeeper_servers postgresServers masterDirectoryServers serviceDiscoverServers",
		"svc2.example.com 10.0.0.2 zookeeper_servers masterDirectoryServers serviceDiscoverServers",
		"svc3.example.com 10.0.0.3 kafka postgresServers replicaDirectoryServers serviceDiscoverServers",
	}, describeNodes(topology)[2:])
	assert.Equal(t, "Patroni: it lists only running members, and the full list could not be read from any HAProxy\n"+
		"Kafka: broker 2 holds replicas but is not running, and its host is not in any configuration file", describeGaps(topology))
	assert.False(t, topology.KnowsAllNodesWith(platform.ComponentDatabase))
	assert.False(t, topology.KnowsAllNodesWith(platform.ComponentKafka))
}

func TestStoppedLDAPMakesADiscoveryPartial(t *testing.T) {
	p := newServiceNode(t)
	delete(p.servers, "10.0.0.1:389")
	topology := p.discover()

	assert.False(t, topology.IsMembershipKnown())
	assert.Contains(t, describeGaps(topology), "LDAP: svc1.example.com: the server refuses connections")
	assert.True(t, topology.KnowsAllNodesWith(platform.ComponentKafka))
	assert.False(t, topology.KnowsAllNodesWith(platform.ComponentMTA))
	assert.Contains(t, describeNodes(topology), "mbox1.example.com 10.0.0.4", "/etc/hosts is the fallback")
}

func TestSingleServer(t *testing.T) {
	// The host name lacks the domain that LDAP and the certificate have.
	p := newFakePlatform(t, "svc1", platform.ComponentDirectory, platform.ComponentMTA)
	p.setLocalConfig("zimbra_server_hostname", "svc1.example.com", "ldap_master_url", "ldap://svc1.example.com:389")
	p.serveLDAP("10.0.0.1", "svc1.example.com",
		serverEntry("svc1.example.com", "directory-server", "mta"),
		domainEntry("b.example.org", nil),
		domainEntry("z.example.org", nil),
		domainEntry("a.example.org", nil),
		domainEntry("closed.example.org", map[string][]string{"zimbraDomainStatus": {"closed"}}),
		domainEntry("$(reboot).example.org", nil),
		fakeldap.Entry{DN: "cn=config,cn=zimbra", Attributes: map[string][]string{
			"zimbraDefaultDomainName":     {"z.example.org"},
			"zimbraPublicServiceHostname": {"webmail.example.org"},
		}})
	topology := p.discover()

	assert.Equal(t, []string{"svc1 10.0.0.1 masterDirectoryServers mtaServers"}, describeNodes(topology))
	assert.True(t, checks.Scope{Topology: topology}.IsSingleServer())
	assert.True(t, topology.KnowsAllNodesWith(platform.ComponentFiles))
	assert.Equal(t, []string{"z.example.org", "a.example.org", "b.example.org"}, topology.Discovery.MailDomains)
	assert.Equal(t, "webmail.example.org", topology.Discovery.WebmailHostname)
	assert.Equal(t, []string{"10.0.0.1:389"}, p.dialed)
}

func TestLoadBalancerInFrontOfLDAPIsNoNode(t *testing.T) {
	p := newFakePlatform(t, "mbox1.example.com", platform.ComponentMailstore)
	p.setLocalConfig("ldap_master_url", "ldap://ldap.example.com:389")
	p.dns["ldap.example.com"] = "10.0.0.100"
	p.serveLDAP("10.0.0.100", "ldap.example.com",
		serverEntry("svc1.example.com", "directory-server"), serverEntry("mbox1.example.com", "mailbox"))

	assert.Equal(t, []string{
		"mbox1.example.com 10.0.0.4 applicationServers",
		"svc1.example.com 10.0.0.1 masterDirectoryServers",
	}, describeNodes(p.discover()))
}

func TestPasswordNeedsAValidCertificate(t *testing.T) {
	p := newServiceNode(t)
	p.serveLDAP("10.0.0.1", "other.example.com", serverEntry("svc1.example.com"))

	assert.Contains(t, describeGaps(p.discover()), "the password was not sent")
}

func TestOwnServerIsReadThroughItsSocket(t *testing.T) {
	const socket = "/run/carbonio/run/ldapi"

	p := newFakePlatform(t, "svc1.example.com", platform.ComponentDirectory)
	p.setLocalConfig("ldap_master_url", "ldap://svc1.example.com:389")
	p.serveLDAP("10.0.0.1", "webmail.example.com", serverEntry("svc1.example.com", "directory-server"))
	p.servers[socket] = p.servers["10.0.0.1:389"]
	p.files[socket[1:]] = ""

	assert.True(t, checks.Scope{Topology: p.discover()}.IsSingleServer())
	assert.Equal(t, []string{socket}, p.dialed)
}

func TestDefaultDomainIsFoundAmongMany(t *testing.T) {
	for _, count := range []int{101, 5000} {
		entries := []fakeldap.Entry{
			serverEntry("svc1.example.com", "directory-server"),
			{DN: "cn=config,cn=zimbra", Attributes: map[string][]string{"zimbraDefaultDomainName": {"example.org"}}},
		}
		for i := range count - 1 {
			entries = append(entries, domainEntry(fmt.Sprintf("customer%d.example.com", i), nil))
		}

		p := newFakePlatform(t, "svc1.example.com", platform.ComponentDirectory)
		p.setLocalConfig()
		p.serveLDAP("10.0.0.1", "svc1.example.com", append(entries, domainEntry("example.org", nil))...)
		topology := p.discover()

		assert.Empty(t, describeGaps(topology))
		assert.Equal(t, "example.org", topology.MailDomain(), count)
	}
}

func TestDefaultDomainIsTextInTheFilter(t *testing.T) {
	p := newFakePlatform(t, "svc1.example.com", platform.ComponentDirectory)
	p.setLocalConfig()
	p.serveLDAP("10.0.0.1", "svc1.example.com",
		serverEntry("svc1.example.com", "directory-server"),
		domainEntry("example.org", nil),
		fakeldap.Entry{DN: "cn=config,cn=zimbra", Attributes: map[string][]string{"zimbraDefaultDomainName": {`*)(\`}}})
	topology := p.discover()

	assert.Empty(t, describeGaps(topology))
	assert.Equal(t, []string{"example.org"}, topology.Discovery.MailDomains)
}

func TestNameFromLDAPAloneGetsNoLogin(t *testing.T) {
	p := newServiceNode(t)
	p.dns["ldap.example.net"] = "192.0.2.7"
	p.serveLDAP("10.0.0.1", "svc1.example.com",
		serverEntry("svc3.example.com", "directory-server"),
		serverEntry("ldap.example.net", "directory-server"),
		serverEntry("a;reboot", "directory-server"))
	topology := p.discover()

	for _, node := range topology.Nodes {
		assert.Equal(t, node.Name != "ldap.example.net", node.MayReceiveLogins(), node.Name)
	}
	assert.Len(t, topology.Nodes, 4)
	assert.Contains(t, describeGaps(topology), "LDAP: it lists an invalid server name")
}

func TestFilesOnly(t *testing.T) {
	p := newServiceNode(t)
	p.request.FilesOnly = true
	topology := p.discover()

	assert.Empty(t, p.dialed)
	assert.Len(t, topology.NodesWith(platform.ComponentKafka), 3)
	assert.Len(t, topology.NodesWith(platform.ComponentDirectory), 2)
	assert.Contains(t, describeGaps(topology), "LDAP: --root reads only files")
}

func TestSilentServersDoNotOutlastTheDeadline(t *testing.T) {
	bubble.Run(t, func(t *testing.T) {
		p := newServiceNode(t)
		for address := range p.servers {
			p.servers[address] = func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
		}

		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		started := time.Now()
		topology := discovery.Discover(ctx, p.host(), p.request)

		assert.Less(t, time.Since(started), 5*time.Second)
		assert.False(t, topology.IsMembershipKnown())
		assert.Len(t, topology.NodesWith(platform.ComponentKafka), 3)
	})
}

func TestSilentLDAPServerDoesNotHideTheNext(t *testing.T) {
	p := newServiceNode(t)
	p.servers["10.0.0.1:389"] = func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
	p.serveLDAP("10.0.0.2", "svc2.example.com", serverEntry("mbox1.example.com", "mailbox"))

	assert.Empty(t, describeGaps(p.discover()))
}

func TestMergeOfDiscoveries(t *testing.T) {
	mailstore := newHAPlatform(t, "mbox1.example.com", platform.ComponentMailstore, platform.ComponentFiles)
	mailstore.setLocalConfig("ldap_master_url", "ldap://svc1.example.com ldap://svc2.example.com")
	byNode := map[string]platform.Topology{
		"svc1.example.com":  newServiceNode(t).discover(),
		"mbox1.example.com": mailstore.discover(),
	}

	merged := platform.MergeTopologies(byNode)
	assert.True(t, merged.IsMembershipKnown())
	assert.True(t, merged.KnowsAllNodesWith(platform.ComponentDirectory))
	assert.Equal(t, "mbox1.example.com 10.0.0.4 applicationServers filesServers", describeNodes(merged)[0])
	assert.Equal(t, haNodes[1:], describeNodes(merged)[1:])

	// This node has probed only its own LDAP server, so its results must not be taken for those of the whole cluster.
	byNode["svc2.example.com"] = platform.TopologyWithoutInventory(
		"svc2.example.com", []platform.Component{platform.ComponentDirectory}, nil)
	merged = platform.MergeTopologies(byNode)
	assert.Equal(t, "LDAP: on svc2.example.com, discovery did not run", describeGaps(merged))
	assert.False(t, merged.KnowsAllNodesWith(platform.ComponentDirectory))
}

func TestUnpackagedComponents(t *testing.T) {
	find := func(files map[string]string, ports ...int) []platform.Component {
		sockets := xslices.Map(ports, func(port int) checks.Listener { return checks.Listener{Protocol: "tcp", Port: port} })
		host := checks.Host{Files: checkstest.FakeFiles(files), Machine: checkstest.FakeMachine{Sockets: sockets}}
		return discovery.UnpackagedComponents(t.Context(), host)
	}

	others := map[string]string{kafkaConfigPath: "log.dirs=/tmp", "etc/patroni/patroni.yml": "scope: mine"}
	assert.Empty(t, find(nil, 9092, 8008), "any program may use the ports")
	assert.Empty(t, find(others))
	assert.Equal(t, []platform.Component{platform.ComponentKafka, platform.ComponentDatabase}, find(others, 9092, 8008))
	assert.Equal(t, []platform.Component{platform.ComponentKafka}, find(map[string]string{
		kafkaConfigPath:              "log.dirs=/var/lib/queue/kafka/logs",
		"opt/zookeeper/conf/zoo.cfg": "dataDir=/var/lib/queue/zookeeper",
	}), "a stopped broker counts, and a ZooKeeper that it does not use does not")
}

func TestEdition(t *testing.T) {
	for packageName, want := range map[string]checks.Edition{
		"carbonio-mta":       checks.EditionUnknown,
		"carbonio-files-ce":  checks.EditionCommunity,
		"carbonio-advanced":  checks.EditionAdvanced,
		"carbonio-appserver": checks.EditionCommunity,
		"docker-ce":          checks.EditionUnknown,
	} {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{
			"opt/zextras/bin/carbonio": "",
			"etc/os-release":           "ID=ubuntu\n",
			"var/lib/dpkg/status":      "Package: " + packageName + "\nStatus: install ok installed\nVersion: 1\n\n",
		})}

		var components []platform.Component
		if packageName == "carbonio-appserver" {
			components = append(components, platform.ComponentMailstore)
		}
		assert.Equal(t, want, discovery.Edition(t.Context(), host, components), packageName)
	}
}

func TestScenarioWhileLDAPIsDown(t *testing.T) {
	const (
		snapshotPath = "var/lib/service-discover/data/serf/local.snapshot"
		self         = "alive: server-svc1 10.0.0.1:8301\nclock: 4\n"
	)
	everything := []platform.Component{platform.ComponentDirectory, platform.ComponentMailstore, platform.ComponentMTA}

	tests := map[string]struct {
		installed  []platform.Component
		path, file string
		want       checks.Scenario
	}{
		"single server":         {everything, snapshotPath, self, checks.SingleServer},
		"renamed single server": {everything, snapshotPath, self + "alive: server-mail 10.0.0.1:8301\n", checks.SingleServer},
		"no file of Consul":     {everything, "unused", "", checks.SingleServer},
		"second mailstore":      {everything, snapshotPath, self + "alive: agent-mbox1 10.0.0.4:8301\n", checks.MultiServer},
		"only LDAP":             {everything[:1], "unused", "", checks.MultiServer},
		"Patroni is down too":   {everything, "etc/patroni/config.yml", "scope: carbonio-psql-cluster\n", checks.HA},
	}

	for name, test := range tests {
		for _, hosts := range []string{hostsFile, "10.0.0.1 svc1.example.com\n"} {
			p := newFakePlatform(t, "svc1.example.com", test.installed...)
			p.request.Hosts = platform.ParseHosts(hosts)
			p.setLocalConfig("ldap_master_url", "ldap://svc1.example.com:389")
			p.files[test.path] = test.file
			scope := checks.Scope{Topology: p.discover()}

			assert.Equal(t, test.want, scope.Scenario(), name)
			assert.Equal(t, test.want == checks.SingleServer, scope.IsSingleServer(), name)
		}
	}
}
