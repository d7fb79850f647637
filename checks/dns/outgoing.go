package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A sender is what is known beforehand of the mail that an MTA sends.
type sender struct {
	Domain    string   `json:"domain"`
	Addresses []string `json:"addresses,omitempty"` // the configuration's
}

// A sending is who an MTA says that it is, and what DNS has of its addresses.
type sending struct {
	Relay     string   `json:"relay,omitempty"` // through which it sends: then nobody else sees its address
	Helo      string   `json:"helo,omitempty"`
	Addresses []string `json:"addresses,omitempty"`
	Server    string   `json:"server,omitempty"` // that gave the answers
	Answers   []answer `json:"answers,omitempty"`
}

func senders(scope checks.Scope, _ checks.Host) ([]checks.Target[sender], error) {
	self := scope.Self()
	domain, problem := mailDomain(scope.Topology)
	if problem != "" || self.Phase != checks.Health || !scope.Node(self.Node).Has(platform.MTA) {
		return nil, nil
	}
	return []checks.Target[sender]{{Name: self.Node, Node: self.Node, Ask: sender{domain, mailAddresses.Value(scope)}}}, nil
}

// observeSending asks Postfix for its name, and the first server that responds for what a
// receiver looks up.
func observeSending(ctx context.Context, host checks.Host, t checks.Target[sender]) (sending, error) {
	values, err := carbonio.PostfixParameters(ctx, host, "relayhost", "smtp_helo_name")
	if err != nil {
		return sending{}, err
	}
	seen := sending{Relay: values["relayhost"], Helo: values["smtp_helo_name"], Addresses: t.Ask.Addresses}
	conf, err := observeConfiguration(ctx, host, checks.Target[checks.NoParams]{})
	if err != nil {
		return seen, err
	}
	if len(seen.Addresses) == 0 {
		seen.Addresses = xslices.Filter(conf.Own, public)
	}
	if seen.Relay != "" || len(seen.Addresses) == 0 {
		return seen, nil
	}
	questions := []question{{"TXT", t.Ask.Domain}}
	for _, a := range seen.Addresses {
		questions = append(questions, question{"PTR", a})
	}
	follow := asReceiver(seen.Addresses)
	servers := conf.asked()
	for i, server := range servers {
		part, cancel := checks.WithTimeFraction(ctx, 1/float64(len(servers)-i))
		seen.Server = server
		seen.Answers, err = ask(part, host.Network, net.JoinHostPort(server, "53"), questions, follow)
		cancel()
		if err != nil || slices.ContainsFunc(seen.Answers, answer.useful) {
			return seen, err
		}
	}
	return seen, nil
}

// asReceiver returns the questions that an answer raises for a receiver of mail from the addresses.
func asReceiver(addresses []string) func(answer) []question {
	spf := newFollower(nil)
	six := slices.ContainsFunc(addresses, func(a string) bool { return parse(a).Is6() })
	return func(a answer) (out []question) {
		if a.Type == "PTR" {
			for _, name := range a.first() {
				out = append(out, question{addressType(parse(a.Name)), name})
			}
			return out
		}
		for _, q := range spf.follow(a) {
			if out = append(out, q); six && q.Type == "A" {
				out = append(out, question{"AAAA", q.Name})
			}
		}
		return out
	}
}

// addressType is that of the records with which a sender's address is compared (RFC 7208 §5).
func addressType(a netip.Addr) string {
	if a.Is6() {
		return "AAAA"
	}
	return "A"
}

// known are the answers of one server, names in lower case.
type known struct {
	answers map[question]answer
	records int // of SPF that were evaluated: they may include one another
}

// values of a question, and whether there was a useful answer.
func (k *known) values(kind, name string) ([]string, bool) {
	a, ok := k.answers[question{kind, strings.ToLower(name)}]
	return a.Values, ok && a.useful()
}

// judgeSending judges each address that an MTA sends from, as a receiver does.
func judgeSending(s checks.ProbeResult[sender, sending]) []checks.Finding {
	seen, got := s.Data()
	at := s.Target.Name
	switch {
	case !got || s.ProbeError() != checks.ProbeError{}:
		return []checks.Finding{outgoing.UnknownFromProbe(s, at)}
	case seen.Relay != "":
		return []checks.Finding{outgoing.Skip(s, at, "%s sends through %s, whose address receivers see", at, checks.TruncateDetail(seen.Relay))}
	case len(seen.Addresses) == 0:
		return []checks.Finding{outgoing.Skip(s, at, "%s has no public address of its own, and mail_addresses is not set", at)}
	}
	answers := &known{answers: map[question]answer{}}
	for _, a := range seen.Answers {
		if !a.Local || !parse(seen.Server).IsLoopback() { // else it is from /etc/hosts
			answers.answers[question{a.Type, strings.ToLower(a.Name)}] = a
		}
	}
	var out []checks.Finding
	for _, address := range seen.Addresses {
		f := judgeNames(s, answers, seen, address)
		if f.Status == checks.Pass || f.Status == checks.Warn {
			if spf := judgeAllowed(s, answers, address); spf.Status != checks.Pass {
				f = spf
			}
		}
		out = append(out, f)
	}
	return out
}

// judgeNames compares the names of an address with the one that the MTA gives.
func judgeNames(s checks.ProbeResult[sender, sending], answers *known, seen sending, address string) checks.Finding {
	names, found := answers.values("PTR", address)
	kind, unseen := addressType(parse(address)), ""
	confirmed := xslices.Filter(names, func(name string) bool {
		back, ok := answers.values(kind, name)
		if !ok {
			unseen = name
		}
		return slices.Contains(back, parse(address).String())
	})
	set := checks.Advise(fmt.Sprintf("at the provider of the address, set the PTR record of %s to %s", address, seen.Helo)).
		Then(checks.Run("dig -x " + address).Repeatable())
	switch {
	case !found:
		return outgoing.Unknown(s, address, "the PTR record of %s could not be looked up", address).CausedBy(checks.ResolversRef(s.Vantage))
	case len(names) == 0:
		return outgoing.Fail(s, address, "mail leaves from %s, which has no PTR record: many servers refuse it", address).WithRemedy(set, address, seen.Helo)
	case len(confirmed) == 0 && unseen != "":
		return outgoing.Unknown(s, address, "the address of %s, the name of %s, could not be looked up", unseen, address)
	case len(confirmed) == 0:
		return outgoing.Fail(s, address, "mail leaves from %s, whose name %s does not resolve back to it: many servers refuse it", address, strings.Join(names, ", ")).
			Want("an %s record of the name, with the address", kind).WithRemedy(set, address, seen.Helo)
	case !slices.ContainsFunc(confirmed, func(name string) bool { return strings.EqualFold(name, seen.Helo) }):
		return outgoing.Warn(s, address, "%s calls itself %s, but the name of %s is %s: some servers refuse it", s.Target.Name, seen.Helo, address, confirmed[0]).
			WithRemedy(carbonio.CommandRemedy(s.Target.Name, "prov", "ms", s.Target.Name, "zimbraMtaSmtpHeloName", confirmed[0]))
	}
	return outgoing.Pass(s, address, "%s is %s, as %s calls itself, and SPF allows it", address, seen.Helo, s.Target.Name)
}

// judgeAllowed judges whether the domain lets the address send. The record itself is the
// business of dns.spf.
func judgeAllowed(s checks.ProbeResult[sender, sending], answers *known, address string) checks.Finding {
	domain := s.Target.Ask.Domain
	texts, found := answers.values("TXT", domain)
	records := xslices.Filter(texts, spfVersion.MatchString)
	f := outgoing.Unknown(s, address, "could not check whether SPF allows %s", address).CausedBy(spf.Ref(domain))
	if !found || len(records) != 1 {
		return f
	}
	answers.records = 0
	qualifier, err := answers.qualifier(domain, records[0], parse(address))
	say := outgoing.Warn
	switch {
	case qualifier == "+":
		return outgoing.Pass(s, address, "SPF allows %s", address)
	case err != nil:
		return f.Got("%s", err)
	case qualifier == "-":
		say = outgoing.Fail
	}
	mechanism := "ip4"
	if parse(address).Is6() {
		mechanism = "ip6"
	}
	return say(s, address, "mail leaves from %s, which the SPF record of %s does not allow", address, domain).Got("%s", records[0]).Want("%s:%s in the record", mechanism, address).
		WithRemedy(checks.Advise(fmt.Sprintf("on the DNS server, add %s:%s to the SPF record, before its last term", mechanism, address)).
			Then(checks.Run("host -t TXT "+domain).Repeatable()), address, domain)
}

// errUnevaluated is why the result of a record is not known.
var errUnevaluated = errors.New("a term of the SPF record could not be evaluated")

// qualifier is that of the first term of a record that matches an address (RFC 7208
// §4.6.2), "" where none does. An error says that one before it might.
func (k *known) qualifier(domain, record string, a netip.Addr) (string, error) {
	terms, problem := spfTerms(record)
	if k.records++; problem != "" || k.records > maxSPFLookups {
		return "", errUnevaluated
	}
	var unseen error
	for _, t := range untilAll(terms) {
		if t.name == "redirect" {
			name, _ := t.expanded(domain)
			text, err := k.record(name)
			if err != nil {
				return "", err
			}
			q, err := k.qualifier(name, text, a)
			return q, errors.Join(unseen, err)
		}
		matches, err := k.matches(domain, t, a)
		if matches {
			return t.qualifier, unseen
		}
		unseen = errors.Join(unseen, err)
	}
	return "", unseen
}

// record is the SPF record of another domain.
func (k *known) record(name string) (string, error) {
	texts, _ := k.values("TXT", name)
	if i := slices.IndexFunc(texts, spfVersion.MatchString); i >= 0 {
		return texts[i], nil
	}
	return "", errUnevaluated
}

func (k *known) matches(domain string, t term, a netip.Addr) (bool, error) {
	name, expanded := t.expanded(domain)
	switch t.name {
	case "all":
		return true, nil
	case "ip4", "ip6":
		_, network, _ := strings.Cut(t.text, ":")
		if p, err := netip.ParsePrefix(network); err == nil {
			return p.Contains(a), nil
		}
		return parse(network) == a, nil
	case "a":
		return k.within(name, t, a)
	case "mx":
		exchangers, ok := k.values("MX", name)
		var unseen error
		for _, value := range exchangers {
			_, exchanger, _ := strings.Cut(value, " ")
			matches, err := k.within(exchanger, t, a)
			if matches {
				return true, nil
			}
			unseen = errors.Join(unseen, err)
		}
		if !ok {
			unseen = errUnevaluated
		}
		return false, unseen
	case "include":
		text, err := k.record(name)
		if err != nil || !expanded {
			return false, errUnevaluated
		}
		q, err := k.qualifier(name, text, a)
		return q == "+", err
	case "exp", "unknown":
		return false, nil
	}
	return false, errUnevaluated // ptr, exists
}

// within says whether an address is that of a name, or in the networks of it that a term
// names: "a:mail.example.com/24//64".
func (k *known) within(name string, t term, a netip.Addr) (bool, error) {
	addresses, ok := k.values(addressType(a), name)
	if !ok {
		return false, errUnevaluated
	}
	bits := a.BitLen()
	switch four, six, dual := strings.Cut(t.text, "//"); {
	case a.Is6() && dual:
		bits, _ = strconv.Atoi(six) // of a term that was read
	case a.Is4() && strings.Contains(four, "/"):
		bits, _ = strconv.Atoi(four[strings.LastIndex(four, "/")+1:])
	}
	return slices.ContainsFunc(addresses, func(s string) bool {
		p, err := parse(s).Prefix(bits)
		return err == nil && p.Contains(a)
	}), nil
}
