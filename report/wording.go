package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// A wording puts what was found into words, for every format that people read.
type wording struct {
	run      Run
	nickname map[string]string // of the nodes
	members  []string          // the nodes of the platform that looked, sorted
}

func newWording(r Report) wording {
	w := wording{run: r.Run, nickname: nicknames(r)}
	for _, v := range r.members() {
		w.members = append(w.members, v.Node)
	}
	slices.Sort(w.members)
	return w
}

// saying is the message, with the targets where it does not name them itself: so many
// of them.
func (w wording) saying(r *remark, most int) string {
	target, message := r.targets[0], r.message
	switch {
	case len(r.targets) > 1 && strings.Contains(message, checks.Gap):
		return message + ": " + names(r.targets, most)
	case len(r.targets) > 1:
		return names(r.targets, most) + ": " + message
	case strings.Contains(message, target), len(w.run.Vantages) == 1 && target == w.run.Vantages[0].Node:
		return message
	}
	return target + ": " + message
}

// located is the saying with the nodes that say it, unless it names them itself: in a fleet the
// node is the first thing to know.
func (w wording) located(r *remark, most int) string {
	said, nodes := w.saying(r, most), w.from(r.vantages, most)
	switch {
	case nodes == "", len(r.vantages) == 1 && strings.Contains(said, r.vantages[0]):
		return said
	case r.own:
		return said + " (on " + nodes + ")"
	}
	return said + " (from " + nodes + ")"
}

// from names some of several nodes that looked: so many of them.
func (w wording) from(vantages []string, most int) string {
	switch {
	case len(w.run.Vantages) < 2 || len(vantages) == 0 || vantages[0] == "":
		return ""
	case len(vantages) > 2 && (w.all(vantages) || len(vantages) == len(w.run.Vantages)):
		return fmt.Sprintf("all %d nodes", len(vantages))
	}
	short := make([]string, len(vantages))
	for i, v := range vantages {
		short[i] = w.Short(v)
	}
	return list(short, most)
}

// all says whether these are the nodes of the platform that looked.
func (w wording) all(nodes []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(nodes)), w.members)
}

// Short is what a node is called where there is little room.
func (w wording) Short(node string) string { return cmp.Or(w.nickname[node], node) }

// nicknames are the first labels of the nodes' names, where they differ.
func nicknames(r Report) map[string]string {
	short := map[string]string{}
	taken := map[string]bool{}
	add := func(node string) bool {
		label, _, _ := strings.Cut(node, ".")
		if short[node] != "" {
			return true
		}
		if taken[label] {
			return false
		}
		taken[label] = true
		short[node] = label
		return true
	}
	for _, v := range r.Run.Vantages {
		if !add(v.Node) {
			return nil
		}
	}
	for _, n := range r.Platform.Nodes {
		if !add(n.Name) {
			return nil
		}
	}
	return short
}

// names lists the first few; a single one more is named as well. What many have
// in common, their domain, is written once.
func names(all []string, most int) string {
	_, domain, _ := strings.Cut(all[0], ".")
	domain = "." + domain
	if len(all) <= detailed || slices.ContainsFunc(all, func(n string) bool { return !strings.HasSuffix(n, domain) }) {
		return list(all, most)
	}
	short := make([]string, len(all))
	for i, name := range all {
		short[i] = strings.TrimSuffix(name, domain)
	}
	return list(short, most) + " (" + domain + ")"
}

func list(all []string, most int) string {
	last := len(all) - 1
	switch {
	case last == 0:
		return all[0]
	case last > most:
		return fmt.Sprintf("%s and %d more", strings.Join(all[:most], ", "), len(all)-most)
	}
	return strings.Join(all[:last], ", ") + " and " + all[last]
}

// alsoBlocks names the consequences of an entry, the most frequent first.
func alsoBlocks(total int, tallies []tally) string {
	tallies = slices.SortedStableFunc(slices.Values(tallies), func(a, b tally) int { return cmp.Compare(b.count, a.count) })
	parts := make([]string, len(tallies))
	for i, t := range tallies {
		parts[i] = t.check
		if t.count > 1 {
			parts[i] = fmt.Sprintf("%d %s", t.count, t.check)
		}
	}
	return fmt.Sprintf("also blocks %s: %s", many(total, "check"), strings.Join(parts, ", "))
}

// many is "1 node", "2 nodes".
func many(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
