package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// An entry is what a person deals with at once: the remarks of one check that
// are of one fault or put right in the same way or, of what could not be seen, all that have one
// reason.
type entry struct {
	remarks      []*remark
	blocked      []tally  // the checks that it blocks
	consequences []Result // those, and what it has stopped
	stops        bool     // it is why something has stopped
	causes       []string // what explains it, of something that has stopped
}

// A remark is what one check says, about which targets, seen from where.
type remark struct {
	check, message    string
	pattern           string // the message with a gap for the target, where it names it
	targets, vantages []string
	facts             map[string]string // the evidence that all of them share
	similar           []string          // the nodes that it is an example for: [condensed]
	findings          []Result          // that it combines
}

// A tally counts the findings of one check.
type tally struct {
	check string
	count int
}

// size is how many findings the entry combines.
func (e *entry) size() int {
	n := 0
	for _, r := range e.remarks {
		n += len(r.findings)
	}
	return n
}

// findings are those that the entry combines.
func (e *entry) findings() []Result {
	var all []Result
	for _, r := range e.remarks {
		all = append(all, r.findings...)
	}
	return all
}

// blocks is how many findings are a consequence of this entry.
func (e *entry) blocks() int {
	n := 0
	for _, t := range e.blocked {
		n += t.count
	}
	return n
}

// block counts a consequence.
func (e *entry) block(check string) {
	i := slices.IndexFunc(e.blocked, func(t tally) bool { return t.check == check })
	if i < 0 {
		i = len(e.blocked)
		e.blocked = append(e.blocked, tally{check: check})
	}
	e.blocked[i].count++
}

// facts are those that all remarks of the entry share.
func (e *entry) facts() map[string]string {
	facts := maps.Clone(e.remarks[0].facts)
	for _, r := range e.remarks[1:] {
		keepShared(facts, r.facts)
	}
	return facts
}

// oneCheck says whether all remarks are of one check.
func (e *entry) oneCheck() bool {
	return !slices.ContainsFunc(e.remarks, func(r *remark) bool { return r.check != e.remarks[0].check })
}

// fold makes the entries of those findings that belong, all of one status, in the order of their
// first ones; but first why a service has stopped, then those that block most others.
func fold(findings []Result, status checks.Status, belongs func(Result) bool) []*entry {
	var own []Result
	for _, f := range findings {
		if f.Status == status && belongs(f) {
			own = append(own, f)
		}
	}
	entries := join(overTargets(overVantages(own)), status)
	relate(entries, findings)
	urgency := func(e *entry) int {
		if e.stops {
			return len(findings) + e.blocks()
		}
		return e.blocks()
	}
	slices.SortStableFunc(entries, func(a, b *entry) int { return urgency(b) - urgency(a) })
	return entries
}

// join makes one entry of the remarks that have one reason, or are of one fault.
func join(remarks []*remark, status checks.Status) []*entry {
	var entries []*entry
	byReason, byFault := map[reason]*entry{}, map[fault]*entry{}
	why := reasons(remarks, status)
	for _, r := range remarks {
		e := cmp.Or(byFault[r.findings[0].fault()], byReason[why(r)])
		if e == nil {
			e = &entry{}
			entries = append(entries, e)
		}
		e.remarks, byReason[why(r)] = append(e.remarks, r), e
		if status != checks.Unknown {
			byFault[r.findings[0].fault()] = e
		}
	}
	return entries
}

// relate tells the entries their causes and their consequences.
func relate(entries []*entry, findings []Result) {
	of := map[Ref]*entry{}
	for _, e := range entries {
		for _, f := range e.findings() {
			of[Ref{f.Check, f.Target}] = e
			if f.CausedBy != nil && !slices.Contains(e.causes, f.CausedBy.String()) {
				e.causes = append(e.causes, f.CausedBy.String())
			}
		}
	}
	for _, f := range findings {
		cause := f.cause()
		if cause == nil || of[*cause] == nil {
			continue
		}
		e := of[*cause]
		e.consequences, e.stops = append(e.consequences, f), e.stops || f.Stopped
		if f.BlockedBy != nil {
			e.block(f.Check)
		}
	}
}

// A reason is what the remarks of one entry share.
type reason struct{ check, message, remedies string }

// reasons returns the reason of a remark: its check and remedies, but what could
// not be seen goes by its message where several checks give the same one.
func reasons(remarks []*remark, status checks.Status) func(*remark) reason {
	given := map[string]string{} // message → the check that gives it, "" for several
	for _, r := range remarks {
		if check, ok := given[r.message]; ok && check != r.check {
			given[r.message] = ""
		} else {
			given[r.message] = r.check
		}
	}
	return func(r *remark) reason {
		why := reason{check: r.check, remedies: r.remedy()}
		if status == checks.Unknown && given[r.message] == "" {
			why.check, why.message = "", r.message
		}
		return why
	}
}

// remedy is that of its first finding, whichever node that is from.
func (r *remark) remedy() string { return forAnyNode(r.findings[0]).String() }

// overVantages makes one remark of what several nodes say alike of the same target, or each of
// itself.
func overVantages(findings []Result) []*remark {
	type saying struct {
		fault
		target, message string
	}
	var remarks []*remark
	seen := map[saying]*remark{}
	for _, f := range findings {
		message := cmp.Or(f.Reason, f.Message)
		key := saying{f.fault(), f.Target, message}
		if f.own {
			key.target, key.message = "", strings.ReplaceAll(message, f.Vantage, "the node")
		}
		r := seen[key]
		switch {
		case r == nil:
			r = &remark{check: f.Check, message: message, pattern: cmp.Or(f.Pattern, message), targets: []string{f.Target}, facts: maps.Clone(f.Evidence)}
			seen[key] = r
			remarks = append(remarks, r)
		case f.own:
			r.message, r.pattern, r.targets[0] = key.message, key.message, f.part()
		}
		r.vantages = append(r.vantages, f.Vantage)
		r.findings = append(r.findings, f)
		keepShared(r.facts, f.Evidence)
	}
	return remarks
}

// overTargets makes one remark of what the same nodes say, in the same words, of
// several targets: of many, or where nothing but the target differs.
func overTargets(remarks []*remark) []*remark {
	type saying struct{ check, message, vantages string }
	var order []saying
	same := map[saying][]*remark{}
	for _, r := range remarks {
		key := saying{r.check, r.pattern, strings.Join(r.vantages, "\n")}
		if same[key] == nil {
			order = append(order, key)
		}
		same[key] = append(same[key], r)
	}
	var out []*remark
	for _, key := range order {
		if group := same[key]; len(group) > detailed || alike(group) {
			out = append(out, merge(group))
		} else {
			out = append(out, group...)
		}
	}
	return out
}

// alike says whether nothing but the target differs.
func alike(group []*remark) bool {
	return !slices.ContainsFunc(group, func(r *remark) bool {
		return !maps.Equal(r.facts, group[0].facts) || r.remedy() != group[0].remedy()
	})
}

// merge makes one remark of several that share a pattern.
func merge(group []*remark) *remark {
	first := group[0]
	if len(group) == 1 {
		return first
	}
	first.message = first.pattern
	for _, r := range group[1:] {
		first.targets = append(first.targets, r.targets...)
		first.findings = append(first.findings, r.findings...)
		keepShared(first.facts, r.facts)
	}
	return first
}

// keepShared drops the facts that the others do not share.
func keepShared(facts, others map[string]string) {
	maps.DeleteFunc(facts, func(name, value string) bool { return others[name] != value })
}

// targetsAlone is the remark without its message, where the entry has said that.
func (r *remark) targetsAlone(most int) *remark {
	return &remark{message: names(r.targets, most), targets: []string{""}, vantages: r.vantages, findings: r.findings}
}
