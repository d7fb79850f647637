package services

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
)

// missingPortsRemedy returns the fix for a running program that lacks a port, or nil unless its ports come from a generated
// file. It names no port, so that they all share one entry.
func missingPortsRemedy(node apply.Node, program *programs.Program) checks.Remedy {
	look := checks.Fixf("Read the warnings of the configuration's generator, because %s runs without some of its ports.", program.Name).
		InspectHere("%s | grep -iE 'warn|error|fail' | tail", generatorLogCommand(node.OS, program))

	switch program {
	case programs.Nginx:
		// nginx.conf.template in carbonio-proxy includes the servers only if there is a lookup handler.
		return look.Then(
			checks.Fixf(`If no lookup handler was found, run "carbonio prov ms MAILSTORE zimbraReverseProxyLookupTarget TRUE" as the user zextras. `+
				"The templates are in /opt/zextras/conf/nginx/templates."),
			node.Load(apply.LookupHandlers))
	case programs.Postfix:
		return look.Then(apply.InMainTemplate(program), node.Load(apply.PostfixPorts))
	}
	return nil
}

// generatorLogCommand returns the command that prints what the generator of a program's files has reported.
func generatorLogCommand(system checks.OS, program *programs.Program) shell.Command {
	switch {
	case !system.UsesZmcontrol():
		return shell.Commandf("journalctl -b -u %s", programs.Configd.Unit)
	case program == programs.Nginx:
		// This generator writes to configd's output, which configdctl.sh discards.
		return fix.AsZextras("/opt/zextras/libexec/zmproxyconfgen --dry-run 2>&1")
	}
	return shell.Commandf("grep configd %s", programs.MailLog)
}
