package dns

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeForward judges the A record of a node, by the replies of every resolver.
func (v view) judgeForward(n platform.Node, replies []reply, proof checks.Provenance) checks.Finding {
	switch {
	case isAddress(n.Name):
		return forward.Skip(proof, n.Name, "%s is an address, not a name", n.Name)
	case !strings.Contains(n.Name, "."): // a finding of system.hostname
		return forward.Skip(proof, n.Name, "%s has no domain, so it cannot be in DNS", n.Name)
	case len(replies) == 0:
		return v.unanswered(forward, n.Name, "A", n.Name, n.Name)
	}
	right := v.rightAddress(n)
	var bad []reply
	faulty := map[string][]string{} // the servers with each fault
	for _, r := range replies {
		if fault := r.fault(right, v.ownOf(n)); fault != "" {
			bad = append(bad, r)
			faulty[fault] = append(faulty[fault], r.server)
		}
	}
	wanted := func(f checks.Finding) checks.Finding {
		return f.Got("%s", list(replies)).Want("%s from every resolver", cmp.Or(right, strings.Join(v.ownOf(n), " or "), "the same address"))
	}
	switch other := differing(replies); {
	case len(bad) == 0 && right == "" && other > 0:
		return wanted(forward.Fail(proof, n.Name, "the resolvers return different addresses for %s", n.Name)).WithRemedy(remedy(n, right, replies[other]), n.Name, replies[other].server)
	case len(bad) == 0:
		return forward.Pass(proof, n.Name, "%s resolves to %s", n.Name, replies[0].text())
	}
	f := forward.Fail(proof, n.Name, "%s %s", n.Name, v.faults(n, faulty, len(replies), bad[0].missing()))
	missing := !slices.ContainsFunc(bad, func(r reply) bool { return !r.missing() })
	switch {
	case missing && v.ownWords("A", n.Name):
		f = forward.Warn(proof, n.Name, "%s is not in DNS: it resolves only because a server on this machine reads /etc/hosts", n.Name)
	case missing && len(bad) < len(replies) && slices.ContainsFunc(v.conf.Servers, stub):
		f = forward.Warn(proof, n.Name, "%s %s, which systemd-resolved asks as well", n.Name, v.faults(n, faulty, len(replies), true))
	}
	f = wanted(f).WithRemedy(remedy(n, right, bad[0]), n.Name, bad[0].server)
	if missing && !n.Address.IsValid() { // it may be gone
		f = f.CausedBy(checks.HostsEntryRef(n.Name))
	}
	if !missing && n.AddressFrom == hostsFile { // which of the two is wrong is not known here
		f = f.CausedBy(checks.HostsSelfRef(n.Name), checks.HostsEntryRef(n.Name)).WithRemedy(compare(n, bad[0].server), n.Name, bad[0].server)
	}
	return f
}

// rightAddress is the address that an administrator wrote down for the node, if any;
// one that came from DNS proves nothing about DNS, and one of /etc/hosts nothing when
// the node's own interfaces do not have it.
func (v view) rightAddress(n platform.Node) string {
	own, a := v.ownOf(n), n.Address.String()
	if n.Address.IsValid() && (n.AddressFrom == "ansible_host" || n.AddressFrom == hostsFile && (len(own) == 0 || slices.Contains(own, a))) {
		return a
	}
	return ""
}

// ownOf are the addresses of a node's interfaces, if it looked too. Where the node's
// address came from DNS there is nothing that they could confirm: that may be a
// translated one.
func (v view) ownOf(n platform.Node) []string {
	if n.AddressFrom == "DNS" {
		return nil
	}
	return v.own[strings.ToLower(n.Name)]
}

// fault says what is wrong with the reply for a node; empty when nothing is. own are the
// addresses of its interfaces, where it looked too: that of the inventory may be for
// administration only.
func (r reply) fault(right string, own []string) string {
	unusable := r.unusable()
	foreign := func(a string) bool { return a != right && !slices.Contains(own, a) }
	switch {
	case r.silent():
		return "does not resolve: the query times out, although others are answered"
	case r.Rcode == "":
		return "does not resolve: " + r.text()
	case !r.useful():
		return "does not resolve: the resolver answers " + r.Rcode
	case unusable != "":
		return unusable
	case right == "" && len(own) == 0, slices.Equal(r.Values, []string{right}), len(r.Values) == 1 && !foreign(r.Values[0]):
		return ""
	case !slices.ContainsFunc(r.Values, func(a string) bool { return !foreign(a) }):
		return "resolves to a different address than the platform uses"
	}
	return "resolves to other addresses besides its own"
}

// unusable says why an answer has no address to use; empty when it has.
func (a answer) unusable() string {
	loopback := slices.IndexFunc(a.Values, func(s string) bool { return parse(s).IsLoopback() })
	switch {
	case a.Rcode == "NXDOMAIN":
		return "does not exist in DNS (NXDOMAIN)"
	case len(a.Values) == 0 && len(a.Aliases) > 0:
		return "is an alias that does not resolve to an address"
	case len(a.Values) == 0:
		return "exists in DNS, but has no A record"
	case loopback >= 0:
		return "resolves to the loopback address " + a.Values[loopback]
	}
	return ""
}

// faults says what is wrong, and on which servers unless it is on all.
func (v view) faults(n platform.Node, faulty map[string][]string, replies int, missing bool) string {
	_, inHosts := v.line(n)
	out := slices.Sorted(maps.Keys(faulty))
	for i, fault := range out {
		if on := faulty[fault]; len(on) < replies {
			out[i] += " on " + strings.Join(on, ", ")
		} else if missing && inHosts {
			out[i] += "; it is only in /etc/hosts"
		}
	}
	return strings.Join(out, "; ")
}

// line are the IPv4 addresses of the node in /etc/hosts, and whether it is there.
func (v view) line(n platform.Node) ([]string, bool) {
	seen, _ := v.hosts.Data()
	line, ok := seen[strings.ToLower(n.Name)]
	return line, ok
}

func (a answer) missing() bool { return a.useful() && len(a.Values) == 0 }

// compare shows both addresses of a node: which of them is wrong is not known.
func compare(n platform.Node, server string) checks.Remedy {
	return checks.RunHere(fmt.Sprintf("grep -nw %s /etc/hosts\ndig A %[1]s @%s   # see which of the two is wrong, and correct it", n.Name, server)).Repeatable()
}

func remedy(n platform.Node, right string, r reply) checks.Remedy {
	ask := fmt.Sprintf("dig A %s @%s", n.Name, r.server)
	change := checks.Advise(fmt.Sprintf("on the DNS server, as the only A record of the name: %s. IN A %s", n.Name, right))
	switch {
	case !r.useful():
		return checks.RunHere(ask + "   # then find out which server is authoritative for the zone, and why it does not answer").Repeatable()
	case right == "":
		change = checks.Advise("on the DNS server, keep only the right A record of " + n.Name)
	}
	return change.Then(checks.RunHere(ask).Repeatable())
}

// judgeAgreement compares /etc/hosts with DNS.
func (v view) judgeAgreement(n platform.Node, replies []reply, proof checks.Provenance) checks.Finding {
	line, _ := v.line(n)
	dns := xslices.Filter(replies, func(r reply) bool { return len(r.Values) > 0 })
	other := slices.IndexFunc(dns, func(r reply) bool { return !slices.Equal(r.Values, line) })
	_, got := v.hosts.Data()
	switch {
	case isAddress(n.Name):
		return agreement.Skip(proof, n.Name, "%s is an address, not a name", n.Name)
	case !got:
		return agreement.Unknown(proof, n.Name, "could not read /etc/hosts: %s", cmp.Or(v.hosts.ProbeError().String(), "it was not looked at"))
	case len(line) == 0:
		return agreement.Skip(proof, n.Name, "%s has no IPv4 address in /etc/hosts", n.Name)
	case len(replies) == 0:
		return v.unanswered(agreement, n.Name, "A", n.Name, n.Name)
	case len(dns) == 0:
		return agreement.Skip(proof, n.Name, "no DNS server returns an address for %s", n.Name)
	}
	proof = checks.Combine(proof.AcceptPartial(), v.hosts.Proof()) // one answer is enough
	if other < 0 {
		return agreement.Pass(proof, n.Name, "/etc/hosts and DNS agree on %s", strings.Join(line, ", "))
	}
	return agreement.Fail(proof, n.Name, "/etc/hosts and DNS have different addresses for %s", n.Name).
		Got("/etc/hosts: %s\n%s", strings.Join(line, ", "), list(dns)).Want("the same address in both").
		WithRemedy(compare(n, dns[other].server), n.Name, dns[other].server).
		CausedBy(checks.HostsSelfRef(n.Name), checks.HostsEntryRef(n.Name), checks.HostsDuplicateRef(n.Name))
}

// judgeAcross finds nodes that have different addresses on different nodes where
// each node by itself sees nothing wrong.
func judgeAcross(t platform.Topology, views []view) []checks.Finding {
	var out []checks.Finding
	for _, n := range t.Nodes {
		var lines []string
		var proofs []checks.Provenance
		distinct := map[string]bool{}
		for _, v := range views {
			if v.rightAddress(n) != "" { // which is the same for all
				break
			}
			replies, proof := v.replies("A", n.Name)
			if len(replies) > 0 && v.judgeForward(n, replies, proof).Status == checks.Pass {
				distinct[strings.Join(replies[0].Values, ", ")] = true
				lines = append(lines, v.Vantage+": "+replies[0].text())
				proofs = append(proofs, proof)
			}
		}
		if len(distinct) > 1 {
			out = append(out, forward.Fail(checks.Combine(proofs...), n.Name, "%s resolves to different addresses on different nodes", n.Name).
				Got("%s", strings.Join(lines, "\n")).Want("the same address everywhere").
				WithRemedy(checks.Advise("on each of these nodes").
					Then(checks.Run(fmt.Sprintf("dig A %s; cat /etc/resolv.conf   # the resolvers need the same A record", n.Name))), n.Name))
		}
	}
	return out
}

// ours are the names that the PTR record of a public address of the platform may have:
// several machines may share the address.
func (v view) ours() []string {
	name, _ := v.platform.Webmail()
	out := append(v.exchangers(), name)
	for _, n := range v.platform.Nodes {
		out = append(out, n.Name)
	}
	return out
}

// judgeExchangers judges the PTR records of the public addresses of the domain's own mail
// exchangers; those of a provider are its own business.
func (v view) judgeExchangers() []checks.Finding {
	var out []checks.Finding
	for _, name := range v.exchangers() {
		_, node := v.platform.Node(name)
		foreign := !strings.HasSuffix(strings.ToLower(name), "."+strings.ToLower(v.platform.Domain()))
		if addresses := v.publicAddresses(name); !node && !foreign && len(addresses) > 0 {
			out = append(out, v.judgePTR(name, addresses, v.ours()))
		}
	}
	return out
}

// judgeNodePTR judges the PTR record of a node. A wrong line in /etc/hosts has no right one.
func (v view) judgeNodePTR(n platform.Node, ours []string) checks.Finding {
	own, allowed := v.ownOf(n), []string{n.Name}
	if isPublic(n.Address) {
		allowed = ours
	}
	switch {
	case !n.Address.IsValid():
		return reverse.Skip(checks.Unobserved(v.Vantage), n.Name, "no address of %s is known", n.Name)
	case n.AddressFrom == hostsFile && len(own) > 0 && !slices.Contains(own, n.Address.String()):
		return reverse.Skip(checks.Unobserved(v.Vantage), n.Name, "%s, the address of %s in /etc/hosts, is not its own", n.Address, n.Name)
	}
	f := v.judgePTR(n.Name, []string{n.Address.String()}, allowed)
	switch {
	case f.Status == checks.Pass:
	case n.AddressFrom == hostsFile:
		f = f.CausedBy(forward.Ref(n.Name))
	case n.Guessed() && v.elsewhere(n):
		f = reverse.Skip(checks.Unobserved(v.Vantage), n.Name, "%s, the ansible_host of %s, is not its address in DNS", n.Address, n.Name)
	}
	return f
}

// elsewhere says whether DNS has an address for a node, and not the one that was taken for it.
func (v view) elsewhere(n platform.Node) bool {
	replies, _ := v.replies("A", n.Name)
	return len(replies) > 0 && !slices.ContainsFunc(replies, func(r reply) bool {
		return r.unusable() != "" || slices.Contains(r.Values, n.Address.String())
	})
}

// judgePTR judges the PTR records of the addresses of one name.
func (v view) judgePTR(name string, addresses, allowed []string) checks.Finding {
	var proofs []checks.Provenance
	for _, address := range addresses {
		replies, proof := v.replies("PTR", address)
		if len(replies) == 0 {
			return v.unanswered(reverse, name, "PTR", address, "the PTR record of "+address)
		}
		for _, r := range replies {
			named := slices.ContainsFunc(r.Values, func(s string) bool {
				return slices.ContainsFunc(allowed, func(own string) bool { return strings.EqualFold(s, own) })
			})
			if !named {
				return badPTR(proof, name, address, r).Got("%s", list(replies)).Want("%s", name)
			}
		}
		proofs = append(proofs, proof.AcceptPartial()) // one answer is enough
	}
	return reverse.Pass(checks.Combine(proofs...), name, "the PTR record of %s is correct", strings.Join(addresses, ", "))
}

// badPTR fails only a public address without a record: the manual requires one
// there, for internal addresses it is our wish.
func badPTR(proof checks.Provenance, name, address string, r reply) checks.Finding {
	ask := fmt.Sprintf("dig -x %s @%s", address, r.server)
	say, where := reverse.Warn, "on the DNS server"
	if isPublic(parse(address)) {
		say, where = reverse.Fail, "at the provider of the address"
	}
	fix := checks.Advise(fmt.Sprintf("%s, set the PTR record of %s to %s", where, address, name)).Then(checks.RunHere(ask).Repeatable())
	switch {
	case !r.useful():
		return reverse.Warn(proof, name, "the PTR record of %s (%s) cannot be looked up: %s", address, name, r.text()).
			WithRemedy(checks.RunHere(ask+"   # then find out which server is authoritative for the reverse zone, and why it does not answer").Repeatable(), r.server)
	case len(r.Values) > 0:
		return reverse.Warn(proof, name, "the PTR record of %s (%s) is a different name", address, name).WithRemedy(fix, name, r.server)
	}
	return say(proof, name, "%s (%s) has no PTR record", address, name).WithRemedy(fix, name, r.server)
}
