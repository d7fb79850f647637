package clock

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/xslices"
)

// judgeSources says of the node whether any server responds, and of each unusable
// one why. When all are unusable, that is one fault, not one for each.
func judgeSources(n node) []checks.Finding {
	var good []string
	var faults checks.TextLines
	var bad []checks.Finding
	for _, s := range n.servers {
		name := s.Node()
		_, got := s.Data()
		switch fault := s.fault(); {
		case !got:
			bad = append(bad, sources.UnknownFromProbe(s, name))
		case fault.String() != "":
			bad = append(bad, sources.Warn(s, name, "%s is unusable: %s", name, fault).WithRemedy(n.mend(s)))
			faults = append(faults, checks.Textf("%s: %s", name, fault))
		default:
			good = append(good, name)
		}
	}
	for _, s := range n.wrong {
		bad = append(bad, sources.Warn(s, s.Node(), "%s disagrees with the majority of the time servers", s.Node()).
			Got("according to %s the clock is %s", s.Node(), apart(s.Best.Offset)).
			WithRemedy(checks.Advise(fmt.Sprintf("replace %s in %s, or correct its clock", s.Node(), n.file())), s.Node()))
	}
	whole := judgeAllSources(n, good, len(faults))
	if whole.Status == checks.Pass && n.machine.Sources.Doubted != "" {
		whole = n.judgeDoubt()
	}
	switch {
	case n.unseen == "" && !n.guest() && n.machine.Sources.Flawed != "":
		return []checks.Finding{n.judgeFlaw(len(faults) < len(n.servers))}
	case n.unseen == "" && !n.guest() && n.misread():
		return []checks.Finding{n.judgeConfiguration()}
	case n.unseen == "" && (n.guest() || len(n.machine.Sources.Servers) == 0):
		return []checks.Finding{whole} // the servers are not the node's own
	case len(faults) > 0 && len(faults) == len(n.servers):
		whole = whole.Got("%s", faults).Want("at least one response")
		if !slices.ContainsFunc(n.servers, func(s asked) bool { return s.Unresolved == "" }) {
			whole = whole.CausedBy(checks.ResolversRef(n.name)).WithRemedy(n.mend(n.servers[0]))
		}
		return []checks.Finding{whole}
	}
	return append([]checks.Finding{whole}, bad...)
}

// misread says whether the node's time service does not take its configuration as it is
// meant.
func (n node) misread() bool {
	c := n.machine.Sources
	return c.Refused != "" || len(c.Missing) > 0 || len(c.Ignored) > 0
}

// judgeConfiguration judges a configuration that is not taken as it is meant.
func (n node) judgeConfiguration() checks.Finding {
	c := n.machine.Sources
	missing := strings.Join(c.Missing, ", ")
	unit, file := n.place()
	verdict, happens := sources.Fail, "cannot start"
	if slices.Contains(n.machine.Services, c.Service) {
		verdict, happens = sources.Warn, "will not start again"
	}
	switch {
	case c.Refused != "":
		return verdict(n.basis, n.name, "%s %s: it cannot read its configuration", c.Service, happens).
			Got("%s", c.Refused).WithRemedy(checks.RunHere(fmt.Sprintf("chronyd -p -f %s >/dev/null && systemctl restart %s   # it names the line: correct it, and paste this again", file, unit)))
	case len(c.Missing) > 0 && c.NoDevices:
		return sources.Unknown(n.basis, n.name, "could not check whether %s of %s exists: this root has no devices", missing, c.File)
	case len(c.Missing) > 0:
		return verdict(n.basis, n.name, "%s %s: its reference clock %s does not exist", c.Service, happens, missing).
			Got("in %s: %s", c.File, strings.Join(c.Refclocks, ", ")).Want("a device that exists (ls /dev/ptp* /dev/pps*), or time servers").
			WithRemedy(checks.RunHere(n.withoutClocks()))
	}
	return sources.Warn(n.basis, n.name, "%s is ignored: it is outside of the section [Time]", strings.Join(c.Ignored, ", ")).
		Got("time servers before [Time], or below another section").Want("[Time], and below it the line").
		WithRemedy(n.withSections())
}

func judgeAllSources(n node, good []string, faults int) checks.Finding {
	conf := n.machine.Sources
	clocks := strings.Join(conf.Refclocks, ", ")
	switch {
	case n.unseen != "":
		return sources.CouldNotCheck(n.basis, n.name, "%s", n.unseen)
	case n.guest():
		return sources.Skip(n.basis, n.name, "in a container (%s) the clock is the host's: the time servers are configured there", n.machine.Container)
	case conf.Unread.Code != "":
		return sources.CouldNotCheck(n.basis, n.name, "%s", conf.Unread)
	case len(conf.Servers) == 0 && clocks != "":
		return sources.Pass(n.basis, n.name, "the clock follows %s, a reference clock of this machine (%s)", clocks, conf.File)
	case len(conf.Servers) == 0 && conf.Denied:
		return sources.Unknown(n.basis, n.name, "this user cannot read the configuration of %s", conf.Service)
	case len(conf.Servers) == 0:
		return sources.Warn(n.basis, n.name, "no time server is configured").
			Got("no server in chrony.conf, ntp.conf or timesyncd.conf, none from DHCP").Want("at least one").
			WithRemedy(n.configure())
	case len(good) > 0:
		return sources.Pass(checks.Combine(n.basis, checks.Combine(n.servers...).AcceptPartial()), n.name, "%d of %d time servers respond: %s",
			len(good), len(n.servers), strings.Join(good, ", "))
	case faults < len(n.servers), len(n.servers) == 0:
		return sources.Unknown(n.basis, n.name, "no time server in %s is known to respond", conf.File)
	case clocks != "":
		return sources.Warn(n.basis, n.name, "no time server responds: the clock only follows %s", clocks).WithRemedy(n.configure())
	}
	return sources.Fail(n.basis, n.name, "none of the %d time servers in %s is usable: %s",
		len(n.servers), conf.File, strings.Join(cluster.NodeNames(n.servers), ", ")).WithRemedy(n.configure())
}

// fault says why a server is unusable; empty when it is not.
func (a asked) fault() checks.Text {
	r := a.Best
	switch {
	case a.Unresolved != "":
		return checks.Textf("its name does not resolve: %s", a.Unresolved)
	case r == nil:
		return checks.Textf("it %s", a.Contact)
	case r.Stratum == 0:
		return checks.Textf("it refuses to serve (kiss-o'-death %q)", r.Kiss)
	case r.Stratum >= 16 || r.Leap == 3:
		return checks.Textf("it is not synchronised itself (stratum %d, leap indicator %d)", r.Stratum, r.Leap)
	case r.Refused == negativeDelay:
		return checks.Textf("its timestamps are wrong: it claims to have had the request for longer than the reply took")
	case r.Refused == beforeItself:
		return checks.Textf("its timestamps are wrong: it sent the reply before its own reference time")
	case r.Distance >= a.most:
		return checks.Textf("its own time may be off by %v", rounded(r.Distance))
	case r.Refused != "":
		return checks.Textf("its time must not be used: %s", r.Refused)
	}
	return checks.Text{}
}

// believe splits the usable servers into the majority that agrees and the others,
// which are wrong. Without a majority neither is known: then both are empty.
func believe(servers []asked, tolerance time.Duration) (believed, wrong []asked) {
	usable := xslices.Filter(servers, asked.usable)
	slices.SortStableFunc(usable, func(a, b asked) int { return cmp.Compare(a.Best.Offset, b.Best.Offset) })
	from, to := 0, 0 // the largest run within tolerance
	for i, j := 0, 0; i < len(usable); i++ {
		for j < len(usable) && usable[j].Best.Offset-usable[i].Best.Offset <= tolerance {
			j++
		}
		if j-i > to-from {
			from, to = i, j
		}
	}
	if 2*(to-from) <= len(usable) {
		return nil, nil
	}
	return usable[from:to], slices.Concat(usable[:from], usable[to:])
}
