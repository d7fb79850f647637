package dns

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// judgeMailDomain judges the records of the mail domain.
func (v view) judgeMailDomain() []checks.Finding {
	var out []checks.Finding
	domain, problem := mailDomain(v.platform)
	if why := onlyAnsibleKnows(v.platform, platform.Directory, "default_domain"); why != "" {
		for _, c := range []*checks.Check{mx, spf, dmarc} {
			out = append(out, c.Unknown(checks.Unobserved(v.Vantage), "mail domain", "%s", why))
		}
		return out
	}
	if problem != "" {
		for _, c := range []*checks.Check{mx, spf, dmarc} {
			out = append(out, c.Skip(checks.Unobserved(v.Vantage), "mail domain", "%s", problem).
				WithRemedy(checks.Advise("set default_domain in [masterDirectoryServers:vars] of the inventory")))
		}
		return out
	}
	for _, f := range []checks.Finding{
		v.judgeMX(domain),
		v.judgeRecord(spfRecord, domain, "v=spf1 …", domain),
		v.judgeRecord(dmarcRecord, domain, "v=DMARC1; p=… in a TXT record of _dmarc."+domain, dmarcNames(domain)...),
	} {
		if f.Status == checks.Fail || f.Status == checks.Warn {
			f = f.WithRemedy(forDomain(f.Check.Remedy, domain))
		}
		out = append(out, f)
	}
	return out
}

// forDomain is a remedy of the catalogue for another domain than that of its example.
func forDomain(remedy checks.Remedy, domain string) checks.Remedy {
	out := remedy.Repeatable()
	for i, s := range out {
		out[i].Run, out[i].Advice = strings.ReplaceAll(s.Run, exampleDomain, domain), strings.ReplaceAll(s.Advice, exampleDomain, domain)
	}
	return out
}

// settled is the resolvers' answer to a question about the mail domain; when there
// is none, or several, it is a finding instead.
func (v view) settled(c *checks.Check, target, recordType, name string) (answer, checks.Provenance, *checks.Finding) {
	all, proof := v.replies(recordType, name)
	proof = proof.AcceptPartial() // one answer is enough
	useful := xslices.Filter(all, reply.useful)
	if len(useful) == 0 {
		f := v.unanswered(c, target, recordType, name, "the "+recordType+" record of "+name)
		if len(all) > 0 {
			f = f.Got("%s", list(all))
		}
		return answer{}, proof, &f
	}
	first := useful[0].answer
	switch {
	case first.More > 0:
		f := c.Unknown(proof, target, "%s has %d more %s records than were read", name, first.More, recordType)
		return answer{}, proof, &f
	case differing(useful) > 0:
		f := c.Warn(proof, target, "the resolvers disagree about the %s record of %s", recordType, name).
			Got("%s", list(useful)).Want("the same answer from every resolver")
		return answer{}, proof, &f
	}
	return first, proof, nil
}

func (v view) judgeMX(domain string) checks.Finding {
	a, proof, f := v.settled(mx, domain, "MX", domain)
	switch {
	case f != nil:
		return *f
	case a.Rcode == "NXDOMAIN":
		return mx.Fail(proof, domain, "the mail domain %s does not exist in DNS (NXDOMAIN)", domain).Want("an MX record")
	case len(a.Values) == 0:
		return mx.Fail(proof, domain, "%s has no MX record", domain).Got("%s", a.text()).Want("an MX record")
	}
	all := strings.Join(a.Values, ", ")
	var worst checks.Finding
	var messages []checks.Text
	for _, value := range a.first() {
		_, exchanger, _ := strings.Cut(value, " ")
		f := v.judgeExchanger(domain, exchanger, len(a.Values) == 1)
		messages = append(messages, f.Message)
		if slices.Index(checks.Statuses, f.Status) > slices.Index(checks.Statuses, worst.Status) {
			worst = f
		}
	}
	if worst.Status != checks.Pass {
		return worst.WithEvidence("MX", "%s", all)
	}
	return mx.Pass(proof, domain, "mail for %s goes to %s", domain, checks.JoinTexts(messages, ", ")).Got("%s", all)
}

// judgeExchanger judges one target of the MX records. A private address is no
// mistake when seen from here: inside, carbonio-bootstrap wants the exchanger to be
// a node of the platform, and outside another view may answer.
func (v view) judgeExchanger(domain, name string, only bool) checks.Finding {
	a, proof, f := v.settled(mx, domain, "A", name)
	saw := name + ": " + a.text()
	switch {
	case name == "." && !only:
		return mx.Fail(proof, domain, "%s has the null MX (RFC 7505) beside others: senders may take either", domain)
	case name == ".":
		return mx.Fail(proof, domain, "the MX record of %s declares that it accepts no mail (RFC 7505)", domain)
	case isAddress(name):
		return mx.Fail(proof, domain, "the MX record of %s is the address %s, but must be a host name", domain, name)
	case f != nil:
		return *f
	case a.unusable() != "":
		return mx.Fail(proof, domain, "the mail exchanger %s of %s %s", name, domain, a.unusable()).Got("%s", saw).Want("an A record")
	case len(a.Aliases) > 0:
		return mx.Warn(proof, domain, "the mail exchanger %s of %s is an alias, which some mail servers refuse", name, domain).
			Got("%s", saw).Want("an A record of its own")
	case !slices.ContainsFunc(a.Values, public):
		return mx.Pass(proof, domain, "%s (%s, seen from inside)", name, a.text())
	}
	return mx.Pass(proof, domain, "%s (%s)", name, a.text())
}

// exchangers are the hosts in the MX records, sorted.
func (v view) exchangers() []string {
	domain, _ := mailDomain(v.platform)
	replies, _ := v.replies("MX", domain)
	var out []string
	for _, r := range replies {
		for _, value := range r.first() {
			_, name, _ := strings.Cut(value, " ")
			out = append(out, name)
		}
	}
	return distinct(out)
}

// publicAddresses are those of a name; their PTR records were asked for. An alias has
// the addresses of another name.
func (v view) publicAddresses(name string) []string {
	replies, _ := v.replies("A", name)
	var out []string
	for _, r := range replies {
		if len(r.Aliases) == 0 {
			out = append(out, xslices.Filter(r.first(), public)...)
		}
	}
	return distinct(out)
}

// judgeWebmail judges the address of the webmail's public name.
func (v view) judgeWebmail() checks.Finding {
	name, problem := v.platform.Webmail()
	if why := onlyAnsibleKnows(v.platform, platform.Proxy, "webmailHostname"); why != "" {
		return webmail.Unknown(checks.Unobserved(v.Vantage), "webmailHostname", "%s", why)
	}
	if problem != "" {
		return webmail.Skip(checks.Unobserved(v.Vantage), "webmailHostname", "%s", problem)
	}
	const wanted = "a public address"
	fix := checks.Advise(fmt.Sprintf("on the DNS server, an A record of %s with the public address of the proxy", name)).
		Then(checks.Run("dig +short " + name).Repeatable())
	a, proof, f := v.settled(webmail, name, "A", name)
	switch {
	case f != nil && f.Status == checks.Warn:
		return f.WithRemedy(fix)
	case f != nil:
		return *f
	case a.unusable() != "":
		return webmail.Fail(proof, name, "%s %s", name, a.unusable()).Got("%s", a.text()).Want("%s", wanted).WithRemedy(fix)
	case len(xslices.Filter(a.Values, public)) < len(a.Values):
		return webmail.Warn(proof, name, "from this node, %s resolves to an address that is not public", name).Got("%s", a.text()).Want("%s", wanted).
			WithRemedy(checks.Run("dig +short " + name + " @1.1.1.1   # if this returns a public address, all is well: internal DNS serves its own addresses").Repeatable())
	}
	return webmail.Pass(proof, name, "%s resolves to %s", name, a.text())
}

// shared is the address space of carrier-grade NAT (RFC 6598).
var shared = netip.MustParsePrefix("100.64.0.0/10")

// isPublic says whether an address can be reached from the Internet.
func isPublic(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !a.IsPrivate() && !shared.Contains(a)
}

func public(address string) bool { return isPublic(parse(address)) }

// A record is a kind of TXT record of the mail domain; only one of it may exist.
type record struct {
	*checks.Check
	kind    string
	version *regexp.Regexp // what it begins with
	// problem is what is wrong with the record of a domain, unseen what of it could not be
	// looked up; both are empty when all is well.
	problem func(v view, domain, text string) (problem checks.Text, unseen string)
}

var (
	spfRecord   = record{spf, "SPF", spfVersion, view.evaluateSPF}
	dmarcRecord = record{dmarc, "DMARC", regexp.MustCompile(`^[vV][ \t]*=[ \t]*DMARC1[ \t]*(;|$)`), func(_ view, _, text string) (checks.Text, string) { return checks.Textf("%s", dmarcProblem(text)), "" }}
)

// judgeRecord judges the records of a kind: those of the first of the names that has
// any. The policy of DMARC may be that of a domain above.
func (v view) judgeRecord(r record, domain, wanted string, names ...string) checks.Finding {
	for _, name := range names {
		a, proof, f := v.settled(r.Check, domain, "TXT", name)
		if f != nil {
			return *f
		}
		records := xslices.Filter(a.Values, r.version.MatchString)
		if len(records) == 0 {
			continue
		}
		saw := strings.Join(records, "\n")
		if len(records) > 1 {
			return r.Warn(proof, domain, "%s has %d %s records: receivers then ignore them all", name, len(records), r.kind).Got("%s", saw).Want("one record")
		}
		switch problem, unseen := r.problem(v, name, records[0]); {
		case problem.String() != "":
			return r.Warn(proof, domain, "the %s record of %s %s", r.kind, name, problem).Got("%s", saw)
		case unseen != "":
			return r.Unknown(proof, domain, "the %s record of %s refers to %s, which could not be looked up", r.kind, name, unseen).Got("%s", saw)
		}
		return r.Pass(proof, domain, "%s has one %s record", name, r.kind).Got("%s", saw)
	}
	return r.Warn(checks.Combine(v.Members...), domain, "%s has no %s record", domain, r.kind).Want("%s", wanted)
}

// dmarcTags are the values that a tag may have; a tag that is not here may have any.
var dmarcTags = map[string]*regexp.Regexp{
	"p": dmarcPolicy, "sp": dmarcPolicy, "np": dmarcPolicy,
	"t": regexp.MustCompile(`^[yn]$`), "psd": regexp.MustCompile(`^[ynu]$`),
	"adkim": regexp.MustCompile(`^[rs]$`), "aspf": regexp.MustCompile(`^[rs]$`),
	"pct": regexp.MustCompile(`^(100|[0-9]{1,2})$`), "fo": regexp.MustCompile(`^[01ds](:[01ds])*$`),
	"rua": dmarcReports, "ruf": dmarcReports,
}

var dmarcPolicy = regexp.MustCompile(`^(none|quarantine|reject)$`)

var dmarcReports = regexp.MustCompile(`^[a-z][a-z0-9+.-]*:[^ ,@!]+(@[^ ,@!]+)?(![0-9]+[kmgt]?)?([ \t]*,[ \t]*[a-z][a-z0-9+.-]*:[^ ,@!]+(@[^ ,@!]+)?(![0-9]+[kmgt]?)?)*$`)

// dmarcProblem says what is wrong with a DMARC record (RFC 9989, and pct= of RFC 7489,
// which older receivers follow); empty when nothing is.
func dmarcProblem(record string) string {
	seen := map[string]string{}
	for tag := range strings.SplitSeq(record, ";") {
		key, value, ok := strings.Cut(tag, "=")
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.ToLower(strings.TrimSpace(value))
		valid, known := dmarcTags[key]
		switch _, twice := seen[key]; {
		case key == "" && !ok: // after the last semicolon
		case !ok:
			return "has an invalid tag: " + strings.TrimSpace(tag)
		case key == "p" && !valid.MatchString(value):
			return `has no valid policy: p= must be none, quarantine or reject`
		case valid == dmarcPolicy && !valid.MatchString(value):
			return "has an invalid policy, for which receivers apply none at all: " + strings.TrimSpace(tag)
		case known && !valid.MatchString(value):
			return "has an invalid value, which receivers ignore: " + strings.TrimSpace(tag)
		case twice:
			return "has two tags " + key + "="
		}
		seen[key] = value
	}
	enforces := slices.ContainsFunc([]string{seen["p"], seen["sp"], seen["np"]}, func(p string) bool { return p != "" && p != "none" })
	switch {
	case seen["p"] == "" && (seen["rua"] == "" || enforces): // one that only asks for reports counts as p=none
		return `has no valid policy: p= must be none, quarantine or reject`
	case seen["t"] == "y" && enforces:
		return "says that its policy is only being tested (t=y): receivers apply one level less"
	}
	return ""
}
