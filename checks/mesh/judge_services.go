package mesh

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
)

// An instance is a service on a node; without a service, the node itself.
type instance struct{ service, node string }

func (i instance) String() string {
	if i.service == "" {
		return i.node
	}
	return i.service + " on " + i.node
}

const sidecar = "-sidecar-proxy"

// patroni is the service that Patroni registers: the scope of its cluster. Its check asks
// whether the member has the role with which it last registered.
const patroni = "carbonio-psql-cluster"

// judgeServices judges the checks that do not pass, by service and node.
func (v view) judgeServices() []checks.Finding {
	health := v.Services.Value
	if health.Count == 0 {
		return []checks.Finding{v.unseen(services, v.Services.Unseen)}
	}
	bad := map[instance][]healthCheck{}
	for _, c := range health.Bad {
		at := instance{c.ServiceName, v.node(c.Node)}
		bad[at] = append(bad[at], c)
	}
	var out []checks.Finding
	for _, at := range slices.SortedStableFunc(maps.Keys(bad), func(a, b instance) int { return cmp.Compare(a.String(), b.String()) }) {
		out = append(out, v.judgeInstance(at, bad[at]))
	}
	out = append(out, v.judgeSidecars()...)
	switch {
	// Without any token the agent does not say that it hides (maskResultsFilteredByACLs in
	// Consul's agent/consul/rpc.go). Autopilot answers only to one.
	case len(health.Runs) == 0 && v.Autopilot.Value == nil:
		out = append(out, services.Unknown(v, mesh, "the agent shows no check of any service: it may not be allowed to read them").
			Got("%s of nodes", count(health.Count, "check")))
	case len(out) == 0:
		out = append(out, services.Pass(v, mesh, "no health check is critical").
			Got("%s of %s are passing", count(health.Count, "check"), count(len(health.Runs), "service")))
	}
	return out
}

func (v view) judgeInstance(at instance, all []healthCheck) checks.Finding {
	slices.SortStableFunc(all, func(a, b healthCheck) int { return cmp.Compare(a.CheckID, b.CheckID) })
	say, status := services.Warn, all[0].Status
	if slices.ContainsFunc(all, func(c healthCheck) bool { return c.Status == "critical" }) {
		say, status = services.Fail, "critical"
	}
	var lines []string
	for _, c := range all {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s: %s %s", cmp.Or(c.Name, c.CheckID), c.Status, c.Output)))
	}
	f := say(v, at.String(), "a health check of %s is in state %s", at, status).
		Got("%s", strings.Join(lines, "\n")).Want("passing").
		CausedBy(members.Ref(at.node), checks.UnitRef(checks.UnitOfMeshService(at.service), at.node)).
		WithRemedy(checks.RunOn(at.node, "systemctl list-units 'carbonio-*'").Repeatable())
	for _, c := range all {
		if service, is := c.maintenance(); is {
			return maintained(services.Fail(v, at.String(), "%s is in maintenance mode", at), at, service, c)
		}
	}
	if at.service == patroni {
		if strings.Contains(all[0].Output, ": 503 ") { // for some seconds in every failover
			f = services.Warn(v, at.String(), "PostgreSQL on %s does not have the role with which Patroni last registered it", at.node).Got("%s", lines[0]).Want("passing")
		}
		f = f.CausedBy(checks.PatroniRefs(at.node)...)
	}
	if parent, ok := strings.CutSuffix(at.service, sidecar); ok && !slices.ContainsFunc(all, healthCheck.own) {
		f = f.CausedBy(services.Ref(instance{parent, at.node}.String()))
	}
	if unit := unit(at.service); unit != "" {
		f = f.WithRemedy(checks.RunOn(at.node, fmt.Sprintf("systemctl status %s\njournalctl -u %[1]s -n 50", unit)).Repeatable())
	}
	return f
}

// maintained adds the reason of maintenance mode, and how to end it.
func maintained(f checks.Finding, at instance, service string, c healthCheck) checks.Finding {
	f = f.Got("%s", cmp.Or(c.Notes, c.Output, "without a reason")).Want("passing")
	switch {
	case service == "":
		return f.WithRemedy(checks.RunOn(at.node, "consul maint -disable"))
	case checks.IsShellSafe(service):
		return f.WithRemedy(checks.RunOn(at.node, "consul maint -disable -service="+service))
	}
	return f.WithRemedy(checks.RunOn(at.node, "consul maint     # lists what is in maintenance mode").Repeatable())
}

// own reports whether a check is not an echo: the alias check of a sidecar fails
// whenever that of its service does.
func (c healthCheck) own() bool { return !strings.HasPrefix(c.Name, "Connect Sidecar Aliasing") }

// units are those with another name than their service. On Ubuntu 22.04 and RHEL 8
// they belong to zmcontrol, and systemctl says so.
var units = map[string]string{
	"carbonio-mailbox": "carbonio-appserver.target",
	"carbonio-mta":     "carbonio-mta.target",
	"carbonio-proxy":   "carbonio-proxy.target",
	patroni:            "patroni.service",
}

// unit is the systemd unit of a service, empty of one that is not Carbonio's; of a
// node it is that of the agent.
func unit(service string) string {
	name, beside := strings.CutSuffix(service, sidecar)
	switch {
	case service == "":
		return "service-discover"
	case !strings.HasPrefix(name, "carbonio-") || !checks.IsShellSafe(name):
		return ""
	case beside:
		return name + "-sidecar.service"
	}
	return cmp.Or(units[name], name+".service")
}

// judgeSidecars finds services without a sidecar that have one on another node.
func (v view) judgeSidecars() []checks.Finding {
	runs := v.Services.Value.Runs
	var out []checks.Finding
	for _, name := range slices.Sorted(maps.Keys(runs)) {
		beside := runs[name+sidecar]
		for _, node := range slices.Sorted(slices.Values(runs[name])) {
			if len(beside) == 0 || slices.Contains(beside, node) {
				continue
			}
			at := instance{name + sidecar, v.node(node)}
			f := services.Warn(v, at.String(), "%s has no sidecar on %s, but has one on other nodes", name, at.node).
				Got("no sidecar").Want("%s%s", name, sidecar)
			if unit := unit(at.service); unit != "" {
				f = f.WithRemedy(checks.RunOn(at.node, "systemctl restart "+unit+"\npending-setups -a"))
			}
			out = append(out, f)
		}
	}
	return out
}
