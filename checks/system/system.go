// Package system checks the machine itself: its operating system, its size, and
// what runs on it that conflicts with Carbonio.
package system

import (
	"context"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:     "system",
	Checks:   catalogue,
	Settings: []checks.AnySetting{checks.SizingProfiles},
	Judge:    judge,
	Local:    true,
}

var catalogue = []*checks.Check{
	distribution, release, installation, architecture, minimized, account, leftovers, umask, tools, language,
	ownName, enforcement, packageManager, updates, conflicts, freePorts, cpus, memory, kernelSettings, channels,
}

// A look at this machine asks for nothing more.
type look[T any] = checks.Probe[checks.NoParams, T]

var (
	baseLook       = of("base", observeBase)
	userLook       = of("user", observeUser)
	toolLook       = of("tools", observeTools)
	localeLook     = of("locale", observeLocale)
	hostnameLook   = of("hostname", observeHostname)
	selinuxLook    = of("selinux", observeSELinux)
	packageLook    = of("packages", observePackages)
	processLook    = of("processes", observeProcesses)
	socketLook     = of("sockets", func(ctx context.Context, h checks.Host) ([]checks.Listener, error) { return h.Machine.Listeners(ctx) })
	cpuLook        = of("cpu", func(ctx context.Context, h checks.Host) (int, error) { return h.Machine.CPUs(ctx) })
	memoryLook     = of("memory", func(ctx context.Context, h checks.Host) (uint64, error) { return h.Machine.Memory(ctx) })
	repositoryLook = slowly(of("repositories", observeRepositories))
)

// of makes a look at one side of this machine.
func of[T any](kind string, observe func(context.Context, checks.Host) (T, error)) *look[T] {
	return &look[T]{
		Kind: kind,
		Targets: func(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
			node := scope.Self().Node
			return []checks.Target[checks.NoParams]{{Name: node, Node: node}}, nil
		},
		Observe: func(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (T, error) {
			return observe(ctx, host)
		},
	}
}

// slowly is for dnf, which takes a second or more to start.
func slowly[T any](l *look[T]) *look[T] {
	l.Timeout = 20 * time.Second
	return l
}

var (
	preinstall = []checks.Phase{checks.Preinstall}
	installed  = []checks.Phase{checks.Health}
	sizes      = []platform.Source{platform.SingleServer.On("2024-2025"), platform.MultiServer.On("2023-11"), platform.Policy.On("sizes are agreed with Zextras")}
)

var distribution = &checks.Check{
	ID:    checks.SystemOSID,
	Title: "The operating system is supported, and the same on every node",
	Why: "Packages exist only for the supported distributions. The playbooks distinguish nodes by component, " +
		"not by operating system, and expect the same one everywhere.",
	Manual:  "cat /etc/os-release",
	Remedy:  checks.Advise("reinstall the node with a supported system: Ubuntu Server 22.04 or 24.04, RHEL 8 or 9 (from Carbonio 25.6 on)"),
	Sources: []platform.Source{platform.Requirements, platform.Changelog.On("25.6.0"), platform.AnsibleSetup.On("all nodes run the same supported system")},
	Probes:  []checks.AnyProbe{baseLook},
}

// release is judged from the scope; the look says only that the node looked.
var release = &checks.Check{
	ID:    "system.release",
	Title: "All nodes run the same Carbonio release, and carbonio-check knows it",
	Why: "The services of a platform are released and tested together: nodes of different releases may not " +
		"understand each other. This version of carbonio-check does not know the ports, services and " +
		"requirements of a newer release.",
	Manual:  "cat /opt/zextras/.version     # on every node",
	Remedy:  checks.Advise("on the nodes that are behind, in the order of the release notes").Then(checks.Run("apt-get update && apt-get dist-upgrade     # RHEL: dnf upgrade")),
	Sources: []platform.Source{platform.Changelog, platform.Policy.On("another patch release is a warning")},
	Phases:  installed,
	Probes:  []checks.AnyProbe{baseLook},
}

var installation = &checks.Check{
	ID:    checks.SystemInstallationID,
	Title: "The installation of Carbonio on the node was completed, and all mailstores have the same edition",
	Why: "An installation that stopped half-way leaves services that do not start, or start with an empty " +
		"configuration: what else is wrong on the node is a consequence. Packages come first, then " +
		"carbonio-bootstrap, then pending-setups.",
	Manual: "dpkg --audit\n" +
		"cat /opt/zextras/.version\n" +
		"grep CONFIGURED /opt/zextras/.install_history | tail -1     # END: carbonio-bootstrap was completed\n" +
		"ls /etc/zextras/pending-setups.d",
	Remedy:  checks.RunHere("dpkg --configure -a && apt-get -f install\ncarbonio-bootstrap\npending-setups -a"),
	Sources: []platform.Source{platform.CoreUtils.On("setup.pl, getInstallStatus"), platform.CarbonioCore.On("postinst"), platform.PendingSetups},
	Phases:  installed,
	Probes:  []checks.AnyProbe{installationLook},
}

var architecture = &checks.Check{
	ID:      "system.arch",
	Title:   "The machine is x86_64",
	Why:     "The package repository holds amd64 packages only.",
	Manual:  "uname -m",
	Remedy:  checks.Advise("move the node to an x86_64 machine"),
	Sources: []platform.Source{platform.Requirements25, platform.Preliminaries.On("arch=amd64")},
	Probes:  []checks.AnyProbe{baseLook},
}

var minimized = &checks.Check{
	ID:      "system.minimized",
	Title:   "Ubuntu Server is not minimized",
	Why:     "A minimized Ubuntu lacks commands that the packages' scripts call; the 26.6 playbook refuses it.",
	Manual:  "ls /etc/update-motd.d/60-unminimize",
	Remedy:  checks.RunHere("unminimize     # if it is not found: apt-get install unminimize"),
	Sources: []platform.Source{platform.Requirements, platform.InstallerDevel.On("validate_ubuntu_installation")},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{baseLook},
}

var account = &checks.Check{
	ID:    "system.user",
	Title: "No user zextras exists before the installation",
	Why: "The packages create the user with its home, shell and limits; one that already exists keeps its own, " +
		"and the services do not start.",
	Manual:  "grep ^zextras: /etc/passwd",
	Remedy:  checks.Advise("remove the user zextras, or rename it if somebody uses it"),
	Sources: []platform.Source{platform.Requirements},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{userLook},
}

var leftovers = &checks.Check{
	ID:    "system.leftovers",
	Title: "No configuration of an earlier installation is left",
	Why: "Purging the packages leaves their data. The playbook then takes the node for one that is set up, and " +
		"leaves it with the old passwords and keys, or stops at \"setup of service-discover already performed\".",
	Manual:  "ls /opt/zextras/conf/localconfig.xml /etc/zextras/service-discover",
	Remedy:  checks.Advise("move /opt/zextras, /etc/zextras, /etc/carbonio and /var/lib/service-discover out of the way, or install the operating system anew"),
	Sources: []platform.Source{platform.Installer.On("bootstrap_carbonio"), platform.ServiceDiscover.On("setup")},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{leftoverLook},
}

var umask = &checks.Check{
	ID:    "system.umask",
	Title: "Root's umask lets other users read what the playbook writes",
	Why: "The playbooks write files without a mode, among them Patroni's configuration and the key of the " +
		"repository. With a umask of 027, as hardening guides ask for, only root can read them, and Patroni " +
		"runs as postgres.",
	Manual:  "ssh root@svc1.example.com umask     # 0022",
	Remedy:  checks.RunHere("grep -ri umask /etc/login.defs /etc/pam.d /etc/profile.d /etc/*bashrc /root/.bashrc     # set 022 there until Carbonio is installed").Repeatable(),
	Sources: []platform.Source{platform.Cluster.On("install_patroni"), platform.Installer.On("set-zextras-repos"), platform.ManPages.On("pam_umask(8)")},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{umaskLook},
}

var tools = &checks.Check{
	ID:    "system.tools",
	Title: "Python 3 and Perl are installed, and Ansible can use that Python",
	Why: "Ansible runs Python on every node, and Carbonio's own tools are Perl. ansible-core 2.17 and newer " +
		"fail with the Python 3.6 of RHEL 8.",
	Manual: "python3 --version; perl --version",
	Remedy: checks.RunHere("apt-get install -y python3 perl     # Ubuntu\n" +
		"dnf install -y python3 perl         # RHEL"),
	Sources: []platform.Source{platform.Requirements, platform.Changelog.On("ZCT-1937"), platform.Changelog.On("ZTD-670")},
	Probes:  []checks.AnyProbe{toolLook},
}

var language = &checks.Check{
	ID:    "system.locale",
	Title: "The system locale is en_US.UTF-8, and it is generated",
	Why: "Another locale changes the collation of PostgreSQL and the command output that Carbonio's scripts " +
		"look for. From 26.12 on the installer also refuses another LANGUAGE, and another locale in its own " +
		"login, to which ssh forwards that of the control node.",
	Manual:  "cat /etc/default/locale /etc/locale.conf; locale; locale -a | grep en_US",
	Remedy:  checks.RunHere("localectl set-locale LANG=en_US.utf8"),
	Sources: []platform.Source{platform.Requirements.On("locale"), platform.InstallerGates.On("validate_system_locale, from 26.12")},
	Probes:  []checks.AnyProbe{localeLook},
}

var ownName = &checks.Check{
	ID:    "system.hostname",
	Title: "The hostname is the node's fully qualified name",
	Why: "Carbonio names the server after it in the directory, the mesh, the certificates and Kafka; the 26.6 " +
		"playbook stops at FQDN MISMATCH.",
	Manual:  "uname -n; hostname -f",
	Remedy:  checks.Advise("give the node its full name with hostnamectl set-hostname NAME.DOMAIN, and a line in /etc/hosts: ADDRESS NAME.DOMAIN NAME"),
	Sources: []platform.Source{platform.Preliminaries, platform.InstallerDevel.On("validate_fqdn_checks")},
	Probes:  []checks.AnyProbe{hostnameLook},

	FixFirst: true, // the remedies for /etc/hosts depend on the hostname
}

var enforcement = &checks.Check{
	ID:    "system.selinux",
	Title: "SELinux is permissive or disabled",
	Why: "Carbonio has no SELinux policy: when SELinux is enforcing, it denies Carbonio's services their " +
		"sockets and their files below /opt/zextras.",
	Manual:  "getenforce; grep ^SELINUX= /etc/selinux/config",
	Remedy:  checks.RunHere("setenforce 0\n" + permissive),
	Sources: []platform.Source{platform.Requirements.On("RHEL 8 and 9")},
	Probes:  []checks.AnyProbe{selinuxLook},
}

var packageManager = &checks.Check{
	ID:    "system.packages",
	Title: "The package manager is free, and no package is half installed",
	Why: "The playbook installs Carbonio package by package. While another program installs some, as Ubuntu " +
		"does by itself after the first boot, it waits for a minute and gives up on that node. And where a " +
		"package was broken off earlier, apt tries that one again each time, and returns its error for any " +
		"other.",
	Manual:  "dpkg --audit\nfuser -v /var/lib/dpkg/lock-frontend",
	Remedy:  checks.RunHere("dpkg --configure -a && apt-get -f install"),
	Sources: []platform.Source{platform.AptModule.On("lock_timeout"), platform.ManPages.On("dpkg(1)")},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{managerLook},
}

var updates = &checks.Check{
	ID:    "system.updates",
	Title: "No node upgrades Carbonio, or restarts it, by itself",
	Why: "A platform is upgraded node after node, in an order, after backups. Automatic updates do it at night, " +
		"on all nodes at once, and leave out what the release notes ask for; and nodes that restart themselves " +
		"do so at the same hour, which no cluster survives. Ubuntu 24.04 also restarts every service that uses " +
		"a library that was updated: after one for OpenSSL, the databases and mailstores of all nodes.",
	Manual: "apt-config dump | grep -E 'Unattended-Upgrade::(Allowed|Origins|Automatic-Reboot|Package-Blacklist)'\n" +
		"grep -r '^.nrconf{restart}' /etc/needrestart     # on Ubuntu 24.04, without it: automatically\n" +
		"systemctl is-enabled apt-daily-upgrade.timer     # RHEL: dnf-automatic.timer, and /etc/dnf/automatic.conf",
	Remedy:  checks.RunHere(keepCarbonio).Repeatable(),
	Sources: []platform.Source{platform.UbuntuUpdates, platform.Needrestart, platform.DNFAutomatic, platform.Upgrade},
	Probes:  []checks.AnyProbe{updateLook},
}

var conflicts = &checks.Check{
	ID:    "system.conflicts",
	Title: "No software is installed that conflicts with Carbonio",
	Why: "Carbonio brings its own mail, web and database servers and needs the node for itself; other software " +
		"takes its ports, at the latest after a reboot.",
	Manual: "systemctl list-units --type=service,socket --state=running\n" +
		"dpkg -l | grep -E 'postfix|exim4|apache2|nginx|cockpit|pgpool'",
	Remedy:  checks.Advise("remove its packages, or disable its service with systemctl disable --now"),
	Sources: []platform.Source{platform.Requirements.On("only Carbonio on a node"), platform.Bootstrap, platform.Cluster.On("install_haproxy")},
	Probes:  []checks.AnyProbe{packageLook, processLook},
}

var freePorts = &checks.Check{
	ID:    "system.ports",
	Title: "Every port that the node's components need is free",
	Why: "A service whose port is in use does not start. Under Ansible, carbonio-bootstrap prints the conflict " +
		"and continues.",
	Manual:  "ss -Hlntup",
	Remedy:  checks.RunHere("ss -lntup     # as root; then disable the service of the process that has the port"),
	Sources: []platform.Source{platform.Bootstrap.On("checkPortConflicts"), platform.Requirements.On("network")},
	Phases:  preinstall,
	Probes:  []checks.AnyProbe{socketLook},
}

var cpus = &checks.Check{
	ID:      "system.cpu",
	Title:   "The node has the CPUs that its components need",
	Why:     "With fewer, the services of a node start so slowly that their first setup times out.",
	Manual:  "nproc",
	Remedy:  checks.Advise("give the machine more CPUs, or set policy.profiles to what was agreed with Zextras"),
	Sources: sizes,
	Probes:  []checks.AnyProbe{cpuLook},
}

var memory = &checks.Check{
	ID:    "system.memory",
	Title: "The node has the memory that its components need",
	Why: "The Java heap, MariaDB and PostgreSQL each take a share, and some twenty services use the rest. The " +
		"kernel keeps a part: 16 GB show as 15.6 GiB or less, so up to 10 % less still passes.",
	Manual:  "free -h",
	Remedy:  checks.Advise("give the machine more memory, or set policy.profiles to what was agreed with Zextras"),
	Sources: sizes,
	Probes:  []checks.AnyProbe{memoryLook},
}

var kernelSettings = &checks.Check{
	ID:    "system.kernel",
	Title: "Nodes with the same components run the same kernel, with the same settings",
	Why: "One of them takes over when another fails. A limit that was raised on one alone, or a kernel that was " +
		"updated and never started, shows on the day when everything runs on the other.",
	Manual:  "uname -r; sysctl -a 2>/dev/null | sort > /tmp/sysctl     # on each, and compare with diff",
	Remedy:  checks.Run("sysctl --system     # after the files in /etc/sysctl.d are the same on both; a new kernel needs a reboot"),
	Sources: []platform.Source{platform.ScenarioHA},
	Probes:  []checks.AnyProbe{kernelLook},
}

var channels = &checks.Check{
	ID:     "system.rhel-repositories",
	Title:  "BaseOS, AppStream, CodeReady and EPEL are enabled",
	Why:    "Carbonio's packages depend on packages of all four.",
	Manual: "dnf repolist --enabled",
	Remedy: checks.RunHere("subscription-manager repos --enable rhel-9-for-x86_64-baseos-rpms\n" +
		"dnf install -y https://dl.fedoraproject.org/pub/epel/epel-release-latest-9.noarch.rpm"),
	Sources: []platform.Source{platform.Requirements.On("RHEL 8 and 9"), platform.Installer.On("set-repos")},
	Probes:  []checks.AnyProbe{repositoryLook},
}
