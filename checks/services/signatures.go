package services

import (
	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// logSignature is a text in a log that indicates one known fault.
type logSignature struct {
	log logSource
	// pattern is matched as a plain substring of a log line.
	pattern string
	meaning string
	remedy  checks.Remedy
	source  platform.Source
	// blockedPort is the port that a firewall blocks, if that is the fault.
	blockedPort firewall.PortRange
	// needsDatabase is set if a stopped PostgreSQL explains the line.
	needsDatabase bool
	// needsDataDisk is set if a failure of the service's disk explains the line.
	needsDataDisk bool
}

const (
	meshAgentJournal      = "service-discover"
	patroniJournal        = "patroni"
	kafkaJournal          = "carbonio-kafka"
	slapdJournal          = "carbonio-openldap"
	mailboxLogPath        = "/opt/zextras/log/mailbox.log"
	ubuntuPostgresLogPath = "/var/log/postgresql/postgresql-16-main.log"
	rhelPostgresLogDir    = "/var/lib/pgsql/16/data/log"
	pendingSetupsLogDir   = "/var/log/pending-setups"
	mailLogPath           = "/var/log/carbonio.log"
)

// componentsByJournal maps a systemd unit to the components on whose nodes its journal is read.
// The journal of any other unit is read on every node.
var componentsByJournal = map[string][]platform.Component{
	patroniJournal: {platform.ComponentDatabase},
	kafkaJournal:   {platform.ComponentKafka},
	slapdJournal:   {platform.ComponentDirectory, platform.ComponentDirectoryReplica},
}

// These messages describe two Kafka faults.
// Each fault is matched by two log patterns, because Kafka's wording depends on its version.
const (
	kafkaUnformattedMessage  = "Kafka does not start: its data directory has no meta.properties"
	kafkaWrongClusterMessage = "Kafka does not start: its meta.properties is of another cluster"
)

var (
	findKafkaDataRemedy = checks.Fixf("Check that the disk of Kafka's data directory is mounted, before you format anything.").
				RunHere("grep ^log.dirs /opt/kafka/config/server.properties\nfindmnt --real").
				Repeatable()
	compareClusterIDsRemedy = checks.Fixf(
		"Compare the cluster ID with that of the other brokers. If all of them fail, ZooKeeper has lost its data.").
		RunHere("grep -r --include=meta.properties cluster.id /var/lib/queue").
		Repeatable()
)

// These faults can show in several logs.
var (
	lostBrokerTokenSignature = logSignature{
		pattern: `lacks permission 'key:write' on "rabbitmq/default/startup_lock"`,
		meaning: "the message broker has lost its token for the mesh, and does not start",
		remedy: checks.Fixf("Give the broker a new token. The command asks for the cluster credential password.").
			RunHere("carbonio-message-broker setup"),
		source: platform.SourceManualTroubleshooting.WithDetail("RabbitMQ"),
	}
	collationSignature = logSignature{
		pattern: "has a collation version mismatch",
		meaning: "indexes of PostgreSQL were built on a system that may sort text differently",
		remedy: checks.Fixf("On the database server or the leader, REINDEX each database, and then REFRESH its COLLATION VERSION. " +
			"The check postgres.collation gives the commands."),
		source: platform.SourceManualUpgrade.WithDetail("known issues"),
	}
)

// in returns the signature for the given log.
func (s logSignature) in(log logSource) logSignature {
	s.log = log
	return s
}

// logSignatures lists the log texts that indicate known faults.
// They come from the troubleshooting pages of the Carbonio manual and from the programs' sources.
// The order matters, because a log line counts only for the first signature that it contains.
var logSignatures = []logSignature{
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "refusing to rejoin cluster because server has been offline",
		meaning: "this mesh server was away for too long, and does not join again by itself",
		remedy: checks.Fixf("If the server is still down, remove the record of when it last ran, and start it.").
			RunHere("rm -f /var/lib/service-discover/data/server_metadata.json").
			Do(fix.StartUnit{Unit: meshAgentUnit}),
		source: platform.SourceManualTroubleshooting.WithDetail("mesh, rejoin the cluster"),
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "UDP probes failed, network may be misconfigured",
		meaning: "8301/udp is blocked, or its addresses are translated, between this node and another",
		remedy: checks.Fixf("Do the same on the node that the log names, and check that no address is translated.").
			RunHere("journalctl -u service-discover --since -1h | grep 'UDP probes failed'").
			Repeatable(),
		source:      platform.SourceConsulDocs,
		blockedPort: firewall.PortRange{Protocol: "udp", First: 8301},
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "no ldap URLs defined in localconfig",
		meaning: "the mesh agent does not start: the local configuration names no directory",
		remedy: checks.Fixf("Set ldap_url in the local configuration to the LDAP servers. This command shows its value.").
			RunHere("%s", fix.AsZextras("zmlocalconfig ldap_url")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "failed to connect to ldap",
		meaning: "the mesh agent does not start while the directory does not respond",
		remedy: checks.Fixf("Check that each of these LDAP servers responds on port 389.").
			RunHere("%s", fix.AsZextras("zmlocalconfig ldap_url")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap: LDAP Result Code 49",
		meaning: "the mesh agent does not start: the directory refuses this node's password",
		remedy: checks.Fixf("Compare this checksum of the password with the one on the LDAP master.").
			RunHere("%s | sha256sum", fix.AsZextras("zmlocalconfig -s zimbra_ldap_password")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap",
		meaning: "the mesh agent does not start: it cannot search the directory",
		remedy: checks.Fixf("Repeat the search, to see why it fails.").
			RunHere("%s", fix.AsZextras("carbonio prov -l gas service-discover")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "server NOT present in ldap",
		meaning: "the mesh agent does not start: the directory does not list this node as a mesh server",
		remedy: checks.Fixf("Run the check that prints the command for adding the node.").
			RunHere("carbonio-check mesh.ldap").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "agent must NOT be present in ldap",
		meaning: "the mesh agent does not start: the directory lists this node as a mesh server, which it is not",
		remedy: checks.Fixf("Run the check that prints the command for removing the node.").
			RunHere("carbonio-check mesh.ldap").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to read ldap configuration",
		meaning: "the mesh agent does not start: it cannot read localconfig.xml",
		remedy: checks.Fixf("Check that the file exists and is readable. It is written by carbonio-bootstrap.").
			RunHere("ls -l /opt/zextras/conf/localconfig.xml").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "Failed to read input file",
		meaning: "the mesh agent does not start: it cannot read main.json",
		remedy: checks.Fixf("Check that the file exists and is readable. It is written by the setup of service-discover.").
			RunHere("ls -l /etc/zextras/service-discover/main.json").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "cannot find user 'service-discover'",
		meaning: "the mesh agent does not start: its user does not exist",
		remedy: checks.Fixf("Restore the user service-discover, with the ID that owns its data.").
			RunHere("getent passwd service-discover\nls -lnd /var/lib/service-discover").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "consul execute failed",
		meaning: "the mesh agent does not start: it cannot run /usr/bin/consul",
		remedy: checks.Fixf("Reinstall the package that owns /usr/bin/consul. This command names it.").
			RunHere("%s /usr/bin/consul", shell.PerOS(shell.Commandf("dpkg -S"), shell.Commandf("rpm -qf"))).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	// The mesh agent logs that it has refused the broker's request.
	lostBrokerTokenSignature.in(logSource{Unit: meshAgentJournal}),
	lostBrokerTokenSignature.in(logSource{Unit: "carbonio-message-broker"}),
	{
		log:     logSource{Unit: "carbonio-configd"},
		pattern: "libbsd.so.0",
		meaning: "netcat lacks a library, so that services which ask configd before they start do not start",
		remedy: checks.Fixf("Install the library.").
			RunHere("%s", shell.PerOS(shell.Commandf("apt-get install -y libbsd0"), shell.Commandf("dnf install -y libbsd"))),
		source: platform.SourceReleaseNotes.WithDetail("known issues"),
	},
	{
		log:     logSource{File: mailboxLogPath},
		pattern: "Connection to 127.78.0.25:20000 refused",
		meaning: "the mailbox reaches no database: its sidecar, HAProxy or PostgreSQL does not respond",
		remedy: checks.Fixf("Check the sidecars, HAProxy and PostgreSQL.").
			RunHere("systemctl list-units --all 'carbonio-*sidecar*' 'haproxy*' 'postgresql*'").
			Repeatable(),
		source:        platform.SourceManualTroubleshooting.WithDetail("database"),
		needsDatabase: true,
	},
	{
		log:     logSource{File: mailboxLogPath},
		pattern: "permission denied for database",
		meaning: "a module of the mailbox may not use its database, which has the wrong owner",
		remedy: checks.Fixf("On the database server, list the owners. Each database must belong to the user of the same name.").
			Run("%s", fix.AsUser("postgres", "psql -l")).
			Repeatable(),
		source: platform.SourceManualTroubleshooting.WithDetail("database"),
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Setup script failed, keeping it",
		meaning: "the last run of pending-setups has failed for a service",
		remedy: checks.Fixf("Read the newest log in this directory, remove the cause, and run pending-setups again.").
			RunHere("ls -lt " + pendingSetupsLogDir).
			Repeatable(),
		source: platform.SourceManualPendingSetups,
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Cannot access to bootstrap token",
		meaning: "the last run of pending-setups was given a wrong password of the cluster credentials",
		remedy:  pendingSetupsRemedy,
		source:  platform.SourceManualPendingSetups,
	},
	collationSignature.in(logSource{Unit: patroniJournal}),
	collationSignature.in(logSource{File: ubuntuPostgresLogPath}),
	collationSignature.in(logSource{File: rhelPostgresLogDir}),
	{
		log:     logSource{Unit: patroniJournal},
		pattern: "system ID mismatch",
		meaning: "Patroni does not start: the data of this node's PostgreSQL are of another cluster",
		remedy: checks.Fixf("Confirm with patronictl that another node is the leader and has the data. " +
			"Only then move this node's data directory aside and start Patroni, which copies the data anew."),
		source: platform.SourcePatroniDocs,
	},
	{
		log:           logSource{Unit: kafkaJournal},
		pattern:       "No `meta.properties` found in",
		meaning:       kafkaUnformattedMessage,
		remedy:        findKafkaDataRemedy,
		needsDataDisk: true,
		source:        platform.SourceKafkaDocs,
	},
	{
		log:           logSource{Unit: kafkaJournal},
		pattern:       "No readable meta.properties files found",
		meaning:       kafkaUnformattedMessage,
		remedy:        findKafkaDataRemedy,
		needsDataDisk: true,
		source:        platform.SourceKafkaDocs,
	},
	{
		log:     logSource{Unit: kafkaJournal},
		pattern: "in meta.properties. The broker is trying to join the wrong cluster",
		meaning: kafkaWrongClusterMessage,
		remedy:  compareClusterIDsRemedy,
		source:  platform.SourceKafkaDocs,
	},
	{
		log:     logSource{Unit: kafkaJournal},
		pattern: "Invalid cluster.id in",
		meaning: kafkaWrongClusterMessage,
		remedy:  compareClusterIDsRemedy,
		source:  platform.SourceKafkaDocs,
	},
	{
		log:     logSource{Unit: slapdJournal},
		pattern: "Permission denied",
		meaning: "the directory server was denied a file or a port: after a restore as root, its files are root's",
		remedy: checks.Fixf("List the files with a wrong owner, and give them back to zextras:zextras with chown.").
			RunHere("find /opt/zextras/data/ldap ! -user zextras -ls").
			Repeatable(),
		source: platform.SourceOpenLDAPDocs,
	},
}
