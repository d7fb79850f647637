package hosts

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them. Every check applies both before and
// after the installation, because packages and cloud-init keep writing to /etc/hosts.
var allChecks = []*checks.Check{
	syntaxCheck, localhostCheck, ownHostnameCheck, nodeEntriesCheck, duplicatesCheck, ipv6Check,
	crossNodeAgreementCheck, lookupOrderCheck, rewrittenAtBootCheck, permissionsCheck,
}

var syntaxCheck = &checks.Check{
	ID:    "hosts.syntax",
	Title: "The system reads every line of /etc/hosts",
	Why: "A line that does not begin with an address is silently ignored: its names do not exist. The manual's " +
		"HA page itself prints `core.example.com 10.176.134.101`; hosts(5) requires the address first.",
	Manual: "grep -nvE '^[[:space:]]*(#|$|[0-9a-fA-F.:]+[[:space:]]+[[:alnum:]])' /etc/hosts",
	Remedy: checks.Fixf("Write the line as ADDRESS FQDN SHORTNAME, such as `172.16.0.10 srv1.example.com srv1`."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceManPages.WithDetail("hosts(5)"),
		platform.SourceManualScenarioHA.WithDetail("prints the line reversed"),
	},
	Probes: fileAndIdentityProbes,
	Lines:  true,
}

var localhostCheck = &checks.Check{
	ID:    "hosts.localhost",
	Title: "localhost is 127.0.0.1, listed once, and not ::1",
	Why: "The playbook of 25.12 and later stops unless exactly one line has the word localhost, and localhost " +
		"on ::1 disrupts services. Before 26.6 zmconfigd does not start on a mailstore without `127.0.0.1 " +
		"localhost`. The package carbonio-core puts localhost back on the ::1 line: check again after the " +
		"installation.",
	Manual: `grep -Pc '^(?!\s*#).*(?:^|\s)localhost(?:\s|$)' /etc/hosts   # exactly 1` + "\n" + `grep -E '^127\.0\.0\.1\s.*\blocalhost\b' /etc/hosts`,
	Remedy: checks.Fixf("Keep only `127.0.0.1 localhost`. If IPv6 must stay, its line is `::1 ip6-localhost ip6-loopback`."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceInstallPlaybook.WithDetail("hosts_check.yml"),
		platform.SourceManualIPv6,
		platform.SourceReleaseNotes.WithDetail("CO-3608"),
	},
	Probes: fileAndIdentityProbes,
}

var ownHostnameCheck = &checks.Check{
	ID:    "hosts.self",
	Title: "The node's own name comes first on the line of its own address",
	Why: "The mesh and carbonio-bootstrap refuse a host name that resolves to a loopback address, as it does " +
		"with the 127.0.1.1 line of Debian and Ubuntu. `hostname -f` returns the first name on the line: if " +
		"that is the short name, certificates, the mesh and Kafka take the wrong name.",
	Manual: "hostname -f\ngetent ahostsv4 $(hostname -f)\nip -br address",
	Remedy: checks.Fixf("Write the node's own line as ADDRESS FQDN SHORTNAME, and remove its name from every 127.x line."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceServiceDiscoverRepo.WithDetail("CheckHostnameAddress"),
		platform.SourceBootstrapScript.WithDetail("lookupHostName"),
		platform.SourceInstallPlaybookDevel.WithDetail("validate_fqdn_checks.yml"),
	},
	Probes: fileAndIdentityProbes,
}

var nodeEntriesCheck = &checks.Check{
	ID:    "hosts.nodes",
	Title: "Every node of the platform is listed with its address",
	Why: "Every node must know the name and the address of every other; a missing or wrong line breaks the " +
		"mesh, the directory, the database and mail to that node.",
	Manual:  "for n in mbox1.example.com svc1.example.com; do grep -wn \"$n\" /etc/hosts || echo \"$n is missing\"; done",
	Remedy:  checks.Fixf("Add the line ADDRESS FQDN SHORTNAME to /etc/hosts."),
	Sources: []platform.Source{platform.SourceManualScenarioHA, platform.SourceManualPreliminaries},
	Probes:  fileAndIdentityProbes,
}

var duplicatesCheck = &checks.Check{
	ID:    "hosts.duplicates",
	Title: "No name has two addresses, and no two nodes share one",
	Why: "When a name has two addresses, most programs take the first in the file and some take either: some " +
		"connections go to the wrong machine.",
	Manual: "awk '!/^[[:space:]]*#/ {for (i = 2; i <= NF; i++) print $i}' /etc/hosts | sort | uniq -d",
	Remedy: checks.Fixf("Keep one line for each node in /etc/hosts, and comment out the others."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("one line for each node"),
		platform.SourceManPages.WithDetail("hosts(5)"),
	},
	Probes: fileAndIdentityProbes,
}

var ipv6Check = &checks.Check{
	ID:      "hosts.ipv6",
	Title:   "/etc/hosts has no IPv6 addresses except the stock ones",
	Why:     "Carbonio's services find each other over IPv4; nothing listens on an IPv6 address.",
	Manual:  "grep -nE '^[[:space:]]*[0-9a-fA-F]*:' /etc/hosts",
	Remedy:  checks.Fixf("Comment out the line. The line `::1 ip6-localhost ip6-loopback` may stay."),
	Sources: []platform.Source{platform.SourceManualRequirements, platform.SourceManualIPv6},
	Probes:  fileAndIdentityProbes,
	Lines:   true,
}

var crossNodeAgreementCheck = &checks.Check{
	ID:      "hosts.agree",
	Title:   "All nodes have the same address for each node",
	Why:     "Nodes that disagree about an address split the platform: a service is up for some and down for others.",
	Manual:  "ansible all -i inventory -m command -a 'getent ahostsv4 mbox1.example.com'",
	Remedy:  checks.Fixf("Put the same line ADDRESS FQDN SHORTNAME into /etc/hosts on every node."),
	Sources: []platform.Source{platform.SourceManualRequirements, platform.SourceManualScenarioHA},
	Probes:  fileAndIdentityProbes,
}

var lookupOrderCheck = &checks.Check{
	ID:    "hosts.precedence",
	Title: "The system reads /etc/hosts first, and then asks DNS",
	Why: "The hosts: line of /etc/nsswitch.conf decides where names are looked up. Without `files`, or with DNS " +
		"before it, no line in /etc/hosts has any effect; without `dns`, nothing else resolves.",
	Manual: "grep ^hosts: /etc/nsswitch.conf\ngetent ahostsv4 $(hostname -f)",
	Remedy: checks.Fixf("In /etc/nsswitch.conf, put files before dns, as in `hosts: files dns`."),
	Sources: []platform.Source{
		platform.SourceManPages.WithDetail("nsswitch.conf(5)"),
		platform.SourceManualRequirements.WithDetail("each node must resolve all others"),
	},
	Probes: []checks.AnyProbe{nsswitchProbe},
}

var rewrittenAtBootCheck = &checks.Check{
	ID:    "hosts.managed",
	Title: "Neither cloud-init nor Proxmox overwrites /etc/hosts",
	Why: "With manage_etc_hosts, cloud-init writes /etc/hosts from its template at every boot, or puts the " +
		"node's own name on 127.0.1.1: what was corrected by hand is lost after the next reboot. Proxmox does " +
		"the same to the lines of localhost and of the own name in its containers.",
	Manual: "grep -rnE 'manage_etc_hosts|BEGIN PVE' /etc/cloud/cloud.cfg /etc/cloud/cloud.cfg.d /etc/hosts",
	Remedy: checks.Fixf("Set `manage_etc_hosts: false` where it is set now: in the machine's user data, or in /etc/cloud."),
	Sources: []platform.Source{
		platform.SourceCloudInitDocs.WithDetail("Update Etc Hosts"),
		platform.SourceProxmoxContainerRepo,
	},
	Probes: []checks.AnyProbe{bootRewriteProbe, hostsFileProbe},
	Since:  "0.2",
}
