package hosts

// This file computes the wanted /etc/hosts of one node.
//
// A correction is right for the file that its check saw, but not always beside another: two checks may add the same
// line. So the corrections are made on a draft, one check at a time, and the draft is judged again after each. A
// correction is kept only if its problem is gone and no other has appeared or grown. Otherwise it stays advice.

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	// maxChangedLines limits one node's fix. The playbook's work grows with the square of the nodes.
	maxChangedLines = 150
	// maxAttempts limits how often the planner starts on a set of problems, so that its cost is linear in the file's size.
	maxAttempts = 40
	// maxRounds limits the corrections in one attempt. A problem may hide another one with the same check and target.
	maxRounds = 4
)

// A request asks for a problem to be fixed.
type request struct {
	// shownAs is the finding that a report shows: the problem itself, or its root cause.
	shownAs checks.FindingRef
	// group is the summary that the problem belongs to, if any.
	group checks.FindingRef
}

// neededBy returns the findings whose remedy the fix becomes.
func (r request) neededBy() []checks.FindingRef {
	if r.group == (checks.FindingRef{}) {
		return []checks.FindingRef{r.shownAs}
	}
	return []checks.FindingRef{r.shownAs, r.group}
}

// A planner makes corrections on the draft of one node's file.
type planner struct {
	observed nodeHostsFile
	requests map[checks.FindingRef]request

	draft    draft
	verdict  draftVerdict
	attempts int
}

// A draftVerdict is the result of judging a draft.
type draftVerdict struct {
	// file is the draft as the checks saw it. It has the corrections.
	file nodeHostsFile
	// problems has the status of each finding that is neither a pass nor a skip.
	problems map[checks.FindingRef]checks.Status
}

func (v draftVerdict) has(ref checks.FindingRef) bool { return v.problems[ref] != "" }

// planFix returns the draft in which as many of the requested problems as possible are fixed, and its verdict.
func planFix(file nodeHostsFile, requests map[checks.FindingRef]request) (draft, draftVerdict) {
	p := planner{observed: file, requests: requests, draft: newDraft(file.Text)}
	p.verdict = p.judge(p.draft)

	// A problem that another one blocks gets its turn in the next pass.
	for changesBefore := -1; changesBefore < len(p.draft.changes); {
		changesBefore = len(p.draft.changes)
		for _, check := range allChecks {
			p.fix(p.correctableProblems(check))
		}
	}
	return p.draft, p.verdict
}

// correctableProblems returns the requested problems of a check that have edits, and whose root cause is gone.
func (p *planner) correctableProblems(check *checks.Check) []checks.FindingRef {
	refs := xslices.Filter(slices.Collect(maps.Keys(p.verdict.file.corrections)), func(ref checks.FindingRef) bool {
		request, isRequested := p.requests[ref]
		isBlocked := request.shownAs != ref && p.verdict.has(request.shownAs)
		return ref.Check() == check.ID && isRequested && !isBlocked && len(p.verdict.file.corrections[ref].edits) > 0
	})

	slices.SortFunc(refs, func(a, b checks.FindingRef) int { return strings.Compare(a.Target(), b.Target()) })
	return refs
}

// fix corrects the problems all at once. If that fails, it tries each half, so that one of them does not stop the others.
func (p *planner) fix(refs []checks.FindingRef) {
	refs = xslices.Filter(refs, p.verdict.has)
	if len(refs) == 0 || p.attempts == maxAttempts {
		return
	}

	p.attempts++
	if !p.attempt(refs) && len(refs) > 1 {
		p.fix(refs[:len(refs)/2])
		p.fix(refs[len(refs)/2:])
	}
}

// attempt corrects the problems on a copy of the draft. It keeps the copy, and returns true, if they are gone and nothing
// has got worse.
func (p *planner) attempt(refs []checks.FindingRef) bool {
	trial, verdict := p.draft.clone(), p.verdict

	for round := 0; slices.ContainsFunc(refs, verdict.has); round++ {
		if round == maxRounds || !p.applyCorrections(&trial, verdict, xslices.Filter(refs, verdict.has)) {
			return false
		}
		verdict = p.judge(trial)
	}
	if verdict.isWorseThan(p.verdict) || !trial.canBeWritten() {
		return false
	}

	p.creditSideEffects(trial.changes[len(p.draft.changes):], verdict, refs)
	p.draft, p.verdict = trial, verdict
	return true
}

// applyCorrections makes the corrections of the problems. One that conflicts with an earlier one is left for the next
// round. It returns false if a problem has no correction, or if the fix grows too large.
func (p *planner) applyCorrections(trial *draft, verdict draftVerdict, refs []checks.FindingRef) bool {
	firstOfRound := len(trial.changes)
	for _, ref := range refs {
		c := verdict.file.corrections[ref]
		if len(c.edits) == 0 && !c.renamesMachine || len(c.edits) > maxChangedLines {
			return false
		}

		next := verdict.file.newChange(ref, c)
		next.neededBy = p.requests[ref].neededBy()
		if slices.ContainsFunc(trial.changes[firstOfRound:], next.overlaps) {
			continue
		}

		next.lineNumbers = xslices.Map(c.edits, trial.apply)
		trial.changes = append(trial.changes, next)
	}
	return len(changedLines(trial.changes)) <= maxChangedLines
}

// newChange returns the change for the correction of a problem. The problem is among its subjects, so that all changes
// that one problem takes are made together.
func (f nodeHostsFile) newChange(problem checks.FindingRef, c correction) change {
	next := change{subjects: []string{problem.String()}, renamesMachine: c.renamesMachine, isHarmless: !c.renamesMachine}
	for _, e := range c.edits {
		next.subjects = append(next.subjects, e.subjects()...)
		if !e.isSwap() {
			next.addresses = append(next.addresses, f.nodeAddresses(e.entry)...)
		}
		next.isHarmless = next.isHarmless && e.isHarmless
	}
	return next
}

// creditSideEffects records that the new changes are also needed by the requested problems that have vanished with them.
func (p *planner) creditSideEffects(changes []change, after draftVerdict, corrected []checks.FindingRef) {
	for ref, request := range p.requests {
		if !p.verdict.has(ref) || after.has(ref) || slices.Contains(corrected, ref) {
			continue
		}
		for i := range changes {
			changes[i].neededBy = slices.Concat(changes[i].neededBy, request.neededBy())
		}
	}
}

// isWorseThan reports whether v has a problem that the earlier verdict lacks, or a failure that was none before.
func (v draftVerdict) isWorseThan(earlier draftVerdict) bool {
	for ref, status := range v.problems {
		if !earlier.has(ref) || status == checks.Fail && earlier.problems[ref] != checks.Fail {
			return true
		}
	}
	return false
}

// judge runs all checks of the file's lines on a draft, also those that are not selected.
func (p *planner) judge(d draft) draftVerdict {
	file := p.observed
	file.corrections = map[checks.FindingRef]correction{}
	if len(d.changes) > 0 {
		file.Missing = false
		file.hostsIndex = newHostsIndex(d.String(), p.observed.nodeNameIndex)
	}
	if d.renamesMachine() {
		file.Hostname = file.Vantage
		file.StaticHostname = file.Vantage
	}

	findings := file.judgeSingleFileChecks()
	problems := map[checks.FindingRef]checks.Status{}
	for _, node := range file.scope.Topology.Nodes {
		if !p.needsJudging(file, node) {
			continue
		}
		findings = append(findings, file.softenForNeighbour(node.Name, file.judgeNode(node, file.addressesOf(node))))

		// The check hosts.agree compares all files. This file's share in it is an address that the node does not have.
		if c, isWrong := file.correctDisputedAddress(node); isWrong {
			ref := crossNodeAgreementCheck.Ref(node.Name)
			problems[ref] = checks.Fail
			file.corrections[ref] = file.unlessRisky(c)
		}
	}

	for _, finding := range file.deferToNewName(findings) {
		if finding.Status != checks.Pass && finding.Status != checks.Skip {
			problems[fault.RefOf(&finding)] = finding.Status
		}
	}
	return draftVerdict{file, problems}
}

// needsJudging reports whether a node's line in a draft may have a problem that matters to the plan. A node that stays
// missing without a request does not, which saves a million findings on a thousand stock machines.
func (p *planner) needsJudging(file nodeHostsFile, node platform.Node) bool {
	lines := file.lookup(node.Name)
	if len(lines) > 0 {
		return !isSingleCorrectLine(lines, strings.ToLower(node.Name), file.addressesOf(node))
	}

	_, isRequested := p.requests[nodeEntriesCheck.Ref(node.Name)]
	return isRequested || len(p.observed.lookup(node.Name)) > 0
}
