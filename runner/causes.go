package runner

import (
	"slices"

	"carbonio-check/checks"
)

// causes knows which failure explains a finding: one that the finding needs, on
// the same target by the catalogue or by its own word, seen from the same
// vantage. A finding about the whole platform explains those of every vantage, and so
// does what a node found of itself; what many say is explained by what as many found.
type causes struct {
	findings []checks.Finding
	failures map[checks.FindingRef][]int // by what they are of
	sums     map[int]int                 // that are reported, by their parts
}

// explain names for every failure, and for everything unseen, the root cause that
// explains it. A consequence is a skip; but what has stopped stays a failure, and
// is never folded away. A sum that explains nothing is left out.
func explain(findings []checks.Finding, waivers []checks.Waiver) []checks.Finding {
	c := causes{findings, map[checks.FindingRef][]int{}, map[int]int{}}
	parts := c.parts(waivers)
	for i, f := range findings {
		if !f.Sums {
			c.note(i)
		}
	}
	roots := c.roots()
	for c.forget(roots) {
		roots = c.roots()
	}
	reported := map[checks.FindingRef]bool{}
	for sum, own := range parts {
		reported[findings[sum].Check.Ref(findings[sum].Target)] = c.sumUp(sum, own, roots)
	}
	roots = c.roots()
	for i := range c.sums { // a drawing of the platform still shows which edges fail, and how
		findings[i] = findings[i].WithEvidence(string(findings[i].Status), "%s", findings[i].Message)
	}
	for i, root := range roots {
		if _, explained := roots[root]; !explained { // of a ring one is left standing
			findings[i] = consequence(findings[i], findings[root])
		}
	}
	return slices.DeleteFunc(findings, func(f checks.Finding) bool { return f.Sums && !reported[f.Check.Ref(f.Target)] })
}

// note lets a finding explain others, if it is a failure.
func (c causes) note(i int) {
	if f := &c.findings[i]; f.Status == checks.Fail {
		n := f.Check.Ref(f.Target)
		c.failures[n] = append(c.failures[n], i)
	}
}

// parts are those of each sum, but for what is worse than it, and for what a waiver names: that
// is judged by itself. The waiver of a sum covers the parts that are of its check.
func (c causes) parts(waivers []checks.Waiver) map[int][]int {
	sums, out := map[checks.FindingRef]int{}, map[int][]int{}
	for i, f := range c.findings {
		if f.Sums {
			sums[f.Check.Ref(f.Target)] = i
		}
	}
	for i, f := range c.findings {
		at, found := sums[f.Whole]
		if !found || f.Waived != nil || slices.ContainsFunc(waivers, func(w checks.Waiver) bool { return w.Matches(f) }) {
			continue
		}
		sum := &c.findings[at]
		if (sum.Status == checks.Fail || f.Status == sum.Status) && (sum.Waived == nil || sum.Check == f.Check) {
			c.findings[i].Waived, out[at] = sum.Waived, append(out[at], i)
		}
	}
	return out
}

// sumUp makes a sum the cause of the parts that nothing else explains, and says whether it did:
// one of them must be as bad as it is.
func (c causes) sumUp(sum int, parts []int, roots map[int]int) bool {
	parts = slices.DeleteFunc(parts, func(i int) bool { _, explained := roots[i]; return explained })
	if !slices.ContainsFunc(parts, func(i int) bool { return c.findings[i].Status == c.findings[sum].Status }) {
		return false
	}
	for _, i := range parts {
		c.sums[i] = sum
	}
	if c.findings[sum].Waived == nil {
		c.note(sum)
	}
	return true
}

// roots are what explains the findings that something explains.
func (c causes) roots() map[int]int {
	roots := map[int]int{}
	for i, f := range c.findings {
		if _, part := c.sums[i]; !part && f.Status != checks.Fail && f.Status != checks.Unknown {
			continue
		}
		if root, ok := c.root(i); ok {
			roots[i] = root
		}
	}
	return roots
}

// forget drops the root causes that a waiver covers, and says whether there were any: what
// they explain is judged without them.
func (c causes) forget(roots map[int]int) bool {
	forgot := false
	for of, failures := range c.failures {
		c.failures[of] = slices.DeleteFunc(failures, func(i int) bool {
			_, explained := roots[i]
			w := c.findings[i].Waived
			waived := w != nil && w.Node == "" && !explained
			forgot = forgot || waived
			return waived
		})
	}
	return forgot
}

// root follows what explains a finding to what nothing explains. A ring is cut
// where it closes.
func (c causes) root(i int) (int, bool) {
	at, found := c.direct(i)
	if !found || at == i {
		return 0, false
	}
	seen := []int{i, at}
	for {
		next, more := c.direct(at)
		if !more || next == at || next == i {
			return at, true
		}
		if slices.Contains(seen, next) {
			return at, true
		}
		at = next
		seen = append(seen, at)
	}
}

// direct is the failure that explains a finding by itself.
func (c causes) direct(i int) (int, bool) {
	if sum, part := c.sums[i]; part {
		return sum, true
	}
	f := c.findings[i]
	needs := f.Needs
	for _, n := range f.Check.Needs {
		needs = append(slices.Clip(needs), n.Ref(f.Target))
	}
	for _, n := range needs {
		for _, failure := range c.failures[n] {
			v := c.findings[failure].Vantage
			if failure != i && (v == f.Vantage || v == "" || f.Vantage == "" && len(c.failures[n]) >= f.Nodes || n.IsAboutNode(v)) {
				return failure, true
			}
		}
	}
	return 0, false
}

// consequence is a finding that another one explains, and that counts no more than it.
func consequence(f, root checks.Finding) checks.Finding {
	cause := root.Check.Ref(root.Target)
	f.Cause = &cause
	if f.Stopped {
		return f
	}
	f.Waived = root.Waived
	f.Status = checks.Skip
	f.Message = checks.Textf("blocked by %s", cause)
	f.Remedy, f.Sources = nil, nil
	return f
}
