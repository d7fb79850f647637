package subjects_test

import (
	"encoding/json"
	"fmt"
	"iter"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/recorded"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

const ownNode = "mta1.example.com"

func systemObservation(t *testing.T, node, kind string, data any) checks.Observation {
	t.Helper()
	encoded, err := json.Marshal(data)
	require.NoError(t, err)

	target := checks.Target[json.RawMessage]{Name: node, Node: node}
	return checks.Observation{Subject: "system", Kind: kind, Vantage: node, Target: target, Data: encoded}
}

func tcpListener(process, address string) checks.Listener {
	socket := netip.MustParseAddrPort(address)
	return checks.Listener{Protocol: "tcp", Address: socket.Addr(), Port: int(socket.Port()), PID: 7, Process: process}
}

// A usedMachine is a node with a wrong locale, and with software that may show another use.
type usedMachine struct {
	// group is the node's group in the inventory. Without one, there is no inventory.
	group     string
	packages  []string
	listeners []checks.Listener
	managed   managed.Files
	selected  []string
	waived    []string
}

func (m usedMachine) scope(t *testing.T) checks.Scope {
	t.Helper()
	scope := checks.Scope{
		Release:  platform.Newest,
		Topology: platform.Topology{Nodes: []platform.Node{{Name: ownNode}}},
		Vantages: []checks.Vantage{{Node: ownNode, Phase: checks.Preinstall, Release: platform.Newest, OS: checks.OS{ID: "ubuntu"}}},
		Settings: checks.Settings{},
	}
	if m.group != "" {
		text := fmt.Sprintf("[applicationServers]\nmbox1.example.com\n[%s]\n%s\n", m.group, ownNode)
		inventory, err := platform.ParseInventory("inventory", strings.NewReader(text))
		require.NoError(t, err)
		scope.Topology = inventory.Topology()
	}

	var until checks.Date
	require.NoError(t, until.UnmarshalText([]byte("2027-03-01")))

	var waivers []checks.Waiver
	for _, check := range m.waived {
		waivers = append(waivers, checks.Waiver{Check: check, Accept: checks.Fail, Reason: "known", Until: until})
	}
	checks.Waivers.Set(scope.Settings, waivers)
	return scope
}

// fixes returns the text of the fixes for the machine's failures and warnings.
func (m usedMachine) fixes(t *testing.T) string {
	t.Helper()
	suite := programSuite(t)
	selection, err := runner.Select(suite, append(m.selected, "system.locale"))
	require.NoError(t, err)

	var fixes []string
	for _, finding := range runner.Judge(suite, runner.MergedRun{Asked: selection, Scope: m.scope(t), Observations: []checks.Observation{
		systemObservation(t, ownNode, "locale", struct{}{}),
		systemObservation(t, ownNode, "packages", append([]string{}, m.packages...)),
		systemObservation(t, ownNode, "processes", []string{}),
		systemObservation(t, ownNode, "sockets", append([]checks.Listener{}, m.listeners...)),
		systemObservation(t, ownNode, "managed-files", m.managed),
		{Subject: "inventory", Kind: "folder", Vantage: ownNode, Data: []byte("{}")},
	}}).Findings {
		fixes = append(fixes, finding.Remedy.String())
	}
	return strings.Join(fixes, "\n")
}

func TestOnlyOurMachinesAreChanged(t *testing.T) {
	const mta = "mtaServers"
	zimbra, conflicts := []string{"zimbra-core"}, []string{"system.conflicts"}
	listens := func(process, address string) []checks.Listener {
		return []checks.Listener{tcpListener(process, address)}
	}

	for name, test := range map[string]struct {
		machine    usedMachine
		wantReason string
	}{
		"blank":                    {usedMachine{group: mta}, ""},
		"blank, with no inventory": {usedMachine{}, ""},
		"local-only Postfix":       {usedMachine{group: mta, listeners: listens("master", "127.0.0.1:25")}, ""},
		"local-only Exim":          {usedMachine{listeners: listens("exim4", "[::1]:25")}, ""},
		"SSH":                      {usedMachine{group: mta, listeners: listens("sshd", "0.0.0.0:22")}, ""},
		"our own listener":         {usedMachine{group: mta, listeners: listens("carbonio-check", "0.0.0.0:25")}, ""},
		"an agent on its own port": {usedMachine{group: mta, listeners: listens("zabbix_agentd", "0.0.0.0:10050")}, ""},
		"another managed file":     {usedMachine{group: mta, managed: managed.Files{"/etc/fstab": "Puppet"}}, ""},

		"backup server":        {usedMachine{group: "backup"}, "it is in no Carbonio group"},
		"stopped Zimbra":       {usedMachine{group: mta, packages: zimbra}, "Zimbra is installed"},
		"Zimbra, no inventory": {usedMachine{packages: zimbra}, "Zimbra is installed"},
		"waived Zimbra":        {usedMachine{group: mta, packages: zimbra, selected: conflicts, waived: conflicts}, "Zimbra is installed"},
		"public Postfix":       {usedMachine{group: mta, listeners: listens("master", "0.0.0.0:25")}, "Postfix listens on port 25"},
		"Dovecot":              {usedMachine{group: mta, listeners: listens("dovecot", "[::]:993")}, "Dovecot listens on port 993"},
		"a database":           {usedMachine{listeners: listens("postgres", "127.0.0.1:5432")}, "another program listens on port 5432"},
		"managed file":         {usedMachine{managed: managed.Files{"/etc/default/locale": "Puppet"}}, "change in Puppet"},
		"stored free text":     {usedMachine{managed: managed.Files{"/etc/default/locale": "hunter2"}}, "change in that tool"},
	} {
		t.Run(name, func(t *testing.T) {
			fixes := test.machine.fixes(t)
			assert.Contains(t, fixes, "# Set the system locale in /etc/default/locale.")
			assert.Contains(t, fixes, test.wantReason)
			assert.Equal(t, test.wantReason == "", strings.Contains(fixes, "update-locale"), fixes)
		})
	}
}

func TestOnlyTheFixThatFreesAMachineIsOffered(t *testing.T) {
	machine := usedMachine{
		group:     "mtaServers",
		packages:  []string{"postfix", "mariadb-server"},
		listeners: []checks.Listener{tcpListener("master", "0.0.0.0:25")},
		selected:  []string{"system.conflicts"},
	}
	assert.Contains(t, machine.fixes(t), "apt-get remove postfix")
	assert.NotContains(t, machine.fixes(t), "apt-get remove mariadb")

	outsider := machine
	outsider.group = "backup"
	assert.NotContains(t, outsider.fixes(t), "apt-get")

	machine.listeners = append(machine.listeners, tcpListener("dovecot", "0.0.0.0:993"))
	assert.NotContains(t, machine.fixes(t), "apt-get", "the machine has mail users")
}

func TestEverySelectionLooksForAnotherUse(t *testing.T) {
	suite := programSuite(t)
	plannedFor := func(subject string, phase checks.Phase) runner.PlannedTargets {
		selection, err := runner.Select(suite, []string{subject})
		require.NoError(t, err)

		scope := usedMachine{group: "mtaServers"}.scope(t)
		scope.Vantages[0].Phase = phase
		return runner.NewPlan(t.Context(), suite, selection, scope, checks.Host{Files: checkstest.FakeFiles(nil)}, time.Minute).Targets()
	}

	for _, probe := range []string{"system.packages", "system.sockets", "system.managed-files"} {
		assert.Contains(t, plannedFor("hosts", checks.Preinstall), probe)
		assert.NotContains(t, plannedFor("inventory", checks.Preinstall), probe)
	}
	assert.Contains(t, plannedFor("hosts", checks.Health), "system.managed-files")
	assert.NotContains(t, plannedFor("hosts", checks.Health), "system.packages")
}

// nodeCases yields the recorded cases of all modules that examine nodes.
func nodeCases(t *testing.T, suite checks.Suite) iter.Seq2[*checks.Module, checkstest.Case] {
	return func(yield func(*checks.Module, checkstest.Case) bool) {
		for _, module := range suite.Modules() {
			for _, testCase := range recorded.Cases(t, module, testdataDir(module)) {
				if !module.RunsAnywhere && !yield(module, testCase) {
					return
				}
			}
		}
	}
}

// commandsOnNodes yields the steps that have commands or tasks for a node, each with the name of that node.
func commandsOnNodes(findings []checks.Finding) iter.Seq2[string, checks.Step] {
	return func(yield func(string, checks.Step) bool) {
		for _, finding := range findings {
			for _, step := range finding.Remedy.ForVantage(finding.Vantage) {
				hasTasks := step.Automation != nil && len(step.Automation.Tasks) > 0
				if step.Node != "" && (step.Run != "" || hasTasks) && !yield(step.Node, step) {
					return
				}
			}
		}
	}
}

var (
	// fileEditPattern matches a command that edits a configuration file, and captures the path.
	fileEditPattern = regexp.MustCompile(`(?m)(?:^[^#\n]*?\bsed [^\n]*?-i [^\n]*? |^[^#\n]*?[^2]>>? ?|--locale-file )(/etc/[\w./-]+|/root/\.bashrc)(?: |$)`)

	changePattern = regexp.MustCompile(`(?m)^[^#\n]*(\bsed .*-i |>>? ?/etc/|set-hostname|\b(apt-get|dnf) (-\S+ )*(install|remove)|` +
		`systemctl (start|stop|restart|enable|disable)|\bufw (allow|insert|prepend)|\b(chmod|chown|mv|rm|mkfs\S*|mount|sysctl -w) )`)
)

func TestSlowActionsDeclareTheFilesThatTheyWrite(t *testing.T) {
	suite := programSuite(t)
	for module, testCase := range nodeCases(t, suite) {
		for _, step := range commandsOnNodes(judgeWithRunner(t, suite, module, testCase)) {
			where := module.Name + " " + testCase.Name + ": " + step.Run

			for _, match := range fileEditPattern.FindAllStringSubmatch(step.Run, -1) {
				assert.Contains(t, step.Writes(), match[1], where)
				if strings.Contains(match[0], "sed ") {
					host := checks.Host{Files: checkstest.FakeFiles(map[string]string{match[1][1:]: "# Ansible managed\n"})}
					files, err := managed.Observe(t.Context(), host)
					require.NoError(t, err)
					assert.Contains(t, files, match[1], "nothing tells whether the file is managed: %s", where)
				}
			}

			if step.Automation != nil && slices.ContainsFunc(step.Automation.Tasks, writesFile) {
				assert.NotEmpty(t, step.Writes(), where)
			}
		}
	}
}

// writesFile reports whether the task changes the content of a file. The module "file" changes only modes and directories.
func writesFile(task checks.Task) bool {
	return task.Module != "ansible.builtin.file" && (task.Args["path"] != nil || task.Args["dest"] != nil)
}

func TestSlowNoFixChangesAMachineOutsideCarbonioGroups(t *testing.T) {
	suite := programSuite(t)
	for module, testCase := range nodeCases(t, suite) {
		topology := &testCase.Scope.Topology
		topology.Inventory = &platform.Inventory{}
		topology.Nodes = slices.Clone(topology.Nodes)
		for i := range topology.Nodes {
			topology.Nodes[i].Components = nil
		}

		for node, step := range commandsOnNodes(judgeWithRunner(t, suite, module, testCase)) {
			if _, isListed := topology.Node(node); isListed {
				assert.Nil(t, step.Automation, "%s %s", module.Name, testCase.Name)
				assert.NotRegexp(t, changePattern, step.Run, "%s %s", module.Name, testCase.Name)
			}
		}
	}
}

func TestAnUnpreparedHostInNoGroupIsOneProblemOfTheInventory(t *testing.T) {
	selected := []string{"inventory.groups"}

	fixes := usedMachine{group: "backup", selected: selected}.fixes(t)
	require.Contains(t, fixes, "Remove "+ownNode+" from this inventory")
	require.NotContains(t, fixes, "locale")

	fixes = usedMachine{group: "backup", selected: selected, waived: selected}.fixes(t)
	require.Contains(t, fixes, "locale", "a waiver for the inventory hides no problem of the machine")
}
