package diagnosis

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/availability"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
)

// This file decides what the waivers keep out of the verdict.
//
// The rule: a waiver covers the findings that it names, up to its status, and the symptoms whose causes are all covered.
// It covers an outage, harm to users, or the cause of either, only if it has a target. It never names the outage of a
// cluster or of another node.

// hasOwnWaiver reports whether a waiver covers the finding, as opposed to a maintenance window.
func hasOwnWaiver(v *graph.Vertex) bool { return v.IsWaived() && v.Waived.Node == "" }

func isHarmful(finding *checks.Finding) bool {
	return finding.Stopped || availability.HarmsUsers(finding)
}

// findHarmful returns the problems that only a waiver with a target can cover: the harmful ones that have no such waiver,
// with their causes and groups. A waiver for a whole check is written for some harmless case, and must not hide the outage
// that the same check finds later.
func (d *diagnosis) findHarmful(problems []*graph.Vertex) map[*graph.Vertex]bool {
	found := map[*graph.Vertex]bool{}

	var add func(*graph.Vertex)
	add = func(v *graph.Vertex) {
		if found[v] {
			return
		}
		found[v] = true

		if waived, _ := d.findWaiver(v.Finding, true); waived == nil {
			groups := xslices.Filter(d.graph.Find(v.Whole, checks.Fail), func(named *graph.Vertex) bool { return named.Sums })
			for _, cause := range slices.AppendSeq(groups, d.graph.Explanations(v, causes.Any)) {
				add(cause)
			}
		}
	}

	for _, v := range problems {
		if len(d.waivers) > 0 && isHarmful(v.Finding) {
			add(v)
		}
	}
	return found
}

// applyWaivers marks the findings that a waiver or a maintenance window names. A waiver may match a finding and still
// not cover it, for example because the waiver has expired. That reason is then appended to the finding's message.
func (d *diagnosis) applyWaivers() {
	problems := d.listed()
	needsTarget := d.findHarmful(problems)

	refusals := map[*graph.Vertex]string{}
	for _, v := range problems {
		if waived, refusal := d.findWaiver(v.Finding, needsTarget[v]); waived != nil {
			v.Waived = waived
		} else if refusal != "" {
			refusals[v] = refusal
		}
	}
	d.applyMaintenance(problems)

	for v, refusal := range refusals {
		if !v.IsWaived() {
			v.Message = checks.Textf("%s%s", v.Message, " ("+refusal+")")
		}
	}

	for _, waiver := range d.waivers {
		isMatched := slices.ContainsFunc(problems, func(v *graph.Vertex) bool { return waiver.Matches(*v.Finding) })
		if warning, isStale := d.staleWaiverWarning(waiver, isMatched); isStale {
			d.waiverWarnings = append(d.waiverWarnings, warning)
		}
	}
}

// findWaiver returns what covers the finding, or else why a matching waiver does not.
func (d *diagnosis) findWaiver(finding *checks.Finding, needsTarget bool) (waived *checks.Waived, refusal string) {
	for _, waiver := range d.waivers {
		if !waiver.Matches(*finding) {
			continue
		}

		if reason := d.explainRefusal(waiver, finding, needsTarget); reason != "" {
			refusal = reason
		} else {
			waived = &checks.Waived{Until: waiver.Until, Reason: waiver.Reason}
		}
	}
	return waived, refusal
}

// explainRefusal returns why a waiver does not cover a finding that it matches, or "" if it does.
func (d *diagnosis) explainRefusal(waiver checks.Waiver, finding *checks.Finding, needsTarget bool) string {
	switch {
	case !d.Started.Before(waiver.Until.End()):
		return "its waiver expired on " + waiver.Until.String()
	case finding.Stopped && !finding.Waivable && (d.isOfCluster(finding) || !d.stopsOnlyItsNode(finding)):
		return "a waiver does not cover this outage"
	case slices.Index(checks.Statuses, finding.Status) > slices.Index(checks.Statuses, waiver.Accept):
		return "its waiver accepts no status worse than " + string(waiver.Accept)
	case needsTarget && !waiver.HasTarget():
		return "a waiver covers this only with its target, " + cmp.Or(finding.Target, finding.Vantage)
	}
	return ""
}

func (d *diagnosis) isOfCluster(finding *checks.Finding) bool {
	module := d.moduleOf(finding.Check)
	return module == nil || module.Name == checkid.Replica ||
		slices.ContainsFunc(module.Checks, func(check *checks.Check) bool { return check.Clusters })
}

// stopsOnlyItsNode reports whether neither a cluster of several nodes nor another node has a part in an outage.
func (d *diagnosis) stopsOnlyItsNode(finding *checks.Finding) bool {
	return d.hasOneServer() || !d.isOfCluster(finding) && finding.Vantage != "" && fault.IsAboutNode(finding, finding.Vantage)
}

func (d *diagnosis) hasOneServer() bool {
	return len(d.Scope.Topology.Nodes) == 1 && d.Scope.IsSingleServer()
}

// isSymptom reports whether a problem only shows what a fault does to users. The outage of a node's own service does,
// whichever check has found it.
func (d *diagnosis) isSymptom(v *graph.Vertex) bool {
	return v.IsSymptom || v.Stopped && !v.Waivable && d.stopsOnlyItsNode(v.Finding)
}

// waiveSymptoms waives each symptom whose failing causes are all waived. Whoever has accepted that nginx is stopped has
// accepted that webmail does not respond, and that nginx's ports are closed.
//
// Whatever fails because a unit is down is a symptom too. Other causes are too weak for that: a ping that is
// waived because a firewall drops it must not hide a closed port.
func (d *diagnosis) waiveSymptoms() {
	problems := d.listed()
	if !slices.ContainsFunc(problems, (*graph.Vertex).IsWaived) {
		return
	}

	followsFromStop := map[*graph.Vertex]bool{}
	showsStop := func(v *graph.Vertex) bool {
		return followsFromStop[v] || hasOwnWaiver(v) && v.Check.ID == checks.ServicesUnitsID
	}

	// A symptom can be the cause of another one.
	for isWaiving := true; isWaiving; {
		isWaiving = false
		for _, v := range slices.DeleteFunc(slices.Clone(problems), (*graph.Vertex).IsWaived) {
			// The window of another node never covers an outage.
			covers := func(cause *graph.Vertex) bool { return hasOwnWaiver(cause) || cause.IsWaived() && v.IsSymptom }
			failures := slices.Collect(d.graph.Explanations(v, causes.Any))
			if len(failures) == 0 || !xslices.All(failures, covers) {
				continue
			}

			followsFromStop[v] = slices.ContainsFunc(failures, showsStop)
			if d.isSymptom(v) || followsFromStop[v] && canBeConsequence(v.Finding) && (!v.Stopped || v.Waivable) {
				v.Waived = failures[0].Waived
				// Any other outage may break no service, so it stays visible as an accepted one.
				v.Stopped = v.Stopped && !v.IsSymptom && !v.Waivable
				isWaiving = true
			}
		}
	}
}

// IsIgnored completes the [redundancy.Visibility] of a run.
func (d *diagnosis) IsIgnored(ref checks.FindingRef, vantage string) bool {
	return d.isIgnored(&checks.Finding{Check: &checks.Check{ID: ref.Check()}, Target: ref.Target(), Vantage: vantage, Status: checks.Fail})
}

// isIgnored reports whether a failure will not count, because it is waived, under maintenance or skipped.
func (d *diagnosis) isIgnored(failure *checks.Finding) bool {
	isAboutNode := func(window checks.Waived) bool { return fault.RefOf(failure).IsAboutNode(window.Node) }
	return d.hasWaiver(failure) || slices.ContainsFunc(d.maintenance, isAboutNode) || d.IsSkipped(failure.Check.ID)
}

// hasWaiver reports whether the pass for waivers will accept a finding by its name.
func (d *diagnosis) hasWaiver(finding *checks.Finding) bool {
	waived, _ := d.findWaiver(finding, isHarmful(finding))
	return waived != nil
}
