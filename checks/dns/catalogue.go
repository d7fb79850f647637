package dns

import (
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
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
	Doc:     "A resolver with a longer median response time is a warning.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Clamped(platform.Duration(time.Millisecond), platform.Duration(time.Minute)),
}

var dkimSelectorSetting = &checks.Setting[string]{
	Key:  "dkim_selector",
	Unit: "a name",
	Doc: "The selector of the DKIM key of the mail domain. Without it, it is read from the directory, as root " +
		"or zextras on an MTA.",
	Sources: []platform.Source{platform.SourceRFC6376.WithDetail("§3.1")},
	Sample:  "2025mail",
	Check: func(s string) error {
		if s != "" && !platform.IsValidFQDN(s+"."+exampleDomain) {
			return errors.New("a selector is of letters, digits, hyphens and dots")
		}
		return nil
	},
}

var senderIPsSetting = &checks.Setting[[]string]{
	Key:  "mail_addresses",
	Unit: "a list of addresses",
	Doc: "The public addresses that the platform's mail leaves from, as receivers see them, where a router " +
		"translates those of the MTAs. Without it, each MTA's own public addresses.",
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: at least one public address with an A record"),
	},
	Sample: "[203.0.113.124]",
	Check: func(addresses []string) error {
		for _, address := range addresses {
			if !isAddress(address) {
				return fmt.Errorf("%q is not an address", address)
			}
		}
		return nil
	},
}

// exampleDomain stands for the real mail domain in the remedy texts of the checks.
const exampleDomain = "example.com"

var resolversCheck = &checks.Check{
	ID:    "dns.resolvers",
	Title: "Every configured resolver responds quickly",
	Why: "Carbonio looks up names all the time. When the first resolver is down, every lookup waits for seconds " +
		"before the next one is tried, and mail, logins and the mesh wait with it.",
	Manual: "cat /etc/resolv.conf\nresolvectl status\ndig mbox1.example.com @10.0.0.53",
	Remedy: checks.Fixf("Configure resolvers that respond, with %s. This command shows the current ones.", networkTool).
		RunHere("%s", showResolvers).Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("each node must resolve all others"),
		platform.SourceManualMonitoring,
		platform.SourceManPages.WithDetail("resolv.conf(5)"),
		platform.SourcePolicy.WithDetail("the response time"),
	},
	Probes: []checks.AnyProbe{resolvConfProbe, resolverProbe, externalNamesProbe},
}

var forwardLookupCheck = &checks.Check{
	ID:    "dns.forward",
	Title: "Every node resolves to its address on every resolver",
	Why: "Nodes find each other by name. Postfix and carbonio-bootstrap query DNS and ignore /etc/hosts: a name " +
		"that is only in /etc/hosts works for some programs and fails for others.",
	Manual: "dig +short video.example.com\nnslookup video.example.com",
	Remedy: checks.Fixf("Add an A record for the node on the DNS server."),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("each node must resolve all others"),
		platform.SourceManualScenarioHA.WithDetail("an empty answer is a DNS resolution problem"),
		platform.SourceBootstrapScript.WithDetail("lookupHostName"),
	},
	Probes: nodeRecordProbes,
}

var hostsFileAgreementCheck = &checks.Check{
	ID:    "dns.hosts-agree",
	Title: "/etc/hosts and DNS have the same address for every node",
	Why: "Otherwise programs that read /etc/hosts and programs that query DNS connect to different machines " +
		"under the same name.",
	Manual:  "getent ahostsv4 mbox1.example.com\ndig +short mbox1.example.com",
	Remedy:  checks.Fixf("Correct the node's line in /etc/hosts, or its A record on the DNS server."),
	Sources: []platform.Source{platform.SourceManualScenarioHA, platform.SourceManualRequirements},
	Needs:   []*checks.Check{forwardLookupCheck},
	Probes:  nodeRecordProbes,
}

var reverseLookupCheck = &checks.Check{
	ID:    "dns.reverse",
	Title: "Every address has a PTR record with its name",
	Why: "Receivers refuse mail from a public address that has no name, and logs and services of the platform " +
		"identify other nodes by their PTR records.",
	Manual: "dig +short -x 203.0.113.124",
	Remedy: checks.Fixf("Add a PTR record for the address. For a public one, ask the provider that assigned it."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: A, MX and PTR must be configured"),
		platform.SourcePolicy.WithDetail("internal addresses"),
	},
	Probes: nodeRecordProbes,
}

var mxCheck = &checks.Check{
	ID:    "dns.mx",
	Title: "The mail domain has an MX record that resolves to an address",
	Why: "Without it nobody can send mail to the domain, and carbonio-bootstrap, run by hand, prints DNS ERROR " +
		"and suspends the installation.",
	Manual: "host -t MX example.com\nhost -t A mail.example.com",
	Remedy: mxRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS"),
		platform.SourceBootstrapScript,
		platform.SourceRFC2181.WithDetail("§10.3: the target is not an alias"),
	},
	Probes: resolverProbeList,
}

var webmailNameCheck = &checks.Check{
	ID:    checks.DNSPublicID,
	Title: "The public name of the webmail resolves to a public address",
	Why: "Users, mobile clients and certificates use this name; it is written into the configuration of the " +
		"proxies.",
	Manual: "host -t A mail.example.com",
	Remedy: checks.Fixf("On the DNS server, give the webmail's name an A record with the public address."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: at least one public address with an A record"),
		platform.SourceInstallPlaybook.WithDetail("webmailHostname"),
	},
	Probes: resolverProbeList,
}

var spfCheck = &checks.Check{
	ID:    "dns.spf",
	Title: "The mail domain has one valid SPF record",
	Why: "Receivers are more likely to treat mail as forged when its domain has no SPF record, several, or an " +
		"invalid one.",
	Manual: "host -t TXT example.com",
	Remedy: spfRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: recommended"),
		platform.SourceRFC7208.WithDetail("§3.2, §4.5, §4.6.4"),
	},
	Probes: resolverProbeList,
}

var dmarcCheck = &checks.Check{
	ID:    "dns.dmarc",
	Title: "The mail domain has one valid DMARC record",
	Why: "Without DMARC anyone can send mail in the name of the domain, and large receivers require it from " +
		"bulk senders.",
	Manual: "dig +short TXT _dmarc.example.com",
	Remedy: dmarcRemedy(exampleDomain),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: recommended"),
		platform.SourceRFC9989,
		platform.SourceRFC7489.WithDetail("§6.3, §6.6.3"),
	},
	Probes: resolverProbeList,
}

var dkimCheck = &checks.Check{
	ID:    "dns.dkim",
	Title: "The key that mail is signed with is in DNS",
	Why: "Receivers verify the DKIM signatures with the key in DNS. Without the right one they treat signed " +
		"mail as forged, and DMARC counts only signatures of the domain itself.",
	Manual: "su - zextras -c 'carbonio prov gd example.com DKIMSelector DKIMDomain DKIMPublicKey'\n" +
		"dig +short TXT SELECTOR._domainkey.example.com",
	Remedy: checks.Fixf("Create a key on one MTA with `%s -a -d DOMAIN` as the user zextras, and add the record that it "+
		"prints on the DNS server.", dkimKeyToolPath),
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMTA},
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DKIM: recommended"),
		platform.SourceRFC6376.WithDetail("§3.6.1"),
		platform.SourceRFC7489.WithDetail("§3.1.1, alignment"),
	},
	Probes: []checks.AnyProbe{dkimProbe, resolverProbe},
}

var outgoingMailCheck = &checks.Check{
	ID:    "dns.outgoing",
	Title: "Every address that mail leaves from has the name that the MTA gives, and SPF allows it",
	Why: "Large receivers refuse mail from an address without a name that leads back to it, and take mail from " +
		"an address that SPF does not allow for forged.",
	Manual: "su - zextras -c '" + carbonio.PostconfPath + " -x smtp_helo_name relayhost'\ndig +short -x 203.0.113.124\ndig +short mail.example.com\nhost -t TXT example.com",
	Remedy: checks.Fixf("Have the provider of the address set its PTR record to the MTA's HELO name, and add the address to " +
		"the SPF record."),
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentMTA},
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("DNS: PTR must be configured, SPF is recommended"),
		platform.SourceRFC7208.WithDetail("§4.6.2"),
	},
	Probes: []checks.AnyProbe{outgoingMailProbe},
}
