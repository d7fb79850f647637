package clock

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform"
)

// startServiceRemedy returns a remedy that starts a time service. It uses timedatectl only if timedatectl's property
// CanNTP shows that systemd knows a time service. Otherwise it enables the configured ntpd, or installs chrony.
func (n nodeClock) startServiceRemedy() checks.Remedy {
	unit, _ := n.serviceUnitAndFile()
	switch {
	case n.machine.Timedatectl["CanNTP"] == "yes":
		return checks.RunHere("timedatectl set-ntp true").Repeatable()
	case n.machine.Config.Service == "ntpd":
		return checks.RunHere(systemd.SystemctlIfExists("enable --now", unit))
	case n.osFamily == "rhel":
		return checks.RunHere("dnf install -y chrony && systemctl enable --now chronyd")
	}
	return checks.RunHere("apt-get install -y chrony && systemctl enable --now chrony")
}

// stepClockRemedy returns a remedy that makes the running time service correct the clock at once.
// If no time service is running, the remedy starts one.
func (n nodeClock) stepClockRemedy() checks.Remedy {
	running := n.machine.Services
	switch {
	case slices.Contains(running, "chronyd"):
		return checks.RunHere("chronyc makestep")
	case slices.Contains(running, "systemd-timesyncd"):
		return checks.RunHere("systemctl restart systemd-timesyncd")
	case slices.Contains(running, "ntpd"):
		unit, _ := n.serviceUnitAndFile()
		return checks.RunHere("systemctl stop " + unit + " && ntpd -gq; systemctl start " + unit)
	}
	return n.startServiceRemedy()
}

// serviceUnitAndFile returns the systemd unit and the main configuration file of the node's time service.
// Both names depend on the distribution.
func (n nodeClock) serviceUnitAndFile() (unit, file string) {
	service := n.machine.Config.Service
	isUbuntu := n.osFamily == "ubuntu"

	switch {
	case service == "systemd-timesyncd":
		return service, "/etc/systemd/timesyncd.conf"
	case service == "ntpd" && isUbuntu:
		return "ntp", "/etc/ntp.conf"
	case service == "ntpd":
		return "ntpd", "/etc/ntp.conf"
	case isUbuntu:
		return "chrony", "/etc/chrony/chrony.conf"
	}
	return "chronyd", "/etc/chrony.conf"
}

// replaceMissingRefclocksRemedy returns a remedy that replaces each missing reference clock with a public time server.
func (n nodeClock) replaceMissingRefclocksRemedy() checks.Remedy {
	var commands []string
	for _, device := range n.machine.Config.MissingDevices {
		if checks.IsShellSafe(device) {
			commands = append(commands,
				fmt.Sprintf(`sed -i '\#%s# s/^[ \t]*refclock .*/server ntp.ubuntu.com iburst/I' %s`, device, n.timeSourcesFilePath()))
		}
	}

	unit, _ := n.serviceUnitAndFile()
	return checks.RunHere(strings.Join(append(commands, "systemctl restart "+unit), "\n"))
}

// insertTimeSectionSedScript is a sed script that inserts a [Time] header before server settings outside that section.
const insertTimeSectionSedScript = `/^\s*\[/h; /^\s*(NTP|FallbackNTP|Servers)\s*=/{x; /^\s*\[Time\]\s*$/!{s/.*/[Time]/p}; x}`

// addTimeSectionRemedy returns a remedy that moves the lines that systemd-timesyncd ignores into a [Time] section.
func (n nodeClock) addTimeSectionRemedy() checks.Remedy {
	var files []string
	var remedy checks.Remedy
	for _, location := range n.machine.Config.IgnoredLines {
		file, _, _ := strings.Cut(location, ":")
		if checks.IsShellSafe(file) && !slices.Contains(files, file) {
			files = append(files, file)
			remedy = remedy.Then(n.editConfigRemedy(file, "sed -i -E '"+insertTimeSectionSedScript+"' "+file))
		}
	}
	return remedy
}

// editConfigRemedy returns a remedy that runs the command and restarts the time service if the file has changed.
// It returns nil if the command is empty.
func (n nodeClock) editConfigRemedy(file, command string) checks.Remedy {
	if command == "" {
		return nil
	}

	unit, _ := n.serviceUnitAndFile()
	script := fmt.Sprintf("if was=$(cksum %s); then %s\n"+`[ "$was" = "$(cksum %[1]s)" ] || systemctl restart %[3]s; fi`,
		file, command, unit)
	return checks.RunHere(script).Automatable("cat " + file)
}

// timeSourcesFilePath returns the file that names the time sources, for use in a remedy. The path can come from an
// include directive, so the service's main file is returned instead if the path is not safe to paste into a shell.
func (n nodeClock) timeSourcesFilePath() string {
	if file := n.machine.Config.File; checks.IsShellSafe(file) {
		return file
	}
	_, mainFile := n.serviceUnitAndFile()
	return mainFile
}

func (n nodeClock) unusableServerRemedy(server timeServerResult) checks.Remedy {
	if server.ResolveErr != "" && platform.IsValidFQDN(server.Node()) {
		return checks.RunHere("getent ahosts " + server.Node() +
			"; cat /etc/resolv.conf; resolvectl status   # the resolvers have to resolve it, or name another server in " +
			n.timeSourcesFilePath()).Repeatable()
	}
	return n.addServerRemedy()
}

// addServerRemedy returns a remedy that adds a public time server to the node's time service.
func (n nodeClock) addServerRemedy() checks.Remedy {
	unit, file := n.serviceUnitAndFile()
	commands := fmt.Sprintf(
		"grep -q '^server ntp.ubuntu.com' %s || echo 'server ntp.ubuntu.com iburst' >> %[1]s\nsystemctl restart %s",
		file, unit)
	if unit == "systemd-timesyncd" {
		commands = "mkdir -p /etc/systemd/timesyncd.conf.d\nprintf '[Time]\\nNTP=ntp.ubuntu.com\\n' > /etc/systemd/timesyncd.conf.d/carbonio.conf\nsystemctl restart systemd-timesyncd"
	}

	return checks.Advise("allow outgoing 123/udp to the time servers in the firewall, or name one that responds:").
		Then(checks.RunHere(commands))
}

// shellSafeTimeZone returns the zone name if it is safe to paste into a shell, and "Etc/UTC" otherwise.
func shellSafeTimeZone(zone string) string {
	if checks.IsShellSafe(zone) {
		return zone
	}
	return "Etc/UTC"
}
