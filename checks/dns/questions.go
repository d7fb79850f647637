package dns

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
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

// initialQuestions returns the questions that are sent to every resolver by a node with the given interface addresses.
// At least one question asks for a name that includes a domain, because a healthy resolver never refuses such a question.
func initialQuestions(setup mailSetup, interfaceAddresses []string) []dnsQuestion {
	var questions []dnsQuestion
	for _, node := range setup.topology.Nodes {
		if !isAddress(node.Name) {
			questions = append(questions, dnsQuestion{"A", node.Name})
		}
		if node.Address.IsValid() {
			questions = append(questions, dnsQuestion{"PTR", node.Address.String()})
		}
	}

	if name, problem := setup.topology.WebmailHostname(); problem == "" {
		questions = append(questions, dnsQuestion{"A", name})
	}
	if name := setup.stated.PublicName; name != "" {
		questions = append(questions, dnsQuestion{"A", name})
	}
	if setup.server != nil {
		addresses := slices.Concat([]string{setup.stated.PublicAddress}, setup.senders, interfaceAddresses)
		for _, address := range xslices.Filter(addresses, isPublicAddress) {
			questions = append(questions, dnsQuestion{"PTR", address})
		}
	}

	domains := slices.Concat(setup.publicDomains(), setup.parentDomains())
	// Releases up to 0.4.0 know no other domain than this one, and may judge the answers.
	if domain := setup.topology.MailDomain(); canBePublicName(domain) && !containsName(domains, domain) {
		domains = append(domains, domain)
	}
	for _, domain := range domains {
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

// sampleQuestions returns the few initial questions that show whether a resolver responds: one about a node, and one
// that /etc/hosts cannot answer. A DMARC record serves for that, because its answer leads to no outside name.
func sampleQuestions(questions []dnsQuestion) []dnsQuestion {
	sample := []dnsQuestion{questions[slices.IndexFunc(questions, dnsQuestion.isQualified)]}
	if i := slices.IndexFunc(questions, func(q dnsQuestion) bool { return strings.HasPrefix(q.Name, "_dmarc.") }); i >= 0 {
		sample = append(sample, questions[i])
	}
	return sample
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
// platform's public addresses, and the records that an SPF record refers to.
type followUpPlanner struct {
	mailDomains []string
	// initial is the set of the normalized initial questions.
	initial map[dnsQuestion]bool
	// spfQuestionsLeft is the number of follow-up questions that may still be sent for names that SPF records refer to.
	spfQuestionsLeft int
}

// newFollowUpPlanner returns a planner whose mail domains are the names of the MX questions.
func newFollowUpPlanner(questions []dnsQuestion) *followUpPlanner {
	planner := &followUpPlanner{initial: map[dnsQuestion]bool{}}
	for _, question := range questions {
		planner.initial[question.normalized()] = true
		if question.Type == "MX" {
			planner.mailDomains = append(planner.mailDomains, question.Name)
		}
	}

	planner.spfQuestionsLeft = maxSPFQuestions * max(1, len(planner.mailDomains))
	return planner
}

// isPlatformName reports whether name may belong to the platform.
func (p *followUpPlanner) isPlatformName(name string) bool {
	return p.initial[dnsQuestion{"A", name}.normalized()] && name != packageRepositoryHostname ||
		slices.ContainsFunc(p.mailDomains, func(domain string) bool { return isInDomain(parentOf(name), domain) })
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
		for _, address := range answer.valuesForFollowUps() {
			if isPublicAddress(address) && p.isPlatformName(answer.Name) {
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
