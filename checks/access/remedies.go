package access

// This file holds the fixes that both the logs and the test account can call for.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/maillog"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// saslauthdRemedy returns the fix for an MTA whose logins do not reach a mailstore.
func saslauthdRemedy(scope checks.Scope, mta string) checks.Remedy {
	const configPath = "/opt/zextras/conf/saslauthd.conf"

	return checks.Fixf("Check that saslauthd's zimbra_url leads to port 7073 of a mailstore, and look for errors in the mail log.").
		InspectOn(mta, "grep zimbra_url %s\ngrep -iE 'saslauthd|SASL|fatal' %s | tail", configPath, maillog.Path).
		Then(apply.InMainTemplate(programs.Saslauthd), apply.On(scope, mta).Load(apply.LoginServers).OnNode(mta))
}

// cleartextRefusal is the mailbox's reply to an IMAP login from a proxy that does not use TLS.
const cleartextRefusal = "cleartext logins disabled"

func allowCleartextRemedy(scope checks.Scope) checks.Remedy {
	commands := xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore), func(mailstore platform.Node) shell.Command {
		return fix.AsZextras("carbonio prov ms %s zimbraImapCleartextLoginEnabled TRUE", mailstore.Name)
	})
	return checks.Fixf("Let the mailstores accept IMAP logins from the proxy, which connects to them without TLS. If that connection "+
		"must be encrypted, set zimbraReverseProxySSLToUpstreamEnabled to TRUE and restart the proxy instead.").
		RunHere("%s", safecmd.Commented(commands...))
}
