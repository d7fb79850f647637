package dns

import (
	"slices"
	"strings"

	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A dnsQuestion is a record type and a name, such as MX example.com. The name of a PTR question is the IP address.
type dnsQuestion struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

// normalized returns the question with its name in lower case, for use as a map key.
func (q dnsQuestion) normalized() dnsQuestion { return dnsQuestion{q.Type, strings.ToLower(q.Name)} }

// isQualified reports whether the question is a forward lookup of a name with a domain.
// A healthy resolver may refuse a reverse lookup or a name without a domain.
func (q dnsQuestion) isQualified() bool { return q.Type != "PTR" && strings.Contains(q.Name, ".") }

// packageRepositoryHostname is the name of Carbonio's package repository, which every node must be able to resolve.
const packageRepositoryHostname = "repo.zextras.io"

// initialQuestions returns the questions that are sent to every resolver. At least one question asks for a name that
// includes a domain, because a healthy resolver never refuses such a question.
func initialQuestions(topology platform.Topology) []dnsQuestion {
	var questions []dnsQuestion
	for _, node := range topology.Nodes {
		if !isAddress(node.Name) {
			questions = append(questions, dnsQuestion{"A", node.Name})
		}
		if node.Address.IsValid() {
			questions = append(questions, dnsQuestion{"PTR", node.Address.String()})
		}
	}

	if name, problem := topology.WebmailHostname(); problem == "" {
		questions = append(questions, dnsQuestion{"A", name})
	}
	for _, domain := range publicMailDomains(topology) {
		questions = append(questions, dnsQuestion{"MX", domain}, dnsQuestion{"TXT", domain})
		for _, name := range dmarcRecordNames(domain) {
			questions = append(questions, dnsQuestion{"TXT", name})
		}
	}

	if !slices.ContainsFunc(questions, dnsQuestion.isQualified) {
		questions = append(questions, dnsQuestion{"A", packageRepositoryHostname})
	}
	return questions
}

const (
	// maxValuesForFollowUps limits how many values of one answer lead to follow-up questions.
	maxValuesForFollowUps = 8
	// maxSPFQuestions limits the follow-up questions of all SPF records together, for each mail domain.
	// Without a limit, an included domain could multiply them without end.
	maxSPFQuestions = 64
)

// A followUpFunc returns the further questions that must be sent because of an answer.
type followUpFunc func(dnsAnswer) []dnsQuestion

func noFollowUps(dnsAnswer) []dnsQuestion { return nil }

// A followUpPlanner derives further questions from answers: the addresses of mail exchangers, the PTR records of the
// mail domain's public addresses, and the records that an SPF record refers to.
type followUpPlanner struct {
	mailDomain string
	// spfQuestionsLeft is the number of follow-up questions that may still be sent for names that SPF records refer to.
	spfQuestionsLeft int
}

// newFollowUpPlanner returns a planner whose mail domain is the name of the first MX question.
func newFollowUpPlanner(questions []dnsQuestion) *followUpPlanner {
	mxQuestions := xslices.Filter(questions, func(q dnsQuestion) bool { return q.Type == "MX" })

	planner := &followUpPlanner{spfQuestionsLeft: maxSPFQuestions * max(1, len(mxQuestions))}
	if len(mxQuestions) > 0 {
		planner.mailDomain = strings.ToLower(mxQuestions[0].Name)
	}
	return planner
}

// followUps returns the further questions that must be sent because of the given answer.
func (p *followUpPlanner) followUps(answer dnsAnswer) []dnsQuestion {
	var questions []dnsQuestion
	switch answer.Type {
	case "MX":
		for _, value := range answer.valuesForFollowUps() {
			if name := hostnameOfMXValue(value); !isAddress(name) && name != "." {
				questions = append(questions, dnsQuestion{"A", name})
			}
		}

	case "A":
		inMailDomain := strings.HasSuffix(strings.ToLower(answer.Name), "."+p.mailDomain)
		for _, address := range answer.valuesForFollowUps() {
			if inMailDomain && isPublicAddress(address) {
				questions = append(questions, dnsQuestion{"PTR", address})
			}
		}

	case "TXT":
		for _, record := range xslices.Filter(answer.Values, spfVersionPattern.MatchString) {
			questions = append(questions, spfQuestions(answer.Name, record)...)
		}
		questions = questions[:min(len(questions), p.spfQuestionsLeft)]
		p.spfQuestionsLeft -= len(questions)
	}
	return questions
}
