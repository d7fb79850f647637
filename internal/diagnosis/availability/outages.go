package availability

// This file makes a broken service an outage, without taking away a waiver that an earlier release honoured.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/userservice"
)

func breaksService(finding *checks.Finding) bool {
	return slices.ContainsFunc(finding.Effects, func(effect userservice.Effect) bool { return effect.State == userservice.Broken })
}

// refuseWaiverOfNewOutage marks a failure of the module access that breaks a service as an outage, which no waiver
// covers. The other modules' failures could be waived before they were known to break a service, so they stay waivable.
func refuseWaiverOfNewOutage(finding *checks.Finding) {
	if breaksService(finding) && strings.HasPrefix(finding.Check.ID, "access.") {
		*finding = finding.AsOutage()
	}
}

// MarkOutages marks each root cause of a broken service as an outage, unless that cause has an outage already. Waived
// failures are not attributed to causes, so only the one that a service names is marked for all of them.
func MarkOutages(findings []checks.Finding, statuses []Status) {
	hasOutage := map[checks.FindingRef]bool{}
	for i := range findings {
		if findings[i].Stopped {
			hasOutage[fault.RefOf(&findings[i])] = true
			hasOutage[judged.RootCauseOf(&findings[i])] = true
		}
	}

	lacksOutage := map[checks.FindingRef]bool{}
	for i := range findings {
		isNamed := slices.ContainsFunc(statuses, func(status Status) bool { return status.Finding == i })
		if finding := &findings[i]; breaksService(finding) && (finding.Waived == nil || isNamed) {
			lacksOutage[judged.RootCauseOf(finding)] = !hasOutage[judged.RootCauseOf(finding)]
		}
	}

	for i := range findings {
		if lacksOutage[fault.RefOf(&findings[i])] {
			findings[i] = findings[i].AsWaivableOutage()
		}
	}
}
