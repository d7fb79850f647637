package diagnosis

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/graph"
	"carbonio-check/internal/diagnosis/incident"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/x/xslices"
)

// This file makes the fix of an incident cure what is folded under it. An entry shows only the fixes of its causes, but
// some consequences do not end with those: nginx stays stopped when configd runs again.

// completeFixes adds the steps for such consequences to the last fix that each incident shows.
func (d *diagnosis) completeFixes() {
	for _, draft := range d.drafts {
		// The fix of a transition is to check again. That of an unfinished installation says itself when to start what.
		if draft.head.IsWaived() || draft.head.IsInTransition() || draft.head.Check.ID == checks.SystemInstallationID {
			continue
		}

		causes := xslices.Filter(draft.findings, draft.showsFixOf)
		lasting := xslices.Filter(draft.findings, func(v *graph.Vertex) bool {
			return (needsOwnFix(v) || needsStart(v) || needsAmavisRestart(v) || needsPostfixReload(v)) && !draft.showsFixOf(v)
		})

		for _, node := range xslices.SortedUnique(xslices.Map(lasting, nodeOfVertex)) {
			isOnNode := func(v *graph.Vertex) bool { return nodeOfVertex(v) == node }
			localCauses := xslices.Filter(causes, isOnNode)

			last := causes[len(causes)-1]
			if len(localCauses) > 0 {
				last = localCauses[len(localCauses)-1]
			}
			last.Remedy = last.Remedy.Then(d.stepsAfterCauses(node, localCauses, xslices.Filter(lasting, isOnNode)))
		}
	}
}

func (i *draft) showsFixOf(v *graph.Vertex) bool {
	return v == i.head || !v.IsFolded && slices.Contains([]incident.Relation{incident.Similar, incident.Cause}, relationOf(v, i.head))
}

func needsOwnFix(v *graph.Vertex) bool        { return v.Marks.Has(mark.NeedsOwnFix) }
func needsStart(v *graph.Vertex) bool         { return v.Marks.Has(mark.NeedsStart) }
func needsAmavisRestart(v *graph.Vertex) bool { return v.Marks.Has(mark.NeedsAmavisRestart) }
func needsPostfixReload(v *graph.Vertex) bool { return v.Marks.Has(mark.NeedsPostfixReload) }
func nodeOfVertex(v *graph.Vertex) string     { return nodeOfUnits(v.Finding) }

// stepsAfterCauses returns what a node's consequences need beyond the fixes of its causes.
func (d *diagnosis) stepsAfterCauses(node string, causes, consequences []*graph.Vertex) checks.Remedy {
	system := d.Scope.Vantage(node).OS

	var stopped []*programs.Program
	for _, v := range xslices.Filter(consequences, needsStart) {
		program := programs.ByUnit(v.Units[0])
		if !slices.ContainsFunc(causes, func(cause *graph.Vertex) bool { return isStartedBy(cause, program, system) }) {
			stopped = append(stopped, program)
		}
	}

	var steps checks.Remedy
	for _, v := range xslices.Filter(consequences, needsOwnFix) {
		steps = steps.Then(v.Remedy)
	}
	if len(stopped) > 0 {
		steps = steps.Then(checks.Fixf("Then start the services that are down, unless they were stopped on purpose.").
			RunOn(node, "%s", apply.StartCommand(system, stopped)))
	}

	isOfPostfix := func(v *graph.Vertex) bool { return slices.Contains(v.Units, programs.Postfix.Unit) }
	startsPostfix := slices.ContainsFunc(slices.Concat(causes, xslices.Filter(consequences, needsStart)), isOfPostfix)
	if slices.ContainsFunc(consequences, needsAmavisRestart) && !startsPostfix {
		steps = steps.Then(checks.Fixf("Then restart amavis, whose open connections otherwise go on deferring mail.").
			RunOn(node, "%s", programs.Amavis.ReloadCommand(system)))
	}

	refreshesPostfix := func(cause *graph.Vertex) bool {
		return isOfPostfix(cause) || apply.ReloadsPostfix(cause.Remedy.ForVantage(cause.Vantage), node)
	}
	if slices.ContainsFunc(consequences, needsPostfixReload) && !slices.ContainsFunc(causes, refreshesPostfix) {
		steps = steps.Then(checks.Fixf("Then reload Postfix, which otherwise goes on refusing some mail.").RunOn(node, "%s", programs.Postfix.Reload))
	}
	return steps
}

// isStartedBy reports whether the fix of a cause starts a program.
func isStartedBy(cause *graph.Vertex, program *programs.Program, system checks.OS) bool {
	if cause.Check.ID == checks.ServicesUnitsID && program.IsRunByZmcontrol(system) {
		// The fix for one mail service is "zmcontrol start", which starts them all.
		return slices.ContainsFunc(cause.Units, func(unit string) bool { return programs.ByUnit(unit).IsMailService() })
	}
	return cause.Marks.Has(mark.FixStartsUnits) && slices.Contains(cause.Units, program.Unit)
}
