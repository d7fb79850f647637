package services

// This file helps a Patroni member whose data belongs to another cluster.

import (
	"path"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/lazyregexp"
)

const (
	ubuntuPatroniConfigPath = "/etc/patroni/config.yml"
	rhelPatroniConfigPath   = "/etc/patroni/patroni.yml"

	// patroniStartPeriod is how long Patroni may take from its start to compare its data with the cluster's.
	patroniStartPeriod = 10 * time.Second
)

// dataDirPattern matches the setting postgresql.data_dir. With Consul as its store, Patroni has no other of that name.
var dataDirPattern = lazyregexp.New(`(?m)^ +data_dir: +["']?(/[\w./-]{1,255})["']?(?: +#.*)?\s*$`)

// readPatroniDataDir returns the data directory in Patroni's configuration, or "" unless that names exactly one.
func readPatroniDataDir(host checks.Host) string {
	config, err := host.ReadFile(ubuntuPatroniConfigPath)
	if err != nil {
		config, _ = host.ReadFile(rhelPatroniConfigPath)
	}

	if settings := dataDirPattern.FindAllStringSubmatch(config, -1); len(settings) == 1 {
		return path.Clean(settings[0][1])
	}
	return ""
}

// foreignDataRemedy returns the commands that make Patroni copy the leader's data. They are a comment, because an empty
// node may have become the leader. They stop wherever PostgreSQL runs, and so on a leader and after the cure.
func foreignDataRemedy(dataDir string) checks.Remedy {
	config := shell.PerOS(shell.Commandf(ubuntuPatroniConfigPath), shell.Commandf(rhelPatroniConfigPath))
	listMembers := shell.Commandf("patronictl -c %s list", config)
	remedy := checks.Fixf("Confirm that another node is the leader and has Carbonio's databases, because an empty node may have taken over.").
		InspectHere("%s", listMembers)

	replace := func(dir string) shell.Command {
		return safecmd.Commented(
			shell.Commandf("%s | grep -w Leader", listMembers),
			shell.Commandf("! pgrep -x postgres"),
			shell.Commandf("systemctl stop %s", programs.Patroni.Unit),
			safecmd.MoveAside(dir),
			shell.Commandf("install -d -o postgres -g postgres -m 700 %s", dir),
			fix.StartUnit{Unit: programs.Patroni.Unit}.Command())
	}

	commands := replace(dataDir)
	if !path.IsAbs(dataDir) || !shell.IsPlain(dataDir) {
		remedy = remedy.Then(checks.Fixf("Check that Patroni uses the data directory that the commands below name.").
			InspectHere("grep data_dir %s", config))
		commands = shell.PerOS(replace("/var/lib/postgresql/16/main"), replace("/var/lib/pgsql/16/data"))
	}
	return remedy.Then(checks.Fixf("Only then move this node's data aside, and start Patroni, which copies the leader's data. "+
		"The disk needs room for both. The commands stop if there is no leader, or if PostgreSQL runs on this node.").
		RunHere("%s", commands))
}
