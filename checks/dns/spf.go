package dns

import (
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
)

// What a receiver does for an SPF record before it gives up (RFC 7208 §4.6.4).
const (
	maxSPFLookups   = 10
	maxSPFVoid      = 2  // lookups that return nothing
	maxSPFExchanger = 10 // names of one mx mechanism
)

// A term is a mechanism or a modifier of an SPF record.
type term struct {
	text, name string
	qualifier  string // "+" where none is written
	domain     string // what is to be looked up, with its macros; empty: the domain of the record
	open       bool   // its addresses are all there are
}

var (
	spfVersion = regexp.MustCompile(`(?i)^v=spf1( |$)`)
	spfTerm    = regexp.MustCompile(`^([-+?~]?)([A-Za-z][A-Za-z0-9._-]*)(?:([:=])(.*?))?((?:/[0-9]+)?(?://[0-9]+)?)$`)
	spfName    = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)
	spfNobody  = regexp.MustCompile(`(?i) [-~]all( |$)`)
	spfMacro   = regexp.MustCompile(`^[SLODIPHVslodiphv][0-9]*[Rr]?[-.+,/_=]*$`)
	spfEnd     = regexp.MustCompile(`\.[A-Za-z0-9](?:[A-Za-z0-9-]*[A-Za-z0-9])?\.?$`)
)

// spfTerms reads a record; problem says what makes it invalid (RFC 7208 §4.6.1, §5, §6).
func spfTerms(record string) (terms []term, problem string) {
	modifiers := map[string]bool{}
	for _, text := range strings.Split(record, " ")[1:] {
		if text == "" {
			continue
		}
		t, ok := readTerm(text)
		switch {
		case !ok:
			return terms, "has an invalid term: " + text
		case modifiers[t.name]:
			return terms, "has two " + t.name + " terms"
		case t.name == "redirect" || t.name == "exp":
			modifiers[t.name] = true
		}
		terms = append(terms, t)
	}
	return terms, ""
}

func readTerm(text string) (term, bool) {
	m := spfTerm.FindStringSubmatch(text)
	if m == nil {
		// a modifier that nobody knows may hold anything
		name, _, found := strings.Cut(text, "=")
		return term{text: text, name: "unknown"}, found && spfName.MatchString(name)
	}
	t := term{text: text, name: strings.ToLower(m[2]), qualifier: m[1], domain: m[4]}
	if t.qualifier == "" {
		t.qualifier = "+"
	}
	modifier, range4 := m[3] == "=", m[4]+m[5]
	var ok bool
	switch t.name {
	case "all":
		ok = m[3] == "" && m[5] == ""
		t.open = true
	case "ip4", "ip6":
		t.domain = ""
		t.open, ok = isRange(range4, t.name == "ip4")
		ok = ok && m[3] == ":"
	case "a", "mx":
		t.open, ok = readLengths(m[5])
		ok = ok && !modifier && (m[3] == "" || domainSpec(t.domain))
	case "ptr":
		ok = !modifier && m[5] == "" && (m[3] == "" || domainSpec(t.domain))
	case "include", "exists":
		t.domain = range4
		ok = m[3] == ":" && domainSpec(t.domain)
	case "redirect", "exp":
		t.domain = range4
		ok = modifier && m[1] == "" && domainSpec(t.domain)
	default: // unknown modifiers are legal, unknown mechanisms are not
		return term{text: text, name: "unknown"}, modifier && m[1] == ""
	}
	return t, ok
}

// readLengths reads "/24//64"; open says whether one of them is 0.
func readLengths(s string) (open, ok bool) {
	four, six, dual := strings.Cut(s, "//")
	four = strings.TrimPrefix(four, "/")
	for _, part := range []struct {
		text  string
		limit int
		there bool
	}{{four, 32, four != ""}, {six, 128, dual}} {
		n, err := strconv.Atoi(part.text)
		if part.there && (err != nil || n > part.limit || strconv.Itoa(n) != part.text) {
			return false, false
		}
		open = open || part.there && n == 0
	}
	return open, true
}

// isRange says whether s is an address or a prefix of the family, and whether it is all
// of the family.
func isRange(s string, v4 bool) (open, ok bool) {
	if a, err := netip.ParseAddr(s); err == nil {
		return false, a.Is4() == v4 && a.Zone() == ""
	}
	prefix, err := netip.ParsePrefix(s)
	return err == nil && prefix.Bits() == 0, err == nil && prefix.Addr().Is4() == v4
}

// domainSpec says whether s may stand for a domain: printable, each macro complete, and
// a name of two labels or a macro at its end (RFC 7208 §7.1).
func domainSpec(s string) bool {
	ends := spfEnd.MatchString(s) && strings.Trim(s[strings.LastIndex(strings.TrimSuffix(s, "."), ".")+1:], "0123456789.") != ""
	for rest := s; ; {
		_, after, found := strings.Cut(rest, "%")
		if !found {
			break
		}
		macro, tail, closed := strings.Cut(strings.TrimPrefix(after, "{"), "}")
		switch {
		case after != "" && strings.ContainsAny(after[:1], "%_-"):
			rest, ends = after[1:], ends || len(after) == 1
		case strings.HasPrefix(after, "{") && closed && spfMacro.MatchString(macro):
			rest, ends = tail, ends || tail == ""
		default:
			return false
		}
	}
	return ends && len(s) <= 4*maxName && !strings.ContainsFunc(s, func(r rune) bool { return r < 0x21 || r > 0x7e })
}

const maxName = 253

// expanded is the domain with %{d} filled in; false where it depends on the message.
func (t term) expanded(domain string) (string, bool) {
	if t.domain == "" {
		return domain, true
	}
	out := strings.NewReplacer("%{d}", domain, "%{D}", domain, "%%", "%").Replace(t.domain)
	return strings.TrimSuffix(out, "."), !strings.Contains(out, "%") && len(out) <= maxName
}

// spfQuestions are what a receiver looks up for a record of the domain.
func spfQuestions(domain, record string) []question {
	terms, _ := spfTerms(record)
	var out []question
	for _, t := range untilAll(terms) {
		kind := map[string]string{"include": "TXT", "redirect": "TXT", "a": "A", "exists": "A", "mx": "MX"}[t.name]
		if name, known := t.expanded(domain); kind != "" && known && len(out) <= maxSPFLookups {
			out = append(out, question{kind, name})
		}
	}
	return out
}

// untilAll are the terms that are evaluated: no mechanism after "all" is, nor is
// redirect beside it (RFC 7208 §5.1).
func untilAll(terms []term) []term {
	if i := slices.IndexFunc(terms, func(t term) bool { return t.name == "all" }); i >= 0 {
		return xslices.Filter(terms[:i+1], func(t term) bool { return t.name != "redirect" })
	}
	// redirect is evaluated when everything else is done
	last := xslices.Filter(terms, func(t term) bool { return t.name == "redirect" })
	return append(xslices.Filter(terms, func(t term) bool { return t.name != "redirect" }), last...)
}

// An evaluation of an SPF record is that of a receiver for a message that matches no
// mechanism: only then is everything looked up.
type evaluation struct {
	v             view
	lookups, void int
	path          []string    // the domains that include one another
	problem       checks.Text // for which receivers reject the record
	unseen        string      // what could not be looked up
	anyone        string      // the term that everyone passes
	some          bool        // there is a mechanism that lets somebody pass
}

// fail keeps the first problem.
func (e *evaluation) fail(format string, args ...any) {
	if e.problem.String() == "" {
		e.problem = checks.Textf(format, args...)
	}
}

// record evaluates the record of a domain.
func (e *evaluation) record(domain, text string) {
	terms, problem := spfTerms(text)
	if problem != "" {
		if len(e.path) > 0 {
			problem = "includes " + domain + ", whose record " + problem
		}
		e.fail("%s", problem)
		return
	}
	e.path = append(e.path, strings.ToLower(domain))
	for _, t := range untilAll(terms) {
		if t.qualifier == "+" && t.open && e.anyone == "" {
			e.anyone = t.text
		}
		e.some = e.some || t.qualifier == "+" && !slices.Contains([]string{"all", "redirect", "exp", "unknown"}, t.name)
		e.term(domain, t)
	}
	e.path = e.path[:len(e.path)-1]
}

// term makes the lookups of one term.
func (e *evaluation) term(domain string, t term) {
	name, known := t.expanded(domain)
	kind := map[string]string{"include": "TXT", "redirect": "TXT", "a": "A", "exists": "A", "mx": "MX", "ptr": ""}
	recordType, looks := kind[t.name]
	if !looks {
		return
	}
	e.lookups++
	if recordType == "" || !known || e.lookups > 2*maxSPFLookups {
		return
	}
	if recordType == "TXT" {
		e.include(name, t)
		return
	}
	replies, _ := e.v.replies(recordType, name)
	useful := xslices.Filter(replies, reply.useful)
	switch {
	case len(useful) == 0:
		e.unseen = name
	case len(useful[0].Values) == 0:
		e.void++
	case t.name == "mx" && len(useful[0].Values)+useful[0].More > maxSPFExchanger:
		e.fail("has the term %s, and %s has more than %d MX records", t.text, name, maxSPFExchanger)
	}
}

// include evaluates the record of another domain.
func (e *evaluation) include(name string, t term) {
	replies, _ := e.v.replies("TXT", name)
	useful := xslices.Filter(replies, reply.useful)
	if len(useful) == 0 {
		e.unseen = name
		return
	}
	records := xslices.Filter(useful[0].Values, spfVersion.MatchString)
	switch {
	case slices.Contains(e.path, strings.ToLower(name)):
		e.fail("includes itself: %s", strings.Join(append(slices.Clone(e.path), name), " → "))
	case len(records) == 0:
		e.fail("has the term %s, and %s has no SPF record: receivers reject both", t.text, name)
	case len(records) > 1:
		e.fail("has the term %s, and %s has %d SPF records", t.text, name, len(records))
	default:
		anyone := e.anyone
		e.record(name, records[0])
		if t.qualifier != "+" { // what passes there does not pass here
			e.anyone = anyone
		}
	}
}

// evaluateSPF says what is wrong with the record of a domain, and what of it could not be
// looked up.
func (v view) evaluateSPF(domain, text string) (problem checks.Text, unseen string) {
	e := evaluation{v: v}
	e.record(domain, text)
	if e.lookups > maxSPFLookups {
		e.fail("needs %d lookups, and receivers stop at %d", e.lookups, maxSPFLookups)
	}
	if e.void > maxSPFVoid {
		e.fail("looks up %d names that have no address, and receivers stop at %d", e.void, maxSPFVoid)
	}
	switch {
	case e.problem.String() != "":
		return e.problem, ""
	case e.anyone != "":
		return checks.Textf("allows anyone to send mail for the domain: %s", e.anyone), ""
	case e.unseen != "":
		return checks.Text{}, e.unseen
	case !e.some && spfNobody.MatchString(text):
		return checks.Textf("allows nobody to send mail for the domain"), ""
	}
	return checks.Text{}, ""
}
