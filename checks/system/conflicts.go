package system

import (
	"context"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var conflictingSoftwareCheck = &checks.Check{
	ID:       "system.conflicts",
	Title:    "No installed software conflicts with Carbonio",
	Headline: checks.Headline{Problem: "conflicting software is installed", Repair: "the conflicting software is gone"},
	Why: "Other mail, web or database servers can occupy the ports that Carbonio's services need, either now or " +
		"after the next reboot. A machine on which Zimbra is installed cannot run Carbonio too.",
	Manual: "systemctl list-units --type=service,socket --state=running\n" +
		"dpkg -l | grep -E 'postfix|exim4|apache2|nginx|cockpit|pgpool|zimbra-core'     # on Ubuntu\n" +
		"rpm -qa | grep -E 'postfix|exim|httpd|nginx|cockpit|pgpool|zimbra-core'        # on RHEL",
	Remedy: checks.Fixf("If you no longer need the program, remove its packages, or stop and disable its service."),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("a node must run only Carbonio"),
		platform.SourceBootstrapScript,
		platform.SourceHAPlaybook.WithDetail("install_haproxy"),
	},
	Probes: []checks.AnyProbe{conflictingPackagesProbe, conflictingProcessesProbe},
	Limits: []string{
		"Zimbra is recognized by its packages. Zimbra in a container, or started from a copied directory, shows " +
			"only as programs and ports in use.",
		"A Postfix that listens only on port 25 may be an unused default or a relay in use. The fix offers to remove " +
			"it, and apt or dnf asks for confirmation.",
	},
}

var (
	conflictingPackagesProbe  = checks.NewLocalProbe("packages", observeConflictingPackages)
	conflictingProcessesProbe = checks.NewLocalProbe("processes", observeConflictingProcesses)
)

// A conflictingProgram is a piece of software that cannot share a node with Carbonio.
type conflictingProgram struct {
	name string
	// packages holds patterns for path.Match that match the program's package names.
	packages []string
	// processes holds the program's process names, as the kernel reports them.
	processes []string
	// listener is the name of the process that listens on the program's ports. It is empty if the field processes
	// already contains that name.
	listener string
}

// conflictingPrograms lists the software that takes Carbonio's ports or provides the same service.
// HAProxy and PostgreSQL are not listed, because the playbooks install them from the distribution.
var conflictingPrograms = []conflictingProgram{
	{"Postfix", []string{"postfix"}, []string{"qmgr", "pickup"}, "master"},
	{"Exim", []string{"exim4-daemon-*", "exim"}, []string{"exim4", "exim"}, ""},
	{"Sendmail", []string{"sendmail", "sendmail-bin"}, []string{"sendmail", "sendmail-mta"}, ""},
	{"Dovecot", []string{"dovecot-core", "dovecot"}, []string{"dovecot"}, ""},
	{"Apache", []string{"apache2", "httpd"}, []string{"apache2", "httpd"}, ""},
	{"nginx", []string{"nginx", "nginx-core", "nginx-full", "nginx-light", "nginx-extras"}, []string{"nginx"}, ""},
	{"Cockpit", []string{"cockpit", "cockpit-ws"}, []string{"cockpit-ws", "cockpit-tls"}, ""},
	{"Webmin", []string{"webmin"}, []string{"miniserv.pl"}, ""},
	{"Pgpool", []string{"pgpool2", "pgpool-II*"}, []string{"pgpool"}, ""},
	{
		"MariaDB or MySQL",
		[]string{"mariadb-server*", "mysql-server*", "mysql-community-server"},
		[]string{"mariadbd", "mysqld"},
		"",
	},
	{"BIND", []string{"bind9", "bind"}, []string{"named"}, ""},
}

// packageNameCharacters are the characters of a package name. Debian Policy 5.6.1 defines them, and rpm adds capital
// letters and the underscore.
const packageNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-._"

// ownsPackage reports whether the package belongs to the program.
// It rejects an invalid package name, because the name ends up in a command that root pastes into a shell.
func (p conflictingProgram) ownsPackage(name string) bool {
	return slices.ContainsFunc(p.packages, func(pattern string) bool {
		matched, _ := path.Match(pattern, name)
		return matched && strings.Trim(name, packageNameCharacters) == ""
	})
}

func (p conflictingProgram) ownsProcess(name string) bool { return slices.Contains(p.processes, name) }

func (p conflictingProgram) ownsListener(listener listenerData) bool {
	return listener.Process != "" && (p.ownsProcess(listener.Process) || p.listener == listener.Process)
}

// observeConflictingPackages returns the names of the installed packages that belong to a conflicting program.
func observeConflictingPackages(ctx context.Context, host checks.Host) ([]string, error) {
	names, err := packages.InstalledNames(ctx, host)
	return slices.DeleteFunc(names, func(name string) bool {
		isOwner := func(p conflictingProgram) bool { return p.ownsPackage(name) }
		return !isZimbraPackage(name) && !slices.ContainsFunc(conflictingPrograms, isOwner)
	}), err
}

// observeConflictingProcesses returns the distinct names of the running processes that belong to a conflicting program.
// It leaves out Carbonio's own Postfix, nginx and MariaDB.
func observeConflictingProcesses(ctx context.Context, host checks.Host) ([]string, error) {
	processes, err := host.Machine.Processes(ctx)

	names := []string{}
	for _, process := range processes {
		if !slices.ContainsFunc(conflictingPrograms, func(p conflictingProgram) bool { return p.ownsProcess(process.Name) }) {
			continue
		}
		if _, isCarbonio := installation.FindProcess(host, process); !isCarbonio {
			names = append(names, process.Name)
		}
	}
	return xslices.SortedUnique(names), err
}

// judgeConflictingSoftware returns the findings on each node's packages and processes. It ignores the processes of a
// node where Carbonio is installed, because Carbonio runs its own Postfix and nginx from /opt/zextras.
func judgeConflictingSoftware(input judgeInput) []checks.Finding {
	processResults := map[string]checks.LocalResult[[]string]{}
	for result := range conflictingProcessesProbe.Results(input.observations) {
		processResults[result.Vantage] = result
	}

	// The sockets only improve the remedy, so they may be missing.
	listenersByNode := map[string][]listenerData{}
	for result := range socketsProbe.Results(input.observations) {
		listenersByNode[result.Vantage], _ = result.Data()
	}

	var findings []checks.Finding
	for packageResult := range conflictingPackagesProbe.Results(input.observations) {
		node := input.scope.Vantage(packageResult.Vantage)
		software := nodeSoftware{listeners: listenersByNode[node.Node]}
		software.packages, _ = packageResult.Data()
		processResult, hasProcessResult := processResults[packageResult.Vantage]

		switch {
		case isCarbonioInstalled(node):
			findings = append(findings, judgeNodeConflicts(packageResult.Proof(), node, software)...)
		case hasProcessResult:
			software.processes, _ = processResult.Data()
			basis := checks.Combine(packageResult, processResult)
			findings = append(findings, judgeNodeConflicts(basis, node, software)...)
		default:
			findings = append(findings,
				conflictingSoftwareCheck.Unknown(packageResult, packageResult.Vantage, "the running processes were not checked"))
		}
	}
	return findings
}

// nodeSoftware holds the names of a node's conflicting packages and processes, and its listening sockets.
type nodeSoftware struct {
	packages  []string
	processes []string
	listeners []listenerData
}

// judgeNodeConflicts returns a failure for each conflicting program that is running, and a warning for each one that
// is only installed. Zimbra has rules of its own.
func judgeNodeConflicts(basis checks.Provenance, node checks.Vantage, software nodeSoftware) []checks.Finding {
	var findings []checks.Finding
	if names := xslices.Filter(software.packages, isZimbraPackage); len(names) > 0 {
		findings = append(findings, judgeZimbra(basis, node, names))
	}

	for _, program := range conflictingPrograms {
		packageNames := xslices.Filter(software.packages, program.ownsPackage)
		processNames := xslices.Filter(software.processes, program.ownsProcess)
		if len(packageNames) == 0 && len(processNames) == 0 {
			continue
		}

		var evidence []string
		finding := conflictingSoftwareCheck.Warn(basis, program.name, "%s is installed and may conflict with Carbonio", program.name)
		finding = headline.Mark(finding, program.name+" may conflict with Carbonio", program.name+" no longer conflicts")
		if len(packageNames) > 0 {
			evidence = append(evidence, english.Named("the package", packageNames))
		}
		if len(processNames) > 0 {
			evidence = append(evidence, "the "+english.ByCount(len(processNames), "process ", "processes ")+english.List(processNames))
			finding = conflictingSoftwareCheck.Fail(basis, program.name, "%s is running and conflicts with Carbonio", program.name)
			finding = headline.Mark(finding, program.name+" conflicts with Carbonio", program.name+" no longer conflicts")
		}

		findings = append(findings, finding.
			Got("%s", strings.Join(evidence, ", and ")).
			Want("only Carbonio").
			WithRemedy(program.removalRemedy(software)))
	}

	switch {
	case !basis.IsComplete():
		findings = append(findings, conflictingSoftwareCheck.UnknownFromProbe(basis, node.Node))
	case len(findings) == 0:
		findings = append(findings, conflictingSoftwareCheck.Pass(basis, node.Node,
			"no conflicting software is installed"))
	}
	return findings
}

// removalRemedy returns a remedy that removes the program's packages, or stops its service if it has none.
// The packages are not purged, because that would delete Postfix's queue or a database.
func (p conflictingProgram) removalRemedy(software nodeSoftware) checks.Remedy {
	if names := xslices.Filter(software.packages, p.ownsPackage); len(names) > 0 {
		remove := shell.PerOS(shell.Commandf("apt-get remove %s", names), shell.Commandf("dnf remove %s", names))
		return checks.Fixf("Remove %s. This stops its services, so move them to another machine first if you still "+
			"need them. Review the list of packages before you confirm.", p.name).
			RunHere("%s", remove)
	}

	if i := slices.IndexFunc(software.listeners, p.ownsListener); i >= 0 && software.listeners[i].Unit != "" {
		return software.listeners[i].stopRemedy()
	}

	processes := strings.Join(xslices.Filter(software.processes, p.ownsProcess), ",")
	return checks.Fixf("Find the service or container that runs %s. If you no longer need it, stop and disable it.", p.name).
		InspectHere("ps -o unit,pid,args -C %s", processes)
}
