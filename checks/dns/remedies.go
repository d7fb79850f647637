package dns

// This file has the remedies that several findings share. DNS records are shown as shell comments, because no
// command on a node can change them.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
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
	return checks.Fixf("Then verify the DNS record.").Inspect("%s", lookupCommand(recordType, name))
}

// verifyHereRemedy is like verifyRemedy for a record that only the node's own resolvers may have.
func verifyHereRemedy(recordType, name string) checks.Remedy {
	return checks.Fixf("Then verify the DNS record.").InspectHere("%s", lookupCommand(recordType, name))
}

func addARecordRemedy(name, address string) checks.Remedy {
	return checks.Fixf("On the DNS server, add the following A record, and remove any other A records for this name.").
		Run("# %s. IN A %s", name, address).AsText()
}

// exampleMXRemedy returns the remedy for a missing MX record if the name of the mail exchanger is not known.
func exampleMXRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, add an MX record like this one. The host that it points to must have an A record.").
		Run("# %s. IN MX 10 mail.%[1]s.", domain).AsText().
		Then(verifyRemedy("MX", domain))
}

// mxRemedy returns the remedy for a domain whose MX records are missing or invalid.
func (v probingNode) mxRemedy(domain string) checks.Remedy {
	if v.wantedExchanger() == "" {
		return exampleMXRemedy(domain)
	}
	return v.withMXRecord(checks.Fixf("On the DNS server, give the domain the following MX record."), domain)
}

// wantedExchanger returns the host that belongs into the MX record, or "" if it is not known. The setting mail_gateway
// may name only the gateway's domain, so it does not yield a host.
func (v probingNode) wantedExchanger() string {
	if v.setup.stated.Gateway != "" {
		return ""
	}
	return v.setup.mailHostname()
}

// withMXRecord returns the advice, followed by the MX record that domain needs if that is known.
func (v probingNode) withMXRecord(advice checks.Remedy, domain string) checks.Remedy {
	if exchanger := v.wantedExchanger(); exchanger != "" {
		advice = advice.Run("# %s. IN MX 10 %s.", domain, exchanger).AsText()
		if v.hasNoRecord("A", exchanger) {
			advice = advice.Then(checks.Fixf("Publish it only after %s has got its A record.", exchanger))
		}
	}
	return advice.Then(verifyRemedy("MX", domain))
}

// confirmGuessRemedy returns the step that comes before any advice for a guessed mail domain.
// An installed node must keep its name, and the names of several nodes are not changed for a mail domain.
func (v probingNode) confirmGuessRemedy(domain string) checks.Remedy {
	const confirm = "Confirm the mail domain, because %s is only a guess from the hostname. If the guess is wrong, ignore the next steps and "

	switch {
	case v.topology.Inventory != nil:
		return checks.Fixf(confirm+"set default_domain in the inventory or use --domain.", domain)
	case v.isBeforeServerInstallation():
		return checks.Fixf(confirm+"give this machine a name in your domain, or use --domain.", domain)
	}
	return checks.Fixf(confirm+"use --domain.", domain)
}

// spfTermFor returns the SPF term that allows mail from address.
func spfTermFor(address string) string {
	if parseAddress(address).Is6() {
		return "ip6:" + address
	}
	return "ip4:" + address
}

func allowInSPFRemedy(domain, address string) checks.Remedy {
	return checks.Fixf("On the DNS server, insert the following term before the last term of the SPF record.").
		Run("# %s", spfTermFor(address)).AsText().
		Then(verifyRemedy("TXT", domain))
}

// spfRemedy returns the remedy for a missing or invalid SPF record. It allows the sender that is known.
func (v probingNode) spfRemedy(domain string) checks.Remedy {
	const publish = "On the DNS server, publish one SPF record that lists every server that sends mail for the domain. "

	if relay := v.relayHost(); relay != "" {
		return checks.Fixf(publish + "The operator of the relay host can tell you the term that allows it.").Then(verifyRemedy("TXT", domain))
	}
	if v.setup.server == nil || len(v.sendingAddresses()) == 0 {
		return exampleSPFRemedy(domain)
	}

	terms := xslices.Map(v.sendingAddresses(), func(address string) shell.Command { return shell.Commandf("%s", spfTermFor(address)) })
	return checks.Fixf(publish+"Use the following record if only this server and the MX hosts send mail.").
		Run(`# %s. IN TXT "v=spf1 mx %s -all"`, domain, shell.Join(" ", terms...)).AsText().
		Then(verifyRemedy("TXT", domain))
}

func exampleSPFRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, publish one SPF record that lists every server that sends mail for the domain. "+
		"Use the following record if only the MX hosts send mail.").
		Run(`# %s. IN TXT "v=spf1 mx -all"`, domain).AsText().
		Then(verifyRemedy("TXT", domain))
}

func dmarcRemedy(domain string) checks.Remedy {
	return checks.Fixf("On the DNS server, publish one DMARC record. Start with the following record, and change its policy to "+
		"quarantine when the reports show that all your mail passes SPF or DKIM.").
		Run(`# _dmarc.%s. IN TXT "v=DMARC1; p=none; rua=mailto:postmaster@%[1]s"`, domain).AsText().
		Then(verifyRemedy("TXT", "_dmarc."+domain))
}
