package video

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// The ports that the manual has forwarded to the video servers.
const (
	firstPort = 20000
	lastPort  = 40000
)

// A view is a video server as it saw itself.
type view struct {
	checks.ProbeResult[checks.NoParams, configuration]
	configuration
	*platform.Topology
	wanted string // the public address of the inventory
}

func judge(scope checks.Scope, seen checks.Observations) ([]checks.Finding, []checks.Cluster) {
	var out []checks.Finding
	running := map[string]server{}
	for s := range servers.Results(seen) {
		r, _ := s.Data()
		running[s.Vantage] = r
		out = append(out, judgeServer(s))
	}
	wanted := map[string]string{}
	if scope.Topology.Inventory != nil {
		wanted = scope.Topology.Inventory.HostVars("public_ip_address")
		maps.DeleteFunc(wanted, func(_, v string) bool { _, err := netip.ParseAddr(v); return err != nil }) // a finding of the inventory
	}
	configured := map[string]configuration{}
	for s := range files.Results(seen) {
		configured[s.Vantage], _ = s.Data()
	}
	for s := range files.Results(seen) {
		c, got := s.Data()
		v := view{s, c, &scope.Topology, wanted[s.Vantage]}
		switch {
		case !got:
			out = append(out, nat.UnknownFromProbe(s, s.Vantage), streams.UnknownFromProbe(s, s.Vantage))
		case c.Missing:
			out = append(out, nat.Fail(s, s.Vantage, "%s is missing", file).Want("made by the setup of the video server").
				WithRemedy(checks.RunHere("pending-setups -a")), streams.Skip(s, s.Vantage, "%s is missing", file).CausedBy(nat.Ref(s.Vantage)))
		default:
			out = append(out, v.judgeAddress(running[s.Vantage]), v.judgePorts(configured, wanted))
		}
	}
	return out, nil
}

func judgeServer(s checks.ProbeResult[checks.NoParams, server]) checks.Finding {
	switch r, got := s.Data(); {
	case !got:
		return ports.UnknownFromProbe(s, s.Vantage)
	case r.State == peer.Open:
		return ports.Pass(s, s.Vantage, "Janus responds on %s", s.Vantage)
	default:
		return ports.Fail(s, s.Vantage, "Janus on %s %s", s.Vantage, r.Contact)
	}
}

// judgeAddress judges the public address of the file, and whether the server was started
// with it.
func (v view) judgeAddress(running server) checks.Finding {
	own, _ := v.Node(v.Vantage)
	say := func(format string, args ...any) checks.Finding {
		f := nat.Fail(v, v.Vantage, format, args...).Got("nat_1_1_mapping = %s", quoted(v.Address)).Want("%s", cmp.Or(v.wanted, "the address at which users reach it"))
		if v.wanted == "" {
			return f
		}
		return f.WithRemedy(checks.RunHere(setting("nat_1_1_mapping", v.Address, v.wanted)), v.wanted)
	}
	addresses := strings.Split(value(v.Address), ",")
	first, err := netip.ParseAddr(strings.TrimSpace(addresses[0]))
	listed := slices.ContainsFunc(addresses, func(a string) bool { return strings.TrimSpace(a) == v.wanted })
	switch {
	case value(v.Address) == "" && public(own.Address):
		return nat.Pass(v, v.Vantage, "%s has a public address itself", v.Vantage)
	case value(v.Address) == "":
		return say("%s announces no public address: calls will have no audio or video", v.Vantage)
	case err != nil:
		return say("the public address of %s is not an IP address", v.Vantage)
	case v.wanted != "" && !listed:
		return say("%s announces an address that differs from the inventory", v.Vantage)
	case first.IsLoopback() || first.IsUnspecified() || first.IsMulticast() || first.IsLinkLocalUnicast():
		return say("users cannot reach the public address of %s", v.Vantage)
	case running.State == peer.Open && !slices.Contains(running.Public, first.String()):
		return nat.Fail(v, v.Vantage, "%s still runs with the public address that it was started with", v.Vantage).
			Got("%s", cmp.Or(strings.Join(running.Public, ", "), "none")).Want("%s", first).WithRemedy(checks.RunHere(restart))
	case !public(first) && v.wanted == "":
		return nat.Warn(v, v.Vantage, "%s announces a private address: calls work only inside the network", v.Vantage).Got("%s", first).Want("a public address")
	}
	return nat.Pass(v, v.Vantage, "%s announces the address %s", v.Vantage, strings.Join(addresses, ","))
}

// judgePorts judges the range of ports of a server, also beside those of the others that
// have its public address.
func (v view) judgePorts(configured map[string]configuration, wanted map[string]string) checks.Finding {
	const all = "20000-40000"
	address := cmp.Or(value(v.Address), v.wanted)
	sharing, place := []string{}, 0
	for _, n := range v.With(platform.Video) {
		if n.Name == v.Vantage {
			place = len(sharing)
		}
		if n.Name == v.Vantage || address != "" && cmp.Or(value(configured[n.Name].Address), wanted[n.Name]) == address {
			sharing = append(sharing, n.Name)
		}
	}
	part := share(place, max(len(sharing), 1))
	say := func(verdict func(checks.Basis, string, string, ...any) checks.Finding, format string, args ...any) checks.Finding {
		return verdict(v, v.Vantage, format, args...).Got("rtp_port_range = %s", quoted(v.Ports)).Want("%s", part).
			WithRemedy(checks.RunHere(setting("rtp_port_range", v.Ports, part)))
	}
	first, last, ok := parsePorts(value(v.Ports))
	switch {
	case v.Ports == nil:
		return say(streams.Fail, "%s uses any UDP port for calls, and only %s are forwarded", v.Vantage, all)
	case !ok:
		return say(streams.Fail, "the port range of %s is not valid", v.Vantage)
	case first < firstPort || last > lastPort:
		return say(streams.Warn, "%s uses UDP ports outside the range that the manual says to forward", v.Vantage)
	}
	for _, other := range sharing {
		from, to, known := parsePorts(value(configured[other].Ports))
		if !known { // it may have what this one leaves
			from, to = firstPort, lastPort
			known = first == firstPort && last == lastPort
		}
		if other != v.Vantage && known && from <= last && first <= to {
			return say(streams.Fail, "%s and %s use the same UDP ports behind one public address: calls reach the wrong one", v.Vantage, other)
		}
	}
	return streams.Pass(v, v.Vantage, "%s uses the UDP ports %s-%s for calls", v.Vantage, strconv.Itoa(first), strconv.Itoa(last))
}

// share is the part of the ports for one of several servers: 20000-30000 and 30001-40000
// for two.
func share(place, of int) string {
	const width = lastPort - firstPort
	from := firstPort + place*width/of
	if place > 0 {
		from++
	}
	return fmt.Sprintf("%d-%d", from, firstPort+(place+1)*width/of)
}

// parsePorts reads a range as Janus does, which swaps one that is the wrong way round.
func parsePorts(text string) (first, last int, ok bool) {
	from, to, _ := strings.Cut(text, "-")
	first, err := strconv.Atoi(strings.TrimSpace(from))
	last, err2 := strconv.Atoi(strings.TrimSpace(to))
	if first > last {
		first, last = last, first
	}
	return first, last, err == nil && err2 == nil && first > 0 && last <= 65535
}

// setting is the command that sets a value of the file: what is set is replaced, and else
// the first example in a comment, because libconfig refuses a name that is set twice.
func setting(key string, is *string, value string) string {
	edit := `sed -i 's/^[ \t]*%[1]s *[=:].*/\t%[1]s = "%[2]s"/' %[3]s`
	if is == nil {
		edit = `grep -q '^\s*%[1]s *[=:]' %[3]s || sed -i '0,/^[ \t]*#[# \t]*%[1]s *=.*/s//\t%[1]s = "%[2]s"/' %[3]s`
	}
	return fmt.Sprintf(edit, key, value, file) + "\n" + restart
}

func value(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func quoted(s *string) string {
	if s == nil {
		return "(not set)"
	}
	return strconv.Quote(*s)
}

func public(a netip.Addr) bool { return a.IsGlobalUnicast() && !a.IsPrivate() }
