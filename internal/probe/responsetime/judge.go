package responsetime

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
)

const (
	// MemberLimit is the response time above which a cluster member is slow. Healthy members need a few milliseconds.
	MemberLimit = 500 * time.Millisecond
	// minSlowdown is how many times longer than a peer a slow member must take.
	minSlowdown = 5
)

// Rule describes the warning for the catalogue.
const Rule = "A warning is reported for a server that repeatedly takes more than half a second to respond, while another " +
	"one is at least five times faster and the checking node is not busy."

// ByNode holds the samples that one probing node took of the members of one cluster.
type ByNode map[string]Samples

// WarnIfSlow returns a warning if the member is slow and one of its peers is not. The warning replaces a pass, or a
// finding that is unknown because the member used up the probe's time. Otherwise WarnIfSlow returns the
// finding, whose target must be the member's node. The message starts with server, such as "the broker".
func (b ByNode) WarnIfSlow(finding checks.Finding, basis checks.Basis, server string) checks.Finding {
	node := finding.Target
	samples := b[node]
	if finding.Status != checks.Pass && !fault.HasTimedOut(&finding) || !samples.AreSlow(MemberLimit) {
		return finding
	}

	slowTimes := samples.slowOnes(MemberLimit).times()
	slices.Sort(slowTimes)
	typical := slowTimes[len(slowTimes)/2]

	peer, found := b.fastestHealthyMember()
	if !found || typical < minSlowdown*b[peer].Fastest() {
		return finding
	}

	remedy := checks.Fixf("Find out whether the node is short of CPU or memory, waits for its disks, or has a saturated network link.").
		InspectOn(node, "uptime\nvmstat 1 5\ntop -b -n 1 | head -n 15\nip -s link")
	warning := finding.Check.Warn(basis, node, "%s on %s takes %s to respond, while the one on %s takes %s",
		server, node, typical, peer, b[peer].Fastest()).
		Got("%s", checks.JoinTexts(xslices.Map(samples, Sample.describe), ", ")).
		Want("at most %s", MemberLimit).
		WithRemedy(remedy)
	return fault.Slow.On(node).Mark(warning)
}

// fastestHealthyMember returns the node of the fastest member that is not slow, and whether there is one.
func (b ByNode) fastestHealthyMember() (string, bool) {
	healthy := xslices.Filter(slices.Sorted(maps.Keys(b)), func(node string) bool {
		return len(b[node]) > 0 && !b[node].AreSlow(MemberLimit)
	})
	if len(healthy) == 0 {
		return "", false
	}
	return slices.MinFunc(healthy, func(x, y string) int { return cmp.Compare(b[x].Fastest(), b[y].Fastest()) }), true
}

func (s Sample) describe() checks.Text {
	if s.Unanswered {
		return checks.Textf("more than %s", s.Took)
	}
	return checks.Textf("%s", s.Took)
}
