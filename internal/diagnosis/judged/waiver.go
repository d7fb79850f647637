package judged

import (
	"slices"

	"carbonio-check/checks"
)

// KeepWaiver returns a pass whose waiver is not reported as stale. It is for a finding that an earlier release reported
// as a problem, or that may become one with other data. The warning about a stale waiver would change the exit status of
// a run with --fail-on warn.
func KeepWaiver(pass checks.Finding) checks.Finding { return pass.WithAliases(keptWaiverRef(&pass)) }

// KeepsWaiver reports whether [KeepWaiver] has marked the finding.
func KeepsWaiver(finding *checks.Finding) bool {
	return slices.Contains(finding.Aliases, keptWaiverRef(finding))
}

func keptWaiverRef(finding *checks.Finding) checks.FindingRef {
	return finding.Check.Ref("kept waiver")
}
