package apply

// This file says how to change a setting in LDAP. Somebody who is told only its name edits the program's file instead, and
// the next regeneration brings the fault back. Where an attribute may be set is in attrs.xml of carbonio-mailbox.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
)

// HowToSet returns the sentence with the command for a server's attribute, whose value a person must choose.
func HowToSet(attribute string) checks.Remedy {
	return checks.Fixf(`To change the setting, run "carbonio prov ms $(zmhostname) %s VALUE" on that node, as the user zextras. `+
		`If the server has no value, it uses the global one, for which the command starts with "carbonio prov mcf".`, attribute)
}

// HowToSetGlobally is like [HowToSet] for an attribute that only the global configuration has.
func HowToSetGlobally(attribute string) checks.Remedy { return HowToSetWith("mcf", attribute) }

// HowToSetWith is like [HowToSet] for the object that a subcommand of prov modifies, such as "mc default".
func HowToSetWith(subcommand, attribute string) checks.Remedy {
	return checks.Fixf(`To change the setting, run "carbonio prov %s %s VALUE" as the user zextras.`, subcommand, attribute)
}

// PostfixSetting returns the step that gives an MTA's attribute a value, and makes Postfix use it.
func PostfixSetting(mta, attribute, value string) checks.Remedy {
	return PostfixChange(mta, fix.AsZextras("carbonio prov ms %s %s %s", mta, attribute, value))
}

// RemoveRestriction has the steps that remove one of Postfix's restrictions for good.
var RemoveRestriction = checks.Fixf("Do not edit main.cf. Most restrictions come from zimbraMtaRestriction, which these commands show "+
	"globally and for this server.").
	InspectHere("%s\n%s",
		fix.AsZextras("carbonio prov gcf zimbraMtaRestriction"),
		fix.AsZextras("carbonio prov gs $(zmhostname) zimbraMtaRestriction")).
	Then(checks.Fixf(`To remove one, run "carbonio prov mcf -zimbraMtaRestriction 'RULE'" as the user zextras. If only the server has it, `+
		`write "ms $(zmhostname)" in place of "mcf". If neither has it, look in the templates in /opt/zextras/conf/zmconfigd.`),
		Postfix)

// HowToActivate is the sentence with the command for an account's status.
var HowToActivate = checks.Fixf(`To activate an account, run "carbonio prov ma ACCOUNT zimbraAccountStatus active" as the user zextras.`)
