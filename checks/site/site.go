// Package site runs the administrator's own checks: Nagios plugins, or scripts that exit with the same statuses.
//
// The configuration lists the commands under "site:" (entry.go). Each node runs those that apply to it and records
// the exit status and the first lines of output (observe.go). The judge turns the status into a verdict, and adds the
// title, reason and remedy from the configuration (judge.go). Whether a command may run depends on who controls the
// configuration (trust.go).
package site

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module holds the check that runs the administrator's own commands.
var Module = &checks.Module{
	Name:     "site",
	Checks:   []*checks.Check{commandCheck},
	Settings: []checks.AnySetting{siteCommandsSetting},
	Judge:    judge,
	Local:    true,
}

var siteCommandsSetting = &checks.Setting[[]Entry]{
	Key: "site",
	Doc: "Checks of your own: Nagios plugins, or scripts that exit as they do (0 pass, 1 warn, 2 fail, 3 " +
		"unknown). Each has a name, a command (a list, run without a shell), and the components (Ansible " +
		"groups) or nodes that it runs on; title, reason, remedy and user are optional. Nothing is run if group " +
		"or others may write to the configuration, the program, or their folders.",
	Sources: []platform.Source{platform.SourceMonitoringPluginsDocs},
	Check:   validateUniqueNames,
	Sample: `- name: relay
  command: [check_smtp, -H, relay.example.com]
  components: [mtaServers]
  user: nobody
  title: The relay answers
  reason: All outgoing mail goes through it.
  remedy: Call the network team.`,
}

// commandTimeout is long enough for a plugin to report its own timeout, which is usually 10 seconds.
const commandTimeout = 60 * time.Second

var commandProbe = &checks.Probe[commandParams, commandData]{
	Kind:    "run",
	Timeout: commandTimeout,
	Targets: commandTargets,
	Observe: observeCommandWithSudoTrust,
	Certain: func(outcome commandData) bool { return outcome.Status == 0 },
}

var commandCheck = &checks.Check{
	ID:    "site.command",
	Title: "Each of your own commands reports OK",
	Why: "A platform depends on things that only its administrators know of: a relay, another product, a local " +
		"rule. Each Nagios plugin or script under site: in the configuration is a target of this check. One " +
		"that names another user needs root.",
	Manual:  "/usr/lib/nagios/plugins/check_smtp -H relay.example.com; echo $?",
	Remedy:  checks.Fixf("Run the command by hand for its full output. It is under site: in the configuration."),
	Sources: []platform.Source{platform.SourceMonitoringPluginsDocs},
	Probes:  []checks.AnyProbe{commandProbe},
	Wants:   siteCommandsSetting,
}
