package firewall

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// onlySSH is what iptables-save 1.8.9 prints for a chain INPUT like that of Oracle Cloud's Ubuntu images.
const onlySSH = `*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p udp -m udp --sport 123 -j ACCEPT
-A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A FORWARD -j REJECT --reject-with icmp-host-prohibited
COMMIT
`

func TestReadIPTables(t *testing.T) {
	const (
		reject     = "-A INPUT -j REJECT --reject-with icmp-host-prohibited\n"
		acceptSMTP = "-A INPUT -p tcp -m tcp --dport 25 -j ACCEPT\n"
		noRules    = Access("")
	)
	replace := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(onlySSH) }

	tests := map[string]struct {
		saved string
		want  Access
	}{
		"only SSH":                   {onlySSH, Closed},
		"accepted before the end":    {replace(reject, acceptSMTP+reject), Open},
		"accepted too late":          {replace(reject, reject+acceptSMTP), Closed},
		"dropped by the policy":      {replace(reject, "", ":INPUT ACCEPT", ":INPUT DROP"), Closed},
		"another chain may accept":   {replace(reject, "-A INPUT -j ufw-before-input\n"+reject), Uncertain},
		"a chain for SSH only":       {replace(reject, "-A INPUT -p tcp -m multiport --dports 22 -j f2b-sshd\n"+reject), Closed},
		"the rest is accepted":       {replace(reject, ""), noRules},
		"only one source is refused": {replace(reject, "-A INPUT -s 192.0.2.7/32 -j DROP\n"), noRules},
		"another table":              {replace("*filter", "*security"), noRules},
		"no rules":                   {"", noRules},
	}

	for name, test := range tests {
		state := ReadIPTables(t.Context(), checks.Host{
			Run:     checkstest.FakeCommands(map[string]string{"iptables-save": test.saved}),
			Machine: checkstest.FakeMachine{Links: links},
		})

		got := noRules
		if state.HasRules() {
			got = state.AccessFromOutside(smtp, nodes)
		}
		assert.Equal(t, test.want, got, name)
	}
}

// "ufw enable" loads the rules without starting the unit.
func TestUFWWhoseUnitWasNeverStarted(t *testing.T) {
	host := ufwHost("", "inactive")
	host.Run = checkstest.FakeCommands(map[string]string{
		showUFWUnit:     "Id=ufw.service\nActiveState=inactive\n",
		"iptables-save": "*filter\n-A INPUT -j ufw-before-input\n-A ufw-before-input -j ufw-user-input\nCOMMIT\n",
	})

	state, err := Read(t.Context(), host)
	require.NoError(t, err)
	assert.Equal(t, Closed, state.AccessFromOutside(smtp, nodes))
}

func FuzzParseInputChain(f *testing.F) {
	f.Add(onlySSH)
	f.Fuzz(func(_ *testing.T, saved string) {
		State{Zones: []Zone{parseInputChain(saved)}, Interfaces: links}.AccessFromOutside(smtp, nodes)
	})
}
