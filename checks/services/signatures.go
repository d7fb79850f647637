package services

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/firewall"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// logSignature is a text in a log that indicates one known fault.
type logSignature struct {
	log logSource
	// pattern is matched as a plain substring of a log line. It is also the target of the finding.
	pattern string
	// variants matches the other forms of the text, if it has any.
	variants *lazyregexp.Regexp
	// position is set for a log that quotes strangers. It matches the line from its start, so that a quoted pattern does
	// not count. Its group is the part of the line that may be stored.
	position *lazyregexp.Regexp
	meaning  string
	// event states the fault in a headline. Without it, the headline names only the unit.
	event string
	// stops is the unit that cannot start with this fault, if there is one.
	stops string
	// obstacle tells in a headline why that unit cannot start.
	obstacle string
	// makesHangUp is the unit that closes connections because of this fault, if there is one.
	makesHangUp string
	// failsWebmail is set if each such line is a request of a user that has failed.
	failsWebmail bool
	remedy       checks.Remedy
	source       platform.Source
	// closedDir is the directory that the user zextras must own again, if that is the fault.
	closedDir string
	// blockedPort is the port that a firewall blocks, if that is the fault.
	blockedPort firewall.PortRange
	// hasForeignData is set if the fault lies in Patroni's data directory, whose path the remedy needs.
	hasForeignData bool
	// needsDatabase is set if a stopped PostgreSQL explains the line.
	needsDatabase bool
	// needsLDAP is set if a stopped LDAP server explains the line.
	needsLDAP bool
	// needsDataDisk is set if a failure of the service's disk explains the line.
	needsDataDisk bool
}

const (
	ubuntuPostgresLogPath = "/var/log/postgresql/postgresql-16-main.log"
	rhelPostgresLogDir    = "/var/lib/pgsql/16/data/log"
	pendingSetupsLogDir   = "/var/log/pending-setups"
	proxyTempDir          = "/opt/zextras/data/tmp/nginx"
)

// componentsByJournal maps a systemd unit to the components on whose nodes its journal is read.
// The journal of any other unit is read on every node.
var componentsByJournal = map[string][]platform.Component{
	programs.Patroni.Unit: {platform.ComponentDatabase},
	programs.Kafka.Unit:   programs.Kafka.Components,
	programs.LDAP.Unit:    programs.LDAP.Components,
}

// These messages describe two Kafka faults.
// Each fault is matched by two log patterns, because Kafka's wording depends on its version.
const (
	kafkaUnformattedMessage  = "Kafka cannot start because meta.properties is missing from its data directory"
	kafkaWrongClusterMessage = "Kafka cannot start because its meta.properties belongs to another cluster"
)

var (
	findKafkaDataRemedy = checks.Fixf("Before you format anything, check that the disk for Kafka's data directory is mounted.").
				InspectHere("grep ^log.dirs /opt/kafka/config/server.properties\nfindmnt --real")
	compareClusterIDsRemedy = checks.Fixf(
		"Compare this broker's cluster ID with the ID on the other brokers. If all brokers report this error, ZooKeeper has lost its data.").
		InspectHere("grep -r --include=meta.properties cluster.id /var/lib/queue")
)

// These faults can show in several logs.
var (
	lostBrokerTokenSignature = logSignature{
		pattern: `lacks permission 'key:write' on "rabbitmq/default/startup_lock"`,
		// The start of the key is the setting cluster_formation.consul.lock_prefix.
		variants: lazyregexp.New(`lacks permission 'key:write' on "[^"]*/startup_lock"`),
		meaning:  "the message broker cannot start because Consul denies it a lock, probably for a lost token",
		stops:    programs.Broker.Unit,
		remedy: checks.Fixf("Create a new token for the broker. The command prompts for the cluster credential password.").
			RunHere("carbonio-message-broker setup"),
		source: platform.SourceManualTroubleshooting.WithDetail("RabbitMQ"),
	}
	collationSignature = logSignature{
		pattern: "has a collation version mismatch",
		meaning: "PostgreSQL indexes were built on a system that may sort text differently",
		event:   "PostgreSQL may need a reindex",
		remedy: checks.Fixf("On the database server (in a cluster, the leader), rebuild the indexes of each database and then " +
			"refresh its collation version. The postgres.collation check shows the commands."),
		source: platform.SourceManualUpgrade.WithDetail("known issues"),
	}
)

// find returns the text that shows the fault in a log line, or "" if the line does not show it.
func (s logSignature) find(line string) string {
	if s.position != nil {
		if match := s.position.FindStringSubmatch(line); match != nil {
			return match[1]
		}
		return ""
	}

	if strings.Contains(line, s.pattern) || s.variants != nil && s.variants.MatchString(line) {
		return line
	}
	return ""
}

// findSignature returns the signature of a log that has the given pattern, and whether there is one.
func findSignature(log logSource, pattern string) (logSignature, bool) {
	i := slices.IndexFunc(logSignatures, func(s logSignature) bool { return s.log == log && s.pattern == pattern })
	if i < 0 {
		return logSignature{}, false
	}
	return logSignatures[i], true
}

// retiredSignature returns the stand-in for a text that an earlier release has stored, and that error lines have replaced.
func retiredSignature(log logSource) logSignature {
	signature := logSignature{meaning: "a service has met an error", stops: log.Unit, source: platform.SourcePolicy}
	if log.Unit != "" {
		signature.meaning = programs.ByUnit(log.Unit).Name + " has met an error"
		signature.remedy = checks.Fixf("Read the log entries around the error.").InspectHere("journalctl -u %s --since -1h", log.Unit)
	}
	return signature
}

// in returns the signature for the given log.
func (s logSignature) in(log logSource) logSignature {
	s.log = log
	return s
}

// logSignatures lists the log texts that indicate known faults. A text belongs here only if it brings a fix, or shows a
// fault that no other check finds, because a failed unit shows its error lines anyway. A meaning says only what the
// text proves; a likely cause belongs in the remedy.
// They come from the troubleshooting pages of the Carbonio manual and from the programs' sources.
// The order matters, because a log line counts only for the first signature that it contains.
var logSignatures = []logSignature{
	{
		log:      logSource{Unit: programs.Consul.Unit},
		pattern:  "refusing to rejoin cluster because server has been offline",
		meaning:  "the Consul server was offline for too long and cannot rejoin the cluster automatically",
		obstacle: "offline for too long",
		stops:    programs.Consul.Unit,
		remedy: checks.Fixf("If the Consul server is still down, rename server_metadata.json, which records when the server last ran. Then start the server.").
			RunHere("%s", safecmd.Chain(
				safecmd.MoveAside("/var/lib/service-discover/data/server_metadata.json"),
				fix.StartUnit{Unit: programs.Consul.Unit}.Command(),
			)),
		source: platform.SourceManualTroubleshooting.WithDetail("mesh, rejoin the cluster"),
	},
	{
		log:     logSource{Unit: programs.Consul.Unit},
		pattern: "UDP probes failed, network may be misconfigured",
		meaning: "Consul got no reply from another node on port 8301/udp, although TCP worked",
		event:   "Consul gets no UDP replies",
		remedy: checks.Fixf("Also open port 8301/udp on the node that is named in the log, and check that there is no NAT between the nodes.").
			InspectHere("journalctl -u service-discover --since -1h | grep 'UDP probes failed'"),
		source:      cite.Page(cite.ConsulManual, "reference/architecture/ports", "ports"),
		blockedPort: firewall.PortRange{Protocol: "udp", First: 8301},
	},
	{
		log:       logSource{Unit: programs.Consul.Unit},
		pattern:   "failed to connect to ldap",
		needsLDAP: true,
		meaning:   "the Consul agent cannot start because it cannot connect to LDAP",
		obstacle:  "LDAP is unreachable",
		stops:     programs.Consul.Unit,
		remedy: checks.Fixf("Check that each of these LDAP servers responds on port 389.").
			InspectHere("%s", fix.AsZextras("zmlocalconfig ldap_url")),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:      logSource{Unit: programs.Consul.Unit},
		pattern:  "unable to query ldap: LDAP Result Code 49",
		meaning:  "the Consul agent cannot start because LDAP rejects this node's password",
		obstacle: "wrong LDAP password",
		stops:    programs.Consul.Unit,
		remedy: checks.Fixf("Compare the checksum of the password on this node with the checksum on the LDAP master.").
			InspectHere("%s | sha256sum", fix.AsZextras("zmlocalconfig -s zimbra_ldap_password")),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:      logSource{Unit: programs.Consul.Unit},
		pattern:  "server NOT present in ldap",
		meaning:  "the Consul agent cannot start because LDAP does not list this node as a Consul server",
		obstacle: "wrong role in LDAP",
		stops:    programs.Consul.Unit,
		remedy: checks.Fixf("Run the mesh.ldap check, which shows the command to add the node.").
			InspectHere("carbonio-check mesh.ldap"),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:      logSource{Unit: programs.Consul.Unit},
		pattern:  "agent must NOT be present in ldap",
		meaning:  "the Consul agent cannot start because LDAP incorrectly lists this node as a Consul server",
		obstacle: "wrong role in LDAP",
		stops:    programs.Consul.Unit,
		remedy: checks.Fixf("Run the mesh.ldap check, which shows the command to remove the node.").
			InspectHere("carbonio-check mesh.ldap"),
		source: platform.SourceServiceDiscoverRepo,
	},
	{
		log:     logSource{Unit: programs.Consul.Unit},
		pattern: "consul execute failed",
		meaning: "the Consul agent cannot start because it cannot run /usr/bin/consul",
		stops:   programs.Consul.Unit,
		remedy: checks.Fixf("Reinstall the package that provides /usr/bin/consul. This command shows its name.").
			InspectHere("%s /usr/bin/consul", shell.PerOS(shell.Commandf("dpkg -S"), shell.Commandf("rpm -qf"))),
		source: platform.SourceServiceDiscoverRepo,
	},
	// The mesh agent logs that it has refused the broker's request.
	lostBrokerTokenSignature.in(logSource{Unit: programs.Consul.Unit}),
	lostBrokerTokenSignature.in(logSource{Unit: programs.Broker.Unit}),
	{
		log:      logSource{Unit: programs.Configd.Unit},
		pattern:  "libbsd.so.0",
		meaning:  "configd cannot start because the library libbsd is missing",
		obstacle: "libbsd is missing",
		stops:    programs.Configd.Unit,
		remedy: checks.Fixf("Install the missing library, libbsd.").
			RunHere("%s", shell.PerOS(shell.Commandf("apt-get install -y libbsd0"), shell.Commandf("dnf install -y libbsd"))),
		source: platform.SourceReleaseNotes.WithDetail("known issues"),
	},
	{
		log:     logSource{File: programs.MailboxLog},
		pattern: "Connection to 127.78.0.25:20000 refused",
		meaning: "the mailbox could not connect to its database",
		event:   "the mailbox lost its database",
		remedy: checks.Fixf("Check the sidecars, HAProxy and PostgreSQL.").
			InspectHere("systemctl list-units --all 'carbonio-*sidecar*' 'haproxy*' 'postgresql*'"),
		source:        platform.SourceManualTroubleshooting.WithDetail("database"),
		needsDatabase: true,
	},
	{
		log:     logSource{File: programs.MailboxLog},
		pattern: "permission denied for database",
		meaning: "PostgreSQL denied a mailbox module access to its database",
		event:   "a module may not use its database",
		remedy: checks.Fixf("On the database server, list the database owners. Each database must belong to the "+
			"user with the same name.").
			Inspect("%s", fix.AsUser("postgres", "psql -l")),
		source: platform.SourceManualTroubleshooting.WithDetail("database"),
	},
	{
		log:         logSource{File: programs.NginxLog},
		pattern:     "worker_connections are not enough",
		position:    lazyregexp.New(`^\S+ \S+ \[alert\] \d+#\d+: (?:\*\d+ )?(\d+ worker_connections are not enough)`),
		meaning:     "nginx turns clients away because it has reached its limit of connections",
		event:       "nginx turns clients away",
		makesHangUp: programs.Nginx.Unit,
		remedy: checks.Fixf("Check whether a few clients hold most of the connections. If not, raise " +
			"zimbraReverseProxyWorkerConnections for this server. These commands show the clients and the limit.").
			InspectHere("ss -tnp state established | grep nginx\ngrep -r worker_connections /opt/zextras/conf/nginx.conf /opt/zextras/conf/nginx/includes").
			Then(apply.Node{}.Edit(apply.WorkerConnections)),
		source: platform.SourceProxyRepo.WithDetail("the templates of nginx"),
	},
	{
		log:     logSource{File: programs.NginxLog},
		pattern: proxyTempDir,
		position: lazyregexp.New(`^\S+ \S+ \[crit\] \d+#\d+: (?:\*\d+ )?` +
			`((?:open|mkdir)\(\) "` + proxyTempDir + `/[\w/]+" failed \(13: Permission denied\))`),
		meaning:      "nginx could not write the temporary file of an upload or a large download",
		event:        "uploads fail in nginx",
		remedy:       checks.Fixf("Give nginx's temporary directories back to the user zextras."),
		closedDir:    proxyTempDir,
		failsWebmail: true,
		source:       platform.SourceReleaseNotes.WithDetail("IN-668"),
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Setup script failed, keeping it",
		meaning: "the last run of pending-setups failed for a service",
		event:   "a setup script failed",
		remedy: checks.Fixf("Read the newest log in this directory, fix the cause, and run pending-setups again.").
			InspectHere("ls -lt " + pendingSetupsLogDir),
		source: platform.SourceManualPendingSetups,
	},
	{
		log:     logSource{File: pendingSetupsLogDir},
		pattern: "Cannot access to bootstrap token",
		meaning: "the last run of pending-setups could not open the cluster credentials",
		event:   "a setup script failed",
		remedy:  apply.PendingSetups,
		source:  platform.SourceManualPendingSetups,
	},
	collationSignature.in(logSource{Unit: programs.Patroni.Unit}),
	collationSignature.in(logSource{File: ubuntuPostgresLogPath}),
	collationSignature.in(logSource{File: rhelPostgresLogDir}),
	{
		log:            logSource{Unit: programs.Patroni.Unit},
		pattern:        "system ID mismatch",
		meaning:        "Patroni cannot start because this node's PostgreSQL data belongs to another cluster",
		obstacle:       "data of another cluster",
		stops:          programs.Patroni.Unit,
		hasForeignData: true,
		source:         cite.Page(cite.PatroniCode, "patroni/ha.py", "system ID mismatch"),
	},
	{
		log:           logSource{Unit: programs.Kafka.Unit},
		pattern:       "No `meta.properties` found in",
		meaning:       kafkaUnformattedMessage,
		obstacle:      "no metadata file",
		stops:         programs.Kafka.Unit,
		remedy:        findKafkaDataRemedy,
		needsDataDisk: true,
		source:        platform.SourceKafkaDocs,
	},
	{
		log:           logSource{Unit: programs.Kafka.Unit},
		pattern:       "No readable meta.properties files found",
		meaning:       kafkaUnformattedMessage,
		obstacle:      "no metadata file",
		stops:         programs.Kafka.Unit,
		remedy:        findKafkaDataRemedy,
		needsDataDisk: true,
		source:        platform.SourceKafkaDocs,
	},
	{
		log:      logSource{Unit: programs.Kafka.Unit},
		pattern:  "in meta.properties. The broker is trying to join the wrong cluster",
		meaning:  kafkaWrongClusterMessage,
		obstacle: "wrong cluster ID",
		stops:    programs.Kafka.Unit,
		remedy:   compareClusterIDsRemedy,
		source:   platform.SourceKafkaDocs,
	},
	{
		log:      logSource{Unit: programs.Kafka.Unit},
		pattern:  "Invalid cluster.id in",
		meaning:  kafkaWrongClusterMessage,
		obstacle: "wrong cluster ID",
		stops:    programs.Kafka.Unit,
		remedy:   compareClusterIDsRemedy,
		source:   platform.SourceKafkaDocs,
	},
}
