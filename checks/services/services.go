// Package services checks the services on a node where Carbonio is installed.
//
// Each node probes only itself: its systemd units and processes, the health endpoints and ports of its services,
// its registrations in Consul, its packages, its configuration files, its open files and its logs. The Consul
// service definitions that the packages install (package meshdef) show which services a node should run and where
// they report their health. The judge compares nodes only for package versions and for configuration.
//
// This file declares the checks and probes. The probes are in observe_*.go and the judges in judge_*.go. Start
// reading at judge in judge.go, and then node_state.go and zmcontrol_states.go, which determine the services' states.
package services

import (
	"net/http"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/movedports"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the services checks and their judge.
var Module = &checks.Module{
	Name:   "services",
	Topic:  "the services",
	Checks: allChecks,
	Judge:  judge,
	Local:  true,
}

var allChecks = []*checks.Check{
	unitsCheck, serviceManagerCheck, startAtBootCheck, healthCheck, meshRegistrationCheck, portsCheck, brokerCheck,
	packagesCheck, singletonCheck, configConsistencyCheck, exposedPortsCheck, fileDescriptorsCheck, logsCheck,
}

type targetWithoutParams = checks.Target[checks.NoParams]

var (
	healthPhaseList = []checks.Phase{checks.Health}

	unitsProbe = &checks.LocalProbe[unitsData]{
		Kind:    "units",
		Targets: checks.ThisNode,
		Observe: observeUnits,
		Certain: checks.AlwaysConclusive[unitsData],
	}
	processesProbe = &checks.Probe[[]platform.Component, processesData]{
		Kind:    "processes",
		Root:    "it reads the executables of other users' processes",
		Targets: processesTargets,
		Observe: observeProcesses,
		Certain: checks.AlwaysConclusive[processesData],
	}
	zmcontrolProbe = &checks.LocalProbe[[]zmcontrolService]{
		Kind:    "zmcontrol",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: zmcontrolTargets,
		Observe: observeZmcontrol,
		Certain: areAllServicesRunning,
	}
	enabledServicesProbe = &checks.LocalProbe[[]string]{
		Kind:     "enabled",
		Optional: true,
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  checks.ThisNode,
		Observe:  observeEnabledServices,
		Certain:  checks.AlwaysConclusive[[]string],
	}
	healthProbe = &checks.Probe[healthEndpoint, healthReply]{
		Kind:    "health",
		Targets: healthTargets,
		Observe: observeHealth,
		Certain: func(reply healthReply) bool { return reply.State == peer.Refused || reply.Status == http.StatusOK },
	}
	meshRegistrationProbe = &checks.Probe[[]meshServiceDefinition, meshRegistrationData]{
		Kind:    "catalog",
		Targets: meshRegistrationTargets,
		Observe: observeMeshRegistration,
	}
	disabledPortsProbe = &checks.Probe[[]int, disabledPorts]{
		Kind:     "switches",
		Optional: true,
		Root:     provisioning.RootReason,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  disabledPortsTargets,
		Observe:  observeDisabledPorts,
		Certain:  checks.AlwaysConclusive[disabledPorts],
	}
	portProbe = &checks.Probe[portProtocol, portReply]{
		Kind:    "port",
		Timeout: checks.CarbonioCommandTimeout,
		Targets: portTargets,
		Observe: observeMovablePort,
		Certain: portReply.isCertain,
	}
	movedPortsProbe = movedports.NewProbe()
	meshPortProbe   = &checks.Probe[portProtocol, portReply]{
		Kind:    "meshed-port",
		Targets: meshPortTargets,
		Observe: observePortAndErrors,
		Certain: portReply.isCertain,
	}
	packagesProbe = &checks.LocalProbe[packagesData]{
		Kind:    "packages",
		Targets: checks.ThisNode,
		Observe: observePackages,
	}
	configurationProbe = &checks.Probe[platform.Component, configDigests]{
		Kind:    "configuration",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: configurationTargets,
		Observe: observeConfiguration,
		Certain: checks.AlwaysConclusive[configDigests],
	}
	publicPortsProbe = &checks.LocalProbe[publicPortsData]{
		Kind:    "exposure",
		Targets: checks.ThisNode,
		Observe: observePublicPorts,
	}
	fileDescriptorsProbe = &checks.LocalProbe[[]fileDescriptorUsage]{
		Kind:    "descriptors",
		Root:    "it reads the limits of other users' processes",
		Targets: checks.ThisNode,
		Observe: observeFileDescriptors,
	}
	logProbe = &checks.Probe[logSource, []logSignatureMatch]{
		Kind:    "log",
		Root:    checks.RootForJournal,
		Targets: logTargets,
		Observe: observeLog,
		Certain: checks.AlwaysConclusive[[]logSignatureMatch],
	}
	failuresProbe = &checks.LocalProbe[failuresByUnit]{
		Kind:     "failures",
		Timeout:  failedJournalsTimeout,
		Optional: true,
		Root:     checks.RootForJournal,
		Targets:  checks.ThisNode,
		Observe:  observeFailures,
		Certain:  checks.AlwaysConclusive[failuresByUnit],
	}
	crashesProbe = &checks.LocalProbe[crashesByUnit]{
		Kind:     "crashes",
		Optional: true,
		Root:     checks.RootForJournal,
		Targets:  checks.ThisNode,
		Observe:  observeCrashes,
		Certain:  checks.AlwaysConclusive[crashesByUnit],
	}
	listenersProbe = &checks.LocalProbe[[]checks.Listener]{
		Kind:     "listeners",
		Optional: true,
		Targets:  checks.ThisNode,
		Observe:  observeListeners,
		Certain:  checks.AlwaysConclusive[[]checks.Listener],
	}
	brokerProbe = &checks.LocalProbe[brokerMetrics]{
		Kind:    "broker",
		Targets: brokerTargets,
		Observe: observeBrokerMetrics,
	}
)

const listUnitsCommand = "systemctl list-units --all 'carbonio*' 'service-discover*'"

var unitsCheck = &checks.Check{
	ID:       checks.ServicesUnitsID,
	Title:    "All required services are running and stable",
	Headline: checks.Headline{Problem: "Carbonio services are failing", Repair: "the services run again"},
	Why: "Carbonio's services depend on each other, so one that stops can cause errors in others. " +
		"A service that is still starting does not fail the check, " +
		"because the mailbox takes minutes to start. It fails once its start has repeated the same error for a minute. A " +
		"service that has recovered from repeated failures gets a warning for ten minutes. One that crashed and that systemd " +
		"restarted gets a warning for 26 hours, which a scheduled run sends once.",
	Manual: listUnitsCommand + "\nsystemctl show -p NRestarts,ActiveState,Result carbonio-appserver\nsu - zextras -c 'zmcontrol status'     # on Ubuntu 22.04 and RHEL 8",
	Remedy: checks.Fixf("Find the units that are not running, and read their logs with journalctl.").
		InspectHere(listUnitsCommand),
	Sources: []platform.Source{
		platform.SourceManualSystemdTargets,
		platform.SourceCoreUtilsRepo.WithDetail("zmcontrol and the control scripts"),
		platform.SourceMailboxRepo.WithDetail(programs.Mailbox.UnitFile()),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{
		unitsProbe, processesProbe, zmcontrolProbe, enabledServicesProbe, failuresProbe, crashesProbe, storedErrorsProbe,
	},
	Limits: []string{
		"A unit is not required if its service is disabled in LDAP, or if it is a sidecar without a Consul service definition. " +
			"HAProxy is required on a node that reaches LDAP or PostgreSQL through it.",
		limits.Sentence("A service that kept restarting has recovered once it has stayed up clearly longer than between its "+
			"failures, or works in its cluster again. Without the journal, it has recovered if it serves a test of this run, and "+
			"otherwise keeps failing for %s.",
			runstate.SteadyUptime),
		"MariaDB counts as starting for as long as it recovers from a crash.",
		limits.Sentence("A unit that is retried while a service that it needs is starting counts as starting too, for at most %s "+
			"from its first attempt. Only services on the same node count. Without root, only their first minute does.", runstate.MaxWait),
		limits.Sentence("Error lines are read for at most %s units. Without them, as with --pseudonymise or without "+
			"root, each failed unit is a problem of its own.", maxFailedJournals),
		limits.Sentence("Crashes are read from the newest %s messages of systemd about Carbonio's services, which needs root. "+
			"An exit with an error is no crash within %s after any of them was started or stopped, but a fatal signal is. "+
			"The crashes of services that zmcontrol starts are not seen.", maxCrashEntries, settlingPeriod),
		"On Ubuntu 22.04 and RHEL 8, a mail service runs if it has a process with Carbonio's executable. While LDAP cannot be read, " +
			"the filters and memcached may be disabled, so only the other programs of the node's roles count as stopped.",
		limits.Sentence("There, a service counts as starting only while the init script runs, for at most %s. During a manual "+
			"\"zmcontrol start\", it counts as stopped until it has a process.", runstate.MaxWait),
		"A stopped JVM that zmcontrol runs is shown with the end of its .out file, which may be old. The frames of " +
			"a stack trace do not count, and a later fatal line in mailbox.log takes the place of that file.",
		limits.Sentence("With more than %s Carbonio units, the result is unknown.", maxUnits),
	},
}

var serviceManagerCheck = &checks.Check{
	ID:       "services.platform",
	Title:    "Services are managed by either systemd or zmcontrol, as the operating system requires",
	Headline: checks.Headline{Problem: "systemd and zmcontrol conflict", Repair: "systemd no longer fights zmcontrol"},
	Why: "If both systemd and zmcontrol start a service, two copies of it use the same data. On Ubuntu 22.04 and " +
		"RHEL 8, zmcontrol starts the mail services. On newer systems, systemd targets start them.",
	Manual: "systemctl is-enabled carbonio-directory-server.target carbonio-appserver.target carbonio-proxy.target carbonio-mta.target",
	Remedy: checks.Fixf("Enable Carbonio's targets on Ubuntu 24.04 and RHEL 9, and disable them on older systems.").
		InspectHere("systemctl list-unit-files 'carbonio*.target'"),
	Sources: []platform.Source{
		platform.SourceManualSystemdTargets,
		platform.SourceCoreUtilsRepo.WithDetail("Systemd.pm"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{unitsProbe},
}

var startAtBootCheck = &checks.Check{
	ID:       "services.boot",
	Title:    "All running services will start again after a reboot",
	Headline: checks.Headline{Problem: "Carbonio won't fully start at boot", Repair: "Carbonio now starts at boot"},
	Why:      "A service that was only started by hand stays down after a reboot.",
	Manual: "systemctl list-dependencies --plain default.target | grep carbonio\n" +
		"ls /etc/rc?.d/S*carbonio     # on Ubuntu 22.04 and RHEL 8",
	Remedy: checks.Fixf("Enable the units that must start at boot. This command shows which ones are enabled.").
		InspectHere("systemctl list-unit-files 'carbonio*' 'service-discover*'"),
	Sources: []platform.Source{
		platform.SourceManualSystemdTargets,
		platform.SourceReleaseNotes.WithDetail("CO-3709, CO-3531"),
		platform.SourceCoreRepo.WithDetail("PKGBUILD"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{unitsProbe, enabledServicesProbe},
}

var healthCheck = &checks.Check{
	ID:       checkid.ServicesHealth,
	Title:    "The services report that they and their dependencies are healthy",
	Headline: checks.Headline{Problem: "a service fails its health check", Repair: "the services are healthy again"},
	Why: "Consul sends no requests to an unhealthy service, so its features are unavailable. Consul does not show " +
		"the reason, so this check queries the service to find out which dependency is down. It sends the same " +
		"request as Consul. If Consul's own check of a URL passes, an error status alone does not fail this check.",
	Manual: "curl -si http://127.0.0.1:8080/service/health     # mailbox\n" +
		"curl -si http://127.78.0.2:10000/health/           # files\n" +
		"curl -si http://127.0.0.1:8742/zx/auth/health/ready     # logins",
	Remedy: checks.Fixf("Check whether a unit that the service depends on is stopped.").InspectHere(listUnitsCommand),
	Sources: []platform.Source{
		platform.SourceMailboxRepo.WithDetail("health"),
		platform.SourceFilesRepo.WithDetail("health"),
		platform.SourceChatsRepo.WithDetail("health"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{healthProbe, storedErrorsProbe},
	Limits: []string{
		"Health checks that use HTTPS are not requested; mesh.services reports Consul's verdict on them. For a " +
			"redirect to another server, this check takes Consul's verdict.",
	},
}

var meshRegistrationCheck = &checks.Check{
	ID:       "services.registered",
	Title:    "All installed services are registered in Consul, with their sidecars",
	Headline: checks.Headline{Problem: "a service is not in Consul", Repair: "the service is back in Consul"},
	Why: "Other services cannot find a service that is not registered in Consul. An unregistered service has no " +
		"health check, so it does not appear in Consul's list of critical checks.",
	Manual: "ls /etc/zextras/service-discover/*.hcl\ncurl -s http://127.0.0.1:8500/v1/agent/services | jq keys",
	Remedy: apply.PendingSetups,
	Sources: []platform.Source{
		platform.SourceMailboxRepo.WithDetail("carbonio-mailbox.hcl"),
		platform.SourceManualPendingSetups,
		cite.Page(platform.SourceConsulDocs, "api-docs/agent/service", "the agent's services"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{meshRegistrationProbe},
}

var portsCheck = &checks.Check{
	ID:       checks.ServicesPortsID,
	Title:    "Each service port responds with the expected protocol",
	Headline: checks.Headline{Problem: "a service port does not respond", Repair: "the service ports respond again"},
	Why: "Clients cannot use a service if its port is closed, does not respond, or is used by another program. " +
		"POP3, IMAP, plain HTTP, memcached and the virus scanner are skipped if they are disabled in LDAP. The ports " +
		"of nginx and the mailbox are those that the server's LDAP entry names.",
	Manual: "ss -ltnp\nnc 10.0.0.21 25     # expect 220; postscreen delays new clients by up to 6 seconds",
	Remedy: checks.Fixf("Find out which program is listening on the port.").InspectHere("ss -ltnp"),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("network"),
		platform.SourceMTARepo.WithDetail("postfix_master.cf.in"),
		platform.SourceProxyRepo.WithDetail("the templates of nginx"),
		platform.SourceMessageBrokerRepo.WithDetail("rabbitmq.conf"),
		platform.SourceMessageDispatcherRepo.WithDetail("mongooseim.toml"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{portProbe, meshPortProbe, disabledPortsProbe, listenersProbe},
	Limits: []string{
		"If LDAP cannot be read, as without root, the default ports are probed. A closed one is then unknown if its " +
			"program responds on another port.",
		"If a firewall rejects the node's connections to itself with a TCP reset, the port is reported as closed.",
		limits.Sentence("For a program that hangs up, only the fatal log lines of the last %s are shown.",
			fatalLinesPeriod),
	},
}

var brokerCheck = &checks.Check{
	ID:       "services.broker",
	Title:    "The message broker reports no alarms",
	Headline: checks.Headline{Problem: "the message broker has an alarm", Repair: "the message broker's alarm is over"},
	Why: "During an alarm, RabbitMQ blocks the services that send it messages, so Chats and Files hang. It raises an " +
		"alarm when it is low on disk space, memory or file descriptors, and its port keeps responding. The check is " +
		"skipped if the broker serves no metrics on port 15692.",
	Manual:  "curl -s http://" + brokerMetricsAddress + "/metrics | grep ^rabbitmq_alarms",
	Remedy:  checks.Fixf("Look for the alarm in the broker's log.").InspectHere("journalctl -u %s -n 50", programs.Broker.Unit),
	Sources: []platform.Source{platform.SourceMessageBrokerRepo.WithDetail("enabled_plugins")},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{brokerProbe},
}

var packagesCheck = &checks.Check{
	ID:       "services.packages",
	Title:    "Each node has the packages for its components, and the versions match on all nodes",
	Headline: checks.Headline{Problem: "a Carbonio package is missing", Repair: "the package is installed now"},
	Why:      "A component cannot run without its packages, and different versions of a service may not work together.",
	Manual: "dpkg -l 'carbonio*' 'service-discover*'     # on each Ubuntu node\n" +
		"rpm -qa 'carbonio*' 'service-discover*'     # on each RHEL node",
	Remedy:  checks.Fixf("Install or upgrade the packages with Carbonio's playbooks, so that all nodes match."),
	Sources: []platform.Source{platform.SourceInstallPlaybook.WithDetail("vars")},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{packagesProbe, enabledServicesProbe},
	Limits: []string{
		"If the Carbonio release is newer than any that carbonio-check knows, only the main package of each component is required.",
	},
}

var singletonCheck = &checks.Check{
	ID:       "services.alone",
	Title:    "Each single-instance service is installed on exactly one node",
	Headline: checks.Headline{Problem: "a service is not on exactly one node", Repair: "the service is now on one node"},
	Why: "The message broker, the message dispatcher and memcached must each run on one node only, because " +
		"instances do not share data. They have no redundancy even on an HA platform, so they stop if their node fails.",
	Manual: "dpkg -l carbonio-message-broker carbonio-message-dispatcher carbonio-memcached     # on each Ubuntu node\n" +
		"rpm -q carbonio-message-broker carbonio-message-dispatcher carbonio-memcached     # on each RHEL node",
	Remedy: checks.Fixf("Keep the instance that the other nodes use, and disable all other instances of the service."),
	Sources: []platform.Source{
		platform.SourceManualScenarioRedundant,
		platform.SourceInstallPlaybook.WithDetail("CHANGELOG 26.3"),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{packagesProbe},
}

var configConsistencyCheck = &checks.Check{
	ID:       "services.alike",
	Title:    "Nodes with the same component have a consistent configuration",
	Headline: checks.Headline{Problem: "Carbonio settings differ between nodes", Repair: "Carbonio's settings match again"},
	Why: "If settings differ between nodes, large messages or uploads can work on one node and fail after a " +
		"failover to another. The check compares limits, networks, timeouts and other settings of MTAs, proxies " +
		"and video servers. It ignores each node's own name, addresses and call ports.",
	Manual: "/opt/zextras/common/sbin/postconf -n     # on each MTA\ngrep -r client_max_body_size /opt/zextras/conf/nginx/includes     # on each proxy\ngrep -vE '^[[:space:]]*#|_secret' " + janusConfigPath + "     # on each video server",
	Remedy: checks.Fixf("Compare the servers' settings in LDAP, and correct any unintended differences."),
	Sources: []platform.Source{
		platform.SourceManualScenarioHA,
		platform.SourceCoreUtilsRepo.WithDetail("configd.cf, configrewrite"),
		platform.SourceProxyRepo.WithDetail("the templates of nginx"),
		platform.SourceVideoServerRepo.WithDetail("janus.jcfg.patch"),
	},
	Phases:     healthPhaseList,
	Components: []platform.Component{platform.ComponentMTA, platform.ComponentProxy, platform.ComponentVideo},
	Probes:     []checks.AnyProbe{configurationProbe},
	Limits: []string{
		limits.Sentence("With more than %s nginx configuration files, the result is unknown.", maxNginxFiles),
	},
}

var exposedPortsCheck = &checks.Check{
	ID:       "services.exposed",
	Title:    "No internal ports are open on a public address",
	Headline: checks.Headline{Problem: "internal ports may be public", Repair: "internal ports are private now"},
	Why: "Anyone who can reach LDAP, the databases, Kafka or Consul can use these services or make unlimited attempts to guess passwords. " +
		"Only mail, webmail, Chats, the address book and video need to be reachable from the Internet. The Admin " +
		"Panel on port 6071 should be behind a VPN. The check reports every other port of a Carbonio process. It " +
		"ignores the ports of other programs, such as a backup agent.",
	Manual:  "ip -br addr\nss -ltnup",
	Remedy:  checks.Fixf("Block the internal ports on the public address, in the node's firewall or in an external one."),
	Sources: []platform.Source{platform.SourceManualRequirements.WithDetail("network")},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{publicPortsProbe, movedPortsProbe},
	Limits: []string{
		"A process counts as Carbonio's by its unit, its user or an executable below /opt/zextras. HAProxy and " +
			"rsyslog count only on Carbonio's port numbers.",
		"The check ignores UDP sockets in the kernel's ephemeral range, all UDP sockets of Janus and coturn, and the " +
			"TURN ports.",
		"Only the rules of ufw and firewalld are seen, not those that were added with nft or iptables, or a firewall " +
			"in front of the node.",
		limits.FirewallRules,
		"The check still warns if the firewall is unreadable, or if a rule that is not evaluated might open a port.",
	},
}

var fileDescriptorsCheck = &checks.Check{
	ID:       "services.limits",
	Title:    "The services have enough free file descriptors",
	Headline: checks.Headline{Problem: "file handles are running out", Repair: "file handles are free again"},
	Why: "A service that runs out of file descriptors cannot serve new clients. Each client uses at least one " +
		"descriptor, and several on a mailstore. When none are left, the service logs \"Too many open files\".",
	Manual: "ls /proc/$(pidof -s nginx)/fd | wc -l; grep 'open files' /proc/$(pidof -s nginx)/limits",
	Remedy: checks.Fixf("Raise the open file limit of the service, then restart it. A systemd unit sets the limit with LimitNOFILE."),
	Sources: []platform.Source{
		platform.SourceCoreRepo.WithDetail("10-carbonio.conf"),
		cite.ManPage("proc_pid_limits", 5),
	},
	Phases: healthPhaseList,
	Probes: []checks.AnyProbe{fileDescriptorsProbe},
}

var logsCheck = &checks.Check{
	ID:       "services.logs",
	Title:    "The recent logs contain no known errors",
	Headline: checks.Headline{Problem: "a service logs a serious error", Repair: "the error is no longer logged"},
	Why: "Some problems that stop a service appear only in its log. The check looks for known error messages, and for " +
		"services that have run out of Java heap, disk space or file descriptors. It reads the last hour of each log. " +
		"It also quotes the errors that MariaDB has logged repeatedly since its start. Other errors are not reported.",
	Manual: "journalctl -u service-discover --since -1h\ntail -n 500 /opt/zextras/log/mailbox.log",
	Remedy: checks.Fixf("Read the log entries around the error.").
		InspectHere("journalctl -u service-discover --since -1h"),
	Sources: []platform.Source{platform.SourceManualTroubleshooting, platform.SourceServiceDiscoverRepo},
	Phases:  healthPhaseList,
	Probes:  []checks.AnyProbe{logProbe},
	Limits: []string{
		limits.Sentence("The check reads at most the last %s of a log with its rotated files, or the newest %s entries "+
			"of a journal. If that shortens the period, a pass names the period that was read.",
			amount.BinarySize(maxLogTailBytes), maxJournalEntries),
	},
}
