package dns

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// spfRejectAllPattern matches the term "-all" or "~all" in an SPF record.
var spfRejectAllPattern = lazyregexp.New(`(?i) [-~]all( |$)`)

// An spfEvaluation walks through an SPF record as a mail receiver does. It assumes a message that matches no mechanism,
// because only then does a receiver make every DNS lookup. A term with a macro other than %{d} depends on the sender,
// so the lookup for that term is counted but not made.
type spfEvaluation struct {
	vantage     probingNode
	lookups     int
	voidLookups int
	// includePath holds the domains whose records are being evaluated, outermost first.
	includePath []string
	// problem is the first reason found for which receivers reject the record.
	problem checks.Text
	// unresolved is a question that the SPF record leads to, and that has no answer from DNS.
	unresolved dnsQuestion
	// allowAnyoneTerm is the first term that lets every sender pass.
	allowAnyoneTerm string
	// allowsSomeone is set if any mechanism can let a sender pass.
	allowsSomeone bool
}

// evaluateSPF returns the problem of the SPF record of domain, or else a question that the record leads to and that has
// no answer from DNS. Both results are empty if the record is valid.
func (v probingNode) evaluateSPF(domain, record string) (problem checks.Text, unresolved dnsQuestion) {
	e := spfEvaluation{vantage: v}
	e.evaluateRecord(domain, record)
	if e.lookups > maxSPFLookups {
		e.recordProblem("needs %d DNS lookups, but the limit is %d", e.lookups, maxSPFLookups)
	}
	if e.voidLookups > maxSPFVoidLookups {
		e.recordProblem("refers to %d names that have no address, but the limit is %d", e.voidLookups, maxSPFVoidLookups)
	}

	switch {
	case e.problem.String() != "":
		return e.problem, dnsQuestion{}
	case e.allowAnyoneTerm != "":
		return checks.Textf("allows anyone to send mail for the domain: %s", e.allowAnyoneTerm), dnsQuestion{}
	case e.unresolved.Name != "":
		return checks.Text{}, e.unresolved
	case !e.allowsSomeone && spfRejectAllPattern.MatchString(record):
		return checks.Textf("does not allow any server to send mail for the domain"), dnsQuestion{}
	}
	return checks.Text{}, dnsQuestion{}
}

// recordProblem records a problem of the SPF record, unless an earlier problem is already recorded.
func (e *spfEvaluation) recordProblem(format string, args ...any) {
	if e.problem.String() == "" {
		e.problem = checks.Textf(format, args...)
	}
}

func (e *spfEvaluation) evaluateRecord(domain, record string) {
	terms, problem := parseSPFRecord(record)
	if problem != "" {
		if len(e.includePath) > 0 {
			problem = "includes " + domain + ", whose record " + problem
		}
		e.recordProblem("%s", problem)
		return
	}

	e.includePath = append(e.includePath, strings.ToLower(domain))
	for _, term := range effectiveSPFTerms(terms) {
		if term.qualifier == "+" {
			if term.matchesAnyone && e.allowAnyoneTerm == "" {
				e.allowAnyoneTerm = term.text
			}
			namesSenders := !slices.Contains([]string{"all", "redirect", "exp", unknownSPFModifier}, term.name)
			e.allowsSomeone = e.allowsSomeone || namesSenders
		}
		e.evaluateTerm(domain, term)
	}
	e.includePath = e.includePath[:len(e.includePath)-1]
}

// evaluateTerm counts the DNS lookup that one term of the domain's SPF record needs, and examines its result.
func (e *spfEvaluation) evaluateTerm(domain string, term spfTerm) {
	recordType := spfLookupTypes[term.name]
	if recordType == "" && term.name != "ptr" {
		return
	}

	e.lookups++
	target, targetKnown := term.targetDomain(domain)
	if recordType == "" || !targetKnown || e.lookups > 2*maxSPFLookups {
		return
	}

	replies, _ := e.vantage.repliesTo(recordType, target)
	i := slices.IndexFunc(replies, resolverReply.isConclusive)
	if i < 0 {
		// A local answer must not hide a lookup that has failed.
		if e.unresolved.Name == "" || !e.vantage.resolvesFromHostsFile(recordType, target) {
			e.unresolved = dnsQuestion{recordType, target}
		}
		return
	}

	reply := replies[i]
	switch {
	case recordType == "TXT":
		e.evaluateInclude(term, target, reply.Values)
	case len(reply.Values) == 0:
		e.voidLookups++
	case term.name == "mx" && len(reply.Values)+reply.OmittedValues > maxSPFExchangers:
		e.recordProblem("has the term %s, but %s has more than %d MX records", term.text, target, maxSPFExchangers)
	}
}

// evaluateInclude evaluates the SPF record that an include or redirect term refers to.
// texts are the TXT records of the term's target domain.
func (e *spfEvaluation) evaluateInclude(term spfTerm, target string, texts []string) {
	records := xslices.Filter(texts, spfVersionPattern.MatchString)
	switch {
	case slices.Contains(e.includePath, strings.ToLower(target)):
		e.recordProblem("includes itself: %s", strings.Join(append(slices.Clone(e.includePath), target), " → "))
	case len(records) == 0:
		e.recordProblem("is invalid because it has the term %s, but %s has no SPF record", term.text, target)
	case len(records) > 1:
		e.recordProblem("has the term %s, but %s has %d SPF records", term.text, target, len(records))
	default:
		before := e.allowAnyoneTerm
		e.evaluateRecord(target, records[0])

		// The included record may allow every sender. That carries over to the including record only if the include
		// term has the qualifier "+".
		if term.qualifier != "+" {
			e.allowAnyoneTerm = before
		}
	}
}
