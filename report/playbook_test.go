package report

import (
	"io"
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// renderPlaybook returns the playbook for findings on the nodes a, b and "a,b". It also returns the tasks as a YAML
// parser reads them, each in the form `["a"] command`, or `command` for a task of all nodes in the play.
func renderPlaybook(t *testing.T, findings ...checks.Finding) (playbook string, tasks []string) {
	t.Helper()
	nodes := carbonioNodes("a", "b", "a,b")
	playbook = render(
		t,
		WritePlaybook,
		New(RunInfo{Inventories: []string{"inventory"}}, nodes,
			handmade.WithIncidents(runner.Judgement{Findings: findings, Modules: catalogue().Modules()}), Options{}),
	)

	var plays []struct {
		Tasks []struct {
			When    string
			Command struct{ Cmd string }
		}
	}

	document, err := platform.ParseYAML([]byte(playbook))
	require.NoError(t, err, playbook)
	require.NoError(t, document.Load(&plays))

	for _, task := range plays[0].Tasks {
		if task.Command.Cmd != "" {
			tasks = append(tasks, strings.TrimSpace(strings.TrimPrefix(task.When, "inventory_hostname in ")+" "+task.Command.Cmd))
		}
	}
	return playbook, tasks
}

func carbonioNodes(names ...string) []platform.Node {
	return xslices.Map(names, func(name string) platform.Node {
		return platform.Node{Name: name, Components: []platform.Component{platform.ComponentMTA}}
	})
}

// A commandAction is an action whose command and task are the same text.
type commandAction string

func (a commandAction) Command() shell.Command { return shell.Quote(string(a)) }

func (a commandAction) Automation() checks.Automation {
	args := map[string]checks.TaskValue{"cmd": checks.TaskText(a)}
	return checks.Automation{Tasks: []checks.Task{{Name: "Run " + string(a), Module: "command", Args: args}}}
}

func automatableRemedy(command string) checks.Remedy {
	return checks.Remedy{}.Automate(commandAction(command))
}

func failureOn(node, id string, fix checks.Remedy) checks.Finding {
	return fakeCheck(id).Fail(checks.Inferred(node), node, "it is wrong").WithRemedy(fix)
}

func TestPlaybookOrder(t *testing.T) {
	warning := failureOn("a", "system.hostname", automatableRemedy("name"))
	warning.Status = checks.Warn

	_, tasks := renderPlaybook(t,
		failureOn("a", "hosts.self",
			automatableRemedy("one").Then(remedyHere("look").Repeatable(), automatableRemedy("two"))),
		failureOn("a", "system.locale", automatableRemedy("locale")),
		failureOn("b", "system.locale", automatableRemedy("locale")),
		warning, failureOn("", "clock.timezone", automatableRemedy("zone").OnNode("b")),
		failureOn("a", "services.units", automatableRemedy("start")),
		failureOn("b", "services.units", remedyHere("start")))

	assert.Equal(t, []string{`["a"] name`, `["a"] one`, `["a"] two`, `locale`, `["b"] zone`, `["a"] start`},
		tasks)
}

func TestPlaybookExplainsOmittedFixes(t *testing.T) {
	unknown := failureOn("a", "hosts.self", automatableRemedy("x"))
	waived := failureOn("b", "hosts.nodes", automatableRemedy("waived"))
	withheld := failureOn("a", "hosts.self", automatableRemedy("x"))
	unknown.Status = checks.Unknown
	withheld.Remedy[0].Automation.Withheld = "the runner's reason"
	withheld.Remedy[0].Repeatable = false
	waived.Waived = &checks.Waived{Node: "b"}

	tests := map[string]checks.Finding{
		"your decision":        failureOn("a", "hosts.self", remedyHere("x").Repeatable()),
		"a cluster":            failureOn("a", "kafka.brokers", remedyHere("x")),
		"disks or data":        failureOn("a", "storage.disks", remedyHere("mkfs").Then(automatableRemedy("x"))),
		"needs a decision":     failureOn("a", "hosts.self", automatableRemedy("x\x1b")),
		"not in the inventory": failureOn("control", "hosts.self", automatableRemedy("x")),
		"host pattern":         failureOn("a,b", "hosts.self", automatableRemedy("x")),
		"under maintenance":    failureOn("", "clock.timezone", automatableRemedy("x").OnNode("b")),
		"could not be checked": unknown,
		"the runner's reason":  withheld,
	}

	for reason, finding := range tests {
		playbook, tasks := renderPlaybook(t, finding, waived)
		assert.Empty(t, tasks, reason)
		assert.Regexp(t, "# Not a task: .*"+reason+"(?s).*#   '?x", playbook)
		assert.NotContains(t, playbook, "waived")
	}
}

func TestPlaybookDecidesByTheAutomationOfAStep(t *testing.T) {
	automation := commandAction("x").Automation()
	for name, step := range map[string]checks.Step{
		"more is pasted than played": {Here: true, Run: "x; y", Automation: &automation},
		"too long to paste":          {Here: true, Advice: "Use the playbook.", Automation: &automation},
	} {
		_, tasks := renderPlaybook(t, failureOn("a", "hosts.self", checks.Remedy{step}))
		assert.Equal(t, []string{"x"}, tasks, name)
	}

	withheld := checks.Remedy{{Here: true, Advice: "Ask first.", Automation: &checks.Automation{Withheld: "it is in use"}}}
	playbook, tasks := renderPlaybook(t,
		failureOn("a", "hosts.self", withheld.Then(automatableRemedy("later"))),
		failureOn("b", "system.locale", automatableRemedy("locale")))
	assert.Equal(t, []string{"locale"}, tasks, "b is the only host of the play")
	assert.Regexp(t, `# Not a task: it is in use\n.*# on a\n.*# Ask first\.`, playbook)
}

func TestPlaybookDoesNotVisitOtherMachines(t *testing.T) {
	remedy := automatableRemedy("x")
	remedy[0].Automation.Addresses = []checks.NodeAddress{{Node: "backup", Address: netip.MustParseAddr("10.0.0.9")}}

	run := RunInfo{Inventories: []string{"inventory"}, Vantages: []checks.Vantage{{Node: "backup", Phase: checks.Preinstall}}}
	judgement := runner.Judgement{Findings: []checks.Finding{failureOn("a", "hosts.nodes", remedy)}, Modules: catalogue().Modules()}
	nodes := append(carbonioNodes("a"), platform.Node{Name: "backup"})
	assert.NotContains(t, render(t, WritePlaybook, New(run, nodes, handmade.WithIncidents(judgement), Options{})), `"backup"`)
}

func TestPlaybookKeepsTextAsText(t *testing.T) {
	const task, command = "\n    - shell: a\r    - shell: b\u2028    - shell: c\u0085    - shell: d", "  echo '{{ 6 * 7 }}'\n---\n# a: b"
	f := failureOn("a", "hosts.self", adviceRemedy(task).Then(automatableRemedy(command)))
	f.Message = checks.Textf("%s", task)
	playbook, tasks := renderPlaybook(t, f)
	assert.Equal(t, []string{strings.TrimSpace(command)}, tasks)
	assert.Contains(t, playbook, "cmd: !unsafe")
}

func TestPlaybookRepeatsTheLoginOfTheRun(t *testing.T) {
	run := RunInfo{Inventories: []string{"inventory"}}
	assert.Equal(t, "-i inventory -u root", run.ansibleOptions())

	run.Login = AnsibleLogin{IsKnown: true, Options: []string{"--user=ubuntu", "--become"}}
	assert.Contains(t, playbookIntroduction(run), "ansible-playbook -i inventory --user=ubuntu --become THIS_FILE")
}

func TestReportsPointToThePlaybookIfItHasTasks(t *testing.T) {
	countHints := func(inventories []string, findings ...checks.Finding) []int {
		report := New(RunInfo{Inventories: inventories}, carbonioNodes("a", "b"),
			handmade.WithIncidents(runner.Judgement{Findings: findings, Modules: catalogue().Modules()}), Options{})
		onScreen := func(w io.Writer, r Report) error { return WriteTerminal(w, r, terminal.Terminal{Width: maxPageWidth}) }

		var counts []int
		for _, format := range []func(io.Writer, Report) error{onScreen, WriteMarkdown, WriteHTML} {
			counts = append(counts, strings.Count(render(t, format, report), "-o playbook"))
		}
		return counts
	}

	inventory := []string{"inventory"}
	task := failureOn("a", "hosts.self", automatableRemedy("x"))
	assert.Equal(t, []int{1, 1, 1}, countHints(inventory, task, failureOn("b", "system.locale", automatableRemedy("y"))))
	assert.Equal(t, []int{0, 0, 0}, countHints(nil, task))
	assert.Equal(t, []int{0, 0, 0}, countHints(inventory, failureOn("a", "hosts.self", remedyHere("x").Repeatable())))
	assert.Equal(t, []int{0, 0, 0}, countHints(inventory, failureOn("control", "hosts.self", automatableRemedy("x"))))
}

func TestPlaybookNeedsAnInventory(t *testing.T) {
	require.ErrorContains(t, WritePlaybook(io.Discard, Report{}), "needs an inventory")
}
