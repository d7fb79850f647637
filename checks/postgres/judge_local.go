package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// skipHAProxy says why a node of a cluster has none.
func skipHAProxy(scope checks.Scope, vantage string) checks.Finding {
	if scope.Topology.Inventory == nil {
		return haproxy.Skip(checks.Unobserved(vantage), "", "without an inventory it is unknown which nodes need HAProxy")
	}
	return haproxy.Skip(checks.Unobserved(vantage), "", "a directory server has no HAProxy: it needs port 389 itself")
}

// judgeService wants Patroni to start at boot, and nothing else to start PostgreSQL.
// On Ubuntu postgresql.service is active without running anything: its instances run.
func judgeService(s checks.ProbeResult[checks.NoParams, []systemd.Unit]) checks.Finding {
	node := s.Target.Name
	units, got := s.Data()
	if !got {
		return service.UnknownFromProbe(s, node)
	}
	var saw, beside []string
	patroni := systemd.Unit{Load: systemd.LoadNotFound}
	for _, u := range units {
		saw = append(saw, strings.TrimSpace(fmt.Sprintf("%s: %s %s (%s)", u.Name, u.File, u.Active, u.Sub)))
		switch {
		case u.Name == unitPatroni:
			patroni = u
		case u.File == "enabled" && !strings.Contains(u.Name, "@"), u.Sub == running:
			beside = append(beside, u.Name)
		}
	}
	failing := func(want, fix, format string, args ...any) checks.Finding {
		return service.Fail(s, node, format, args...).Got("%s", strings.Join(saw, "\n")).Want("%s", want).WithRemedy(checks.RunOn(node, fix))
	}
	switch names := strings.Join(beside, " "); {
	case len(beside) > 0:
		return failing("disabled, and not running", "systemctl disable --now "+names+"   # Patroni's PostgreSQL is not a unit, and keeps running",
			"systemd starts PostgreSQL in addition to Patroni on %s: %s", node, strings.Join(beside, ", "))
	case patroni.Load == systemd.LoadNotFound:
		return failing("enabled, running", "apt-get install -y patroni   # RHEL: dnf install patroni; then run the playbook carbonio_patroni_install again",
			"%s is not installed on %s", unitPatroni, node)
	case strings.HasPrefix(patroni.File, "masked"):
		return failing("enabled, running", "systemctl unmask patroni && systemctl enable --now patroni", "%s is masked on %s: nothing can start it", unitPatroni, node)
	case patroni.Active != "active":
		return failing("active", "systemctl enable --now patroni; journalctl -u patroni -n 50", "%s is %s on %s", unitPatroni, patroni.Active, node)
	case patroni.File != "enabled":
		return failing("enabled", "systemctl enable patroni", "%s is running on %s but does not start at boot: %s", unitPatroni, node, patroni.File)
	}
	return service.Pass(s, node, "PostgreSQL on %s is started only by Patroni", node).Got("%s", strings.Join(saw, "\n"))
}

func (v view) judgeHAProxy(s checks.ProbeResult[checks.NoParams, balancer], port int) checks.Finding {
	node := s.Target.Name
	target := at(node, port)
	b, got := s.Data()
	process, listens := b.Ports[port]
	_, stats := b.Ports[portStats]
	switch {
	case !got:
		return haproxy.UnknownFromProbe(s, target)
	case !listens:
		return haproxy.Fail(s, target, "nothing listens on port %s of %s", strconv.Itoa(port), node).Got("no listener").Want("haproxy").
			WithRemedy(checks.RunHere("haproxy -c -f /etc/haproxy/haproxy.cfg && systemctl restart haproxy\njournalctl -u haproxy -n 50"))
	case process != "" && process != "haproxy":
		return haproxy.Fail(s, target, "port %s of %s is taken by %s, not by HAProxy", strconv.Itoa(port), node, process).Got("%s", process).Want("haproxy").
			WithRemedy(checks.RunHere(fmt.Sprintf("ss -lntp 'sport = :%d'   # disable its unit: systemctl disable --now …\nsystemctl restart haproxy", port)))
	case !s.Proof().IsComplete(): // the statistics come last
		return haproxy.UnknownFromProbe(s, target)
	case port == portStats && b.Unread != "":
		return haproxy.Unknown(s, target, "the statistics cannot be read: %s", b.Unread)
	case port == portStats:
		return haproxy.Pass(s, target, "HAProxy on %s provides its statistics", node)
	case !stats || b.Unread != "":
		return haproxy.Unknown(s, target, "something listens, but without statistics it is unknown where it forwards to").
			CausedBy(haproxy.Ref(at(node, portStats)))
	}
	return v.judgeBackends(s, b, target, port)
}

func (v view) judgeBackends(s checks.ProbeResult[checks.NoParams, balancer], b balancer, target string, port int) checks.Finding {
	component, kind, verdict := platform.Database, "database node", v.judgeWrites
	if port == portDirectory {
		component, kind, verdict = platform.Directory, "directory server", judgeMasters
	}
	servers, all := v.behind(b, component, port), v.holding(component)
	if len(servers) == 0 {
		return haproxy.Fail(s, target, "HAProxy knows no %s", kind).Got("no server").Want("%s", list(all))
	}
	f := verdict(s, target, servers)
	moving := cluster.NodeNames(xslices.Filter(servers, func(k known) bool { return k.changing() }))
	if len(moving) > 0 {
		f = haproxy.Warn(s, target, "the state of %s is changing, according to HAProxy", list(moving)).Want("UP or DOWN")
	}
	l, led := v.leader()
	switch missing := cluster.Difference(all, cluster.NodeNames(servers)); {
	case port == portPostgres && led && slices.Contains(missing, l.Node()):
		f = haproxy.Fail(s, target, "HAProxy does not know %s, the leader", l.Node()).Want("%s", list(all)).WithRemedy(v.addServers(missing, servers[0]))
	case port == portDirectory && f.Status == checks.Fail && len(missing) > 0 && !slices.ContainsFunc(servers, known.serves):
		f = haproxy.Fail(s, target, "HAProxy considers %s down, and does not know %s", list(cluster.NodeNames(servers)), list(missing)).Want("%s up", list(all))
	case f.Status != checks.Fail && len(missing) > 0:
		f = haproxy.Warn(s, target, "HAProxy does not know every %s: when those it knows fail, it has none to forward to", kind).Want("%s", list(all))
		if port == portPostgres {
			f = f.WithRemedy(v.addServers(missing, servers[0]))
		}
	}
	var lines []string
	for _, s := range servers {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s (%s/%s): %s %s", s.node, s.Proxy, s.Name, s.Status, s.Check)))
	}
	return f.Got("%s", strings.Join(lines, "\n"))
}

// judgeWrites wants the leader up, and no other: HAProxy asks Patroni of each
// server, which responds 200 on the leader only.
func (v view) judgeWrites(s checks.ProbeResult[checks.NoParams, balancer], target string, servers []known) checks.Finding {
	up := cluster.NodeNames(xslices.Filter(servers, known.up))
	unchecked := cluster.NodeNames(xslices.Filter(servers, known.unchecked))
	l, led := v.leader()
	switch {
	case len(unchecked) > 0:
		return haproxy.Fail(s, target, "HAProxy does not ask Patroni on %s for the leader", list(unchecked)).Want("check port %s", strconv.Itoa(portPatroni))
	case len(up) == 0:
		return haproxy.Fail(s, target, "HAProxy has no leader to forward to: it considers every database node down").
			Want("the leader up").CausedBy(leader.Ref(subject)).
			WithRemedy(checks.RunHere("for node in "+strings.Join(v.holding(platform.Database), " ")+`; do curl -s -o /dev/null -w "$node %{http_code}\n" http://$node:8008/; done   # 200 is what HAProxy waits for`).Repeatable(), v.holding(platform.Database)...)
	case len(up) > 1:
		return haproxy.Fail(s, target, "HAProxy sends writes to %s", list(up)).Want("only the leader up").CausedBy(leader.Ref(subject))
	case led && !strings.EqualFold(up[0], l.Node()):
		return haproxy.Fail(s, target, "HAProxy forwards to %s, but the leader is %s", up[0], l.Node()).Want("%s up", l.Node())
	case led:
		return haproxy.Pass(s, target, "HAProxy forwards to %s, the leader", up[0])
	}
	return haproxy.Unknown(s, target, "HAProxy forwards only to %s, which could not be confirmed as the leader", up[0]).CausedBy(leader.Ref(subject))
}

func judgeMasters(s checks.ProbeResult[checks.NoParams, balancer], target string, servers []known) checks.Finding {
	down := cluster.NodeNames(xslices.Filter(servers, func(k known) bool { return !k.serves() }))
	f := haproxy.Fail(s, target, "HAProxy considers %s down: if the other fails too, there is no directory", list(down)).Want("both up")
	switch len(down) {
	case 0:
		return haproxy.Pass(s, target, "HAProxy forwards to %d directory servers", len(servers))
	case len(servers):
		f = haproxy.Fail(s, target, "HAProxy considers every directory server down").Want("both up")
	}
	for _, name := range down {
		f = f.CausedBy(checks.PortRef(name, portDirectory, "tcp"), checks.PingRef(name))
	}
	return f
}

func (v view) holding(component platform.Component) []string {
	var names []string
	for _, n := range v.scope.Topology.With(component) {
		names = append(names, n.Name)
	}
	return names
}

// A known is a backend that is a node of the platform.
type known struct {
	backend
	node string
}

func (k known) Node() string { return k.node }

func (k known) up() bool        { return k.Status == "UP" }
func (k known) unchecked() bool { return k.Status == "no check" }
func (k known) serves() bool    { return k.up() || k.unchecked() }

// behind are the backends that are nodes with the component. PostgreSQL's
// have the names of the nodes, the directory's are numbered in the order of the
// inventory (haproxy.cfg); where the name does not match, the address does.
func (v view) behind(b balancer, component platform.Component, port int) []known {
	var out []known
	for _, s := range b.Backends {
		for i, n := range v.scope.Topology.With(component) {
			named := strings.EqualFold(s.Name, n.Name) && component == platform.Database
			numbered := component == platform.Directory && s.Name == "ldap-"+strconv.Itoa(i+1)
			if named || numbered || s.Address != "" && s.Address == n.At(port) {
				out = append(out, known{s, n.Name})
				break
			}
		}
	}
	return out
}
