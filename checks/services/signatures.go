package services

import (
	"carbonio-check/checks"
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
}

const (
	meshAgentJournal    = "service-discover"
	patroniJournal      = "patroni"
	kafkaJournal        = "carbonio-kafka"
	slapdJournal        = "carbonio-openldap"
	mailboxLogPath      = "/opt/zextras/log/mailbox.log"
	pendingSetupsLogDir = "/var/log/pending-setups"
	restartMeshCommand  = "systemctl restart service-discover"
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
	findKafkaDataRemedy     = checks.RunHere("grep ^log.dirs /opt/kafka/config/server.properties; findmnt --real     # see that its disk is mounted before you format anything").Repeatable()
	compareClusterIDsRemedy = checks.RunHere("grep -r --include=meta.properties cluster.id /var/lib/queue     # compare with the other brokers; if all fail so, ZooKeeper has lost its data").Repeatable()
)

// logSignatures lists the log texts that indicate known faults.
// They come from the troubleshooting pages of the Carbonio manual and from the programs' sources.
// The order matters, because a log line counts only for the first signature that it contains.
var logSignatures = []logSignature{
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "refusing to rejoin cluster because server has been offline",
		meaning: "this mesh server was away for too long, and does not join again by itself",
		remedy:  checks.RunHere("rm /var/lib/service-discover/data/server_metadata.json\n" + restartMeshCommand),
		source:  platform.SourceManualTroubleshooting.WithDetail("mesh, rejoin the cluster"),
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "UDP probes failed, network may be misconfigured",
		meaning: "8301/udp is blocked, or its addresses are translated, between this node and another",
		remedy:  checks.RunHere("journalctl -u service-discover --since -1h | grep 'UDP probes failed'     # names the node; open 8301/udp in both directions").Repeatable(),
		source:  platform.SourceConsulDocs,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "no ldap URLs defined in localconfig",
		meaning: "the mesh agent does not start: the local configuration names no directory",
		remedy:  checks.RunHere("su - zextras -c 'zmlocalconfig ldap_url'").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "failed to connect to ldap",
		meaning: "the mesh agent does not start while the directory does not respond",
		remedy:  checks.RunHere("su - zextras -c 'zmlocalconfig ldap_url'     # each of these must respond on port 389").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap: LDAP Result Code 49",
		meaning: "the mesh agent does not start: the directory refuses this node's password",
		remedy:  checks.RunHere("su - zextras -c 'zmlocalconfig -s zimbra_ldap_password' | sha256sum     # must be the same as on the directory master").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap",
		meaning: "the mesh agent does not start: it cannot search the directory",
		remedy:  checks.RunHere("su - zextras -c 'carbonio prov -l gas service-discover'     # the same search").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "server NOT present in ldap",
		meaning: "the mesh agent does not start: the directory does not list this node as a mesh server",
		remedy:  checks.RunHere("carbonio-check mesh.ldap     # prints the command that adds it").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "agent must NOT be present in ldap",
		meaning: "the mesh agent does not start: the directory lists this node as a mesh server, which it is not",
		remedy:  checks.RunHere("carbonio-check mesh.ldap     # prints the command that removes it").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to read ldap configuration",
		meaning: "the mesh agent does not start: it cannot read localconfig.xml",
		remedy:  checks.RunHere("ls -l /opt/zextras/conf/localconfig.xml     # carbonio-bootstrap writes it").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "Failed to read input file",
		meaning: "the mesh agent does not start: it cannot read main.json",
		remedy:  checks.RunHere("ls -l /etc/zextras/service-discover/main.json     # service-discover setup writes it").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "cannot find user 'service-discover'",
		meaning: "the mesh agent does not start: its user does not exist",
		remedy:  checks.RunHere("getent passwd service-discover; ls -lnd /var/lib/service-discover     # the user must have the ID that owns the data").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "consul execute failed",
		meaning: "the mesh agent does not start: it cannot run /usr/bin/consul",
		remedy:  checks.RunHere("ls -l /usr/bin/consul; dpkg -S /usr/bin/consul || rpm -qf /usr/bin/consul     # reinstall that package").Repeatable(),
		source:  platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: "carbonio-message-broker"},
		pattern: `lacks permission 'key:write' on "rabbitmq/default/startup_lock"`,
		meaning: "the message broker has lost its token for the mesh, and does not start",
		remedy:  checks.RunHere("carbonio-message-broker setup"),
		source:  platform.SourceManualTroubleshooting.WithDetail("RabbitMQ"),
	},
	{
		log:     logSource{Unit: "carbonio-configd"},
		pattern: "libbsd.so.0",
		meaning: "netcat lacks a library, so that services which ask configd before they start do not start",
		remedy:  checks.RunHere("dnf install -y libbsd"),
		source:  platform.SourceReleaseNotes.WithDetail("known issues"),
	},
	{
		log:     logSource{File: mailboxLogPath},
		pattern: "Connection to 127.78.0.25:20000 refused",
		meaning: "the mailbox reaches no database: its sidecar, HAProxy or PostgreSQL does not respond",
		remedy:  checks.RunHere("systemctl status 'carbonio-*sidecar' haproxy").Repeatable(),
		source:  platform.SourceManualTroubleshooting.WithDetail("database"),
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Setup script failed, keeping it",
		meaning: "the last run of pending-setups has failed for a service",
		remedy:  checks.RunHere("ls -t /var/log/pending-setups | head -1     # why; then pending-setups -a").Repeatable(),
		source:  platform.SourceManualPendingSetups,
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Cannot access to bootstrap token",
		meaning: "the last run of pending-setups was given a wrong password of the cluster credentials",
		remedy:  checks.RunHere("pending-setups -a"),
		source:  platform.SourceManualPendingSetups,
	},
	{
		log:     logSource{Unit: patroniJournal},
		pattern: "has a collation version mismatch",
		meaning: "indexes of PostgreSQL were built on a system that may sort text differently",
		remedy:  checks.Advise("on the leader, REINDEX each database and then REFRESH its COLLATION VERSION; with logins.postgres set, postgres.collation gives the commands"),
		source:  platform.SourceManualUpgrade.WithDetail("known issues"),
	},
	{
		log:     logSource{Unit: patroniJournal},
		pattern: "system ID mismatch",
		meaning: "Patroni does not start: the data of this node's PostgreSQL are of another cluster",
		remedy:  checks.Advise("see with patronictl list that another node leads and has the data. Only then move this node's data directory aside and start patroni, which copies it anew"),
		source:  platform.SourcePatroniDocs,
	},
	{
		log:     logSource{Unit: kafkaJournal},
		pattern: "No `meta.properties` found in",
		meaning: kafkaUnformattedMessage,
		remedy:  findKafkaDataRemedy,
		source:  platform.SourceKafkaDocs,
	},
	{
		log:     logSource{Unit: kafkaJournal},
		pattern: "No readable meta.properties files found",
		meaning: kafkaUnformattedMessage,
		remedy:  findKafkaDataRemedy,
		source:  platform.SourceKafkaDocs,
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
		remedy:  checks.RunHere("find /opt/zextras/data/ldap ! -user zextras -ls     # give these back with chown zextras:zextras").Repeatable(),
		source:  platform.SourceOpenLDAPDocs,
	},
}
