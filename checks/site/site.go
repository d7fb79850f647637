// Package site runs the commands that the configuration lists, which report as Nagios plugins do.
package site

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:     "site",
	Checks:   []*checks.Check{command},
	Settings: []checks.AnySetting{entries},
	Judge:    judge,
	Local:    true,
}

var entries = &checks.Setting[[]Entry]{
	Key: "site",
	Doc: "Checks of your own: Nagios plugins, or scripts that exit as they do (0 pass, 1 warn, 2 fail, 3 " +
		"unknown). Each has a name, a command (a list, run without a shell), and the components (Ansible " +
		"groups) or nodes that it runs on; title, reason, remedy and user are optional. Nothing is run if group " +
		"or others may write to the configuration, the program, or their folders.",
	Sources: []platform.Source{platform.Plugins},
	Check:   distinct,
	Sample: `- name: relay
  command: [check_smtp, -H, relay.example.com]
  components: [mtaServers]
  user: nobody
  title: The relay answers
  reason: All outgoing mail goes through it.
  remedy: Call the network team.`,
}

// timeLimit leaves a plugin the time to report a time-out of its own, usually after 10 seconds.
const timeLimit = 60 * time.Second

var runs = &checks.Probe[call, result]{
	Kind:    "run",
	Timeout: timeLimit,
	Targets: targets,
	Observe: observe,
	Certain: func(r result) bool { return r.Status == 0 },
}

var command = &checks.Check{
	ID:    "site.command",
	Title: "Each of your own commands reports OK",
	Why: "A platform depends on things that only its administrators know of: a relay, another product, a local " +
		"rule. Each Nagios plugin or script under site: in the configuration is a target of this check. One " +
		"that names another user needs root.",
	Manual:  "/usr/lib/nagios/plugins/check_smtp -H relay.example.com; echo $?",
	Remedy:  checks.Advise("run the command by hand for its full output: it is under site: in the configuration"),
	Sources: []platform.Source{platform.Plugins},
	Probes:  []checks.AnyProbe{runs},
	Wants:   entries,
}
