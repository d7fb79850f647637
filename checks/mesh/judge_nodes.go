package mesh

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// flapping is how many losses within an hour are more than a restart.
const flapping = 2

// roles of a node, by whether it is a mesh server.
var roles = map[bool]string{true: "a mesh server", false: "an agent"}

func (m member) server() bool { return m.Tags.Role == "consul" }

// current is the member that counts for a node: an alive one, rather than what is
// left of an earlier setup.
func current(all []member) (out member) {
	for i, m := range all {
		if i == 0 || m.Status < out.Status {
			out = m
		}
	}
	return out
}

// judgeMembers judges each node of the inventory, and members besides.
func (v view) judgeMembers(views []view) []checks.Finding {
	if !v.Members.seen() {
		return []checks.Finding{v.unseen(members, v.Members.Unseen)}
	}
	out := v.judgeFlapping()
	for _, n := range v.scope.Topology.Nodes {
		out = append(out, v.judgeNode(n, views))
	}
	for _, m := range v.Members.Value {
		_, known := v.names[strings.ToLower(m.Name)]
		switch {
		case known && m.Status == failed && current(v.members[v.node(m.Name)]).Status == alive:
			out = append(out, members.Warn(v, m.Name, "%s is stale: its node is alive in the mesh under another name", m.Name).
				Got("%s", state(m.Status)).Want("%s", state(left)).WithRemedy(v.forceLeave(m.Name)))
		case !known && v.inventory() && m.Status != left: // the mesh forgets within three days who left
			fix := v.forceLeave(m.Name)
			if m.Status == alive {
				fix = checks.Advise("add its node to the inventory; or:").Then(checks.RunOn(m.Addr, "systemctl disable --now service-discover"), fix)
				if _, err := netip.ParseAddr(m.Addr); err != nil {
					fix = checks.Advise("add its node to the inventory, or disable service-discover there")
				}
			}
			out = append(out, members.Warn(v, m.Name, "%s is %s in the mesh, but not in the inventory", m.Name, state(m.Status)).
				Got("%s %s", m.Name, m.Addr).Want("only nodes of the inventory").WithRemedy(fix))
		}
	}
	return out
}

func (v view) judgeNode(n platform.Node, views []view) checks.Finding {
	name := n.Name
	reach := []checks.FindingRef{checks.PingRef(name), checks.PortRef(name, gossipPort, "tcp"), agent.Ref(name)}
	lost, _ := v.losses.Data()
	switch m := current(v.members[name]); {
	case m.Name == "" && !v.inventory():
		return members.Skip(v, name, "not in the mesh, and there is no inventory to say whether it should be")
	case m.Name == "" && v.scope.IsJoining(name):
		return members.Skip(v, name, "%s is joining the platform: Carbonio is not installed there yet", name)
	case m.Name == "":
		return members.Fail(v, name, "%s is not in the mesh", name).Got("no member").Want("alive").CausedBy(reach...).
			WithRemedy(checks.RunOn(name, "systemctl status service-discover\npending-setups -a"))
	case v.astray(n, m) != "" && m.Status == alive, v.wrongAddress(n, m) != "" && (m.Status != alive || v.unreached(m)):
		f := members.Fail(v, name, "%s is in the mesh at %s, which is %s", name, m.Addr, v.wrongAddress(n, m))
		if m.Status != alive {
			f = members.Fail(v, name, "%s is %s in the mesh, at %s, which is %s", name, state(m.Status), m.Addr, v.wrongAddress(n, m)).CausedBy(reach...)
		}
		return readdress(f, m).CausedBy(checks.HostsSelfRef(name))
	case m.Status != alive:
		return v.judgeGone(name, m, views).CausedBy(reach...)
	case lost[m.Name] >= flapping:
		return members.Warn(v, name, "%s is flapping: it was lost %d times within the last hour", name, lost[m.Name]).
			Got("alive now, lost %d times", lost[m.Name]).Want("alive all the time").
			WithRemedy(checks.RunOn(name, lastHour+"E 'probe|refute'     # look for 8301/udp, load or address translation").Repeatable())
	case v.inventory() && m.server() != n.Has(platform.Mesh):
		want := roles[n.Has(platform.Mesh)]
		return members.Fail(v, name, "%s runs as %s, but is %s in the inventory", name, roles[m.server()], want).
			Got("%s", m.Name).Want("%s", want).
			WithRemedy(checks.Advise("correct [serviceDiscoverServers] in the inventory, or reinstall service-discover on "+name+" as "+want), name)
	case v.moved(n, m):
		return readdress(members.Warn(v, name, "%s is in the mesh at %s, which is %s", name, m.Addr, v.wrongAddress(n, m)), m)
	}
	return members.Pass(v, name, "%s is alive in the mesh", name)
}

// judgeGone judges a member that is not alive. A node without a leader may be the one that is
// cut off, and to restart the servers that it misses would take the majority from the rest.
func (v view) judgeGone(name string, m member, views []view) checks.Finding {
	f := members.Fail(v, name, "%s is %s in the mesh", name, state(m.Status)).Got("%s", state(m.Status)).Want("alive")
	others := cluster.NodeNames(xslices.Filter(views, func(o view) bool { return o.Vantage != name && current(o.members[name]).Status == alive }))
	if len(others) > 0 {
		return f.WithEvidence("alive for", "%s", strings.Join(others, ", ")).WithRemedy(checks.RunOn(name, lastHour+" probe"+openPorts).Repeatable())
	}
	_, leaderless := v.leaderless()
	if m.server() && (leaderless || v.unconfirmed() || len(v.working().Yes) < v.quorum()) {
		return f.WithRemedy(checks.RunOn(name, "systemctl start service-discover\njournalctl -u service-discover -n 50"+openPorts))
	}
	return f.WithRemedy(checks.RunOn(name, restart+openPorts+"\n"+whichAddress+"     # if it stays away: is this its address?"))
}

// readdress adds how to find where the address of a member comes from.
func readdress(f checks.Finding, m member) checks.Finding {
	return f.Got("%s %s", m.Name, m.Addr).Want("the address of the node").
		WithRemedy(checks.RunOn(f.Target, "getent ahosts $(hostname -f)   # must show its own address and no other\n"+whichAddress+"   # correct it there, and restart service-discover").Repeatable())
}

// unreached says whether the leader has lost a member, which its own agent never admits.
func (v view) unreached(m member) bool {
	return slices.ContainsFunc(v.Services.Value.Bad, func(c healthCheck) bool { return c.Node == m.Name && c.CheckID == "serfHealth" })
}

// wrongAddress says what the address of a member is, where that is not right.
func (v view) wrongAddress(n platform.Node, m member) string {
	if wrong := v.astray(n, m); wrong != "" || !v.moved(n, m) {
		return wrong
	}
	return "not its address " + n.Address.String()
}

// moved says whether a member has another address than its node, unlike most. Where most
// have, the nodes are known by the addresses of another network.
func (v view) moved(n platform.Node, m member) bool {
	return m.Name != "" && n.Address.IsValid() && !n.Address.IsLoopback() && m.Addr != n.Address.String() && 2*v.atHome > len(v.members)
}

// astray says what is wrong with the address of a member, which all others use: such as
// 127.0.1.1, which /etc/hosts may give a node.
func (v view) astray(n platform.Node, m member) string {
	a, err := netip.ParseAddr(m.Addr)
	if err != nil || a == n.Address {
		return ""
	}
	if a.IsLoopback() || a.IsUnspecified() || a.IsLinkLocalUnicast() {
		return "another machine to each of the others"
	}
	for _, o := range v.Members.Value {
		if o.Addr == m.Addr && o.Status == alive && v.node(o.Name) != n.Name {
			return "the address of " + v.node(o.Name) + " as well"
		}
	}
	return ""
}

// judgeFlapping judges whether nodes come and go, where no finding about one of them
// says so.
func (v view) judgeFlapping() []checks.Finding {
	lost, seen := v.losses.Data()
	switch {
	case v.losses.Vantage == "": // it was not asked for
		return nil
	case !seen:
		return []checks.Finding{members.Unknown(v, mesh, "could not check whether a node is flapping: %s", v.losses.ProbeError())}
	case slices.ContainsFunc(slices.Collect(maps.Values(lost)), func(n int) bool { return n >= flapping }):
		return nil
	}
	return []checks.Finding{members.Pass(v.losses, mesh, "no node is flapping")}
}

func state(status int) string {
	words := map[int]string{alive: "alive", leaving: "leaving", left: "gone (left)", failed: "dead (failed)"}
	return cmp.Or(words[status], fmt.Sprintf("in state %d", status))
}

// forceLeave is what makes the mesh forget a member.
func (v view) forceLeave(name string) checks.Remedy {
	if !checks.IsShellSafe(name) {
		return v.consul("consul members     # this name has special characters: quote it for consul force-leave").Repeatable()
	}
	return v.consul("consul force-leave " + name)
}
