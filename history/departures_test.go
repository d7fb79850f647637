package history

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/fixtures/handmade"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

var pingCheck = &checks.Check{ID: "network.ping"}

// reportWithNodes returns a report of svc1, which reaches all of the other nodes except "down".
func reportWithNodes(source string, others ...string) report.Report {
	nodes := []platform.Node{{Name: "svc1"}}
	findings := []checks.Finding{{Check: pingCheck, Target: "svc1", Vantage: "svc1", Status: checks.Pass}}
	for _, name := range others {
		nodes = append(nodes, platform.Node{Name: name})
		findings = append(findings, checks.Finding{Check: pingCheck, Target: name, Node: name, Vantage: "svc1", Status: checks.Pass})
		if name == "down" {
			findings[len(findings)-1].Status = checks.Fail
		}
	}

	run := report.RunInfo{Started: firstNight, NodeSource: source, Vantages: []checks.Vantage{{Node: "svc1"}}}
	return report.New(run, nodes, handmade.WithIncidents(runner.Judgement{Findings: findings}), report.Options{})
}

// changesOfLast returns the changes of the last of the reports.
func changesOfLast(reports ...report.Report) (changes []report.Change) {
	var run Run
	for _, current := range reports {
		run, changes = run.Advance(current, usualRules)
	}
	return changes
}

func TestANodeThatIsGoneIsToldOnce(t *testing.T) {
	whole, shrunk := reportWithNodes("/etc/hosts", "mbox", "video"), reportWithNodes("/etc/hosts", "mbox")
	ofSomeChecks := reportWithNodes("/etc/hosts")
	ofSomeChecks.Run.Asked = []string{"network"}
	incomplete, ofOtherSource := reportWithNodes(""), reportWithNodes("an inventory")

	for name, between := range map[string]report.Report{
		"the same": whole, "some checks": ofSomeChecks, "incomplete": incomplete, "another source": ofOtherSource,
	} {
		assert.Empty(t, changesOfLast(whole, between), name)

		changes := changesOfLast(whole, between, shrunk)
		assert.Equal(t, []string{"video is gone from /etc/hosts"}, xslices.Map(changes, func(c report.Change) string { return c.Reason }), name)
		assert.Zero(t, report.Report{}.ExitCodeForChanges(changes), name)
	}

	assert.Empty(t, changesOfLast(whole, shrunk, shrunk))
	assert.Empty(t, changesOfLast(shrunk, whole))
	assert.Empty(t, changesOfLast(whole, reportWithNodes("/etc/hosts", "mbox.example.com", "video.example.com")), "a longer name")
}

func TestAnUndeliveredDepartureIsToldAgain(t *testing.T) {
	first, _ := Run{}.Advance(reportWithNodes("/etc/hosts", "video"), usualRules)
	second, _ := first.Advance(reportWithNodes("/etc/hosts"), usualRules)

	_, changes := second.WithChangesUndelivered(first).Advance(reportWithNodes("/etc/hosts"), usualRules)
	assert.Len(t, changes, 1)
}

func TestTheProblemOfANodeThatIsGoneIsNotRepaired(t *testing.T) {
	without := reportWithNodes("/etc/hosts", "mbox")
	changes := changesOfLast(reportWithNodes("/etc/hosts", "mbox", "down"), without)

	kinds := xslices.Map(changes, func(change report.Change) report.ChangeKind { return change.Kind })
	assert.Equal(t, []report.ChangeKind{report.ChangeUnchecked, report.ChangeUnchecked}, kinds)
	assert.Len(t, report.ListNews(without, changes), 1)
}

func TestTheProblemsThatAGoneNodeHasFoundEndUnchecked(t *testing.T) {
	fleet := reportWithNodes("an inventory", "down")
	fleet.Run.Vantages = append(fleet.Run.Vantages, checks.Vantage{Node: "down"})
	fleet.Findings[1].Vantage = "down"

	first, _ := Run{}.Advance(fleet, usualRules)
	second, changes := first.Advance(reportWithNodes("an inventory"), usualRules)
	assert.Equal(t, "down is no longer among the nodes", changes[1].Reason)
	assert.False(t, second.Problems[0].isActive())
}
