package runner

// This file judges what a confined host has refused; see the package confine.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/confine"
)

// skipLeftOut turns each finding that a refusal has left undecided into a skip. That includes the warnings of a check
// that lacks a required probe, because the missing data may show them to be failures.
func (c *findingCollector) skipLeftOut(module *checks.Module, findings []checks.Finding) {
	type probeOnNode struct{ kind, vantage string }
	isLeftOut := map[probeOnNode]bool{}
	for _, observation := range c.observationsBySubject[module.Name] {
		if observation.Unseen != nil && observation.Unseen.Code == confine.CodeLeftOut {
			isLeftOut[probeOnNode{observation.Kind, observation.Vantage}] = true
		}
	}

	lacksProbe := func(finding checks.Finding) bool {
		return finding.Check != nil && slices.ContainsFunc(finding.Check.Probes, func(probe checks.AnyProbe) bool {
			return probe.Needed() && isLeftOut[probeOnNode{probe.Name(), finding.Vantage}]
		})
	}

	for i, finding := range findings {
		isUnknown := finding.Status == checks.Unknown && finding.ErrorCode == confine.CodeLeftOut
		if isUnknown || finding.Status == checks.Warn && lacksProbe(finding) {
			findings[i] = asLeftOut(finding)
		}
	}
}

// asLeftOut returns the skip that stands for a finding. It keeps what a full run has found there from counting as fixed.
// Of the finding's effects, only the successes remain.
func asLeftOut(finding checks.Finding) checks.Finding {
	skip := finding.Check.Skip(checks.Unobserved(finding.Vantage), finding.Target, "%s", confine.ErrLeftOut)
	skip.Marks.Add(mark.SawNothing)

	for _, effect := range finding.Effects {
		if effect.State == userservice.Works {
			skip = skip.Shows(effect)
		}
	}
	return skip
}
