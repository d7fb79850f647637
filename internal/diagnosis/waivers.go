package diagnosis

import (
	_ "embed"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// This file decides what does not count towards the verdict.
//
// The rule: a waiver covers the findings that it names, and the symptoms whose causes are all covered. So that it goes on
// working, it also covers the consequences that the checks of later releases find. A maintenance window covers the
// findings from or about its node, and all their consequences.
//
// Whichever check has found an outage, it is accepted with its node or its causes, unless a cluster or another node has a
// part in it. A waiver can name only one that an administrator can plan ([checks.Finding.Waivable]).

// laterChecksList has a line for each check that is newer than release 0.2.0, the first with waivers. The tests in
// fixtures/released write the file.
//
//go:embed later_checks.txt
var laterChecksList string

var laterChecks = strings.Fields(laterChecksList)

// isSymptom reports whether the finding is covered together with its causes.
func isSymptom(v *graph.Vertex) bool { return v.IsSymptom || v.Marks.Has(mark.CountsAsSymptom) }

// hasOwnWaiver reports whether a waiver covers the finding, as opposed to a maintenance window.
func hasOwnWaiver(v *graph.Vertex) bool { return v.IsWaived() && v.Waived.Node == "" }

// activeMaintenance returns a record for each node that is under maintenance at the given time.
func activeMaintenance(scope checks.Scope, now time.Time) []checks.Waived {
	var active []checks.Waived
	for _, node := range scope.Topology.Nodes {
		for _, window := range checks.MaintenanceWindowsSetting.Value(scope) {
			if window.AppliesTo(node.Name) && window.IsActive(now) {
				active = append(active, checks.Waived{Until: window.Until, Reason: window.Reason, Node: node.Name})
			}
		}
	}
	return active
}

// applyWaivers marks the findings that a waiver or a maintenance window names. A waiver may match a finding and still
// not cover it, for example because the waiver has expired. That reason is then appended to the finding's message.
func (d *diagnosis) applyWaivers() {
	isMatched := make([]bool, len(d.waivers))
	for _, v := range d.listed() {
		finding := *v.Finding
		if v.Marks.Has(mark.WasWarning) {
			finding.Status = checks.Warn
		}

		refusal := ""
		for i, waiver := range d.waivers {
			if !namesFinding(waiver, finding) {
				continue
			}
			isMatched[i] = true
			if reason := waiver.RefusalReason(finding, d.Started); reason != "" {
				refusal = reason
			} else {
				v.Waived = &checks.Waived{Until: waiver.Until, Reason: waiver.Reason}
			}
		}

		d.waiveForMaintenance(v)
		if !v.IsWaived() && refusal != "" {
			v.Message = checks.Textf("%s%s", v.Message, " ("+refusal+")")
		}
	}

	for i, waiver := range d.waivers {
		if warning, isStale := d.staleWaiverWarning(waiver, isMatched[i]); isStale {
			d.waiverWarnings = append(d.waiverWarnings, warning)
		}
	}
}

// namesFinding reports whether the waiver matches the finding under its own name or a former one.
func namesFinding(waiver checks.Waiver, finding checks.Finding) bool {
	return waiver.Matches(finding) || slices.ContainsFunc(finding.Marks.FormerNames(), func(former mark.Name) bool {
		return waiver.Matches(checks.Finding{Check: &checks.Check{ID: former.Check}, Target: former.Target, Vantage: finding.Vantage})
	})
}

func (d *diagnosis) waiveForMaintenance(v *graph.Vertex) {
	if v.Stopped && !v.Waivable && !isSymptom(v) && !d.stopsOnlyItsNode(v) {
		return
	}

	for _, window := range d.maintenance {
		if v.Vantage == window.Node || fault.IsAboutNode(v.Finding, window.Node) || d.hasOneServer() {
			v.Waived = &window
		}
	}
}

func (d *diagnosis) hasOneServer() bool {
	return len(d.Scope.Topology.Nodes) == 1 && d.Scope.IsSingleServer()
}

// stopsOnlyItsNode reports whether neither a cluster nor another node has a part in an outage.
func (d *diagnosis) stopsOnlyItsNode(v *graph.Vertex) bool {
	module := d.moduleOf(v.Check)
	isOfCluster := module == nil || module.Name == checkid.Replica ||
		slices.ContainsFunc(module.Checks, func(check *checks.Check) bool { return check.Clusters })
	return d.hasOneServer() || !isOfCluster && v.Vantage != "" && fault.IsAboutNode(v.Finding, v.Vantage)
}

// isCoveredWithItsCauses reports whether a problem needs no waiver of its own once its causes have one.
func (d *diagnosis) isCoveredWithItsCauses(v *graph.Vertex) bool {
	switch {
	case isSymptom(v):
		return true
	case v.Stopped && !v.Waivable:
		return d.stopsOnlyItsNode(v)
	}
	return v.Status != checks.Warn && slices.Contains(laterChecks, v.Check.ID)
}

// waiveSymptoms waives each such problem whose failing causes are all waived. Whoever has accepted that nginx is stopped has
// accepted that webmail does not respond.
func (d *diagnosis) waiveSymptoms() {
	symptoms := xslices.Filter(d.listed(), d.isCoveredWithItsCauses)

	// A symptom can be the cause of another one.
	for isWaiving := true; isWaiving; {
		isWaiving = false
		for _, symptom := range symptoms {
			// The window of another node reaches other consequences through their root cause, and never an outage.
			covers := func(cause *graph.Vertex) bool { return hasOwnWaiver(cause) || cause.IsWaived() && isSymptom(symptom) }

			failures := slices.Collect(d.graph.Explanations(symptom, causes.Any))
			if !symptom.IsWaived() && len(failures) > 0 && xslices.All(failures, covers) {
				symptom.Waived = failures[0].Waived
				// An outage that no waiver can name may break no service, so it stays visible as an accepted one.
				symptom.Stopped = symptom.Stopped && !isSymptom(symptom) && !symptom.Waivable
				isWaiving = true
			}
		}
	}
}

// IsIgnored completes the [redundancy.Visibility] of a run.
func (d *diagnosis) IsIgnored(ref checks.FindingRef, vantage string) bool {
	isUnderMaintenance := slices.ContainsFunc(d.maintenance, func(window checks.Waived) bool { return ref.IsAboutNode(window.Node) })
	return d.hasWaiver(ref, vantage) || isUnderMaintenance || d.IsSkipped(ref.Check())
}

// hasWaiver reports whether the pass for waivers will accept a failure by its name.
func (d *diagnosis) hasWaiver(ref checks.FindingRef, vantage string) bool {
	failure := checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Vantage: vantage, Status: checks.Fail}
	return slices.ContainsFunc(d.waivers, func(waiver checks.Waiver) bool {
		return waiver.Matches(failure) && waiver.RefusalReason(failure, d.Started) == ""
	})
}
