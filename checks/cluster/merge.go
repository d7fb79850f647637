package cluster

import (
	"slices"

	"carbonio-check/checks"
)

// Merge combines what several nodes report of the same services. A member is able
// when anybody saw it able, and unseen when nobody saw whether it is.
func Merge(clusters []checks.Cluster) []checks.Cluster {
	var all []checks.Cluster
	failing, leaders := map[string][]string{}, map[string][]string{}
	for _, c := range clusters {
		i := slices.IndexFunc(all, func(o checks.Cluster) bool { return o.Service == c.Service })
		if i < 0 {
			all = append(all, checks.Cluster{Check: c.Check, Service: c.Service})
			i = len(all) - 1
		}
		s := &all[i]
		s.Members, s.Able, s.Rests = Union(s.Members, c.Members), Union(s.Able, c.Able), Union(s.Rests, c.Rests)
		s.Needs, s.Least, s.Voters = max(s.Needs, c.Needs), max(s.Least, c.Least), Union(s.Voters, c.Voters)
		failing[c.Service] = Union(failing[c.Service], Difference(Difference(c.Members, c.Able), c.Unseen))
		if c.Leader != "" {
			leaders[c.Service] = Union(leaders[c.Service], []string{c.Leader})
		}
		for _, set := range c.Together {
			if !slices.ContainsFunc(s.Together, func(o []string) bool { return slices.Equal(o, set) }) {
				s.Together = append(s.Together, set)
			}
		}
	}
	for i, s := range all {
		all[i].Unseen = Difference(Difference(s.Members, s.Able), failing[s.Service])
		if those := leaders[s.Service]; len(those) == 1 {
			all[i].Leader = those[0]
		}
	}
	return all
}

// Union is what is in a or b, sorted.
func Union(a, b []string) []string {
	out := slices.Concat(a, b)
	slices.Sort(out)
	return slices.Compact(out)
}

// Difference is what is in a and not in b.
func Difference(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) })
}
