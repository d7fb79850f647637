package mesh

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
)

// judgeAgent judges the agent of the node; blind is why nothing can be said of the mesh
// from there.
func (v view) judgeAgent() (f checks.Finding, blind string) {
	limit, turnsAway := v.refusal(limited)
	switch _, got := v.Data(); {
	case v.Contact.State == peer.AcceptsButSilent:
		return agent.Fail(v, v.Vantage, "the mesh agent of this node %s", v.Contact).
			Got("no response on %s", address).Want("a response"), "the mesh agent of this node does not respond"
	case v.Contact != peer.Contact{}:
		return agent.Fail(v, v.Vantage, "the mesh agent of this node is not running: nothing listens on %s", address).
			Got("connection refused").Want("a response").CausedBy(ldap.Ref(v.Vantage)), "the mesh agent of this node does not run"
	case !got:
		return agent.UnknownFromProbe(v, v.Vantage), "could not check: " + v.ProbeError().String()
	case turnsAway:
		return agent.Fail(v, v.Vantage, "the mesh agent of this node turns requests away: a limit is reached").Got("%s", limit).Want("a response").
			WithRemedy(checks.RunHere(whoAsks).Repeatable()), "the mesh agent of this node turns requests away"
	case !v.ofAgent():
		return agent.Unknown(v, v.Vantage, "what responds on %s does not seem to be a mesh agent: %s", address, v.Leader.Unseen), "no mesh agent has responded"
	case v.cutOff():
		return v.judgeCutOff(), "the mesh cannot be checked from this node"
	case v.Disowned:
		return v.judgeDisowned(), ""
	}
	return agent.Pass(v, v.Vantage, "the mesh agent of this node responds"), ""
}

const whoAsks = `ss -Htnp state established 'dport = :8500' | awk '{print $NF}' | cut -d, -f1,2 | sort | uniq -c     # all services of a node share 200 connections
grep -rE 'http_max_conns_per_client|rpc_rate|request_limits' /etc/zextras/service-discover`

// refusal is the first answer that was refused for one of the reasons.
func (v view) refusal(codes ...checks.ErrorCode) (checks.ProbeError, bool) {
	for _, why := range []checks.ProbeError{v.Leader.Unseen, v.Services.Unseen, v.Autopilot.Unseen, v.Members.Unseen} {
		if slices.Contains(codes, why.Code) {
			return why, true
		}
	}
	return checks.ProbeError{}, false
}

// ofAgent says whether any answer is one that only a mesh agent gives: any other server, too,
// refuses or sends elsewhere what it does not know.
func (v view) ofAgent() bool {
	return v.Leader.seen() || v.Leader.Unseen.Code == noLeader || v.serverless() || v.Peers.seen() || v.Members.seen()
}

// serverless says whether no server told the agent who leads, which each does at once, also
// where none does.
func (v view) serverless() bool {
	return v.Leader.Unseen.Code == noServer || v.Leader.Unseen.Code == checks.CodeTimeout
}

// alone says whether the agent sees no member but itself, although there are other servers.
func (v view) alone() bool {
	if !slices.ContainsFunc(v.servers, func(s server) bool { return s.Node() != v.Vantage && !v.scope.IsJoining(s.Node()) }) {
		return false
	}
	if !v.Members.seen() { // no token is valid on a server that has never had a peer
		return v.Peers.seen() && len(v.Peers.Value) == 0
	}
	return len(xslices.Filter(v.Members.Value, func(m member) bool { return m.Status == alive })) == 1
}

// cutOff says whether the agent is apart from the mesh, so that its word on the others counts
// for nothing: to it a mesh that works looks the same as one that is dead. Only the servers'
// own word tells the two apart.
func (v view) cutOff() bool {
	_, leaderless := v.leaderless()
	most := func(servers []server) bool { return 2*len(servers) > len(v.servers) }
	switch {
	case v.all.hasLeader:
		return v.serverless() || v.alone() || leaderless && !most(xslices.Filter(v.servers, v.serves))
	case most(v.all.idle), v.all.hasNone && !v.alone():
		return false
	}
	return v.serverless() || leaderless && v.alone()
}

func (v view) judgeCutOff() checks.Finding {
	f := agent.Fail(v, v.Vantage, "the mesh agent of this node reaches no mesh server")
	switch {
	case v.alone() && len(v.Members.Value) <= 1:
		f = agent.Fail(v, v.Vantage, "the mesh agent of this node has joined no other member")
	case !v.serverless():
		f = agent.Fail(v, v.Vantage, "the mesh agent of this node does not reach most of the mesh servers")
	}
	if m := current(v.members[v.Vantage]); v.wrongAddress(v.scope.Node(v.Vantage), m) != "" {
		f = f.WithEvidence("advertises", "%s, which is %s", m.Addr, v.wrongAddress(v.scope.Node(v.Vantage), m))
	}
	others := xslices.Filter(v.servers, func(s server) bool { return s.Node() != v.Vantage })
	var lines []string
	if !v.Leader.seen() {
		lines = append(lines, v.Leader.Unseen.String())
	}
	for _, s := range others {
		f = f.CausedBy(checks.PingRef(s.Node()), checks.PortRef(s.Node(), serverPort, "tcp"), checks.PortRef(s.Node(), gossipPort, "tcp"))
		if m := current(v.members[s.Node()]); m.Name != "" {
			lines = append(lines, s.Node()+": "+state(m.Status))
		}
	}
	fix := checks.RunHere("journalctl -u service-discover -n 50     # it needs 8300/tcp, 8301/tcp and 8301/udp of the servers, and their gossip key\n" + whichAddress).Repeatable()
	if !v.all.hasLeader {
		fix = fix.Then(checks.Advise("or the mesh servers are down: run carbonio-check mesh on them"))
	}
	return f.Got("%s", cmp.Or(strings.Join(lines, "\n"), "no other mesh server")).Want("contact with the mesh servers").WithRemedy(fix)
}

// judgeDisowned gives the agent a token as the setup does, which names the policy after the
// member (CreateACLToken in service-discover's pkg/command/common.go).
func (v view) judgeDisowned() checks.Finding {
	role := map[bool]string{true: "server-", false: "agent-"}[v.Target.Ask.Server]
	policy := cmp.Or(current(v.members[v.Vantage]).Name, role+strings.ReplaceAll(v.Vantage, ".", "-"))
	return agent.Fail(v, v.Vantage, "the mesh does not know the token of this node's agent: it refuses every request that has none of its own").
		Got("ACL not found").Want("a token with the policy %s", policy).
		WithRemedy(checks.Advise("with the administration token in CONSUL_HTTP_TOKEN (carbonio-check explain mesh.token):").
			Then(checks.RunHere("token=$(consul acl token create -policy-name "+policy+" | awk '/^SecretID/ {print $2}')\n"+`consul acl set-agent-token default "${token:?}"`)), policy)
}

// unknown is what a node reports whose agent gives no answers that count.
func (v view) unknown(why string) []checks.Finding {
	var out []checks.Finding
	for _, c := range []*checks.Check{leader, peers, members, autopilot, services, tolerance} {
		out = append(out, c.Unknown(v, mesh, "%s", why).CausedBy(agent.Ref(v.Vantage)))
	}
	if _, got := v.Data(); !got {
		return append(out, token.UnknownFromProbe(v, v.Vantage))
	}
	return append(out, token.Skip(v, v.Vantage, "the token cannot be tried through this agent"))
}
