package services

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// agentUnit is the agent of the mesh, which systemd starts everywhere.
const agentUnit = "service-discover"

// What is said of a service that does not run, where it matters for how to start it.
const (
	masked    = "is masked"
	failing   = "keeps failing"
	stopped   = "is stopped"
	disabled  = "does not run, and is not started at boot either"
	tokenless = "was not started: it has no token for the mesh"
	waiting   = "is waiting to start"
)

const (
	// A unit that systemd has restarted so often, the last time so short ago, is in a
	// circle: most wait 3 to 15 seconds before they start again.
	circles  = 3
	circling = 10 * time.Minute
)

// A service is one of the node, whoever starts it.
type service struct {
	part
	state  state
	how    string      // what is wrong with it
	since  checks.Text // how often, and how long ago
	words  string      // as who starts it says it
	enable string      // what to enable so that it is started at boot
	// warns: its failure is a warning.
	warns bool
	// target is the target that pulls it in, and does not run either.
	target string
}

type state int

const (
	idle     state = iota // does not run, and need not
	runs                  // is active
	starting              // is on its way
	down                  // should run, and does not
)

// A view is what a node says of its own services.
type view struct {
	checks.Vantage
	units    checks.ProbeResult[checks.NoParams, running]
	control  *checks.ProbeResult[checks.NoParams, []controlled] // nil where systemd starts everything
	services []service
}

// proof is what is said of all services together.
func (v view) proof() checks.Provenance {
	if v.control == nil {
		return v.units.Proof()
	}
	return checks.Combine(v.units.Proof(), v.control.Proof())
}

func newView(scope checks.Scope, s checks.ProbeResult[checks.NoParams, running], control *checks.ProbeResult[checks.NoParams, []controlled]) *view {
	v := &view{Vantage: scope.Vantage(s.Vantage), units: s, control: control}
	seen, _ := s.Data()
	if len(scope.Topology.With(platform.Monitoring)) == 0 {
		// On a single server without it the installer of 26.6 disables the exporters, and leaves their definitions.
		seen.Meshed = xslices.Filter(seen.Meshed, func(name string) bool { return !strings.HasPrefix(name, "carbonio-prometheus-") })
	}
	for _, u := range seen.Units {
		if u.Name == initUnit {
			continue // its state is that of the last boot, not of the services
		}
		if v.OS.UsesZmcontrol() && (partOf(u.Name).mail() || slices.Contains(mailTargets, u.Name)) {
			continue // zmcontrol starts it, and a target that is there is for services.platform
		}
		v.services = append(v.services, seen.service(u))
	}
	if control == nil {
		return v
	}
	listed, _ := control.Data()
	for _, c := range listed {
		s := v.controlled(c)
		if s.state == down && seen.booting() {
			s.state, s.how = starting, waiting
		}
		switch at := slices.IndexFunc(v.services, func(o service) bool { return o.unit == s.unit }); {
		case at < 0:
			v.services = append(v.services, s)
		case s.state == down && s.unit != agentUnit: // of the agent systemd knows more
			v.services[at] = s
		}
	}
	return v
}

// controlled is a service as zmcontrol shows it.
func (v *view) controlled(c controlled) service {
	p := partNamed(c.Name)
	// Between 26.3 and 26.6 zmcontrol takes a memcached that runs for a stopped one (CO-3808).
	mistaken := c.Name == "memcached" && !v.Release.Before(platform.R26_3) && v.Release.Before(platform.R26_6)
	switch {
	case c.Runs, mistaken:
		return service{part: p, state: runs}
	case p.idle:
		return service{part: p, state: idle}
	}
	return service{part: p, state: down, how: stopped, words: strings.TrimSpace(c.Name + ": Stopped\n" + c.Words), warns: p.minor}
}

// service is a service as systemd shows its unit.
func (r running) service(u systemd.UnitDetails) service {
	s := service{part: partOf(u.Name), words: fmt.Sprintf("%s (%s)", u.Active, u.Sub), enable: r.root(u.Name)}
	if u.Result != "" && u.Result != "success" {
		s.words += ", result " + u.Result
	}
	s.warns = s.minor || u.Type == "oneshot" || !slices.Contains([]string{".service", ".target"}, path.Ext(u.Name))
	s.state, s.how = r.judge(u)
	if s.how == failing {
		s.since = restarts(u)
	}
	if s.state == down {
		s.target = r.stoppedTarget(u)
	}
	return s
}

// judge is what the state of a unit means for its service. The first case that applies counts.
func (r running) judge(u systemd.UnitDetails) (state, string) {
	p := partOf(u.Name)
	switch {
	case u.Load == systemd.LoadNotFound, u.Load == "masked" && !r.needs(p):
		return idle, ""
	case u.Load == "masked":
		return down, masked
	case inCircle(u):
		return down, failing
	case u.Active == "failed" && !u.Queued, strings.HasPrefix(u.Sub, "auto-restart"):
		return down, "has failed"
	case u.Type == "oneshot" && u.Triggered && u.Active != "active": // "activating" as long as it works
		return idle, ""
	case waits(u):
		return starting, waiting
	case u.Active == "activating":
		return starting, "is still starting"
	case u.Active == "deactivating":
		return starting, "is stopping"
	case u.Active != "inactive":
		return runs, ""
	case p.idle, u.Type == "oneshot", u.Triggered: // not all the time, or not on every node
		return idle, ""
	case u.Skipped && strings.HasSuffix(p.unit, "-sidecar"):
		return down, tokenless
	case r.starts(u.Name):
		return down, stopped
	case r.needs(p):
		return down, disabled
	}
	return idle, ""
}

// needs says whether the node needs a part, whatever is enabled: for the mail, the mesh, or
// what its packages register there.
func (r running) needs(p part) bool {
	return p.mail() && !p.idle || p.unit == agentUnit ||
		slices.ContainsFunc(r.Meshed, func(m string) bool { return p.unit == m || p.unit == m+"-sidecar" })
}

// waits says whether a unit was started, and waits for others.
func waits(u systemd.UnitDetails) bool {
	return u.Queued && (u.Active == "inactive" || u.Active == "failed")
}

// inCircle says whether systemd starts a unit again and again, at whichever point of the circle
// it is. A start by hand resets the count.
func inCircle(u systemd.UnitDetails) bool {
	return u.Restarts >= circles && (u.Active == "activating" ||
		u.Active == "deactivating" && u.Result != "success" ||
		u.Active == "active" && u.For > 0 && u.For < circling)
}

// restarts is one amount: whether a last time is known depends on the moment of the look.
func restarts(u systemd.UnitDetails) checks.Text {
	times := fmt.Sprintf("%d times", u.Restarts)
	if u.For > 0 {
		times += ", the last time " + ago(u.For)
	}
	return checks.Textf(": systemd has restarted it %s", checks.Amount(times))
}

// stoppedTarget is the target that should start a unit, and does not run either.
func (r running) stoppedTarget(u systemd.UnitDetails) string {
	name := ""
	for _, t := range r.Units {
		if strings.HasSuffix(t.Name, ".target") && t.Active == "inactive" && !t.Queued && slices.Contains(u.By, t.Name) && r.starts(t.Name) {
			name = t.Name
		}
	}
	return name
}

func ago(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%d seconds ago", int(d.Seconds()))
	}
	return fmt.Sprintf("%d minutes ago", int(d.Minutes()))
}

// starts says whether a unit is started at boot: systemd starts what a target wants that is
// started itself. A unit may be disabled, and wanted all the same.
func (r running) starts(name string) bool { return r.reaches(name, len(r.Units)) }

func (r running) reaches(name string, steps int) bool {
	i := slices.IndexFunc(r.Units, func(u systemd.UnitDetails) bool { return u.Name == name })
	if i < 0 { // multi-user.target, timers.target, …
		return strings.HasSuffix(name, ".target")
	}
	return steps > 0 && r.Units[i].Load != "masked" &&
		slices.ContainsFunc(r.Units[i].By, func(by string) bool { return by != name && r.reaches(by, steps-1) })
}

// judgeUnits says of each service that does not run what is wrong with it, and of the node
// that all do.
func (v *view) judgeUnits() []checks.Finding {
	if _, got := v.units.Data(); !got {
		return []checks.Finding{units.UnknownFromProbe(v.units, v.Node)}
	}
	bad := xslices.Filter(v.services, func(s service) bool { return s.state == down })
	alive := xslices.Filter(v.services, func(s service) bool { return s.state == runs })
	var out []checks.Finding
	dead := v.dead(bad, alive)
	if len(dead) > 0 {
		what := "no mail service runs on %s: %d are down"
		if len(alive) == 0 {
			what = "nothing of Carbonio runs on %s: %d units are down"
		}
		out = append(out, units.Fail(v.proof().AcceptPartial(), v.Node, what, v.Node, len(dead)).
			Got("%s", strings.Join(names(dead), ", ")).Want("all of them running").WithRemedy(v.startAll()))
	}
	for _, s := range bad {
		f := v.judgeDown(s)
		if slices.ContainsFunc(dead, func(d service) bool { return d.unit == s.unit }) {
			f = f.CausedBy(units.Ref(v.Node))
		}
		out = append(out, f)
	}
	for _, s := range v.services {
		if s.state == starting {
			out = append(out, units.Unknown(v.proof().AcceptPartial(), checks.ServiceTarget(s.unit, v.Node), "%s on %s %s: check again in a few minutes", s.unit, v.Node, s.how).
				CausedBy(v.awaited(s)...))
		}
	}
	if len(out) == 0 || !v.proof().IsComplete() {
		out = append(out, units.Pass(v.proof(), v.Node, "everything of Carbonio that %s needs is running: %d units", v.Node, len(alive)))
	}
	return out
}

// awaited are the services that keep failing, and that a waiting one may wait for.
func (v *view) awaited(s service) []checks.FindingRef {
	var out []checks.FindingRef
	for _, o := range v.services {
		if s.how == waiting && o.how == failing && (path.Ext(s.unit) == ".target" || s.follows(o.unit)) {
			out = append(out, checks.UnitRef(o.unit, v.Node))
		}
	}
	return out
}

// dead are the services that have one cause together: all of the node, or all of its mail
// services, do not run.
func (v *view) dead(bad, alive []service) []service {
	switch mails := xslices.Filter(bad, service.noticed); {
	case !v.proof().IsComplete():
	case len(alive) == 0 && len(bad) > 1:
		return bad
	case len(mails) > 1 && !slices.ContainsFunc(v.services, func(s service) bool { return s.noticed() && s.state != down }):
		return xslices.Filter(bad, func(s service) bool { return s.noticed() || slices.Contains(mailTargets, s.unit) })
	}
	return nil
}

func names(all []service) []string {
	var out []string
	for _, s := range all {
		out = append(out, s.unit)
	}
	return out
}

func (v *view) startAll() checks.Remedy {
	if v.control != nil {
		return checks.RunHere("su - zextras -c 'zmcontrol start'")
	}
	return checks.RunHere("systemctl start service-discover.target carbonio.target")
}

func (v *view) judgeDown(s service) checks.Finding {
	say := units.Fail
	if s.warns {
		say = units.Warn
	}
	f := say(v.proof().AcceptPartial(), checks.ServiceTarget(s.unit, v.Node), "%s on %s %s%s", s.unit, v.Node, s.how, s.since).Got("%s", s.words).Want("running")
	if s.stops != "" {
		f = f.WithEvidence("stops", "%s", s.stops)
	}
	if s.needs != "" {
		f = f.CausedBy(checks.UnitRef(s.needs, v.Node))
	}
	if s.target != "" {
		f = f.CausedBy(checks.UnitRef(s.target, v.Node))
	}
	if strings.HasSuffix(s.unit, "-sidecar") {
		f = f.CausedBy(checks.UnitRef(agentUnit, v.Node))
	}
	if s.unit == agentUnit && s.how == failing {
		f = f.CausedBy(checks.MeshLDAPRef(v.Node))
	}
	return f.WithRemedy(v.start(s), s.unit)
}

// start is how to start a service, with who starts it on this node.
func (v *view) start(s service) checks.Remedy {
	log := "journalctl -u " + s.unit + " -n 50"
	switch {
	case v.control != nil && s.control != "" && s.unit != agentUnit:
		return checks.RunHere("su - zextras -c 'zmcontrol start'     # starts what is stopped\ntail -n 50 /var/log/carbonio.log")
	case s.how == masked:
		return checks.RunHere("systemctl unmask " + s.unit + " && systemctl start " + s.unit)
	case s.how == tokenless:
		return checks.RunHere(setup + "\nsystemctl start " + s.unit)
	case s.how == disabled:
		return s.startBy("enable --now", s.enable)
	case s.how == stopped:
		return s.startBy("start", s.unit).Then(checks.RunHere(log).Repeatable())
	}
	return checks.RunHere("systemctl status " + s.unit + "\n" + log + "     # says why; then systemctl restart " + s.unit).Repeatable()
}

// replaceable are the units that are or start a member of a cluster, or something that another node
// may have taken over. Whether it is safe to start one cannot be told on its own node.
var replaceable = regexp.MustCompile(`kafka|zookeeper|ldap|directory|patroni|postgres|-db|service-discover|appserver|mailbox|habeat|message-|memcached|^carbonio\.target`)

// startBy starts the service by a unit: its own, or one that wants it.
func (s service) startBy(verb, unit string) checks.Remedy {
	if !checks.IsShellSafe(unit) {
		return nil
	}
	fix := checks.RunHere(systemd.SystemctlIfExists(verb, unit))
	if replaceable.MatchString(unit) || replaceable.MatchString(s.unit) {
		return fix
	}
	return fix.Automatable("systemctl is-enabled " + unit + "; systemctl is-active " + s.unit)
}

// enable has units started at boot.
func (v *view) enable(units []string) checks.Remedy {
	var commands []string
	for _, unit := range units {
		commands = append(commands, systemd.SystemctlIfExists("enable", unit))
	}
	return checks.RunOn(v.Node, strings.Join(commands, "\n")).Automatable("systemctl is-enabled " + strings.Join(units, " "))
}

// mailTargets group the mail services.
var mailTargets = []string{"carbonio-directory-server.target", "carbonio-appserver.target", "carbonio-proxy.target", "carbonio-mta.target"}

// targets are those of the mail services that the node has.
func targets(all running) []systemd.UnitDetails {
	return xslices.Filter(all.Units, func(u systemd.UnitDetails) bool { return slices.Contains(mailTargets, u.Name) })
}

// judgePlatform compares who starts the mail services with who should. Carbonio's own
// scripts leave them to systemd when one of the targets is enabled (Systemd.pm).
func (v *view) judgePlatform() checks.Finding {
	seen, got := v.units.Data()
	if !got {
		return control.UnknownFromProbe(v.units, v.Node)
	}
	enabled := xslices.Filter(targets(seen), func(u systemd.UnitDetails) bool { return u.File == "enabled" })
	var started []string
	for _, u := range seen.Units {
		if partOf(u.Name).mail() && (u.Active == "active" || u.Active == "activating") {
			started = append(started, u.Name)
		}
	}
	system := cmp.Or(v.OS.Pretty, strings.TrimSpace(v.OS.ID+" "+v.OS.Version), "this system")
	switch {
	case v.OS.UsesZmcontrol() && len(enabled) > 0:
		return control.Fail(v.units, v.Node, "systemd's targets for Carbonio are enabled on %s, where zmcontrol starts the services: %s", v.Node, listed(enabled)).
			Got("%s: %s enabled", system, listed(enabled)).Want("zmcontrol alone").
			WithRemedy(checks.RunOn(v.Node, "systemctl disable "+listed(enabled)), listed(enabled[:1]))
	case v.OS.UsesZmcontrol() && len(started) > 0:
		return control.Fail(v.units, v.Node, "services on %s were started with systemctl, though zmcontrol starts them there: %s", v.Node, strings.Join(started, ", ")).
			Got("%s: %s active", system, strings.Join(started, ", ")).Want("zmcontrol alone").
			WithRemedy(checks.RunOn(v.Node, "systemctl stop "+strings.Join(started, " ")+" && su - zextras -c 'zmcontrol start'"), started...)
	case v.OS.UsesZmcontrol():
		return control.Pass(v.units, v.Node, "zmcontrol starts the mail services of %s, and systemd starts none of them", v.Node)
	case v.OS.ID == "":
		return control.Unknown(v.units, v.Node, "the system of %s is unknown, and with it what should start its mail services", v.Node)
	case len(targets(seen)) == 0:
		return control.Skip(v.units, v.Node, "no mail services on %s", v.Node)
	case len(enabled) == 0:
		return control.Fail(v.units, v.Node, "no target of Carbonio is enabled on %s: zmcontrol would start services beside those of systemd", v.Node).
			Got("%s disabled", listed(targets(seen))).Want("enabled").
			WithRemedy(checks.RunOn(v.Node, "systemctl enable "+listed(targets(seen)))).CausedBy(boot.Ref(v.Node))
	}
	return control.Pass(v.units, v.Node, "systemd starts the mail services of %s", v.Node)
}

func listed(all []systemd.UnitDetails) string {
	var out []string
	for _, u := range all {
		out = append(out, u.Name)
	}
	return strings.Join(out, " ")
}

// judgeBoot finds what runs now and would not after a reboot. What zmcontrol starts
// depends on the init script.
func (v *view) judgeBoot(byScript bool) checks.Finding {
	seen, got := v.units.Data()
	if !got {
		return boot.UnknownFromProbe(v.units, v.Node)
	}
	var lost, enable []string
	count := 0
	for _, u := range seen.Units {
		if u.Active != "active" || u.Type == "oneshot" || u.Name == initUnit || v.OS.UsesZmcontrol() && partOf(u.Name).mail() {
			continue
		}
		if count++; !seen.starts(u.Name) {
			lost, enable = append(lost, u.Name), append(enable, seen.root(u.Name))
		}
	}
	var saw, fix []string
	what := slices.Clone(lost)
	if faults, commands := seen.initFaults(); byScript && len(faults) > 0 {
		saw, fix, what = faults, commands, append(what, "the mail services")
	}
	if len(lost) > 0 {
		enable = slices.Compact(slices.Sorted(slices.Values(enable)))
		saw = append(saw, strings.Join(lost, ", ")+": wanted by no target that is started at boot")
	}
	switch {
	case len(what) > 0:
		return boot.Fail(v.units, v.Node, "would not run after a reboot of %s: %s", v.Node, strings.Join(what, ", ")).
			Got("%s", strings.Join(saw, "\n")).Want("started at boot").
			WithRemedy(v.enable(enable).Then(checks.RunOn(v.Node, strings.Join(fix, "\n"))), enable...)
	case count == 0:
		return boot.Skip(v.units, v.Node, "systemd runs nothing of Carbonio on %s", v.Node)
	case byScript && seen.Init == "":
		return boot.Pass(v.units, v.Node, "the units of Carbonio that run on %s are started at boot; the init script was not checked", v.Node)
	}
	return boot.Pass(v.units, v.Node, "everything of Carbonio that runs on %s is started at boot: %d units", v.Node, count)
}

// root is what to enable for a unit that is not started at boot: what wants it, and is not
// started either, or the unit itself. A target of the mail services is enabled itself:
// zmcontrol asks for that.
func (r running) root(name string) string {
	for range r.Units { // a ring ends too
		if slices.Contains(mailTargets, name) {
			break
		}
		i := slices.IndexFunc(r.Units, func(u systemd.UnitDetails) bool {
			return u.Name != name && slices.ContainsFunc(r.Units, func(of systemd.UnitDetails) bool { return of.Name == name && slices.Contains(of.By, u.Name) })
		})
		if i < 0 {
			break
		}
		name = r.Units[i].Name
	}
	return name
}
