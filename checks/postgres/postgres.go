// Package postgres checks PostgreSQL. An HA platform has a database cluster: Patroni on every database node, PostgreSQL
// behind it, and HAProxy in front of it. Any other platform has one server, which systemd starts.
//
// There are seven probes. observe_patroni.go reads Patroni's REST API on every database node. observe_login.go runs SQL
// queries, with a configured login or as the local user postgres. observe_server.go tests whether the local PostgreSQL
// accepts connections, and observe_local.go reads the systemd units and the HAProxy statistics of the local node.
// It then connects through HAProxy as a client (observe_forwarding.go, observe_client.go). observe_instances.go reads
// the errors of the local server, and finds other servers on the node. observe_bootstraps.go reads from Consul which
// databases have ever been created.
// The Patroni and SQL results are combined into one clusterState for each node that ran the probes (state.go), and each
// state is judged separately. Start reading at judgePostgres in judge.go.
//
// Patroni elects the leader through a lock in a distributed configuration store (DCS), which in Carbonio is Consul.
// Messages call it Consul, except with --servers. The files remote_*.go have what a remote run adds.
// The playbook is Carbonio's HA setup for Ansible.
package postgres

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/probe/responsetime"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the PostgreSQL checks, their settings and their judge.
var Module = &checks.Module{
	Name:   "postgres",
	Topic:  "PostgreSQL",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		loginSetting,
		unverifiedLoginNodesSetting,
		replicaLagSetting,
		replayWaitSetting,
		connectionUsageSetting,
		slotRetainedWALSetting,
		wraparoundWarnSetting,
		wraparoundFailSetting,
		archiveWaitSetting,
		lockWaitSetting,
	},
	SecondLook:  &checks.SecondLook{Program: remote.Patroni.Program, Probe: patroniProbe, SilentMembers: findSilentMembers},
	Judge:       judgePostgres,
	Summarize:   summary.Func(summarize),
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
	postgresPort = 5432
	patroniPort  = 8008
	ldapPort     = 389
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
	"The PostgreSQL user, and the file or environment variable that holds its password. The login is used only to "+
		"read each server's status. If this is not set and carbonio-check runs as root on a database node, it connects to the local server's socket "+
		"as the user postgres.",
	"{user: carbonio_adm, password: {file: /root/carbonio-inventory_postgrespassword}}",
	platform.SourceManualTroubleshooting.WithDetail("databases"))

// unverifiedLoginNodesSetting lists the nodes that may receive the password without proving their identity. The setting
// is needed because Carbonio's PostgreSQL has no certificate.
var unverifiedLoginNodesSetting = &checks.Setting[[]string]{
	Key: "logins.postgres_unverified",
	Doc: "The database nodes to which the PostgreSQL credentials may be sent without TLS or with an unverified certificate. For other nodes, " +
		"TLS and a certificate that is valid for the node's name are required. The credentials are also sent to a local server that " +
		"runs as the user postgres.",
	Sample:  "[svc1.example.com, svc2.example.com]",
	Sources: []platform.Source{platform.SourcePolicy},
}

var replicaLagSetting = &checks.Setting[int]{
	Key:     "policy.postgres_lag",
	Default: 16,
	Unit:    "MiB",
	Doc: "How far an active replica may lag before a warning is reported. A replica that exceeds Patroni's " +
		"maximum_lag_on_failover always causes a warning.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(1, 1<<20),
}

var replayWaitSetting = &checks.Setting[platform.Duration]{
	Key:     "policy.postgres_replay_wait",
	Default: platform.Duration(2 * time.Minute),
	Unit:    "a duration, such as 2m",
	Doc: "Warn if a replica takes longer than this to replay the WAL that it has received. The replica's " +
		"recovery_min_apply_delay is added to this time. The check needs a login to the leader.",
	Sources: []platform.Source{platform.SourcePolicy},
	Within:  checks.Between(platform.Duration(time.Second), platform.Duration(7*24*time.Hour)),
}

var connectionUsageSetting = &checks.Setting[int]{
	Key:     "policy.postgres_connections",
	Default: 80,
	Unit:    "percent",
	Doc:     "A warning is reported if more than this percentage of PostgreSQL's connections is in use.",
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

var patroniProbe = &checks.Probe[patroniParams, patroniData]{
	Kind:    "member",
	Targets: patroniTargets,
	Observe: observePatroni,
	Certain: patroniData.isFullyComparedReplica,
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

var instancesProbe = &checks.Probe[checks.NoParams, instancesData]{
	Kind:     "instances",
	Optional: true,
	Root:     checks.RootForJournal,
	Targets:  instancesTargets,
	Observe:  observeInstances,
	Certain:  checks.AlwaysConclusive[instancesData],
}

var bootstrapsProbe = &checks.Probe[checks.NoParams, bootstrapsData]{
	Kind:     "bootstraps",
	Optional: true,
	Root:     "the Consul tokens of the database connectors are read",
	Targets:  bootstrapsTargets,
	Observe:  observeBootstraps,
	Certain:  checks.AlwaysConclusive[bootstrapsData],
}

var systemdUnitsProbe = &checks.Probe[checks.NoParams, []systemd.Unit]{
	Kind:    "service",
	Targets: systemdUnitTargets,
	Observe: observeUnits,
}

var haproxyProbe = &checks.Probe[haproxyParams, haproxyData]{
	Kind:    "haproxy",
	Timeout: haproxyTimeout,
	Targets: haproxyTargets,
	Observe: observeHAProxy,
	Certain: haproxyData.isCertain,
}

var (
	patroniProbeList      = []checks.AnyProbe{patroniProbe}
	patroniAndLoginProbes = []checks.AnyProbe{patroniProbe, loginProbe}
)

var serverCheck = &checks.Check{
	ID:       checks.PostgresServerID,
	Title:    "PostgreSQL is running on this database node and accepts connections",
	Headline: checks.Headline{Problem: "PostgreSQL takes no connections", Repair: "PostgreSQL takes connections again"},
	Why: "Files, Tasks, Chats and the Advanced modules all fail when PostgreSQL is down, unless another database node takes over. " +
		"Without a working server, every Consul service whose name ends in -db becomes critical.",
	Manual: "pg_isready -h 127.0.0.1   # on RHEL, it is in /usr/pgsql-16/bin",
	Remedy: checks.Fixf("Check the status of the PostgreSQL and Patroni services, and find out which process is listening on the database port.").
		InspectHere("systemctl list-units --all 'postgresql*' 'patroni*'\nss -lntp 'sport = :%d'", postgresPort),
	Sources: []platform.Source{
		platform.SourceManualTroubleshooting.WithDetail("databases"),
		platform.SourceInstallPlaybook.WithDetail("the database connectors use 127.0.0.1:5432"),
	},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDatabase},
	Probes:     []checks.AnyProbe{serverProbe, instancesProbe},
	NeedsNode:  "services",
	Limits: []string{
		"The ports of the node's other PostgreSQL clusters are read from postgresql.conf, without its includes.",
	},
}

var memberListAgreementCheck = &checks.Check{
	ID:       checks.PostgresAgreementID,
	Title:    "All database nodes respond and report the same cluster",
	Headline: checks.Headline{Problem: "Patroni's member lists differ", Repair: "Patroni's member lists match again"},
	Why:      "A node that is not a working member of the Patroni cluster cannot take over when the leader fails. " + responsetime.Rule,
	Manual:   "curl -s http://svc1.example.com:8008/cluster   # compare the output of all database nodes",
	Remedy: checks.Fixf("Compare Patroni's state, log and member list across the database nodes.").
		Inspect("systemctl status patroni\n%s\n%s", showJournalCommand, listMembersCommand),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml"),
		platform.SourcePatroniDocs,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
	Limits: []string{
		"If a member's REST API requires a client certificate, the Patroni checks of that member are unknown. The " +
			"API's server certificate is not verified.",
		limits.SlowMembers,
		"Patroni lists a dead member until its ttl expires, so a run that cannot reach a listed member waits that long. " +
			"Patroni then forgets the member, and a later run reports the loss only if --servers or the inventory names it.",
		"With --servers, a server that does not respond counts as lost unless Patroni lists its name or address.",
		"Older Patroni versions do not report a member's own name. A replica behind a tunnel may then be mistaken for " +
			"another replica that cannot be reached.",
	},
}

var leaderLockCheck = &checks.Check{
	ID:       checkid.PostgresUnlocked,
	Title:    "Every Patroni member can reach Consul, and one member holds the leader lock",
	Headline: checks.Headline{Problem: "Patroni cannot use its leader lock", Repair: "Patroni's leader lock works again"},
	Why: "If Patroni cannot renew its leader lock, PostgreSQL becomes read-only after 30 seconds and no other node takes over. " +
		"Carbonio then loses access to its databases, although PostgreSQL itself is healthy.",
	Manual: "curl -s http://svc1.example.com:8008/patroni   # cluster_unlocked, dcs_last_seen",
	Remedy: checks.Fixf("Check that the local Consul agent works and that Patroni's Consul token is still valid.").
		Inspect("consul members\njournalctl -u service-discover -n 50\ngrep -A4 ^consul: %s", patroniConfigPath),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: consul, ttl 30"),
		platform.SourcePatroniDocs,
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{patroniProbe, instancesProbe},
}

var leaderCheck = &checks.Check{
	ID:       checks.PostgresLeaderID,
	Title:    "Exactly one database node is the leader",
	Headline: checks.Headline{Problem: "PostgreSQL accepts no writes", Repair: "PostgreSQL accepts writes again"},
	Why: "Carbonio cannot use its databases without a working leader. If there are two leaders, their data becomes inconsistent. The check " +
		"also fails if the leader is known to refuse writes or new connections.",
	Manual: manualPatronictl + "list\ncurl -s -o /dev/null -w '%{http_code}\\n' http://svc1.example.com:8008/primary   # 200 on one node, 503 on all others",
	Remedy: checks.Fixf("On each database node, find out why Patroni does not acquire the leader lock.").
		Inspect("%s\n%s", listMembersCommand, showJournalCommand),
	Sources:    []platform.Source{platform.SourceManualRedundantStatus, platform.SourcePatroniDocs},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
	Limits: []string{
		"Without its DCS, Patroni lists no members. With --servers, a missing leader is then an outage only if you have named " +
			"the former leader, and every other server that you have named still streams from it or is stopped.",
		"A PostgreSQL that hangs under a working Patroni is noticed only if this machine can connect to its port.",
		"On a node that has lost both Consul and the leader, the result is unknown, because a leader may serve the nodes beyond its reach.",
		"With --servers, a standby cluster is a warning. That its leader has stopped streaming shows only since Patroni 3.0.4, " +
			"and its lag behind the primary cluster is not measured.",
	},
}

var replayLagMetric = &checks.Metric{
	Name:  "postgres_lag_bytes",
	Doc:   "The amount of WAL that the replica has not replayed yet.",
	Noise: 4 << 20,
}

var replicasCheck = &checks.Check{
	ID:       checks.PostgresReplicasID,
	Title:    "Every replica streams from the leader and keeps up with it",
	Headline: checks.Headline{Problem: "PostgreSQL replica is not in sync", Repair: "PostgreSQL replica is in sync again"},
	Why: "A replica that is disconnected or behind cannot replace the leader. Patroni does not promote a " +
		"replica that is more than 1 MiB behind. A replica must also replay all the WAL that it has received before it " +
		"takes over.",
	Manual: manualPatronictl + "list\n" + manualPsql +
		"-c 'SELECT application_name, state, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn) FROM pg_stat_replication'   # on the leader",
	Remedy: checks.Fixf("Read Patroni's log on the replica, and check that its disk has free space.").
		Inspect("%s\n%s", showJournalCommand, showWALDiskCommand),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: maximum_lag_on_failover 1048576"),
		cite.Page(platform.SourcePatroniDocs, "patronictl.html", "patronictl"),
		cite.Settings(replicaLagSetting, replayWaitSetting),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
	Needs:      []*checks.Check{memberListAgreementCheck},
	Metrics:    []*checks.Metric{replayLagMetric},
	Limits: []string{
		"A replica that has stopped replaying WAL, but whose lag is still within the limit, is detected only with a " +
			"login to the leader.",
		"A replica that is delayed on purpose is recognized by a login to it, or by a tag that excludes it from " +
			"failover. A lag in bytes above the limit is reported even for such a replica.",
		"If a remote run cannot reach a replica or its leader, it uses the lag that Patroni lists, which is a few " +
			"seconds old. That list shows a lost connection since Patroni 3.0.4, and a stalled replay since 4.1. It does not " +
			"show whether WAL arrives, so a replica with a listed lag is not counted as ready to take over.",
		"While nothing is written, a cut connection shows only after PostgreSQL's wal_sender_timeout, by default a minute.",
	},
}

var failoverPausedCheck = &checks.Check{
	ID:       "postgres.paused",
	Title:    "Automatic failover is not paused",
	Headline: checks.Headline{Problem: "PostgreSQL failover is paused", Repair: "PostgreSQL failover is active again"},
	Why: "No replica takes over while Patroni is paused. The databases then stay down until an " +
		"administrator intervenes.",
	Manual: manualPatronictl + "list   # reports Maintenance mode: on",
	Remedy: checks.Fixf("When the maintenance is over, resume automatic failover with patronictl resume. First back up the data "+
		"directory of every former leader, because Patroni then discards the commits that the new leader lacks.").
		Inspect("%s", listMembersCommand),
	Sources:    []platform.Source{cite.Page(platform.SourcePatroniDocs, "pause.html", "pause")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var timelineCheck = &checks.Check{
	ID:       "postgres.timeline",
	Title:    "The leader is on the newest timeline and has not changed recently",
	Headline: checks.Headline{Problem: "PostgreSQL's leader has changed", Repair: "PostgreSQL's leader is stable again"},
	Why: "A leader on an old or duplicate PostgreSQL timeline is missing data. Unplanned failovers are an early sign of a failing " +
		"node. Each failover starts a new timeline. If two nodes started the same timeline, they contain different data even " +
		"though replication works.",
	Manual: manualPatronictl + "history\ncurl -s http://svc1.example.com:8008/history",
	Remedy: checks.Fixf("Check the log on each database node to see why the leader changed. After a planned switchover, " +
		"no action is needed, and the warning ends after 24 hours.").
		Inspect("journalctl -u patroni --since -1day | grep -iE 'promot|demot|lock'"),
	Sources:    []platform.Source{platform.SourcePolicy.WithDetail("failovers within a day"), platform.SourcePatroniDocs},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var configurationCheck = &checks.Check{
	ID:       "postgres.configuration",
	Title:    "Patroni's settings match the values that Carbonio's installer sets",
	Headline: checks.Headline{Problem: "Patroni's settings were changed", Repair: "Patroni's settings are restored"},
	Why: "Changed settings can cause unnecessary failovers, slow failovers or lost writes. With a shorter ttl or " +
		"retry_timeout, a brief Consul outage triggers a failover. Longer values delay a failover. A larger " +
		"maximum_lag_on_failover allows a failover to lose more writes.",
	Manual: "curl -s http://svc1.example.com:8008/config",
	Remedy: checks.Fixf(
		"On a database node, set ttl to 30, loop_wait and retry_timeout to 10, and maximum_lag_on_failover to 1048576.").
		Run("%s", patronictl("edit-config")),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml"),
		cite.Page(platform.SourcePatroniDocs, "dynamic_configuration.html", "dynamic configuration"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
}

var pendingRestartCheck = &checks.Check{
	ID:       "postgres.pending",
	Title:    "No PostgreSQL restart or switchover is pending or scheduled",
	Headline: checks.Headline{Problem: "PostgreSQL awaits a restart", Repair: "PostgreSQL no longer awaits a restart"},
	Why: "A restart or switchover interrupts all database connections. A changed setting that needs a restart may take " +
		"effect unexpectedly at the next failover.",
	Manual: manualPatronictl + "list   # the columns Pending restart and Scheduled restart, and the lines below the table",
	Remedy: checks.Fixf("List the pending and scheduled restarts on a database node.").Inspect("%s", listMembersCommand),
	Sources: []platform.Source{
		platform.SourcePatroniDocs.WithDetail("scheduled_switchover, scheduled_restart, pending_restart"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniProbeList,
	Since:      "0.2",
}

const loginLimit = "The check must log in to PostgreSQL. Run it as root on a database node, or configure " +
	"logins.postgres."

var connectionsCheck = &checks.Check{
	ID:       checkid.PostgresConnections,
	Title:    "PostgreSQL accepts logins and has free connections on every database node",
	Headline: checks.Headline{Problem: "PostgreSQL is low on connections", Repair: "PostgreSQL has connections again"},
	Why: "When all connections are in use, Carbonio's services cannot log in to their databases. Patroni keeps its own " +
		"connection open, so Patroni and HAProxy still report a healthy leader. The connection limits of Carbonio's roles " +
		"and databases are checked too.",
	Manual: manualPsql + "-c 'SELECT count(*), current_setting($$max_connections$$) FROM pg_stat_activity'",
	Remedy: checks.Fixf("Find out which clients hold the connections, and restart the service that holds too many.").
		Inspect("%s", psql("-c 'SELECT usename, client_addr, state, count(*) FROM pg_stat_activity GROUP BY 1, 2, 3 ORDER BY 4 DESC'")),
	Sources:    []platform.Source{cite.Settings(connectionUsageSetting), platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.2",
	Limits: []string{
		loginLimit,
		"Without a login, a leader that has run out of connections is noticed only when those reserved for superusers " +
			"are in use too.",
	},
}

var writesCheck = &checks.Check{
	ID:       "postgres.writes",
	Title:    "PostgreSQL and Carbonio's databases accept writes",
	Headline: checks.Headline{Problem: "PostgreSQL completes no writes", Repair: "PostgreSQL accepts writes again"},
	Why: "Files, Tasks, Chats and the Advanced modules cannot save anything while their database is read-only or its commits hang. " +
		"Commits hang while a required synchronous standby is missing. The server still accepts logins, so health checks pass. " +
		"This check reads the server's settings and state, and writes nothing.",
	Manual: manualPsql + `-c 'SELECT pg_is_in_recovery()' -c 'SHOW default_transaction_read_only' -c '\drds'` + "\n" +
		manualPsql + "-c 'SHOW synchronous_standby_names' -c 'SELECT application_name, sync_state FROM pg_stat_replication'",
	Remedy: checks.Fixf("Find out where default_transaction_read_only is set, and turn it off.").
		Inspect("%s", psql(`-c 'SHOW default_transaction_read_only' -c '\drds'`)),
	Sources:    []platform.Source{platform.SourceManualTroubleshooting.WithDetail("databases")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Limits:     []string{loginLimit},
}

var transactionAgeMetric = &checks.Metric{
	Name:  "postgres_xid_age_transactions",
	Doc:   "The age of the oldest transaction ID or multixact ID that is not frozen.",
	Noise: 200e6, // PostgreSQL's default autovacuum_freeze_max_age, up to which the age normally grows
}

var wraparoundCheck = &checks.Check{
	ID:       "postgres.wraparound",
	Title:    "PostgreSQL is not at risk of transaction ID wraparound",
	Headline: checks.Headline{Problem: "PostgreSQL risks ID wraparound", Repair: "PostgreSQL's wraparound risk is over"},
	Why: "PostgreSQL refuses all writes when its oldest transaction ID is about 2.1 billion transactions old. " +
		"Autovacuum normally prevents this, but an old transaction or an unused replication slot can block autovacuum's cleanup.",
	Manual: manualPsql + "-c 'SELECT datname, age(datfrozenxid), mxid_age(datminmxid) FROM pg_database'",
	Remedy: wraparoundRemedy,
	Sources: []platform.Source{
		cite.Settings(wraparoundWarnSetting, wraparoundFailSetting),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Metrics:    []*checks.Metric{transactionAgeMetric},
	Limits:     []string{loginLimit},
}

// blockersQuery lists the sessions that other sessions wait for.
const blockersQuery = "SELECT pid, usename, datname, state, xact_start FROM pg_stat_activity " +
	"WHERE pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM pg_locks WHERE NOT granted)"

var locksCheck = &checks.Check{
	ID:       "postgres.locks",
	Title:    "No transaction blocks other sessions for a long time",
	Headline: checks.Headline{Problem: "PostgreSQL sessions are blocked", Repair: "PostgreSQL sessions run again"},
	Why: "Users' requests hang while their database session waits for a lock, and the waiting sessions can use up all connections. " +
		"Advisory locks are ignored, and the text of queries is never read.",
	Manual: manualPsql + "-c '" + blockersQuery + "'",
	Remedy: checks.Fixf("Find the blocking session. Terminate it unless it is doing necessary work, such as a backup.").
		Inspect("%s", psql("-c '"+blockersQuery+"' -c 'TABLE pg_prepared_xacts'")),
	Sources:    []platform.Source{cite.Settings(lockWaitSetting)},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Limits:     []string{loginLimit},
}

var archiveCheck = &checks.Check{
	ID:       "postgres.archive",
	Title:    "WAL archiving keeps up, if it is enabled",
	Headline: checks.Headline{Problem: "PostgreSQL's WAL archive lags", Repair: "PostgreSQL's WAL archive caught up"},
	Why: "PostgreSQL keeps every WAL segment until it is archived, so a broken archiver fills the disk and stops the server. " +
		"Backups that rely on the archive are also incomplete.",
	Manual: manualPsql + "-c 'TABLE pg_stat_archiver' -c 'SELECT * FROM pg_ls_archive_statusdir()'",
	Remedy: checks.Fixf("Check the archive command and its destination. Do not delete WAL files manually.").
		Inspect("%s", psql("-c 'SHOW archive_command' -c 'TABLE pg_stat_archiver'")),
	Sources:    []platform.Source{cite.Settings(archiveWaitSetting, slotRetainedWALSetting)},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Limits:     []string{loginLimit},
}

var replicationSlotsCheck = &checks.Check{
	ID:       "postgres.slots",
	Title:    "Unused replication slots do not retain too much WAL",
	Headline: checks.Headline{Problem: "a PostgreSQL slot is far behind", Repair: "PostgreSQL's slots keep up again"},
	Why: "An unused replication slot retains WAL until the disk is full and PostgreSQL stops. If a slot has lost WAL, its " +
		"replica can no longer catch up.",
	Manual: manualPsql + "-c 'SELECT slot_name, active, wal_status, restart_lsn FROM pg_replication_slots'",
	Remedy: checks.Fixf("Find out which replica or backup server uses the slot, and start it. Drop the slot only if that "+
		"server is gone for good, because it cannot catch up afterwards.").
		Inspect("%s", psql("-c 'SELECT slot_name, active, wal_status, restart_lsn FROM pg_replication_slots'")),
	Sources: []platform.Source{
		cite.Settings(slotRetainedWALSetting),
		platform.SourceHAPlaybook.WithDetail("patroni.config.yaml: use_slots true"),
	},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.2",
	Limits:     []string{loginLimit},
}

var patroniUnitCheck = &checks.Check{
	ID:       "postgres.service",
	Title:    "PostgreSQL is started by Patroni, not by systemd",
	Headline: checks.Headline{Problem: "Patroni is not running", Repair: "Patroni runs again"},
	Why: "If systemd starts PostgreSQL outside the cluster, Patroni cannot manage that server, and writes may not be replicated. " +
		"Patroni itself must be running and enabled at boot.",
	Manual: "systemctl is-enabled postgresql.service postgresql-16.service patroni.service\n" +
		"systemctl is-active postgresql@16-main.service patroni.service",
	Remedy: checks.Fixf("Enable Patroni at boot, and disable the PostgreSQL unit.").
		RunHere("systemctl disable %s", serverUnit).
		Do(fix.EnableUnit{Unit: programs.Patroni.UnitFile()}),
	Sources:    []platform.Source{platform.SourceHAPlaybook.WithDetail("install_patroni")},
	Phases:     healthPhaseOnly,
	Components: []platform.Component{platform.ComponentDatabase},
	Probes:     []checks.AnyProbe{systemdUnitsProbe},
	NeedsNode:  "services",
}

var haproxyCheck = &checks.Check{
	ID:       checkid.PostgresHAProxy,
	Title:    "HAProxy on this node is listening and forwards to the right servers",
	Headline: checks.Headline{Problem: "HAProxy cannot use a backend", Repair: "HAProxy forwards correctly again"},
	Why: "Carbonio's services reach PostgreSQL and LDAP through the local HAProxy, so they fail if it is down or " +
		"misconfigured. HAProxy's configuration must list all database and LDAP servers, and only the leader may receive " +
		"writes. The check connects through HAProxy as the installed services do, until PostgreSQL asks for a password. It " +
		"fails if pg_hba.conf refuses them, if HAProxy's connection limit keeps them out, or if they get no answer for " +
		"longer than a failover takes. It also reports a standby to which they could not follow a failover.",
	Manual: "ss -lnt 'sport = :5432 or sport = :389 or sport = :7000'\n" +
		"curl -s 'http://127.0.0.1:7000/;csv' | cut -d, -f1,2,3,5,7,18,37",
	Remedy: checks.Fixf("Validate HAProxy's configuration, and check its log for failed health checks.").
		InspectHere("haproxy -c -f %s\njournalctl -u haproxy -n 50", cluster.HAProxyConfigPath),
	Sources: []platform.Source{platform.SourceHAPlaybook.WithDetail("haproxy.cfg")},
	Phases:  healthPhaseOnly,
	// HAProxy's statistics show which server receives writes, and Patroni reports which one should.
	Probes:    []checks.AnyProbe{haproxyProbe, patroniProbe},
	NeedsNode: "HAProxy",
	Limits: []string{
		"With several database nodes, HAProxy is expected where Carbonio's playbook installs it. If your only " +
			"mailstore uses another balancer, the check reports an outage that does not exist. Skip it there.",
		"The check sends no password, so it misses a wrong password and a missing role or database. It accepts a " +
			"hostssl line, although that refuses a service which turns TLS off.",
		"It uses the role names of Carbonio's bootstrap scripts, and core for the Advanced modules. It does not try " +
			"the roles of the video recorder and of push notifications, or a name that was changed in Consul.",
		limits.Sentence("While HAProxy forwards to a server that does not answer, the check waits at least %s for a "+
			"failover, whatever --timeout is.", playbookFailoverTime),
	},
}

var databaseOwnersCheck = &checks.Check{
	ID:       "postgres.databases",
	Title:    "Every Carbonio database is owned by the user of the same name",
	Headline: checks.Headline{Problem: "a service's database is missing", Repair: "the service's database now exists"},
	Why: "Files, Tasks and Chats cannot work without their databases, and an upgrade fails if a database has the wrong owner. " +
		"Each service changes its own tables during an upgrade, and otherwise logs \"permission denied for database\".",
	Manual:     manualPsql + "-c 'SELECT datname, pg_get_userbyid(datdba) FROM pg_database'",
	Remedy:     checks.Fixf("On the leader, change the database's owner to the user of the same name."),
	Sources:    []platform.Source{platform.SourceManualTroubleshooting.WithDetail("databases")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe, instancesProbe, bootstrapsProbe},
	Wants:      loginSetting,
	Limits: []string{
		loginLimit,
		"A database that exists but is empty is not noticed.",
		"That a missing database once existed is known only for Files, Tasks and Chats, and only if the run includes " +
			"root on a node with their connectors. A bootstrap that failed after it stored its record in Consul counts " +
			"too.",
		"The fix offers a bootstrap only if another of these services has both its record and its database, so a new " +
			"installation gets advice.",
		"Other PostgreSQL clusters are found only in /etc/postgresql, /var/lib/postgresql and /var/lib/pgsql. The " +
			"check does not log in to them.",
	},
}

var collationCheck = &checks.Check{
	ID:       "postgres.collation",
	Title:    "The indexes of every database match the operating system's collation version",
	Headline: checks.Headline{Problem: "PostgreSQL needs a reindex", Repair: "PostgreSQL's collations match again"},
	Why: "After an operating system upgrade changes the sort order, old indexes can miss rows and allow duplicates. " +
		"PostgreSQL only logs the warning \"has a collation version mismatch\".",
	Manual:     manualPsql + "-c '" + collationMismatchQuery + "'",
	Remedy:     checks.Fixf("In a maintenance window, reindex each of these databases on the leader, and then refresh its collation version."),
	Sources:    []platform.Source{platform.SourceManualUpgrade.WithDetail("known issues: collation version mismatch")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{loginProbe},
	Wants:      loginSetting,
	Since:      "0.3",
	Limits:     []string{loginLimit},
}

var versionCheck = &checks.Check{
	ID:       "postgres.version",
	Title:    "All database nodes run the same, supported PostgreSQL version",
	Headline: checks.Headline{Problem: "PostgreSQL versions differ", Repair: "PostgreSQL versions match again"},
	Why: "Carbonio supports only one major version of PostgreSQL, and different major versions cannot replicate. If the " +
		"minor versions differ, a failover also changes the version.",
	Manual:     manualPsql + "-c 'SHOW server_version'\nls /usr/lib/postgresql   # on Ubuntu\nls -d /usr/pgsql-*   # on RHEL",
	Remedy:     checks.Fixf("Run the same version of PostgreSQL %d on every database node.", support.PostgresVersion),
	Sources:    []platform.Source{platform.SourceReleaseNotes.WithDetail("25.6.0"), platform.SourceManualHAConfiguration},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     patroniAndLoginProbes,
	Limits: []string{
		"If the Carbonio release is newer than any that carbonio-check knows, a newer PostgreSQL passes. Some fixes still " +
			"name the paths and the unit of the known version.",
	},
}

var failureToleranceCheck = &checks.Check{
	ID:       "postgres.tolerance",
	Title:    "PostgreSQL can survive the loss of one more database node",
	Headline: checks.Headline{Problem: "PostgreSQL has no node to spare", Repair: "PostgreSQL is redundant again"},
	Why:      "Without a replica that can take over, the next failure or reboot of the leader stops Carbonio.",
	Manual:   manualPatronictl + "list",
	Remedy: checks.Fixf("On a database node, find out which replica cannot take over, and repair it.").
		Inspect("%s", listMembersCommand),
	Sources:    []platform.Source{platform.SourceManualHAConfiguration.WithDetail("two database nodes")},
	Phases:     healthPhaseOnly,
	Components: clientComponents,
	Probes:     []checks.AnyProbe{patroniProbe, loginProbe, haproxyProbe, standbyPort.Probe, forwarding.Probe},
	Clusters:   true,
	Limits:     []string{limits.OwnConnections, limits.Spares},
}
