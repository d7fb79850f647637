// Package cluster is what every subject of several members has in common: the
// members as each vantage sees them, what holds of how many of them, and how
// many the cluster can lose.
package cluster

import (
	"slices"

	"carbonio-check/checks"
)

// An Tristate is what is known of a statement.
type Tristate int

// The answers. The zero value is not a No.
const (
	Unknown Tristate = iota // not seen to hold, nor not to
	No                      // seen not to hold
	Yes                     // seen to hold
)

// FromBool is the answer of what was seen.
func FromBool(holds bool) Tristate {
	if holds {
		return Yes
	}
	return No
}

// A PollResult is the members of a cluster by what is known of one statement on them.
type PollResult[M any] struct{ Yes, No, Unseen []M }

// Poll asks of every member whether something holds.
func Poll[M any](members []M, holds func(M) Tristate) PollResult[M] {
	var c PollResult[M]
	for _, m := range members {
		switch holds(m) {
		case Yes:
			c.Yes = append(c.Yes, m)
		case No:
			c.No = append(c.No, m)
		default:
			c.Unseen = append(c.Unseen, m)
		}
	}
	return c
}

// Every says whether it holds of each: Yes only where it was seen of each, No
// where it was seen not to hold of one. Of no members it is not known.
func (c PollResult[M]) Every() Tristate {
	switch {
	case len(c.No) > 0:
		return No
	case len(c.Unseen) > 0 || len(c.Yes) == 0:
		return Unknown
	}
	return Yes
}

// AtLeast says whether it holds of n or more: No only where it could not even
// with all that were not seen.
func (c PollResult[M]) AtLeast(n int) Tristate {
	switch {
	case len(c.Yes) >= n:
		return Yes
	case len(c.Yes)+len(c.Unseen) < n:
		return No
	}
	return Unknown
}

// None says whether it holds of nobody.
func (c PollResult[M]) None() Tristate {
	switch {
	case len(c.Yes) > 0:
		return No
	case len(c.Unseen) > 0:
		return Unknown
	}
	return Yes
}

// ExactlyOne says whether it holds of one and no other: a member that was not
// seen may be a second one.
func (c PollResult[M]) ExactlyOne() Tristate {
	switch {
	case len(c.Yes) > 1, len(c.Yes)+len(c.Unseen) == 0:
		return No
	case len(c.Yes) == 1 && len(c.Unseen) == 0:
		return Yes
	}
	return Unknown
}

// Majority says whether it holds of more than half of so many votes.
func (c PollResult[M]) Majority(votes int) Tristate { return c.AtLeast(votes/2 + 1) }

// A Member is a node's part in a cluster.
type Member interface{ Node() string }

// NodeNames are the names of members.
func NodeNames[M Member](members []M) []string {
	out := make([]string, len(members))
	for i, m := range members {
		out[i] = m.Node()
	}
	return out
}

// CausedByMembers says that what a check finds of some members would explain a finding.
func CausedByMembers[M Member](f checks.Finding, check *checks.Check, members []M) checks.Finding {
	for _, m := range members {
		f = f.CausedBy(check.Ref(m.Node()))
	}
	return f
}

// UnknownWithoutInventory is the finding without an inventory, where those that are known, as a rule one, may be
// a part of the cluster.
func UnknownWithoutInventory(c *checks.Check, b checks.Basis, target, runs string) checks.Finding {
	return c.Unknown(b, target, "without an inventory it is unknown which nodes run %s", runs)
}

// ClearRefutedOutages takes back that something has stopped which another node sees at work: where the same
// check passes there, or works says so.
func ClearRefutedOutages(findings []checks.Finding, works func(*checks.Check) bool) []checks.Finding {
	for i, f := range findings {
		passes := func(o checks.Finding) bool {
			return o.Check == f.Check && o.Target == f.Target && o.Status == checks.Pass
		}
		findings[i].Stopped = f.Stopped && !works(f.Check) && !slices.ContainsFunc(findings, passes)
	}
	return findings
}

// RunOnEach is a remedy that is the same for each of the members.
func RunOnEach[M Member](members []M, command string) checks.Remedy {
	var out checks.Remedy
	for _, m := range members {
		out = append(out, checks.RunOn(m.Node(), command)...)
	}
	return out
}

// A View is a cluster as one vantage sees it.
type View[M any] struct {
	Vantage string
	Members []M // every planned one, by node
}

// ViewsByVantage groups what was seen of the members by who looked, as a record has them:
// by vantage, then by node. member makes one of a sight.
func ViewsByVantage[Ask, Seen any, M Member](r checks.Observations, look *checks.Probe[Ask, Seen], member func(checks.ProbeResult[Ask, Seen]) M) []View[M] {
	var out []View[M]
	for s := range look.Results(r) {
		if len(out) == 0 || out[len(out)-1].Vantage != s.Vantage {
			out = append(out, View[M]{Vantage: s.Vantage})
		}
		last := &out[len(out)-1]
		last.Members = append(last.Members, member(s))
	}
	return out
}

// FailureTolerance is how many more members the cluster by itself can lose, whichever they
// are, once it has lost these as well: at the least, where none of the unseen is
// able, and at the most, where all of them are. Below zero it stands still.
func FailureTolerance(c checks.Cluster, lost ...string) (least, most int) {
	spare := func(able []string) int {
		works := func(members []string) int {
			n := 0
			for _, m := range members {
				if slices.Contains(able, m) && !slices.Contains(lost, m) {
					n++
				}
			}
			return n
		}
		votes := c.Voters
		if len(votes) == 0 {
			votes = able
		}
		n := works(votes) - c.Needs
		for _, set := range c.Together {
			n = min(n, works(set)-c.Least)
		}
		return n
	}
	return spare(c.Able), spare(slices.Concat(c.Able, c.Unseen))
}

// Survives says whether the cluster goes on when so many more members are lost,
// whichever they are.
func Survives(c checks.Cluster, lost int) Tristate {
	switch least, most := FailureTolerance(c); {
	case least >= lost:
		return Yes
	case most < lost:
		return No
	}
	return Unknown
}
