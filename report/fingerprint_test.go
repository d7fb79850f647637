package report

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

func TestCompareWithAReleaseThatUsedOtherWords(t *testing.T) {
	const check, target = "hosts.nodes", "/etc/hosts"
	svc2, svc3 := fqdn("svc2"), fqdn("svc3")

	earlier := scenario{run: newRun("svc1"), findings: findingList(newFinding(checks.Warn, check, target, "lacks %s", svc2))}
	known := earlier.report(Options{}).KnownProblems()
	known[0].FingerprintVersion = 0

	tests := map[string]struct {
		finding checks.Finding
		want    []ChangeKind
	}{
		"other words":           {newFinding(checks.Warn, check, target, "%s is missing", svc2).Want("a line"), nil},
		"the own node is named": {newFinding(checks.Warn, check, target, "%s is missing on %s", svc2, fqdn("svc1")), nil},
		"one more node": {
			newFinding(checks.Warn, check, target, "2 nodes are missing").Got("%s, %s", svc2, svc3),
			[]ChangeKind{ChangeModified},
		},
		"worse": {newFinding(checks.Fail, check, target, "%s is missing", svc2), []ChangeKind{ChangeNew}},
	}
	for name, test := range tests {
		current := scenario{run: newRun("svc1"), findings: findingList(test.finding)}.report(Options{})
		kinds := xslices.Map(Compare(known, current), func(change Change) ChangeKind { return change.Kind })
		require.Equal(t, test.want, kinds, name)
	}
}

func TestOnlyTheStatusOfAnUnstableTextCounts(t *testing.T) {
	reportOf := func(finding checks.Finding, module *checks.Module) Report {
		report := scenario{run: newRun("svc1"), findings: findingList(finding)}.report(Options{})
		report.Findings[0].Fingerprint = newResult(finding, module).Fingerprint
		return report
	}
	unstable := &checks.Module{HasUnstableText: true}
	late := newFinding(checks.Warn, "site.command", "queue", "mail %s is late", "F2AB")

	aboutWaiver := newFinding(checks.Warn, "site.command", "queue", "the waiver matches no finding")
	aboutWaiver.Marks.Add(mark.AboutWaiver)

	// Releases up to 0.9.0 stored the hash of the text, as for any other module.
	for _, earlierModule := range []*checks.Module{unstable, {}} {
		known := reportOf(late, earlierModule).KnownProblems()
		compare := func(finding checks.Finding) []ChangeKind {
			return xslices.Map(Compare(known, reportOf(finding, unstable)), func(change Change) ChangeKind { return change.Kind })
		}

		require.Empty(t, compare(late))
		require.Empty(t, compare(newFinding(checks.Warn, "site.command", "queue", "no reply").Got("a timeout")))
		require.Equal(t, []ChangeKind{ChangeNew}, compare(newFinding(checks.Fail, "site.command", "queue", "no reply")))
		require.Equal(t, []ChangeKind{ChangeModified}, compare(aboutWaiver))
	}
}
