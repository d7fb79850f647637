package dns

// This file judges the A record of a single server, and its agreement with /etc/hosts.

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// isServerBehindNAT reports whether each reply holds only public addresses of the single server that no interface has.
func (v probingNode) isServerBehindNAT(replies []resolverReply) bool {
	isForwarded := func(address string) bool {
		return isPublicAddress(address) && v.isServerAddress(address) && !v.serverHas(address)
	}
	return len(v.serverInterfaces()) > 0 &&
		xslices.All(replies, func(r resolverReply) bool { return len(r.Values) > 0 && xslices.All(r.Values, isForwarded) })
}

// skipBehindNAT returns the result of a check that does not apply to a single server behind NAT.
func (v probingNode) skipBehindNAT(check *checks.Check, basis checks.Provenance, node platform.Node) checks.Finding {
	note := fmt.Sprintf("this server seems to be behind NAT; whether %s forwards the mail and web ports to it was not tested",
		strings.Join(xslices.Filter(v.addressesInDNS(node.Name), isPublicAddress), " or "))
	return withNote(check.Skip(basis, node.Name, behindNATSkipReason, node.Name), note)
}

// describeForeignAddress returns the problem of an answer that has none of the single server's addresses.
func (v probingNode) describeForeignAddress(answer dnsAnswer) string {
	problem := "resolves to " + answer.describe()
	switch own := v.incomingAddress(); {
	case !slices.ContainsFunc(answer.Values, isPublicAddress):
		return problem + ", which is not this server"
	case own == "":
		return problem + ", which is not known to lead to this server"
	default:
		return problem + ", but this server's public address is " + own
	}
}

// privateServerAddress returns the single server's private address, or "" if it has none or choosing one would be a guess.
func (v probingNode) privateServerAddress() string {
	if address := v.setup.server.Address.String(); isPrivateAddress(address) && v.serverHas(address) {
		return address
	}
	if own := v.serverInterfaces(); len(own) == 1 && isPrivateAddress(own[0]) {
		return own[0]
	}
	return ""
}

// wantedServerAddress returns the address that belongs into the A record for a name of the single server, or "" if it
// is not known. The private address fits only an internal zone, because mail from the Internet cannot reach it.
func (v probingNode) wantedServerAddress(name string) string {
	isInternal := isInPrivateDomain(name) || v.resolvesOnlyPrivately(name) && !v.usesPublicResolvers()
	if private := v.privateServerAddress(); isInternal && private != "" {
		return private
	}
	return v.incomingAddress()
}

// serverRecordRemedy returns the remedy for a name of the single server whose A record is missing or wrong.
func (v probingNode) serverRecordRemedy(name string) checks.Remedy {
	address := v.wantedServerAddress(name)
	private := v.privateServerAddress()

	var remedy checks.Remedy
	switch {
	case address != "":
		remedy = addARecordRemedy(name, address)
	case private != "":
		remedy = checks.Fixf("On the DNS server, give %s a single A record with this server's public address. If this "+
			"server's resolvers have an internal zone (split DNS), use %s in that zone.", name, private)
	case isInPrivateDomain(name):
		remedy = checks.Fixf("On the DNS server, give %s a single A record with this server's address.", name)
	default:
		remedy = checks.Fixf("On the DNS server, give %s a single A record with this server's public address.", name)
	}

	switch others := xslices.Filter(v.addressesInDNS(name), isPublicAddress); {
	case len(others) > 1:
		remedy = remedy.Then(checks.Fixf("If a web proxy such as Cloudflare's is on for this name, turn it off, because it passes no mail. " +
			"If all of the addresses are forwarded to this server, list them in mail_addresses in the configuration (-c)."))
	case len(others) == 1 && v.setup.stated.PublicAddress == "" && !v.isServerAddress(others[0]):
		remedy = remedy.Then(checks.Fixf(`If %s is forwarded to this server, keep the record, and set "public_address: %[1]s" `+
			"in the configuration (-c).", others[0]))
	}
	return remedy.Then(verifyRemedy("A", name))
}

// hostnameRecordRemedy returns the remedy for the A record of the single server's hostname. Before the installation, it
// first questions a name that may not be the administrator's to publish.
func (v probingNode) hostnameRecordRemedy() checks.Remedy {
	name := v.setup.server.Name
	remedy := v.serverRecordRemedy(name)

	switch {
	case v.setup.server.isInstalled || v.topology.Inventory != nil:
		return remedy
	case isInPrivateDomain(name):
		return checks.Fixf("Give this machine a name in your public domain, unless you have an internal DNS server for %s.", parentOf(name)).
			Then(remedy)
	case v.setup.isDomainGuessed() && !v.isConfirmedByMX(v.setup.domain.Value):
		return checks.Fixf("Confirm that %s is your domain, because that is only a guess. If it is your provider's, ignore the next steps and "+
			"give this machine a name in your domain.", parentOf(name)).
			Then(remedy)
	}
	return remedy
}

// withServerNameCauses returns a finding about one of the single server's own records, with the faults that explain it.
func (v probingNode) withServerNameCauses(finding checks.Finding) checks.Finding {
	if domain := v.setup.publicDomain(); isInDomain(v.setup.server.Name, domain) && v.doesNotExist(domain) {
		finding = asConsequenceOf(finding, mxCheck.Ref(domain))
	}
	return v.dependingOnHostname(finding)
}
