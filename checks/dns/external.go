package dns

// A resolver may serve the platform's own zone and fail for every other name, for example because its forwarder is
// down. On an air-gapped platform that is normal. So the failure is a group, which the runner reports only if the check
// network.outbound adds a service that the node needs and cannot resolve.

import (
	"context"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// externalQueryTimeout limits the time that a resolver without access to the Internet adds to a run.
const externalQueryTimeout = 3 * time.Second

// needForExternalNamesIsOpen qualifies a pass in a run without network.outbound.
const needForExternalNamesIsOpen = "this run cannot tell whether they are needed"

// externalQuestions are in two unrelated zones, so that an outage of one zone is not blamed on the resolver.
var externalQuestions = []dnsQuestion{{"A", packageRepositoryHostname}, {"A", platform.PublicMailExchanger}}

// externalNamesData describes how one resolver handles names outside the platform.
type externalNamesData struct {
	// Failures holds the answers to externalQuestions if none of them has an address. Otherwise it is empty.
	Failures []dnsAnswer `json:"failures,omitempty"`
	// HasRelay is set if there are failures, and the node's Postfix may send its mail through a relay.
	HasRelay bool `json:"relay,omitempty"`
}

// externalNamesTargets returns the resolvers that the C library queries.
func externalNamesTargets(_ checks.Scope, host checks.Host) ([]checks.Target[checks.NoParams], error) {
	conf, _ := readResolvConf(host) // The probe of the resolvers reports the error.
	return xslices.Map(conf.Servers, func(server string) checks.Target[checks.NoParams] {
		return checks.Target[checks.NoParams]{Name: server, Address: withDNSPort(server)}
	}), nil
}

func observeExternalNames(
	ctx context.Context, host checks.Host, target checks.Target[checks.NoParams],
) (externalNamesData, error) {
	if confine.IsConfined(host) {
		return externalNamesData{}, confine.ErrLeftOut
	}

	ctx, cancel := context.WithTimeout(ctx, externalQueryTimeout)
	defer cancel()

	answers, err := queryServer(ctx, host.Network, target.Address, externalQuestions, noFollowUps)
	mayResolve := func(answer dnsAnswer) bool { return len(answer.Values) > 0 || !answer.gotReplyOrFailure() }
	if err != nil || slices.ContainsFunc(answers, mayResolve) {
		return externalNamesData{}, err
	}

	relaySetting, _, err := carbonio.RelayHost(host)
	return externalNamesData{Failures: answers, HasRelay: relaySetting != "" || err != nil}, nil
}

type externalNamesResult = checks.LocalResult[externalNamesData]

// judgeExternalNames returns responds, the finding about whether the node's resolvers respond. If every resolver fails
// for external names, it qualifies that finding, and adds the group ([checks.Finding.AsGroup]) that reports the failure.
func (v probingNode) judgeExternalNames(scope checks.Scope, responds checks.Finding) []checks.Finding {
	if len(v.externalNames) > 0 && v.externalNames[0].ProbeError().Code == confine.CodeLeftOut {
		return []checks.Finding{responds, resolversCheck.UnknownFromProbe(v.externalNames[0], checks.ExternalNamesRef(v.Vantage).Target())}
	}

	failsAll := func(result externalNamesResult) bool {
		data, _ := result.Data()
		return len(data.Failures) > 0
	}
	if responds.Status == checks.Fail || len(v.externalNames) == 0 || !xslices.All(v.externalNames, failsAll) {
		return []checks.Finding{responds}
	}

	var evidence checks.TextLines
	for _, result := range v.externalNames {
		data, _ := result.Data()
		for _, answer := range data.Failures {
			evidence = append(evidence, checks.Textf("for %s, %s", answer.Name, answer.describeFrom(result.Target.Name)))
		}
	}

	basis := checks.Combine(v.externalNames...)
	servers := strings.Join(cluster.NodeNames(v.effectiveResolvers()), ", ")
	first, _ := v.externalNames[0].Data()

	// The message claims nothing about mail, because the mail log may show that it still leaves.
	describe := func(report findingConstructor, target string) checks.Finding {
		return report(basis, target, "%s cannot resolve external names through %s", v.Vantage, servers).
			Got("%s", evidence).
			Want("an address").
			WithRemedy(v.externalNamesRemedy(scope, servers))
	}

	isMTA := scope.Vantage(v.Vantage).Phase == checks.Health && scope.Node(v.Vantage).Has(platform.ComponentMTA)

	group := describe(resolversCheck.Fail, checks.ExternalNamesRef(v.Vantage).Target()).
		WithAliases(checks.ResolversRef(v.Vantage)).
		CausedBy(checks.DefaultRouteRef(v.Vantage)).
		AsGroup()
	group.StandsOnUnknowns = true
	group = headline.Mark(group, "DNS does not resolve outside names", "DNS resolves outside names again")

	switch {
	case responds.Status != checks.Pass:
		responds = responds.CausedBy(checks.ExternalNamesRef(v.Vantage))
	case isMTA && !first.HasRelay && !xslices.All(first.Failures, isDeliberateDenial):
		// A message that has left before the fault says nothing about the next one.
		doubt := userservice.OutgoingMail.MayBeAffectedBy("DNS does not resolve external names").Through(platform.ComponentMTA, v.Vantage)
		// This warning is shown only if the group is dropped, as in a run without network.outbound.
		responds = describe(resolversCheck.Warn, v.Vantage).InGroup(group).Shows(doubt)
	default:
		responds.Message = checks.Textf("%s, but external names do not resolve", responds.Message)
		if !scope.IsSelected(checks.NetworkOutboundID) {
			responds.Message = checks.Textf("%s; %s", responds.Message, needForExternalNamesIsOpen)
		}
	}
	responds.Marks.SetDecidingChecks(checks.NetworkOutboundID)
	return []checks.Finding{responds, group}
}

// externalNamesRemedy returns the remedy for resolvers that fail for external names. Behind a proxy, a future MTA needs such
// names only to deliver mail itself. An installed MTA's relay host is read from Postfix, so it needs no setting.
func (v probingNode) externalNamesRemedy(scope checks.Scope, servers string) checks.Remedy {
	remedy := checks.Fixf("Fix DNS forwarding or recursion on %s, or use %s to configure another resolver.", servers, networkTool).
		InspectHere("getent ahosts %s\n%s", packageRepositoryHostname, showResolvers)

	mayBeMTA := scope.Node(v.Vantage).Has(platform.ComponentMTA) || soleserver.MayBe(scope, v.Vantage)
	if !mayBeMTA || scope.Vantage(v.Vantage).Phase == checks.Health || v.relayHost() != "" {
		return remedy
	}
	return remedy.Then(checks.Fixf("If only a proxy leads to the Internet, and Carbonio will send mail through a relay host " +
		`(zimbraMtaRelayHost), set "relay_host: NAME" in the configuration (-c) instead.`))
}

// isDeliberateDenial reports whether an answer looks like the policy of a resolver for internal names only.
func isDeliberateDenial(answer dnsAnswer) bool {
	return answer.isConclusive() || answer.Rcode == "REFUSED"
}
