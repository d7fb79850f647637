package resilience

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
)

// services are the clusters of a platform, each once.
type services []checks.Cluster

// nodes are those whose loss may change something, sorted.
func (all services) nodes() []string {
	var out []string
	for _, s := range all {
		out = cluster.Union(out, slices.Concat(s.Able, s.Unseen))
	}
	return out
}

// down names each member that was seen not to work, and what it should carry:
// "svc1.example.com (Kafka, mesh)".
func (all services) down() []string {
	return all.name(func(s checks.Cluster) []string {
		return cluster.Difference(cluster.Difference(s.Members, s.Able), s.Unseen)
	})
}

// unseen names each member that was not seen, and what it carries.
func (all services) unseen() []string {
	return all.name(func(s checks.Cluster) []string { return s.Unseen })
}

func (all services) name(which func(checks.Cluster) []string) []string {
	carries := map[string][]string{}
	var names []string
	for _, s := range all {
		for _, m := range which(s) {
			carries[m] = append(carries[m], s.Service)
			names = cluster.Union(names, []string{m})
		}
	}
	for i, n := range names {
		names[i] = fmt.Sprintf("%s (%s)", n, strings.Join(carries[n], ", "))
	}
	return names
}

// carried are the services that a node carries.
func (all services) carried(node string) []string {
	var out []string
	for _, s := range all {
		if slices.Contains(s.Members, node) {
			out = append(out, s.Service)
		}
	}
	return out
}

// broken are the subjects of the services of which a member does not work.
func (all services) broken() []string {
	var out []string
	for _, s := range all {
		if len(cluster.Difference(cluster.Difference(s.Members, s.Able), s.Unseen)) > 0 {
			out = cluster.Union(out, []string{subject(s.Check)})
		}
	}
	return out
}

// carriedUnseen are the services that a node carries and that were not seen whole.
func (all services) carriedUnseen(node string) []string {
	var out []string
	for _, s := range all {
		if slices.Contains(s.Members, node) && len(s.Unseen) > 0 {
			out = append(out, s.Service)
		}
	}
	return out
}

// optimistic are the same services, if all that was not seen is able.
func (all services) optimistic() services {
	out := slices.Clone(all)
	for i, s := range out {
		out[i].Able = cluster.Union(s.Able, s.Unseen)
	}
	return out
}

// healthy is the platform as it was built: every member able. Of a set that has
// shrunk to fewer than its like it is not known what it was; that one alone
// holds a thing is nobody's design.
func (all services) healthy() services {
	out := slices.Clone(all)
	for i, s := range out {
		full := 2
		for _, set := range s.Together {
			full = max(full, len(set))
		}
		out[i].Able = s.Members
		out[i].Together = slices.DeleteFunc(slices.Clone(s.Together), func(set []string) bool { return len(set) < full })
	}
	return out
}

// A stop is which services stop: for want of members of their own, and because
// another one does.
type stop struct {
	itself, therefore []string
}

func (s stop) none() bool { return len(s.itself)+len(s.therefore) == 0 }

// String gives "Kafka, mesh, and therefore PostgreSQL".
func (s stop) String() string {
	out := strings.Join(s.itself, ", ")
	if len(s.therefore) > 0 {
		out += ", and therefore " + strings.Join(s.therefore, ", ")
	}
	return out
}

// without leaves out what the other names.
func (s stop) without(other stop) stop {
	named := slices.Concat(other.itself, other.therefore)
	return stop{cluster.Difference(s.itself, named), cluster.Difference(s.therefore, named)}
}

// lose is what stops without the nodes.
func (all services) lose(nodes ...string) stop {
	var s stop
	for _, c := range all {
		if least, _ := cluster.FailureTolerance(c, nodes...); least < 0 {
			s.itself = append(s.itself, c.Service)
		}
	}
	for again := true; again; {
		again = false
		for _, c := range all {
			stopped := slices.Concat(s.itself, s.therefore)
			if !slices.Contains(stopped, c.Service) && slices.ContainsFunc(c.Rests, func(r string) bool { return slices.Contains(stopped, r) }) {
				s.therefore = append(s.therefore, c.Service)
				again = true
			}
		}
	}
	return s
}

// margins says of each service how many nodes it can lose, those it depends on
// counted in.
func (all services) margins() checks.TextLines {
	margin, unseen := map[string]int{}, map[string]bool{}
	for _, c := range all {
		margin[c.Service], _ = cluster.FailureTolerance(c)
		unseen[c.Service] = len(c.Unseen) > 0
	}
	for range all { // as often as a chain can be long
		for _, c := range all {
			for _, r := range c.Rests {
				if m, ok := margin[r]; ok {
					margin[c.Service] = min(margin[c.Service], m)
					unseen[c.Service] = unseen[c.Service] || unseen[r]
				}
			}
		}
	}
	out := make(checks.TextLines, 0, len(all))
	for _, c := range all {
		out = append(out, wordMargin(c, margin[c.Service], unseen[c.Service]))
	}
	return out
}

func wordMargin(c checks.Cluster, margin int, unseen bool) checks.Text {
	say := checks.Textf("%s can lose %d more", c.Service, margin)
	switch {
	case len(c.Unseen) > 0:
		return checks.Textf("%s: %d of %d members could not be checked", c.Service, len(c.Unseen), len(c.Members))
	case unseen:
		return checks.Textf("%s: unknown, because it stops with %s", c.Service, strings.Join(c.Rests, ", "))
	case margin < 0:
		say = checks.Textf("%s has stopped", c.Service)
	case margin == 0:
		say = checks.Textf("%s can lose no more", c.Service)
	}
	if len(c.Rests) > 0 {
		say = checks.Textf("%s, and stops with %s", say, strings.Join(c.Rests, ", "))
	}
	return say
}
