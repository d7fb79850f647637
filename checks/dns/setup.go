package dns

// This file determines the mail domain, the public name and the public address as far as that is possible without DNS.
// The probes and the judge both use the result. The judge completes it for a single server (single_server.go).

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/premise"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// The origins of a premise.
const (
	fromDomainFlag    = "--domain"
	fromConfiguration = "the configuration"
	fromMailAddresses = "mail_addresses"
	fromInventory     = "the inventory"
	fromLDAP          = "LDAP"
	fromHostname      = "the hostname"
	fromInterface     = "a network interface"
	fromDNS           = "DNS"
)

// A mailSetup describes how the platform meets the Internet.
type mailSetup struct {
	topology platform.Topology
	stated   mailsetup.Statement

	domain, publicName, publicAddress premise.Premise
	// senders are the source addresses of outgoing mail from the setting mail_addresses.
	senders []string
	// balancer holds the names from the setting loadbalancer.
	balancer platform.PublicNames
	// server is nil unless the platform is a single server, or may be one.
	server *singleServer
}

// A singleServer is a node that is the platform's only server, or may be.
type singleServer struct {
	platform.Node
	scope checks.Scope
	// isCertain is false if the node's roles are unknown, because /etc/hosts lists other hosts of its domain.
	isCertain   bool
	isInstalled bool
}

// statementTargets returns a target only if the administrator has stated something.
func statementTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[mailsetup.Statement], error) {
	stated := mailsetup.Stated(scope)
	if stated == (mailsetup.Statement{}) {
		return nil, nil
	}
	return []checks.Target[mailsetup.Statement]{{Name: "settings", Ask: stated}}, nil
}

func observeStatement(_ context.Context, _ checks.Host, target checks.Target[mailsetup.Statement]) (mailsetup.Statement, error) {
	return target.Ask, nil
}

// plannedMailSetup returns the setup for which the probes collect data.
func plannedMailSetup(scope checks.Scope) mailSetup {
	return newMailSetup(scope, mailsetup.Stated(scope))
}

// observedMailSetup returns the setup against which observations are judged. What was stated when they were collected
// still counts, unless it is stated differently now.
func observedMailSetup(scope checks.Scope, observations checks.Observations) mailSetup {
	stated := mailsetup.Stated(scope)
	for result := range statementProbe.Results(observations) {
		earlier, _ := result.Data()
		stated = stated.Or(earlier)
	}
	return newMailSetup(scope, stated)
}

func newMailSetup(scope checks.Scope, stated mailsetup.Statement) mailSetup {
	s := mailSetup{
		topology: scope.Topology,
		stated:   stated,
		senders:  xslices.Map(senderIPsSetting.Value(scope), func(text string) string { return parseAddress(text).String() }),
		server:   findSingleServer(scope),
	}

	s.balancer, _ = scope.Settings["loadbalancer"].(platform.PublicNames)
	s.domain = s.chooseDomain()
	s.publicName = s.choosePublicName()
	s.publicAddress = s.choosePublicAddress()
	return s
}

// findSingleServer returns the probing node if it is the only server, or may be. Otherwise it returns nil.
func findSingleServer(scope checks.Scope) *singleServer {
	vantages := scope.PlatformVantages()
	if len(vantages) != 1 {
		return nil
	}
	node, isNode := scope.Topology.Node(vantages[0].Node)

	isCertain := scope.IsSingleServer() && len(scope.Topology.Nodes) == 1
	if !isNode || !isCertain && !soleserver.IsScenarioGuessed(scope, node.Name) {
		return nil
	}
	return &singleServer{Node: node, scope: scope, isCertain: isCertain, isInstalled: vantages[0].Phase == checks.Health}
}

func statedPremise(name premise.Name, value, origin string) premise.Premise {
	return premise.Premise{Name: name, Value: value, Origin: origin}
}

func inferredPremise(name premise.Name, value, origin string) premise.Premise {
	return premise.Premise{Name: name, Value: value, Origin: origin, IsInferred: true}
}

func (s mailSetup) chooseDomain() premise.Premise {
	domain := s.topology.MailDomain()
	switch {
	case s.stated.Domain != "" && s.stated.IsDomainFromFlag:
		return statedPremise(premise.MailDomain, s.stated.Domain, fromDomainFlag)
	case s.stated.Domain != "":
		return statedPremise(premise.MailDomain, s.stated.Domain, fromConfiguration)
	case s.topology.Discovery != nil && len(s.topology.Discovery.MailDomains) > 0:
		return statedPremise(premise.MailDomain, domain, fromLDAP)
	case domain != "" && s.isDomainInInventory():
		return statedPremise(premise.MailDomain, domain, fromInventory)
	case !platform.IsValidFQDN(domain) || isPublicSuffix(domain):
		return premise.Premise{Name: premise.MailDomain}
	}
	return inferredPremise(premise.MailDomain, domain, fromHostname)
}

func (s mailSetup) isDomainInInventory() bool {
	if s.topology.Inventory == nil {
		return false
	}
	_, isSet := s.topology.Inventory.GroupVar(platform.ComponentDirectory, "default_domain")
	return isSet
}

func (s mailSetup) choosePublicName() premise.Premise {
	webmail, problem := s.topology.WebmailHostname()
	switch {
	case s.stated.PublicName != "":
		return statedPremise(premise.PublicName, s.stated.PublicName, fromConfiguration)
	case problem == "" && s.topology.Inventory != nil:
		return statedPremise(premise.PublicName, webmail, fromInventory)
	case problem == "":
		return statedPremise(premise.PublicName, webmail, fromLDAP)
	case s.server != nil && canBePublicName(s.server.Name):
		return inferredPremise(premise.PublicName, s.server.Name, fromHostname)
	}
	return premise.Premise{Name: premise.PublicName}
}

func (s mailSetup) choosePublicAddress() premise.Premise {
	senders := xslices.Filter(s.senders, isPublicAddress)
	switch {
	case s.stated.PublicAddress != "":
		return statedPremise(premise.PublicAddress, s.stated.PublicAddress, fromConfiguration)
	case s.server != nil && len(senders) > 0:
		return statedPremise(premise.PublicAddress, senders[max(0, slices.IndexFunc(senders, isIPv4Address))], fromMailAddresses)
	}
	return premise.Premise{Name: premise.PublicAddress}
}

// premises returns the facts that reports show. Only a single server needs all three.
func (s mailSetup) premises() []premise.Premise {
	all := []premise.Premise{s.domain, s.publicName, s.publicAddress}
	return xslices.Filter(all, func(p premise.Premise) bool { return p.Value != "" || s.server != nil })
}

// isDomainGuessed reports whether only the hostname suggests the mail domain.
func (s mailSetup) isDomainGuessed() bool { return s.domain.Origin == fromHostname }

// publicDomains returns the mail domains that can be looked up, starting with the main one. Only LDAP has several.
func (s mailSetup) publicDomains() []string {
	domains := []string{s.domain.Value}
	if s.topology.Discovery != nil {
		isOther := func(domain string) bool { return !strings.EqualFold(domain, s.domain.Value) }
		domains = append(domains, xslices.Filter(s.topology.Discovery.MailDomains, isOther)...)
	}
	return xslices.Filter(domains, canBePublicName)
}

// publicDomain returns the first mail domain that can be looked up, or "" if there is none.
func (s mailSetup) publicDomain() string {
	if domains := s.publicDomains(); len(domains) > 0 {
		return domains[0]
	}
	return ""
}

// parentDomains returns the domains above a guessed one that may be the real mail domain, nearest first. An example is
// acme.net for the host mx1.dc.acme.net. With an inventory there are none, because the playbook uses the guessed one.
func (s mailSetup) parentDomains() []string {
	if !s.isDomainGuessed() || s.server == nil || s.server.isInstalled || s.topology.Inventory != nil {
		return nil
	}

	var parents []string
	for parent := parentOf(s.domain.Value); canBePublicName(parent) && !isPublicSuffix(parent); parent = parentOf(parent) {
		parents = append(parents, parent)
	}
	return parents
}

// shortHostnameReason names no setting, because the hostname must be corrected anyway. It names the command, because
// /etc/hosts can hide the domain that the kernel's hostname has.
const shortHostnameReason = "hostname -f returns no domain"

// explainMissingDomain returns the reason why no mail domain can be looked up.
func (s mailSetup) explainMissingDomain() string {
	switch domain := s.domain.Value; {
	case domain == "" && s.topology.MailDomain() == "":
		return shortHostnameReason
	case domain == "":
		return "the hostname does not show the mail domain; name it with --domain"
	case !platform.IsValidFQDN(domain):
		return domain + " is not a valid mail domain"
	case s.isDomainGuessed():
		return domain + " is for internal use only; name the mail domain with --domain"
	default:
		return domain + " is for internal use only, so it has no public DNS records"
	}
}

// explainUnevaluatedDomain returns a message if the mail domain is in the inventory, but only Ansible can evaluate it.
func (s mailSetup) explainUnevaluatedDomain() string {
	if s.stated.Domain != "" {
		return ""
	}
	return explainUnevaluatedInventoryVariable(s.topology, platform.ComponentDirectory, "default_domain")
}

// mailHostname returns the name that belongs into the MX and PTR records, or "" if it is not known. The hostname comes
// before the webmail's name, because Postfix greets with it.
func (s mailSetup) mailHostname() string {
	switch {
	case s.stated.PublicName != "":
		return s.stated.PublicName
	case s.server == nil:
		return ""
	case canBePublicName(s.server.Name):
		return s.server.Name
	case canBePublicName(s.publicName.Value):
		return s.publicName.Value
	}
	return ""
}

// isServer reports whether the named node is the platform's only server, or may be.
func (s mailSetup) isServer(node string) bool {
	return s.server != nil && strings.EqualFold(s.server.Name, node)
}

// isOnlyServer reports whether the named node is known to be the platform's only server.
func (s mailSetup) isOnlyServer(node string) bool { return s.isServer(node) && s.server.isCertain }

// isPublicSuffix reports whether unrelated owners have their names directly below domain, as with co.uk or duckdns.org.
func isPublicSuffix(domain string) bool {
	suffix, _ := publicsuffix.PublicSuffix(strings.ToLower(domain))
	return strings.EqualFold(suffix, domain)
}
