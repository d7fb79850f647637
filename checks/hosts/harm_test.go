package hosts

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/paste"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// A situation is the state of the machine at 10.0.0.1, which is checked as core.example.com.
type situation struct {
	hostname, hosts string
	// nsswitch is the list of services for hosts, or empty for the default.
	nsswitch    string
	isInstalled bool
	// isOnlyInInventory is set if DNS lacks the node, so that its address comes from ansible_host.
	isOnlyInInventory bool
}

// remedies returns the steps of all remedies, as the runner leaves them.
func (s situation) remedies(t *testing.T) checks.Remedy {
	t.Helper()

	scope := coreScope()
	scope.Topology.Nodes = []platform.Node{
		{Name: "core.example.com", Address: netip.MustParseAddr("10.0.0.1"), AddressFrom: "DNS"},
		{Name: "mbox1.example.com", Address: netip.MustParseAddr("10.0.0.2"), AddressFrom: "DNS"},
	}
	if s.isOnlyInInventory {
		scope.Topology.Nodes[0].AddressFrom = "ansible_host"
	}
	if s.isInstalled {
		scope.Vantages[0].Phase = checks.Health
	}

	machine := coreMachine()
	machine.Name = s.hostname
	files := map[string]string{"etc/hosts": localLine + s.hosts}
	if s.nsswitch != "" {
		files["etc/nsswitch.conf"] = "hosts: " + s.nsswitch + "\n"
	}
	observations := checkstest.Observe(t, Module, scope, checks.Host{Files: checkstest.FakeFiles(files), Machine: machine})

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	var steps checks.Remedy
	for _, finding := range runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: observations}).Findings {
		steps = steps.Then(finding.Remedy)
	}
	return steps
}

func TestNoCommandChangesANameThatMayBeRight(t *testing.T) {
	const core = "core.example.com"

	tests := map[string]situation{
		"a typo in the inventory": {hostname: "cora", hosts: mbox1Line, isOnlyInInventory: true},
		"a wrong domain, by the own line": {
			hostname: "core", hosts: mbox1Line + "127.0.1.1 core.example.net core\n", isOnlyInInventory: true,
		},
		"a wrong domain, by the address": {
			hostname: "core", hosts: mbox1Line + "10.0.0.1 core.example.net\n", isOnlyInInventory: true,
		},
		"the inventory has an alias": {hostname: "mail.example.com", hosts: mbox1Line + "127.0.1.1 mail.example.com\n"},
		"the alias is on the line":   {hostname: "mail.example.com", hosts: mbox1Line + "10.0.0.1 mail.example.com " + core + "\n"},
		"installed under another name": {
			hostname: "mail.example.com", hosts: mbox1Line + "127.0.1.1 mail.example.com\n", isInstalled: true,
		},
		"installed under a short name":    {hostname: "mail", hosts: mbox1Line + "127.0.1.1 mail\n", isInstalled: true},
		"installed on a loopback address": {hostname: core, hosts: mbox1Line + "127.0.1.1 " + core + "\n", isInstalled: true},
		"installed with DNS first":        {hostname: core, hosts: coreLine + mbox1Line, nsswitch: "dns files", isInstalled: true},
		"installed with IPv6":             {hostname: core, hosts: coreLine + mbox1Line + "fd00::1 " + core + "\n", isInstalled: true},
		"a foreign name at a peer":        {hostname: core, hosts: coreLine + "10.0.0.2 backup.example.com\n"},
		"a foreign IPv6 line":             {hostname: core, hosts: coreLine + mbox1Line + "fd00::5 nas.example.com\n"},
		"a foreign reversed line":         {hostname: core, hosts: coreLine + mbox1Line + "nas.example.com 10.0.0.5\n"},
		"a foreign odd character":         {hostname: core, hosts: coreLine + mbox1Line + "10.0.0.5\u00a0nas.example.com\n"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			steps := test.remedies(t)
			require.NotEmpty(t, steps)

			for _, step := range steps {
				assert.NotRegexp(t, `sed |>>|hostnamectl`, step.Run)
				assert.True(t, step.Automation == nil || step.Automation.Withheld != "", step.Summary)
			}
		})
	}
}

func TestAConfirmedPeerMayBeAddedOnAnInstalledNode(t *testing.T) {
	steps := situation{hostname: "core.example.com", hosts: coreLine, isInstalled: true}.remedies(t)
	require.Len(t, steps, 1)

	assert.Contains(t, paste.Unwrap(steps[0].Run), "'10.0.0.2 mbox1.example.com mbox1'; } >> /etc/hosts")
	assert.Empty(t, steps[0].Automation.Withheld)
	assert.Len(t, steps[0].Automation.Tasks, 1)
}

func TestTheLookupOrderKeepsWhatIsNotTheFault(t *testing.T) {
	tests := map[string]string{
		"dns mdns4_minimal [NOTFOUND=return] files": `"files dns mdns4_minimal [NOTFOUND=return]".`,
		"myhostname dns [!UNAVAIL=return] files":    `"files dns [!UNAVAIL=return] myhostname".`,
		"files [NOTFOUND=return] dns":               `"files dns". This removes the action in brackets after files,`,
	}

	for services, want := range tests {
		steps := situation{hostname: "core.example.com", hosts: coreLine + mbox1Line, nsswitch: services}.remedies(t)
		assert.Contains(t, steps.String(), want)
	}
}
