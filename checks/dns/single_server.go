package dns

// This file infers from the interfaces and from DNS how a single server is connected to the Internet. There are three
// shapes. The server has a public address; or it is behind NAT, and DNS has the router's address; or it is behind NAT,
// and its resolvers have an internal zone with its private address (split DNS). No outside service is queried, so with
// split DNS neither the public address nor the public records are seen.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/x/xslices"
)

// completeSetup adds to a single server's setup what its interfaces and DNS show.
func (v *probingNode) completeSetup() {
	if v.setup.server == nil {
		return
	}

	if v.setup.publicAddress.Value == "" {
		v.setup.publicAddress = v.inferPublicAddress()
	}

	if v.setup.isDomainGuessed() && v.hasNoRecord("MX", v.setup.domain.Value) {
		parents := v.setup.parentDomains()
		if i := slices.IndexFunc(parents, func(parent string) bool { return v.ownExchanger(parent) != "" }); i >= 0 {
			v.setup.domain = inferredPremise(premise.MailDomain, parents[i], fromDNS)
		}
	}

	if exchanger := v.ownExchanger(v.setup.publicDomain()); v.setup.publicName.Value == "" && canBePublicName(exchanger) {
		v.setup.publicName = inferredPremise(premise.PublicName, exchanger, fromDNS)
	}
}

func (v probingNode) inferPublicAddress() premise.Premise {
	inDNS := xslices.Filter(v.addressesInDNS(v.setup.mailHostname()), isPublicAddress)
	onInterfaces := xslices.Filter(v.serverInterfaces(), isPublicAddress)

	// Of several addresses, the one that has the server's name is the most likely.
	for _, address := range slices.Concat([]string{v.setup.server.Address.String()}, inDNS, onInterfaces) {
		if slices.Contains(onInterfaces, address) {
			return inferredPremise(premise.PublicAddress, address, fromInterface)
		}
	}
	if len(inDNS) == 1 {
		return inferredPremise(premise.PublicAddress, inDNS[0], fromDNS)
	}
	return premise.Premise{Name: premise.PublicAddress}
}

// serverInterfaces returns the IPv4 addresses of the single server's interfaces, or nil if they were not observed.
func (v probingNode) serverInterfaces() []string { return v.conf.InterfaceAddresses }

// incomingAddress returns the IPv4 address that belongs into the server's public A record, or "" if it is not known.
// The setting mail_addresses does not count, because mail may leave from another address than it arrives at.
func (v probingNode) incomingAddress() string {
	address := v.setup.stated.PublicAddress
	if !isIPv4Address(address) && v.setup.server != nil {
		address = v.inferPublicAddress().Value
	}
	return address
}

// isServerAddress reports whether the address is the single server's own, or is forwarded to it.
func (v probingNode) isServerAddress(address string) bool {
	return v.serverHas(address) || address == v.incomingAddress() || slices.Contains(v.setup.senders, address)
}

// serverHas reports whether an interface of the single server has the address. Only IPv4 addresses are observed, so
// for any other the topology decides.
func (v probingNode) serverHas(address string) bool {
	if len(v.serverInterfaces()) == 0 || !isIPv4Address(address) {
		return address == v.setup.server.Address.String()
	}
	return slices.Contains(v.serverInterfaces(), address)
}

// resolvesToServer reports whether one of the addresses that DNS has for name is the single server's.
func (v probingNode) resolvesToServer(name string) bool {
	return slices.ContainsFunc(v.addressesInDNS(name), v.isServerAddress)
}

// ownExchanger returns the first mail exchanger of domain that resolves to the single server, or "" if there is none.
func (v probingNode) ownExchanger(domain string) string {
	names := v.exchangerNames(domain)
	if i := slices.IndexFunc(names, v.resolvesToServer); i >= 0 {
		return names[i]
	}
	return ""
}

// sendingAddresses returns the public addresses from which the single server sends mail, as far as they are known.
func (v probingNode) sendingAddresses() []string {
	if len(v.setup.senders) > 0 {
		return xslices.Filter(v.setup.senders, isPublicAddress)
	}
	return xslices.Filter([]string{v.setup.publicAddress.Value}, isPublicAddress)
}

// publicResolvers are well-known services that serve only the public DNS. A public address alone does not show that,
// because Azure's resolver has one and serves internal zones. They are listed to recognize them, never to query them.
var publicResolvers = []string{
	"1.0.0.1", "1.1.1.1", "8.8.4.4", "8.8.8.8", "9.9.9.9", "149.112.112.112", "208.67.220.220", "208.67.222.222",
}

// usesPublicResolvers reports whether all of the node's resolvers are known to have no internal zone.
func (v probingNode) usesPublicResolvers() bool {
	return xslices.All(v.effectiveResolvers(), func(r resolverState) bool { return slices.Contains(publicResolvers, r.Target.Name) })
}

// resolvesOnlyPrivately reports whether DNS has addresses for name, and all of them are private.
func (v probingNode) resolvesOnlyPrivately(name string) bool {
	addresses := v.addressesInDNS(name)
	return len(addresses) > 0 && xslices.All(addresses, isPrivateAddress)
}

// seesInternalZone reports whether the node's resolvers answer for domain from an internal zone. The sign is a private
// address for a mail exchanger in that domain, or for a single server whose name is directly below it.
func (v probingNode) seesInternalZone(domain string) bool {
	names := xslices.Filter(v.exchangerNames(domain), func(name string) bool { return isInDomain(name, domain) })
	if server := v.setup.server; server != nil && strings.EqualFold(parentOf(server.Name), domain) {
		names = append(names, server.Name)
	}
	return slices.ContainsFunc(names, v.resolvesOnlyPrivately) && !v.usesPublicResolvers()
}

// withoutInternalResolvers returns the node's view of the public DNS, if some of its resolvers have a private address
// for the single server and others a public one. Otherwise it returns v.
func (v probingNode) withoutInternalResolvers() probingNode {
	if v.setup.server == nil || !slices.ContainsFunc(v.addressesInDNS(v.setup.server.Name), isPrivateAddress) {
		return v
	}

	public := xslices.Filter(v.effectiveResolvers(), func(resolver resolverState) bool {
		answer, _ := resolver.answerTo(dnsQuestion{"A", v.setup.server.Name}.normalized())
		return slices.ContainsFunc(answer.Values, isPublicAddress)
	})
	if len(public) > 0 {
		v.Members = public
	}
	return v
}

func internalZoneNote(domain string) string {
	return fmt.Sprintf("the DNS answers for %s come from an internal zone, and public DNS was not seen", domain)
}

// withNote returns the finding with a remark that needs no action.
func withNote(finding checks.Finding, note string) checks.Finding {
	finding.Notes = append(slices.Clip(finding.Notes), note)
	return finding
}

// isProblem reports whether the finding is a failure or a warning.
func isProblem(finding checks.Finding) bool {
	return finding.Status == checks.Fail || finding.Status == checks.Warn
}

// asConsequenceOf returns the finding with possible causes that explain it even if it is only a warning.
func asConsequenceOf(finding checks.Finding, causes ...checks.FindingRef) checks.Finding {
	if finding.Status == checks.Pass || finding.Status == checks.Skip {
		return finding
	}

	finding = finding.CausedBy(causes...)
	finding.MayBeConsequence = true
	return finding
}

// dependingOnHostname returns a finding that becomes obsolete if the single server must get another name.
func (v probingNode) dependingOnHostname(finding checks.Finding) checks.Finding {
	if v.setup.server == nil || v.setup.server.isInstalled {
		return finding
	}

	// The first failed cause counts, so this one goes before the others.
	others := finding.Needs
	finding.Needs = nil
	return asConsequenceOf(finding, fault.WrongHostname.On(v.setup.server.Name).Ref()).CausedBy(others...)
}

// withHowToNameRoles returns the finding about a rule for single servers. If the node only may be one, the remedy ends
// with how to settle that.
func (v probingNode) withHowToNameRoles(finding checks.Finding) checks.Finding {
	if v.setup.server == nil || v.setup.server.isCertain || !isProblem(finding) {
		return finding
	}
	return soleserver.WithHowToNameRoles(v.setup.server.scope, finding)
}
