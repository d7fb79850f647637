package hosts

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// judge decides about every node's file, then about whether they agree.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	out := scope.NewTally()
	all := fleet{own: map[string][]netip.Addr{}, keep: map[string]checks.Remedy{}}
	known := map[string]*content{} // most nodes have the same
	owners := map[string]checks.ProbeResult[checks.NoParams, machine]{}
	for s := range machines.Results(seen) {
		owners[s.Vantage] = s
	}
	for s := range orderLook.Results(seen) {
		out.Add(judgeOrder(s, scope.Topology.Domain()))
	}
	for s := range files.Results(seen) {
		if f, got := s.Data(); got {
			if known[f.Text] == nil {
				known[f.Text] = newContent(f.Text, scope.Topology)
			}
			own, _ := owners[s.Vantage].Data()
			v := view{s, f, own, owners[s.Vantage].ProbeError(), known[f.Text], scope, all.own}
			all.views = append(all.views, v)
			all.own[strings.ToLower(v.Vantage)] = v.Addresses
			continue
		}
		all.unseen = append(all.unseen, s.Vantage)
		for _, c := range catalogue {
			if !slices.Contains([]*checks.Check{agreement, precedence, managed}, c) {
				out.Add(c.UnknownFromProbe(s, hostsFile))
			}
		}
	}
	for s := range managerLook.Results(seen) {
		m, _ := s.Data()
		all.keep[s.Vantage] = m.keep()
		out.Add(all.judgeManaged(s))
	}
	unknown := all.judgeUnknown(scope.Topology)
	unlisted := all.unlisted(scope.Topology, unknown)
	for _, v := range all.views {
		out.Add(keeping(all.keep[v.Vantage], append(v.judge(), v.judgeNodes(out, unknown, unlisted)...))...)
	}
	for _, name := range slices.Sorted(maps.Keys(unknown)) {
		out.Add(unknown[name])
	}
	out.Add(all.judgeAgreement(scope.Topology)...)
	return out.Findings(), nil
}

// A fleet is the file of every node that looked.
type fleet struct {
	views  []view
	unseen []string                 // the nodes whose file could not be seen
	own    map[string][]netip.Addr  // of each node's interfaces, by its name in lower case
	keep   map[string]checks.Remedy // what makes a change of its file last, by node
}

// A view is /etc/hosts as one node has it.
type view struct {
	checks.ProbeResult[checks.NoParams, file]
	file
	machine
	machineUnseen checks.ProbeError // why not all of the machine was seen
	*content
	scope checks.Scope
	own   map[string][]netip.Addr // as in the fleet
}

// node is the one that has the file.
func (v view) node() platform.Node {
	n := v.scope.Node(v.Vantage)
	n.Name = v.Vantage
	return n
}

// A content is what a file says.
type content struct {
	lines []platform.HostsLine
	// Lines by the names on them in lower case: those that the system reads, and
	// those with a problem.
	named, spoilt map[string][]platform.HostsLine
	nodes         map[string]string                 // the platform's, by their names in lower case
	first         map[netip.Addr]platform.HostsLine // that the system reads for each address
	unique        bool                              // no name has two addresses, and no two nodes share one
}

func newContent(text string, t platform.Topology) *content {
	c := &content{
		lines: platform.ParseHosts(text), first: map[netip.Addr]platform.HostsLine{},
		named: map[string][]platform.HostsLine{}, spoilt: map[string][]platform.HostsLine{}, nodes: map[string]string{},
	}
	for _, n := range t.Nodes {
		c.nodes[strings.ToLower(n.Name)] = n.Name
	}
	for _, l := range c.lines {
		if l.Read() {
			index(c.named, l, strings.ToLower)
			if _, found := c.first[l.Address]; !found {
				c.first[l.Address] = l
			}
		}
		if l.Problem != "" {
			l.Names = asItLooks(l)
			index(c.spoilt, l, meant)
		}
	}
	return c
}

// index adds the line under each of its names, once.
func index(lines map[string][]platform.HostsLine, l platform.HostsLine, key func(string) string) {
	for _, name := range l.Names {
		k := key(name)
		if have := lines[k]; len(have) == 0 || have[len(have)-1].Line != l.Line {
			lines[k] = append(have, l)
		}
	}
}

// meant is the name without superfluous dots and commas at its end.
func meant(name string) string { return strings.ToLower(strings.TrimRight(name, ".,;")) }

// lookup returns the lines that the system finds for a name.
func (c *content) lookup(name string) []platform.HostsLine { return c.named[strings.ToLower(name)] }

func (c *content) isNode(name string) bool { return c.nodes[meant(name)] != "" }

func isIPv4(l platform.HostsLine) bool { return l.Address.Is4() }

func onLoopback(l platform.HostsLine) bool { return l.Address.IsLoopback() }

func outside(l platform.HostsLine) bool { return isIPv4(l) && !onLoopback(l) }

func holds(l platform.HostsLine, name string) bool {
	return slices.ContainsFunc(l.Names, func(n string) bool { return strings.EqualFold(n, name) })
}

// at is a line as a person names it.
func at(l platform.HostsLine) string { return fmt.Sprintf("%s:%d", hostsFile, l.Line) }

// judge judges the file by itself.
func (v view) judge() []checks.Finding {
	return slices.Concat(v.judgeSyntax(), []checks.Finding{v.judgeLocalhost(), v.judgeSelf()}, v.judgeDuplicates(), v.judgeIPv6())
}

// keeping has the remedies keep what they change.
func keeping(keep checks.Remedy, found []checks.Finding) []checks.Finding {
	for i, f := range found {
		if len(f.Remedy) > 0 {
			found[i] = f.WithRemedy(f.Remedy.Then(keep))
		}
	}
	return found
}

// blame names what explains that the system does not find a name here: there is no
// file, or the line that holds the name has a problem.
func (v view) blame(f checks.Finding, name string) checks.Finding {
	if v.Missing || v.Flaw != (text.Flaw{}) {
		return f.CausedBy(syntax.Ref(hostsFile))
	}
	lines := v.spoilt[strings.ToLower(name)]
	for _, l := range lines[:min(len(lines), most)] {
		f = f.CausedBy(syntax.Ref(at(l)))
	}
	return f
}

// say fails where the matter is serious, and warns elsewhere.
func say(c *checks.Check, serious bool) func(b checks.Basis, target, format string, args ...any) checks.Finding {
	if serious {
		return c.Fail
	}
	return c.Warn
}

// most bounds how many findings of one check a file may cause: a broken file of a
// hundred thousand lines is one mistake.
const most = 20

// orPass are the findings of a check, bounded; without any it passes.
func (v view) orPass(c *checks.Check, findings []checks.Finding, pass string, args ...any) []checks.Finding {
	more := len(findings) - most
	switch {
	case len(findings) == 0:
		return []checks.Finding{c.Pass(v, hostsFile, pass, args...)}
	case more <= 0:
		return findings
	}
	slices.SortStableFunc(findings, func(a, b checks.Finding) int { return cmp.Compare(a.Status, b.Status) }) // fail before warn
	rest := say(c, findings[most].Status == checks.Fail)(v, hostsFile+" (others)", "%d more are not shown", more)
	return append(findings[:most:most], rest)
}

// judgeSyntax judges the lines that the system does not read as they were meant.
func (v view) judgeSyntax() []checks.Finding {
	if v.Missing {
		return []checks.Finding{syntax.Fail(v, hostsFile, "%s does not exist", hostsFile).WithRemedy(v.listAll(v.scope.Topology.Nodes))}
	}
	if v.Flaw != (text.Flaw{}) {
		return []checks.Finding{syntax.Fail(v, hostsFile, "%s", v.Flaw.Misleads(hostsFile, "the system")).WithRemedy(unflaw(hostsFile, v.Flaw))}
	}
	var out []checks.Finding
	for _, l := range v.lines {
		if l.Problem != "" {
			out = append(out, v.badLine(l))
		}
	}
	return v.orPass(syntax, out, "the system reads all lines (%d)", len(v.lines))
}

var problems = map[string]string{
	platform.HostsReversed:   "the name comes before the address: the system ignores the line",
	platform.HostsNotAddress: "the line does not begin with an address: the system ignores it",
	platform.HostsNoName:     "there is no name after the address: the system ignores the line",
	platform.HostsBadName:    "one of the names is not a valid host name and cannot be looked up",
}

// badLine fails a line that hides a node, or that was meant to name a machine; any
// other line that the system ignores may be a note without its "#".
func (v view) badLine(l platform.HostsLine) checks.Finding {
	if f, flawed := v.flawedLine(l); flawed {
		return f
	}
	want, fix := "an address, the full name, the short name", byHand(l)
	switch l.Problem {
	case platform.HostsReversed:
		want = line(l.Address, l.Names...)
		fix = rewrite(l, want)
	case platform.HostsBadName:
		want = "names of letters, digits, hyphens and dots, not ending in a dot"
	}
	serious := l.Problem == platform.HostsReversed || slices.ContainsFunc(l.Names, v.isNode)
	return say(syntax, serious)(v, at(l), "%s", problems[l.Problem]).Got("%s", shown(l)).Want("%s", clip(want)).WithRemedy(fix)
}

// localhostWord is the playbook's own pattern: it skips comment lines, but not
// comments after a name.
var localhostWord = regexp.MustCompile(`(?:^|\s)localhost(?:\s|$)`)

func (v view) judgeLocalhost() checks.Finding {
	right := xslices.Filter(v.lookup("localhost"), func(l platform.HostsLine) bool { return l.Address == localAddress })
	missing := len(right) == 0
	lines := xslices.Filter(v.lines, func(l platform.HostsLine) bool {
		return strings.Contains(l.Raw, "localhost") && localhostWord.MatchString(l.Raw)
	})
	kept := slices.IndexFunc(right, func(l platform.HostsLine) bool { return localhostWord.MatchString(l.Raw) })
	others := xslices.Filter(lines, func(l platform.HostsLine) bool { return kept < 0 || l.Line != right[kept].Line })
	serious, faults := v.localhostFaults(missing, lines)
	if len(faults) == 0 {
		return localhost.Pass(v, "localhost", "localhost is 127.0.0.1 only")
	}
	f := say(localhost, serious)(v, "localhost", "%s", checks.JoinTexts(faults, "; ")).
		Got("%s", cmp.Or(shown(lines...), shown(right...), "no localhost")).Want("127.0.0.1 localhost").WithRemedy(localhostFix(kept < 0, others))
	if flaw := v.hiding("localhost"); missing && flaw != (text.Flaw{}) {
		f = f.WithRemedy(unflaw(hostsFile, flaw))
	}
	return v.blame(f, "localhost")
}

// localhostFaults says what is wrong with the localhost lines, and whether it is
// serious.
func (v view) localhostFaults(missing bool, lines []platform.HostsLine) (serious bool, faults []checks.Text) {
	release := v.scope.Vantage(v.Vantage).Release
	add := func(matters bool, fault checks.Text, consequence string) {
		if matters {
			serious = true
			fault = checks.Textf("%s%s", fault, consequence)
		}
		faults = append(faults, fault)
	}
	if missing {
		add(v.scope.Node(v.Vantage).Has(platform.Mailstore) && release.Before(platform.R26_6),
			checks.Textf("there is no line `127.0.0.1 localhost`"), ", without which zmconfigd does not start on a mailstore")
	}
	if slices.ContainsFunc(lines, func(l platform.HostsLine) bool { return l.Read() && l.Address.Is6() }) {
		add(true, checks.Textf("localhost is on an IPv6 line"), "")
	}
	if len(lines) == 0 && release.Requires(platform.OneLocalhost) && v.scope.Vantage(v.Vantage).Phase == checks.Preinstall {
		add(true, checks.Textf("the playbook stops unless a line has localhost as a word of its own, in lower case"), "")
	}
	if len(lines) > 1 {
		add(release.Requires(platform.OneLocalhost), checks.Textf("%d lines have localhost", len(lines)), ", and the playbook allows only one")
	}
	return serious, faults
}

func (v view) judgeIPv6() []checks.Finding {
	var out []checks.Finding
	for _, l := range v.lines {
		if !l.Read() || !l.Address.Is6() || stock(l) {
			continue
		}
		node := slices.IndexFunc(l.Names, v.isNode)
		f := say(ipv6, node >= 0 || holds(l, "localhost"))(v, at(l), "%s has the IPv6 address %s", clip(l.Names[max(node, 0)]), l.Address).
			Got("%s", shown(l)).Want("IPv4 addresses only").WithRemedy(v.dropIPv6(l, l.Names[max(node, 0)]))
		if holds(l, "localhost") {
			f = f.CausedBy(localhost.Ref("localhost"))
		}
		if onLoopback(l) && holds(l, v.Vantage) {
			f = f.CausedBy(self.Ref(v.Vantage))
		}
		out = append(out, f)
	}
	return v.orPass(ipv6, out, "only the stock ip6-… names have IPv6 addresses")
}

// stock says whether the line is one of Ubuntu's and Debian's own, such as
// `::1 ip6-localhost ip6-loopback`, which the manual calls correct, or
// `ff02::1 ip6-allnodes`: none of them does any harm.
func stock(l platform.HostsLine) bool {
	return !slices.ContainsFunc(l.Names, func(n string) bool { return !strings.HasPrefix(n, "ip6-") })
}
