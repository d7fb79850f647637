package mail

import (
	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/fix"
)

const mailboxLogPath = "/opt/zextras/log/mailbox.log"

// stalledHopRemedy returns the steps that show why one of the platform's own hops defers mail.
// Postfix's line in the log only repeats the reason, so they lead to the hop's own log or to its settings.
func (q queueJudge) stalledHopRemedy(group deferralGroup) checks.Remedy {
	hop := group.Hop
	if group.Step == stepLookup {
		return checks.Fixf("Make sure that the name %s resolves in DNS. Postfix then retries automatically.", hop.Name).
			RunHere("host %s", hop.Name)
	}

	switch q.roleOf(group) {
	case roleMailstore:
		remedy := checks.Fixf("Fix the error shown in the mailbox log on %s. Postfix then retries automatically.", hop.Name)
		if node := findNode(q.scope, hop).Name; node != "" {
			return remedy.RunOn(node, "grep -E -A 2 ' (WARN|ERROR|FATAL) ' %s | tail -n 30", mailboxLogPath)
		}
		return remedy
	case roleFilter:
		return checks.Fixf("Fix the error that the filter has logged. Postfix then retries automatically. "+
			"This command shows the log entries of Carbonio's mail filters.").
			RunHere("grep -E ' (amavis|clamd|opendkim)\\[' %s | tail -n 30", mailLogPath)
	case roleRelay:
		return checks.Fixf("Compare the relay host's name, port and credentials with the values that its operator gave you. "+
			"If they match, report the error to the operator. Postfix retries automatically.").
			RunHere("%s", fix.AsZextras(carbonio.PostconfPath+" relayhost smtp_sasl_auth_enable smtp_sasl_password_maps"))
	case rolePostfix, roleMailstoreRoute:
		return checks.Fixf("Make sure that defer_transports is empty, and fix the transport or table that Postfix warns about. "+
			"Postfix then retries automatically.").
			RunHere("%s\ngrep -E 'postfix/.*: (warning|error|fatal):' %s | tail",
				fix.AsZextras(carbonio.PostconfPath+" defer_transports virtual_transport transport_maps content_filter"), mailLogPath)
	case roleInternal, roleOutside:
	}
	return checks.Fixf("Fix the error shown in the log of the server %s. Postfix then retries automatically.", hop.endpoint())
}
