package repository

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// judgeMixed finds several channels, several suites, or a duplicate on a node.
func (v view) judgeMixed() checks.Finding {
	node, all := v.Vantage, v.channels()
	var wrong []checks.FindingRef
	var saw []string
	suites, same := map[string]bool{}, map[string]bool{}
	for _, e := range v.carbonio {
		what := strings.Join(slices.Concat(e.URIs, e.Suites), " ")
		same[what] = true
		saw = append(saw, e.String()+" "+clip(what))
		for _, s := range e.Suites {
			suites[s] = true
			if s != v.is {
				wrong = append(wrong, suite.Ref(e.String()))
			}
		}
	}
	var f checks.Finding
	switch {
	case len(v.carbonio) == 0:
		return v.none(mixed)
	case len(all) > 1:
		f = differ(all)(v, node, "the node takes Carbonio from %d channels: %s", len(all), some(all))
	case len(suites) > 1:
		f = mixed.Fail(v, node, "the node takes Carbonio from %d suites", len(suites)).CausedBy(wrong...)
	case len(same) < len(v.carbonio):
		f = mixed.Warn(v, node, "the same repository is configured more than once: the package manager warns at every update")
	case v.unread != "":
		return mixed.Unknown(v, node, "one channel was seen, %s, but %s", some(all), v.unread)
	default:
		return mixed.Pass(v, node, "one channel: %s", some(all))
	}
	return f.Got("%s", strings.Join(saw[:min(len(saw), 6)], "\n")).Want("one entry").WithRemedy(v.keepOne())
}

// keepOne disables all entries but one: of the release channel, for this system, and in
// the file that the manual writes, as far as there is such a one.
func (v view) keepOne() checks.Remedy {
	merit := func(e entry) int {
		n := 0
		for i, good := range []bool{e.File == v.expected, slices.Equal(e.Suites, []string{v.is}), slices.Equal(e.channels(), []string{release})} {
			if good {
				n += 1 << i
			}
		}
		return n
	}
	best := slices.MaxFunc(v.carbonio, func(a, b entry) int { return merit(a) - merit(b) })
	var out, files []string
	for _, e := range v.carbonio {
		off := ""
		switch {
		case e.String() == best.String():
			continue
		case e.ID != "":
			off = pasted("dnf config-manager --save --setopt=%s.enabled=0", e.ID)
		case path.Ext(e.File) == ".list" && e.File == best.File && e.Raw == best.Raw:
			off = keptOnce(e.File, e.Raw)
		case path.Ext(e.File) == ".list":
			off = commentedOut(e.File, e.Raw)
		case e.File != best.File && named(e.File, "zextras", "carbonio"):
			off = setAside(e.File)
		}
		if off == "" {
			return nil
		}
		out, files = append(out, off), append(files, e.File)
	}
	change := strings.Join(slices.Compact(out), "\n")
	if slices.ContainsFunc(v.carbonio, func(e entry) bool { return path.Ext(e.File) != ".list" || e.Raw != best.Raw }) {
		return v.propose(change)
	}
	return v.mend(change, slices.Compact(files)...)
}

// drift compares the channels of all nodes. One that did not look, or whose sources are not
// in the record or were not seen whole, may have another.
func drift(scope checks.Scope, views []view) []checks.Finding {
	const target = "all nodes"
	who := map[string][]string{}
	var nodes, all, seen, hidden []string
	var why []checks.FindingRef
	for _, at := range scope.Vantages {
		nodes = append(nodes, at.Node)
	}
	looked := slices.Clip(nodes)
	for _, n := range scope.Topology.Nodes {
		if len(n.Components) > 0 && !slices.Contains(looked, n.Name) {
			nodes, why = append(nodes, n.Name), append(why, checks.PingRef(n.Name))
		}
	}
	for _, n := range nodes {
		if !slices.ContainsFunc(views, func(v view) bool { return v.Vantage == n && v.complete() }) {
			hidden = append(hidden, n)
		}
	}
	for _, v := range views {
		if c := v.channels(); len(c) > 0 {
			seen, all = append(seen, v.Vantage), append(all, c...)
			who[some(c)] = append(who[some(c)], v.Vantage)
		}
	}
	names := slices.Sorted(maps.Keys(who))
	proof := checks.Combine(views...).PlatformWide()
	switch {
	case len(nodes) < 2, len(seen) < 2 && len(hidden) == 0:
		return nil
	case len(scope.Vantages) < 2:
		return []checks.Finding{mixed.Skip(checks.Unobserved(""), target, "checked from one node only")}
	case len(seen) < 2:
		return []checks.Finding{mixed.Unknown(proof, target, "could not check the channel of every node").WithEvidence("unseen", "%s", some(hidden)).CausedBy(why...)}
	case len(names) == 1 && len(hidden) > 0:
		return []checks.Finding{mixed.Unknown(proof, target, "%d nodes take Carbonio from one channel, %s; could not check the others", len(seen), names[0]).
			WithEvidence("unseen", "%s", some(hidden)).CausedBy(why...)}
	case len(names) == 1:
		return []checks.Finding{mixed.Pass(proof, target, "all %d nodes take Carbonio from one channel: %s", len(seen), names[0])}
	}
	var saw, odd []string
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(len(who[b]), len(who[a])) })
	for _, c := range names {
		saw, odd = append(saw, c+" on "+some(who[c])), append(odd, fmt.Sprintf("%s (%s)", some(who[c]), c))
	}
	return []checks.Finding{differ(all)(proof, target, "not all nodes take Carbonio from %s: %s", names[0], strings.Join(odd[1:], "; ")).
		Got("%s", strings.Join(saw, "\n")).Want("one channel on all nodes")}
}

// complete says whether every entry for Carbonio was seen.
func (v view) complete() bool { return v.Proof().IsComplete() && v.self.OS.ID != "" && v.unread == "" }

// unnamed is the channel of a repository whose URL names none.
const unnamed = "unnamed"

// channels are those of the node, sorted, each once.
func (v view) channels() []string {
	var out []string
	for _, e := range v.carbonio {
		for _, c := range e.channels() {
			out = append(out, cmp.Or(clip(c), unnamed))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// differ is the finding that there are several channels: a warning if one is
// unnamed, as it may be a mirror of another.
func differ(channels []string) func(b checks.Basis, target, format string, args ...any) checks.Finding {
	if slices.Contains(channels, unnamed) {
		return mixed.Warn
	}
	return mixed.Fail
}

func some(names []string) string {
	const few = 4
	if len(names) > few {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
	}
	return strings.Join(names, ", ")
}
