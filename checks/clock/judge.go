package clock

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

const (
	everyNode = "all nodes" // the target of a verdict on all nodes together

	// synchronizedBelow is where systemd draws the line (timedated: ntp_synced): a
	// kernel whose largest possible error is smaller was disciplined not long ago.
	// chronyd without rtcsync leaves the kernel's own flag unset.
	synchronizedBelow = 16 * time.Second
)

// judge decides. A clock that is wrong by itself is named, so only the others are
// compared with each other.
func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	l := limits{time.Duration(clockWarn.Value(scope)), time.Duration(clockFail.Value(scope))}
	var out []checks.Finding
	var alike []node
	nodes := l.gather(scope, seen)
	for _, n := range nodes {
		clock := l.judgeOffset(n)
		if clock.Status != checks.Fail && clock.Status != checks.Warn {
			n.unmeasured = clock.Status == checks.Unknown
			alike = append(alike, n)
		} else if l.doubted(n, nodes) {
			clock = l.undecided(clock, n, nodes)
		}
		out = append(append(out, judgeNode(n)...), clock)
	}
	out = append(out, judgeZones(nodes)...)
	return append(out, l.judgeTogether(alike)...), nil
}

// limits are how far a clock may be off.
type limits struct{ warn, fail time.Duration }

// A node is all that one vantage saw.
type node struct {
	name    string
	address netip.Addr
	machine machine
	basis   checks.Provenance // of the look at the machine
	unseen  string            // why that saw nothing
	servers []asked           // by name
	// believed are the servers of the majority that agrees, wrong those that
	// contradict it; both are empty without one.
	believed, wrong []asked
	unmeasured      bool   // its offset is unknown
	family          string // of its operating system
}

// Node is the name of the vantage.
func (n node) Node() string { return n.name }

// guest says whether the node is a container that leaves the clock to its host.
// Its packaged configuration may name servers all the same.
func (n node) guest() bool { return n.machine.Container != "" && len(n.machine.Services) == 0 }

// asked is a server and the result of asking it.
type asked struct {
	checks.ProbeResult[checks.NoParams, answer]
	answer
	most time.Duration // the largest distance that the node's time service accepts
}

// mostDistance is the largest root distance of a server that a time service selects,
// unless configured otherwise: maxdistance of chrony.conf(5), RootDistanceMaxSec of
// timesyncd.conf(5), MAXDIST of ntpd.
var mostDistance = map[string]time.Duration{"chronyd": 3 * time.Second, "systemd-timesyncd": 5 * time.Second, "ntpd": 1500 * time.Millisecond}

// Node is the name of the server: it is one of a group like those of a cluster.
func (a asked) Node() string { return a.Target.Name }

// usable says whether the server gave a time that may be used.
func (a asked) usable() bool { return a.Best != nil && a.fault().String() == "" }

// gather sorts what was seen by vantage and server.
func (l limits) gather(scope checks.Scope, seen checks.Observations) []node {
	byName := map[string]node{}
	for _, v := range cluster.ViewsByVantage(seen, servers, func(s checks.ProbeResult[checks.NoParams, answer]) asked {
		a, _ := s.Data()
		return asked{ProbeResult: s, answer: a}
	}) {
		byName[v.Vantage] = node{name: v.Vantage, basis: checks.Unobserved(v.Vantage), unseen: "there is no observation of this machine", servers: v.Members}
	}
	for s := range machines.Results(seen) {
		n := byName[s.Vantage]
		n.family = scope.Vantage(s.Vantage).OS.Family()
		n.name, n.basis, n.unseen = s.Vantage, s.Proof(), ""
		m, got := s.Data()
		if n.machine = m; !got {
			n.unseen = s.ProbeError().String()
		}
		byName[s.Vantage] = n
	}
	for name, n := range byName {
		for i := range n.servers {
			n.servers[i].most = cmp.Or(n.machine.Sources.MaxDistance, mostDistance[n.machine.Sources.Service], maxDistance)
		}
		n.address = scope.Node(name).Address
		n.believed, n.wrong = believe(n.servers, l.warn)
		byName[name] = n
	}
	return slices.SortedStableFunc(maps.Values(byName), func(a, b node) int { return cmp.Compare(a.name, b.name) })
}

// judgeNode decides all of a node's own checks but the offset.
func judgeNode(n node) []checks.Finding {
	out := judgeSources(n)
	if n.unseen == "" {
		return append(out, judgeService(n), judgeSynchronized(n), judgeRTC(n), judgeZone(n))
	}
	for _, c := range []*checks.Check{service, synchronized, rtc, timezone} {
		out = append(out, c.CouldNotCheck(n.basis, n.name, "%s", n.unseen))
	}
	return out
}

func judgeService(n node) checks.Finding {
	m := n.machine
	rivals := slices.DeleteFunc(slices.Clone(m.Services), func(s string) bool { return s == phc2sys || timeServices[s] == "" })
	switch {
	case m.Container != "":
		return service.Skip(n.basis, n.name, "in a container (%s) the clock is the host's: the time service runs there", m.Container)
	case len(rivals) > 1:
		return service.Warn(n.basis, n.name, "%s run side by side and work against each other", strings.Join(rivals, " and ")).
			Got("%s", strings.Join(rivals, ", ")).Want("only one of them").
			WithRemedy(checks.RunHere("systemctl disable --now " + rivals[len(rivals)-1]))
	case len(m.Services) > 0:
		return service.Pass(n.basis, n.name, "%s is running", strings.Join(m.Services, " with "))
	case m.Timedatectl["NTP"] == "yes":
		return service.Pass(n.basis, n.name, "systemd reports the time service as active")
	case !m.AllProcesses && m.Timedatectl["NTP"] == "":
		return service.Unknown(n.basis, n.name, "no time service is visible, but this user cannot see all processes")
	}
	return service.Fail(n.basis, n.name, "no time service is running").
		Got("no process of chronyd, systemd-timesyncd or ntpd").Want("NTP service: active").
		WithRemedy(n.start().Automatable("systemctl is-active chrony chronyd ntp ntpd systemd-timesyncd"))
}

func judgeSynchronized(n node) checks.Finding {
	m := n.machine
	said := m.Timedatectl["NTPSynchronized"]
	switch {
	case m.Kernel == nil && said == "":
		return synchronized.CouldNotCheck(n.basis, n.name, "%s; %s", m.Unread["kernel"], m.Unread["timedatectl"])
	case said == "yes", m.Kernel != nil && (m.Kernel.Synchronized || m.Kernel.MaxError > 0 && m.Kernel.MaxError < synchronizedBelow):
		return synchronized.Pass(n.basis, n.name, "the kernel's clock is synchronised")
	}
	f := synchronized.Fail(n.basis, n.name, "the kernel's clock is not synchronised").
		Got("System clock synchronized: no").Want("System clock synchronized: yes")
	if m.Container != "" {
		return f.WithRemedy(checks.Advise("on the host of the container " + n.name).
			Then(checks.Run("timedatectl set-ntp true   # where timedatectl shows \"NTP service: n/a\", install chrony")))
	}
	return f.WithRemedy(n.step().Then(checks.RunHere("timedatectl                # until it shows System clock synchronized: yes").Repeatable()))
}

func judgeRTC(n node) checks.Finding {
	m := n.machine
	said := m.Timedatectl["LocalRTC"]
	switch {
	case m.Container != "":
		return rtc.Skip(n.basis, n.name, "a container (%s) has no hardware clock", m.Container)
	case said == "" && m.RTC == "":
		return rtc.CouldNotCheck(n.basis, n.name, "%s", m.Unread["rtc"])
	case said == "yes", said == "" && m.RTC == "LOCAL":
		return rtc.Fail(n.basis, n.name, "the hardware clock is set to local time").
			Got("RTC in local TZ: yes").Want("RTC in local TZ: no")
	}
	return rtc.Pass(n.basis, n.name, "the hardware clock is set to UTC")
}

func judgeZone(n node) checks.Finding {
	if z := n.zone(); z != "" {
		return timezone.Pass(n.basis, n.name, "the time zone is %s", z)
	}
	return timezone.CouldNotCheck(n.basis, n.name, "%s", n.machine.Unread["zone"])
}

func (n node) zone() string { return cmp.Or(n.machine.Timedatectl["Timezone"], n.machine.Zone) }

// sameZone gives the many names of UTC as one.
func sameZone(z string) string {
	if slices.Contains([]string{"UTC", "UCT", "Zulu", "Universal"}, strings.TrimPrefix(z, "Etc/")) {
		return "UTC"
	}
	return z
}

// platformWide is the proof of a verdict on several nodes: those that were seen.
func platformWide(nodes []node) checks.Provenance {
	var all []checks.Provenance
	for _, n := range nodes {
		all = append(all, n.basis, checks.Combine(n.servers...))
	}
	return checks.Combine(all...).AcceptPartial().PlatformWide()
}

// judgeZones compares the nodes with what most of them have.
func judgeZones(nodes []node) []checks.Finding {
	byZone := map[string][]string{}
	for _, n := range nodes {
		z := sameZone(n.zone())
		byZone[z] = append(byZone[z], n.name)
	}
	unseen := byZone[""]
	delete(byZone, "")
	known := len(nodes) - len(unseen)
	if known < 2 {
		return nil
	}
	zones := slices.SortedStableFunc(maps.Keys(byZone), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(byZone[b]), len(byZone[a])), cmp.Compare(a, b))
	})
	var differing []string
	var fix checks.Remedy
	for _, z := range zones[1:] {
		differing = append(differing, fmt.Sprintf("%s is in %s", strings.Join(byZone[z], ", "), z))
		for _, name := range byZone[z] {
			fix = fix.Then(checks.RunOn(name, "timedatectl set-timezone "+plainZone(zones[0])))
		}
	}
	if 2*len(byZone[zones[0]]) > len(nodes) && checks.IsShellSafe(zones[0]) { // without a majority, somebody has to choose
		fix = fix.Automatable("timedatectl show -p Timezone")
	}
	f := timezone.Pass(platformWide(nodes), everyNode, "%d nodes are in %s", known, zones[0])
	switch {
	case len(differing) > 0:
		f = timezone.Warn(platformWide(nodes), everyNode, "%s, the others in %s", strings.Join(differing, ", "), zones[0]).
			Got("%s", strings.Join(differing, "\n")).Want("%s", zones[0]).
			WithRemedy(fix.Then(checks.Advise("or another zone, the same on every node")))
	case len(unseen) > 0:
		f = timezone.Unknown(platformWide(nodes), everyNode, "%d nodes are in %s; the time zone of %s is unknown", known, zones[0], strings.Join(unseen, ", "))
	}
	return []checks.Finding{f}
}

func (l limits) judgeOffset(n node) checks.Finding {
	if len(n.believed) == 0 {
		return l.judgeDisagreement(n)
	}
	best := slices.MinFunc(n.believed, func(a, b asked) int { return cmp.Compare(a.Best.Delay, b.Best.Delay) })
	basis := checks.Combine(n.believed...)
	off, is := best.Best.Offset.Abs(), apart(best.Best.Offset)
	// The way there and the way back may differ by as much as both take.
	doubt := best.Best.Delay / 2
	limit := l.warn
	var f checks.Finding
	switch {
	case off-doubt > l.fail:
		f, limit = offset.Fail(basis, n.name, "the clock is %s", is), l.fail
	case off-doubt > l.warn:
		f = offset.Warn(basis, n.name, "the clock is %s", is)
	case off > l.warn:
		return offset.Unknown(basis, n.name, "%s took %v to respond, too long to measure the clock by", best.Node(), rounded(best.Best.Delay)).
			Got("%s, give or take %v", is, rounded(doubt))
	default:
		f = offset.Pass(basis, n.name, "the clock is %s", is)
	}
	if f.Status != checks.Pass {
		f = f.WithRemedy(n.step())
	}
	return f.WithMeasurement(ahead, -best.Best.Offset.Seconds()).
		Got("%s according to %s, %v away, the nearest of %d", is, best.Node(), rounded(best.Best.Delay), len(n.believed)).
		Want("within %s", limit)
}

// step sets the clock right at once, by the service that runs, or starts one.
func (n node) step() checks.Remedy {
	switch services := n.machine.Services; {
	case slices.Contains(services, "chronyd"):
		return checks.RunHere("chronyc makestep")
	case slices.Contains(services, "systemd-timesyncd"):
		return checks.RunHere("systemctl restart systemd-timesyncd")
	case slices.Contains(services, "ntpd"):
		unit, _ := n.place()
		return checks.RunHere("systemctl stop " + unit + " && ntpd -gq; systemctl start " + unit)
	}
	return n.start()
}

// judgeDisagreement judges the clock where no majority of the servers agrees, or
// none gave a time.
func (l limits) judgeDisagreement(n node) checks.Finding {
	var offsets []time.Duration
	var said []checks.Text
	for _, s := range xslices.Filter(n.servers, asked.usable) {
		offsets = append(offsets, s.Best.Offset.Abs())
		said = append(said, checks.Textf("%s according to %s", apart(s.Best.Offset), s.Node()))
	}
	clocks := strings.Join(n.machine.Sources.Refclocks, ", ")
	basis := checks.Combine(n.servers...)
	switch {
	case len(n.servers) == 0 && clocks != "":
		return offset.Skip(n.basis, n.name, "the clock follows %s, and no time server is configured to compare it with", clocks)
	case len(said) == 0:
		return offset.Unknown(n.basis, n.name, "no time server returned a time to compare the clock with")
	case slices.Min(offsets) > l.fail:
		return offset.Fail(basis, n.name, "the time servers disagree, and the clock is wrong according to all of them").
			Got("%s", checks.JoinTexts(said, ", ")).Want("within %s", l.fail).WithRemedy(n.step())
	case slices.Max(offsets) <= l.warn:
		return offset.Pass(basis, n.name, "the clock is within %s of every time server", l.warn).Got("%s", checks.JoinTexts(said, ", "))
	}
	return offset.Warn(basis, n.name, "could not check the clock: the time servers disagree").
		Got("%s", checks.JoinTexts(said, ", ")).WithRemedy(checks.Advise("configure at least three time servers: when two differ, neither can be trusted"))
}

// judgeSpread compares the clocks of nodes by the server that most of them
// could ask: how far the nodes are apart does not depend on its being right.
func (l limits) judgeSpread(nodes []node) []checks.Finding {
	server, offsets := commonServer(nodes)
	if len(offsets) < 2 {
		return nil
	}
	first, last := offsets[0], offsets[len(offsets)-1]
	middle := offsets[len(offsets)/2].offset
	spread := last.offset - first.offset
	surely := spread - first.doubt - last.doubt
	far := first
	if last.offset-middle > middle-first.offset {
		far = last
	}
	compared := func(n node) bool {
		return slices.ContainsFunc(offsets, func(o nodeOffset) bool { return o.node == n.name })
	}
	unseen := cluster.NodeNames(xslices.Filter(nodes, func(n node) bool { return n.unmeasured && !compared(n) }))
	said := checks.Textf("up to %v apart according to %s; %s is farthest from the others", rounded(spread), server, far.node)
	var fix checks.Remedy
	for _, n := range nodes {
		if n.name == far.node {
			fix = n.step().OnNode(n.name)
		}
	}
	saw := checks.Textf("%s %s, %s %s", first.node, apart(first.offset), last.node, apart(last.offset))
	basis := platformWide(nodes)
	var f checks.Finding
	switch {
	case surely > l.fail:
		f = offset.Fail(basis, everyNode, "the clocks of the nodes are %s", said).WithRemedy(fix).Got("%s", saw).Want("within %s", l.fail)
	case surely > l.warn:
		f = offset.Warn(basis, everyNode, "the clocks of the nodes are %s", said).WithRemedy(fix).Got("%s", saw).Want("within %s", l.warn)
	case spread > l.warn:
		f = offset.Unknown(basis, everyNode, "%s took too long to respond to compare the clocks of the nodes", server)
	case len(unseen) > 0:
		f = offset.Unknown(basis, everyNode, "the clocks of %d nodes are within %v of each other according to %s; that of %s is unknown",
			len(offsets), rounded(spread), server, strings.Join(unseen, ", "))
	default:
		f = offset.Pass(basis, everyNode, "the clocks of %d nodes are within %v of each other according to %s", len(offsets), rounded(spread), server)
		if others := xslices.Filter(nodes, func(n node) bool { return !compared(n) }); len(others) > 0 {
			f = f.WithEvidence("not compared", "%s, which follow other sources", checks.TruncateDetail(strings.Join(cluster.NodeNames(others), ", ")))
		}
	}
	return []checks.Finding{f}
}

// nodeOffset is the offset that one node measured.
type nodeOffset struct {
	node   string
	offset time.Duration
	doubt  time.Duration // half the time that the answer took
}

// commonServer is the server that most nodes could ask, the first by name of
// those, and what each of them measured, sorted.
func commonServer(nodes []node) (string, []nodeOffset) {
	byServer := map[string][]nodeOffset{}
	for _, n := range nodes {
		for _, s := range xslices.Filter(n.servers, asked.usable) {
			byServer[s.Node()] = append(byServer[s.Node()], nodeOffset{n.name, s.Best.Offset, s.Best.Delay / 2})
		}
	}
	var best string
	for _, name := range slices.Sorted(maps.Keys(byServer)) {
		if len(byServer[name]) > len(byServer[best]) {
			best = name
		}
	}
	offsets := byServer[best]
	slices.SortStableFunc(offsets, func(a, b nodeOffset) int {
		return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.node, b.node))
	})
	return best, offsets
}

// apart says how far a clock is off: the offset is what must be added to it.
func apart(offset time.Duration) checks.Amount {
	switch off := rounded(offset.Abs()); {
	case off == 0:
		return "within 0.1ms"
	case offset > 0:
		return checks.Amount(fmt.Sprintf("%v slow", off))
	default:
		return checks.Amount(fmt.Sprintf("%v fast", off))
	}
}

// rounded gives three or four digits that mean something.
func rounded(d time.Duration) time.Duration {
	switch {
	case d.Abs() >= time.Second:
		return d.Round(10 * time.Millisecond)
	case d.Abs() >= 10*time.Millisecond:
		return d.Round(time.Millisecond)
	}
	return d.Round(100 * time.Microsecond)
}
