package dns

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them.
var allChecks = []*checks.Check{
	resolversCheck, forwardLookupCheck, hostsFileAgreementCheck, reverseLookupCheck, mxCheck,
	webmailNameCheck, spfCheck, dmarcCheck, dkimCheck, outgoingMailCheck,
}

var maxResolverLatencySetting = &checks.Setting[platform.Duration]{
	Key:     "policy.resolver_time",
	Default: platform.Duration(200 * time.Millisecond),
	Unit:    "a duration, such as 500ms",
	Doc:     "The longest acceptable median response time of a resolver. A longer time causes a warning, unless repeated queries are faster or the node is too busy to measure it.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(time.Minute)),
}

var dkimSelectorSetting = &checks.Setting[string]{
	Key:  "dkim_selector",
	Unit: "a name",
	Doc: "The DKIM selector of the mail domain. By default, the selector is read from LDAP. This requires running " +
		"the check as root or zextras on an MTA.",
	Sources: []platform.Source{platform.SourceRFC6376.WithDetail("§3.1")},
	Sample:  "2025mail",
	Check: func(s string) error {
		if s != "" && !platform.IsValidFQDN(s+"."+exampleDomain) {
			return errors.New("a selector may contain only letters, digits, hyphens and dots")
		}
		return nil
	},
}

var senderIPsSetting = &checks.Setting[[]string]{
	Key:  "mail_addresses",
	Unit: "a list of addresses",
	Doc: "The public source addresses of the platform's outgoing mail, as receiving servers see them. Set this if the MTAs are behind " +
		"NAT. By default, each MTA's own public addresses are used. On a single server, they also count as its public address.",
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: at least one public address with an A record"),
	},
	Sample: "[203.0.113.124]",
	Check: func(addresses []string) error {
		for _, address := range addresses {
			if !isAddress(address) {
				return fmt.Errorf("%q is not an IP address", address)
			}
		}
		return nil
	},
}

// exampleDomain stands for the real mail domain in the remedy texts of the checks.
const exampleDomain = "example.com"

var resolversCheck = &checks.Check{
	ID:       "dns.resolvers",
	Title:    "Every configured resolver responds quickly",
	Headline: checks.Headline{Problem: "a DNS resolver is unusable", Repair: "the DNS resolvers work again"},
	Why: "Mail delivery and logins depend on DNS, so they fail or slow down when a resolver does not work. If the " +
		"first resolver is down, every lookup waits for seconds before the next one is tried. A resolver that fails " +
		"only for external names is a failure if network.outbound needs such a name, so an air-gapped platform passes.",
	Manual: "cat /etc/resolv.conf\nresolvectl status\ndig mbox1.example.com @10.0.0.53",
	Remedy: checks.Fixf("Use %s to configure working resolvers. The following command shows the current resolvers.", networkTool).
		InspectHere("%s", showResolvers),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("each node must resolve all others"),
		platform.SourceManualMonitoring,
		cite.ManPage("resolv.conf", 5),
		cite.Settings(maxResolverLatencySetting),
	},
	Probes: []checks.AnyProbe{resolvConfProbe, resolverProbe, externalNamesProbe},
	Limits: []string{
		"An installed MTA without a relay host gets at least a warning if it cannot resolve external names. It gets " +
			"none for the replies REFUSED and NXDOMAIN, because they suggest an intended restriction.",
	},
}

// Several checks share these limits.
var (
	splitDNSLimit = "Only the node's own resolvers are queried, so with split DNS the public records are not " +
		"seen."
	privateAddressLimit = "Before a single server is installed, a private address in public DNS is recognized as " +
		"a mistake only through the resolvers of Google, Cloudflare, Quad9 and OpenDNS."
	mailDomainsLimit = limits.Sentence("At most %s mail domains from LDAP are examined, starting with the default "+
		"domain. The others get at most a warning, because they may not be in use.", limits.MaxMailDomains)
	firstDomainLimit = "Only the first public mail domain is examined. Use --domain to choose another one."
)

var forwardLookupCheck = &checks.Check{
	ID:       "dns.forward",
	Title:    "Every resolver returns the correct address for every node",
	Headline: checks.Headline{Problem: "the node is missing or wrong in DNS", Repair: "the node's DNS record is correct now"},
	Why: "Postfix and carbonio-bootstrap ignore /etc/hosts, so they cannot reach a node whose DNS record is missing or wrong. " +
		"A name that is only in /etc/hosts works for some programs and fails for others. A single server or an installed node " +
		"behind NAT may have its public address in DNS. An installed mailstore must then respond at the address that Postfix " +
		"finds.",
	Manual: "dig +short video.example.com\nnslookup video.example.com",
	Remedy: checks.Fixf("Add an A record for the node on the DNS server."),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("each node must resolve all others"),
		platform.SourceManualScenarioHA.WithDetail("an empty answer is a DNS resolution problem"),
		platform.SourceBootstrapScript.WithDetail("lookupHostName"),
		cite.Page(platform.SourcePostfixDocs, "postconf.5.html#lmtp_host_lookup", "lmtp_host_lookup"),
	},
	Probes: slices.Concat(recordProbes, []checks.AnyProbe{lmtpRouteProbe, ownIPv6Probe}),
	Limits: []string{
		"The test of a mailstore behind NAT looks its name up as Postfix does (lmtp_host_lookup). It runs on an MTA and needs " +
			"root or zextras. Without it, the result is a warning on a platform of several nodes.",
		"Each node checks the AAAA records of its own hostname only. An address that is neither on its interfaces nor in " +
			"public_address or mail_addresses causes a warning. Whether IPv6 reaches the node is not tested.",
		"Behind NAT, a single server's A record is taken for its public address, so a record that points to another " +
			"machine is found only if public_address is set. Port forwarding is not tested.",
		"Another node's public address is recognized only if that node ran the checks too.",
		"If a mailstore has a private address in /etc/hosts and its public one in DNS, port 7025 of the public address is " +
			"tested only after the installation.",
		splitDNSLimit,
	},
}

var hostsFileAgreementCheck = &checks.Check{
	ID:       "dns.hosts-agree",
	Title:    "/etc/hosts and DNS have the same address for every node",
	Headline: checks.Headline{Problem: "/etc/hosts and DNS disagree", Repair: "/etc/hosts and DNS agree again"},
	Why: "If /etc/hosts and DNS disagree, programs that use the same hostname may connect to different machines. " +
		"The addresses may differ if both were seen on the node's interfaces.",
	Manual:  "getent ahostsv4 mbox1.example.com\ndig +short mbox1.example.com",
	Remedy:  checks.Fixf("Correct the node's line in /etc/hosts, or its A record on the DNS server."),
	Sources: []platform.Source{platform.SourceManualScenarioHA, platform.SourceManualRequirements},
	Needs:   []*checks.Check{forwardLookupCheck},
	Probes:  recordProbes,
}

var reverseLookupCheck = &checks.Check{
	ID:       checkid.DNSReverse,
	Title:    "Every node's address has a PTR record with the node's name",
	Headline: checks.Headline{Problem: "no PTR record matches the node", Repair: "the PTR record matches now"},
	Why: "Many mail servers reject mail from an address without a matching PTR record. The platform's logs and " +
		"services also use PTR records to identify other nodes. Only the public address counts on a single server, and on a node " +
		"whose own public address is in DNS. For a single server behind NAT, a missing or wrong record is a warning if that " +
		"address is inferred from DNS, and a failure if it is configured. " +
		"With a relay host, public addresses are not checked.",
	Manual: "dig +short -x 203.0.113.124",
	Remedy: checks.Fixf("Add a PTR record for the address. For a public address, ask the provider that assigned it."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: A, MX and PTR must be configured"),
		platform.SourcePolicy.WithDetail("internal addresses"),
	},
	Probes: recordProbes,
	Limits: []string{
		"The PTR records of the interfaces' IPv6 addresses are not checked. To check an IPv6 address, put it into " +
			"public_address or mail_addresses.",
		splitDNSLimit,
	},
}

var mxCheck = &checks.Check{
	ID:       checkid.DNSMX,
	Title:    "The mail domain has an MX record that resolves to an address",
	Headline: checks.Headline{Problem: "no valid MX record points here", Repair: "the MX record is valid now"},
	Why: "Other servers deliver the domain's mail only to the hosts in its valid MX records. When run manually, " +
		"carbonio-bootstrap prints DNS ERROR and pauses if none of them is this server. The check warns if the preferred MX record " +
		"leads neither to the platform nor to the configured mail_gateway.",
	Manual: "host -t MX example.com\nhost -t A mail.example.com",
	Remedy: exampleMXRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS"),
		platform.SourceBootstrapScript,
		platform.SourceRFC2181.WithDetail("§10.3: the target is not an alias"),
	},
	Probes: recordProbes,
	Limits: []string{
		"If the public address is unknown, an MX record with a name or an address that is not the platform's is skipped, because " +
			"NAT may lead there. Before a single server is installed, a host of another domain is still a warning.",
		"The host in mail_gateway is not contacted.",
		splitDNSLimit,
		privateAddressLimit,
		mailDomainsLimit,
	},
}

var webmailNameCheck = &checks.Check{
	ID:       checks.DNSPublicID,
	Title:    "The public webmail name resolves to a public address",
	Headline: checks.Headline{Problem: "DNS does not lead to webmail", Repair: "DNS leads to webmail again"},
	Why: "If this name does not resolve, users and mobile clients cannot reach webmail. The name is also used in " +
		"certificates and in the proxy configuration.",
	Manual: "host -t A mail.example.com",
	Remedy: checks.Fixf("On the DNS server, add an A record for the webmail name with the public address."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: at least one public address with an A record"),
		platform.SourceInstallPlaybook.WithDetail("webmailHostname"),
	},
	Probes: recordProbes,
	Limits: []string{splitDNSLimit, privateAddressLimit},
}

var spfCheck = &checks.Check{
	ID:       "dns.spf",
	Title:    "The mail domain has one valid SPF record",
	Headline: checks.Headline{Problem: "no valid SPF record covers this server", Repair: "the SPF record is valid now"},
	Why: "Receivers are more likely to treat mail as forged if the domain's SPF record is missing, is invalid or does not list the sending server. " +
		"Before a single server is installed, the record must also allow its public address, unless relay_host is set.",
	Manual: "host -t TXT example.com",
	Remedy: exampleSPFRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: recommended"),
		platform.SourceRFC7208.WithDetail("§3.2, §4.5, §4.6.4"),
	},
	Probes: recordProbes,
	Limits: []string{
		"On a single server, the check is skipped if the record refers to a name that a local resolver such as dnsmasq answers itself.",
		splitDNSLimit,
		mailDomainsLimit,
	},
}

var dmarcCheck = &checks.Check{
	ID:       "dns.dmarc",
	Title:    "The mail domain has one valid DMARC record",
	Headline: checks.Headline{Problem: "a domain has no valid DMARC record", Repair: "the DMARC record is valid now"},
	Why:      "Without DMARC, anyone can forge mail from the domain, and large providers may reject its bulk mail.",
	Manual:   "dig +short TXT _dmarc.example.com",
	Remedy:   dmarcRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: recommended"),
		platform.SourceRFC9989,
		platform.SourceRFC7489.WithDetail("§6.3, §6.6.3"),
	},
	Probes: recordProbes,
	Limits: []string{splitDNSLimit, mailDomainsLimit},
}

var dkimCheck = &checks.Check{
	ID:       checkid.DNSDKIM,
	Title:    "The DKIM signing key is published in DNS",
	Headline: checks.Headline{Problem: "DKIM signatures cannot be verified", Repair: "DKIM signatures are valid now"},
	Why: "If the DKIM key in DNS is missing or wrong, receivers cannot verify signatures and may treat mail as " +
		"forged. DMARC accepts only signatures that match the sender's domain.",
	Manual: "su - zextras -c 'carbonio prov gd example.com DKIMSelector DKIMDomain DKIMPublicKey'\n" +
		"dig +short TXT SELECTOR._domainkey.example.com",
	Remedy:     checks.Fixf("Create a DKIM key with zmdkimkeyutil on one MTA, and publish the record that it prints in DNS."),
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMTA},
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DKIM: recommended"),
		platform.SourceRFC6376.WithDetail("§3.6.1"),
		platform.SourceRFC7489.WithDetail("§3.1.1, alignment"),
	},
	Probes: []checks.AnyProbe{dkimProbe, resolverProbe, statementProbe},
	Limits: []string{splitDNSLimit, firstDomainLimit},
}

var outgoingMailCheck = &checks.Check{
	ID:       checkid.DNSOutgoing,
	Title:    "Every sending address has a matching PTR record and is allowed by SPF",
	Headline: checks.Headline{Problem: "outgoing mail may be rejected", Repair: "outgoing mail now passes SPF and PTR"},
	Why: "Large providers reject mail from an address that has no matching PTR record or that SPF does not allow. The " +
		"PTR record should be the MTA's HELO name, and must resolve back to the address.",
	Manual: "su - zextras -c '" + carbonio.PostconfPath + " -x smtp_helo_name relayhost'\ndig +short -x 203.0.113.124\ndig +short mail.example.com\nhost -t TXT example.com",
	Remedy: checks.Fixf("Ask the provider that assigned the address to set its PTR record to the MTA's HELO name, and add the " +
		"address to " +
		"the SPF record."),
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMTA},
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: PTR must be configured, SPF is recommended"),
		platform.SourceRFC7208.WithDetail("§4.6.2"),
	},
	Probes: []checks.AnyProbe{outgoingMailProbe, statementProbe},
	Limits: []string{splitDNSLimit, firstDomainLimit},
}
