package report

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// renderPlaybook returns the playbook for findings on the nodes a, b and "a,b". It also returns the tasks as a YAML
// parser reads them, each in the form `["a"] command`.
func renderPlaybook(t *testing.T, findings ...checks.Finding) (playbook string, tasks []string) {
	t.Helper()
	nodes := []platform.Node{{Name: "a"}, {Name: "b"}, {Name: "a,b"}}
	playbook = render(
		t,
		WritePlaybook,
		New(RunInfo{Inventories: []string{"inventory"}}, nodes,
			runner.Judgement{Findings: findings, Modules: catalogue().Modules()}, Options{}),
	)

	require.True(t, strings.HasSuffix(playbook, "check again: carbonio-check fleet -i inventory\"\n"), playbook)

	var plays []struct {
		Tasks []struct {
			When string
			Vars struct{ Fix string }
		}
	}

	document, err := platform.ParseYAML([]byte(playbook))
	require.NoError(t, err, playbook)
	require.NoError(t, document.Load(&plays))
	allTasks := plays[0].Tasks

	for _, task := range allTasks[:len(allTasks)-1] {
		tasks = append(tasks, strings.TrimPrefix(task.When, "inventory_hostname in ")+" "+task.Vars.Fix)
	}

	return playbook, tasks
}

func automatableRemedy(command string) checks.Remedy {
	return checks.RunHere(command).Automatable("cat /etc/x")
}

func failureOn(node, id string, fix checks.Remedy) checks.Finding {
	return fakeCheck(id).Fail(checks.Inferred(node), node, "it is wrong").WithRemedy(fix)
}

func TestPlaybookOrder(t *testing.T) {
	warning := failureOn("a", "system.hostname", automatableRemedy("name"))
	warning.Status = checks.Warn

	_, tasks := renderPlaybook(t,
		failureOn("a", "hosts.self",
			automatableRemedy("one").Then(checks.RunHere("look").Repeatable(), automatableRemedy("two"))),
		failureOn("a", "system.locale", automatableRemedy("locale")),
		failureOn("b", "system.locale", automatableRemedy("locale")),
		warning, failureOn("", "clock.timezone", automatableRemedy("zone").OnNode("b")),
		failureOn("a", "services.units", automatableRemedy("start")),
		failureOn("b", "services.units", checks.RunHere("start")))

	assert.Equal(t, []string{`["a"] name`, `["a"] one`, `["a"] two`, `["a", "b"] locale`, `["b"] zone`, `["a"] start`},
		tasks)
}

func TestPlaybookExplainsOmittedFixes(t *testing.T) {
	unknown := failureOn("a", "hosts.self", automatableRemedy("x"))
	waived := failureOn("b", "hosts.nodes", automatableRemedy("waived"))
	unknown.Status = checks.Unknown
	waived.Waived = &checks.Waived{Node: "b"}

	tests := map[string]checks.Finding{
		"look at it and decide": failureOn("a", "hosts.self", checks.RunHere("x").Repeatable()),
		"a cluster":             failureOn("a", "kafka.brokers", checks.RunHere("x")),
		"disks or data":         failureOn("a", "storage.disks", checks.RunHere("mkfs").Then(automatableRemedy("x"))),
		"needs a decision":      failureOn("a", "hosts.self", automatableRemedy("x\x1b")),
		"not in the inventory":  failureOn("control", "hosts.self", automatableRemedy("x")),
		"a pattern":             failureOn("a,b", "hosts.self", automatableRemedy("x")),
		"under maintenance":     failureOn("", "clock.timezone", automatableRemedy("x").OnNode("b")),
		"could not be checked":  unknown,
	}

	for reason, finding := range tests {
		playbook, tasks := renderPlaybook(t, finding, waived)
		assert.Empty(t, tasks, reason)
		assert.Regexp(t, "# Not a task: .*"+reason+"(?s).*#   x", playbook)
		assert.NotContains(t, playbook, "waived")
	}
}

func TestPlaybookKeepsTextAsText(t *testing.T) {
	const task, command = "\n    - shell: a\r    - shell: b\u2028    - shell: c\u0085    - shell: d", "  echo '{{ 6 * 7 }}'\n---\n# a: b"
	f := failureOn("a", "hosts.self", checks.Advise(task).Then(automatableRemedy(command)))
	f.Message = checks.Textf("%s", task)
	playbook, tasks := renderPlaybook(t, f)
	assert.Equal(t, []string{`["a"] ` + command}, tasks)
	assert.Contains(t, playbook, "fix: !unsafe")
}

func TestPlaybookNeedsAnInventory(t *testing.T) {
	require.ErrorContains(t, WritePlaybook(io.Discard, Report{}), "needs an inventory")
}
