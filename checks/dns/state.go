package dns

import (
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A probingNode is everything that one node observed about DNS. It includes the state of each of the node's resolvers.
type probingNode struct {
	cluster.View[resolverState]
	conf      resolvConf
	hostsFile hostsFileResult
	topology  platform.Topology
	setup     mailSetup
	// postfixRelay is the relayhost of the node's Postfix. It is empty if there is none, or it was not observed.
	postfixRelay string
	// externalNames holds the results of querying each resolver for names outside the platform.
	externalNames []externalNamesResult
	// interfaceAddresses maps the lower-case name of each probed node to the addresses of its interfaces.
	interfaceAddresses map[string][]string
	// identities holds the identity of each node, by its lower-case name.
	identities map[string]checks.Identity
	// isInstalled is true for the lower-case name of each probed node on which Carbonio is installed.
	isInstalled map[string]bool
	// lmtpRoutes holds the routes that the MTAs have to each mailstore behind NAT, by its lower-case name.
	lmtpRoutes map[string][]observedRoute
}

// A resolverState is one name server as one node observed it.
type resolverState struct {
	checks.Origin
	// Target is the server. Its questions are left out, because the answers repeat them.
	Target checks.Target[checks.NoParams]
	// waited, medianLatency and responseTimes are the times in resolverData.
	waited, medianLatency time.Duration
	responseTimes         responsetime.Samples
	*answerIndex
	// responds is cluster.Yes if the server gave a conclusive answer from DNS. Answers from /etc/hosts do not count.
	responds   cluster.Tristate
	localNames namesResolvedWithoutDNS
}

// namesResolvedWithoutDNS holds the names and addresses that a node's local resolver, such as systemd-resolved, can
// answer without asking DNS.
type namesResolvedWithoutDNS struct {
	inHostsFile map[string]bool
	// ofLocalNode holds the lower-case host name and the addresses of the node that ran the probe.
	ofLocalNode []string
}

func (l namesResolvedWithoutDNS) contains(name string) bool {
	name = strings.ToLower(name)
	return l.inHostsFile[name] || slices.Contains(l.ofLocalNode, name)
}

// collectProbingNodes returns the state of every node that probed at least one resolver.
func collectProbingNodes(scope checks.Scope, observations checks.Observations, setup mailSetup) []probingNode {
	confs := map[string]resolvConf{}
	interfaceAddresses := map[string][]string{}
	for result := range resolvConfProbe.Results(observations) {
		conf, _ := result.Data()
		confs[result.Vantage] = conf
		interfaceAddresses[strings.ToLower(result.Vantage)] = conf.InterfaceAddresses
	}

	hostsFiles := map[string]hostsFileResult{}
	localNames := map[string]namesResolvedWithoutDNS{}
	namesInHostsFile := checks.MemoizeByData(hostsFileProbe, hostsFileAddressMap.namesAndAddresses)
	for result := range hostsFileProbe.Results(observations) {
		node := strings.ToLower(result.Vantage)
		hostsFiles[result.Vantage] = result
		localNames[result.Vantage] = namesResolvedWithoutDNS{
			inHostsFile: namesInHostsFile(result),
			ofLocalNode: append([]string{node}, interfaceAddresses[node]...),
		}
	}

	externalNames := map[string][]externalNamesResult{}
	for result := range externalNamesProbe.Results(observations) {
		externalNames[result.Vantage] = append(externalNames[result.Vantage], result)
	}

	indexAnswers := checks.MemoizeByData(resolverProbe, newAnswerPool().newIndex)
	newResolver := func(result resolverResult) resolverState {
		data, _ := result.Data()
		resolver := resolverState{
			Origin:        result.Origin,
			Target:        checks.Target[checks.NoParams]{Name: result.Target.Name},
			waited:        data.Waited,
			medianLatency: data.MedianLatency,
			responseTimes: data.ResponseTimes,
			answerIndex:   indexAnswers(result),
			localNames:    localNames[result.Vantage],
		}
		resolver.responds = resolver.respondsFromDNS()
		return resolver
	}

	isInstalled := map[string]bool{}
	for _, vantage := range scope.Vantages {
		isInstalled[strings.ToLower(vantage.Node)] = vantage.Phase == checks.Health
	}
	lmtpRoutes := collectLMTPRoutes(scope, observations)

	postfixRelays := map[string]string{}
	for result := range outgoingMailProbe.Results(observations) {
		data, _ := result.Data()
		postfixRelays[result.Vantage] = data.Relay
	}

	var vantages []probingNode
	for _, view := range cluster.ViewsByVantage(observations, resolverProbe, newResolver) {
		vantage := probingNode{
			View:               view,
			conf:               confs[view.Vantage],
			hostsFile:          hostsFiles[view.Vantage],
			topology:           scope.Topology,
			setup:              setup,
			postfixRelay:       postfixRelays[view.Vantage],
			externalNames:      externalNames[view.Vantage],
			interfaceAddresses: interfaceAddresses,
			identities:         scope.Identities,
			isInstalled:        isInstalled,
			lmtpRoutes:         lmtpRoutes,
		}
		vantage.completeSetup()
		vantages = append(vantages, vantage)
	}
	return vantages
}

// Node returns the resolver's address. Package cluster calls this method to get the name of a cluster member.
func (r resolverState) Node() string { return r.Target.Name }

// probeCompleted reports whether the probe ran to its end. Only then is a missing reply the server's fault.
func (r resolverState) probeCompleted() bool { return r.ProbeError() == checks.ProbeError{} }

// answeredWithoutDNS reports whether a resolver on the node itself took the answer from /etc/hosts or from the node's
// host name. Before version 248, systemd-resolved did not mark such answers. So for systemd-resolved, an A or PTR
// answer also counts if the queried name or address is one that the node knows locally.
func (r resolverState) answeredWithoutDNS(answer dnsAnswer) bool {
	server := r.Target.Name
	if answer.IsLocal && isLoopbackAddress(server) {
		return true
	}
	return isSystemdResolvedStub(server) && (answer.Type == "A" || answer.Type == "PTR") && r.localNames.contains(answer.Name)
}

// respondsFromDNS returns Yes if the server answered a question conclusively from DNS, and No if it failed all
// questions that need DNS. It returns Unknown if the probe was cut short or every answer came from /etc/hosts.
func (r resolverState) respondsFromDNS() cluster.Tristate {
	neededDNS := func(answer *dnsAnswer) bool { return !r.answeredWithoutDNS(*answer) }
	switch {
	case slices.ContainsFunc(r.answers, func(answer *dnsAnswer) bool { return neededDNS(answer) && answer.isConclusive() }):
		return cluster.Yes
	case r.probeCompleted() && slices.ContainsFunc(r.answers, neededDNS):
		return cluster.No
	}
	return cluster.Unknown
}

// upstreamResolvers returns the servers to which the node's systemd-resolved forwards queries, if there are any.
func (v probingNode) upstreamResolvers() []resolverState {
	return xslices.Filter(v.Members, func(r resolverState) bool { return slices.Contains(v.conf.Upstream, r.Target.Name) })
}

// effectiveResolvers returns the upstream servers of systemd-resolved, or all resolvers if there are none.
func (v probingNode) effectiveResolvers() []resolverState {
	if upstream := v.upstreamResolvers(); len(upstream) > 0 {
		return upstream
	}
	return v.Members
}

// A resolverReply is the answer of one working resolver to a question.
type resolverReply struct {
	server string
	dnsAnswer
}

// repliesTo returns the answers of the working resolvers to a question, except answers from /etc/hosts.
// The second result records which probes the answers came from.
// It is marked incomplete if a probe ended before its answer arrived.
func (v probingNode) repliesTo(recordType, name string) ([]resolverReply, checks.Provenance) {
	question := dnsQuestion{recordType, name}.normalized()

	var replies []resolverReply
	bases := make([]checks.Provenance, len(v.Members))
	for i, resolver := range v.Members {
		bases[i] = resolver.Proof()
		answer, _ := resolver.answerTo(question)
		isWorking := resolver.responds != cluster.No && resolver.conclusiveCount > 0
		isFinal := answer.Rcode != "" || resolver.probeCompleted() && answer.gotReplyOrFailure()
		if !isWorking || !isFinal {
			continue
		}

		bases[i] = bases[i].AcceptPartial()
		if !resolver.answeredWithoutDNS(answer) {
			replies = append(replies, resolverReply{resolver.Target.Name, answer})
		}
	}
	return replies, checks.Combine(bases...)
}

// addressesInDNS returns the sorted addresses that any resolver has for name in DNS.
func (v probingNode) addressesInDNS(name string) []string {
	replies, _ := v.repliesTo("A", name)

	var addresses []string
	for _, reply := range replies {
		addresses = append(addresses, reply.Values...)
	}
	return xslices.SortedUnique(addresses)
}

// hasNoRecord reports whether a resolver has replied, and all that have state that there is no such record.
func (v probingNode) hasNoRecord(recordType, name string) bool {
	replies, _ := v.repliesTo(recordType, name)
	return len(replies) > 0 && xslices.All(replies, resolverReply.hasNoRecord)
}

// doesNotExist reports whether a resolver has replied, and all that have state that the mail domain does not exist.
func (v probingNode) doesNotExist(domain string) bool {
	replies, _ := v.repliesTo("MX", domain)
	return len(replies) > 0 && xslices.All(replies, func(r resolverReply) bool { return r.Rcode == "NXDOMAIN" })
}

// wasQueried reports whether the question was sent to any resolver.
func (v probingNode) wasQueried(question dnsQuestion) bool {
	return slices.ContainsFunc(v.Members, func(resolver resolverState) bool {
		_, wasSent := resolver.answerTo(question.normalized())
		return wasSent
	})
}

// resolvesFromHostsFile reports whether a server on the node itself answers the question with a value from /etc/hosts.
func (v probingNode) resolvesFromHostsFile(recordType, name string) bool {
	question := dnsQuestion{recordType, name}.normalized()
	return slices.ContainsFunc(v.Members, func(resolver resolverState) bool {
		answer, _ := resolver.answerTo(question)
		return resolver.answeredWithoutDNS(answer) && len(answer.Values) > 0
	})
}

// localAnswerSkipReason is the message for a record that a single server's own resolver, such as dnsmasq, answers
// without DNS. No other node needs the record, and a node cannot see past its resolver.
const localAnswerSkipReason = "%s cannot be checked in DNS because the local resolver on this server answers the query itself"

// unansweredFinding returns a finding with the status unknown for a question that no resolver answered from DNS, or a
// skip if a single server answered it itself. The subject argument names the record in the message.
func (v probingNode) unansweredFinding(check *checks.Check, target string, q dnsQuestion, subject string) checks.Finding {
	finding := check.Unknown(checks.Combine(v.Members...), target, "no resolver answered the query for %s", subject)

	if !v.wasQueried(q) && slices.ContainsFunc(v.Members, func(r resolverState) bool { return r.responds == cluster.Yes }) {
		finding.Message = checks.Textf(
			"this node did not query %s; collect its data again with the same --domain and configuration", subject)
		// A node queries the addresses that it knows for its peers, which differ from the platform's if its /etc/hosts is wrong.
		if q.Type == "PTR" && q.Name != v.setup.stated.PublicAddress {
			finding.Message = checks.Textf("this node did not query %s", subject)
		}
	}

	if v.resolvesFromHostsFile(q.Type, q.Name) {
		mayWork := func(resolver resolverState) bool { return resolver.responds != cluster.No }
		if v.setup.server != nil && slices.ContainsFunc(v.effectiveResolvers(), mayWork) {
			return check.Skip(checks.Combine(v.Members...), target, localAnswerSkipReason, subject)
		}
		finding.Message = checks.Textf("could not check %s in DNS because the answer comes from /etc/hosts", subject)
	}

	finding = v.withNoUpstreamCause(finding).CausedBy(checks.ExternalNamesRef(v.Vantage))
	for _, resolver := range v.Members {
		finding = finding.CausedBy(resolversCheck.Ref(resolver.Target.Name))
		if answer, _ := resolver.answerTo(q.normalized()); answer.Contact.State == peer.NoResponse {
			finding = finding.CausedBy(fault.BadLink.On(v.Vantage).Ref())
		}
		if !resolver.probeCompleted() {
			finding.Message = checks.Textf("%s could not be looked up because %s", subject, errortext.Clause(resolver.ProbeError().String()))
		}
	}
	return finding
}

// withNoUpstreamCause returns the given finding. If systemd-resolved has no server to forward to, it first adds the
// finding about resolv.conf as a possible cause.
func (v probingNode) withNoUpstreamCause(finding checks.Finding) checks.Finding {
	if !v.conf.NoUpstream {
		return finding
	}
	return finding.CausedBy(resolversCheck.Ref(resolvConfPath))
}

// firstDifferingReply returns the index of the first reply whose values differ from those of replies[0], or -1.
func firstDifferingReply(replies []resolverReply) int {
	return slices.IndexFunc(replies, func(r resolverReply) bool { return !slices.Equal(r.Values, replies[0].Values) })
}

// formatReplies returns one line for each reply, with the answer and the resolver's address.
func formatReplies(replies []resolverReply) multiline.Text {
	return multiline.Join(xslices.Map(replies, func(r resolverReply) string { return r.describeFrom(r.server) }))
}
