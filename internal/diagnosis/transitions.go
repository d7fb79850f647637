package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/xslices"
)

// This file handles the units that are starting or stopping.
//
// Suppose that the mailbox is starting. Its unit is unknown, while Consul's checks fail and Postfix cannot deliver. The
// unit is their root cause, as it would be if it had stopped, so the run has no failure and no broken service.

// blameTransitions makes a unit that is starting or stopping a possible cause of the failures that name only this unit,
// unless they explain why it fails. A start that is over explains nothing.
func (d *diagnosis) blameTransitions() {
	d.dropCompletedStarts()

	isInTransition := map[checks.FindingRef]bool{}
	for finding := range judged.Findings(d.Outputs) {
		if finding.Marks.Has(mark.InTransition) {
			isInTransition[fault.RefOf(finding)] = true
		}
	}

	for finding := range judged.Findings(d.Outputs) {
		if finding.Status != checks.Fail || len(finding.Units) != 1 || finding.ExplainsUnits {
			continue
		}
		if unit := checks.UnitRef(finding.Units[0], nodeOfUnits(finding)); isInTransition[unit] {
			*finding = finding.CausedBy(unit)
		}
	}
}

// dropCompletedStarts removes the findings on units that have just started, unless Consul's checks of the unit fail and
// nothing else explains why. A unit that has any other failure has been tried since its start.
func (d *diagnosis) dropCompletedStarts() {
	hasJustStarted := func(finding checks.Finding) bool { return finding.Marks.Has(mark.JustStarted) }
	if !slices.ContainsFunc(d.Outputs, func(output judged.Output) bool { return slices.ContainsFunc(output.Findings, hasJustStarted) }) {
		return
	}

	problems := d.indexOutputs()
	explainsConsul, hasOtherFailure := map[checks.FindingRef]bool{}, map[checks.FindingRef]bool{}
	for finding := range judged.Findings(d.Outputs) {
		isStarting := finding.Marks.Has(mark.InTransition) && !hasJustStarted(*finding)

		switch {
		case finding.Status != checks.Fail && !isStarting:
		case fault.Unhealthy.IsShownBy(finding):
			explanations := slices.Collect(problems.Explanations(finding, causes.Any))
			if xslices.All(explanations, func(cause *checks.Finding) bool { return hasJustStarted(*cause) }) {
				for _, unit := range explanations {
					explainsConsul[fault.RefOf(unit)] = true
				}
			}
		default:
			for _, unit := range finding.Units {
				hasOtherFailure[checks.UnitRef(unit, nodeOfUnits(finding))] = true
			}
		}
	}

	for i := range d.Outputs {
		d.Outputs[i].Findings = slices.DeleteFunc(d.Outputs[i].Findings, func(finding checks.Finding) bool {
			return hasJustStarted(finding) && (!explainsConsul[fault.RefOf(&finding)] || hasOtherFailure[fault.RefOf(&finding)])
		})
	}
}

// asDoubt returns the effect of a failure that a transition explains. Only a fault breaks or degrades a service.
func asDoubt(effect userservice.Effect) userservice.Effect {
	if effect.State != userservice.Broken && effect.State != userservice.Degraded {
		return effect
	}
	return effect.Service.MayBeAffectedBy("a service is starting or stopping")
}
