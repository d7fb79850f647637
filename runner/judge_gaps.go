package runner

// This file fills the gaps that judges leave, so that every selected check has a finding for every probing node.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/diagnosis/judged"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/outages"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/x/xslices"
)

// collectCheckFindings adds the judge's findings for one check. For each probing node without a finding, it adds one of
// status Skip or Unknown. It drops the findings of nodes to which the check does not apply.
func (c *findingCollector) collectCheckFindings(module *checks.Module, check *checks.Check, fromJudge []*checks.Finding) {
	exclusions := map[string]exclusion{}
	mayNeed := map[string]bool{}
	for _, vantage := range c.vantages {
		exclusions[vantage.Node] = c.exclusionOf(module, check, vantage)

		// Unless the check is named, a listed node that has tried a setting may never get the role that needs it.
		hasTriedSetting := triesSettingOfRole(check) && !c.run.Asked.IsNamed(check.ID) && soleserver.IsOneOfListed(c.run.Scope, vantage.Node)
		mayNeed[vantage.Node] = hasTriedSetting || vantage.mayNeed(check, c.run.Scope)
	}
	skipsEachTarget := isSkippedByTarget(check, c.run.Scope)

	hasFinding := map[string]bool{} // whether the check has a finding, by probing node
	platformPassed := true          // whether all findings about the whole platform are passes
	for _, finding := range fromJudge {
		if c.toolVersionPredatesCheck(finding.Vantage, check) {
			continue
		}

		// A group finding only summarises other findings, so it does not count as a node's result.
		if !finding.Sums {
			hasFinding[finding.Vantage] = true
			if finding.Vantage == "" && finding.Status != checks.Pass {
				platformPassed = false
			}
		}
		failsEveryRole := finding.Marks.Has(mark.FailsEveryRole)
		if mayNeed[finding.Vantage] && !failsEveryRole {
			*finding = soleserver.ForRoles(c.run.Scope, *finding, check.Components...)
		}
		if skipsEachTarget {
			*finding = check.Skip(checks.Inferred(finding.Vantage), finding.Target, "%s", scenarioSkipReason(check, c.run.Scope))
		}
		if exclusions[finding.Vantage].reason == "" || failsEveryRole {
			judged.FillNode(finding, c.isNode)
			c.findings = append(c.findings, withCheckDefaults(*finding))
		}
	}

	// Only the nodes in a partial stage have run an implied check.
	if slices.Contains(c.run.Asked.implied, check.ID) {
		return
	}

	// isCovered reports whether the node has a result. A platform-wide finding counts for every node, but a
	// platform-wide pass does not count for a node whose probes all failed.
	isCovered := func(node string) bool {
		if hasFinding[node] {
			return true
		}
		return hasFinding[""] && (!platformPassed || !c.allProbesFailed(module, check, node))
	}

	for _, vantage := range c.vantages {
		node := vantage.Node
		switch {
		case exclusions[node].reason != "":
			c.findings = append(c.findings, exclusions[node].finding(check, node))
		case !vantage.inTopology && hasFinding[node] && check.Wants != nil:
			// The control node records only its own subjects as selected, although it has checked a configured file too.
		case !c.run.checksSelectedOn(node).Has(check.ID):
			c.findings = append(c.findings, check.Unknown(checks.Unobserved(node), "", "the check was not selected on %s", node))
		case c.toolVersionPredatesCheck(node, check):
			c.findings = append(c.findings, c.dataNotCollectedFinding(check, node))
		case !isCovered(node):
			c.findings = append(c.findings, c.fallbackFinding(module, check, node))
		}
	}
}

// checksSelectedOn returns the checks that were selected on the node.
func (m MergedRun) checksSelectedOn(node string) Selection {
	if run, ok := m.nodes[node]; ok {
		return run.Asked
	}
	return m.Asked
}

// exclusionOf returns why the check does not apply to the given node. Some checks run only if the user gives a setting,
// such as a bucket. If such a check's probes ran on the node, the user must have given the setting there, so the check applies.
func (c *findingCollector) exclusionOf(module *checks.Module, check *checks.Check, vantage probingNode) exclusion {
	excluded := vantage.exclusionOf(module, check, c.run.checksSelectedOn(vantage.Node), c.run.Scope)
	if excluded.reason != "" && check.Wants != nil && len(c.observationsFor(module, check, vantage.Node)) > 0 {
		return exclusion{}
	}
	return excluded
}

// toolVersionPredatesCheck reports whether the node ran a version of carbonio-check that does not collect the check's
// data.
func (c *findingCollector) toolVersionPredatesCheck(node string, check *checks.Check) bool {
	return check.Since != "" && c.run.nodes[node].Run.isOlderThan(check.Since)
}

// observationsFor returns the node's observations from the check's required probes, including failed ones.
func (c *findingCollector) observationsFor(
	module *checks.Module, check *checks.Check, node string,
) []*checks.Observation {
	observations := c.observationsByOrigin[moduleAndNode{module.Name, node}]
	return xslices.Filter(observations, func(observation *checks.Observation) bool {
		kind := probeKindOf(observation)
		return slices.ContainsFunc(check.Probes, func(probe checks.AnyProbe) bool {
			return probe.Name() == kind && probe.Needed()
		})
	})
}

// allProbesFailed reports whether the check's probes ran on the node, and none of them returned any data.
func (c *findingCollector) allProbesFailed(module *checks.Module, check *checks.Check, node string) bool {
	observations := c.observationsFor(module, check, node)
	hasData := func(observation *checks.Observation) bool { return len(observation.Data) > 0 }
	return len(observations) > 0 && !slices.ContainsFunc(observations, hasData)
}

// allProbesPlanned reports whether the node's plan has every required probe of the check, even without targets.
func (c *findingCollector) allProbesPlanned(module *checks.Module, check *checks.Check, node string) bool {
	return xslices.All(check.Probes, func(probe checks.AnyProbe) bool {
		_, isPlanned := c.run.nodes[node].Planned[qualifiedProbeKind(module.Name, probe.Name())]
		return isPlanned || !probe.Needed()
	})
}

// fallbackFinding returns the finding for a check and node for which the judge returned none. The status is Unknown,
// with the probe error if there is one. The status is Skip only if there was nothing to probe.
func (c *findingCollector) fallbackFinding(module *checks.Module, check *checks.Check, node string) checks.Finding {
	if judged.IsDerived(check) {
		return c.emptyDerivedCheckFinding(check, node)
	}

	basis := checks.Unobserved(node)
	observations := c.observationsFor(module, check, node)
	for _, observation := range observations {
		if observation.Unseen == nil {
			continue
		}
		if observation.Unseen.Code == checks.CodeNotInEdition {
			return check.Skip(basis, "", "%s", observation.Unseen)
		}
		if observation.Unseen.Code == confine.CodeLeftOut {
			return outages.LeaveToFullRun(check.UnknownFromProbe(basis, ""))
		}
		return check.CouldNotCheck(basis, "", "%s", observation.Unseen).WithAnswerSample(observation.Unseen.Sample)
	}

	switch {
	case len(observations) > 0 && !c.allProbesPlanned(module, check, node):
		return c.dataNotCollectedFinding(check, node)
	case len(observations) > 0:
		// A judge must explain every target that it leaves out, with a finding of status Skip.
		finding := check.Unknown(basis, "", "%s", checks.DefectMessage("%s ran but returned no result", check.ID))
		finding.Defect = true
		return finding
	case check.Wants != nil && check.Wants.Given(c.run.Scope) && len(check.Components) == 0:
		return check.Skip(basis, "", "the configuration names nothing to check on this node")
	case check.Wants != nil:
		return notConfigured(check.Wants).finding(check, node)
	case c.allProbesPlanned(module, check, node):
		// If all nodes are known, a probe has no targets only because the platform lacks what it examines.
		return exclusion{reason: "nothing to check", isForOthers: c.run.Scope.Topology.IsMembershipKnown()}.finding(check, node)
	}
	return c.dataNotCollectedFinding(check, node)
}

// dataNotCollectedFinding returns the finding for a check whose data the node did not collect.
// The message names the node's version of carbonio-check, because an old version is the usual reason.
func (c *findingCollector) dataNotCollectedFinding(check *checks.Check, node string) checks.Finding {
	run := c.run.nodes[node].Run
	switch {
	case run.Tool == "":
		return check.Unknown(checks.Unobserved(node), "", "the check did not run")
	case check.Since == "" && run.keepsItsVerdicts():
		return check.Skip(checks.Unobserved(node), "", "the node was observed with carbonio-check %s, which does not have this check", run.Tool)
	}
	return check.Unknown(checks.Unobserved(node), "", "carbonio-check %s did not run this check", run.Tool)
}

// emptyDerivedCheckFinding returns a substitute finding for a check that is derived from other checks and produced no
// finding. The status is Unknown if the node has an unknown finding for any check that describes a cluster, such as
// Kafka. Otherwise the status is Skip.
func (c *findingCollector) emptyDerivedCheckFinding(check *checks.Check, node string) checks.Finding {
	for _, finding := range c.findings {
		if finding.Check.Clusters && finding.Vantage == node && finding.Status == checks.Unknown {
			return check.Unknown(checks.Unobserved(node), "", "could not check any cluster")
		}
	}
	return check.Skip(checks.Unobserved(node), "", "nothing to check")
}
