package mesh

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A view is the mesh as the agent of one node sees it.
type view struct {
	checks.ProbeResult[ask, report]
	report
	scope     checks.Scope
	losses    checks.ProbeResult[checks.NoParams, losses] // from the log of the same node
	names     map[string]string                           // of nodes, by the names of their members in lower case
	members   map[string][]member                         // by node, or by their own name when no node is called so
	servers   []server                                    // of the inventory; without one, of the mesh
	voteless  []server                                    // according to autopilot
	joining   []server                                    // of these, those that came back a moment ago
	unhealthy []server                                    // according to autopilot
	atHome    int                                         // how many members have the address of their node
	all       *together
}

// What the agents of all nodes report together.
type together struct {
	unhealthy []server // according to autopilot
	hasLeader bool     // some node that is not alone sees one
	hasNone   bool     // some server that is not alone sees none
	idle      []server // those that report themselves that they do not run, or have no leader
	spare     int      // the least that autopilot says can be lost; -1: it was not seen
}

// Node is the node of the agent.
func (v view) Node() string { return v.Vantage }

// A server of the mesh is named by its node, or by its address when it belongs to
// no known node.
type server string

func (s server) Node() string { return string(s) }

func join(servers []server) string { return strings.Join(cluster.NodeNames(servers), ", ") }

// consul is a command that takes the administration token, on a server that has it.
func (v view) consul(command string) checks.Remedy {
	command = "export CONSUL_HTTP_TOKEN=$(gpg -qdo - " + credentials + " | tar xOf - " + secretFile + " | jq .SecretID -r)\n" + command
	if len(v.servers) == 0 {
		return checks.Run(command)
	}
	return checks.RunOn(v.servers[0].Node(), command)
}

func judge(scope checks.Scope, seen checks.Observations) (out []checks.Finding, clusters []checks.Cluster) {
	views := viewsOf(scope, seen)
	witnesses := xslices.Filter(views, func(v view) bool { return !v.cutOff() })
	for _, v := range views {
		c := v.cluster()
		if len(c.Members) > 0 && (v.inventory() || len(v.Members.Value) > 0) {
			clusters = append(clusters, c)
		}
		out = append(out, cluster.ClearRefutedOutages(v.judge(witnesses, c), func(*checks.Check) bool { return v.all.hasLeader })...)
	}
	for s := range directory.Results(seen) {
		out = append(out, judgeLDAP(s))
	}
	for s := range setups.Results(seen) {
		out = append(out, judgePending(s))
	}
	return out, clusters
}

// viewsOf are the views of all nodes, in the order of their names.
func viewsOf(scope checks.Scope, seen checks.Observations) []view {
	lost := map[string]checks.ProbeResult[checks.NoParams, losses]{}
	for s := range journals.Results(seen) {
		lost[s.Vantage] = s
	}
	all := &together{spare: -1}
	var out []view
	for s := range agents.Results(seen) {
		v := newView(scope, s)
		v.losses, v.all = lost[s.Vantage], all
		_, leaderless := v.leaderless()
		isServer := slices.Contains(v.servers, server(v.Vantage))
		if isServer && (leaderless || v.Contact.State != "") {
			all.idle = append(all.idle, server(v.Vantage))
		}
		if out = append(out, v); v.alone() {
			continue
		}
		all.hasLeader = all.hasLeader || v.Leader.Value != "" && !leaderless && !v.unconfirmed()
		all.hasNone = all.hasNone || isServer && leaderless
		all.unhealthy = append(all.unhealthy, v.unhealthy...)
		if a := v.Autopilot.Value; a != nil && !a.unknown() && (all.spare < 0 || a.FailureTolerance < all.spare) {
			all.spare = max(a.FailureTolerance, 0)
		}
	}
	return out
}

func newView(scope checks.Scope, s checks.ProbeResult[ask, report]) view {
	said, _ := s.Data()
	v := view{ProbeResult: s, report: said, scope: scope, names: map[string]string{}, members: map[string][]member{}}
	for _, n := range scope.Topology.Nodes {
		// The names that the setup gives.
		dashed := strings.ReplaceAll(strings.ToLower(n.Name), ".", "-")
		for _, name := range []string{"server-" + dashed, "agent-" + dashed, strings.ToLower(n.Name)} {
			v.names[name] = n.Name
		}
	}
	for _, m := range v.Members.Value {
		name := v.node(m.Name)
		v.members[name] = append(v.members[name], m)
	}
	for _, n := range scope.Topology.Nodes {
		if current(v.members[n.Name]).Addr == n.Address.String() {
			v.atHome++
		}
	}
	slices.Sort(v.Peers.Value)
	v.servers = v.meshServers()
	if a := v.Autopilot.Value; a != nil {
		for _, s := range a.Servers {
			if !s.Voter {
				v.voteless = append(v.voteless, v.at(s.Address))
			}
			if !s.Voter && s.Joining && s.SerfStatus == serfAlive {
				v.joining = append(v.joining, v.at(s.Address))
			}
			if !s.Healthy && !a.unknown() {
				v.unhealthy = append(v.unhealthy, v.at(s.Address))
			}
		}
	}
	return v
}

func (v view) inventory() bool { return v.scope.Topology.Inventory != nil }

// node is the node behind the name of a member; the name itself when there is none.
func (v view) node(name string) string { return cmp.Or(v.names[strings.ToLower(name)], name) }

// meshServers are those of the inventory. Without one they are taken from the
// members, and without these from what the topology assumes.
func (v view) meshServers() []server {
	var out []server
	if v.inventory() || len(v.Members.Value) == 0 {
		for _, n := range v.scope.Topology.With(platform.Mesh) {
			out = append(out, server(n.Name))
		}
		return out
	}
	for _, m := range v.Members.Value {
		if m.server() && m.Status != left {
			out = append(out, server(v.node(m.Name)))
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func (v view) judge(witnesses []view, c checks.Cluster) []checks.Finding {
	own, blind := v.judgeAgent()
	if blind != "" {
		return append([]checks.Finding{own}, v.unknown(blind)...)
	}
	return slices.Concat(
		[]checks.Finding{own, v.judgeLeader(witnesses), v.judgePeers(witnesses), v.judgeAutopilot(), v.judgeToken(), v.judgeTolerance(c)},
		v.judgeMembers(witnesses), v.judgeServices(),
	)
}

// unseen is the finding on a request that the agent refused, as a rule because it
// forwards it to the leader. One that was not made has no reason.
func (v view) unseen(c *checks.Check, why checks.ProbeError) checks.Finding {
	if why == (checks.ProbeError{}) {
		return c.Unknown(v, mesh, "not asked: the mesh has no leader").CausedBy(leader.Ref(mesh))
	}
	if v.Disowned {
		return c.CouldNotCheck(v, mesh, "%s", why).CausedBy(agent.Ref(v.Vantage))
	}
	return c.CouldNotCheck(v, mesh, "%s", why).CausedBy(leader.Ref(mesh))
}

// count gives "1 peer", "3 peers".
func count(n int, what string) checks.Amount {
	if n == 1 {
		return checks.Amount("1 " + what)
	}
	return checks.Amount(fmt.Sprintf("%d %ss", n, what))
}

func judgePending(s checks.ProbeResult[checks.NoParams, []string]) checks.Finding {
	switch waiting, got := s.Data(); {
	case !got:
		return pending.UnknownFromProbe(s, s.Vantage)
	case len(waiting) > 0:
		return pending.Warn(s, s.Vantage, "setup scripts waiting to be run on this node: %d", len(waiting)).
			Got("%s", strings.Join(waiting, ", ")).Want("none")
	}
	return pending.Pass(s, s.Vantage, "no setup script is waiting on this node")
}
