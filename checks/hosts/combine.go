package hosts

// This file gives each node one fix for its /etc/hosts. That fix becomes the remedy of every finding that it mends, so
// that each finding is complete by itself, and a report can show it once.

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A nodeFix is the planned fix of one node's file.
type nodeFix struct {
	observed nodeHostsFile
	// wanted is the file after the fix.
	wanted  nodeHostsFile
	draft   draft
	changes []change
	// leaseAdvice is the sentence about addresses from DHCP, and persistence the steps that keep the file over a reboot.
	leaseAdvice, persistence checks.Remedy
}

// combineRemedies implements [checks.Module.CombineRemedies].
func combineRemedies(scope checks.Scope, observations checks.Observations, findings []checks.Finding) {
	requests := collectRequests(findings)
	if len(requests) == 0 {
		return
	}

	fleet := collectHostsFiles(scope, observations, scope.NewTally())
	fixes := fleet.planFixes(observations, requests)

	for i := range findings {
		finding := &findings[i]
		if !isOpenProblem(finding) || finding.Cause != nil {
			continue
		}

		ref := fault.RefOf(finding)
		switch planned := fixes[finding.Vantage]; {
		case finding.Check == crossNodeAgreementCheck:
			finding.Remedy = fleet.settleDispute(ref, fixes).Or(finding.Remedy)
		case planned.mends(ref) && finding.Sums:
			finding.Remedy = planned.remedy(ref.Check()).Then(planned.adviceOnMissingNodes(requests[finding.Vantage]))
		case planned.mends(ref):
			finding.Remedy = planned.remedy(ref.Check())
		}
	}
}

// isOpenProblem reports whether a finding is a problem with the lines of /etc/hosts that nobody has accepted. It may be
// the consequence of another one.
func isOpenProblem(finding *checks.Finding) bool {
	status := finding.Status
	if finding.Original != nil {
		status = finding.Original.Status
	}
	return (status == checks.Fail || status == checks.Warn) && finding.Waived == nil && isAboutLines(finding.Check.ID)
}

func isAboutLines(checkID string) bool {
	return slices.ContainsFunc(allChecks, func(check *checks.Check) bool {
		return check.ID == checkID && slices.Equal(check.Probes, fileAndIdentityProbes)
	})
}

// collectRequests returns the problems to fix, by the node that found them. Those of the whole platform are under "".
// A problem whose root cause lies outside the file is not among them, because that cause may change what is right.
func collectRequests(findings []checks.Finding) map[string]map[checks.FindingRef]request {
	requests := map[string]map[checks.FindingRef]request{}
	for i := range findings {
		finding := &findings[i]
		if !isOpenProblem(finding) || finding.Sums || finding.Cause != nil && !isAboutLines(finding.Cause.Check()) {
			continue
		}

		ref := fault.RefOf(finding)
		next := request{shownAs: ref, group: finding.Whole}
		if finding.Cause != nil {
			next.shownAs = *finding.Cause
		}

		if requests[finding.Vantage] == nil {
			requests[finding.Vantage] = map[checks.FindingRef]request{}
		}
		requests[finding.Vantage][ref] = next
	}

	// A file that lacks very many nodes gets advice for them, and still the fix of its other problems.
	const maxRequests = 100
	for _, ofNode := range requests {
		if len(ofNode) > maxRequests {
			maps.DeleteFunc(ofNode, func(_ checks.FindingRef, r request) bool { return r.group != checks.FindingRef{} })
		}
	}
	return requests
}

// planFixes returns the fix of each node that has one.
func (fleet allHostsFiles) planFixes(
	observations checks.Observations, requests map[string]map[checks.FindingRef]request,
) map[string]*nodeFix {
	fixes := map[string]*nodeFix{}
	for _, file := range fleet.files {
		ofFile := map[checks.FindingRef]request{}
		maps.Copy(ofFile, requests[file.Vantage])
		maps.Copy(ofFile, requests[""])

		// The node could not compare its file with a text from which a secret was removed.
		if len(ofFile) == 0 || file.needsConversion() || strings.Contains(file.Text, platform.RedactionMarker) {
			continue
		}

		if planned, verdict := planFix(file, ofFile); len(planned.changes) > 0 {
			changes := planned.independentChanges()
			fixes[file.Vantage] = &nodeFix{
				observed:    file,
				wanted:      verdict.file,
				draft:       planned,
				changes:     changes,
				leaseAdvice: fleet.leaseAdvice(addressesOf(changes)),
			}
		}
	}

	// Where hosts.managed passes, the file is rewritten with lines that were right until now. Otherwise that check has
	// these steps itself.
	for result := range bootRewriteProbe.Results(observations) {
		if planned := fixes[result.Vantage]; planned != nil && fleet.judgeRewriteAtBoot(result).Status == checks.Pass {
			rewriter, _ := result.Data()
			planned.persistence = rewriter.stopRewritingRemedy()
		}
	}
	return fixes
}

func addressesOf(changes []change) []checks.NodeAddress {
	var addresses []checks.NodeAddress
	for _, c := range changes {
		addresses = append(addresses, c.addresses...)
	}
	return addresses
}

// mends reports whether the fix, which may be nil, has a change for a finding.
func (n *nodeFix) mends(ref checks.FindingRef) bool {
	return n != nil && slices.ContainsFunc(n.changes, func(c change) bool { return slices.Contains(c.neededBy, ref) })
}

// settleDispute returns the remedy for a node on whose address the files disagree: the fix of each file that is wrong,
// or else its advice.
func (fleet allHostsFiles) settleDispute(ref checks.FindingRef, fixes map[string]*nodeFix) checks.Remedy {
	var remedy checks.Remedy
	for _, file := range fleet.files {
		if planned := fixes[file.Vantage]; planned.mends(ref) {
			remedy = append(remedy, forNode(planned.remedy(ref.Check()), file.Vantage)...)
		} else {
			remedy = append(remedy, file.adviseOnDisputedAddress(file.scope.Node(ref.Target()))...)
		}
	}
	return remedy
}

// adviceOnMissingNodes returns the advice for the requested nodes that are still missing after the fix.
func (n *nodeFix) adviceOnMissingNodes(requests map[checks.FindingRef]request) checks.Remedy {
	missing := xslices.Filter(n.wanted.scope.Topology.Nodes, func(node platform.Node) bool {
		return requests[nodeEntriesCheck.Ref(node.Name)].group != checks.FindingRef{} && n.wanted.lacksNode(node)
	})
	return n.wanted.unlessRisky(n.wanted.addNodes(missing...)).advice
}

// remedy returns the fix as the remedy for a finding of the check. Its command makes all changes. Its tasks make only
// those that the check needs, so that they can have its tag.
func (n *nodeFix) remedy(checkID string) checks.Remedy {
	action := rewriteHosts{nodeFix: n, checkID: checkID}
	remedy := checks.Remedy{{Advice: n.describe()}}.Automate(action)
	remedy[0].Repeatable = remedy[0].Run != "" && xslices.All(n.changes, n.canBeTask)

	fix.RedirectTasks(remedy, hostsPath, n.observed.LinkTarget)
	return remedy.Then(n.persistence)
}

// describe returns the text that shows a person what the fix does.
func (n *nodeFix) describe() string {
	lines := []string{"Change the following lines in /etc/hosts."}
	if n.draft.renamesMachine() {
		lines = []string{"Set the hostname to " + n.observed.Vantage + ", and change the following lines in /etc/hosts."}
	}

	for _, edit := range n.edits() {
		lines = append(lines, fixtext.EditLines(edit)...)
	}
	lines = append(lines, "Comments and all other lines in /etc/hosts remain unchanged.")

	for _, address := range addressesOf(n.changes) {
		if !n.isConfirmed(address) && !n.observed.isSelfNamed(address.Node) {
			lines = append(lines, "No independent source confirms that "+address.Address.String()+" is the address of "+
				address.Node+", so verify it first.")
			break
		}
	}
	for _, step := range n.leaseAdvice {
		lines = append(lines, step.Advice)
	}
	return strings.Join(lines, "\n")
}
