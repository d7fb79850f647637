// Package causes has the one rule for whether a problem A may explain a finding B:
//
//  1. B or its check names A, by A's check and target, an alias or a fault; see [NamedBy].
//  2. A holds for the node that has found B. That is so if the same node has found A, if A is about the whole platform, or
//     if a node has found A on itself.
//
// [Index.Causes] applies the rule. [Index.Explanations] keeps those causes that can stand for B in the verdict.
// [Index.CausesFromAnyNode] and [Index.HeadingWarnings] leave out its second part.
package causes

import (
	"iter"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xslices"
)

// NamedBy returns the names of the possible causes that a finding's judge and its check have declared.
func NamedBy(finding *checks.Finding) []checks.FindingRef {
	names := finding.Needs
	for _, check := range finding.Check.Needs {
		names = append(slices.Clip(names), check.Ref(finding.Target))
	}
	return names
}

// IsNamedBy reports whether a finding has one of the names among its possible causes, whether or not that has failed.
func IsNamedBy(finding *checks.Finding, names ...checks.FindingRef) bool {
	return slices.ContainsFunc(NamedBy(finding), func(name checks.FindingRef) bool { return slices.Contains(names, name) })
}

// Any is the filter that lets every cause count.
func Any[P any](P) bool { return true }

// Causes yields the problems that may explain the effect, in the order in which it names them. They have one of the
// statuses, and counts returns true for them.
func (x *Index[P]) Causes(effect P, counts func(P) bool, statuses ...checks.Status) iter.Seq[P] {
	return x.CausesAmong(NamedBy(x.findingOf(effect)), effect, counts, statuses...)
}

// CausesAmong is like [Index.Causes], as if the effect had declared the given names.
func (x *Index[P]) CausesAmong(names []checks.FindingRef, effect P, counts func(P) bool, statuses ...checks.Status) iter.Seq[P] {
	return func(yield func(P) bool) {
		finding := x.findingOf(effect)
		for _, name := range names {
			named := x.Find(name, statuses...)

			// A finding that was merged from many nodes is explained only if at least as many nodes have found the cause.
			isWidespread := finding.Vantage == "" && (finding.Nodes == 0 || len(xslices.Filter(named, counts)) >= finding.Nodes)

			for _, cause := range named {
				holds := isWidespread || holdsFor(x.findingOf(cause), name, finding.Vantage)
				if cause != effect && holds && counts(cause) && !yield(cause) {
					return
				}
			}
		}
	}
}

// holdsFor reports whether a problem, which was found by the given name, can explain what a probing node has found.
func holdsFor(problem *checks.Finding, name checks.FindingRef, vantage string) bool {
	if problem.Vantage == vantage || problem.Vantage == "" {
		return true
	}

	// Only a node can see that its ZooKeeper hangs, but every node sees that the Kafka broker there is down.
	if name != fault.RefOf(problem) {
		return name.IsAboutNode(problem.Vantage)
	}
	return fault.IsAboutNode(problem, problem.Vantage)
}

// CausesFromAnyNode is like [Index.Causes], but does not care which node has found a cause. It is for what is the same
// from everywhere, such as a password that LDAP rejects. It must not decide that one finding stands for another.
func (x *Index[P]) CausesFromAnyNode(effect P, statuses ...checks.Status) []P {
	var causes []P
	for _, name := range NamedBy(x.findingOf(effect)) {
		causes = append(causes, x.Find(name, statuses...)...)
	}
	return slices.DeleteFunc(causes, func(cause P) bool { return cause == effect })
}

// HeadingWarnings returns the warnings that may head the entry of the effect; see [mark.HeadsItsEffects].
//
// Whoever names a ping means that the node is down, which a few lost pings do not show. They head only what names
// [fault.BadLink].
func (x *Index[P]) HeadingWarnings(effect P) []P {
	var warnings []P
	for _, name := range NamedBy(x.findingOf(effect)) {
		if name.Check() != checks.NetworkPingID {
			warnings = append(warnings, x.Find(name, checks.Warn)...)
		}
	}
	return slices.DeleteFunc(warnings, func(warning P) bool {
		return warning == effect || !x.findingOf(warning).Marks.Has(mark.HeadsItsEffects)
	})
}

// Explanations yields the causes of the effect that are failures, or units that are starting or stopping, if counts returns
// true for them. A failure that is only a guess explains no certain one. Last come the failures that a warning
// passes on; see [PassesOn].
func (x *Index[P]) Explanations(effect P, counts func(P) bool) iter.Seq[P] {
	explains := func(cause P) bool {
		finding := x.findingOf(cause)
		isGuessed := finding.Marks.Guess() != nil && x.findingOf(effect).Status != checks.Fail
		return cause != effect && (finding.Status == checks.Fail || finding.Marks.Has(mark.InTransition) || isGuessed) && counts(cause)
	}
	passesOn := func(warning P) bool { return PassesOn(x.findingOf(warning)) }

	return func(yield func(P) bool) {
		for cause := range x.Causes(effect, explains, checks.Fail, checks.Unknown) {
			if !yield(cause) {
				return
			}
		}

		for warning := range x.Causes(effect, passesOn, checks.Warn) {
			for cause := range x.Causes(warning, explains, checks.Fail) {
				if !yield(cause) {
					return
				}
			}
		}
	}
}

// PassesOn reports whether the finding is a warning whose failing causes also explain the problems that name it. The warning
// itself explains nothing, so its waiver covers none of them.
//
// Whoever names a finding means its failure, and a lost ping is no reason for a refused login. So the warning's judge must
// have seen that its target does not work.
func PassesOn(finding *checks.Finding) bool {
	return finding.Status == checks.Warn && finding.Marks.Has(mark.OutOfService)
}
