package services

import (
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A signature is a text in a log whose meaning is known.
type signature struct {
	log
	pattern string
	means   string
	fix     checks.Remedy
	source  platform.Source
}

const (
	agentLog    = "service-discover"
	patroniLog  = "patroni"
	kafkaLog    = "carbonio-kafka"
	slapdLog    = "carbonio-openldap"
	mailboxLog  = "/opt/zextras/log/mailbox.log"
	setupLog    = "/var/log/pending-setups"
	restartMesh = "systemctl restart service-discover"
)

// onlyOn are the components whose nodes have a unit; the other journals are read everywhere.
var onlyOn = map[string][]platform.Component{
	patroniLog: {platform.Database}, kafkaLog: {platform.Kafka}, slapdLog: {platform.Directory, platform.Replica},
}

// Kafka has two wordings for each of these, by its version.
const (
	unformatted  = "Kafka does not start: its data directory has no meta.properties"
	otherCluster = "Kafka does not start: its meta.properties is of another cluster"
)

var (
	findKafkaData    = checks.RunHere("grep ^log.dirs /opt/kafka/config/server.properties; findmnt --real     # see that its disk is mounted before you format anything").Repeatable()
	compareKafkaData = checks.RunHere("grep -r --include=meta.properties cluster.id /var/lib/queue     # compare with the other brokers; if all fail so, ZooKeeper has lost its data").Repeatable()
)

// signatures are those of the manual's troubleshooting pages and of the sources.
var signatures = []signature{
	{
		log{Unit: agentLog},
		"refusing to rejoin cluster because server has been offline", "this mesh server was away for too long, and does not join again by itself",
		checks.RunHere("rm /var/lib/service-discover/data/server_metadata.json\n" + restartMesh), platform.Troubleshooting.On("mesh, rejoin the cluster"),
	},
	{
		log{Unit: agentLog},
		"UDP probes failed, network may be misconfigured", "8301/udp is blocked, or its addresses are translated, between this node and another",
		checks.RunHere("journalctl -u service-discover --since -1h | grep 'UDP probes failed'     # names the node; open 8301/udp in both directions").Repeatable(), platform.Consul,
	},
	{
		log{Unit: agentLog},
		"no ldap URLs defined in localconfig", "the mesh agent does not start: the local configuration names no directory",
		checks.RunHere("su - zextras -c 'zmlocalconfig ldap_url'").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"failed to connect to ldap", "the mesh agent does not start while the directory does not respond",
		checks.RunHere("su - zextras -c 'zmlocalconfig ldap_url'     # each of these must respond on port 389").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"server not found on LDAP", "the mesh agent does not start: the directory does not list this node as a mesh server",
		checks.RunHere("su - zextras -c 'carbonio prov -l gs $(zmhostname)' | grep -i service").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"should resolve with LAN address", "the mesh agent does not start: the node's own name resolves to a loopback address",
		checks.RunHere("getent ahosts $(hostname -f)     # correct /etc/hosts").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: "carbonio-message-broker"},
		`lacks permission 'key:write' on "rabbitmq/default/startup_lock"`, "the message broker has lost its token for the mesh, and does not start",
		checks.RunHere("carbonio-message-broker setup"), platform.Troubleshooting.On("RabbitMQ"),
	},
	{
		log{Unit: "carbonio-configd"},
		"libbsd.so.0", "netcat lacks a library, so that services which ask configd before they start do not start",
		checks.RunHere("dnf install -y libbsd"), platform.Changelog.On("known issues"),
	},
	{
		log{File: mailboxLog},
		"Connection to 127.78.0.25:20000 refused", "the mailbox reaches no database: its sidecar, HAProxy or PostgreSQL does not respond",
		checks.RunHere("systemctl status 'carbonio-*sidecar' haproxy").Repeatable(), platform.Troubleshooting.On("database"),
	},
	{
		log{File: setupLog},
		"Setup script failed, keeping it", "the last run of pending-setups has failed for a service",
		checks.RunHere("ls -t /var/log/pending-setups | head -1     # why; then pending-setups -a").Repeatable(), platform.PendingSetups,
	},
	{
		log{File: setupLog},
		"Cannot access to bootstrap token", "the last run of pending-setups was given a wrong password of the cluster credentials",
		checks.RunHere("pending-setups -a"), platform.PendingSetups,
	},
	{
		log{Unit: patroniLog},
		"system ID mismatch", "Patroni does not start: the data of this node's PostgreSQL are of another cluster",
		checks.Advise("# see with patronictl list that another node leads and has the data. Only then move this node's data directory aside and start patroni, which copies it anew"), platform.Patroni,
	},
	{
		log{Unit: kafkaLog},
		"No `meta.properties` found in", unformatted,
		findKafkaData, platform.KafkaDocs,
	},
	{
		log{Unit: kafkaLog},
		"No readable meta.properties files found", unformatted,
		findKafkaData, platform.KafkaDocs,
	},
	{
		log{Unit: kafkaLog},
		"in meta.properties. The broker is trying to join the wrong cluster", otherCluster,
		compareKafkaData, platform.KafkaDocs,
	},
	{
		log{Unit: kafkaLog},
		"Invalid cluster.id in", otherCluster,
		compareKafkaData, platform.KafkaDocs,
	},
	{
		log{Unit: slapdLog},
		"Permission denied", "the directory server was denied a file or a port: after a restore as root, its files are root's",
		checks.RunHere("find /opt/zextras/data/ldap ! -user zextras -ls     # give these back with chown zextras:zextras").Repeatable(), platform.OpenLDAP,
	},
}
