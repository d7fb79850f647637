package report

import (
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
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
