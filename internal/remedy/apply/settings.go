package apply

// This file says how to change a setting in LDAP. Somebody who is told only its name edits the program's file instead, and
// the next regeneration brings the fault back.

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
)

// Edit returns the steps for an attribute whose value a person must choose. They are for the probing node.
func (n Node) Edit(setting Setting) checks.Remedy { return HowToSet(setting).Then(n.Load(setting)) }

// Set returns the steps that give the node's attribute a value, after the preparations, and load it.
func (n Node) Set(setting Setting, value string, preparations ...shell.Command) checks.Remedy {
	plan := n.Plan(setting)
	change := fix.AsZextras("carbonio prov ms %s %s %s", n.Node, setting.name, value)

	sentence := shell.Sentencef("The commands also make %s load the new value.", plan.nameReaders())
	return plan.Remedy(sentence, append(preparations, change)...).OnNode(n.Node)
}

// HowToSet returns the sentence with the command for an attribute.
func HowToSet(setting Setting) checks.Remedy {
	if setting.isGlobal {
		return HowToSetWith("mcf", setting.name)
	}
	return checks.Fixf(`To change the setting, run "carbonio prov ms $(zmhostname) %s VALUE" on that node, as the user zextras. `+
		`If the server has no value, it uses the global one, for which the command starts with "carbonio prov mcf".`, setting.name)
}

// HowToSetWith is like [HowToSet] for the object that a subcommand of prov modifies, such as "mc default". It serves the
// attributes that the mailbox reads again by itself.
func HowToSetWith(subcommand, attribute string) checks.Remedy {
	return checks.Fixf(`To change the setting, run "carbonio prov %s %s VALUE" as the user zextras.`, subcommand, attribute)
}

// RemoveRestriction returns the steps that remove one of Postfix's restrictions for good.
func (n Node) RemoveRestriction() checks.Remedy {
	return checks.Fixf("Do not edit main.cf. Most restrictions come from zimbraMtaRestriction, which these commands show "+
		"globally and for this server.").
		InspectHere("%s\n%s",
			fix.AsZextras("carbonio prov gcf zimbraMtaRestriction"),
			fix.AsZextras("carbonio prov gs $(zmhostname) zimbraMtaRestriction")).
		Then(checks.Fixf(`To remove one, run "carbonio prov mcf -zimbraMtaRestriction 'RULE'" as the user zextras. If only the server has it, `+
			`write "ms $(zmhostname)" in place of "mcf". If neither has it, look in %s, and in the templates in /opt/zextras/conf/zmconfigd.`,
			ClientRules.name),
			n.Load(Restrictions))
}

// HowToActivate is the sentence with the command for an account's status.
var HowToActivate = checks.Fixf(`To activate an account, run "carbonio prov ma ACCOUNT zimbraAccountStatus active" as the user zextras.`)
