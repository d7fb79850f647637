package subjects_test

// This file tests the hostname and /etc/hosts together, on a server without an inventory.

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/hosts"
	"carbonio-check/checks/system"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/paste"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A loneServer is a machine that is checked without an inventory, unless isInInventory is set.
type loneServer struct {
	hostname string
	// fqdn is the output of "hostname -f". The default is the hostname.
	fqdn string
	// addresses are separated by spaces. The default is 203.0.113.10.
	addresses string
	// hostsLines follow the line for localhost.
	hostsLines string
	files      map[string]string
	settings   checks.Settings
	// addressInDNS is the name's A record, if it has one.
	addressInDNS string

	isInstalled, isInInventory, usesDHCP bool
}

func (s loneServer) name() string { return cmp.Or(s.fqdn, s.hostname) }

func (s loneServer) host(t *testing.T) checks.Host {
	t.Helper()
	files := map[string]string{"etc/hosts": "127.0.0.1 localhost\n" + s.hostsLines, "etc/hostname": s.hostname + "\n"}
	maps.Copy(files, s.files)

	link := checks.Interface{Name: "eth0"}
	var addressInfo []map[string]any
	for address := range strings.FieldsSeq(cmp.Or(s.addresses, "203.0.113.10")) {
		link.Addresses = append(link.Addresses, netip.MustParsePrefix(address+"/24"))
		addressInfo = append(addressInfo, map[string]any{"family": "inet", "local": address, "dynamic": s.usesDHCP})
	}
	// The keys are those of iproute2 6.1.
	ipOutput, err := json.Marshal([]map[string]any{{"ifname": "eth0", "addr_info": addressInfo}})
	require.NoError(t, err)

	return checks.Host{
		Files:   checkstest.FakeFiles(files),
		Machine: checkstest.FakeMachine{Name: s.hostname, Links: []checks.Interface{link}},
		Run:     checkstest.FakeCommands(map[string]string{"hostname -f": s.name(), "ip -j -4 address": string(ipOutput)}),
	}
}

// judge returns the findings of system.hostname and of the subject hosts, as the runner leaves them.
func (s loneServer) judge(t *testing.T) []checks.Finding {
	t.Helper()
	lines := platform.ParseHosts(s.hostsLines)

	scope := checkstest.Scope(checkstest.Node(s.name(), ""))
	scope.Settings = s.settings
	scope.Topology = platform.TopologyWithoutInventory(s.name(), nil, lines)
	if s.isInInventory {
		inventory, err := platform.ParseInventory("inventory", strings.NewReader("[mtaServers]\n"+s.name()+"\n"))
		require.NoError(t, err)
		scope.Topology = inventory.Topology()
	}
	scope.Topology = scope.Topology.ResolveAddresses(platform.AddressesByHostName(lines), func(string) ([]netip.Addr, error) {
		return xslices.Map(strings.Fields(s.addressInDNS), netip.MustParseAddr), nil
	})
	if !s.isInstalled {
		scope.Vantages[0].Phase = checks.Preinstall
	}

	suite := programSuite(t)
	hostnameModule := &checks.Module{Name: system.Module.Name, Checks: []*checks.Check{suite.Check("system.hostname")}}
	observations := slices.Concat(
		checkstest.Observe(t, hostnameModule, scope, s.host(t)), checkstest.Observe(t, hosts.Module, scope, s.host(t)))

	findings := runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: observations}).Findings
	return xslices.Filter(findings, func(finding checks.Finding) bool {
		return finding.Check.ID == "system.hostname" || strings.HasPrefix(finding.Check.ID, "hosts.")
	})
}

// problems returns the failures and warnings that no other finding explains.
func (s loneServer) problems(t *testing.T) []checks.Finding {
	t.Helper()
	return xslices.Filter(s.judge(t), func(finding checks.Finding) bool {
		return finding.Status == checks.Fail || finding.Status == checks.Warn || finding.Marks.Guess() != nil && finding.Status == checks.Unknown
	})
}

func (s loneServer) onlyProblem(t *testing.T) checks.Finding {
	t.Helper()
	problems := s.problems(t)
	require.Len(t, problems, 1, checkstest.RenderFindings(problems))
	return problems[0]
}

// namedServer returns a server whose /etc/hosts is right for its name.
func namedServer(name, address string) loneServer {
	return loneServer{hostname: name, addresses: address, hostsLines: address + " " + name + "\n"}
}

func TestAWrongHostnameIsOneProblem(t *testing.T) {
	const public, private = "203.0.113.10", "172.31.5.10"

	tests := map[string]struct {
		server  loneServer
		message string
	}{
		"Hetzner":      {loneServer{hostname: "ubuntu-32gb-fsn1-1", hostsLines: "127.0.1.1 ubuntu-32gb-fsn1-1\n"}, "not fully qualified"},
		"Ubuntu's ISO": {loneServer{hostname: "mail", hostsLines: "127.0.1.1 mail\n"}, "not fully qualified"},
		"RHEL's ISO":   {loneServer{hostname: "localhost.localdomain", fqdn: "localhost"}, "localhost.localdomain is only a placeholder"},
		"AWS": {
			loneServer{hostname: "ip-172-31-5-10", fqdn: "ip-172-31-5-10.eu-west-1.compute.internal", addresses: private},
			"compute.internal looks like a provider's default",
		},
		"Google Cloud":           {namedServer("instance-1.europe-west1-b.c.acme.internal", private), "provider's default"},
		"Contabo":                {namedServer("vmi123456.contaboserver.net", public), "provider's default"},
		"OpenStack":              {namedServer("vm1.novalocal", private), "placeholder"},
		"our placeholder":        {namedServer("mail.your-domain", public), "placeholder"},
		"an underscore":          {loneServer{hostname: "mail_1.example.com"}, "not a valid domain name"},
		"hyphens":                {namedServer("203-0-113-10.hoster.example.net", public), "contains an IP address"},
		"reversed":               {namedServer("static.10.113.0.203.clients.example.net", public), "contains an IP address"},
		"zero-padded":            {namedServer("h203-000-113-010.example.net", public), "contains an IP address"},
		"joined":                 {namedServer("host203000113010.example.net", public), "contains an IP address"},
		"hexadecimal":            {namedServer("ipcb00710a.example.net", public), "contains an IP address"},
		"the network":            {namedServer("ns3012345.ip-203-0-113.eu", public), "contains an IP address"},
		"the address behind NAT": {namedServer("ec2-203-0-113-10.compute.example.net", private), "contains an IP address"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			problem := test.server.onlyProblem(t)

			assert.Equal(t, checks.Fail, problem.Status)
			assert.Contains(t, problem.Message.String(), test.message)
			assert.True(t, fault.WrongHostname.On(test.server.name()).IsShownBy(&problem))
			assert.Contains(t, problem.Remedy.String(), "\n# hostnamectl set-hostname mail.YOUR-DOMAIN\n")
			for _, step := range problem.Remedy {
				assert.Empty(t, step.Run, "a fix with a placeholder must do nothing if it is pasted unchanged")
				assert.Nil(t, step.Automation)
			}
			for _, finding := range test.server.judge(t) {
				if finding.Check != problem.Check {
					assert.NotContains(t, finding.Evidence["want"].String(), " "+test.server.name(), finding.Check.ID)
				}
			}
		})
	}
}

func TestAChosenHostnameIsKept(t *testing.T) {
	const public, private = "203.0.113.10", "10.0.0.11"
	with := func(server loneServer, change func(*loneServer)) loneServer {
		change(&server)
		return server
	}
	stating := func(server loneServer, key, value string) loneServer {
		return with(server, func(s *loneServer) { s.settings = checks.Settings{key: value} })
	}
	internal := namedServer("mail.corp.internal", private)
	generated := namedServer("mail-203-0-113-10.example.com", public)

	tests := map[string]loneServer{
		"an inventory":          with(internal, func(s *loneServer) { s.isInInventory = true }),
		"installed":             with(generated, func(s *loneServer) { s.isInstalled = true }),
		"internal, with domain": stating(internal, "mail_domain", "example.com"),
		"internal, with name":   stating(internal, "public_name", "mail.example.com"),
		"in the stated domain":  stating(generated, "mail_domain", "Example.com"),
		"the public name":       stating(namedServer("example.com", public), "public_name", "example.com"),
		"set up, whatever the phase": with(internal, func(s *loneServer) {
			s.files = map[string]string{"opt/zextras/conf/localconfig.xml": carbonio.LocalConfigXML("zimbra_server_hostname", s.hostname)}
		}),
		"another address": namedServer("mx-203-0-113-100.example.com", public),
	}
	for _, name := range []string{
		"mail.example.com", "mail.example.co.uk", "mx10.dc1.example.com", "srv-1-2-12-4.example.com", "mail-2026-01-15.example.com",
		"mail.internal.example.com", "mail.acme.lan", "acme.duckdns.org", "mx110-0-0-11.example.com", "mail.notcontaboserver.net",
	} {
		tests[name] = namedServer(name, private)
	}

	for name, server := range tests {
		assert.Empty(t, checkstest.RenderFindings(server.problems(t)), name)
	}
}

func TestTheFixHasTheNewHostnameIfItIsKnown(t *testing.T) {
	domain := checks.Settings{"mail_domain": "example.com"}

	tests := map[string]loneServer{
		"mail.example.com":   {hostname: "ubuntu", settings: domain},
		"mx1.example.com":    {hostname: "mx1", settings: domain},
		"post.example.org":   {hostname: "ubuntu", settings: checks.Settings{"public_name": "post.example.org"}},
		"saved.example.com":  {hostname: "ubuntu", files: map[string]string{"etc/hostname": "saved.example.com\n"}},
		"mail.acme-corp.net": namedServer("acme-corp.net", "203.0.113.10"),
		"mail.acme.co.uk":    namedServer("acme.co.uk", "203.0.113.10"),
	}
	for want, server := range tests {
		assert.Equal(t, "hostnamectl set-hostname "+want, server.onlyProblem(t).Remedy[0].Run)
	}
}

func TestAGoodHostnameThatResolvesToAWrongOneIsNotChanged(t *testing.T) {
	for _, first := range []string{"mail", "localhost", "vmi123456.contaboserver.net"} {
		server := loneServer{hostname: "mail.example.com", fqdn: first, hostsLines: "203.0.113.10 mail mail.example.com\n"}
		problem := server.onlyProblem(t)
		assert.Contains(t, problem.Remedy.String(), "make mail.example.com the first name", first)
		assert.NotContains(t, problem.Remedy.String(), "hostnamectl")
	}
}

func TestAnInstalledNodeIsNotGivenANewName(t *testing.T) {
	for _, name := range []string{"mail", "localhost.localdomain"} {
		problems := loneServer{hostname: name, hostsLines: "127.0.1.1 " + name + "\n", isInstalled: true}.problems(t)
		for _, problem := range problems {
			assert.Contains(t, problem.Remedy.String(), "that it was installed with", problem.Check.ID)
		}
	}
}

func TestAfterTheRenamingOneCommandCorrectsTheHostsFile(t *testing.T) {
	const name, line = "mail.example.com", "203.0.113.10 mail.example.com mail"

	tests := map[string]struct {
		server loneServer
		want   string
	}{
		"the old name on loopback":     {loneServer{hostsLines: "127.0.1.1 ubuntu\n"}, line},
		"the old name at the address":  {loneServer{hostsLines: "203.0.113.10 vmi1.contaboserver.net\n"}, line + " vmi1.contaboserver.net"},
		"Docker and a private network": {loneServer{addresses: "10.0.0.5 172.17.0.1 203.0.113.10"}, line},
		"Docker and a VPN behind NAT":  {loneServer{addresses: "172.17.0.1 10.0.0.11 100.64.0.7"}, "10.0.0.11 " + name},
		"the A record is still old":    {loneServer{addressInDNS: "198.51.100.7"}, line},
	}
	for description, test := range tests {
		test.server.hostname = name
		problem := test.server.onlyProblem(t)
		assert.Contains(t, paste.Unwrap(problem.Remedy[0].Run), test.want, description)
		assert.NotContains(t, problem.Remedy.String(), "First ", description)
	}
}

func TestAnAddressFromDHCPIsMentionedWhereItIsWritten(t *testing.T) {
	server := loneServer{hostname: "mail.example.com"}
	assert.NotContains(t, server.onlyProblem(t).Remedy.String(), "DHCP")

	server.usesDHCP = true
	assert.Contains(t, server.onlyProblem(t).Remedy.String(), "The address 203.0.113.10 comes from DHCP.")

	server.hostsLines = "203.0.113.10 mail.example.com mail\n"
	assert.Empty(t, server.problems(t))
}

func TestTheHostnameOutlastsAReboot(t *testing.T) {
	const ignoreFile = `" /etc/.pve-ignore.hostname &&`
	proxmox := map[string]string{"run/systemd/container": "lxc\n", "etc/.pve-ignore.hosts": ""}

	server := namedServer("mail.example.com", "10.0.0.11")
	server.files = proxmox
	assert.Equal(t, checks.Warn, server.onlyProblem(t).Status)
	assert.Contains(t, server.onlyProblem(t).Remedy.String(), ignoreFile)

	server.hostname, server.fqdn = "mail", "mail.example.com"
	assert.Regexp(t, "(?s)hostnamectl set-hostname mail.example.com.*"+ignoreFile, server.onlyProblem(t).Remedy.String())

	proxmox["etc/.pve-ignore.hostname"] = ""
	assert.NotContains(t, server.onlyProblem(t).Remedy.String(), ignoreFile)

	server = loneServer{hostname: "ubuntu", files: map[string]string{"etc/cloud/cloud.cfg.d/05_logging.cfg": ""}}
	assert.Contains(t, server.onlyProblem(t).Remedy.String(), "preserve_hostname: true")
}

func TestTheLineOfAGuessedNeighbourIsUnknown(t *testing.T) {
	server := namedServer("mail.example.com", "10.0.0.11")
	server.hostsLines += "10.0.0.2 dc1.example.com\n10.0.0.3 dc1.example.com\nfd00::2 dc1.example.com\n"

	problems := server.problems(t)
	require.NotEmpty(t, problems)
	for _, problem := range problems {
		assert.Equal(t, checks.Unknown, problem.Status, problem.Check.ID)
		assert.Contains(t, problem.Remedy.String(), "-i NAME,NAME")
	}
}

func TestAHostOnALoopbackAddressDoesNotVanish(t *testing.T) {
	server := namedServer("mail.example.com", "10.0.0.11")
	server.hostsLines += "127.0.1.1 video.example.com video\n"
	assert.Empty(t, server.problems(t), "it may be the former name")
	assert.True(t, slices.ContainsFunc(server.judge(t), func(finding checks.Finding) bool {
		return slices.Contains(finding.Notes, "video.example.com is not taken for a node, because /etc/hosts gives it a loopback address")
	}))

	server.hostsLines += "10.0.0.12 mbox.example.com mbox\n"
	problem := server.onlyProblem(t)
	assert.Equal(t, checks.Unknown, problem.Status)
	assert.Equal(t, "video.example.com", problem.Target)
}
