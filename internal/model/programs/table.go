package programs

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// The sources are targets.rst in the Carbonio manual, control.pl, the control scripts and configd.cf in carbonio-core-utils,
// the service registry of carbonio-configd, the units in carbonio-thirds, and postfix_master.cf.in and the FILTER tables
// in carbonio-mta.

// The log files.
const (
	MailLog    = "/var/log/carbonio.log"
	MailboxLog = "/opt/zextras/log/mailbox.log"
	MariaDBLog = "/opt/zextras/log/mysql_error.log"
	NginxLog   = "/opt/zextras/log/nginx.log"
	ClamAVLog  = "/opt/zextras/log/clamd.log"
	// MailboxOutput receives the standard error of the mailbox's JVM. Its lines have no timestamps.
	MailboxOutput = "/opt/zextras/log/zmmailboxd.out"
)

// InitScriptUnit is the unit that systemd generates from the init script, which runs zmcontrol at the boot of Ubuntu 22.04
// and RHEL 8.
const InitScriptUnit = "carbonio.service"

// MailTargets are the systemd targets that group the mail services.
var MailTargets = xslices.Map(Roles, func(role Role) string { return role.Target })

// MailServices lists the programs that zmcontrol starts on older systems. Each comes after the one that it requires.
var MailServices = []*Program{
	LDAP, Configd, MariaDB, Mailbox, Nginx, Memcached, Postfix, Amavis, ClamAV, OpenDKIM, Saslauthd, Freshclam, Stats, Milter, Policyd,
}

// All lists the programs.
var All = slices.Concat(
	MailServices,
	[]*Program{Consul, PostgreSQL, Patroni, HAProxy, Kafka, ZooKeeper},
	meshServices,
	[]*Program{ProxySidecar, MailboxSidecar, DispatcherHTTPSidecar, DispatcherXMPPSidecar},
)

// meshServices read their settings from Consul, and reach each other through their sidecars.
var meshServices = []*Program{
	Broker, Dispatcher, DispatcherAuth, Chats, VideoServer, Files, Tasks, Preview, Storages, UserManagement, Catalog, DocsConnector, DocsEditor,
}

// The mail services.
var (
	LDAP = &Program{
		Name:           "LDAP",
		Unit:           "carbonio-openldap",
		Processes:      []string{"slapd"},
		LDAPServices:   []string{"directory-server", "ldap"},
		Components:     []platform.Component{platform.ComponentDirectory, platform.ComponentDirectoryReplica},
		Logs:           []Log{{Path: MailLog, Tag: "slapd"}},
		Data:           checks.LDAPData,
		OwnDir:         "/opt/zextras/data/ldap",
		UsesHostname:   true,
		Impact:         "LDAP on this node, which is needed for logins and for starting services",
		script:         "ldap",
		zmcontrolNames: []string{"directory-server", "directory server"},
	}
	Configd = &Program{
		Name:           "carbonio-configd",
		Unit:           "carbonio-configd",
		Processes:      []string{"java", "configd"}, // The second one is the successor, which is written in Go.
		JavaArgument:   "/opt/zextras/libexec/zmconfigd",
		Impact:         "the startup of other services that depend on this service",
		awaits:         []*Program{LDAP},
		script:         "zmconfigdctl",
		zmcontrolNames: []string{"config service", "zmconfigd"},
	}
	MariaDB = &Program{
		Name:         "MariaDB",
		Unit:         "carbonio-appserver-db",
		Processes:    []string{"mariadbd", "mysqld"},
		LDAPServices: []string{"mailbox"},
		Logs:         []Log{{Path: MariaDBLog}},
		Data:         checks.MariaDBData,
		OwnDir:       "/opt/zextras/db/data",
		Requires:     Configd,
		Impact:       "access to the mailboxes on this node",
		script:       "mysql.server",
	}
	Mailbox = &Program{
		Name:         "the mailbox",
		Unit:         "carbonio-appserver",
		Processes:    []string{"java"},
		JavaArgument: "com.zextras.mailbox.Mailbox",
		ConsulServices: []string{
			"carbonio-mailbox", "carbonio-mailbox-admin", "carbonio-mailbox-nslookup", "carbonio-mailbox-internal-api",
			"carbonio-advanced", "carbonio-auth", "carbonio-address-book", "carbonio-authz", "carbonio-license",
		},
		LDAPServices:   []string{"mailbox"},
		Components:     []platform.Component{platform.ComponentMailstore},
		Logs:           []Log{{Path: MailboxLog}, {Path: MailboxOutput}},
		Output:         MailboxOutput,
		Data:           checks.MailboxData,
		Requires:       MariaDB,
		Members:        []*Program{MariaDB},
		UsesHostname:   true,
		Impact:         "access to the mailboxes on this node",
		script:         "zmmailboxdctl",
		zmcontrolNames: []string{"mailbox", "service webapp"},

		RestartInterrupts: "access to the mailboxes",
	}
	Nginx = &Program{
		Name:           "nginx",
		Unit:           "carbonio-nginx",
		Processes:      []string{"nginx"},
		ConsulServices: []string{"carbonio-proxy", "carbonio-clamav-signature-provider"},
		LDAPServices:   []string{"proxy"},
		Components:     []platform.Component{platform.ComponentProxy},
		Logs:           []Log{{Path: NginxLog}},
		Requires:       Configd,
		AsksConfigd:    true,
		UsesHostname:   true,
		Impact:         "webmail, IMAP and POP3 through this node",
		script:         "zmproxyctl",
		zmcontrolNames: []string{"proxy"},
		configSections: []string{"proxy"},
		Generated:      []GeneratedFile{{"/opt/zextras/conf/nginx.conf", nginxTemplate("nginx.conf")}},
		// The source is proxyctl.sh in carbonio-core-utils.
		Reload: fix.AsZextras("/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload"),
	}
	Memcached = &Program{
		Name:           "memcached",
		Unit:           "carbonio-memcached",
		Processes:      []string{"memcached"},
		ConsulServices: []string{"carbonio-memcached"},
		LDAPServices:   []string{"memcached"},
		Ports:          []int{11211},
		Requires:       Configd,
		IsMinor:        true,
		script:         "zmmemcachedctl",
		zmcontrolNames: []string{"memcached"},
	}
	Postfix = &Program{
		Name:           "Postfix",
		Unit:           "carbonio-postfix",
		Processes:      []string{"master", "postscreen", "smtpd"},
		ConsulServices: []string{"carbonio-mta"},
		LDAPServices:   []string{"mta"},
		Components:     []platform.Component{platform.ComponentMTA},
		Logs:           []Log{{Path: MailLog, Tag: "postfix"}},
		Data:           checks.MailQueueData,
		Requires:       Configd,
		Members:        []*Program{Milter, Saslauthd},
		Impact:         "mail delivery to and from this node",
		awaits:         []*Program{Saslauthd, Milter},
		script:         "zmmtactl",
		zmcontrolNames: []string{"mta"},
		configSections: []string{"mta"},
		Generated:      []GeneratedFile{generatedInPlace("/opt/zextras/common/conf/master.cf")},
		Reload:         shell.Commandf("/opt/zextras/common/sbin/postfix reload"),

		// "zmmtactl restart" only reloads, which fails if Postfix is down (mtactl.sh in carbonio-core-utils).
		restartByScript: shell.Commandf("zmmtactl stop && zmmtactl start"),
	}
	Amavis = &Program{
		Name:           "amavis",
		Unit:           "carbonio-mailthreat",
		PerlScript:     "/opt/zextras/common/sbin/amavisd (master)",
		LDAPServices:   []string{"amavis", "antispam", "antivirus"},
		Ports:          []int{10024, 10026, 10032},
		Logs:           []Log{{Path: MailLog, Tag: "amavis"}},
		OwnDir:         "/opt/zextras/data/amavisd",
		Requires:       Configd,
		Impact:         "mail filtering, so mail waits in the queue",
		script:         "zmamavisdctl",
		zmcontrolNames: []string{"amavis", "antispam"},
		AsksConfigd:    true,
		isFilter:       true,
		configSections: []string{"amavis", "antispam"}, // SpamAssassin runs inside amavis.
		Generated: []GeneratedFile{
			generatedInPlace("/opt/zextras/conf/amavisd.conf"),
			{"/opt/zextras/data/spamassassin/localrules/salocal.cf", "/opt/zextras/conf/salocal.cf.in"},
		},

		RestartInterrupts: "mail delivery",
	}
	ClamAV = &Program{
		Name:           "ClamAV",
		Unit:           "carbonio-antivirus",
		Processes:      []string{"clamd"},
		ConsulServices: []string{"carbonio-clamav"},
		LDAPServices:   []string{"antivirus"},
		Ports:          []int{3310},
		Logs:           []Log{{Path: ClamAVLog}},
		OwnDir:         "/opt/zextras/data/clamav",
		Requires:       Configd,
		Members:        []*Program{Freshclam},
		// amavis passes a message on if no scanner works, unless $virus_scanners_failure_is_fatal is set. Carbonio does not
		// set it (carbonio-amavis: amavisd.conf.in).
		Impact:         "virus scanning, so mail is delivered unscanned",
		script:         "zmclamdctl",
		zmcontrolNames: []string{"antivirus"},
		AsksConfigd:    true,
		isFilter:       true,
		configSections: []string{"antivirus"},
		Generated:      []GeneratedFile{generatedInPlace("/opt/zextras/conf/clamd.conf"), generatedInPlace("/opt/zextras/conf/freshclam.conf")},

		RestartInterrupts: "virus scanning",
	}
	OpenDKIM = &Program{
		Name:           "OpenDKIM",
		Unit:           "carbonio-opendkim",
		Processes:      []string{"opendkim"},
		LDAPServices:   []string{"opendkim"},
		Ports:          []int{8465},
		Logs:           []Log{{Path: MailLog, Tag: "opendkim"}},
		Requires:       Configd,
		AsksConfigd:    true,
		Impact:         "the mail that users send, because Postfix defers it until it can be signed",
		script:         "zmopendkimctl",
		zmcontrolNames: []string{"opendkim"},
		isFilter:       true,
		configSections: []string{"opendkim"},
		Generated: []GeneratedFile{
			generatedInPlace("/opt/zextras/conf/opendkim.conf"),
			generatedInPlace("/opt/zextras/conf/opendkim-localnets.conf"),
		},

		RestartInterrupts: "mail delivery",
		// OpenDKIM needs up to five seconds to end. The script does not wait for that, and starts nothing while the old
		// process exists (opendkimctl.sh in carbonio-core-utils).
		restartByScript: shell.Commandf("zmopendkimctl stop && sleep 10 && zmopendkimctl start"),
	}
	Saslauthd = &Program{
		Name:           "saslauthd",
		Unit:           "carbonio-saslauthd",
		Processes:      []string{"saslauthd"},
		LDAPServices:   []string{"mta"},
		Requires:       Configd,
		AsksConfigd:    true,
		Impact:         "logins for sending mail",
		script:         "zmsaslauthdctl",
		zmcontrolNames: []string{"saslauthd"},
		configSections: []string{"sasl"},
		Generated:      []GeneratedFile{generatedInPlace("/opt/zextras/conf/saslauthd.conf"), generatedInPlace("/opt/zextras/conf/sasl2/smtpd.conf")},

		RestartInterrupts: "logins for sending mail",
	}
	Freshclam = &Program{
		Name:           "freshclam",
		Unit:           "carbonio-freshclam",
		Impact:         "updates of the virus signatures, so they get old",
		Processes:      []string{"freshclam"},
		LDAPServices:   []string{"antivirus"},
		IsMinor:        true,
		awaits:         []*Program{Configd},
		script:         "zmfreshclamctl",
		zmcontrolNames: []string{"freshclam"},
	}
	Stats = &Program{
		Name:         "carbonio-stats",
		Unit:         "carbonio-stats",
		PerlScript:   "/opt/zextras/libexec/zmstat-",
		LDAPServices: []string{"stats"},
		IsMinor:      true,
		// A single server may run without it.
		IsOptional:     true,
		awaits:         []*Program{Configd},
		script:         "zmstatctl",
		zmcontrolNames: []string{"stats"},
	}
	Milter = &Program{
		Name:           "Carbonio's milter",
		Unit:           "carbonio-milter",
		Processes:      []string{"java"},
		JavaArgument:   "com.zimbra.cs.milter.MilterServer",
		Ports:          []int{7026},
		Output:         "/opt/zextras/log/milter.out",
		IsOptional:     true,
		awaits:         []*Program{Configd},
		script:         "zmmilterctl",
		zmcontrolNames: []string{"milter"},

		RestartInterrupts: "mail delivery",
	}
	Policyd = &Program{
		Name:           "cbpolicyd",
		Unit:           "carbonio-policyd",
		PerlScript:     "/opt/zextras/common/bin/cbpolicyd",
		LDAPServices:   []string{"cbpolicyd"},
		Ports:          []int{10031}, // This is the default of zimbraCBPolicydBindPort.
		IsOptional:     true,
		awaits:         []*Program{Configd},
		script:         "zmcbpolicydctl",
		zmcontrolNames: []string{"cbpolicyd"},
	}
)

// The clusters. systemd starts these and all further programs on every system.
var (
	Consul = &Program{
		Name:           "Consul",
		Unit:           "service-discover",
		Components:     []platform.Component{platform.ComponentMesh},
		Ports:          []int{8301},
		Data:           checks.ConsulData,
		OwnDir:         "/var/lib/service-discover/data",
		user:           "service-discover",
		Impact:         "connections between the services on this node and other services",
		awaits:         []*Program{LDAP},
		zmcontrolNames: []string{"service-discover", "service discover"},
	}
	// Findings name PostgreSQL by this unit. The real one depends on the system, and on whether Patroni runs it.
	PostgreSQL = &Program{Name: "PostgreSQL", Unit: "postgresql", Data: checks.PostgresData}
	Patroni    = &Program{Name: "Patroni", Unit: "patroni", Data: checks.PostgresData, Reload: shell.Commandf("systemctl reload patroni")}
	HAProxy    = &Program{Name: "HAProxy", Unit: "haproxy"}
	Kafka      = &Program{
		Name:       "Kafka",
		Unit:       "carbonio-kafka",
		Components: []platform.Component{platform.ComponentKafka},
		Data:       checks.KafkaData,
		OwnDir:     "/var/lib/queue/kafka",
		user:       "carbonio-queue",
		awaits:     []*Program{ZooKeeper},
	}
	ZooKeeper = &Program{
		Name:       "ZooKeeper",
		Unit:       "carbonio-zookeeper",
		Components: []platform.Component{platform.ComponentZooKeeper},
		Data:       checks.ZooKeeperData,
	}
)

// The services of the mesh. Unless a program lists others, its only Consul service has the name of its unit.
var (
	Broker = &Program{
		Name: "the message broker",
		Unit: "carbonio-message-broker",
		// RabbitMQ registers the second service itself, and serves the metrics of the third.
		ConsulServices: []string{"carbonio-message-broker", "carbonio-message-broker-clustered", "carbonio-prometheus-rabbit-exporter"},
		Data:           checks.RabbitMQData,
		OwnDir:         "/var/lib/carbonio-message-broker",
		user:           "carbonio-message-broker",
		UsesHostname:   true,
	}
	Dispatcher = &Program{
		Name:           "the Chats dispatcher",
		Unit:           "carbonio-message-dispatcher",
		ConsulServices: []string{"carbonio-message-dispatcher-http", "carbonio-message-dispatcher-xmpp"},
	}
	VideoServer = &Program{
		Name:       "the video server",
		Unit:       "carbonio-videoserver",
		Components: []platform.Component{platform.ComponentVideo},
	}

	Chats   = &Program{Name: "Chats", Unit: "carbonio-ws-collaboration"}
	Files   = &Program{Name: "Files", Unit: "carbonio-files"}
	Tasks   = &Program{Name: "Tasks", Unit: "carbonio-tasks"}
	Preview = &Program{Name: "Preview", Unit: "carbonio-preview"}

	DispatcherAuth        = namedAfterUnit("carbonio-message-dispatcher-auth")
	Storages              = namedAfterUnit("carbonio-storages")
	UserManagement        = namedAfterUnit("carbonio-user-management")
	Catalog               = namedAfterUnit("carbonio-catalog")
	DocsConnector         = namedAfterUnit("carbonio-docs-connector")
	DocsEditor            = namedAfterUnit("carbonio-docs-editor")
	ProxySidecar          = namedAfterUnit("carbonio-proxy-sidecar")
	MailboxSidecar        = namedAfterUnit("carbonio-mailbox-sidecar")
	DispatcherHTTPSidecar = namedAfterUnit("carbonio-message-dispatcher-http-sidecar")
	DispatcherXMPPSidecar = namedAfterUnit("carbonio-message-dispatcher-xmpp-sidecar")
)

func namedAfterUnit(unit string) *Program { return &Program{Name: unit, Unit: unit} }

// MailboxDatabaseService is the Consul service for the mailbox's databases in PostgreSQL. No unit runs it.
const MailboxDatabaseService = "carbonio-mailbox-db"
