package services

import (
	"cmp"
	"io/fs"
	"net/netip"
	"strconv"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// A testProcess is a process as /proc shows it. Without a cgroup it runs in a login session, and without a user as root.
type testProcess struct{ name, executable, cgroup, uid string }

// checkExposure runs services.exposed as the given user, on a node where the process listens on all addresses.
// As on a real system, only root sees the process.
func checkExposure(t *testing.T, uid int, process testProcess, protocol string, port int) checks.Finding {
	t.Helper()

	files := checkstest.FakeFiles(map[string]string{
		"etc/passwd": "root:x:0:0::/root:/bin/bash\nzextras:x:999:999::/opt/zextras:/bin/bash\n" +
			"carbonio-prometheus:x:998:998::/:/sbin/nologin\nbacula:x:997:997::/:/sbin/nologin\n",
		"proc/sys/net/ipv4/ip_local_port_range": "1024\t60999\n",
		"proc/7/cgroup":                         "0::" + cmp.Or(process.cgroup, "/user.slice/user-0.slice/session-1.scope") + "\n",
		"proc/7/status":                         "Name:\tx\nUid:\t" + cmp.Or(process.uid, "0") + "\t0\t0\t0\n",
	})
	files["proc/7/exe"] = &fstest.MapFile{Mode: fs.ModeSymlink, Data: []byte(cmp.Or(process.executable, "/usr/bin/x"))}

	socket := checks.Listener{Protocol: protocol, Address: netip.IPv4Unspecified(), Port: port}
	if uid == 0 && process.name != "" {
		socket.PID, socket.Process = 7, process.name
	}

	findings, _ := runCheck(t, exposedPortsCheck, checkstest.Scope(checkstest.Node("a", "203.0.113.7")), checks.Host{
		Files: files,
		Machine: checkstest.FakeMachine{
			User:    uid,
			Links:   []checks.Interface{{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("203.0.113.7/24")}}},
			Sockets: []checks.Listener{socket},
		},
	})
	require.Len(t, findings, 1)
	return findings[0]
}

var (
	brokerProcess = testProcess{name: "beam.smp", cgroup: "/system.slice/carbonio-message-broker.service"}
	janusProcess  = testProcess{name: "janus", cgroup: "/system.slice/carbonio-videoserver.service"}
	turnProcess   = testProcess{name: "turnserver", cgroup: "/system.slice/carbonio-turn-server.service"}
	consulProcess = testProcess{name: "consul", cgroup: "/system.slice/service-discover.service"}
)

func TestEveryPortOfCarbonioIsExposed(t *testing.T) {
	processes := map[string]testProcess{
		"by its unit":                 brokerProcess,
		"by the unit of Consul":       consulProcess,
		"by the init script":          {name: "x", cgroup: "/system.slice/carbonio.service"},
		"by a template unit":          {name: "x", cgroup: `/system.slice/system-carbonio\x2drun\x2dexec.slice/carbonio-run-exec@x.service`},
		"by its path":                 {name: "master", executable: "/opt/zextras/common/libexec/master"},
		"by the path before upgrade":  {name: "master", executable: "/opt/zextras/common/libexec/master (deleted)"},
		"by the user zextras":         {name: "perl", uid: "999"},
		"by the user of a package":    {name: "x", uid: "998"},
		"PostgreSQL on another port":  {name: "postgres", cgroup: "/system.slice/system-postgresql.slice/postgresql@16-main.service"},
		"Patroni, which is in Python": {name: "python3", cgroup: "/system.slice/patroni.service"},
	}

	for name, process := range processes {
		for _, port := range []int{1023, 21500, 25672, 65535} {
			finding := checkExposure(t, 0, process, "tcp", port)

			assert.Equal(t, checks.Warn, finding.Status, name)
			assert.Contains(t, finding.Message.String(), strconv.Itoa(port)+"/tcp", name)
			assert.Contains(t, finding.Remedy.String(), strconv.Itoa(port), name)
		}
	}
}

func TestWhichPortsAreExposed(t *testing.T) {
	systemd := testProcess{name: "systemd", cgroup: "/init.scope"}
	haproxy := testProcess{name: "haproxy", cgroup: "/system.slice/haproxy.service"}

	tests := map[string]struct {
		process  testProcess
		protocol string
		port     int
		want     checks.Status
	}{
		"SSH on another port":           {testProcess{name: "sshd", cgroup: "/system.slice/ssh.service"}, "tcp", 2222, checks.Pass},
		"a backup agent":                {testProcess{name: "bacula-fd", uid: "997"}, "tcp", 9102, checks.Pass},
		"a foreign program on our port": {testProcess{name: "java", cgroup: "/system.slice/jenkins.service"}, "tcp", 8080, checks.Pass},
		"a foreign Erlang program":      {testProcess{name: "beam.smp", cgroup: "/system.slice/couchdb.service"}, "tcp", 5984, checks.Pass},
		"a path that begins like ours":  {testProcess{name: "x", executable: "/opt/zextras-tools/x"}, "tcp", 9999, checks.Pass},
		"another run of carbonio-check": {testProcess{name: "x", cgroup: "/system.slice/carbonio-check.service"}, "tcp", 9999, checks.Pass},
		"a socket of the kernel":        {testProcess{}, "tcp", 2049, checks.Pass},
		"Cockpit's socket unit":         {systemd, "tcp", 9090, checks.Pass},
		"epmd's socket unit":            {systemd, "tcp", 4369, checks.Warn},
		"HAProxy for LDAP":              {haproxy, "tcp", 389, checks.Warn},
		"HAProxy for something else":    {haproxy, "tcp", 8443, checks.Pass},
		"the syslog server":             {testProcess{name: "rsyslogd"}, "udp", 514, checks.Warn},

		"a client port":                     {brokerProcess, "tcp", 443, checks.Pass},
		"the socket of a DNS query":         {brokerProcess, "udp", 41234, checks.Pass},
		"a UDP server":                      {brokerProcess, "udp", 1023, checks.Warn},
		"a UDP server above the range":      {brokerProcess, "udp", 61000, checks.Warn},
		"gossip within the ephemeral range": {consulProcess, "udp", 8301, checks.Warn},

		"a call":                         {janusProcess, "udp", 20000, checks.Pass},
		"a call in a range of one's own": {janusProcess, "udp", 64000, checks.Pass},
		"the API of Janus":               {janusProcess, "tcp", 8088, checks.Warn},
		"TURN over UDP":                  {turnProcess, "udp", 3478, checks.Pass},
		"TURN over TLS":                  {turnProcess, "tcp", 5349, checks.Pass},
		"a relayed call":                 {turnProcess, "udp", 65000, checks.Pass},
		"the console of the TURN server": {turnProcess, "tcp", 5766, checks.Warn},
	}

	for name, test := range tests {
		assert.Equal(t, test.want, checkExposure(t, 0, test.process, test.protocol, test.port).Status, name)
	}
}

func TestExposureWithoutRoot(t *testing.T) {
	for port, want := range map[int]checks.Status{443: checks.Pass, 389: checks.Warn, 25672: checks.Warn, 9999: checks.Unknown} {
		assert.Equal(t, want, checkExposure(t, 1000, brokerProcess, "tcp", port).Status, port)
	}
	assert.Equal(t, checks.Pass, checkExposure(t, 1000, janusProcess, "udp", 20000).Status)
}

// MongooseIM's Erlang runtime lets the kernel choose its distribution port.
func TestRemedyForAPortThatMayChange(t *testing.T) {
	assert.Contains(t, checkExposure(t, 0, brokerProcess, "tcp", 41234).Remedy.String(), "41234/tcp may change")
	assert.NotContains(t, checkExposure(t, 0, brokerProcess, "tcp", 25672).Remedy.String(), "may change")
}
