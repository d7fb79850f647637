package clock

import (
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/systemd"
	"carbonio-check/platform"
)

// start starts a time service. timedatectl does only where systemd knows one (CanNTP);
// otherwise it is the one that is enabled, or the distribution's.
func (n node) start() checks.Remedy {
	unit, _ := n.place()
	switch {
	case n.machine.Timedatectl["CanNTP"] == "yes":
		return checks.RunHere("timedatectl set-ntp true").Repeatable()
	case n.machine.Sources.Service == "ntpd":
		return checks.RunHere(systemd.SystemctlIfExists("enable --now", unit))
	case n.family == "rhel":
		return checks.RunHere("dnf install -y chrony && systemctl enable --now chronyd")
	}
	return checks.RunHere("apt-get install -y chrony && systemctl enable --now chrony")
}

// place is the unit of the node's time service and its main file, of which the names
// differ from one distribution to the other.
func (n node) place() (unit, file string) {
	switch service, debian := n.machine.Sources.Service, n.family == "ubuntu"; {
	case service == "systemd-timesyncd":
		return service, "/etc/systemd/timesyncd.conf"
	case service == "ntpd" && debian:
		return "ntp", "/etc/ntp.conf"
	case service == "ntpd":
		return "ntpd", "/etc/ntp.conf"
	case debian:
		return "chrony", "/etc/chrony/chrony.conf"
	}
	return "chronyd", "/etc/chrony.conf"
}

// withoutClocks has servers in place of the reference clocks that do not exist.
func (n node) withoutClocks() string {
	unit, _ := n.place()
	var lines []string
	for _, device := range n.machine.Sources.Missing {
		if checks.IsShellSafe(device) {
			lines = append(lines, fmt.Sprintf(`sed -i '\#%s# s/^[ \t]*refclock .*/server ntp.ubuntu.com iburst/I' %s`, device, n.file()))
		}
	}
	return strings.Join(append(lines, "systemctl restart "+unit), "\n")
}

// timeSection has sed put [Time] before servers that are in another section, or in none.
const timeSection = `/^\s*\[/h; /^\s*(NTP|FallbackNTP|Servers)\s*=/{x; /^\s*\[Time\]\s*$/!{s/.*/[Time]/p}; x}`

// withSections has [Time] before each line that is ignored.
func (n node) withSections() checks.Remedy {
	var files []string
	var fix checks.Remedy
	for _, line := range n.machine.Sources.Ignored {
		if file, _, _ := strings.Cut(line, ":"); checks.IsShellSafe(file) && !slices.Contains(files, file) {
			files, fix = append(files, file), fix.Then(n.edit(file, "sed -i -E '"+timeSection+"' "+file))
		}
	}
	return fix
}

// edit runs a command on a file of the time service, and restarts that if the file has changed.
func (n node) edit(file, command string) checks.Remedy {
	if command == "" {
		return nil
	}
	unit, _ := n.place()
	return checks.RunHere(fmt.Sprintf("if was=$(cksum %s); then %s\n"+`[ "$was" = "$(cksum %[1]s)" ] || systemctl restart %[3]s; fi`, file, command, unit)).
		Automatable("cat " + file)
}

// file is the one that names the sources. It may be named by others: only a plain path
// is part of a remedy.
func (n node) file() string {
	if f := n.machine.Sources.File; checks.IsShellSafe(f) {
		return f
	}
	_, file := n.place()
	return file
}

// mend is what to do about a server that is unusable.
func (n node) mend(s asked) checks.Remedy {
	if s.Unresolved != "" && platform.ValidFQDN(s.Node()) {
		return checks.RunHere("getent ahosts " + s.Node() + "; cat /etc/resolv.conf; resolvectl status   # the resolvers have to resolve it, or name another server in " + n.file()).Repeatable()
	}
	return n.configure()
}

// configure gives the node's time service a server that responds.
func (n node) configure() checks.Remedy {
	unit, file := n.place()
	add := fmt.Sprintf("grep -q '^server ntp.ubuntu.com' %s || echo 'server ntp.ubuntu.com iburst' >> %[1]s\nsystemctl restart %s", file, unit)
	if unit == "systemd-timesyncd" {
		add = "mkdir -p /etc/systemd/timesyncd.conf.d\nprintf '[Time]\\nNTP=ntp.ubuntu.com\\n' > /etc/systemd/timesyncd.conf.d/carbonio.conf\nsystemctl restart systemd-timesyncd"
	}
	return checks.Advise("allow outgoing 123/udp to the time servers in the firewall, or name one that responds:").Then(checks.RunHere(add))
}

// plainZone is a zone that may be part of a command.
func plainZone(zone string) string {
	if checks.IsShellSafe(zone) {
		return zone
	}
	return "Etc/UTC"
}
