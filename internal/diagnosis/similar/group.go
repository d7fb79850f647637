package similar

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/custom"
	"carbonio-check/internal/x/xslices"
)

// MaxApart is the most problems with one pattern that are kept apart because their fixes differ.
const MaxApart = 3

// Group returns the indexes of the problems that belong under one heading. Each group's indexes are sorted.
//
// Problems of one status share a heading if they describe the same fault or certificate, have the same check and fix, say the same about
// one port of several nodes, or say the same about many targets. Unknowns are not grouped by fault, but across checks if
// they have the same reason and fix. Outages that have a cause show no fix, and are grouped by that cause.
func Group(problems []Problem) [][]int {
	claims := mergeAcrossTargets(collectClaims(problems))

	firstChecks := map[string]string{}
	isSharedReason := map[string]bool{}
	for _, c := range claims {
		if c.Status == checks.Unknown {
			firstChecks[c.Message] = cmp.Or(firstChecks[c.Message], c.Check)
			isSharedReason[c.Message] = isSharedReason[c.Message] || firstChecks[c.Message] != c.Check
		}
	}

	groups := xslices.JoinByKeys(claims, func(c *claim) []bond {
		return c.bonds(c.Status == checks.Unknown && isSharedReason[c.Message])
	})

	return xslices.Map(groups, func(group []*claim) []int {
		return xslices.SortedUnique(slices.Concat(xslices.Map(group, func(c *claim) []int { return c.indexes })...))
	})
}

// A class holds the problems that can share a heading at all.
type class struct {
	status   checks.Status
	hasCause bool
	// customCheck keeps custom checks apart, which have only their ID in common.
	customCheck string
}

func (p Problem) class() class {
	c := class{status: p.Status, hasCause: p.Cause != checks.FindingRef{}, customCheck: custom.NameIn(p.Check, p.Target)}
	if c.customCheck != "" && p.Status == checks.Unknown {
		c.customCheck = p.Message // One reason, such as an unsafe configuration, may keep all of them from running.
	}
	return c
}

// A claim is a [Statement] with the problems that make it. The first of them stands for all.
type claim struct {
	Problem
	indexes  []int
	vantages []string
	remedy   string
}

func collectClaims(problems []Problem) []*claim {
	type key struct {
		class
		Statement
	}

	var claims []*claim
	claimsByKey := map[key]*claim{}
	for i, problem := range problems {
		k := key{problem.class(), problem.Statement()}

		c := claimsByKey[k]
		switch {
		case c == nil:
			c = &claim{Problem: problem, remedy: problem.NeutralRemedy().String()}
			c.Pattern = cmp.Or(c.Pattern, c.Message)
			claimsByKey[k] = c
			claims = append(claims, c)
		case problem.IsSelfReported:
			c.Message, c.Pattern = k.Message, k.Message
		}
		c.indexes = append(c.indexes, i)
		c.vantages = append(c.vantages, problem.Vantage)
	}
	return claims
}

// mergeAcrossTargets merges the claims in which the same nodes say the same about different targets, if they are many or
// have one fix.
func mergeAcrossTargets(claims []*claim) []*claim {
	type key struct {
		class
		check, pattern, vantages string
	}
	keysOf := func(c *claim) []key { return []key{{c.class(), c.Check, c.Pattern, strings.Join(c.vantages, "\n")}} }

	var merged []*claim
	for _, alike := range xslices.JoinByKeys(claims, keysOf) {
		first := alike[0]
		if len(alike) <= MaxApart && !xslices.All(alike, func(c *claim) bool { return c.remedy == first.remedy }) {
			merged = append(merged, alike...)
			continue
		}

		for _, c := range alike[1:] {
			first.indexes = append(first.indexes, c.indexes...)
		}
		merged = append(merged, first)
	}
	return merged
}

// A bond is something that joins the claims that share it. Each kind of bond sets other fields.
type bond struct {
	class
	fault                                Fault
	cause                                checks.FindingRef
	check, reason, remedy, pattern, port string
	certificate                          string
}

func (c *claim) bonds(hasSharedReason bool) []bond {
	class := c.class()

	var bonds []bond
	if c.Status != checks.Unknown {
		bonds = append(bonds, bond{class: class, fault: c.Fault()})
	}

	switch {
	case class.hasCause:
		return append(bonds, bond{class: class, cause: c.Cause})
	case hasSharedReason:
		class.customCheck = ""
		return append(bonds, bond{class: class, reason: c.Message, remedy: c.remedy})
	}

	if c.Certificate != "" {
		bonds = append(bonds, bond{class: class, check: c.Check, certificate: c.Certificate})
	}
	if port := checks.ParseTargetName(c.Target).Port; port != "" {
		bonds = append(bonds, bond{class: class, check: c.Check, pattern: c.Pattern, port: port})
	}
	return append(bonds, bond{class: class, check: c.Check, remedy: c.remedy})
}
