// Package services checks what runs on a node on which Carbonio is installed: its units,
// their health, what they register in the mesh, and what their ports answer.
package services

import (
	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:   "services",
	Checks: catalogue,
	Judge:  judge,
	Local:  true,
}

var catalogue = []*checks.Check{units, control, boot, health, registered, ports, installation, alone, alike, exposed, limits, known}

var (
	installed = []checks.Phase{checks.Health}

	unitLook    = &checks.Probe[checks.NoParams, running]{Kind: "units", Targets: thisNode, Observe: observeUnits}
	controlLook = &checks.Probe[checks.NoParams, []controlled]{
		Kind:    "zmcontrol",
		Root:    checks.RootForCarbonioCommands,
		Timeout: checks.CarbonioCommandTimeout,
		Targets: controlTargets,
		Observe: observeControl,
		Certain: allRun,
	}
	healthLook = &checks.Probe[endpoint, answer]{Kind: "health", Targets: healthTargets, Observe: observeHealth}
	meshLook   = &checks.Probe[[]definition, catalog]{
		Kind:    "catalog",
		Targets: meshTargets,
		Observe: observeCatalog,
	}
	portLook = &checks.Probe[protocol, peer.Contact]{
		Kind:    "port",
		Timeout: greetingTime,
		Targets: portTargets,
		Observe: observePort,
	}
	meshedLook = &checks.Probe[protocol, peer.Contact]{
		Kind:    "meshed-port",
		Targets: meshedTargets,
		Observe: observePort,
	}
	packagesLook = &checks.Probe[checks.NoParams, inventory]{
		Kind:    "packages",
		Targets: thisNode,
		Observe: observePackages,
	}
	exposureLook = &checks.Probe[checks.NoParams, exposure]{
		Kind:    "exposure",
		Targets: thisNode,
		Observe: observeExposure,
	}
	limitLook = &checks.Probe[checks.NoParams, []descriptors]{
		Kind:    "descriptors",
		Root:    "the limits of other users' processes are read",
		Targets: thisNode,
		Observe: observeDescriptors,
	}
	logLook = &checks.Probe[log, []hit]{
		Kind:    "log",
		Root:    checks.RootForJournal,
		Targets: logTargets,
		Observe: observeLog,
	}

	states = []checks.AnyProbe{unitLook, controlLook}
)

const (
	list  = "systemctl list-units --all 'carbonio*' 'service-discover*'"
	setup = "pending-setups -a     # as root; asks for the cluster credential password"
)

var units = &checks.Check{
	ID:    checks.ServicesUnitsID,
	Title: "Every service that the node needs runs, and keeps running",
	Why: "A service that has failed, was masked or is not started takes its part of Carbonio with it. One that " +
		"dies every few seconds is found active by every look, and does its work only in between. A service " +
		"that is still starting is no failure: a mailbox takes minutes.",
	Manual:  list + "\nsystemctl show -p NRestarts,ActiveState,Result carbonio-appserver\nsu - zextras -c 'zmcontrol status'     # on Ubuntu 22.04 and RHEL 8",
	Remedy:  checks.RunHere("systemctl --failed\njournalctl -u carbonio-appserver -n 50"),
	Sources: []platform.Source{platform.Targets, platform.CoreUtils.On("zmcontrol status"), platform.Mailbox.On("carbonio-appserver.service")},
	Phases:  installed,
	Probes:  states,
}

var control = &checks.Check{
	ID:    "services.platform",
	Title: "Services are controlled either by systemd or by zmcontrol, as the system of the node wants it",
	Why: "On Ubuntu 22.04 and RHEL 8 zmcontrol starts the services of mail, on newer systems the targets of " +
		"systemd do. Where both start them, two of one kind use the same data.",
	Manual:  "systemctl is-enabled carbonio-directory-server.target carbonio-appserver.target carbonio-proxy.target carbonio-mta.target",
	Remedy:  checks.RunHere("systemctl list-unit-files 'carbonio*.target'").Repeatable(),
	Sources: []platform.Source{platform.Targets, platform.CoreUtils.On("Systemd.pm")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{unitLook},
}

var boot = &checks.Check{
	ID:    "services.boot",
	Title: "Everything that runs would start again after a reboot",
	Why: "A service that somebody started by hand is missing after the next reboot, which may be a power " +
		"failure at night.",
	Manual: "systemctl list-dependencies --plain default.target | grep carbonio\n" +
		"ls /etc/rc?.d/S*carbonio     # on Ubuntu 22.04 and RHEL 8",
	Remedy:  checks.RunHere("systemctl enable carbonio.target"),
	Sources: []platform.Source{platform.Targets, platform.Changelog.On("CO-3709, CO-3531"), platform.CarbonioCore.On("PKGBUILD")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{unitLook},
}

var health = &checks.Check{
	ID:    "services.health",
	Title: "The services report themselves healthy, with all that they depend on",
	Why: "The mesh sends no requests to a service that reports itself unhealthy, and says only that it is. The " +
		"service itself names the dependency that is missing.",
	Manual: "curl -si http://127.0.0.1:8080/service/health     # mailbox\n" +
		"curl -si http://127.78.0.2:10000/health/           # files\n" +
		"curl -si http://127.0.0.1:8742/zx/auth/health/ready     # logins",
	Remedy:  checks.RunHere(list).Repeatable(),
	Sources: []platform.Source{platform.Mailbox.On("health"), platform.FilesSource.On("health"), platform.ChatsSource.On("health")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{healthLook},
}

var registered = &checks.Check{
	ID:    "services.registered",
	Title: "Every service that the packages of the node bring is registered in the mesh, with its sidecar",
	Why: "Other services find only what is registered. What never was has no health check, so no list of " +
		"critical checks shows it.",
	Manual:  "ls /etc/zextras/service-discover/*.hcl\ncurl -s http://127.0.0.1:8500/v1/agent/services | jq keys",
	Remedy:  checks.RunHere(setup),
	Sources: []platform.Source{platform.Mailbox.On("carbonio-mailbox.hcl"), platform.PendingSetups, platform.Consul.On("agent/services")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{meshLook},
}

var ports = &checks.Check{
	ID:    checks.ServicesPortsID,
	Title: "What the components of the node listen on answers in its protocol",
	Why: "A service may run, accept connections and answer nobody; or another program may have taken its port. " +
		"POP3, IMAP, plain HTTP and the virus scanner are skipped where the directory has them switched off.",
	Manual:  "ss -ltnp\nnc 10.0.0.21 25     # 220 …, after up to 6 seconds: postscreen lets strangers wait",
	Remedy:  checks.RunHere("ss -ltnp").Repeatable(),
	Sources: []platform.Source{platform.Requirements.On("network"), platform.MTASource.On("postfix_master.cf.in"), platform.ProxySource.On("the templates of nginx"), platform.BrokerSource.On("rabbitmq.conf"), platform.DispatcherSource.On("mongooseim.toml")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{portLook, meshedLook, switchLook},
}

var installation = &checks.Check{
	ID:    "services.packages",
	Title: "Each node has the packages of its components, in the same versions as the other nodes",
	Why: "What the inventory puts on a node and was not installed is missing from the platform. Nodes with " +
		"different versions of one service do not understand each other.",
	Manual:  "dpkg -l 'carbonio*' 'service-discover*'     # on each node",
	Remedy:  checks.Run("apt-get update && apt-get dist-upgrade     # RHEL: dnf upgrade"),
	Sources: []platform.Source{platform.Installer.On("vars")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{packagesLook},
}

var alone = &checks.Check{
	ID:    "services.alone",
	Title: "What can run only once does, on a node that is known",
	Why: "The message broker, the message dispatcher and memcached have no second instance, however redundant " +
		"the platform is. The loss of their node stops them; two of them do not know of each other.",
	Manual:  "dpkg -l carbonio-message-broker carbonio-message-dispatcher carbonio-memcached     # on each node",
	Remedy:  checks.Run("systemctl disable --now carbonio-message-broker     # on all nodes but one"),
	Sources: []platform.Source{platform.Redundant, platform.Installer.On("CHANGELOG 26.3")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{packagesLook},
}

var alike = &checks.Check{
	ID:    "services.alike",
	Title: "The nodes of one role are configured alike",
	Why: "An MTA, a proxy or a video server takes over when another one fails. A limit, a network or a time-out " +
		"that only one of them has shows when users are moved to the other: large messages bounce, uploads " +
		"break off. Names, addresses and the ports for calls are each node's own.",
	Manual:     "/opt/zextras/common/sbin/postconf -n     # on each MTA\ngrep -r client_max_body_size /opt/zextras/conf/nginx/includes     # on each proxy\ngrep -vE '^[[:space:]]*#|_secret' " + janusFile + "     # on each video server",
	Remedy:     checks.Run("su - zextras -c '/opt/zextras/libexec/configrewrite mta proxy'     # writes both again from what the directory has for the server"),
	Sources:    []platform.Source{platform.ScenarioHA, platform.CoreUtils.On("configd.cf, configrewrite"), platform.ProxySource.On("the templates of nginx"), platform.VideoSource.On("janus.jcfg.patch")},
	Phases:     installed,
	Components: []platform.Component{platform.MTA, platform.Proxy, platform.Video},
	Probes:     []checks.AnyProbe{configurationLook},
}

var exposed = &checks.Check{
	ID:    "services.exposed",
	Title: "No internal port is open on a public address",
	Why: "The directory, the databases, Kafka and the mesh trust whoever reaches them, or can be tried without " +
		"limit. From outside only mail, webmail, Chats, the address book and video are needed; the admin panel " +
		"on 6071 belongs behind a VPN.",
	Manual:  "ip -br addr\nss -ltnup",
	Remedy:  checks.RunHere("ufw status     # close the internal ports for the public address").Repeatable(),
	Sources: []platform.Source{platform.Requirements.On("network")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{exposureLook},
}

var limits = &checks.Check{
	ID:    "services.limits",
	Title: "The services have file descriptors left",
	Why: "Each client takes a file descriptor, a mailbox several for each. A service without any left accepts " +
		"connections and serves none, and its log says \"Too many open files\".",
	Manual:  "ls /proc/$(pidof -s nginx)/fd | wc -l; grep 'open files' /proc/$(pidof -s nginx)/limits",
	Remedy:  checks.RunHere("cat /etc/security/limits.d/10-carbonio.conf     # nofile 524288 for zextras; in a unit LimitNOFILE").Repeatable(),
	Sources: []platform.Source{platform.CarbonioCore.On("10-carbonio.conf"), platform.ManPages.On("proc_pid_limits(5)")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{limitLook},
}

var known = &checks.Check{
	ID:    "services.logs",
	Title: "The logs show no fault whose cause is known",
	Why: "Some faults of Carbonio have one cause each, and a line that only the log shows. Of each log the last " +
		"hour is read, or its end.",
	Manual:  "journalctl -u service-discover --since -1h\ntail -n 500 /opt/zextras/log/mailbox.log",
	Remedy:  checks.RunHere("journalctl -u service-discover --since -1h").Repeatable(),
	Sources: []platform.Source{platform.Troubleshooting, platform.ServiceDiscover},
	Phases:  installed,
	Probes:  []checks.AnyProbe{logLook},
}

func thisNode(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	self := scope.Self().Node
	return []checks.Target[checks.NoParams]{{Name: self, Node: self}}, nil
}
