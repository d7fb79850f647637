package firewall

import (
	"io/fs"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/words/limits"
)

var (
	ownAddress = netip.MustParseAddr("10.0.0.11")
	otherNode  = netip.MustParseAddr("10.0.0.12")
	nodes      = []netip.Addr{ownAddress, otherNode}
	smtp       = PortRange{Protocol: "tcp", First: 25}

	links = []checks.Interface{
		{Name: "lo", Loopback: true, Addresses: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/8")}},
		{Name: "eth0", Addresses: []netip.Prefix{netip.MustParsePrefix("10.0.0.11/24")}},
		{Name: "docker0", Addresses: []netip.Prefix{netip.MustParsePrefix("172.17.0.1/16")}},
	}
)

const showUFWUnit = "systemctl show --property=Id,LoadState,UnitFileState,ActiveState,SubState ufw.service"

// ufwHost returns a host whose ufw is enabled, has the given rules, and whose unit is in the given state.
func ufwHost(userRules, unitState string) checks.Host {
	files := map[string]string{
		"usr/sbin/ufw":        "",
		"etc/ufw/ufw.conf":    "# ENABLED=no\nENABLED=yes\n",
		"etc/default/ufw":     "IPV6=no\nDEFAULT_INPUT_POLICY=\"DROP\"\n",
		"etc/ufw/user.rules":  userRules,
		"etc/ufw/after.rules": "-A ufw-after-input -m addrtype --dst-type BROADCAST -j ufw-skip-to-policy-input\n",
		"etc/ufw/before.rules": "-A ufw-before-input -i lo -j ACCEPT\n" +
			"-A ufw-before-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n" +
			"-A ufw-before-input -p icmp --icmp-type echo-request -j ACCEPT\n" +
			"-A ufw-before-input -j ufw-not-local\n",
	}
	return checks.Host{
		Files:   checkstest.FakeFiles(files),
		Run:     checkstest.FakeCommands(map[string]string{showUFWUnit: "Id=ufw.service\nActiveState=" + unitState + "\n"}),
		Machine: checkstest.FakeMachine{Links: links},
	}
}

func TestUFWRules(t *testing.T) {
	// Each key holds rules of the chain ufw-user-input, separated by semicolons.
	tests := map[string]Access{
		"-p tcp --dport 22 -j ACCEPT":                                           Closed,
		"-p udp --dport 25 -j ACCEPT":                                           Closed,
		"-p tcp --dport 25 -j ACCEPT -m comment --comment 'dapp_Postfix'":       Open,
		"-p tcp -m multiport --dports 20:30,80 -j ACCEPT":                       Open,
		"-s 10.0.0.12 -j ACCEPT":                                                Closed,
		"-s 10.0.0.12/31 -j ACCEPT":                                             Open,
		"-i eth1 -j ACCEPT":                                                     Closed,
		"-i docker0 -j ACCEPT":                                                  Closed,
		"-i eth+ -j ACCEPT":                                                     Open,
		"-d 10.0.0.50 -j ACCEPT":                                                Closed,
		"-p tcp --dport 25 -j DROP; -j ACCEPT":                                  Closed,
		"-s 1.0.0.0/8 -j DROP; -j ACCEPT":                                       Open,
		"-p tcp --dport 25 -m recent --update -j ufw-user-limit; -j ACCEPT":     Open,
		"-p tcp --dport 25 -j ufw-user-logging-input":                           Closed,
		"-p tcp --dport 25 -m set --match-set friends src -j ACCEPT":            Uncertain,
		"-p tcp --dport 80 -m set --match-set friends src -j ACCEPT":            Closed,
		"-p tcp --dport smtp -j ACCEPT":                                         Uncertain,
		"-p tcp ! --dport 80 -j ACCEPT":                                         Uncertain,
		"-j my-chain; -p tcp --dport 25 -j REJECT --reject-with tcp-reset":      Uncertain,
		"-p tcp --dport 25 -m conntrack --ctstate NEW -j ufw-user-limit-accept": Open,
	}

	for rules, want := range tests {
		content := "-A ufw-user-input " + strings.ReplaceAll(rules, ";", "\n-A ufw-user-input")
		state, err := Read(t.Context(), ufwHost(content, "active"))
		require.NoError(t, err)
		assert.Equal(t, want, state.AccessFromOutside(smtp, nodes), rules)
	}
}

func TestUnknownRulesOfUFW(t *testing.T) {
	state, err := Read(t.Context(), ufwHost("", "inactive"))
	require.NoError(t, err)
	assert.Equal(t, State{Program: UFW}, state)

	state, err = Read(t.Context(), ufwHost(strings.Repeat("-A ufw-user-input -j DROP\n", limits.MaxFirewallRules+1), "active"))
	require.NoError(t, err)
	assert.Equal(t, State{Program: UFW, ExceededRuleLimit: limits.MaxFirewallRules}, state)
}

func TestFirewalldNeedsRoot(t *testing.T) {
	const hasOwner = "busctl --auto-start=no call -- org.freedesktop.DBus /org/freedesktop/DBus org.freedesktop.DBus " +
		"NameHasOwner s " + firewalldService

	state, err := Read(t.Context(), checks.Host{
		Files:   checkstest.FakeFiles(map[string]string{"usr/sbin/firewalld": ""}),
		Run:     checkstest.FakeCommands(map[string]string{hasOwner: "b true\n"}),
		Machine: checkstest.FakeMachine{User: 1000},
	})
	require.ErrorIs(t, err, fs.ErrPermission)
	assert.Equal(t, State{Program: Firewalld}, state)
}

func TestRichRules(t *testing.T) {
	tests := map[string]Access{
		`rule service name="smtp" accept`: Open,
		`rule family="ipv4" source address="10.0.0.12" port port="25" protocol="tcp" accept`: Closed,
		`rule family="ipv4" source address="10.0.0.0/24" accept`:                             Open,
		`rule family="ipv6" service name="smtp" accept`:                                      Closed,
		`rule family="ipv4" source NOT address="10.0.0.12" accept`:                           Uncertain,
		`rule source ipset="friends" service name="smtp" accept`:                             Uncertain,
		`rule service name="smtp" log prefix="drop it" accept limit value="1/m"`:             Open,
		`rule service name="smtp" log`:                                                       Closed,
		`rule protocol value="icmp" accept`:                                                  Closed,
		`rule icmp-type name="echo-request" accept`:                                          Closed,
		`rule source-port port="53" protocol="tcp" accept`:                                   Uncertain,
		`rule family="ipv4" forward-port port="25" protocol="tcp" to-port="2525"`:            Uncertain,
	}

	smtpService := func(string) []Rule { return []Rule{{Access: Open, Ports: []PortRange{smtp}}} }
	for text, want := range tests {
		zone := Zone{IsDefault: true, Policy: Closed, Rules: parseRichRule(text, smtpService)}
		state := State{Program: Firewalld, Zones: []Zone{zone}, Interfaces: links}
		assert.Equal(t, want, state.AccessFromOutside(smtp, nodes), text)
	}
}

func TestParseBusReply(t *testing.T) {
	value, ok := parseBusReply(`a{sv} 2 "short" s "It\'s \"open\"" "ports" a(ss) 1 "25" "tcp"` + "\n")
	require.True(t, ok)
	assert.Equal(t, `It's "open"`, value.get("short").text)
	assert.Equal(t, []string{"25", "tcp"}, value.get("ports").item(0).texts())

	for _, broken := range []string{"", `as 2 "one"`, `s "one" "two"`, "a() 999999999", "as x", "(s", `ss "a" "b"`} {
		_, ok := parseBusReply(broken)
		assert.False(t, ok, broken)
	}
}

func TestOpenPorts(t *testing.T) {
	public := Zone{Name: "public", IsDefault: true, Policy: Closed}
	firewalld := func(zones ...Zone) State { return State{Program: Firewalld, Zones: zones, Interfaces: links} }
	network := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/28")}
	closing := Zone{Name: "public", IsDefault: true, Policy: Closed, Rules: []Rule{{Access: Closed, Priority: -5}}}

	tests := map[string]State{
		"ufw allow proto tcp from 10.0.0.12 to any port 25": {Program: UFW},
		"--get-active-zones":         {Program: Firewalld},
		"Check the node's own rules": {},
		"ufw prepend allow":          {Program: UFW, Zones: []Zone{closing}},
		`firewall-cmd --permanent --zone=public --add-rich-rule="rule family=ipv4 source address=10.0.0.12 port port=25 ` +
			`protocol=tcp accept"`: firewalld(public),
		"priority=-6":       firewalld(closing),
		"--zone=by-source":  firewalld(Zone{Name: "by-source", Sources: network, Policy: Closed}, public),
		"--zone=by-link":    firewalld(Zone{Name: "by-link", Interfaces: []string{"eth0"}, Policy: Closed}, public),
		"--zone=by-set":     firewalld(Zone{Name: "by-set", HasOtherSources: true, Policy: Closed}, public),
		"already allow":     firewalld(public, Zone{Name: "trusted", Sources: network, Policy: Open}),
		"Neither ufw nor f": {Program: None},
	}

	for want, state := range tests {
		action := OpenPorts{Firewall: state, Address: ownAddress, Sources: nodes[1:], Ports: []PortRange{smtp}}
		assert.Contains(t, action.Remedy().String(), want)
		assert.NotRegexp(t, "reload|enable|from any|--add-port|--add-source|--change", action.Remedy().String())

		action.Sources = []netip.Addr{{}}
		assert.Empty(t, action.Remedy()[0].Run, "without a source, nothing is opened")
	}
}

func TestUnsafeZoneIsRefused(t *testing.T) {
	state := State{Program: Firewalld, Zones: []Zone{{Name: "x; reboot", IsDefault: true, Policy: Closed}}}
	assert.True(t, OpenPorts{Firewall: state, Sources: nodes, Ports: []PortRange{smtp}}.Remedy().IsRefused())
}

func TestClosePortsLocksNoNodeOut(t *testing.T) {
	action := ClosePorts{Firewall: State{Program: UFW}, Address: ownAddress, Except: nodes[1:], Ports: []PortRange{smtp}}
	assert.Equal(t, "ufw prepend deny proto tcp from any to 10.0.0.11 port 25\n"+
		"ufw prepend allow proto tcp from 10.0.0.12 to 10.0.0.11 port 25", action.Remedy()[0].Run)

	var err error
	action.Firewall, err = Read(t.Context(),
		ufwHost("-A ufw-user-input -p tcp -d 10.0.0.11 --dport 25 -s 10.0.0.12 -j ACCEPT", "active"))
	require.NoError(t, err)
	assert.Equal(t, action.Advice(), action.Remedy(), "ufw would not move the existing rule to the top")

	action.Except = []netip.Addr{{}}
	assert.Equal(t, action.Advice(), action.Remedy(), "the address of a node is not known")
}

func FuzzParsers(f *testing.F) {
	f.Add(`a{sv} 1 "ports" a(ss) 1 "25" "tcp"`)
	f.Add("-A ufw-user-input -p tcp ! -s 10.0.0.0/8 --dport 25 -j ACCEPT")
	f.Add(`rule family="ipv4" source address="10.0.0.0/24" port port="25" protocol="tcp" accept`)

	f.Fuzz(func(_ *testing.T, text string) {
		parseBusReply(text)
		rules := append(parseUFWRules(text, allIPv4), parseRichRule(text, func(string) []Rule { return nil })...)
		State{Zones: []Zone{{IsDefault: true, Rules: rules}}, Interfaces: links}.AccessFromOutside(smtp, nodes)
	})
}

func TestClosePortsKeepsChosenSources(t *testing.T) {
	for _, rule := range []string{"-s 198.51.100.0/24 -p tcp --dport 25", "-s 192.168.7.7", "-i wg0"} {
		state, err := Read(t.Context(), ufwHost("-A ufw-user-input "+rule+" -j ACCEPT", "active"))
		require.NoError(t, err)

		action := ClosePorts{Firewall: state, Address: ownAddress, Except: nodes[1:], Ports: []PortRange{smtp}}
		assert.Equal(t, action.Advice(), action.Remedy(), rule)
	}
}
