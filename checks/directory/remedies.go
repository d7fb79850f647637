package directory

import (
	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/localserver"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
)

var (
	// showLogCommand selects slapd's messages by their tag, because slapd has no unit where zmcontrol starts it.
	showLogCommand = shell.Commandf("journalctl -t slapd -n 50")
	// showSyncreplLogCommand shows why a replication link is down. The lines with the reason begin with
	// slap_client_connect or do_syncrep2. Those that begin with do_syncrepl give only an error number.
	// Errors of the database, such as a full disk, begin with mdb_.
	showSyncreplLogCommand = shell.Commandf("journalctl -t slapd | grep -E 'syncrep|slap_client|mdb_'")

	waitForReconnectRemedy = checks.Fixf("Check again in a minute, because the server reconnects automatically.")
	runCanaryRemedy        = checks.Fixf("Write a test entry on each master, and check that it reaches every server.").
				Run("carbonio-check directory --canary")
)

// rootPasswordHint ends the sentence before a command that logs in as cn=config.
const rootPasswordHint = ` When prompted, enter what "zmlocalconfig -s ldap_root_password" shows to the user zextras.`

// ldapClientCommand returns the start of a command that logs in to a server as cn=config, and prompts for the password.
// It has the full path, because Carbonio's LDAP clients are not on root's PATH. Only LDAP servers are sure to have
// them, so the command must be run on one. It runs as zextras, because Carbonio's TLS settings for these clients are in
// that user's .ldaprc (carbonio-core, core/conf/zextras.ldaprc). Without them, the client rejects a certificate from
// Carbonio's own CA, or one for the public name.
func ldapClientCommand(program shell.Format, node string) shell.Command {
	return fix.AsUser("zextras", "/opt/zextras/common/bin/%s -x -ZZ -H ldap://%s -D cn=config -W", shell.Commandf(program), node)
}

// socketClientCommand is like ldapClientCommand, for a command that runs on the server's own node. It uses the socket,
// so it needs no TLS settings, and runs as root.
func socketClientCommand(program shell.Format) shell.Command {
	return shell.Commandf("/opt/zextras/common/bin/%s %s -W", shell.Commandf(program), socketLoginOptions)
}

var socketLoginOptions = shell.Commandf("-x -H ldapi://%%2Frun%%2Fcarbonio%%2Frun%%2Fldapi -D cn=config")

// modifyConfigRemedy returns the remedy followed by the command that applies LDIF changes to a server's cn=config.
func modifyConfigRemedy(remedy checks.Remedy, node string, ldif shell.Command) checks.Remedy {
	return remedy.RunOn(node, "%s", modifyConfigCommand(ldif))
}

func modifyConfigCommand(ldif shell.Command) shell.Command {
	return shell.Commandf("%s <<'EOF'\n%s\nEOF", socketClientCommand("ldapmodify"), ldif)
}

// replaceAttributeLDIF returns the LDIF that sets an attribute of an entry.
func replaceAttributeLDIF(dn shell.Command, attribute string, value any) shell.Command {
	return shell.Commandf("dn: %s\nchangetype: modify\nreplace: %s\n%[2]s: %[3]v", dn, attribute, value)
}

// In Carbonio's cn=config, database 2 is the access log and database 3 holds the entries.
var (
	accessLogDatabaseDN = shell.Commandf("olcDatabase={2}mdb,cn=config")
	mainDatabaseDN      = shell.Commandf("olcDatabase={3}mdb,cn=config")
)

func showSyncreplLogRemedy(node string) checks.Remedy {
	return checks.Fixf("Read the replication log on %s.", node).InspectOn(remote.HostOf(node), "%s", showSyncreplLogCommand)
}

// diagnoseLinkRemedy returns the command that shows a server's replication log, and explains its usual errors.
// The reason why a server receives no changes appears only in that log.
func diagnoseLinkRemedy(node string) checks.Remedy {
	return showSyncreplLogRemedy(node).Then(
		checks.Fixf(`A log line with "slap_client_connect" indicates a wrong password (error 49), or a certificate or `+
			"network problem."),
		checks.Fixf(`If the log shows "Size limit exceeded", set olcSizeLimit to unlimited in %s on the other server.`, mainDatabaseDN),
		checks.Fixf(`If the log shows "mods check" or an undefined attribute, this server is missing part of the `+
			"other server's schema."),
	)
}

// slapdServiceCommand returns the command that applies action, which is "start", "stop", "restart" or "status", to
// an LDAP server.
//
// If the server's operating system is unknown, it is assumed to be the same as the probing node's.
func (d directoryState) slapdServiceCommand(server *serverState, action programs.Action) shell.Command {
	system := d.scope.Vantage(server.Name).OS
	if system.ID == "" {
		system = d.scope.Vantage(d.Vantage).OS
	}
	return programs.LDAP.Command(system, action)
}

// unresponsiveServerRemedy returns the remedy for a server that does not respond. The remedy includes a restart only if
// the server hangs. If the probe did not even reach the server's host, the server may be working for all other nodes.
func (d directoryState) unresponsiveServerRemedy(server *serverState) checks.Remedy {
	contact := server.LDAP.Contact
	if server.Descriptors.isExhausted() {
		return findConnectionHolderRemedy(server.Name)
	}
	if contact.State == peer.AcceptsButSilent {
		return checks.Fixf("Check whether slapd on %s has run out of disk space or file descriptors. Then restart slapd.", server.Name).
			RunOn(server.Name, "df -h /opt/zextras/data/ldap\n%s\n%s", showLogCommand, d.slapdServiceCommand(server, programs.Restart))
	}
	if contact.State == peer.Refused && d.localServers[server.Name].Runs() {
		return localserver.RefusalRemedy(programs.LDAP, d.scope.Vantage(server.Name), ldapPort)
	}
	if contact.State == peer.Refused {
		// The refusal may come from a firewall, but a start does not disturb a running server.
		return checks.Fixf("Start slapd on %s, unless it was stopped on purpose, and read its log.", server.Name).
			RunOn(server.Name, "%s\n%s", d.slapdServiceCommand(server, programs.Start), showLogCommand).
			Then(fault.RejectingFirewallAdvice(server.Name, d.Vantage, ldapPort))
	}

	showStatus := checks.Fixf("Check the status and the log of slapd on %s.", server.Name).
		InspectOn(server.Name, "%s\n%s", d.slapdServiceCommand(server, programs.Status), showLogCommand)
	if !contact.ReachedHost() && server.Address.IsValid() {
		return checks.Fixf("Test the route to %s, because the problem may be in the network.", server.Name).
			InspectHere("ip route get %s\nping -c 3 %[1]s", server.Address.WithZone("")).
			Then(showStatus)
	}
	return showStatus
}

const (
	mainDatabaseFile      = "/opt/zextras/data/ldap/mdb/db/data.mdb"
	accessLogDatabaseFile = "/opt/zextras/data/ldap/accesslog/db/data.mdb"
)

var (
	// newExportDirScript sets $dir to a new directory that only its owner can read. No export overwrites an earlier one.
	newExportDirScript = shell.Commandf("dir=$(mktemp -d /opt/zextras/data/ldap/export-XXXXXX)").
				ByHand(shell.Commandf("dir=/opt/zextras/data/ldap/export-$(date +%%s) && mkdir -m 700 $dir"))

	// exportEntriesScript must run as zextras. It lists the export, because zmslapcat succeeds if slapcat is missing.
	exportEntriesScript  = shell.Commandf("%s &&\n  /opt/zextras/libexec/zmslapcat $dir && ls -l $dir/ldap.bak", newExportDirScript)
	exportEntriesCommand = fix.AsZextras("%s", exportEntriesScript)
	exportConfigCommand  = fix.AsZextras("%s &&\n  /opt/zextras/libexec/zmslapcat -c $dir && ls -l $dir/ldap-config.bak", newExportDirScript)

	// repairProcedure names the section of the manual that makes all servers copies of one.
	repairProcedure    = shell.Sentencef(`"LDAP servers hold different data" in docs/troubleshooting.md`)
	chooseServerAdvice = checks.Fixf("Compare the exports, and decide which server's data to keep. Then follow %s.", repairProcedure)
)

// listDifferencesRemedy returns the commands that print the DN of each entry that differs between the reference server
// and one of the others. The report itself contains no DNs. The searches run one after the other, because each prompts
// for the password.
func listDifferencesRemedy(reference *serverState, others []*serverState) checks.Remedy {
	search := func(server *serverState) shell.Command {
		return shell.Commandf("%s -LLL -o ldif-wrap=no -b '' entryCSN", ldapClientCommand("ldapsearch", server.Name))
	}

	var remedy checks.Remedy
	for _, other := range others {
		remedy = remedy.Then(checks.Fixf(`List the entries that differ. These commands change nothing. In the output, `+
			`"<" marks an entry on %s, and ">" marks an entry on %s.`+rootPasswordHint, reference.Name, other.Name).
			RunOn(reference.Name, `a=$(%s) &&
b=$(%s) &&
diff <(echo "$a" | paste - - - | sort) <(echo "$b" | paste - - - | sort) | sed -n '/^[<>]/p'`,
				search(reference), search(other)))
	}
	return remedy
}

// exportEntriesRemedy returns the commands that export each server's LDAP entries. The export must precede all other
// repair steps, because a repair can delete entries. When a server resynchronizes with another server, it deletes every
// entry that the other server lacks.
func exportEntriesRemedy(servers []*serverState) checks.Remedy {
	remedy := checks.Fixf("Export the LDAP entries before any repair. The export changes nothing, but its files contain passwords.")
	return cluster.RunOnMembers(remedy, servers, exportEntriesCommand)
}

// differingEntriesRemedy returns the remedy for servers whose entries differ. A person decides which is right, because an
// entry that only one of them has may have been lost on the others, or deleted on purpose. copyFullest may be nil.
func differingEntriesRemedy(servers []*serverState, listDifferences, copyFullest checks.Remedy) checks.Remedy {
	return exportEntriesRemedy(servers).Then(listDifferences, copyFullest.Or(chooseServerAdvice))
}

// startEmptyCommand returns the commands that put a server's databases aside, and start it without entries. The access
// log goes too, because the other masters would replay its changes.
func (d directoryState) startEmptyCommand(server *serverState) shell.Command {
	return shell.Join(" &&\n",
		d.slapdServiceCommand(server, programs.Stop),
		// A replica has no such file, and a plain mv would then end the chain while slapd is stopped.
		safecmd.MoveAside(accessLogDatabaseFile).ByHand(shell.Commandf(`find /opt/zextras/data/ldap/ -path %s -exec mv --backup=numbered {} %s \;`,
			accessLogDatabaseFile, safecmd.BackupPath("{}"))),
		safecmd.MoveAside(mainDatabaseFile),
		d.slapdServiceCommand(server, programs.Start))
}

// asRestart marks a remedy whose last step restarts a running server, unless there is only one.
func (d directoryState) asRestart(remedy checks.Remedy) checks.Remedy {
	if len(d.Members) < 2 {
		return remedy
	}
	return apply.AsRestartIn(checkid.Directory, remedy)
}
