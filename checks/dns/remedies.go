package dns

// This file has the remedies that several findings share. DNS records are shown as shell comments, because no
// command on a node can change them.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

var (
	// networkTool is the program that generates /etc/resolv.conf.
	networkTool = shell.PerOS(shell.Sentencef("netplan"), shell.Sentencef("nmcli"))
	// showResolvers prints the configured resolvers. RHEL does not use systemd-resolved by default.
	showResolvers = shell.PerOS(shell.Commandf("resolvectl status"), shell.Commandf("cat /etc/resolv.conf"))
)

// lookupCommand returns a command that looks up a record in DNS, bypassing /etc/hosts and local caches. The name of a PTR
// record is its address. A minimal installation has no dig, so it is used only where nothing else can do the job.
func lookupCommand(recordType, name string) shell.Command {
	const resolvectl = "resolvectl query --cache=no --synthesize=no "
	switch recordType {
	case "A":
		return shell.PerOS(shell.Commandf(resolvectl+"--type=A %s", name), shell.Commandf("getent -s dns ahostsv4 %s", name))
	case "PTR":
		return shell.PerOS(shell.Commandf(resolvectl+"%s", name), shell.Commandf("getent -s dns hosts %s", name))
	}
	return shell.PerOS(
		shell.Commandf(resolvectl+"--type=%s %s", recordType, name),
		shell.Commandf("dig +short %s %s", recordType, name))
}

// verifyRemedy returns the step that queries a record on any machine after it has been changed.
func verifyRemedy(recordType, name string) checks.Remedy {
	return checks.Fixf("Then verify the record.").Run("%s", lookupCommand(recordType, name)).Repeatable()
}

// verifyHereRemedy is like verifyRemedy for a record that only the node's own resolvers may have.
func verifyHereRemedy(recordType, name string) checks.Remedy {
	return checks.Fixf("Then verify the record.").RunHere("%s", lookupCommand(recordType, name)).Repeatable()
}

func mxRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, add an MX record like this one. The host that it points to must have an A record.").
		Run("# %s. IN MX 10 mail.%[1]s.", domain).
		Then(verifyRemedy("MX", domain))
}

func spfRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, publish one SPF record that lists every server that sends mail for the domain. "+
		"Use this record if only the MX hosts send mail.").
		Run(`# %s. IN TXT "v=spf1 mx -all"`, domain).
		Then(verifyRemedy("TXT", domain))
}

func dmarcRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, publish one DMARC record. Start with this one, and change its policy to "+
		"quarantine when the reports show that all your mail passes SPF or DKIM.").
		Run(`# _dmarc.%s. IN TXT "v=DMARC1; p=none; rua=mailto:postmaster@%[1]s"`, domain).
		Then(verifyRemedy("TXT", "_dmarc."+domain))
}
