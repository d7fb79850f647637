package system

import (
	"context"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

var conflictingSoftwareCheck = &checks.Check{
	ID:    "system.conflicts",
	Title: "No software is installed that conflicts with Carbonio",
	Why: "Carbonio brings its own mail, web and database servers and needs the node for itself; other software " +
		"takes its ports, at the latest after a reboot.",
	Manual: "systemctl list-units --type=service,socket --state=running\n" +
		"dpkg -l | grep -E 'postfix|exim4|apache2|nginx|cockpit|pgpool'",
	Remedy: checks.Advise("remove its packages, or disable its service with systemctl disable --now"),
	Sources: []platform.Source{
		platform.SourceManualRequirements.WithDetail("only Carbonio on a node"),
		platform.SourceBootstrapScript,
		platform.SourceHAPlaybook.WithDetail("install_haproxy"),
	},
	Probes: []checks.AnyProbe{conflictingPackagesProbe, conflictingProcessesProbe},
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
	if strings.Trim(name, packageNameCharacters) != "" {
		return false
	}

	return slices.ContainsFunc(p.packages, func(pattern string) bool {
		matched, _ := path.Match(pattern, name)
		return matched
	})
}

func (p conflictingProgram) ownsProcess(name string) bool { return slices.Contains(p.processes, name) }

// observeConflictingPackages returns the names of the installed packages that belong to a conflicting program.
func observeConflictingPackages(ctx context.Context, host checks.Host) ([]string, error) {
	names, err := packages.InstalledNames(ctx, host)
	return slices.DeleteFunc(names, func(name string) bool {
		return !slices.ContainsFunc(conflictingPrograms, func(p conflictingProgram) bool { return p.ownsPackage(name) })
	}), err
}

// observeConflictingProcesses returns the distinct names of the running processes that belong to a conflicting program.
func observeConflictingProcesses(ctx context.Context, host checks.Host) ([]string, error) {
	processes, err := host.Machine.Processes(ctx)

	names := []string{}
	for _, process := range processes {
		if slices.ContainsFunc(conflictingPrograms, func(p conflictingProgram) bool {
			return p.ownsProcess(process.Name)
		}) {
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

	var findings []checks.Finding
	for packageResult := range conflictingPackagesProbe.Results(input.observations) {
		node := input.scope.Vantage(packageResult.Vantage)
		installed, _ := packageResult.Data()
		processResult, hasProcessResult := processResults[packageResult.Vantage]

		switch {
		case isCarbonioInstalled(node):
			findings = append(findings, judgeNodeConflicts(packageResult.Proof(), node, installed, nil)...)
		case hasProcessResult:
			running, _ := processResult.Data()
			basis := checks.Combine(packageResult, processResult)
			findings = append(findings, judgeNodeConflicts(basis, node, installed, running)...)
		default:
			findings = append(findings,
				conflictingSoftwareCheck.Unknown(packageResult, packageResult.Vantage, "the processes were not checked"))
		}
	}
	return findings
}

// judgeNodeConflicts returns a failure for each conflicting program that is running, and a warning for each one that
// is only installed. Its arguments are the names of the installed packages and of the running processes.
func judgeNodeConflicts(basis checks.Provenance, node checks.Vantage, installed, running []string) []checks.Finding {
	var findings []checks.Finding
	for _, program := range conflictingPrograms {
		packageNames := xslices.Filter(installed, program.ownsPackage)
		processNames := xslices.Filter(running, program.ownsProcess)
		if len(packageNames) == 0 && len(processNames) == 0 {
			continue
		}

		var evidence []string
		finding := conflictingSoftwareCheck.Warn(basis, program.name, "%s is installed", program.name)
		if len(packageNames) > 0 {
			evidence = append(evidence, "packages "+strings.Join(packageNames, ", "))
		}
		if len(processNames) > 0 {
			evidence = append(evidence, "processes "+strings.Join(processNames, ", "))
			finding = conflictingSoftwareCheck.Fail(basis, program.name, "%s is running on this node", program.name)
		}

		findings = append(findings, finding.
			Got("%s", strings.Join(evidence, "; ")).
			Want("only Carbonio").
			WithRemedy(removeProgramRemedy(node.OS, packageNames, processNames)))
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

// disableUnitsPipeSuffix ends a shell pipeline that prints unit names. It disables and stops those units, if there are
// any.
const disableUnitsPipeSuffix = " | xargs -r systemctl disable --now"

// removeProgramRemedy returns a remedy that removes a program's packages.
// If the program has no packages, the remedy disables the units of its processes.
func removeProgramRemedy(os checks.OS, packageNames, processNames []string) checks.Remedy {
	if len(packageNames) > 0 {
		return checks.RunHere(chooseByDistribution(os, "apt-get purge ", "dnf remove ") + strings.Join(packageNames, " "))
	}
	return preinstallOnlyRemedy(os, "ps -o unit= -C "+strings.Join(processNames, ",")+disableUnitsPipeSuffix)
}
