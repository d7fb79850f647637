package postgres

import (
	"cmp"
	"fmt"
	"strings"

	"carbonio-check/checks"
)

const (
	// patronictlPrefix starts every patronictl command, because the tool needs the path of its configuration file.
	patronictlPrefix = "patronictl -c /etc/patroni/config.yml "
	// rhelConfigPathComment is a shell comment that gives the path of Patroni's configuration file on RHEL.
	rhelConfigPathComment = "   # RHEL: -c /etc/patroni/patroni.yml"

	showJournalCommand = "journalctl -u patroni -n 50"
	// showWALDiskCommand shows whether the disk that holds the WAL is full.
	showWALDiskCommand = "df -h /var/lib/postgresql/*/main/pg_wal   # RHEL: /var/lib/pgsql/*/data/pg_wal"

	// reinitCommandPrefix, followed by a member name, deletes that replica's database and copies the leader's.
	reinitCommandPrefix = patronictlPrefix + "reinit carbonio-psql-cluster "

	// moveLeaderCommand hands the leader role to a replica by stopping Patroni on the leader. The command patronictl
	// switchover does not work in Carbonio, because all members advertise a loopback address. When the leader tries to
	// check the replica's health before the switchover, it reaches only itself.
	moveLeaderCommand = "systemctl stop patroni   # a replica takes over at once; patronictl switchover does not work with connect_address 127.0.0.1\n" +
		"sleep 15; systemctl start patroni"
)

func showJournalRemedy(node string) checks.Remedy {
	return checks.RunOn(node, showJournalCommand).Repeatable()
}

// rejoinReplicaRemedy returns the remedy for a replica that does not follow its leader. The last resort, patronictl
// reinit, deletes the replica's data and copies the leader's. That copy may fail for the same reason as the replication
// did. The remedy therefore prints reinit as advice, so that it is not pasted with the other commands.
func rejoinReplicaRemedy(node string) checks.Remedy {
	return checks.RunOn(node, showJournalCommand+"\n"+showWALDiskCommand).Repeatable().Then(
		checks.Advise("only if the disk has room and the leader accepts its login (pg_hba.conf), as a last resort that deletes its copy first:"),
		checks.Advise("  "+reinitCommandPrefix+node),
	)
}

// diagnoseReplayRemedy returns the commands that show why a replica replays WAL slowly.
func diagnoseReplayRemedy(node string) checks.Remedy {
	return checks.RunOn(node, showJournalCommand+`
psql -c 'SHOW recovery_min_apply_delay' -c 'SHOW max_standby_streaming_delay'   # a delay on purpose, and how long a query may hold up the replay
psql -c 'SELECT pid, backend_type, wait_event, xact_start, query FROM pg_stat_activity ORDER BY xact_start'   # the oldest query, and what startup waits for`).Repeatable()
}

// releaseLockRemedy returns the remedy for a member that keeps the leader lock although its PostgreSQL cannot start.
func releaseLockRemedy(node string) checks.Remedy {
	return checks.RunOn(node, showJournalCommand+"\n"+showWALDiskCommand).Repeatable().Then(checks.Advise(
		"Patroni keeps the lock for 5 minutes (primary_start_timeout); to let a replica take over now, with what it has received: systemctl stop patroni"))
}

// stopMemberWritesRemedy returns the commands that stop a member from accepting writes. Stopping Patroni is not enough.
// Its unit has KillMode=process, so systemd kills a hanging Patroni but leaves PostgreSQL running.
func stopMemberWritesRemedy(member clusterMember) checks.Remedy {
	const script = `systemctl stop --no-block patroni
runuser -u postgres -- /usr/lib/postgresql/%d/bin/pg_ctl stop -m fast -D /var/lib/postgresql/%[1]d/main   # RHEL: /usr/pgsql-%[1]d/bin/pg_ctl, /var/lib/pgsql/%[1]d/data`

	version, _ := member.postgresVersion()
	major := cmp.Or(majorVersion(version), supportedMajorVersion)
	return checks.RunOn(member.Node(), fmt.Sprintf(script, major)).Then(checks.Advise(
		"copy that directory before Patroni is started there again: it discards what only this node has written"))
}

// recopyForkedReplicaRemedy returns the remedy for a replica that began the same timeline as its leader. The remedy
// copies the leader's data to the replica, and deletes the failover history in Consul. Patroni rewrites the history
// only if it is missing, so the old history would keep naming the replica as the origin of the timeline.
func recopyForkedReplicaRemedy(node string) checks.Remedy {
	return checks.RunOn(node, `config=/etc/patroni/config.yml   # RHEL: patroni.yml
runuser -u postgres -- pg_dumpall > "$(mktemp ~/postgres-XXXXXX.sql)" &&   # keeps the rows that only this node has; needs room for all databases
patronictl -c $config reinit carbonio-psql-cluster `+node+` --wait &&   # asks for confirmation
CONSUL_HTTP_TOKEN=$(awk '$1 == "token:" {print $2}' $config | tr -d '"') consul kv delete service/carbonio-psql-cluster/history   # the leader writes it again`).
		Then(checks.Advise("if it has been copied anew since that failover, the first and the last line are enough"))
}

// addHAProxyServersRemedy returns the commands that add a "server" line to haproxy.cfg for each missing database node.
// The lines have the same form as in Carbonio's Ansible playbook. The argument anchor is an existing server, below
// whose line they are inserted. The result is nil if Patroni lists no address for a missing node.
func (c clusterState) addHAProxyServersRemedy(missingNodes []string, anchor haproxyBackendNode) checks.Remedy {
	const configPath = "/etc/haproxy/haproxy.cfg"
	leader, _ := c.soleLeader()

	var commands []string
	for _, node := range missingNodes {
		target := parameterlessTarget{Node: node, Address: c.scope.Node(node).AddressWithPort(patroniPort)}
		host := leader.findListedMember(target).Host
		if !checks.IsShellSafe(node, host, anchor.Name) || strings.Contains(anchor.Name, "/") {
			return nil
		}
		commands = append(commands, fmt.Sprintf(
			`grep -q '^\s*server\s\+%s\s' %s || sed -i '/^\s*server\s\+%s\s/a\    server %[1]s %[4]s maxconn 500 check port 8008' %[2]s`,
			node, configPath, anchor.Name, joinHostPort(host, postgresPort)))
	}
	return checks.RunHere(strings.Join(commands, "\n") + "\nhaproxy -c -f " + configPath + " && systemctl reload haproxy")
}
