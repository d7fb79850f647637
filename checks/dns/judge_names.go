package dns

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/platform"
)

// A census judges what each vantage was told of each node.
type census struct {
	out   *checks.Tally
	nodes []expected
	gaps  []*gap
}

// expected is a node as records spell it. address is empty where a record of it would not be right.
type expected struct{ name, address string }

func newCensus(out *checks.Tally, all []view) *census {
	c := &census{out: out}
	if len(all) == 0 {
		return c
	}
	for _, n := range all[0].platform.Nodes {
		e, own := expected{name: strings.ToLower(n.Name)}, all[0].ownOf(n)
		if a := n.Address.String(); n.Address.IsGlobalUnicast() && !isAddress(n.Name) && (len(own) == 0 || slices.Contains(own, a)) {
			e.address = a
		}
		c.nodes = append(c.nodes, e)
	}
	return c
}

// judgeNames judges what DNS knows of each node.
func (c *census) judgeNames(v view) {
	ours, seen := v.ours(), checks.Combine(v.Members...)
	both := checks.Combine(seen, v.hosts.Proof())
	lines, _ := v.hosts.Data()
	var found []checks.Finding
	noA, noPTR := absences{}, absences{}
	for i, n := range v.platform.Nodes {
		e := c.nodes[i]
		resolves := v.unanimous(question{"A", e.name}, e.address)
		if !resolves || !c.out.CountPasses(forward, seen, 1) {
			replies, proof := v.replies("A", n.Name)
			noA.note(replies, absence{i, len(found)})
			found = append(found, v.judgeForward(n, replies, proof))
		}
		if !resolves || !slices.Equal(lines[e.name], []string{e.address}) || !c.out.CountPasses(agreement, both, 1) {
			replies, proof := v.replies("A", n.Name)
			found = append(found, v.judgeAgreement(n, replies, proof))
		}
		if !v.unanimous(question{"PTR", e.address}, e.name) || !c.out.CountPasses(reverse, seen, 1) {
			f := v.judgeNodePTR(n, ours)
			if replies, _ := v.replies("PTR", e.address); f.Status != checks.Skip && !isPublic(n.Address) {
				noPTR.note(replies, absence{i, len(found)})
			}
			found = append(found, f)
		}
	}
	for _, lacking := range []absences{noA, noPTR} {
		for failure, all := range lacking { // at most one is of most nodes
			c.sumUp(v, found, failure, all)
		}
	}
	c.out.Add(found...)
}

// unanimous says whether every resolver answers a question with one value alone, and one of them
// from DNS.
func (v view) unanimous(q question, value string) bool {
	fromDNS := false
	for i := range v.Members {
		r := &v.Members[i]
		a := r.asked[q]
		if value == "" || a.Rcode != "NOERROR" || len(a.Values) != 1 || a.Values[0] != value {
			return false
		}
		fromDNS = fromDNS || !r.ownWord(a)
	}
	return fromDNS
}

// An absence is a node without a record, and the finding that says so.
type absence struct{ node, finding int }

// absences are kept by how the resolvers fail, such as "REFUSED"; "" where they know of no record.
type absences map[string][]absence

// note adds a node of which no resolver has a record, if all give the same reason.
func (all absences) note(replies []reply, a absence) {
	if len(replies) == 0 {
		return
	}
	failure := replies[0].failure()
	if !slices.ContainsFunc(replies, func(r reply) bool { return len(r.Values) > 0 || r.failure() != failure }) {
		all[failure] = append(all[failure], a)
	}
}

// failure is what came back in place of an answer; empty where the server knew.
func (a answer) failure() string {
	if a.useful() {
		return ""
	}
	return cmp.Or(a.Rcode, a.text())
}

// A gap is the records of one type that some resolvers lack of most nodes: a zone that was never
// filled, or resolvers that do not know it, or cannot ask for it.
type gap struct {
	check   *checks.Check
	servers string
	failure string
	seen    checks.Provenance
	nodes   map[int]bool
	failed  bool
}

func (g *gap) target() string {
	if g.failure != "" {
		return "nodes at " + g.servers + " (" + g.failure + ")"
	}
	return "nodes at " + g.servers
}

// sumUp makes the findings parts of a gap, if they are of most nodes.
func (c *census) sumUp(v view, found []checks.Finding, failure string, all []absence) {
	if len(all) < 2 || 2*len(all) <= len(c.nodes) {
		return
	}
	asked := v.behind()
	if len(asked) == 0 {
		asked = v.Members
	}
	g := &gap{
		check: found[all[0].finding].Check, servers: strings.Join(cluster.NodeNames(asked), ", "), failure: failure,
		seen: checks.Combine(asked...), nodes: map[int]bool{},
	}
	if i := slices.IndexFunc(c.gaps, func(o *gap) bool { return o.check == g.check && o.target() == g.target() }); i < 0 {
		c.gaps = append(c.gaps, g)
	} else {
		g = c.gaps[i]
	}
	g.seen = checks.Combine(g.seen, checks.Combine(v.Members...))
	for _, a := range all {
		f := &found[a.finding]
		f.Whole, f.Needs = g.check.Ref(g.target()), nil
		g.nodes[a.node], g.failed = true, g.failed || f.Status == checks.Fail
	}
}

// judgeGaps says once what each gap is, with the records that fill it.
func (c *census) judgeGaps(t platform.Topology) {
	for _, g := range c.gaps {
		say, recordType := g.check.Warn, "PTR"
		if g.failed {
			say = g.check.Fail
		}
		if g.check == forward {
			recordType = "A"
		}
		f := say(g.seen, g.target(), "%d of the %d nodes have no %s record in DNS", len(g.nodes), len(c.nodes), recordType).
			Got("no record at %s", g.servers)
		lines := []string{"on the DNS server, add these records; if it has them, the nodes ask the wrong resolvers"}
		if g.failure != "" {
			f = say(g.seen, g.target(), "the %s records of %d of the %d nodes cannot be looked up: %s", recordType, len(g.nodes), len(c.nodes), g.failure).
				Got("%s at %s", g.failure, g.servers)
			lines = []string{"let the resolvers serve the zone of these records, or forward it to a server that does"}
		}
		for i, e := range c.nodes {
			if t.Nodes[i].Guessed() && recordType == "A" {
				e.address = ""
			}
			if g.nodes[i] && checks.IsShellSafe(e.name) {
				lines = append(lines, e.record(recordType))
			}
		}
		c.out.Add(f.Want("a record for each node").WithRemedy(checks.Advise(strings.Join(lines, "\n"))).AsGroup())
	}
}

// record is the line of a zone file.
func (e expected) record(recordType string) string {
	switch q, _ := wireQuestion(question{"PTR", e.address}); {
	case !checks.IsShellSafe(e.address):
		return e.name + ": with the address that the other nodes reach it at"
	case recordType == "PTR":
		return q.Name + " IN PTR " + e.name + "."
	}
	return e.name + ". IN A " + e.address
}
