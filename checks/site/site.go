// Package site runs the administrator's own checks: Nagios plugins, or scripts that exit with the same statuses.
//
// The configuration lists the commands under "site:" (entry.go). Each node runs those that apply to it and records
// the exit status and the first lines of output (observe.go). The judge turns the status into a verdict, and adds the
// title, reason and remedy from the configuration (judge.go). Whether a command may run depends on who controls the
// configuration (trust.go).
package site

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/custom"
	"carbonio-check/platform"
)

// Module holds the check that runs the administrator's own commands.
var Module = &checks.Module{
	Name:             custom.Subject,
	Topic:            "a custom command",
	UserNamesTargets: true,
	HasUnstableText:  true,
	Checks:           []*checks.Check{commandCheck},
	Settings:         []checks.AnySetting{siteCommandsSetting},
	Judge:            judge,
	Local:            true,
}

var siteCommandsSetting = &checks.Setting[[]Entry]{
	Key: "site",
	Doc: "Custom checks to run. Each one is a Nagios plugin, or a script that uses the same exit statuses (0 pass, 1 warn, 2 fail, 3 " +
		"unknown). Each entry needs a name, a command (a list, run without a shell), and the components (Ansible " +
		"groups) or nodes to run on. The fields \"title\", \"reason\", \"remedy\", \"user\" and \"timeout\" (1m by default, " +
		"at most 10m) are optional. A command is not run if another user may write to the configuration file, the program or their directories.",
	Sources: []platform.Source{platform.SourceMonitoringPluginsDocs},
	Check:   validateUniqueNames,
	Sample: `- name: relay
  command: [check_smtp, -H, relay.example.com]
  components: [mtaServers]
  user: nobody
  timeout: 30s
  title: The relay answers
  reason: All outgoing mail goes through it.
  remedy: Call the network team.`,
}

var commandProbe = &checks.Probe[commandParams, commandData]{
	Kind:      "run",
	TimeoutOf: commandParams.timeLimit,
	Targets:   commandTargets,
	Observe:   observeCommandWithSudoTrust,
	Certain:   func(outcome commandData) bool { return outcome.Status == 0 },
}

var commandCheck = &checks.Check{
	ID:       custom.CheckID,
	Title:    "All custom checks report OK",
	Headline: checks.Headline{Problem: "a custom check does not pass", Repair: "the custom check passes again"},
	Why: "This custom check tests something that your platform depends on, such as a mail relay or " +
		"another product. Each Nagios plugin or script in the site section of the configuration is a separate " +
		"target. To run, skip, waive or explain only one, name it as site.NAME. Running a command as another user requires root.",
	Manual:  "/usr/lib/nagios/plugins/check_smtp -H relay.example.com; echo $?",
	Remedy:  checks.Fixf("Run the command manually to see its full output. The command is defined in the \"site\" section of the configuration."),
	Sources: []platform.Source{platform.SourceMonitoringPluginsDocs},
	Probes:  []checks.AnyProbe{commandProbe},
	Wants:   siteCommandsSetting,
}
