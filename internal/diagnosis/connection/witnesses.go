package connection

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
)

// linkToWitnesses completes the causes of the findings that depend on [fault.Down]. One node's failure does not explain
// the findings of another machine, unless they name that node as the witness.
func (r Run) linkToWitnesses(evidence runEvidence) {
	witnessed := map[checks.FindingRef][]checks.FindingRef{}
	for _, finding := range r.findings() {
		node := finding.Target
		if finding.Check.ID == checks.NetworkPingID && !evidence.isRunning[node] && fault.Silent.On(node).IsShownBy(finding) {
			silence := fault.WitnessedSilence.Of(node, finding.Vantage)
			*finding = silence.Mark(*finding)

			down := fault.Down.On(node).Ref()
			witnessed[down] = append(witnessed[down], silence.Ref())
		}
	}
	if len(witnessed) == 0 {
		return
	}

	for _, finding := range r.findings() {
		for _, cause := range causes.NamedBy(finding) {
			if silences := witnessed[cause]; len(silences) > 0 {
				*finding = finding.CausedBy(silences...)
			}
		}
	}
}
