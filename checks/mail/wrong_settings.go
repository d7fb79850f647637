package mail

// This file holds the fixes that name a setting. Failures are detected without their wordings.
// The attribute of each Postfix parameter is that in configd.cf of carbonio-core-utils.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/traffic/postfixlog"
)

func showParameters(names ...string) shell.Command {
	return fix.AsZextras("%s %s", carbonio.PostconfPath, names)
}

var (
	// configd does not write defer_transports. Root runs postconf, because in some releases only root can write to the
	// directory of main.cf (Carbonio issue CO-4621).
	pausedTransportRemedy = checks.Fixf("Empty defer_transports, unless the delivery is still paused on purpose.").
				RunHere("%s", safecmd.Chain(
			safecmd.Backup("/opt/zextras/common/conf/main.cf"),
			shell.Commandf("%s -e defer_transports=", carbonio.PostconfPath),
			programs.Postfix.Reload,
			shell.Commandf("%s defer_transports", carbonio.PostconfPath)))

	accountStatusRemedy = checks.Fixf("Find out why the accounts are in maintenance (zimbraAccountStatus). Activate them when that reason has ended.").
				InspectHere("%s", fix.AsZextras("carbonio prov sa zimbraAccountStatus=maintenance")).
				Then(apply.HowToActivate)

	ownNetworkSettingsRemedy = checks.Fixf("Correct the Postfix settings that make its lookups or connections differ from those of other programs.").
					InspectHere("%s", showParameters("inet_protocols", "smtp_bind_address", "smtp_host_lookup", "smtp_tcp_port")).
					Then(apply.PostfixReload, checks.Fixf("To change inet_protocols, set zimbraIPMode, and restart Carbonio, because most of its programs read that."))
)

func ownRelayRemedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("Empty zimbraMtaRelayHost, or set it to another server. The relay host is this MTA itself.").
		InspectHere("%s", showParameters("relayhost")).
		Then(changeRelayHostRemedy(mta))
}

// implicitTLSRemedy returns the fix for a relay host that waits for TLS, while Postfix waits for its greeting. configd has no
// attribute for wrapper mode.
func implicitTLSRemedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("Use port 587 in zimbraMtaRelayHost. Port 465 works only in wrapper mode (smtp_tls_wrappermode = yes and " +
		"smtp_tls_security_level = encrypt). Set that only for the relay host's transport in master.cf.in, because in main.cf " +
		"it also applies to the mail filters.").
		Then(mta.Edit(apply.RelayHost))
}

// forgottenDomainRemedy returns the fix for a domain that Postfix's tables do not find. The domain is empty if there are several.
func forgottenDomainRemedy(domain string) checks.Remedy {
	domain = cmp.Or(domain, "DOMAIN")
	return checks.Fixf("Set the domain's zimbraMailStatus to enabled, unless you have given the domain up. Postfix finds it only "+
		"with that status, with the zimbraDomainType local or alias, and through the LDAP tables in these parameters.").
		InspectHere("%s\n%s",
			fix.AsZextras("carbonio prov -l gd %s zimbraMailStatus zimbraDomainType", domain),
			showParameters("virtual_mailbox_domains", "virtual_alias_domains")).
		Then(apply.HowToSetWith("md "+domain, "zimbraMailStatus"))
}

func changeRelayHostRemedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("With an empty zimbraMtaRelayHost, the MTA delivers mail itself.").Then(mta.Edit(apply.RelayHost))
}

// quotaRemedy returns the fix for many full mailboxes. Advanced keeps its quotas elsewhere from 26.6 on (changelog of 26.6,
// "Unified Quota").
func quotaRemedy(edition checks.Edition) checks.Remedy {
	if edition != checks.EditionCommunity {
		return checks.Fixf("Check the quotas of the class of service and of the domain in the Admin Panel.")
	}
	return checks.Fixf("Check zimbraMailQuota of the class of service, which is in bytes, and the quota of the domain.").
		InspectHere("%s", fix.AsZextras("carbonio prov gc default zimbraMailQuota")).
		Then(apply.HowToSetWith("mc default", "zimbraMailQuota"))
}

// requiresTLS reports whether Postfix itself has given up, because its settings demand TLS or a trusted certificate.
func requiresTLS(reason string) bool {
	return strings.HasPrefix(reason, "TLS is required, but") || strings.HasPrefix(reason, "Server certificate not ")
}

func tlsRemedy(role hopRole, mta apply.Node) checks.Remedy {
	switch role {
	case roleMailstore:
		return checks.Fixf("Set zimbraMtaLmtpTlsSecurityLevel to may. Its value demands TLS that the mailstore does not offer.").
			Then(mta.Set(apply.LMTPTLSLevel, "may"))
	case roleRelay:
		return checks.Fixf("Use a port of the relay host with TLS and a trusted certificate, or correct zimbraMtaSmtpTlsSecurityLevel.").
			InspectHere("%s", showParameters("relayhost", "smtp_tls_security_level", "smtp_tls_policy_maps")).
			Then(mta.Edit(apply.SMTPTLSLevel))
	case roleOutside:
		return checks.Fixf("Demand TLS only from servers that offer it. Correct smtp_tls_policy_maps, or set zimbraMtaSmtpTlsSecurityLevel to may.").
			InspectHere("%s", showParameters("smtp_tls_policy_maps", "smtp_tls_security_level")).
			Then(mta.Edit(apply.SMTPTLSLevel))
	case rolePostfix, roleFilter, roleInternal, roleMailstoreRoute:
	}

	// The change is left to a person, because it would also let mail and a relay's password leave without TLS.
	return checks.Fixf("Set zimbraMtaSmtpTlsSecurityLevel (smtp_tls_security_level) to \"may\", because the setting applies to every server "+
		"and filter. In smtp_tls_policy_maps, require TLS only for servers that offer it, such as a relay host.").
		InspectHere("%s", showParameters("smtp_tls_security_level", "smtp_tls_policy_maps")).
		Then(mta.Edit(apply.SMTPTLSLevel))
}

// openDKIMRemedy returns the fix for an OpenDKIM that runs, and fails the messages. It keeps the LDAP password that it has read
// at its start.
func openDKIMRemedy(system checks.OS, outlook string) checks.Remedy {
	return programs.OpenDKIM.RestartRemedy(system).
		Then(checks.Fixf("If it still fails, correct the error that it logs. %s", outlook).
			InspectHere("grep -F ' opendkim[' %s | tail", programs.MailLog))
}

// unknownMailstoreRemedy returns the fix for mail that goes to a mailstore which is not among the known nodes.
func unknownMailstoreRemedy(name, outlook string) checks.Remedy {
	return checks.Fixf("Correct zimbraMailHost and zimbraMailTransport of the accounts that name %s, which is no known node of "+
		"this platform. Only if it is one of your mailstores, make it resolve and respond instead. %s", name, outlook).
		InspectHere("%s", fix.AsZextras("carbonio prov sa %s", "(zimbraMailTransport=*:"+name+":*)")).
		Then(checks.Fixf(`To correct an account, run "carbonio prov ma ACCOUNT zimbraMailTransport lmtp:MAILSTORE:7025" as the user zextras. ` +
			`If zimbraMailHost is wrong too, set that instead, which also changes the transport.`))
}

// A restriction is a rule of Postfix, with the words of its refusal and its name in a fix.
type restriction struct{ words, name string }

// restrictions is sorted from the most specific words to the least.
var restrictions = []restriction{
	{"cannot find your reverse hostname", "the rule reject_unknown_reverse_client_hostname"},
	{"cannot find your hostname", "the rule reject_unknown_client_hostname"},
	{"Helo command rejected: Host not found", "the rule reject_unknown_helo_hostname"},
	{"Sender address rejected: Domain not found", "the rule reject_unknown_sender_domain"},
	{"Helo command rejected: need fully", "the rule reject_non_fqdn_helo_hostname"},
	{"Helo command rejected", "the rule about HELO names, such as one in smtpd_helo_restrictions"},
	{"Sender address rejected", "the rule about senders, such as one in smtpd_sender_restrictions"},
	{"Recipient address rejected", "the rule in smtpd_recipient_restrictions or smtpd_relay_restrictions, or its policy service"},
	{"Relay access denied", "smtpd_relay_restrictions, which needs permit_sasl_authenticated"},
}

// restrictionRemedy returns the fix for the rule that has given a reply.
func restrictionRemedy(mta apply.Node, reply string) checks.Remedy {
	showRules := shell.Commandf("%s | grep -E '_(restrictions|milters) ='", fix.AsZextras("%s -n", carbonio.PostconfPath))
	known := slices.IndexFunc(restrictions, func(rule restriction) bool { return strings.Contains(reply, rule.words) })

	switch {
	case known >= 0 && delivery.IsByDNSRule(reply):
		return checks.Fixf("Check this node's DNS resolver. If it works, remove %s.", restrictions[known].name).
			InspectHere("%s", showRules).
			Then(mta.RemoveRestriction())
	case strings.Contains(reply, "Client host rejected"):
		return checks.Fixf("Correct the rule about clients in zimbraMtaSmtpdClientRestrictions (smtpd_client_restrictions). "+
			"If that has none, look in zimbraMtaRestriction.").
			InspectHere("%s", showRules).
			Then(mta.Edit(apply.ClientRules))
	case strings.Contains(reply, "Sender address rejected: not owned by"):
		// The sources are smtpd_sender_login_maps.cf and smtpd_sender_restrictions.cf in carbonio-core.
		return checks.Fixf("Make sure that zimbraMtaSmtpdSenderLoginMaps has the table proxy:ldap:/opt/zextras/conf/ldap-slm.cf, "+
			"which lists who owns each address. The rule that needs it is in zimbraMtaSmtpdSenderRestrictions.").
			InspectHere("%s", showParameters("smtpd_sender_login_maps", "smtpd_sender_restrictions")).
			Then(mta.Edit(apply.SenderOwners))
	case known < 0:
		return checks.Fixf("Correct the rule, the policy service or the milter that gives the quoted error.").InspectHere("%s", showRules)
	}
	return checks.Fixf("Correct or remove %s.", restrictions[known].name).InspectHere("%s", showRules).Then(mta.RemoveRestriction())
}

// refusalRemedy returns the fix for mail that Postfix turns away.
func (s failureStreak) refusalRemedy(scope checks.Scope, mta, logPath string) checks.Remedy {
	const showRefusals = "grep -E 'postfix/.*(warning|fatal|reject):' %s | tail"
	log := logArgument(logPath)
	node := apply.On(scope, mta)
	reload := apply.PostfixReload.OnNode(mta)
	showLog := checks.Fixf("Fix the error that Postfix logs just before each refusal.").InspectOn(mta, showRefusals, log).Then(reload)
	reason := s.Typical()

	_, isIndexed := indexFileOf(s.FailedTable)
	switch {
	case isIndexed:
		return checks.Fixf("Build the table from its source file and reload Postfix, or remove it from %s.", cmp.Or(s.TableParameter, "the Postfix restrictions")).
			RunOn(mta, "%s", safecmd.Chain(fix.AsZextras("%s %s", postmapPath, s.FailedTable), programs.Postfix.Reload)).
			Then(checks.Fixf("If Postfix still refuses mail, fix the error that it logs.").InspectOn(mta, showRefusals, log)).
			Or(showLog)
	case s.TableParameter != "" && !strings.HasPrefix(s.FailedTable, "ldap:"):
		return checks.Fixf("Repair the table %s or start its server, or remove it from %s.", s.FailedTable, s.TableParameter).
			InspectOn(mta, showRefusals, log).
			Then(reload)
	case delivery.IsMilterFailure(reason):
		return checks.Fixf("Start the milter, or correct the error that it logs. If you no longer use it, remove it from zimbraMtaSmtpdMilters.").
			InspectOn(mta, "%s\ngrep -i milter %s | tail", showParameters("smtpd_milters"), log).
			Then(node.Edit(apply.Milters).OnNode(mta))
	case delivery.IsTooBig(reason):
		return checks.Fixf("Raise zimbraMtaMaxMessageSize (message_size_limit), which is below 1 MB. Its unit is bytes, and its default is 10240000.").
			InspectOn(mta, "%s", showParameters("message_size_limit")).
			Then(node.Edit(apply.MaxMessageSize).OnNode(mta))
	case delivery.IsBlocklistError(reason):
		return checks.Fixf("Remove this blocklist from zimbraMtaRestriction, or use a resolver that the list serves. It returns an error for every client.").
			InspectOn(mta, "%s | grep -E 'reject_r(hs)?bl'", fix.AsZextras("%s -n", carbonio.PostconfPath)).
			Then(node.RemoveRestriction().OnNode(mta))
	case delivery.IsByContentRule(reason):
		return contentRuleRemedy(node).OnNode(mta)
	case reason == postfixlog.DeniedByPostscreen:
		return checks.Fixf("Remove the entry that covers ordinary senders from the table in postscreen_access_list.").
			InspectOn(mta, "%s", showParameters("postscreen_access_list")).
			Then(reload)
	case strings.HasPrefix(reason, postfixlog.UnloggedFailure):
		return checks.Fixf("Check Postfix's certificate, and that zimbraMtaTlsSecurityLevel (smtpd_tls_security_level) is may. "+
			"Postfix logs no refusal if it demands TLS, or if a session breaks off.").
			InspectOn(mta, "%s\n"+showRefusals, showParameters("smtpd_tls_security_level"), log).
			Then(node.Edit(apply.ServerTLSLevel).OnNode(mta))
	case delivery.IsLocalError(reason), s.FailedTable != "":
		return showLog
	}
	return restrictionRemedy(node, reason).OnNode(mta)
}

func contentRuleRemedy(mta apply.Node) checks.Remedy {
	return checks.Fixf("Correct the rule in header_checks (zimbraMtaHeaderChecks) or body_checks that matches ordinary mail. "+
		"If its file has a template that ends in .in, correct that.").
		InspectHere("%s", showParameters("header_checks", "body_checks")).
		Then(mta.Load(apply.PostfixParameters("header_checks", "body_checks")...))
}

// stoppedMailRemedy returns the fix for mail that a filter or a rule discards, rejects or holds.
func (s failureStreak) stoppedMailRemedy(mta apply.Node) checks.Remedy {
	reason := s.Typical()

	var change checks.Remedy
	advice := checks.Fixf("Correct the rule of the filter that stops ordinary mail.")
	switch {
	case delivery.IsByContentRule(reason):
		return contentRuleRemedy(mta)
	case s.Hop.Port == 0:
		return checks.Fixf("Correct the access table, transport or milter that stops ordinary mail.").
			InspectHere("grep -E 'postfix/discard|(discard|hold): ' %s | tail", programs.MailLog).
			Then(apply.PostfixReload)
	case strings.Contains(reason, " - INFECTED"):
		advice = checks.Fixf("If these messages have no virus, update ClamAV's signatures, or remove or ignore the one in the reply.")
	case strings.Contains(reason, " - BANNED"):
		advice = checks.Fixf("Correct the list of banned attachments (zimbraMtaBlockedExtension), if it matches ordinary mail.")
		change = checks.Fixf(`To allow one, run "carbonio prov mcf -zimbraMtaBlockedExtension EXTENSION" as the user zextras.`).
			Then(mta.Load(apply.BlockedExtension))
	case delivery.IsSpamVerdict(reason):
		advice = checks.Fixf("If these messages are no spam, correct zimbraSpamKillPercent, or the SpamAssassin rule that scores them.")
		change = mta.Edit(apply.SpamKillPercent)
	case strings.Contains(reason, "Rejected by next-hop MTA"):
		advice = checks.Fixf("Correct the Postfix rule or the milter that refuses the mail when the filter hands it back.")
	}
	return advice.InspectHere("grep -E ' amavis\\[.* Blocked ' %s | tail", programs.MailLog).
		Then(change, checks.Fixf("Postfix does not retry such mail, but it may be in the quarantine."))
}
