package fixguard

// This file keeps fixes away from what is not ours to change: a machine that has another use, and a file that another
// tool manages. It decides by facts and not by findings, so neither a selection nor a waiver changes its answer.
// A waiver accepts a result; it does not say that the machine may be renamed.

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/managed"
)

// An ownership tells which machines and files a fix may change.
type ownership struct {
	scope checks.Scope
	facts checks.Facts
}

// An objection explains why a change is not offered.
type objection struct {
	// reason is a clause for the playbook, and advice the sentences that take the place of the commands.
	reason, advice string
}

// isOutsideCarbonioGroups reports whether the inventory lists the node, but gives it no component.
func (o ownership) isOutsideCarbonioGroups(node string) bool {
	listed, isListed := o.scope.Topology.Node(node)
	return o.scope.Topology.Inventory != nil && isListed && len(listed.Components) == 0
}

// objectToMachine returns the objection to any change of the node. endsOtherUse is set for the fix that frees the machine.
func (o ownership) objectToMachine(node string, endsOtherUse bool) (objection, bool) {
	state := o.facts.About(node).OtherUse
	switch {
	case o.isOutsideCarbonioGroups(node):
		state = "it is in no Carbonio group"
	case state == "", endsOtherUse:
		return objection{}, false
	}

	return objection{
		reason: fmt.Sprintf("no fix may change %s while %s", node, state),
		advice: fmt.Sprintf("Leave %s as it is while %s. The following applies only to a machine that is free for Carbonio.",
			node, state),
	}, true
}

// objectToFiles returns the objection to a step that writes a managed file.
func (o ownership) objectToFiles(node string, step checks.Step) (objection, bool) {
	for _, file := range step.Writes() {
		tool := o.facts.About(node).ManagedFiles[file]
		if tool == "" {
			continue
		}

		place := tool
		if tool == managed.UnknownTool {
			place = "that tool"
		}
		reason := fmt.Sprintf("%s is managed by %s", file, tool)
		advice := fmt.Sprintf("According to its comments, %s, which would undo an edit. Make the following change in %s.",
			reason, place)
		return objection{reason, advice}, true
	}
	return objection{}, false
}

// ForgetAddressesOfUsedMachines keeps the other nodes of an inventory from getting the address of a machine that has
// another use. The name may move to a new machine, as in a migration, and their hosts files would still lead to the old one.
func ForgetAddressesOfUsedMachines(scope checks.Scope, facts checks.Facts, identities map[string]checks.Identity) {
	if scope.Topology.InventoryOrList() == nil {
		return
	}

	o := ownership{scope, facts}
	for node, identity := range identities {
		if o.facts.About(node).OtherUse != "" && !o.isOutsideCarbonioGroups(node) && len(identities) > 1 {
			identity.Address, identity.IsConfirmed = netip.Addr{}, false
			identities[node] = identity
		}
	}
}

// withholdForeignChanges turns the changes to machines and files that are not ours into advice, in place.
func (o ownership) withholdForeignChanges(suite checks.Suite, findings []checks.Finding) {
	for i := range findings {
		if finding := &findings[i]; len(finding.Remedy) > 0 {
			finding.Remedy = withAdviceInstead(finding, o.findObjections(suite, finding))
		}
	}
}

// findObjections returns, by node, the first objection to a change in the finding's remedy.
func (o ownership) findObjections(suite checks.Suite, finding *checks.Finding) map[string]objection {
	endsOtherUse := finding.Marks.Has(mark.EndsOtherUse)

	objections := map[string]objection{}
	for _, step := range finding.Remedy {
		node := nodeOfStep(step, finding.Vantage)
		if _, isKnown := objections[node]; isKnown || node == "" || !isChange(step) {
			continue
		}

		// The inventory may list Ansible's control node too, and the fixes for that role belong there.
		if step.Here && suite.Module(finding.Check).RunsAnywhere {
			continue
		}

		if found, isFound := o.objectToMachine(node, endsOtherUse); isFound {
			objections[node] = found
		} else if found, isFound := o.objectToFiles(node, step); isFound {
			objections[node] = found
		}
	}
	return objections
}

// nodeOfStep returns the node that a step is for, or "" if it is for any machine.
func nodeOfStep(step checks.Step, vantage string) string {
	if step.Here {
		return cmp.Or(step.Node, vantage)
	}
	return step.Node
}

// isChange reports whether a step may change its node. Only a command that is marked as repeatable, writes no file and
// has no task is known to just look.
func isChange(step checks.Step) bool {
	return step.Automation != nil || len(step.Writes()) > 0 || step.Run != "" && !step.Repeatable
}

// withAdviceInstead returns the finding's remedy with one piece of advice for each node that has an objection. It
// replaces the node's steps from the first change on, because they depend on each other, and keeps their sentences.
func withAdviceInstead(finding *checks.Finding, objections map[string]objection) checks.Remedy {
	if len(objections) == 0 {
		return finding.Remedy
	}

	var remedy checks.Remedy
	adviceIndexes := map[string]int{}
	for _, step := range finding.Remedy {
		node := nodeOfStep(step, finding.Vantage)
		objected, isObjected := objections[node]
		index, hasAdvice := adviceIndexes[node]
		if !isObjected || !hasAdvice && !isChange(step) {
			remedy = append(remedy, step)
			continue
		}

		if !hasAdvice {
			index = len(remedy)
			adviceIndexes[node] = index
			remedy = append(remedy, checks.Step{
				Node:       step.Node,
				Here:       step.Here,
				Advice:     objected.advice,
				Automation: &checks.Automation{Withheld: objected.reason},
			})
		}
		if sentence := cmp.Or(step.Summary, step.Advice); !strings.Contains(remedy[index].Advice, sentence) {
			remedy[index].Advice += "\n" + sentence
		}
	}
	return remedy
}
