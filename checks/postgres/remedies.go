package postgres

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
)

// carbonioClusterName is the name (scope) that Carbonio's playbook gives the Patroni cluster.
const carbonioClusterName = "carbonio-psql-cluster"

// clusterService is the name of the cluster in reports.
const clusterService = "PostgreSQL"

var (
	patroniConfigPath = shell.PerOS(shell.Commandf("/etc/patroni/config.yml"), shell.Commandf("/etc/patroni/patroni.yml"))

	showJournalCommand = shell.Commandf("journalctl -u patroni -n 50")
	listMembersCommand = patronictl("list")
	// showProcessesCommand shows whether a process is stopped or waits for a disk. Some packages name the server postmaster.
	showProcessesCommand = shell.Commandf("ps -o pid,stat,wchan,cmd -C postgres,postmaster")
	// serverUnit is the unit that starts PostgreSQL if there is no Patroni.
	serverUnit = shell.PerOS(shell.Commandf("%s", programs.PostgreSQL.UnitFile()), shell.Commandf("postgresql-%d.service", support.PostgresVersion))
	// showServerLogCommand shows the log of a PostgreSQL without Patroni. On RHEL, the server writes to the journal only
	// until it has opened its own log, which has a file for each day of the week.
	showServerLogCommand = shell.PerOS(
		shell.Commandf("tail -n 20 /var/log/postgresql/postgresql-*-main.log"),
		shell.Commandf("journalctl -u %s -n 20\ntail -n 20 %s/log/postgresql-$(LC_ALL=C date +%%a).log",
			serverUnit, dataDir(support.PostgresVersion)),
	)
	// showWALDiskCommand shows whether the disk that holds the WAL is full.
	showWALDiskCommand = shell.PerOS(
		shell.Commandf("df -h /var/lib/postgresql/*/main/pg_wal"),
		shell.Commandf("df -h /var/lib/pgsql/*/data/pg_wal"),
	)
)

// patronictl returns a command of patronictl, which always needs the path of Patroni's configuration file.
func patronictl(format shell.Format, args ...any) shell.Command {
	return shell.Commandf("patronictl -c %s %s", patroniConfigPath, shell.Commandf(format, args...))
}

// psql returns the command with which root runs psql. PostgreSQL has no role for root.
func psql(format shell.Format, args ...any) shell.Command {
	return fix.AsUser(postgresUser, "psql %s", shell.Commandf(format, args...))
}

// binDir returns the directory of the programs of a major version of PostgreSQL. Most of them are not on the PATH.
func binDir(major int) shell.Command {
	return shell.PerOS(shell.Commandf("/usr/lib/postgresql/%d/bin", major), shell.Commandf("/usr/pgsql-%d/bin", major))
}

// dataDir returns the data directory of a major version of PostgreSQL.
func dataDir(major int) shell.Command {
	return shell.PerOS(shell.Commandf("/var/lib/postgresql/%d/main", major), shell.Commandf("/var/lib/pgsql/%d/data", major))
}

// upgradePackageCommand returns the command that upgrades an installed package, which is named for each system.
func upgradePackageCommand(onUbuntu, onRHEL string) shell.Command {
	return shell.PerOS(shell.Commandf("apt-get install --only-upgrade %s", onUbuntu), shell.Commandf("dnf upgrade %s", onRHEL))
}

// clusterName returns the name of the member's Patroni cluster.
func (m clusterMember) clusterName() string {
	return cmp.Or(m.latestStatus().Patroni.Scope, carbonioClusterName)
}

// majorVersionOrSupported returns the member's major version of PostgreSQL, or the supported one if it is unknown.
func (m clusterMember) majorVersionOrSupported() int {
	version, _ := m.postgresVersion()
	return cmp.Or(majorVersion(version), support.PostgresVersion)
}

func showJournalRemedy(node string) checks.Remedy {
	return checks.Fixf("Check Patroni's log for the cause.").InspectOn(node, "%s", showJournalCommand)
}

// showServerLogRemedy returns the command that shows the log of Patroni, or else of PostgreSQL itself.
func showServerLogRemedy(node string, usesPatroni bool) checks.Remedy {
	if usesPatroni {
		return showJournalRemedy(node)
	}
	return checks.Fixf("Check PostgreSQL's log for the cause.").InspectOn(node, "%s", showServerLogCommand)
}

// startServerRemedy returns the commands that start a PostgreSQL without Patroni. They do not disturb a server that
// runs but listens elsewhere.
func startServerRemedy(node string) checks.Remedy {
	return checks.Fixf("Start PostgreSQL.").
		RunOn(node, "systemctl start %s", serverUnit).
		Then(checks.Fixf("If the problem persists, read the log. PostgreSQL must listen on 127.0.0.1, port %d.", postgresPort).
			InspectOn(node, "%s", showServerLogCommand))
}

// noFreeConnectionRemedy returns the command that lists the clients of a server on which even a superuser cannot log in.
// The title of each server process names its user, database and client.
func noFreeConnectionRemedy(node string) checks.Remedy {
	return checks.Fixf("Find out which clients hold the connections, and restart the service that holds too many.").
		InspectOn(node, "ps -u %s -o args", postgresUser)
}

func showJournalAndDiskRemedy(node string) checks.Remedy {
	return checks.Fixf("Check Patroni's log for the cause, and make sure that the disk has free space.").
		InspectOn(node, "%s\n%s", showJournalCommand, showWALDiskCommand)
}

// diagnoseReplayRemedy returns the commands that show why a replica replays WAL slowly.
func diagnoseReplayRemedy(node string) checks.Remedy {
	showDelays := checks.Fixf("Check whether a WAL replay delay is configured, and how long a query is allowed to block replay.").
		InspectOn(node, "%s", psql("-c 'SHOW recovery_min_apply_delay' -c 'SHOW max_standby_streaming_delay'"))
	showActivity := checks.Fixf("Find the oldest query, and see what the startup process is waiting for.").
		InspectOn(node, "%s",
			psql("-c 'SELECT pid, backend_type, wait_event, xact_start, query FROM pg_stat_activity ORDER BY xact_start'"))

	return showJournalRemedy(node).Then(showDelays, showActivity)
}

// diagnoseTransferRemedy returns the commands that show why WAL arrives slowly at a replica. The replica writes the WAL
// to its disk before it confirms it.
func (c clusterState) diagnoseTransferRemedy(replica, leader string) checks.Remedy {
	// With --servers, a node's name may be a label or a tunnel, which means nothing on the replica.
	host := leader
	if member := discoveredMember(c.scope, leader); member != nil {
		host = cmp.Or(c.listReporter().findListedMember(patroniTarget{Node: member.Name}).Host, leader)
	}

	return checks.Fixf("Find out whether the network link from %s, or the replica's disk, is too slow for the leader's writes.", leader).
		InspectOn(replica, "ping -c 20 -i 0.2 %s\nip -s link\nvmstat 1 5", host).
		Then(showJournalRemedy(replica))
}

// replaceConsulTokenRemedy returns the remedy for a member whose token Consul rejects. A person chooses the new token.
func replaceConsulTokenRemedy(node string) checks.Remedy {
	return checks.Fixf("Set consul.token in %s to a valid Consul token. If Patroni has none of its own, this command prints the "+
		"administration token. It prompts for the cluster credential password.", patroniConfigPath).
		RunOn(node, "gpg -qdo - /etc/zextras/service-discover/cluster-credentials.tar.gpg |\n  tar xOf - consul-acl-secret.json | jq .SecretID -r").
		Then(checks.Fixf("Then reload Patroni.").RunOn(node, "systemctl reload patroni"))
}

// releaseLockRemedy returns the remedy for a member that keeps the leader lock although its PostgreSQL cannot start.
func releaseLockRemedy(node string) checks.Remedy {
	return showJournalAndDiskRemedy(node).Then(checks.Fixf(
		"Patroni keeps the leader lock for 5 minutes (primary_start_timeout). To let a replica take over now, uncomment and run "+
			"this command. Writes that the replica has not received will be lost.").
		RunOn(node, "# systemctl stop patroni"))
}

// stopMemberWritesRemedy returns the commands that stop a member from accepting writes. Stopping Patroni is not enough.
// Its unit has KillMode=process, so systemd kills a hanging Patroni but leaves PostgreSQL running.
func stopMemberWritesRemedy(member clusterMember) checks.Remedy {
	major := member.majorVersionOrSupported()
	stopPostgres := fix.AsUser(postgresUser, "%s/pg_ctl stop -m fast -D %s", binDir(major), dataDir(major))

	return checks.Fixf("Stop Patroni and PostgreSQL on %s, which does not hold the leader lock.", member.Node()).
		RunOn(member.Node(), "systemctl stop --no-block patroni\n%s", stopPostgres).
		Then(checks.Fixf(
			"Back up %s on %s before you start Patroni there again, because Patroni discards data that the leader lacks.",
			dataDir(major), member.Node()))
}

// upgradePatroniRemedy returns the commands that upgrade a member's Patroni, and restart it on a replica.
//
// A leader hands its role to a replica by stopping Patroni. The command patronictl switchover does not work in Carbonio,
// because all members advertise a loopback address. When the leader tries to check the replica's health before the
// switchover, it reaches only itself.
func upgradePatroniRemedy(member clusterMember) checks.Remedy {
	node := member.Node()
	upgrade := upgradePackageCommand("patroni", "patroni")

	if !member.latestStatus().hasLeaderRole() {
		return apply.AsRestartIn(clusterService,
			checks.Fixf("Upgrade and restart Patroni on this replica.").RunOn(node, "%s &&\nsystemctl restart patroni", upgrade))
	}
	return checks.Fixf("Upgrade Patroni.").RunOn(node, "%s", upgrade).
		Then(checks.Fixf("In a maintenance window, stop Patroni, and start it again after a replica has taken over. " +
			"Make sure first that the replica is in sync, because any commits that it lacks will be lost."))
}

// upgradePostgresRemedy returns the commands that install the newest minor version of a member's PostgreSQL.
func upgradePostgresRemedy(member clusterMember) checks.Remedy {
	node := member.Node()
	major := strconv.Itoa(member.majorVersionOrSupported())

	return apply.AsRestartIn(clusterService, checks.Fixf("Install the newest minor version of PostgreSQL %s, and restart PostgreSQL. Do that in a maintenance "+
		"window, because a restart closes all client connections.", major).
		RunOn(node, "%s &&\n%s", upgradePackageCommand("postgresql-"+major, "postgresql"+major+"-server"),
			patronictl("restart %s %s", member.clusterName(), member.patroniName)))
}

// dropSlotsRemedy returns the commented step that drops unused slots, apart from those of Patroni's members. Patroni would
// create a slot again while its settings list it, and only a checkpoint removes the WAL.
func (c clusterState) dropSlotsRemedy(node string, slots []string) checks.Remedy {
	var commands []shell.Command
	for _, slot := range slices.DeleteFunc(slices.Clone(slots), c.isSlotOfMember) {
		if isPatroniCluster(c.scope) {
			commands = append(commands, patronictl("edit-config --force --quiet -s %s", "slots."+slot+"=null"))
		}
		commands = append(commands, psql(`-c "SELECT pg_drop_replication_slot(slot_name)`+"\n"+`  FROM pg_replication_slots WHERE slot_name = '%s'"`, slot))
	}
	if len(commands) == 0 {
		return nil
	}

	return checks.Fixf("If nothing will use the slot again, drop it. The databases on %s keep all their data, but a backup server "+
		"that used the slot needs a new full backup.", node).
		RunOn(node, "%s", safecmd.Commented(append(commands, psql("-c CHECKPOINT"))...)).
		Or(nil)
}

// addHAProxyServersRemedy returns the commands that add a "server" line to haproxy.cfg for each missing database node.
// The lines have the same form as in Carbonio's Ansible playbook. The argument anchor is an existing server, below
// whose line they are inserted. The result is refused if Patroni lists no address for a missing node.
func (c clusterState) addHAProxyServersRemedy(missingNodes []string, anchor haproxyBackendNode) checks.Remedy {
	const serverOptions = ":5432 maxconn 500 check port 8008"

	// A slash would end the address of the sed command.
	if strings.Contains(anchor.Name, "/") {
		return nil
	}
	leader, _ := c.soleLeader()

	commands := []shell.Command{shell.Commandf(`cat %s > "$new"`, cluster.HAProxyConfigPath)}
	var edits []checks.Edit
	for _, node := range missingNodes {
		target := patroniTarget{Node: node, Address: c.scope.Node(node).AddressWithPort(patroniPort)}
		host := leader.findListedMember(target).Host
		edits = append(edits, checks.Edit{
			Path:   cluster.HAProxyConfigPath,
			New:    "server " + node + " " + host + serverOptions,
			Remark: "this goes below the line for " + anchor.Name,
		})
		commands = append(commands, safecmd.Unless(
			shell.Commandf(`grep -q '^\s*server\s\+%s\s' "$new"`, node),
			shell.Commandf(`sed -i '/^\s*server\s\+%s\s/a\    server %s %s`+serverOptions+`' "$new"`, anchor.Name, node, host)))
	}
	commands = append(commands, shell.Commandf(`haproxy -c -f "$new"`))
	replace := safecmd.Replace(cluster.HAProxyConfigPath, commands...).ByHand(
		safecmd.Backup(cluster.HAProxyConfigPath),
		fixtext.Editing(edits...),
		shell.Commandf("haproxy -c -f %s", cluster.HAProxyConfigPath),
	)
	edit := safecmd.Chain(replace, shell.Commandf("systemctl reload haproxy"))

	return checks.Fixf("Add %s to HAProxy's database servers, validate the configuration, and reload HAProxy.", missingNodes).
		Do(managed.Edit(edit, cluster.HAProxyConfigPath))
}
