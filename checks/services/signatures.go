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

// signatures are those of the manual's troubleshooting pages and of the sources. A line
// counts for the first that it contains.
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
		"unable to query ldap: LDAP Result Code 49", "the mesh agent does not start: the directory refuses this node's password",
		checks.RunHere("su - zextras -c 'zmlocalconfig -s zimbra_ldap_password' | sha256sum     # must be the same as on the directory master").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"unable to query ldap", "the mesh agent does not start: it cannot search the directory",
		checks.RunHere("su - zextras -c 'carbonio prov -l gas service-discover'     # the same search").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"server NOT present in ldap", "the mesh agent does not start: the directory does not list this node as a mesh server",
		checks.RunHere("carbonio-check mesh.ldap     # prints the command that adds it").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"agent must NOT be present in ldap", "the mesh agent does not start: the directory lists this node as a mesh server, which it is not",
		checks.RunHere("carbonio-check mesh.ldap     # prints the command that removes it").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"unable to read ldap configuration", "the mesh agent does not start: it cannot read localconfig.xml",
		checks.RunHere("ls -l /opt/zextras/conf/localconfig.xml     # carbonio-bootstrap writes it").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"Failed to read input file", "the mesh agent does not start: it cannot read main.json",
		checks.RunHere("ls -l /etc/zextras/service-discover/main.json     # service-discover setup writes it").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"cannot find user 'service-discover'", "the mesh agent does not start: its user does not exist",
		checks.RunHere("getent passwd service-discover; ls -lnd /var/lib/service-discover     # the user must have the ID that owns the data").Repeatable(), platform.ServiceDiscover,
	},
	{
		log{Unit: agentLog},
		"consul execute failed", "the mesh agent does not start: it cannot run /usr/bin/consul",
		checks.RunHere("ls -l /usr/bin/consul; dpkg -S /usr/bin/consul || rpm -qf /usr/bin/consul     # reinstall that package").Repeatable(), platform.ServiceDiscover,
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
		"has a collation version mismatch", "indexes of PostgreSQL were built on a system that may sort text differently",
		checks.Advise("on the leader, REINDEX each database and then REFRESH its COLLATION VERSION; with logins.postgres set, postgres.collation gives the commands"), platform.Upgrade.On("known issues"),
	},
	{
		log{Unit: patroniLog},
		"system ID mismatch", "Patroni does not start: the data of this node's PostgreSQL are of another cluster",
		checks.Advise("see with patronictl list that another node leads and has the data. Only then move this node's data directory aside and start patroni, which copies it anew"), platform.Patroni,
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
