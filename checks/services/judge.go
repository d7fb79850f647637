package services

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	views := viewsOf(scope, seen)
	for _, node := range slices.Sorted(maps.Keys(views)) {
		v := views[node]
		out = append(out, v.judgeUnits()...)
		out = append(out, v.judgePlatform(), v.judgeBoot(needsInit(scope, node)))
	}
	for s := range healthLook.Results(seen) {
		out = append(out, views.judgeHealth(scope, s))
	}
	for s := range meshLook.Results(seen) {
		out = append(out, judgeRegistered(s)...)
	}
	out = append(out, views.judgePorts(scope, seen)...)
	out = append(out, judgePackages(scope, seen)...)
	out = append(out, judgeAlike(scope, seen)...)
	for s := range exposureLook.Results(seen) {
		out = append(out, judgeExposed(scope, s))
	}
	for s := range limitLook.Results(seen) {
		out = append(out, judgeLimits(s))
	}
	for s := range logLook.Results(seen) {
		out = append(out, judgeLogs(s)...)
	}
	return out, nil
}

type views map[string]*view

func viewsOf(scope checks.Scope, seen checks.Observations) views {
	control := map[string]*checks.ProbeResult[checks.NoParams, []controlled]{}
	for s := range controlLook.Results(seen) {
		control[s.Vantage] = &s
	}
	out := views{}
	for s := range unitLook.Results(seen) {
		out[s.Vantage] = newView(scope, s, control[s.Vantage])
	}
	return out
}

// moving says whether a service is starting or stopping: what it answers meanwhile says
// nothing.
func (all views) moving(need checks.FindingRef) bool {
	for node, v := range all {
		if slices.ContainsFunc(v.services, func(s service) bool { return s.state == starting && checks.UnitRef(s.unit, node) == need }) {
			return true
		}
	}
	return false
}

// dependencies are the units behind the names that Chats gives them, and the mailbox.
var dependencies = map[string]string{
	"MariaDb":                "carbonio-appserver-db",
	"xmpp_server":            "carbonio-message-dispatcher",
	"event_dispatcher":       "carbonio-message-broker",
	"storage_service":        "carbonio-storages",
	"previewer_service":      "carbonio-preview",
	"authentication_service": "carbonio-user-management",
	"profiling_service":      "carbonio-user-management",
	"videoserver_service":    "carbonio-videoserver",
}

// explain names what would explain that a dependency is down: PostgreSQL, or its unit on a
// node that has one.
func (all views) explain(f checks.Finding, name string) checks.Finding {
	if strings.Contains(strings.ToLower(name), "database") {
		return f.CausedBy(checks.PostgresLeaderRef())
	}
	unit := name
	if known, ok := dependencies[name]; ok {
		unit = known
	}
	for _, node := range slices.Sorted(maps.Keys(all)) {
		if slices.ContainsFunc(all[node].services, func(s service) bool { return s.unit == unit }) {
			f = f.CausedBy(checks.UnitRef(unit, node))
		}
	}
	return f
}

// providers are the components behind the dependencies that a platform may be planned without.
var providers = map[string]platform.Component{
	"previewer_service": platform.Preview, "carbonio-preview": platform.Preview, "videoserver_service": platform.Video,
	"carbonio-docs-connector": platform.Docs, "carbonio-docs-editor": platform.Docs,
}

// missing are the dependencies that are down, without the optional ones that the inventory
// has no node for.
func (a answer) missing(topology platform.Topology) (required, optional []string) {
	for _, d := range a.Dependencies {
		switch c, known := providers[d.Name]; {
		case !d.Down:
		case !d.Optional:
			required = append(required, d.Name)
		case !known || topology.Inventory == nil || len(topology.With(c)) > 0:
			optional = append(optional, d.Name)
		}
	}
	return required, optional
}

func (all views) judgeHealth(scope checks.Scope, s checks.ProbeResult[endpoint, answer]) checks.Finding {
	seen, got := s.Data()
	name, node := s.Target.Name, s.Vantage
	target, program := checks.ServiceTarget(name, node), checks.UnitOfMeshService(name)
	unit := checks.UnitRef(program, node)
	url := s.Target.Ask.URL
	if s.Target.Ask.Details != "" && !seen.NoDetails {
		url = "http://" + s.Target.Address + s.Target.Ask.Details
	}
	itself := checks.RunHere("curl -si " + url + "\njournalctl -u " + program + " -n 50").Repeatable()
	others := checks.RunHere("curl -si " + url + "\n" + list).Repeatable()
	status := strings.TrimSpace(fmt.Sprintf("HTTP %d %s", seen.Status, seen.Words))
	down, optional := seen.missing(scope.Topology)
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return health.UnknownFromProbe(s, target)
	case (seen.State != peer.Open || seen.Status >= 300) && all.moving(unit):
		return health.Skip(s, target, "%s on %s is starting", name, node)
	case seen.State != peer.Open:
		return unanswered(s, target, seen.Contact).CausedBy(unit).WithRemedy(itself, url, name)
	case len(down) > 0:
		f := health.Fail(s, target, "%s on %s is not ready: it needs %s, which it reports as down", name, node, strings.Join(down, " and ")).
			Got("%s: down", strings.Join(down, ", ")).Want("all that it requires").WithRemedy(others, url)
		for _, d := range down {
			f = all.explain(f, d)
		}
		return f
	case seen.Status >= 500 && strings.HasSuffix(url, authReady):
		return health.Fail(s, target, "the Auth module on %s is not ready, so logins fail: it has not started, or does not reach its database", node).
			Got("%s", status).Want("HTTP 200").CausedBy(unit, checks.PostgresLeaderRef()).
			WithRemedy(checks.RunHere("curl -si "+url+"\ngrep -E 'FATAL|PSQLException' "+mailboxLog+" | tail").Repeatable(), url)
	case seen.Status == 429: // so preview says that it does without something
		return health.Warn(s, target, "%s on %s works, but reports that something is missing", name, node).
			Got("%s", status).Want("HTTP 200").WithRemedy(itself, url, name)
	case seen.Status >= 300:
		return health.Fail(s, target, "%s on %s reports that it is not healthy", name, node).
			Got("%s", status).Want("HTTP 200").CausedBy(unit).WithRemedy(itself, url, name)
	case len(optional) > 0:
		return health.Warn(s, target, "%s on %s works, but without %s", name, node, strings.Join(optional, " and ")).
			Got("%s: down", strings.Join(optional, ", ")).Want("all that it uses").WithRemedy(others, url)
	case path.Base(url) == "live":
		return health.Pass(s, target, "%s on %s is alive; it was not asked whether it is ready", name, node)
	}
	f := health.Pass(s, target, "%s on %s is healthy", name, node)
	if n := len(xslices.Filter(seen.Dependencies, func(d dependency) bool { return !d.Down })); n > 0 {
		f = f.Got("dependencies that are up: %d", n)
	}
	return f
}

// unanswered is the finding on a service that does not report its health.
func unanswered(s checks.ProbeResult[endpoint, answer], target string, how peer.Contact) checks.Finding {
	name, node := s.Target.Name, s.Vantage
	switch how.State {
	case peer.Refused:
		return health.Fail(s, target, "%s on %s does not report its health: nothing listens on %s", name, node, s.Target.Address).
			Got("connection refused").Want("a response")
	case peer.AcceptsButSilent:
		return health.Fail(s, target, "%s on %s hangs: it accepts connections but does not report its health", name, node).
			Got("no response").Want("a response within 1 second")
	}
	return health.Fail(s, target, "%s on %s does not report its health: it %s", name, node, how).Got("%s", how).Want("a response")
}

func judgeRegistered(s checks.ProbeResult[[]definition, catalog]) []checks.Finding {
	seen, got := s.Data()
	node := s.Vantage
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return []checks.Finding{registered.UnknownFromProbe(s, node).CausedBy(checks.MeshAgentRef(node))}
	case seen.State == peer.Refused:
		return []checks.Finding{registered.Unknown(s, node, "the mesh agent of %s is not running", node).CausedBy(checks.MeshAgentRef(node))}
	case seen.Hidden:
		return []checks.Finding{registered.Unknown(s, node, "the mesh agent of %s does not show every service: its token may not read them", node)}
	}
	var out []checks.Finding
	for _, d := range s.Target.Ask {
		say, who := registered.Fail, "no other service finds it"
		if !d.Sidecar { // an exporter
			say, who = registered.Warn, "Prometheus does not find it"
		}
		target := checks.ServiceTarget(d.Name, node)
		switch {
		case !slices.Contains(seen.Services, d.Name):
			out = append(out, say(s, target, "%s is installed on %s, but not registered in the mesh: %s", d.Name, node, who).
				Got("not registered").Want("registered").WithRemedy(checks.RunHere(setup+"\nls /etc/zextras/pending-setups.d /var/log/pending-setups")))
		case d.Sidecar && !slices.Contains(seen.Sidecars, d.Name):
			out = append(out, registered.Fail(s, target, "%s on %s is registered in the mesh without its sidecar: no other service can connect to it", d.Name, node).
				Got("no sidecar").Want("%s-sidecar-proxy", d.Name))
		}
	}
	if len(out) == 0 {
		out = append(out, registered.Pass(s, node, "all %d services that the packages of %s bring are registered in the mesh", len(s.Target.Ask), node))
	}
	return out
}

// behind are the units without which a port does not answer.
func (all views) behind(scope checks.Scope, node string, p protocol) []checks.FindingRef {
	if p.Service != "" {
		return []checks.FindingRef{checks.UnitRef(checks.UnitOfMeshService(p.Service), node)}
	}
	var needs []checks.FindingRef
	for _, listens := range scope.Node(node).Listens(scope.Vantage(node).Release) {
		if listens.Number == p.Port && listens.Protocol == "tcp" {
			needs = checks.PortOwnerRefs(node, listens)
		}
	}
	if chats := scope.Topology.With(platform.Chats); p.Name == xmpp.Name && len(chats) > 0 {
		// The proxy passes it on to the dispatcher, which is on the first node of Chats.
		needs = append(needs, checks.PingRef(chats[0].Name), checks.UnitRef("carbonio-message-dispatcher", chats[0].Name))
	}
	return needs
}

func (all views) judgePort(scope checks.Scope, s checks.ProbeResult[protocol, peer.Contact]) checks.Finding {
	c, got := s.Data()
	name, p, node := s.Target.Name, s.Target.Ask, s.Vantage
	needs := all.behind(scope, node, p)
	who := fmt.Sprintf("ss -ltnp 'sport = :%d'", p.Port)
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return ports.UnknownFromProbe(s, name)
	case c.State != peer.Open && slices.ContainsFunc(needs, all.moving):
		return ports.Skip(s, name, "what listens there is starting")
	case c.State == peer.Open:
		return ports.Pass(s, name, "%s answers (%s)", name, p.Name)
	case c.State == peer.Refused:
		return ports.Fail(s, name, "nothing listens on %s (%s)", name, p.Name).Got("refused").Want("%s", p.Name).CausedBy(needs...).
			WithRemedy(checks.RunHere(fmt.Sprintf("systemctl --failed; ss -ltnp | grep -w %d", p.Port)).Repeatable())
	case c.State == peer.WrongProtocol:
		return ports.Fail(s, name, "what listens on %s is not a server for %s", name, p.Name).Got("%s", c.Words).Want("%s", p.Name).WithRemedy(checks.RunHere(who + "     # another program has taken the port").Repeatable())
	case c.State == peer.AcceptsButSilent:
		return ports.Fail(s, name, "%s accepts connections but does not answer (%s)", name, p.Name).Got("no answer").Want("%s", p.Name).CausedBy(needs...).WithRemedy(checks.RunHere(who + "     # what listens, and hangs").Repeatable())
	}
	return ports.Fail(s, name, "%s %s (%s)", name, c, p.Name).Got("%s", c).Want("%s", p.Name).CausedBy(needs...).WithRemedy(checks.RunHere(who).Repeatable())
}
