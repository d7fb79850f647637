package mesh

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// leaderless reports whether there is no leader, and in which words the agent
// said so.
func (v view) leaderless() (string, bool) {
	if _, got := v.Data(); !got || v.Contact != (peer.Contact{}) {
		return "", false
	}
	if v.Leader == (answer[string]{}) {
		return `""`, true
	}
	if why, said := v.refusal(noLeader); said {
		return why.Words, true
	}
	return v.Leader.Unseen.String(), v.serverless()
}

// unconfirmed says whether a leader is named, but gave no answer to what was forwarded to it:
// one that is dead is still named until the others miss it.
func (v view) unconfirmed() bool {
	why := v.Services.Unseen
	return v.Leader.Value != "" && (why.Code == checks.CodeTimeout || strings.HasPrefix(why.Words, "HTTP 500"))
}

// judgeUnconfirmed fails where the agent says that the leader cannot be reached.
func (v view) judgeUnconfirmed() checks.Finding {
	name, why := v.at(v.Leader.Value).Node(), v.Services.Unseen
	f := leader.Unknown(v, mesh, "%s is named as the leader, but did not answer a request", name)
	if why.Code == untracked || why.Code == noServer {
		f = leader.Fail(v, mesh, "%s is named as the leader, but requests do not reach it", name).Want("a response of the leader").
			WithRemedy(checks.RunOn(name, whyLeaderless).Repeatable())
	}
	return f.Got("%s", why).CausedBy(members.Ref(name), agent.Ref(name))
}

// leads is the server that leads, by the address that the agent reports.
func (v view) leads() string {
	at, err := netip.ParseAddrPort(v.Leader.Value)
	if err != nil {
		return ""
	}
	for _, n := range v.scope.Topology.Nodes {
		if n.Address == at.Addr() {
			return n.Name
		}
	}
	return ""
}

func (v view) judgeLeader(views []view) checks.Finding {
	if said, ok := v.leaderless(); ok {
		if v.all.hasLeader {
			return leader.Fail(v, mesh, "this node sees no leader, although others do").Got("%s", said).Want(`"IP:8300"`).
				WithRemedy(checks.RunHere(whyLeaderless).Repeatable())
		}
		f := leader.Fail(v, mesh, "the mesh has no leader").Got("%s", said).Want(`"IP:8300"`).WithRemedy(cluster.RunOnEach(v.servers, whyLeaderless).Repeatable()).AsOutage()
		if working := v.working(); working.AtLeast(v.quorum()) != cluster.Yes {
			f = cluster.CausedByMembers(cluster.CausedByMembers(f, members, working.No), agent, working.Unseen)
		}
		return f
	}
	if !v.Leader.seen() {
		return leader.CouldNotCheck(v, mesh, "%s", v.Leader.Unseen)
	}
	if v.unconfirmed() {
		return v.judgeUnconfirmed()
	}
	for _, other := range views {
		if other.Leader.Value == "" || other.Leader.Value == v.Leader.Value {
			continue
		}
		said := fmt.Sprintf("%s reports %s, %s reports %s", v.Vantage, v.Leader.Value, other.Vantage, other.Leader.Value)
		if v.Peers.seen() && other.Peers.seen() && !slices.Equal(v.Peers.Value, other.Peers.Value) {
			here, there := alike(views, v), alike(views, other)
			if len(here) > len(there) { // then that node says so
				continue
			}
			return leader.Fail(v, mesh, "there are two meshes: this node and %s report different leaders and different peers", strings.Join(there, ", ")).
				Got("%s", said).Want("one leader").WithRemedy(checks.RunHere("consul members\n" + whyLeaderless).Repeatable())
		}
		// The nodes did not look at the same instant.
		return leader.Warn(v, mesh, "this node and %s report different leaders: the leader is changing", other.Vantage).
			Got("%s", said).Want("one leader").WithRemedy(cluster.RunOnEach(v.servers, lastHour+" leader").Repeatable())
	}
	return leader.Pass(v, mesh, "the mesh has a leader").Got("%s", v.at(v.Leader.Value).Node())
}

// alike are the nodes that report the same peers as one of them.
func alike(views []view, one view) []string {
	return cluster.NodeNames(xslices.Filter(views, func(o view) bool { return o.Peers.seen() && slices.Equal(o.Peers.Value, one.Peers.Value) }))
}

// at is the server at the address of a peer: the one whose member has it, else the
// node. Nodes may be known by other addresses than the mesh uses.
func (v view) at(address string) server {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return server(address)
	}
	for _, m := range v.Members.Value {
		if m.Addr == host && m.Status != left {
			return server(v.node(m.Name))
		}
	}
	for _, n := range v.scope.Topology.Nodes {
		if n.Address.String() == host && len(v.members[n.Name]) == 0 {
			return server(n.Name)
		}
	}
	return server(address)
}

func (v view) judgePeers(views []view) checks.Finding {
	if !v.Peers.seen() {
		return v.unseen(peers, v.Peers.Unseen)
	}
	var have, missing, foreign []server
	for _, address := range v.Peers.Value {
		s := v.at(address)
		if have = append(have, s); v.inventory() && !slices.Contains(v.servers, s) {
			foreign = append(foreign, s)
		}
	}
	slices.Sort(have)
	if v.inventory() {
		missing = xslices.Filter(v.servers, func(s server) bool { return !slices.Contains(have, s) })
	}
	saw := join(have)
	switch n := len(have); {
	case !v.inventory() && n != 1 && n != 3:
		return peers.Warn(v, mesh, "the mesh has %s: Carbonio uses 1 or 3 mesh servers", count(n, "peer")).Got("%s", saw).
			WithRemedy(v.consul("consul operator raft list-peers; consul members").Repeatable())
	case len(foreign) > 0 && !v.Members.seen(): // their addresses may be others than those of the inventory
		return peers.Unknown(v, mesh, "could not check which nodes have the addresses %s: %s", join(foreign), v.Members.Unseen).CausedBy(agent.Ref(v.Vantage)).Got("%s", saw)
	case len(missing)+len(foreign) > 0:
		f := peers.Fail(v, mesh, "the peers are not the mesh servers of the inventory: missing: %s; not in the inventory: %s", cmp.Or(join(missing), "none"), cmp.Or(join(foreign), "none"))
		return cluster.CausedByMembers(f, members, missing).Got("%s", saw).Want("%s", join(v.servers)).WithRemedy(v.peersRemedy(missing, foreign))
	case len(v.voteless) > len(v.joining):
		return peers.Fail(v, mesh, "without a vote: %s", join(v.voteless)).Got("%s", saw).Want("every peer with a vote").
			WithRemedy(v.consul("consul operator autopilot get-config; consul operator raft list-peers").Repeatable())
	case len(v.joining) > 0:
		return peers.Warn(v, mesh, "%s came back a moment ago, and gets its vote when it has been stable for ten seconds", join(v.joining)).
			Got("%s", saw).Want("every peer with a vote").WithRemedy(v.consul("consul operator raft list-peers     # in a minute").Repeatable())
	}
	for _, o := range views {
		if o.Peers.seen() && v.Leader.Value != "" && o.Leader.Value == v.Leader.Value && !slices.Equal(o.Peers.Value, v.Peers.Value) {
			return peers.Warn(v, mesh, "this node and %s report different peers of one leader", o.Vantage).
				Got("%s: %s; %s: %s", v.Vantage, strings.Join(v.Peers.Value, ", "), o.Vantage, strings.Join(o.Peers.Value, ", ")).
				Want("the same peers").WithRemedy(v.consul("consul operator raft list-peers").Repeatable())
		}
	}
	return peers.Pass(v, mesh, "the mesh has %s", count(len(have), "peer")).Got("%s", saw)
}

// peersRemedy restarts servers that are no peers, and removes peers that nobody is
// behind. Who is alive as one is to be added to the inventory, or to leave.
func (v view) peersRemedy(missing, foreign []server) checks.Remedy {
	out := cluster.RunOnEach(missing, restart)
	for _, s := range foreign {
		_, err := netip.ParseAddrPort(s.Node())
		switch {
		case err == nil:
			out = out.Then(v.consul("consul operator raft remove-peer -address=" + s.Node() + "     # if it will not come back"))
		case checks.IsShellSafe(s.Node()):
			out = out.Then(checks.Advise("add "+s.Node()+" to [serviceDiscoverServers] in the inventory; or:"), checks.RunOn(s.Node(), "consul leave"))
		}
	}
	return out
}

func (v view) judgeAutopilot() checks.Finding {
	a := v.Autopilot.Value
	switch {
	case a == nil && v.Token.Elsewhere:
		return autopilot.Skip(v, mesh, "reported only to holders of the administration token: the mesh servers")
	case a == nil && v.Token.Unseen != checks.ProbeError{}:
		return autopilot.Unknown(v, mesh, "reported only to holders of the administration token: %s", v.Token.Unseen)
	case a == nil:
		return v.unseen(autopilot, v.Autopilot.Unseen).CausedBy(token.Ref(v.Vantage))
	}
	const want = "Healthy: true, FailureTolerance: 1 or more"
	saw := checks.Textf("Healthy: %t, FailureTolerance: %d", a.Healthy, a.FailureTolerance)
	switch {
	case a.unknown():
		return autopilot.Warn(v, mesh, "autopilot knows no healthy server yet: its leader is new").Got("%s", saw).Want("%s", want).
			WithRemedy(cluster.RunOnEach(v.servers, lastHour+" leader").Repeatable())
	case len(v.unhealthy) > 0:
		f := autopilot.Fail(v, mesh, "autopilot reports %s as unhealthy", join(v.unhealthy)).Got("%s", saw).Want("%s", want).WithRemedy(v.autopilotRemedy())
		return cluster.CausedByMembers(f, members, v.unhealthy)
	case len(a.Servers) == 1 && len(v.servers) <= 1:
		return autopilot.Pass(v, mesh, "the mesh reports itself healthy; there is only one server: none can be lost").Got("%s", saw)
	case len(v.joining) > 0 && a.Healthy:
		return autopilot.Warn(v, mesh, "the mesh has %s and can lose none before %s has its vote", count(len(a.Servers), "server"), join(v.joining)).
			Got("%s", saw).Want("%s", want).WithRemedy(v.consul("consul operator raft list-peers     # in a minute").Repeatable())
	case !a.Healthy || a.FailureTolerance < 1:
		f := autopilot.Fail(v, mesh, "the mesh has %s and can lose none", count(len(a.Servers), "server")).Got("%s", saw).Want("%s", want).
			WithRemedy(v.consul("consul operator raft list-peers; consul members").Repeatable())
		return cluster.CausedByMembers(f, members, v.working().No).CausedBy(peers.Ref(mesh))
	}
	return autopilot.Pass(v, mesh, "the mesh reports itself healthy").Got("%s", saw)
}

// unknown says whether autopilot knows the health of no server, not even that of its
// leader: a new one has asked nobody yet.
func (a *autopilotHealth) unknown() bool {
	return len(a.Servers) != 1 && !slices.ContainsFunc(a.Servers, func(s raftServer) bool { return s.Healthy })
}

// autopilotRemedy restarts servers that are gone; one that is alive and does not keep up
// is looked at. Of one that has just come back the members know before autopilot does.
func (v view) autopilotRemedy() checks.Remedy {
	var gone, alive []server
	for _, s := range v.Autopilot.Value.Servers {
		switch {
		case s.Healthy:
		case s.SerfStatus == serfAlive, v.serves(v.at(s.Address)):
			alive = append(alive, v.at(s.Address))
		default:
			gone = append(gone, v.at(s.Address))
		}
	}
	return cluster.RunOnEach(gone, restart).Then(cluster.RunOnEach(alive, inspect).Repeatable())
}

func (v view) judgeToken() checks.Finding {
	const without = "votes and autopilot stay unknown"
	from, why := v.Token.From, v.Autopilot.Unseen
	switch {
	case v.Token.Elsewhere:
		return token.Skip(v, v.Vantage, "the mesh servers hold the token, and the configuration has none")
	case v.Token.Unseen != checks.ProbeError{}:
		return token.Unknown(v, v.Vantage, "no token was found, so %s: %s", without, v.Token.Unseen)
	case why.Code == forbidden:
		return token.Fail(v, v.Vantage, "the mesh rejects the token from %s, so %s", from, without).
			Got("%s", why).Want("a token of this mesh with operator:read")
	case v.Autopilot.Value != nil:
		return token.Pass(v, v.Vantage, "the mesh accepts the token from %s", from)
	}
	return token.Unknown(v, v.Vantage, "the token from %s could not be tried: %s", from, cmp.Or(why.String(), "the mesh has no leader")).
		CausedBy(leader.Ref(mesh))
}

// quorum is how many voting servers the mesh needs.
func (v view) quorum() int {
	return (cmp.Or(len(v.Peers.Value), len(v.servers))-len(v.voteless))/2 + 1
}

// voters are the mesh servers, and peers that the inventory does not name but that are
// alive: they vote as well.
func (v view) voters() []server {
	out := slices.Clone(v.servers)
	for _, address := range v.Peers.Value {
		if s := v.at(address); len(v.members[s.Node()]) > 0 && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

// serves says whether the members list a node as a server that is alive.
func (v view) serves(s server) bool {
	return slices.ContainsFunc(v.members[s.Node()], func(m member) bool { return m.server() && m.Status == alive })
}

// working counts the voters that are alive as servers, at an address that has a vote,
// and keep up.
func (v view) working() cluster.PollResult[server] {
	votes := map[server]bool{}
	for _, address := range v.Peers.Value {
		votes[v.at(address)] = true
	}
	return cluster.Poll(v.voters(), func(s server) cluster.Tristate {
		if len(v.Members.Value) == 0 { // every agent is a member: this is no answer
			return cluster.Unknown
		}
		return cluster.FromBool(v.serves(s) && (votes[s] || !v.Peers.seen()) && !slices.Contains(v.voteless, s) && !slices.Contains(v.all.unhealthy, s))
	})
}

// cluster is the mesh as handed up. Servers without a leader may be alive, but
// are of no use. Where autopilot can lose fewer than are seen to vote, its word counts.
func (v view) cluster() checks.Cluster {
	c := checks.Cluster{Check: tolerance, Vantage: v.Vantage, Service: mesh, Members: cluster.NodeNames(v.voters()), Needs: v.quorum()}
	_, turnsAway := v.refusal(limited)
	switch _, leaderless := v.leaderless(); {
	case v.cutOff(), turnsAway, !leaderless && v.unconfirmed():
		c.Members, c.Unseen, c.Needs = cluster.NodeNames(v.servers), cluster.NodeNames(v.servers), len(v.servers)/2+1
	case !leaderless:
		working := v.working()
		c.Able, c.Unseen = cluster.NodeNames(working.Yes), cluster.NodeNames(working.Unseen)
		if v.all.spare >= 0 {
			c.Needs = max(c.Needs, len(c.Able)-v.all.spare)
		}
		if leads := v.leads(); slices.Contains(c.Members, leads) {
			c.Leader = leads
		}
	}
	return c
}

func (v view) judgeTolerance(c checks.Cluster) checks.Finding {
	said, leaderless := v.leaderless()
	saw := checks.Textf("%d of %d servers work, %d needed", len(c.Able), len(c.Members), c.Needs)
	if c.Needs > v.quorum() {
		saw = checks.Textf("%s (FailureTolerance: %d, according to autopilot)", saw, v.all.spare)
	}
	switch spare, _ := cluster.FailureTolerance(c); {
	case leaderless:
		return tolerance.Fail(v, mesh, "the mesh has stopped").Got("%s", said).CausedBy(leader.Ref(mesh)).AsOutage()
	case v.unconfirmed():
		return tolerance.Unknown(v, mesh, "the leader did not answer: it is unknown how many servers can be lost").CausedBy(leader.Ref(mesh))
	case !v.Members.seen():
		return tolerance.Unknown(v, mesh, "could not check which servers are alive: %s", v.Members.Unseen).CausedBy(agent.Ref(v.Vantage))
	case len(v.all.unhealthy) > 0 && v.Autopilot.Value == nil:
		return tolerance.Skip(v, mesh, "judged on the mesh servers: only they see who is alive but not healthy")
	case len(c.Members) == 0:
		return tolerance.Skip(v, mesh, "no mesh server is known")
	case len(c.Members) == 1 && c.Needs == 1:
		return tolerance.Skip(v, mesh, "there is only one mesh server: none can be lost").Got("%s", saw)
	case spare < 1 && len(v.joining) > 0 && len(c.Able)+len(v.joining) > c.Needs:
		return tolerance.Warn(v, mesh, "the mesh can lose no server before %s has its vote", join(v.joining)).Got("%s", saw).
			WithRemedy(v.consul("consul operator raft list-peers     # in a minute").Repeatable())
	case spare < 1:
		f := tolerance.Fail(v, mesh, "the mesh will stop if one more server is lost").Got("%s", saw).
			WithRemedy(cluster.RunOnEach(v.working().No, inspect).Repeatable())
		return cluster.CausedByMembers(f, members, v.working().No).CausedBy(peers.Ref(mesh), autopilot.Ref(mesh))
	default:
		return tolerance.Pass(v, mesh, "the mesh can lose %d more of its %d servers", spare, len(c.Members)).Got("%s", saw)
	}
}
