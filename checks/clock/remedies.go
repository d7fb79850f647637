package clock

// A time service may step the clock whenever it starts. On an installed node that reorders LDAP's changes and upsets
// the databases, so every remedy that starts or restarts one goes through guardAgainstStep.

import (
	"cmp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// guardAgainstStep returns the remedy, whose command may step the clock. On an installed node whose time is not
// confirmed, it returns the command as a comment instead, and explains the risk.
func (n nodeClock) guardAgainstStep(remedy checks.Remedy, command shell.Command) checks.Remedy {
	if !n.isInstalled || n.hasConfirmedTime {
		return remedy
	}

	return checks.Fixf("Compare the clock with a reliable time source.").InspectHere("date -u").
		Then(checks.Fixf("The next command may change the time abruptly, which can harm LDAP replication and the databases. "+
			"If the time is wrong, stop Carbonio on this node first. Then run the command without the leading #.").
			RunHere("# %s", command))
}

// stopCarbonioClause returns the words that precede a command which steps the clock.
func (n nodeClock) stopCarbonioClause() string {
	if n.isInstalled {
		return "stop Carbonio on this node (the time will change abruptly) and then "
	}
	return ""
}

// timeService returns the one time service that all of the node's remedies name. It prefers a running service, and
// then the one whose configuration was read. The last choice is chronyd, which every supported system offers.
func (n nodeClock) timeService() string {
	configured := n.machine.Config.Service
	if slices.Contains(n.machine.Services, configured) {
		return configured
	}

	for _, service := range timeServicesByPrecedence {
		if slices.Contains(n.machine.Services, service.name) {
			return service.name
		}
	}
	return cmp.Or(configured, "chronyd")
}

func (n nodeClock) isTimeServiceRunning() bool {
	return slices.Contains(n.machine.Services, n.timeService())
}

// startServiceAction returns the action that starts the node's time service. It installs chrony only if the node has
// no other service, because that would remove the other one, and with it the servers that somebody has chosen.
// It uses timedatectl only if the property CanNTP shows that systemd knows a time service.
func (n nodeClock) startServiceAction() startTimeService {
	switch service := n.timeService(); {
	case n.machine.Config.MaskedUnit != "":
		return startTimeService{Unit: n.machine.Config.MaskedUnit, IsMasked: true}
	case n.machine.Timedatectl["CanNTP"] == "yes" && service != "ntpd":
		// ntpd need not be registered with timedatectl, which would then start another service.
		return startTimeService{}
	case service != "chronyd":
		return startTimeService{Unit: n.unitOf(service)}
	}
	return startTimeService{Package: "chrony", Unit: n.unitOf("chronyd")}
}

// startServiceRemedy returns a remedy that starts a time service. It is automated only if the clock will hardly move.
func (n nodeClock) startServiceRemedy() checks.Remedy {
	if config := n.machine.Config; config.SyntaxError != "" || len(config.MissingDevices) > 0 && !config.NoDevices {
		return checks.Fixf("Correct the configuration of %s, because it cannot start otherwise. The check clock.sources "+
			"names the fault and the fix.", config.Service)
	}

	action := n.startServiceAction()
	if n.hasConfirmedTime {
		return checks.Fixf("Start a time service.").Automate(action)
	}
	return n.guardAgainstStep(checks.Fixf("Start a time service, which will set the clock.").Do(action), action.Command())
}

// stepClockCommand returns the command that makes the time service correct the clock at once.
// If no time service is running, the command starts one.
func (n nodeClock) stepClockCommand() shell.Command {
	switch {
	case !n.isTimeServiceRunning():
		return n.startServiceAction().Command()
	case n.timeService() == "chronyd":
		return shell.Commandf("chronyc makestep")
	}

	// systemd-timesyncd steps the clock when it starts. The distributions start ntpd with -g, which allows the same.
	return shell.Commandf("systemctl restart %s", n.unitOf(n.timeService()))
}

func (n nodeClock) stepClockRemedy() checks.Remedy {
	command := n.stepClockCommand()
	return n.guardAgainstStep(checks.Fixf("Force the time service to set the clock now.").RunHere("%s", command), command)
}

// restartServiceRemedy returns the step that makes the time service read its configuration again.
func (n nodeClock) restartServiceRemedy() checks.Remedy {
	unit, _ := n.serviceUnitAndFile()
	command := shell.Commandf("systemctl restart %s", unit)
	return n.guardAgainstStep(checks.Fixf("Then restart the time service.").RunHere("%s", command), command)
}

// keepOneServiceRemedy returns a remedy that stops all of the services but the node's time service.
func (n nodeClock) keepOneServiceRemedy(services []string) checks.Remedy {
	kept := n.timeService()

	remedy := checks.Fixf("Keep %s running and stop the other time services, unless they provide the time to other machines.", kept)
	for _, service := range services {
		if service != kept {
			remedy = remedy.Do(fix.DisableUnit{Unit: n.unitOf(service)})
		}
	}
	return remedy
}

// unitOf returns the systemd unit of a time service, which depends on the distribution.
func (n nodeClock) unitOf(service string) string {
	switch {
	case service == "ntpd" && n.osFamily == "ubuntu":
		return "ntp"
	case service == "chronyd" && n.osFamily == "ubuntu":
		return "chrony"
	}
	return service
}

// serviceUnitAndFile returns the systemd unit and the main configuration file of the node's time service.
func (n nodeClock) serviceUnitAndFile() (unit, file string) {
	switch service := n.timeService(); {
	case service == "systemd-timesyncd":
		return service, "/etc/systemd/timesyncd.conf"
	case service == "ntpd":
		return n.unitOf(service), "/etc/ntp.conf"
	case n.osFamily == "ubuntu":
		return n.unitOf("chronyd"), "/etc/chrony/chrony.conf"
	}
	return n.unitOf("chronyd"), "/etc/chrony.conf"
}

// publicTimeServer returns the time server that the node's distribution uses by default.
func (n nodeClock) publicTimeServer() string {
	if n.osFamily == "rhel" {
		return "2.rhel.pool.ntp.org"
	}
	return "ntp.ubuntu.com"
}

// correctSyntaxRemedy returns a remedy for a configuration that chronyd rejects. It must not restart a running chronyd
// before the file is valid.
func (n nodeClock) correctSyntaxRemedy() checks.Remedy {
	unit, file := n.serviceUnitAndFile()
	restart := shell.Commandf("chronyd -p -f %s >/dev/null && systemctl restart %s", file, unit)

	return checks.Fixf("Correct the line that chronyd rejects.").Then(n.guardAgainstStep(
		checks.Fixf("Restart chronyd once its configuration is valid.").RunHere("%s", restart), restart))
}

// replaceMissingRefclocksRemedy returns a remedy that replaces each missing reference clock with a public time server.
func (n nodeClock) replaceMissingRefclocksRemedy() checks.Remedy {
	file, server := n.timeSourcesFilePath(), n.publicTimeServer()

	remedy := checks.Fixf("If the reference clock was removed permanently and public time servers are allowed, replace "+
		"the reference clock with %s.", server)
	for _, device := range n.machine.Config.MissingDevices {
		commentOut := safecmd.Edit(file, `sed -E -i --follow-symlinks 's|^\s*refclock\s.*%s\b|# &|I' %s`, device, file)
		line := "refclock … " + device + " …"
		remedy = remedy.Do(managed.Edit(fixtext.AsEdits(commentOut, checks.Edit{Path: file, Old: line, New: "# " + line}), file))
	}
	return remedy.Do(fix.AddLine{Path: file, Line: "server " + server + " iburst"}).Then(n.restartServiceRemedy())
}

// addTimeSectionRemedy returns a remedy that moves the lines that systemd-timesyncd ignores into a [Time] section.
func (n nodeClock) addTimeSectionRemedy() checks.Remedy {
	files := xslices.Map(n.machine.Config.IgnoredLines, func(location string) string {
		file, _, _ := strings.Cut(location, ":")
		return file
	})

	remedy := checks.Fixf("Add the line [Time] above the line that lists the time servers.")
	for _, file := range xslices.SortedUnique(files) {
		remedy = remedy.Automate(insertTimeSection{Path: file})
	}
	return remedy.Then(n.restartServiceRemedy())
}

// timeSourcesFilePath returns the file that names the time sources, for use in a remedy. The path can come from an
// include directive, so the service's main file is returned instead if the path is not safe to paste into a shell.
func (n nodeClock) timeSourcesFilePath() string {
	if file := n.machine.Config.File; shell.IsPlain(file) {
		return file
	}
	_, mainFile := n.serviceUnitAndFile()
	return mainFile
}

func (n nodeClock) unusableServerRemedy(server timeServerResult) checks.Remedy {
	if server.ResolveErr != "" && platform.IsValidFQDN(server.Node()) {
		return checks.Fixf("Find out why %s does not resolve, or configure another server in %s.",
			server.Node(), n.timeSourcesFilePath()).
			InspectHere("getent ahosts %s\ncat /etc/resolv.conf", server.Node())
	}
	return n.addServerRemedy()
}

// addServerRemedy returns a remedy that adds a public time server to the node's time service.
// It returns only advice if that server is known to be unusable too.
func (n nodeClock) addServerRemedy() checks.Remedy {
	if n.machine.Config.Service == "" && n.machine.Config.File == "" {
		if n.machine.Timedatectl["CanNTP"] == "yes" {
			return checks.Fixf("Start the installed time service, and configure a time server for it.")
		}
		return checks.Fixf("Install a time service, such as chrony. Its default configuration includes time servers.")
	}

	public := n.publicTimeServer()
	if slices.ContainsFunc(n.servers, func(server timeServerResult) bool { return server.Node() == public && !server.isUsable() }) {
		return checks.Fixf("Allow outgoing 123/udp in the firewall, or configure a working time server in %s.",
			n.timeSourcesFilePath())
	}

	advice := checks.Fixf("If the node is allowed to get its time from the Internet, add the public "+
		"server %s. Otherwise, repair your own time servers, or allow outgoing 123/udp to them in the firewall.", public)
	return n.withServerAdded(advice, public)
}

// withServerAdded returns the advice, followed by the steps that make the node's time service use a server.
func (n nodeClock) withServerAdded(advice checks.Remedy, server string) checks.Remedy {
	unit, file := n.serviceUnitAndFile()
	var addServer checks.Action = fix.AddLine{Path: file, Line: "server " + server + " iburst"}
	if unit == "systemd-timesyncd" {
		addServer = fix.WriteFile{
			Path:            "/etc/systemd/timesyncd.conf.d/carbonio.conf",
			Lines:           []string{"[Time]", "NTP=" + server},
			CreateDirectory: true,
		}
	}
	return advice.Do(addServer).Then(n.restartServiceRemedy())
}

// isPlainServerName reports whether a server has no port in its name, and can be written into a command or a file.
func isPlainServerName(name string) bool { return shell.IsPlain(name) && !strings.Contains(name, ":") }
