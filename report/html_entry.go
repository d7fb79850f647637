package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// An article is an entry: what is wrong, what to do about it, and every finding that it
// combines.
type article struct {
	Status         checks.Status
	ID             string // to link to: its check, with a number from the second one on
	Number         int    // by which the drawing refers to it; none for a consequence
	Open           bool   // else only its heading shows at first
	Heading, Check string
	Where          string // the nodes that report it
	Blocks         string
	Evidence       []fact // that all findings share
	Details        string // how many there are
	Remarks        []item
	Findings       []item
	Sources        []Source
	Causes         []*article
	Remedy         checks.Remedy // of many, the first
	Fixes          int           // how many there are then
	AllFixes       string

	entry *entry
}

// An item is a line of a list.
type item struct {
	Status            checks.Status
	Check, Text, From string
	Evidence          []fact
}

// A fact is a piece of evidence.
type fact struct {
	Name  string
	Lines []string
}

// articles are those of all sections, the most urgent first.
func (v *view) articles() []*article {
	var all []*article
	for _, s := range v.Problems {
		all = append(all, s.Entries...)
	}
	return all
}

// number gives the entries their numbers and addresses, and links consequences to their causes.
func (v *view) number() {
	all, last, ofCheck := v.articles(), 0, map[string]int{}
	for _, a := range all {
		a.ID = a.entry.remarks[0].check
		if ofCheck[a.ID]++; ofCheck[a.ID] > 1 {
			a.ID += fmt.Sprint("-", ofCheck[a.ID])
		}
		if len(a.entry.causes) == 0 {
			last++
			a.Number = last
			continue
		}
		for _, cause := range all {
			if slices.ContainsFunc(cause.entry.findings(), func(f Result) bool { return slices.Contains(a.entry.causes, Ref{f.Check, f.Target}.String()) }) {
				a.Causes = append(a.Causes, cause)
			}
		}
	}
}

// Explained names the causes of a consequence, also those that are waived and have no entry.
func (a *article) Explained() []string { return a.entry.causes }

// mostListed lines of a list are in sight, where all of them are elsewhere on the page.
const mostListed = 5

// Urgent are the entries to begin with.
func (v *view) Urgent() []*article {
	all := v.articles()
	return all[:min(len(all), mostListed)]
}

// Later are the others.
func (v *view) Later() []*article { return v.articles()[len(v.Urgent()):] }

func (v *view) article(status checks.Status, e *entry) *article {
	if e.oneCheck() {
		e.remarks = condensed(e.remarks)
	}
	first, findings, shared := e.remarks[0], e.findings(), e.facts()
	a := &article{
		Status: status, Open: status == checks.Fail || v.Summary.Fail == 0, Heading: v.saying(first, mostListed), Check: first.check,
		Evidence: newFacts(shared), Sources: findings[0].Sources, entry: e,
	}
	switch {
	case len(e.remarks) == 1:
		a.Where = v.where(first, mostListed)
	case e.oneCheck():
		a.Where = fmt.Sprintf("%s and %d more like it", v.where(first, mostListed), len(e.remarks)-1)
	default:
		a.Heading, a.Check = first.message, ""
	}
	if remedies := v.remedies(findings); len(remedies) > detailed {
		a.Remedy, a.Fixes, a.AllFixes = remedies[0], len(remedies), v.fix(findings)
	} else {
		a.Remedy = slices.Concat(remedies...)
	}
	if n := e.blocks(); n > 0 {
		a.Blocks = alsoBlocks(n, e.blocked)
	}
	if len(e.remarks) > 1 {
		a.Remarks = limited(e.remarks, mostListed, "", func(r *remark) item { return v.remark(e, r) })
	}
	details := []string{many(len(a.Sources), "source")}
	if len(findings) > 1 {
		details = slices.Insert(details, 0, many(len(findings), "finding"))
		a.Findings = limited(findings, mostFindings, ": -o json has them", func(f Result) item { return v.finding(f, shared) })
	}
	a.Details = nonzero(details...)
	return a
}

// limited makes items of the first ones, and says how many more there are.
func limited[T any](all []T, most int, where string, of func(T) item) []item {
	var out []item
	for _, one := range all[:min(len(all), most)] {
		out = append(out, of(one))
	}
	if more := len(all) - most; more > 0 {
		out = append(out, item{Text: fmt.Sprintf("and %d more%s", more, where)})
	}
	return out
}

// remark is one of several of an entry.
func (v *view) remark(e *entry, r *remark) item {
	if e.oneCheck() {
		return item{Text: v.located(r, mostNames)}
	}
	return item{Check: r.check, Text: v.located(r.targetsAlone(mostNames), mostNames)}
}

// mostFindings of one entry are written: a page of many megabytes opens slowly.
const mostFindings = 500

// finding is one of several of an entry, with the evidence that they do not share.
func (v *view) finding(f Result, shared map[string]string) item {
	own := maps.Clone(f.Evidence)
	maps.DeleteFunc(own, func(name, _ string) bool { _, ok := shared[name]; return ok })
	out := item{Text: v.saying(&remark{message: f.Message, targets: []string{f.Target}}, 1), Evidence: newFacts(own)}
	if len(v.Run.Vantages) > 1 {
		out.From = f.Vantage
	}
	return out
}

// newFacts are what was seen and what was wanted, then the rest.
func newFacts(of map[string]string) []fact {
	var out []fact
	for _, r := range evidence(of, checks.Fail) {
		out = append(out, fact{r.label, strings.Split(r.text, "\n")})
	}
	return out
}

// Local says whether the nodes that report the entry are where it lies.
func (a *article) Local() bool { return a.entry.remarks[0].local() }
