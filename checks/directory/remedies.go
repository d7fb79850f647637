package directory

import (
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
)

const (
	// showSyncreplLogCommand shows why a replication link is down. The lines with the reason begin with
	// slap_client_connect or do_syncrep2. Those that begin with do_syncrepl give only an error number.
	showSyncreplLogCommand = "journalctl -u carbonio-openldap | grep -E 'syncrep|slap_client'"

	runCanaryCommand = "carbonio-check directory --canary   # writes on each master and checks that it arrives everywhere"
)

var waitForReconnectRemedy = checks.Advise("check again in a minute: the server connects by itself")

func showSyncreplLogRemedy(node string) checks.Remedy {
	return checks.RunOn(node, showSyncreplLogCommand).Repeatable()
}

// diagnoseLinkRemedy returns the command that shows a server's replication log, and explains its usual errors.
// The reason why a server receives no changes appears only in that log.
func diagnoseLinkRemedy(node string) checks.Remedy {
	return showSyncreplLogRemedy(node).Then(checks.Advise(`slap_client_connect: wrong password (49), certificate, or network
Size limit exceeded: the other server needs olcSizeLimit: unlimited in olcDatabase={3}mdb,cn=config
mods check, or an undefined attribute: the schema of the other server has more`))
}

// slapdServiceCommand returns the command that applies action, which is "start", "stop" or "restart", to an LDAP server.
//
// Before Ubuntu 24.04 and RHEL 9, zmcontrol runs slapd. systemctl would not stop that process, and must not start a
// second one. If the server's operating system is unknown, it is assumed to be the same as the probing node's.
func (d directoryState) slapdServiceCommand(server *serverState, action string) string {
	system := d.scope.Vantage(server.Name).OS
	if system.ID == "" {
		system = d.scope.Vantage(d.Vantage).OS
	}

	if system.UsesZmcontrol() {
		return "su - zextras -c 'ldap " + action + "'"
	}
	return "systemctl " + action + " carbonio-openldap"
}

// unresponsiveServerRemedy returns the remedy for a server that does not respond. The remedy includes a restart only if
// the server hangs. If the probe did not even reach the server's host, the server may be working for all other nodes.
func (d directoryState) unresponsiveServerRemedy(server *serverState) checks.Remedy {
	contact := server.LDAP.Contact
	if contact.State == peer.AcceptsButSilent {
		return checks.RunOn(server.Name,
			d.slapdServiceCommand(server, "restart")+"   # it hangs: no disk space, or no threads left")
	}

	showStatus := reachableCheck.Remedy.OnNode(server.Name).Repeatable()
	if !contact.ReachedHost() && server.Address.IsValid() {
		testNetwork := fmt.Sprintf("ip route get %s; ping -c 3 %[1]s   # the network may be at fault, not the server",
			server.Address.WithZone(""))
		return checks.RunHere(testNetwork).Repeatable().Then(showStatus)
	}
	return showStatus
}

const (
	// ldifMergeDir is the directory on each server in which the remedies export and merge the LDAP entries.
	ldifMergeDir    = "/opt/zextras/data/ldap/merge"
	mainDatabaseDir = "/opt/zextras/data/ldap/mdb/db"

	// exportEntriesAgainCommand exports the entries again, to include the changes made since the first export.
	exportEntriesAgainCommand = "su - zextras -c '/opt/zextras/libexec/zmslapcat " + ldifMergeDir + "/now'"

	// mergeExportsCommand merges several LDIF exports, and prints each LDAP entry once. Of several copies of an entry,
	// it prints the one that was changed last. It prints a glue entry (OpenLDAP's stand-in for a missing parent) only
	// if there is no other copy. It keeps the order of the exports, because slapadd requires that parents precede their
	// children.
	mergeExportsCommand = `perl -00 -ne 's/\n //g; ($dn) = /(.*)/; $csn = /^objectClass: glue$/m ? "" : /^entryCSN: (.*)/m && $1;
  unless ($entry{$dn}) { push @order, $dn; warn "adding $dn\n" if $ARGV ne "now/ldap.bak" }
  $entry{$dn} = [$csn, $_] if not $entry{$dn} or $csn gt $entry{$dn}[0];
  END { print $entry{$_}[1] for @order }'`
)

// exportEntriesRemedy returns the commands that export each server's LDAP entries. The export must precede all other
// repair steps, because a repair can delete entries. When a server resynchronizes with another server, it deletes every
// entry that the other server lacks.
func exportEntriesRemedy(servers []*serverState) checks.Remedy {
	return cluster.RunOnEach(servers,
		"install -d -o zextras -g zextras -m 700 "+ldifMergeDir+" && su - zextras -c '/opt/zextras/libexec/zmslapcat "+ldifMergeDir+"'")
}

// mergeEntriesRemedy returns the commands that merge the LDIF exports of several servers, and load the result into each
// server in toReload.
//
// The servers are reloaded one at a time, so that the directory stays available. All exports are merged, because even
// the server with the most entries may lack some. The merge brings back an entry that was deleted on only one server,
// so the commands print every added entry for review.
func (d directoryState) mergeEntriesRemedy(toReload, exported []*serverState) checks.Remedy {
	var remedy checks.Remedy
	for _, server := range toReload {
		commands := []string{"cd " + ldifMergeDir}
		for _, other := range exported {
			if other != server {
				commands = append(commands, fmt.Sprintf(`ssh -n %s "%s >&2 && cat %s/{now/,}ldap.bak" > %[1]s.ldif`,
					other.Name, exportEntriesAgainCommand, ldifMergeDir))
			}
		}

		commands = append(commands,
			d.slapdServiceCommand(server, "stop"),
			exportEntriesAgainCommand,
			mergeExportsCommand+" now/ldap.bak ldap.bak *.ldif > merged && chown zextras: merged",
			"mv "+mainDatabaseDir+" "+mainDatabaseDir+
				".before-$(date +%s) && install -d -o zextras -g zextras -m 700 "+mainDatabaseDir,
			"su - zextras -c '/opt/zextras/libexec/zmslapadd "+ldifMergeDir+"/merged'",
			d.slapdServiceCommand(server, "start"),
		)
		remedy = remedy.Then(checks.RunOn(server.Name, strings.Join(commands, " &&\n")))
	}

	return remedy.Then(checks.Advise(
		"read the lines that say \"adding\": an entry that was deleted or renamed on only one server, or meanwhile, is back, and must be deleted again\n" +
			"once the checks pass, remove " + ldifMergeDir + " and " + mainDatabaseDir + ".before-* on each server: they hold passwords"))
}
