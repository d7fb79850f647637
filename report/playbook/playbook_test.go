package playbook

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform"
)

type yamlMap = map[string]any

type parsedPlay struct {
	Tasks []yamlMap
	Vars  yamlMap
}

// writePlay returns the play with the fixes, as a YAML parser reads it.
func writePlay(t *testing.T, fixes ...Fix) parsedPlay {
	t.Helper()
	var play Play
	play.StartProblem("a problem")
	for _, nodeFix := range fixes {
		play.AddFix(nodeFix)
	}

	var text strings.Builder
	require.NoError(t, play.Write(&text, "an introduction"))

	document, err := platform.ParseYAML([]byte(text.String()))
	require.NoError(t, err, text.String())
	var plays []parsedPlay
	require.NoError(t, document.Load(&plays), text.String())
	return plays[0]
}

func touchTask(path string) checks.Task {
	return checks.Task{
		Name:   "Touch",
		Module: "file",
		Args:   taskArgs{"path": checks.TaskText(path), "follow": checks.TaskFlag(true)},
	}
}

var reloadTask = checks.Task{Name: "Reload", Module: "systemd", Args: taskArgs{"daemon_reload": checks.TaskFlag(true)}}

func fixOn(node string, tasks ...checks.Task) Fix {
	return Fix{
		Node:  checks.Vantage{Node: node, Phase: checks.Health},
		Check: "hosts.self",
		Tags:  []string{"hosts.self"},
		Steps: []checks.Automation{{Tasks: tasks}},
	}
}

func taskNames(tasks []yamlMap) []any {
	var names []any
	for _, task := range tasks {
		names = append(names, task["name"])
	}
	return names
}

func TestTasksAreMerged(t *testing.T) {
	tests := map[string]struct {
		fixes []Fix
		want  yamlMap
	}{
		"the same on all nodes": {
			[]Fix{fixOn("a", touchTask("/x")), fixOn("b", touchTask("/x")), fixOn("b", touchTask("/x"))},
			yamlMap{"file": yamlMap{"path": "/x", "follow": true}},
		},
		"one value for each node": {
			[]Fix{fixOn("a", touchTask("/x")), fixOn("b", touchTask("/y"))},
			yamlMap{
				"file": yamlMap{"path": "{{ per_node[inventory_hostname].path }}", "follow": true},
				"vars": yamlMap{"per_node": yamlMap{"a": yamlMap{"path": "/x"}, "b": yamlMap{"path": "/y"}}},
			},
		},
		"the same list on all nodes": {
			[]Fix{fixOn("a", touchTask("/x"), touchTask("/y")), fixOn("b", touchTask("/x"), touchTask("/y"))},
			yamlMap{
				"file": yamlMap{"path": "{{ item.path }}", "follow": true},
				"loop": []any{yamlMap{"path": "/x"}, yamlMap{"path": "/y"}},
			},
		},
		"a list for each node": {
			[]Fix{fixOn("a", touchTask("/x"), touchTask("/y")), fixOn("b", touchTask("/y"))},
			yamlMap{
				"file": yamlMap{"path": "{{ item.path }}", "follow": true},
				"loop": "{{ per_node[inventory_hostname] | default([]) }}",
				"vars": yamlMap{"per_node": yamlMap{
					"a": []any{yamlMap{"path": "/x"}, yamlMap{"path": "/y"}},
					"b": []any{yamlMap{"path": "/y"}},
				}},
			},
		},
	}

	for name, test := range tests {
		test.want["name"] = "Touch"
		test.want["tags"] = []any{"hosts.self"}
		assert.Equal(t, []yamlMap{test.want}, writePlay(t, test.fixes...).Tasks, name)
	}
}

func TestMergingKeepsTheOrderOfEachFix(t *testing.T) {
	tasks := writePlay(t, fixOn("a", reloadTask), fixOn("b", touchTask("/x"), reloadTask)).Tasks

	assert.Equal(t, []any{"Reload", "Touch", "Reload"}, taskNames(tasks))
	assert.Equal(t, `inventory_hostname in ["a"]`, tasks[0]["when"])
	assert.Equal(t, `inventory_hostname in ["b"]`, tasks[2]["when"])
}

func TestTagsSelectOnlyTheChangesOfTheirCheck(t *testing.T) {
	same, other := fixOn("a", touchTask("/x")), fixOn("a", touchTask("/y"))
	same.Check, same.Tags = "hosts.nodes", []string{"hosts.nodes"}
	other.Check, other.Tags = "hosts.syntax", []string{"hosts.syntax"}

	tasks := writePlay(t, fixOn("a", touchTask("/x")), same, other).Tasks

	// One task with two tags would be left out by --skip-tags for either, although the other check needs it.
	require.Len(t, tasks, 3)
	assert.Equal(t, []any{"hosts.self"}, tasks[0]["tags"])
	assert.Equal(t, []any{"hosts.nodes"}, tasks[1]["tags"])
	assert.Equal(t, []any{"hosts.syntax"}, tasks[2]["tags"])
}

func TestLinesThatMostNodesNeedAreListedOnce(t *testing.T) {
	add := func(line string) checks.Task { return fix.AddLine{Path: "/x", Line: line}.Automation().Tasks[0] }

	tasks := writePlay(t, fixOn("a", add("2"), add("3")), fixOn("b", add("1"), add("3")), fixOn("c", add("1"), add("2"))).Tasks

	require.Len(t, tasks, 1)
	assert.Equal(t, "inventory_hostname not in item.not_on", tasks[0]["when"])
	assert.Equal(t, []any{
		yamlMap{"line": "1", "not_on": []any{"a"}},
		yamlMap{"line": "2", "not_on": []any{"b"}},
		yamlMap{"line": "3", "not_on": []any{"c"}},
	}, tasks[0]["loop"])
}

func TestTaskWithKeywordsGetsNoLoop(t *testing.T) {
	first, second := touchTask("/x"), touchTask("/y")
	first.Keywords = taskArgs{"register": checks.TaskText("result"), "when": checks.TaskExpression("ready")}
	second.Keywords = first.Keywords

	tasks := writePlay(t, fixOn("a", first, second), fixOn("b", first)).Tasks

	require.Len(t, tasks, 2)
	assert.Equal(t, "ready", tasks[0]["when"])
	assert.Equal(t, []any{`inventory_hostname in ["a"]`, "ready"}, tasks[1]["when"])
}

func TestPlayStartsWithItsPreconditions(t *testing.T) {
	ubuntu, rhel := fixOn("a", reloadTask), fixOn("b", reloadTask)
	ubuntu.Node.Phase = checks.Preinstall
	rhel.Node = checks.Vantage{Node: "b", Phase: checks.Preinstall, OS: checks.OS{ID: "rocky"}}
	rhel.Steps[0].Preconditions = []checks.Precondition{{Path: "/etc/x", Pattern: `^x\s`, Expected: "it has x"}}

	play := writePlay(t, ubuntu, rhel)
	tasks := play.Tasks

	require.Len(t, tasks, 4)
	assert.Equal(t, `inventory_hostname in ["b"]`, tasks[0]["when"], "only RHEL asks rpm")
	assert.Equal(t, []any{"/etc/x", "/opt/zextras/.version", "/var/lib/dpkg/status"}, tasks[1]["loop"])
	assert.Contains(t, play.Vars["expected_state"],
		yamlMap{"path": "/etc/x", "pattern": `^x\s`, "expected": "it has x", "must_match": true, "nodes": []any{"b"}})
	assert.Equal(t, "Reload", tasks[3]["name"])
}

// Any text is read back as it was written, in a list item as well as in a mapping.
func FuzzScalar(f *testing.F) {
	for _, seed := range []string{
		"", "no", "0644", "a: b", "a #b", "it's \"x\"", `^\s+`, "a\nb\n", " a\nb\n", "a\n\nb\n", "a\u2028- b", "a\u0085b", "e1", "a\n  b", "a, b", "a\x7f",
		"\"\xf3\xc2",
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		var out yamlWriter
		out.listItem(0, []field{{"first", checks.TaskExpression(text)}, {"last", checks.TaskExpression(text)}})

		document, err := platform.ParseYAML([]byte(out.text.String()))
		require.NoError(t, err, out.text.String())
		var items []yamlMap
		require.NoError(t, document.Load(&items))

		want := strings.ToValidUTF8(text, "\uFFFD")
		require.Equal(t, []yamlMap{{"first": want, "last": want}}, items)
	})
}

func TestTextIsNoTemplate(t *testing.T) {
	assert.Equal(t, `!unsafe "{{ 6 * 7 }}"`, literalText("{{ 6 * 7 }}"))
}
