package runner

import (
	"encoding/json"
	"maps"
	"strings"

	"carbonio-check/checks"
)

// asNode is a target that is a node at its address, as [checks.Nodes] has it; empty for any other.
func asNode(name, node, address string) string {
	if name != node || name == "" || address == "" || strings.ContainsAny(name+address, " ,") {
		return ""
	}
	return name + " " + address
}

func joined(nodes []string) checks.NodeList { return checks.NodeList(strings.Join(nodes, ", ")) }

// unlisted is a plan of which nothing was seen: one target stands for all of a look.
func (p Planned) unlisted() Planned {
	out := Planned{}
	for look, targets := range p {
		subject, kind, _ := strings.Cut(look, ".")
		plan := subject + "." + KindPlan
		if kind == KindPlan {
			out[plan] = append(out[plan], targets...)
			continue
		}
		if out[look] = nil; len(targets) > 0 {
			out[plan] = append(out[plan], Target{Name: kind})
		}
	}
	return out
}

// unusable is a plan that was made for another platform: what it had to look at says nothing.
func (p Planned) unusable() Planned {
	out := Planned{}
	for look := range p {
		if subject, kind, _ := strings.Cut(look, "."); kind != KindPlan {
			out[subject+"."+KindPlan] = append(out[subject+"."+KindPlan], Target{Name: kind})
		}
	}
	return out
}

func (p Planned) line() plannedLine {
	out := plannedLine{Planned{}, map[string]checks.NodeList{}}
	for kind, targets := range p {
		var nodes []string
		out.Planned[kind] = []Target{}
		for _, t := range targets {
			if node := asNode(t.Name, t.Node, t.Address); node != "" {
				nodes = append(nodes, node)
			} else {
				out.Planned[kind] = append(out.Planned[kind], t)
			}
		}
		if len(nodes) > 0 {
			out.Nodes[kind] = joined(nodes)
		}
	}
	return out
}

func (l plannedLine) count() int {
	n := 0
	for _, targets := range l.Planned {
		n += len(targets)
	}
	for _, nodes := range l.Nodes {
		n += nodes.Count()
	}
	return n
}

func (l plannedLine) targets() Planned {
	out := Planned{}
	maps.Copy(out, l.Planned)
	for kind, nodes := range l.Nodes {
		for name, address := range nodes.All() {
			out[kind] = append(out[kind], Target{name, name, address})
		}
	}
	return out
}

// alike puts observations of nodes together of which the same was asked and seen. On a large
// platform everybody sees the same of most others, and the files of a thousand nodes
// would be as long as their square.
func alike(all []checks.Observation) []checks.Observation {
	type what struct{ subject, kind, ask, data, unseen string }
	first, others := map[what]int{}, map[int][]string{}
	out := make([]checks.Observation, 0, len(all))
	for _, o := range all {
		why, _ := json.Marshal(o.Unseen) // it is of strings
		key := what{o.Subject, o.Kind, string(o.Target.Ask), string(o.Data), string(why)}
		node := asNode(o.Target.Name, o.Target.Node, o.Target.Address)
		switch i, known := first[key]; {
		case node == "":
			out = append(out, o)
		case !known:
			first[key] = len(out)
			out = append(out, o)
		default:
			others[i] = append(others[i], node)
			out[i].Took = max(out[i].Took, o.Took)
		}
	}
	for i, nodes := range others {
		out[i].Alike = joined(nodes)
	}
	return out
}
