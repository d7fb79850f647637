package services

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/lazyregexp"
	"carbonio-check/platform"
)

// logSignature is a text in a log that indicates one known fault.
type logSignature struct {
	log logSource
	// pattern is matched as a plain substring of a log line. It is also the target of the finding.
	pattern string
	// variants matches the other forms of the text, if it has any.
	variants *lazyregexp.Regexp
	meaning  string
	remedy   checks.Remedy
	source   platform.Source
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
	kafkaUnformattedMessage  = "Kafka cannot start because meta.properties is missing from its data directory"
	kafkaWrongClusterMessage = "Kafka cannot start because its meta.properties belongs to another cluster"
)

var (
	findKafkaDataRemedy = checks.Fixf("Before you format anything, check that the disk for Kafka's data directory is mounted.").
				RunHere("grep ^log.dirs /opt/kafka/config/server.properties\nfindmnt --real").
				Repeatable()
	compareClusterIDsRemedy = checks.Fixf(
		"Compare this broker's cluster ID with the ID on the other brokers. If all brokers report this error, ZooKeeper has lost its data.").
		RunHere("grep -r --include=meta.properties cluster.id /var/lib/queue").
		Repeatable()
)

// These faults can show in several logs.
var (
	lostBrokerTokenSignature = logSignature{
		pattern: `lacks permission 'key:write' on "rabbitmq/default/startup_lock"`,
		// The start of the key is the setting cluster_formation.consul.lock_prefix.
		variants: lazyregexp.New(`lacks permission 'key:write' on "[^"]*/startup_lock"`),
		meaning:  "the message broker cannot start because it has lost its Consul token",
		remedy: checks.Fixf("Create a new token for the broker. The command prompts for the cluster credential password.").
			RunHere("carbonio-message-broker setup"),
		source: platform.SourceManualTroubleshooting.WithDetail("RabbitMQ"),
	}
	collationSignature = logSignature{
		pattern: "has a collation version mismatch",
		meaning: "PostgreSQL indexes were built on a system that may sort text differently",
		remedy: checks.Fixf("On the database server or the leader, rebuild the indexes of each database and then " +
			"refresh its collation version. The postgres.collation check shows the commands."),
		source: platform.SourceManualUpgrade.WithDetail("known issues"),
	}
)

// matches reports whether a log line shows the fault.
func (s logSignature) matches(line string) bool {
	return strings.Contains(line, s.pattern) || s.variants != nil && s.variants.MatchString(line)
}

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
		meaning: "the Consul server was offline for too long and cannot rejoin the cluster automatically",
		remedy: checks.Fixf("If the Consul server is still down, delete server_metadata.json, which records when the server last ran. Then start the server.").
			RunHere("rm -f /var/lib/service-discover/data/server_metadata.json").
			Do(fix.StartUnit{Unit: meshAgentUnit}),
		source: platform.SourceManualTroubleshooting.WithDetail("mesh, rejoin the cluster"),
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "UDP probes failed, network may be misconfigured",
		meaning: "a firewall or NAT blocks port 8301/udp between this node and another node",
		remedy: checks.Fixf("Also open port 8301/udp on the node that is named in the log, and check that there is no NAT between the nodes.").
			RunHere("journalctl -u service-discover --since -1h | grep 'UDP probes failed'").
			Repeatable(),
		source:      platform.SourceConsulDocs,
		blockedPort: firewall.PortRange{Protocol: "udp", First: 8301},
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "no ldap URLs defined in localconfig",
		meaning: "the Consul agent cannot start because the local configuration has no LDAP URL",
		remedy: checks.Fixf("Set ldap_url in the local configuration to the URLs of the LDAP servers. This command "+
			"shows the current value.").
			RunHere("%s", fix.AsZextras("zmlocalconfig ldap_url")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "failed to connect to ldap",
		meaning: "the Consul agent cannot start because LDAP is not responding",
		remedy: checks.Fixf("Check that each of these LDAP servers responds on port 389.").
			RunHere("%s", fix.AsZextras("zmlocalconfig ldap_url")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap: LDAP Result Code 49",
		meaning: "the Consul agent cannot start because LDAP rejects this node's password",
		remedy: checks.Fixf("Compare the checksum of the password on this node with the checksum on the LDAP master.").
			RunHere("%s | sha256sum", fix.AsZextras("zmlocalconfig -s zimbra_ldap_password")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to query ldap",
		meaning: "the Consul agent cannot start because it cannot search LDAP",
		remedy: checks.Fixf("Run the LDAP search manually to see why it fails.").
			RunHere("%s", fix.AsZextras("carbonio prov -l gas service-discover")).
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "server NOT present in ldap",
		meaning: "the Consul agent cannot start because LDAP does not list this node as a Consul server",
		remedy: checks.Fixf("Run the mesh.ldap check, which shows the command to add the node.").
			RunHere("carbonio-check mesh.ldap").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "agent must NOT be present in ldap",
		meaning: "the Consul agent cannot start because LDAP incorrectly lists this node as a Consul server",
		remedy: checks.Fixf("Run the mesh.ldap check, which shows the command to remove the node.").
			RunHere("carbonio-check mesh.ldap").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "unable to read ldap configuration",
		meaning: "the Consul agent cannot start because it cannot read localconfig.xml",
		remedy: checks.Fixf("Check that the file exists and is readable. It is created by carbonio-bootstrap.").
			RunHere("ls -l /opt/zextras/conf/localconfig.xml").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "Failed to read input file",
		meaning: "the Consul agent cannot start because it cannot read main.json",
		remedy: checks.Fixf("Check that the file exists and is readable. It is created by the service-discover setup.").
			RunHere("ls -l /etc/zextras/service-discover/main.json").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "cannot find user 'service-discover'",
		meaning: "the Consul agent cannot start because its user does not exist",
		remedy: checks.Fixf("Recreate the service-discover user with the ID that owns its data directory.").
			RunHere("getent passwd service-discover\nls -lnd /var/lib/service-discover").
			Repeatable(),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: meshAgentJournal},
		pattern: "consul execute failed",
		meaning: "the Consul agent cannot start because it cannot run /usr/bin/consul",
		remedy: checks.Fixf("Reinstall the package that provides /usr/bin/consul. This command shows its name.").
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
		meaning: "netcat is missing a library, so services that depend on configd cannot start",
		remedy: checks.Fixf("Install the missing library, libbsd.").
			RunHere("%s", shell.PerOS(shell.Commandf("apt-get install -y libbsd0"), shell.Commandf("dnf install -y libbsd"))),
		source: platform.SourceReleaseNotes.WithDetail("known issues"),
	},
	{
		log:     logSource{File: mailboxLogPath},
		pattern: "Connection to 127.78.0.25:20000 refused",
		meaning: "the mailbox cannot reach its database because the sidecar, HAProxy or PostgreSQL is not responding",
		remedy: checks.Fixf("Check the sidecars, HAProxy and PostgreSQL.").
			RunHere("systemctl list-units --all 'carbonio-*sidecar*' 'haproxy*' 'postgresql*'").
			Repeatable(),
		source:        platform.SourceManualTroubleshooting.WithDetail("database"),
		needsDatabase: true,
	},
	{
		log:     logSource{File: mailboxLogPath},
		pattern: "permission denied for database",
		meaning: "a mailbox module cannot use its database because the database has the wrong owner",
		remedy: checks.Fixf("On the database server, list the database owners. Each database must belong to the "+
			"user with the same name.").
			Run("%s", fix.AsUser("postgres", "psql -l")).
			Repeatable(),
		source: platform.SourceManualTroubleshooting.WithDetail("database"),
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Setup script failed, keeping it",
		meaning: "the last run of pending-setups failed for a service",
		remedy: checks.Fixf("Read the newest log in this directory, fix the cause, and run pending-setups again.").
			RunHere("ls -lt " + pendingSetupsLogDir).
			Repeatable(),
		source: platform.SourceManualPendingSetups,
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Cannot access to bootstrap token",
		meaning: "the last run of pending-setups used a wrong cluster credential password",
		remedy:  pendingSetupsRemedy,
		source:  platform.SourceManualPendingSetups,
	},
	collationSignature.in(logSource{Unit: patroniJournal}),
	collationSignature.in(logSource{File: ubuntuPostgresLogPath}),
	collationSignature.in(logSource{File: rhelPostgresLogDir}),
	{
		log:     logSource{Unit: patroniJournal},
		pattern: "system ID mismatch",
		meaning: "Patroni cannot start because this node's PostgreSQL data belongs to another cluster",
		remedy: checks.Fixf("Confirm with patronictl that another node is the leader and has the data. Only then " +
			"move this node's data directory aside and start Patroni, which copies the data from the leader."),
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
		meaning: "the LDAP server was denied access to a file or port, which often happens after a restore as root",
		remedy: checks.Fixf("List the files that have the wrong owner, and change their owner to zextras:zextras.").
			RunHere("find /opt/zextras/data/ldap ! -user zextras -ls").
			Repeatable(),
		source: platform.SourceOpenLDAPDocs,
	},
}
