package dns

// This file has the remedies that several findings share. DNS records are advice, because no command on a node can
// change them.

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

// verifyRemedy returns the step that queries a record after it has been changed.
func verifyRemedy(format shell.Format, args ...any) checks.Remedy {
	return checks.Fixf("Then verify it.").Run(format, args...).Repeatable()
}

func mxRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, give the domain an MX record whose target has an A record, such as:\n"+
		"%s. IN MX 10 mail.%[1]s.", domain).
		Then(verifyRemedy("host -t MX %s", domain))
}

func spfRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, give the domain one SPF record that names every server that sends its mail. "+
		"If only its mail exchangers do, that is:\n"+`%s. IN TXT "v=spf1 mx -all"`, domain).
		Then(verifyRemedy("host -t TXT %s", domain))
}

func dmarcRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, give the domain one DMARC record. Start with this one, and change it to "+
		"p=quarantine once the reports show that all of your mail passes SPF or DKIM:\n"+
		`_dmarc.%s. IN TXT "v=DMARC1; p=none; rua=mailto:postmaster@%[1]s"`, domain).
		Then(verifyRemedy("host -t TXT _dmarc.%s", domain))
}
