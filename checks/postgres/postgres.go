// Package postgres checks PostgreSQL. An HA platform has a database cluster: Patroni on every database node, PostgreSQL
// behind it, and HAProxy in front of it. Any other platform has one server, which systemd starts.
//
// There are five probes. observe_patroni.go reads Patroni's REST API on every database node. observe_login.go runs SQL
// queries, with a configured login or as the local user postgres. observe_server.go tests whether the local PostgreSQL
// accepts connections, and observe_local.go reads the systemd units and the HAProxy statistics of the local node. The
// Patroni and SQL results are combined into one clusterState for each node that ran the probes (state.go), and each
// state is judged separately. Start reading at judgePostgres in judge.go.
//
// Patroni elects the leader through a lock in a distributed configuration store (DCS), which in Carbonio is Consul.
// Messages call the DCS "the store". The playbook is Carbonio's HA setup for Ansible.
package postgres

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform"
)

// Module holds the PostgreSQL checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "postgres",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		loginSetting,
		unverifiedLoginNodesSetting,
		replicaLagSetting,
		connectionUsageSetting,
		slotRetainedWALSetting,
		wraparoundWarnSetting,
		wraparoundFailSetting,
		archiveWaitSetting,
		lockWaitSetting,
	},
	Judge:       judgePostgres,
	RemedyScope: checks.RemedyInCluster,
}

var allChecks = []*checks.Check{
	serverCheck, memberListAgreementCheck, leaderLockCheck, leaderCheck, replicasCheck,
	failoverPausedCheck, timelineCheck, configurationCheck, pendingRestartCheck,
	patroniUnitCheck, haproxyCheck, connectionsCheck, writesCheck, wraparoundCheck,
	locksCheck, archiveCheck, replicationSlotsCheck,
	databaseOwnersCheck, collationCheck, versionCheck, failureToleranceCheck,
}

// clusterTarget is the name that a finding shows in place of a node name if it is about the whole database cluster.
const clusterTarget = "postgres"

// Carbonio's HA setup uses these ports.
const (
	postgresPort     = 5432
	patroniPort      = 8008
	ldapPort         = 389
	haproxyStatsPort = 7000
)

// postgresUser is the system user that runs PostgreSQL, and the superuser as whom that user logs in locally.
const postgresUser = "postgres"

// These are parts of the commands with which an administrator checks by hand.
const (
	manualPsql       = "runuser -u postgres -- psql "
	manualPatronictl = "# On RHEL, the configuration file is /etc/patroni/patroni.yml.\npatronictl -c /etc/patroni/config.yml "
)

var (
	healthPhaseOnly = []checks.Phase{checks.Health}

	// clientComponents lists the components whose nodes must reach the database ports (see platform.Rules).
	clientComponents = []platform.Component{platform.ComponentDatabase, platform.ComponentDBConnector}
)

var loginSetting = checks.LoginSetting("logins.postgres",
	"The PostgreSQL user to log in as, and where the password is: a file or an environment variable. This login reads the version, the role of each server and the owners of the databases. Without it, root on a database node reads that node's server through its socket, as the user postgres.",
	"{user: carbonio_adm, password: {file: /root/carbonio-inventory_postgrespassword}}",
	platform.SourceManualTroubleshooting.WithDetail("databases"))

// unverifiedLoginNodesSetting lists the nodes that may receive the password without proving their identity. The setting
// is needed because Carbonio's PostgreSQL has no certificate.
var unverifiedLoginNodesSetting = &checks.Setting[[]string]{
	Key: "logins.postgres_unverified",
	Doc: "The database nodes that may be logged in to over the network although their certificate cannot be " +
		"verified, or without TLS. To all others the login is sent only over TLS with a certificate that is " +
		"valid for the node's name, or to a process of the user postgres on the node that runs the check.",
	Sample:  "[svc1.example.com, svc2.example.com]",
	Sources: []platform.Source{platform.SourcePolicy},
}

var replicaLagSetting = &checks.Setting[int]{
	Key:     "policy.postgres_lag",
	Default: 16,
	Unit:    "MiB",
	Doc: "How far a replica that makes progress may be behind before there is a warning; what Patroni's own " +
		"maximum_lag_on_failover excludes from a failover always is one.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 1<<20),
}

var connectionUsageSetting = &checks.Setting[int]{
	Key:     "policy.postgres_connections",
	Default: 80,
	Unit:    "per cent",
	Doc:     "The share of PostgreSQL's connections that may be in use before there is a warning.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 100),
}

var slotRetainedWALSetting = &checks.Setting[int]{
	Key:     "policy.postgres_slot",
	Default: 1024,
	Unit:    "MiB",
	Doc:     "How much WAL an unused replication slot or a failing archiver may retain before a warning is reported.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 1<<20),
}

var wraparoundWarnSetting = &checks.Setting[int]{
	Key:     "policy.postgres_xid_age_warn",
	Default: 1000,
	Unit:    "million transactions",
	Doc:     "The age of PostgreSQL's oldest transaction ID at which a warning is reported.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 2147),
}

var wraparoundFailSetting = &checks.Setting[int]{
	Key:     "policy.postgres_xid_age_fail",
	Default: 1800,
	Unit:    "million transactions",
	Doc:     "The age of PostgreSQL's oldest transaction ID at which the check fails.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 2147),
}

var archiveWaitSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.postgres_archive_wait",
	Default: platform.Duration(15 * time.Minute),
	Unit:    "a duration, such as 15m",
	Doc:     "How long a WAL segment may wait for a failing or stalled archiver before a warning is reported.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Second), platform.Duration(7*24*time.Hour)),
}

var lockWaitSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.postgres_lock_wait",
	Default: platform.Duration(5 * time.Minute),
	Unit:    "a duration, such as 5m",
	Doc:     "How long a PostgreSQL session may wait for a lock before a warning is reported.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Second), platform.Duration(24*time.Hour)),
}

var patroniProbe = &checks.Probe[checks.NoParams, patroniData]{
	Kind:    "member",
	Targets: patroniTargets,
	Observe: observePatroni,
}

var loginProbe = &checks.Probe[loginParams, sqlSessionData]{
	Kind:    "sql",
	Targets: loginTargets,
	Observe: observeLogin,
}

var serverProbe = &checks.Probe[checks.NoParams, serverData]{
	Kind:    "server",
	Targets: serverTargets,
	Observe: observeServer,
}

var systemdUnitsProbe = &checks.Probe[checks.NoParams, []systemd.Unit]{
	Kind:    "service",
	Targets: systemdUnitTargets,
	Observe: observeUnits,
}

var haproxyProbe = &checks.Probe[checks.NoParams, haproxyData]{
	Kind:    "haproxy",
	Targets: haproxyTargets,
	Observe: observeHAProxy,
}

var (
	patroniProbeList      = []checks.AnyProbe{patroniProbe}
	patroniAndLoginProbes = []checks.AnyProbe{patroniProbe, loginProbe}
)

var serverCheck = &checks.Check{
	ID:    checks.PostgresServerID,
	Title: "PostgreSQL runs on this database node, and accepts connections",
	Why: "Files, Tasks, Chats and the Advanced modules keep their data in PostgreSQL. If the only server is down, they " +
		"all fail, and every service of the mesh whose name ends in -db is critical.",
	Manual: "pg_isready -h 127.0.0.1   # on RHEL, it is in /usr/pgsql-16/bin",
	Remedy: checks.Fixf("Look at the units that start PostgreSQL, and at its port.").
		RunHere("systemctl list-units --all 'postgresql*' 'patroni*'\nss -lntp 'sport = :%d'", postgresPort).
		Repeatable(),
	Sources: []platform.Source{
		platform.SourceManualTroubleshooting.WithDetail("databases"),
		platform.SourceInstallPlaybook.WithDetail("the database connectors use 127.0.0.1:5432"),
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDatabase},
	Probes:     []checks.AnyProbe{serverProbe},
}

var memberListAgreementCheck = &checks.Check{
	ID:    checks.PostgresAgreementID,
	Title: "Every database node responds, and all report the same cluster",
	Why: "A node that Patroni has lost, or that belongs to another cluster, is not a replica: it cannot take " +
		"over when the leader fails.",
	Manual: "curl -s http://svc1.example.com:8008/cluster   # compare with every other database node",
	Remedy: checks.Fixf("Compare Patroni's state, log and member list with those on the other database nodes.").
		Run("systemctl status patroni\n%s\n%s", showJournalCommand, listMembersCommand),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml"),
		platform.SourcePatroniDocs,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var leaderLockCheck = &checks.Check{
	ID:    "postgres.unlocked",
	Title: "Every member can reach the store of the leader lock, and one of them holds the lock",
	Why: "Patroni keeps the lock in the mesh. A leader that cannot renew it becomes read-only after 30 seconds, " +
		"and no other node takes over: Carbonio loses its databases although PostgreSQL itself is healthy.",
	Manual: "curl -s http://svc1.example.com:8008/patroni   # cluster_unlocked, dcs_last_seen",
	Remedy: checks.Fixf("Check that the node's mesh agent works, and that Patroni's token for it is still valid.").
		Run("consul members\njournalctl -u service-discover -n 50\ngrep -A4 ^consul: %s", patroniConfigPath),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: consul, ttl 30"),
		platform.SourcePatroniDocs,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var leaderCheck = &checks.Check{
	ID:    checks.PostgresLeaderID,
	Title: "Exactly one database node is the leader",
	Why: "Without a leader nothing can be written, and HAProxy refuses every connection. With two, each accepts " +
		"writes that the other never sees.",
	Manual: manualPatronictl + "list\ncurl -s -o /dev/null -w '%{http_code}\\n' http://svc1.example.com:8008/primary   # 200 on one node, 503 on all others",
	Remedy: checks.Fixf("Find out on every database node why it does not take the leader lock.").
		Run("%s\n%s", listMembersCommand, showJournalCommand),
	Sources:    []platform.Source{platform.SourceManualRedundantStatus, platform.SourcePatroniDocs},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
}

var replayLagMetric = &checks.Metric{
	Name: "postgres_lag_bytes",
	Doc:  "How much WAL of the leader the replica has not replayed.",
}

var replicasCheck = &checks.Check{
	ID:    checks.PostgresReplicasID,
	Title: "Every other database node streams from the leader and keeps up",
	Why: "A replica that does not stream holds old data. Patroni refuses to promote a replica that is more than " +
		"1 MiB behind, and one that still has to replay what it received takes that long to take over.",
	Manual: manualPatronictl + "list\n" + manualPsql +
		"-c 'SELECT application_name, state, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn) FROM pg_stat_replication'   # on the leader",
	Remedy: checks.Fixf("Read Patroni's log on the replica, and check that its disk has room.").
		Run("%s\n%s", showJournalCommand, showWALDiskCommand),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: maximum_lag_on_failover 1048576"),
		platform.SourcePatroniDocs.WithDetail("patronictl"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
	Needs:      []*checks.Check{memberListAgreementCheck},
	Metrics:    []*checks.Metric{replayLagMetric},
}

var failoverPausedCheck = &checks.Check{
	ID:    "postgres.paused",
	Title: "Automatic failover is not paused",
	Why: "While Patroni is paused it only watches: when the leader fails, no other node takes over until " +
		"someone intervenes.",
	Manual: manualPatronictl + "list   # reports Maintenance mode: on",
	Remedy: checks.Fixf("Resume automatic failover on a database node, unless maintenance is still going on.").
		Run("%s", patronictl("resume --wait")),
	Sources:    []platform.Source{platform.SourcePatroniDocs.WithDetail("pause")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var timelineCheck = &checks.Check{
	ID:    "postgres.timeline",
	Title: "The leader is on the newest timeline and has not changed recently",
	Why: "Each failover starts a new timeline. A leader on an older one lacks the writes of the newer; two " +
		"nodes that each began the same one hold different rows although they replicate; unplanned failovers " +
		"are the first sign of a failing node, disk or network.",
	Manual: manualPatronictl + "history\ncurl -s http://svc1.example.com:8008/history",
	Remedy: checks.Fixf("Find out on every database node why the leader changed.").
		Run("journalctl -u patroni --since -1day | grep -iE 'promot|demot|lock'"),
	Sources:    []platform.Source{platform.SourcePolicy.WithDetail("failovers within a day"), platform.SourcePatroniDocs},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var configurationCheck = &checks.Check{
	ID:    "postgres.configuration",
	Title: "Patroni's settings are those that the playbook gives it",
	Why: "A shorter ttl or retry_timeout turns a moment without the mesh into a failover, a longer one delays " +
		"it; with a larger maximum_lag_on_failover a failover may lose more writes.",
	Manual: "curl -s http://svc1.example.com:8008/config",
	Remedy: checks.Fixf(
		"On a database node, set ttl to 30, loop_wait and retry_timeout to 10, and maximum_lag_on_failover to 1048576.").
		Run("%s", patronictl("edit-config")),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml"),
		platform.SourcePatroniDocs.WithDetail("dynamic configuration"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var pendingRestartCheck = &checks.Check{
	ID:    "postgres.pending",
	Title: "No restart of PostgreSQL is pending, and nothing is scheduled",
	Why: "A scheduled restart or switchover interrupts every connection. A setting that waits for a restart " +
		"takes effect at the next failover, when nobody expects it.",
	Manual: manualPatronictl + "list   # the columns Pending restart and Scheduled restart, and the lines below the table",
	Remedy: checks.Fixf("List the pending and scheduled restarts on a database node.").Run("%s", listMembersCommand),
	Sources: []platform.Source{
		platform.SourcePatroniDocs.WithDetail("scheduled_switchover, scheduled_restart, pending_restart"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
	Since:      "0.2",
}

var connectionsCheck = &checks.Check{
	ID:    "postgres.connections",
	Title: "PostgreSQL on every database node accepts logins, and has connections to spare",
	Why: "When all connections are taken, every further login is refused, although Patroni and HAProxy still " +
		"report a healthy leader: they keep theirs.",
	Manual: manualPsql + "-c 'SELECT count(*), current_setting($$max_connections$$) FROM pg_stat_activity'",
	Remedy: checks.Fixf("Find out which clients hold the connections.").
		Run("%s", psql("-c 'SELECT usename, client_addr, state, count(*) FROM pg_stat_activity GROUP BY 1, 2, 3 ORDER BY 4 DESC'")),
	Sources:    []platform.Source{platform.SourcePolicy, platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.2",
}

var writesCheck = &checks.Check{
	ID:    "postgres.writes",
	Title: "PostgreSQL and Carbonio's databases are not read-only",
	Why: "Files, Tasks, Chats and the Advanced modules cannot save anything while their database is read-only. " +
		"The server still accepts logins, so health checks pass. This check reads the settings and writes nothing.",
	Manual: manualPsql + `-c 'SELECT pg_is_in_recovery()' -c 'SHOW default_transaction_read_only' -c '\drds'`,
	Remedy: checks.Fixf("Find out where default_transaction_read_only is set, and turn it off.").
		Run("%s", psql(`-c 'SHOW default_transaction_read_only' -c '\drds'`)),
	Sources:    []platform.Source{platform.SourceManualTroubleshooting.WithDetail("databases")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
}

var transactionAgeMetric = &checks.Metric{
	Name: "postgres_xid_age_transactions",
	Doc:  "The age of the oldest transaction ID or multixact ID that is not frozen.",
}

var wraparoundCheck = &checks.Check{
	ID:    "postgres.wraparound",
	Title: "PostgreSQL is far from transaction ID wraparound",
	Why: "PostgreSQL refuses all writes when its oldest transaction ID is about 2.1 billion transactions old. " +
		"Autovacuum normally prevents this, but an old transaction or an unused replication slot can hold it back.",
	Manual: manualPsql + "-c 'SELECT datname, age(datfrozenxid), mxid_age(datminmxid) FROM pg_database'",
	Remedy: wraparoundRemedy,
	Sources: []platform.Source{
		platform.SourcePolicy.WithDetail(wraparoundWarnSetting.Key),
		platform.SourcePolicy.WithDetail(wraparoundFailSetting.Key),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Metrics:    []*checks.Metric{transactionAgeMetric},
}

// blockersQuery lists the sessions that other sessions wait for.
const blockersQuery = "SELECT pid, usename, datname, state, xact_start FROM pg_stat_activity " +
	"WHERE pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM pg_locks WHERE NOT granted)"

var locksCheck = &checks.Check{
	ID:    "postgres.locks",
	Title: "No transaction blocks other sessions for a long time",
	Why: "Users' requests hang while their database session waits for a lock, and the waiting sessions can use up all connections. " +
		"Advisory locks are ignored, and the text of queries is never read.",
	Manual: manualPsql + "-c '" + blockersQuery + "'",
	Remedy: checks.Fixf("Find the blocking session, and end it if it is not doing necessary work such as a backup.").
		Run("%s", psql("-c '"+blockersQuery+"' -c 'TABLE pg_prepared_xacts'")),
	Sources:    []platform.Source{platform.SourcePolicy.WithDetail(lockWaitSetting.Key)},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
}

var archiveCheck = &checks.Check{
	ID:    "postgres.archive",
	Title: "WAL archiving keeps up, if it is enabled",
	Why: "PostgreSQL keeps every WAL segment until it is archived, so a broken archiver fills the disk and stops the server. " +
		"Backups that rely on the archive are also incomplete.",
	Manual: manualPsql + "-c 'TABLE pg_stat_archiver' -c 'SELECT * FROM pg_ls_archive_statusdir()'",
	Remedy: checks.Fixf("Check the archive command and its destination, and do not delete WAL files by hand.").
		Run("%s", psql("-c 'SHOW archive_command' -c 'TABLE pg_stat_archiver'")),
	Sources:    []platform.Source{platform.SourcePolicy.WithDetail(archiveWaitSetting.Key)},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
}

var replicationSlotsCheck = &checks.Check{
	ID:    "postgres.slots",
	Title: "No replication slot keeps WAL that nobody fetches",
	Why: "A slot keeps the WAL that its replica has not received yet. One that nobody uses any more fills the " +
		"disk, and PostgreSQL stops.",
	Manual: manualPsql + "-c 'SELECT slot_name, active, wal_status, restart_lsn FROM pg_replication_slots'",
	Remedy: checks.Fixf("Find the unused slot. Bring its replica back, or drop the slot if no replica needs it any more.").
		Run("%s", psql("-c 'SELECT slot_name, active, wal_status, restart_lsn FROM pg_replication_slots'")),
	Sources: []platform.Source{
		platform.SourcePolicy,
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: use_slots true"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.2",
}

var patroniUnitCheck = &checks.Check{
	ID:    "postgres.service",
	Title: "PostgreSQL is started by Patroni, not by systemd",
	Why: "A PostgreSQL that systemd starts at boot runs outside the cluster: Patroni cannot start its own, or " +
		"writes are accepted that are not replicated.",
	Manual: "systemctl is-enabled postgresql.service postgresql-16.service patroni.service\n" +
		"systemctl is-active postgresql@16-main.service patroni.service",
	Remedy: checks.Fixf("Start only Patroni at boot, and not PostgreSQL's own unit.").
		RunHere("systemctl disable %s", serverUnit).
		Do(fix.EnableUnit{Unit: patroniUnit}),
	Sources:    []platform.Source{platform.SourceHAPlaybook.WithDetail("install_patroni")},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDatabase},
	Probes:     []checks.AnyProbe{systemdUnitsProbe},
}

var haproxyCheck = &checks.Check{
	ID:    "postgres.haproxy",
	Title: "HAProxy on this node listens and forwards to the right servers",
	Why: "Carbonio's services reach PostgreSQL and the directory through HAProxy on their own node. It must " +
		"know all servers of both, and send writes only to the leader.",
	Manual: "ss -lnt 'sport = :5432 or sport = :389 or sport = :7000'\n" +
		"curl -s 'http://127.0.0.1:7000/;csv' | cut -d, -f1,2,18",
	Remedy: checks.Fixf("Validate HAProxy's configuration, and find out in its log why a health check fails.").
		RunHere("haproxy -c -f %s\njournalctl -u haproxy -n 50", cluster.HAProxyConfigPath).
		Repeatable(),
	Sources: []platform.Source{platform.SourceHAPlaybook.WithDetail("haproxy.cfg")},
	Phases:  healthPhaseOnly,
	// HAProxy's statistics show which server receives writes, and Patroni reports which one should.
	Probes: []checks.AnyProbe{haproxyProbe, patroniProbe},
}

var databaseOwnersCheck = &checks.Check{
	ID:    "postgres.databases",
	Title: "Every database is owned by the user of the same name",
	Why: "A service logs in as the user of its database and alters its tables during an upgrade, which " +
		"otherwise fails with: permission denied for database.",
	Manual:     manualPsql + "-c 'SELECT datname, pg_get_userbyid(datdba) FROM pg_database'",
	Remedy:     checks.Fixf("On the leader, give the database to the user of the same name (ALTER DATABASE … OWNER TO …)."),
	Sources:    []platform.Source{platform.SourceManualTroubleshooting.WithDetail("databases")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
}

var collationCheck = &checks.Check{
	ID:    "postgres.collation",
	Title: "The indexes of every database were built with the collation that the system has now",
	Why: "A newer operating system may sort text differently. An index that was built before then misses rows, " +
		"and a unique one lets duplicates in, while PostgreSQL only logs \"has a collation version mismatch\".",
	Manual: manualPsql + "-c '" + collationMismatchQuery + "'",
	Remedy: checks.Fixf("On the leader, in a maintenance window, run REINDEX DATABASE for each of these databases, " +
		"and then ALTER DATABASE … REFRESH COLLATION VERSION."),
	Sources:    []platform.Source{platform.SourceManualUpgrade.WithDetail("known issues: collation version mismatch")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.3",
}

var versionCheck = &checks.Check{
	ID:    "postgres.version",
	Title: "Every database node runs the same PostgreSQL version, and the one that the release needs",
	Why: "Carbonio supports one major version of PostgreSQL. Nodes with different major versions cannot " +
		"replicate; with different minor versions a failover also changes the version.",
	Manual:     manualPsql + "-c 'SHOW server_version'\nls /usr/lib/postgresql   # on Ubuntu\nls -d /usr/pgsql-*   # on RHEL",
	Remedy:     checks.Fixf("Run the same version of PostgreSQL %d on every database node.", supportedMajorVersion),
	Sources:    []platform.Source{platform.SourceReleaseNotes.WithDetail("25.6.0"), platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
}

var failureToleranceCheck = &checks.Check{
	ID:     "postgres.tolerance",
	Title:  "PostgreSQL can lose one more database node",
	Why:    "With only one node left, the next failure or reboot stops Carbonio.",
	Manual: manualPatronictl + "list",
	Remedy: checks.Fixf("Find out on a database node which member cannot take over, and bring it back.").
		Run("%s", listMembersCommand),
	Sources:    []platform.Source{platform.SourceManualHAConfiguration.WithDetail("two database nodes")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
	Clusters:   true,
}
