// Package apply has the steps that follow a change, and make it take effect.
//
// configd copies changed settings from LDAP by itself, but only after up to five minutes, and it does not notice a file
// that was edited. Restarting Postfix's unit regenerates nothing. The sources are configd.cf and mtainit.sh in
// carbonio-core-utils, and the units in carbonio-thirds.
package apply

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
)

// Regenerate returns the commands that back up the programs' files, and write them again from LDAP. They reload nothing.
func Regenerate(list ...*programs.Program) shell.Command {
	var commands []shell.Command
	for _, program := range list {
		for _, path := range program.Generated {
			commands = append(commands, backUp(path))
		}
	}
	return safecmd.Chain(append(commands, programs.RewriteCommand(list...))...)
}

func backUp(path string) shell.Command {
	dir, isDir := strings.CutSuffix(path, "/")
	switch {
	case !isDir:
		return safecmd.Backup(path)
	case strings.HasPrefix(dir, "/opt/zextras/conf/"):
		// That user could put a link in the place of the copy.
		return fix.AsZextras("%s", safecmd.BackupDirectory(dir))
	}
	return safecmd.BackupDirectory(dir)
}

// These commands make a running program use the settings that LDAP and localconfig.xml have now.
var (
	PostfixCommand = safecmd.Chain(Regenerate(programs.Postfix), programs.Postfix.Reload)
	NginxCommand   = safecmd.Chain(Regenerate(programs.Nginx), programs.Nginx.Reload)

	// PostfixTablesCommand is for the tables with LDAP's address and password, which configd does not write.
	PostfixTablesCommand = safecmd.Chain(
		shell.Commandf("mkdir -p %s", tablesBackupDir),
		shell.Commandf("cp -a --backup=numbered /opt/zextras/conf/ldap-*.cf %s", tablesBackupDir),
		fix.AsZextras("/opt/zextras/libexec/zmmtainit"),
		programs.Postfix.Reload)

	tablesBackupDir = safecmd.BackupPath("/root/ldap-tables")
)

// OverwritesEdits ends the sentence before each regeneration.
const OverwritesEdits = " This overwrites manual edits, so a backup comes first."

// These steps follow a change that a person has made. They are for the probing node; see [checks.Remedy.OnNode].
var (
	Postfix = checks.Fixf("Then regenerate Postfix's settings from LDAP, and reload it."+OverwritesEdits).RunHere("%s", PostfixCommand)
	Nginx   = checks.Fixf("Then regenerate nginx's settings from LDAP, and reload it."+OverwritesEdits).RunHere("%s", NginxCommand)

	// PostfixReload is for a table or a parameter that LDAP does not hold.
	PostfixReload = checks.Fixf("Then reload Postfix.").RunHere("%s", programs.Postfix.Reload)

	// PendingSetups gives newly installed or upgraded services their access to Consul.
	PendingSetups = checks.Fixf("Run the pending setup scripts. The command prompts for the cluster credential password.").
			RunHere("pending-setups -a")
)

// PostfixChange returns the step that changes a setting in LDAP, and makes Postfix on the MTA use it.
func PostfixChange(mta string, change shell.Command) checks.Remedy {
	return checks.Fixf("The commands also regenerate Postfix's settings from LDAP, and reload it."+OverwritesEdits).
		RunOn(mta, "%s", safecmd.Chain(change, PostfixCommand))
}

// PostfixHostsFile returns the step that makes an MTA look up the mailstores in /etc/hosts.
func PostfixHostsFile(mta string) checks.Remedy {
	return PostfixSetting(mta, "zimbraMtaLmtpHostLookup", "native")
}

// MailboxRestart returns the step that follows a change which the mailbox reads only at its start.
func MailboxRestart(system checks.OS) checks.Remedy {
	return checks.Fixf("If you have changed that setting, restart the mailbox, which disconnects its users.").
		RunHere("%s", safecmd.Commented(programs.Mailbox.ReloadCommand(system)))
}

// AsRestartIn returns the remedy with its last step marked as a restart in a cluster; see [checks.Step.Restarts].
func AsRestartIn(service string, remedy checks.Remedy) checks.Remedy {
	marked := slices.Clone(remedy)
	marked[len(marked)-1].Restarts = service
	return marked
}
