package postgres

import (
	"cmp"
	"fmt"
	"strings"

	"carbonio-check/checks"
)

const (
	// log shows what Patroni does on a node.
	log = "journalctl -u patroni -n 50"
	// room shows whether the disk of the WAL is full.
	room = "df -h /var/lib/postgresql/*/main/pg_wal   # RHEL: /var/lib/pgsql/*/data/pg_wal"
	// reinit deletes the database of a replica, and copies the leader's.
	reinit = patronictl + "reinit carbonio-psql-cluster "
	// handOver moves the leader. patronictl switchover cannot where the members advertise
	// loopback, as Carbonio's do: the leader asks itself whether the replica is fit.
	handOver = "systemctl stop patroni   # a replica takes over at once; patronictl switchover does not work with connect_address 127.0.0.1\n" +
		"sleep 15; systemctl start patroni"
)

func journal(name string) checks.Remedy { return checks.RunOn(name, log).Repeatable() }

// rejoin is for a replica that does not follow. reinit is not to be pasted with the rest:
// what keeps a replica from streaming may also keep it from being copied.
func rejoin(name string) checks.Remedy {
	return checks.RunOn(name, log+"\n"+room).Repeatable().Then(
		checks.Advise("only if the disk has room and the leader accepts its login (pg_hba.conf), as a last resort that deletes its copy first:"),
		checks.Advise("  "+reinit+name))
}

// replay shows what holds up the replay on a replica.
func replay(name string) checks.Remedy {
	return checks.RunOn(name, log+`
psql -c 'SHOW recovery_min_apply_delay' -c 'SHOW max_standby_streaming_delay'   # a delay on purpose, and how long a query may hold up the replay
psql -c 'SELECT pid, backend_type, wait_event, xact_start, query FROM pg_stat_activity ORDER BY xact_start'   # the oldest query, and what startup waits for`).Repeatable()
}

// unlock is for a member that keeps the lock while its PostgreSQL cannot start.
func unlock(name string) checks.Remedy {
	return checks.RunOn(name, log+"\n"+room).Repeatable().Then(checks.Advise(
		"Patroni keeps the lock for 5 minutes (primary_start_timeout); to let a replica take over now, with what it has received: systemctl stop patroni"))
}

// fence ends the writes on a member. Stopping Patroni is not enough: its unit has
// KillMode=process, so one that hangs is killed alone.
func fence(m member) checks.Remedy {
	runs, _ := m.version()
	return checks.RunOn(m.Node(), fmt.Sprintf(`systemctl stop --no-block patroni
runuser -u postgres -- /usr/lib/postgresql/%d/bin/pg_ctl stop -m fast -D /var/lib/postgresql/%[1]d/main   # RHEL: /usr/pgsql-%[1]d/bin/pg_ctl, /var/lib/pgsql/%[1]d/data`, cmp.Or(runs/10000, wanted))).
		Then(checks.Advise("copy that directory before Patroni is started there again: it discards what only this node has written"))
}

// recopy is for a replica that began the timeline of its leader as well. Patroni corrects the
// history in its store only when that is gone: it would go on naming the replica.
func recopy(name string) checks.Remedy {
	return checks.RunOn(name, `config=/etc/patroni/config.yml   # RHEL: patroni.yml
runuser -u postgres -- pg_dumpall > "$(mktemp ~/postgres-XXXXXX.sql)" &&   # keeps the rows that only this node has; needs room for all databases
patronictl -c $config reinit carbonio-psql-cluster `+name+` --wait &&   # asks for confirmation
CONSUL_HTTP_TOKEN=$(awk '$1 == "token:" {print $2}' $config | tr -d '"') consul kv delete service/carbonio-psql-cluster/history   # the leader writes it again`).
		Then(checks.Advise("if it has been copied anew since that failover, the first and the last line are enough"))
}

// addServers gives HAProxy the playbook's line for each database node that it lacks, below
// that of one that it knows; nothing where the cluster does not list an address.
func (v view) addServers(missing []string, below known) checks.Remedy {
	const file = "/etc/haproxy/haproxy.cfg"
	l, _ := v.leader()
	var lines []string
	for _, name := range missing {
		host := l.entry(target{Node: name, Address: v.scope.Node(name).At(portPatroni)}).Host
		if !checks.IsShellSafe(name, host, below.Name) || strings.Contains(below.Name, "/") {
			return nil
		}
		lines = append(lines, fmt.Sprintf(`grep -q '^\s*server\s\+%s\s' %s || sed -i '/^\s*server\s\+%s\s/a\    server %[1]s %[4]s maxconn 500 check port 8008' %[2]s`,
			name, file, below.Name, at(host, portPostgres)))
	}
	return checks.RunHere(strings.Join(lines, "\n") + "\nhaproxy -c -f " + file + " && systemctl reload haproxy")
}
