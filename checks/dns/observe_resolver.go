package dns

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/probe/timerdelay"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// maxQuestionsPerServer limits the initial questions to one server, because there are only 65,536 query IDs.
const maxQuestionsPerServer = 10000

// maxUnrepeatedLatency is the median response time above which the probe takes further samples. It is half of the
// default of policy.resolver_time. The probe does not use that setting, because the data may be judged with another.
const maxUnrepeatedLatency = 100 * time.Millisecond

// resolverTargets returns the node's resolvers, including those behind systemd-resolved.
func resolverTargets(scope checks.Scope, host checks.Host) ([]checks.Target[[]dnsQuestion], error) {
	conf, err := readResolvConf(host)
	if err != nil {
		return nil, err
	}

	questions := initialQuestions(plannedMailSetup(scope), listInterfaceAddresses(host))
	if confine.IsConfined(host) {
		// Postfix looks up the mailstores for each delivery.
		ofMailstores := xslices.Filter(questions, func(q dnsQuestion) bool { return scope.Node(q.Name).Has(platform.ComponentMailstore) })
		questions = xslices.AppendMissing(sampleQuestions(questions), ofMailstores...)
	}

	var targets []checks.Target[[]dnsQuestion]
	for _, server := range xslices.SortedUnique(slices.Concat(conf.Servers, conf.Upstream)) {
		targets = append(targets, checks.Target[[]dnsQuestion]{
			Name:    server,
			Address: withDNSPort(server),
			Ask:     withForwardedQuestion(questions, server),
		})
	}
	return targets, nil
}

// withForwardedQuestion returns the questions for a server. A resolver on the node itself, such as dnsmasq, may answer
// all questions about nodes from /etc/hosts. Unless it is asked for mail records, it gets one question that needs DNS.
// systemd-resolved needs none, because the servers behind it are queried directly.
func withForwardedQuestion(questions []dnsQuestion, server string) []dnsQuestion {
	outside := dnsQuestion{"A", packageRepositoryHostname}
	needsDNS := func(question dnsQuestion) bool { return question.Type == "MX" || question == outside }

	if !isLoopbackAddress(server) || isSystemdResolvedStub(server) || slices.ContainsFunc(questions, needsDNS) {
		return questions
	}
	return append(slices.Clip(questions), outside)
}

func withDNSPort(server string) string { return net.JoinHostPort(server, "53") }

// resolverData holds the answers of one server. The times are rounded, so that nodes which query the same server
// usually record identical data, which then is stored and decoded only once.
type resolverData struct {
	// Waited is the duration of the whole probe, rounded to 100 ms.
	Waited time.Duration `json:"waited,omitempty"`
	// MedianLatency is the median response time of the conclusive answers, rounded to 0.1 ms.
	MedianLatency time.Duration `json:"median,omitempty"`
	// ResponseTimes holds MedianLatency and the times of further queries. It is empty if MedianLatency is short, and in
	// observations of 0.4.0 and earlier.
	ResponseTimes responsetime.Samples `json:"response_times,omitempty"`
	// Records holds the answers that consist of a single A or PTR record, in the compact form "A svc1.example.com
	// 10.0.0.1". A fourth field, "local", marks an answer that may come from /etc/hosts (see [dnsAnswer.IsLocal]).
	Records []string `json:"records,omitempty"`
	// Answers holds the answers that are not a single A or PTR record, or that otherwise cannot be stored as one line
	// of text in Records.
	Answers []dnsAnswer `json:"answers,omitempty"`
}

func observeResolver(ctx context.Context, host checks.Host, target checks.Target[[]dnsQuestion]) (resolverData, error) {
	questions := target.Ask
	if len(questions) > maxQuestionsPerServer {
		return resolverData{}, fmt.Errorf(
			"the platform needs %d queries, but the limit for one server is %d", len(questions), maxQuestionsPerServer)
	}

	timerDelays := timerdelay.Start()
	defer timerDelays.Stop()

	start := time.Now()
	answers, err := queryServer(ctx, host.Network, target.Address, questions, newFollowUpPlanner(questions).followUps)

	data := compactAnswers(answers)
	data.Waited = time.Since(start).Round(100 * time.Millisecond)

	if err == nil && data.MedianLatency > maxUnrepeatedLatency {
		first := responsetime.NewSample(timerDelays, start, data.MedianLatency)
		data.ResponseTimes = repeatQuery(ctx, host.Network, target.Address, answers, first)
	}
	return data, err
}

// repeatQuery returns the first sample, followed by the times of a query that is sent again. It repeats the conclusive
// query of the median time, because the fastest may have been answered from /etc/hosts.
func repeatQuery(
	ctx context.Context, network checks.Network, server string, answers []dnsAnswer, first responsetime.Sample,
) responsetime.Samples {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	conclusive := xslices.Filter(answers, dnsAnswer.isConclusive)
	slices.SortStableFunc(conclusive, func(a, b dnsAnswer) int { return cmp.Compare(a.Took, b.Took) })
	question := conclusive[len(conclusive)/2].dnsQuestion

	query := func(ctx context.Context, network checks.Network) error {
		_, err := queryServer(ctx, network, server, []dnsQuestion{question}, noFollowUps)
		return err
	}
	return responsetime.Repeat(ctx, network, query, first, maxUnrepeatedLatency)
}

// compactAnswers converts the answers to the form in which they are stored.
// It sorts them, and replaces their individual latencies with one median.
func compactAnswers(answers []dnsAnswer) resolverData {
	var data resolverData
	var latencies []time.Duration
	for _, answer := range answers {
		if answer.isConclusive() {
			latencies = append(latencies, answer.Took)
		}
		if line, ok := answer.compactForm(); ok {
			data.Records = append(data.Records, line)
		} else {
			data.Answers = append(data.Answers, answer)
		}
	}

	slices.Sort(data.Records)
	slices.SortStableFunc(data.Answers, func(a, b dnsAnswer) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name))
	})

	if len(latencies) > 0 {
		const precision = 100 * time.Microsecond
		slices.Sort(latencies)
		data.MedianLatency = max(precision, latencies[len(latencies)/2].Round(precision))
	}
	return data
}

// compactForm returns the answer as a line for resolverData.Records, or false if that would lose information.
func (a dnsAnswer) compactForm() (string, bool) {
	isSingleRecord := a.Rcode == "NOERROR" && len(a.Values) == 1 && a.OmittedValues <= 0 && len(a.Aliases) == 0
	if a.Type != "A" && a.Type != "PTR" || !isSingleRecord || a.Truncated {
		return "", false
	}

	fields := []string{a.Type, a.Name, a.Values[0]}
	if a.IsLocal {
		fields = append(fields, "local")
	}
	return strings.Join(fields, " "), !strings.ContainsAny(a.Name+a.Values[0], " \t\r\n")
}

// allAnswers returns every answer of the server, with the compact records expanded again.
func (d resolverData) allAnswers() []dnsAnswer {
	answers := slices.Grow(slices.Clip(d.Answers), len(d.Records))
	for _, line := range d.Records {
		if fields := strings.Fields(line); len(fields) >= 3 {
			answers = append(answers, dnsAnswer{
				dnsQuestion: dnsQuestion{fields[0], fields[1]},
				Rcode:       "NOERROR",
				Values:      fields[2:3],
				IsLocal:     len(fields) > 3,
			})
		}
	}
	return answers
}
