package hosts

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// allChecks lists this package's checks in the order in which reports show them. Every check applies both before and
// after the installation, because packages and cloud-init keep writing to /etc/hosts.
var allChecks = []*checks.Check{
	syntaxCheck, localhostCheck, ownHostnameCheck, nodeEntriesCheck, duplicatesCheck, ipv6Check,
	crossNodeAgreementCheck, lookupOrderCheck, rewrittenAtBootCheck, permissionsCheck,
}

var syntaxCheck = &checks.Check{
	ID:       checkid.HostsSyntax,
	Title:    "Every line in /etc/hosts is valid",
	Headline: checks.Headline{Problem: "/etc/hosts cannot be parsed", Repair: "/etc/hosts is valid again"},
	Why: "The system silently ignores a malformed line, so the names on that line do not resolve. The address must come " +
		"first on each line. The HA page of Carbonio's documentation shows the name first, which is wrong.",
	Manual: "grep -nvE '^[[:space:]]*(#|$|[0-9a-fA-F.:]+[[:space:]]+[[:alnum:]])' /etc/hosts",
	Remedy: checks.Fixf("Write the address first on the line, followed by the full name and the short name."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		cite.ManPage("hosts", 5),
		platform.SourceManualScenarioHA.WithDetail("shows the line in the wrong order"),
	},
	Probes: fileAndIdentityProbes,
	Lines:  true,
	Limits: []string{
		limits.Sentence("At most %s problems of a file are listed. The rest are counted.", maxFindingsPerCheck),
		"For a file in UTF-16, or with lone carriage returns, the first fix only converts it. Run the check again to " +
			"correct its lines.",
		"A line with the name before the address is left to you if it names no node, or if DNS or another line " +
			"contradicts its address.",
	},
}

var localhostCheck = &checks.Check{
	ID:       "hosts.localhost",
	Title:    "localhost is listed once, with the address 127.0.0.1 and not ::1",
	Headline: checks.Headline{Problem: "localhost is wrong in /etc/hosts", Repair: "localhost resolves again"},
	Why: "Incorrect localhost entries in /etc/hosts can stop Carbonio's installer and disrupt its services. From " +
		"release 25.12, the installer " +
		"requires exactly one line with the word localhost. Services can fail if localhost is also on the ::1 line. " +
		"Before release 26.6, zmconfigd does not start on a mailstore unless localhost has the address 127.0.0.1. The package " +
		"carbonio-core adds localhost to the ::1 line again. That is only a warning, unless an unfinished playbook would stop at it.",
	Manual: `grep -Pc '^(?!\s*#).*(?:^|\s)localhost(?:\s|$)' /etc/hosts   # exactly 1` + "\n" + `grep -E '^127\.0\.0\.1\s.*\blocalhost\b' /etc/hosts`,
	Remedy: checks.Fixf("Keep localhost only on the line for 127.0.0.1. The line for ::1 can keep the names ip6-localhost " +
		"and ip6-loopback."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceInstallPlaybook.WithDetail("hosts_check.yml"),
		platform.SourceManualIPv6,
		platform.SourceReleaseNotes.WithDetail("CO-3608"),
	},
	Probes: fileAndIdentityProbes,
}

var ownHostnameCheck = &checks.Check{
	ID:       "hosts.self",
	Title:    "/etc/hosts maps the node's full name to its real address",
	Headline: checks.Headline{Problem: "/etc/hosts does not match this node", Repair: "/etc/hosts now names this node"},
	Why: "Carbonio cannot be set up correctly unless the node's full hostname resolves to its real address. Consul and " +
		"carbonio-bootstrap reject a loopback address, such as the 127.0.1.1 that Debian and Ubuntu use by default. " +
		"The full name must also come first on its line. Otherwise certificates, Consul and Kafka use the short name.",
	Manual: "hostname -f\ngetent ahostsv4 $(hostname -f)\nip -br address",
	Remedy: checks.Fixf("Add a line with the node's real address, full name and short name to /etc/hosts. Remove both " +
		"names from all lines that have a loopback address."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceServiceDiscoverRepo.WithDetail("CheckHostnameAddress"),
		platform.SourceBootstrapScript.WithDetail("lookupHostName"),
		platform.SourceInstallPlaybookDevel.WithDetail("validate_fqdn_checks.yml"),
	},
	Probes: fileAndIdentityProbes,
	Limits: []string{
		"The fix points out an address from DHCP only if \"ip address\" shows it as dynamic. A lease without an end is " +
			"not recognized.",
	},
}

var nodeEntriesCheck = &checks.Check{
	ID:       "hosts.nodes",
	Title:    "/etc/hosts lists every node with its correct address",
	Headline: checks.Headline{Problem: "a node is missing or wrong in /etc/hosts", Repair: "/etc/hosts now lists all nodes"},
	Why: "If a node's entry in /etc/hosts is missing or wrong, connections to that node fail for Consul, LDAP, " +
		"databases and mail.",
	Manual:  "for n in mbox1.example.com svc1.example.com; do grep -wn \"$n\" /etc/hosts || echo \"$n is missing\"; done",
	Remedy:  checks.Fixf("Add a line with the node's address, full name and short name to /etc/hosts."),
	Sources: []platform.Source{platform.SourceManualScenarioHA, platform.SourceManualPreliminaries},
	Probes:  fileAndIdentityProbes,
	Limits: []string{
		limits.Sentence("The fix changes at most %s lines of a file, and gives only advice if very many nodes are "+
			"missing. A command of more than %s bytes is not shown, and exists only as tasks of the playbook.",
			maxChangedLines, maxCommandBytes),
		limits.Sentence("If the files of all nodes together lack more than %s lines, each file gets one finding. With "+
			"--every-pass, or a waiver of this check that has a target, each missing line is listed too.",
			maxListedMissingLines),
	},
}

var duplicatesCheck = &checks.Check{
	ID:       "hosts.duplicates",
	Title:    "Each name has one address, and each node has a different address",
	Headline: checks.Headline{Problem: "/etc/hosts has duplicates", Repair: "/etc/hosts duplicates are gone"},
	Why: "If a name is on two lines, programs can get a wrong address, or two where they expect one. Most programs use " +
		"the first address in the file, but some may use the second. Carbonio's manual passes the output of hostname -i " +
		"to the setup of Consul, which takes one address.",
	Manual: "awk '!/^[[:space:]]*#/ {for (i = 2; i <= NF; i++) print $i}' /etc/hosts | sort | uniq -d",
	Remedy: checks.Fixf("Keep one line for each node in /etc/hosts, and comment out the duplicate lines."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries.WithDetail("one line for each node"),
		cite.ManPage("hosts", 5),
	},
	Probes: fileAndIdentityProbes,
}

var ipv6Check = &checks.Check{
	ID:       "hosts.ipv6",
	Title:    "/etc/hosts has no IPv6 addresses except the default ones",
	Headline: checks.Headline{Problem: "/etc/hosts has extra IPv6 entries", Repair: "extra IPv6 hosts entries are gone"},
	Why:      "Carbonio's services communicate over IPv4, so connections to a node's IPv6 address fail.",
	Manual:   "grep -nE '^[[:space:]]*[0-9a-fA-F]*:' /etc/hosts",
	Remedy:   checks.Fixf("Comment out the line. The default line with ip6-localhost and ip6-loopback can stay."),
	Sources:  []platform.Source{platform.SourceManualRequirements, platform.SourceManualIPv6},
	Probes:   fileAndIdentityProbes,
	Lines:    true,
}

var crossNodeAgreementCheck = &checks.Check{
	ID:       "hosts.agree",
	Title:    "The hosts files of all nodes have the same address for each node",
	Headline: checks.Headline{Problem: "/etc/hosts differs between nodes", Repair: "/etc/hosts agrees again"},
	Why:      "If the nodes have different addresses for the same name, some of them cannot reach the services on that node.",
	Manual:   "ansible all -i inventory -m command -a 'getent ahostsv4 mbox1.example.com'",
	Remedy:   checks.Fixf("Make sure that /etc/hosts has the same entry for this node on all nodes."),
	Sources:  []platform.Source{platform.SourceManualRequirements, platform.SourceManualScenarioHA},
	Probes:   fileAndIdentityProbes,
}

var lookupOrderCheck = &checks.Check{
	ID:       "hosts.precedence",
	Title:    "Name lookups use /etc/hosts first, and then DNS",
	Headline: checks.Headline{Problem: "lookups may bypass /etc/hosts", Repair: "lookups now use /etc/hosts first"},
	Why: "With the wrong lookup order, the system either ignores /etc/hosts or cannot resolve names that are not in " +
		"that file. The hosts line in " +
		"/etc/nsswitch.conf sets the order. It must list both files and dns, and files must come first.",
	Manual: "grep ^hosts: /etc/nsswitch.conf\ngetent ahostsv4 $(hostname -f)",
	Remedy: checks.Fixf("On the hosts line in /etc/nsswitch.conf, put files before dns."),
	Sources: []platform.Source{
		cite.ManPage("nsswitch.conf", 5),
		platform.SourceManualRequirements.WithDetail("each node must resolve the names of all other nodes"),
	},
	Probes: []checks.AnyProbe{nsswitchProbe},
}

var rewrittenAtBootCheck = &checks.Check{
	ID:       "hosts.managed",
	Title:    "Neither cloud-init nor Proxmox overwrites /etc/hosts",
	Headline: checks.Headline{Problem: "/etc/hosts is overwritten at boot", Repair: "/etc/hosts now survives a reboot"},
	Why: "Your changes to /etc/hosts are lost at the next reboot if cloud-init or Proxmox manages the file. With " +
		"manage_etc_hosts, cloud-init either rewrites the file from a template or maps the hostname to 127.0.1.1. In " +
		"a container, Proxmox rewrites the lines for localhost and the hostname.",
	Manual: "grep -rnE 'manage_etc_hosts|BEGIN PVE' /etc/cloud/cloud.cfg /etc/cloud/cloud.cfg.d /etc/hosts",
	Remedy: checks.Fixf("Change the cloud-init setting manage_etc_hosts to false. It is set either in the machine's " +
		"user data or in /etc/cloud."),
	Sources: []platform.Source{
		platform.SourceCloudInitDocs.WithDetail("Update Etc Hosts"),
		platform.SourceProxmoxContainerRepo,
	},
	Probes: []checks.AnyProbe{bootRewriteProbe, hostsFileProbe, hostIdentityProbe},
	Since:  "0.2",
	Limits: []string{
		"Before the installation, the check fails if the next boot is known to break the line of a node or of localhost. It " +
			"only warns for Proxmox, and for a template that computes an address or has conditions.",
		"The name that cloud-init uses is not read. It is taken to be the hostname, unless /etc/hosts has another name on a " +
			"loopback address.",
	},
}
