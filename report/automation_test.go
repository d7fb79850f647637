package report

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

func editRemedy() checks.Remedy {
	return checks.Fixf("Correct /etc/table.").Automate(handmade.ReplaceLine{Path: "/etc/table", Old: "red 1", New: "red 3"})
}

// reportOnNodes returns the report of a run on the vantages, in a platform of the nodes a and b.
func reportOnNodes(inventories, vantages []string, findings ...checks.Finding) Report {
	run := RunInfo{Inventories: inventories}
	for _, node := range vantages {
		run.Vantages = append(run.Vantages, checks.Vantage{Node: node, Phase: checks.Preinstall})
	}
	return New(run, carbonioNodes("a", "b"), handmade.WithIncidents(runner.Judgement{Findings: findings, Modules: catalogue().Modules()}), Options{})
}

func renderScreen(t *testing.T, report Report, term terminal.Terminal) string {
	t.Helper()
	term.Width = terminal.DefaultWidth
	return render(t, func(w io.Writer, r Report) error { return WriteTerminal(w, r, term) }, report)
}

func TestEditsReplaceTheCommandsOfAnAutomatedFix(t *testing.T) {
	report := reportOnNodes(nil, []string{"a"}, failureOn("a", "hosts.self", editRemedy()))

	screen := renderScreen(t, report, terminal.Terminal{})
	assert.Regexp(t, `On a, correct /etc/table\.\n +- red 1\n +\+ red 3\n`, screen)
	assert.Contains(t, screen, "number 1:\n    sudo carbonio-check all -o script=fix.sh\n    sudo bash fix.sh\n")
	assert.NotContains(t, screen, "sed -E")
	assert.Regexp(t, `\x1b\[[\d;]*160m- red 1\x1b\[m\n +\x1b\[[\d;]*28m\+ red 3`, renderScreen(t, report, terminal.Terminal{Color: true}))

	page := render(t, WriteHTML, report)
	assert.Contains(t, page, "<del>- red 1</del>\n<ins>&#43; red 3</ins>")
	assert.NotContains(t, page, "sed -E")

	assert.Regexp(t, `(?s)\+ red 3\n.*sed -E`, renderScreen(t, report, terminal.Terminal{Verbose: true}))
	for _, format := range []func(io.Writer, Report) error{WriteJSON, WriteJUnit, WriteMarkdown} {
		assert.Contains(t, render(t, format, report), "sed -E")
	}
}

func TestOfferFitsTheCommandLine(t *testing.T) {
	report := reportOnNodes(nil, []string{"a"}, failureOn("a", "hosts.self", editRemedy()))

	report.options.Invocation.Command = "carbonio-check hosts"
	assert.Equal(t, []string{"carbonio-check hosts -o script=fix.sh", "sudo bash fix.sh"}, report.offerFixFile().Commands)

	report.options.Invocation.ScriptPath = "my fix.sh"
	assert.Equal(t, []string{"sudo bash 'my fix.sh'"}, report.offerFixFile().Commands)
}

func TestAnImageIsOfferedNoFixFile(t *testing.T) {
	for _, vantages := range [][]string{{"a"}, {"a", "b"}} {
		report := reportOnNodes([]string{"inventory"}, vantages, failureOn("a", "hosts.self", editRemedy()))
		report.Run.Vantages[0].IsImage = true

		pages := renderScreen(t, report, terminal.Terminal{}) + render(t, WriteHTML, report) + render(t, WriteMarkdown, report)
		assert.NotRegexp(t, `fix\.(sh|yml)`, pages)
	}
}

// A fix is shown by its edits exactly if the file that the ending offers makes it.
func TestScreenAgreesWithTheOfferedFile(t *testing.T) {
	withheld := editRemedy()
	withheld[0].Automation.Withheld = "the sources disagree"
	partlyAutomated := editRemedy()
	partlyAutomated[0].Repeatable = false
	onOtherNode := editRemedy()
	onOtherNode[0].Here, onOtherNode[0].Node = false, "b"

	inventory, one, both := []string{"inventory"}, []string{"a"}, []string{"a", "b"}
	for name, test := range map[string]struct {
		inventories, vantages []string
		remedy                checks.Remedy
		want                  fixFile
	}{
		"one node":                     {nil, one, editRemedy(), scriptFile},
		"one node of an inventory":     {inventory, one, editRemedy(), scriptFile},
		"all nodes":                    {inventory, both, editRemedy(), playbookFile},
		"all nodes, but no inventory":  {nil, both, editRemedy(), noFixFile},
		"withheld":                     {nil, one, withheld, noFixFile},
		"command does more than tasks": {nil, one, partlyAutomated, noFixFile},
		"another node":                 {nil, one, onOtherNode, noFixFile},
		"after a decision":             {nil, one, checks.Fixf("Decide.").RunHere("reboot").Then(editRemedy()), noFixFile},
	} {
		t.Run(name, func(t *testing.T) {
			report := reportOnNodes(test.inventories, test.vantages, failureOn("a", "hosts.self", test.remedy))
			screen := renderScreen(t, report, terminal.Terminal{})

			assert.Equal(t, test.want == noFixFile, strings.Contains(screen, "cp -p --backup"), screen)
			assert.Contains(t, screen, "+ red 3")
			assert.NotContains(t, screen, "sed -E")
			assert.Equal(t, test.want != noFixFile, strings.Contains(screen, " -o "+string(test.want)), screen)

			if len(test.vantages) == 1 {
				script := render(t, WriteScript, report)
				assert.Equal(t, test.want == scriptFile, strings.Contains(script, "apply_1()"))
				assert.Equal(t, test.want == noFixFile, strings.Contains(script, "left_over=(\n  '"))
			}
		})
	}
}

func TestScriptSaysWhatItLeavesAndWhy(t *testing.T) {
	withheld := editRemedy()
	withheld[0].Automation.Withheld = "the sources disagree"
	withFollowUp := editRemedy().Then(checks.Fixf("Then look.").InspectHere("cat /etc/table"))

	script := render(t, WriteScript, reportOnNodes(nil, []string{"a"},
		failureOn("a", "hosts.self", withheld), failureOn("a", "system.locale", withFollowUp)))
	assert.Contains(t, script, "follow_ups=(\n  'Then look.\ncat /etc/table'\n)")
	assert.Contains(t, script, "[hosts.self]\nThe script does not fix this, because the sources disagree.'\n)")
}

// Without an inventory, another host in /etc/hosts makes the roles of all nodes unknown.
func TestScriptServesANodeOfUnknownRoles(t *testing.T) {
	report := reportOnNodes(nil, []string{"a"}, failureOn("a", "hosts.self", editRemedy()))
	report.Platform.Nodes[0].Components = nil
	assert.Contains(t, render(t, WriteScript, report), "apply_1()")

	report.Run.Inventories = []string{"inventory"}
	assert.NotContains(t, render(t, WriteScript, report), "apply_1()")
}

func TestScriptLeavesOutWaivedProblems(t *testing.T) {
	waived := failureOn("a", "hosts.self", editRemedy())
	waived.Waived = &checks.Waived{Reason: "known"}

	assert.NotContains(t, render(t, WriteScript, reportOnNodes(nil, []string{"a"}, waived)), "/etc/table")
}

func TestScriptIsForOneNode(t *testing.T) {
	require.ErrorContains(t, WriteScript(io.Discard, reportOnNodes(nil, []string{"a", "b"})), "playbook")
}

func TestCommandsAreBrokenToFitTheScreen(t *testing.T) {
	const word = " /var/log/one-of-several-files.log"
	remedy := checks.Fixf("Look.").InspectHere("tail" + word + word + word).Then(checks.Fixf("Decide.").RunHere("# rm" + word + word))

	screen := renderScreen(t, reportOnNodes(nil, []string{"a"}, failureOn("a", "hosts.self", remedy)), terminal.Terminal{})
	assert.Contains(t, screen, "tail"+word+" \\\n                "+word+" \\\n                "+word+"\n")
	assert.Contains(t, screen, "# rm"+word+" \\\n               #  "+word+"\n")
}

func TestAMachineThatMustBeRenamedGetsTheCommandAndNoScript(t *testing.T) {
	rename := checks.Fixf("Rename it.").RunHere("hostnamectl set-hostname b")
	findings := []checks.Finding{failureOn("a", "system.hostname", rename)}
	findings[0].Marks.Add(mark.AsksForNewHostname)
	for _, check := range []string{"hosts.self", "hosts.localhost", "system.locale"} {
		finding := failureOn("a", check, editRemedy())
		finding.Message = checks.Textf("%s %s", check, strings.Repeat("is wrong ", 70))
		findings = append(findings, finding)
	}
	report := reportOnNodes(nil, []string{"a"}, findings...)

	screen := renderScreen(t, report, terminal.Terminal{})
	_, ending, _ := strings.Cut(screen, "START HERE")
	assert.Contains(t, ending, "hostnamectl set-hostname b")
	assert.NotContains(t, screen+render(t, WriteHTML, report)+render(t, WriteMarkdown, report), "fix.sh")
}

func TestACommandThatMustFollowAnEditStaysOnTheScreen(t *testing.T) {
	edit := handmade.ReplaceLine{Path: "/etc/table", Old: "red 1", New: "red 3"}
	remedy := checks.Fixf("Correct /etc/table.").Automate(editAndReload{edit})

	screen := renderScreen(t, reportOnNodes(nil, []string{"a"}, failureOn("a", "hosts.self", remedy)), terminal.Terminal{})
	assert.Regexp(t, `\+ red 3\n +Then run on a:\n +reload\n`, screen)
}

type editAndReload struct{ handmade.ReplaceLine }

func (a editAndReload) Command() shell.Command {
	return safecmd.Chain(a.ReplaceLine.Command(), shell.Commandf("reload"))
}
