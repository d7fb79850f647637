package services

import (
	"cmp"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// This file decides which listening ports are Carbonio's internal ones. It goes by the process and not by a list of
// internal ports, so that a port that a new release opens is reported too.

// clientFacingPorts are the ports that may be open to the Internet: SSH, and those that the Carbonio manual lists under
// "Requirements".
var clientFacingPorts = []int{22, 25, 80, 110, 143, 443, 465, 587, 993, 995, 5222, 8636}

// turnPorts are coturn's ports for clients, without and with TLS, each followed by its alternative port.
var turnPorts = []int{3478, 3479, 5349, 5350}

// mediaPrograms carry calls. Each opens UDP ports for every call, in a range that the administrator can change.
var mediaPrograms = []string{"janus", "turnserver"}

// distinctivePrograms are taken for Carbonio's if only the name of a process is known. Names that other software often
// has, such as java and nginx, are left out.
var distinctivePrograms = []string{"beam.smp", "clamd", "consul", "envoy", "janus", "slapd"}

const epmdPort = 4369

// purposesByTCPPort describes the internal ports that [platform.Ports] lacks, because no other node connects to them or
// Prometheus finds them through Consul. It also has the ports that need a better description here.
var purposesByTCPPort = map[int]string{
	epmdPort: "Erlang port mapper",
	6071:     "Admin Panel, for VPN access only",
	15692:    "message broker metrics",
	21500:    "Files metrics",
	25672:    "message broker's Erlang distribution",
}

// portInterval is a range of port numbers, including both ends.
type portInterval struct {
	First int `json:"first"`
	Last  int `json:"last"`
}

// defaultEphemeralPorts is the default of Linux's net.ipv4.ip_local_port_range.
var defaultEphemeralPorts = portInterval{First: 32768, Last: 60999}

// processOrigin holds the facts that show which software a process belongs to. Any of them may be empty.
type processOrigin struct {
	// Unit is the systemd service that runs the process.
	Unit       string `json:"unit,omitempty"`
	Executable string `json:"executable,omitempty"`
	User       string `json:"user,omitempty"`
}

var realUIDPattern = lazyregexp.New(`(?m)^Uid:\s+(\d+)`)

// readProcessOrigin returns the origin of a process. It leaves out what it cannot read, as the process may have ended.
func readProcessOrigin(host checks.Host, pid int) processOrigin {
	if pid == 0 {
		return processOrigin{}
	}
	procDir := "proc/" + strconv.Itoa(pid)

	origin := processOrigin{Unit: readServiceUnit(host, procDir)}
	origin.Executable, _ = fs.ReadLink(host.Files, procDir+"/exe")

	status, _ := host.ReadFile(procDir + "/status")
	if match := realUIDPattern.FindStringSubmatch(status); match != nil {
		origin.User = localuser.Name(host, match[1])
	}
	return origin
}

// isCarbonio reports whether the process is part of Carbonio or of its database. The unit alone does not show that,
// because a service that zmcontrol starts belongs to the session of whoever ran zmcontrol.
func (o processOrigin) isCarbonio() bool {
	unit := strings.TrimSuffix(o.Unit, ".service")

	return packages.IsCarbonioName(unit) ||
		packages.IsDatabaseName(unit) || strings.HasPrefix(unit, "postgresql@") ||
		strings.HasPrefix(o.Executable, "/opt/zextras/") ||
		o.User == "zextras" || packages.IsCarbonioName(o.User)
}

// isCarbonio reports whether the port belongs to Carbonio.
func (p exposedPort) isCarbonio() bool {
	isKnownPort := p.purpose() != ""

	switch {
	case p.Origin == processOrigin{}:
		return isKnownPort || slices.Contains(distinctivePrograms, p.Process)
	case p.Origin.isCarbonio():
		return true
	case p.Process == "haproxy", p.Process == "rsyslogd":
		// Carbonio's playbooks configure these programs of the system, which may have other jobs too.
		return isKnownPort
	}

	// The broker's unit wants epmd's socket unit, whose socket belongs to systemd.
	return p.Port == epmdPort
}

// isForClients reports whether clients on the Internet need the port.
func (p exposedPort) isForClients() bool {
	if slices.Contains(mediaPrograms, p.Process) && (p.Protocol == "udp" || slices.Contains(turnPorts, p.Port)) {
		return true
	}

	known := p.findKnownPort()
	isInRangeOfCalls := known.Component == platform.ComponentVideo && p.Protocol == "udp"
	return slices.Contains(clientFacingPorts, p.defaultPort()) || isInRangeOfCalls && p.Process == ""
}

// findKnownPort returns the entry of [platform.Ports] for the port, or the zero value.
func (p exposedPort) findKnownPort() platform.Port {
	i := slices.IndexFunc(platform.Ports, func(known platform.Port) bool { return known.Covers(p.defaultPort(), p.Protocol) })
	if i < 0 {
		return platform.Port{}
	}
	return platform.Ports[i]
}

// purpose returns what Carbonio uses an internal port for, or "" if that is not known.
func (p exposedPort) purpose() string {
	known := p.findKnownPort()

	switch {
	case p.Protocol == "tcp":
		return cmp.Or(purposesByTCPPort[p.defaultPort()], known.Purpose)
	case known.Component == platform.ComponentVideo:
		return "" // The range of calls is wide, and includes ephemeral ports.
	}
	return known.Purpose
}

// mayBeEphemeral reports whether the kernel may have chosen the port's number.
func (d publicPortsData) mayBeEphemeral(port exposedPort) bool {
	ephemeral := cmp.Or(d.EphemeralPorts, defaultEphemeralPorts)
	return port.purpose() == "" && ephemeral.First <= port.Port && port.Port <= ephemeral.Last
}

// isInternalIfCarbonio reports whether the port offers a service that is not for clients. An ephemeral UDP socket offers
// none, because it only waits for the reply to a query.
func (d publicPortsData) isInternalIfCarbonio(port exposedPort) bool {
	return !port.isForClients() && (port.Protocol != "udp" || !d.mayBeEphemeral(port))
}

// isInternal reports whether the port is one of Carbonio's that no outside client needs.
func (d publicPortsData) isInternal(port exposedPort) bool {
	return port.isCarbonio() && d.isInternalIfCarbonio(port)
}

// isUnidentified reports whether only the port's process, which is hidden, could show whether the port is internal.
func (d publicPortsData) isUnidentified(port exposedPort) bool {
	return d.HidesProcesses && port.Process == "" && !port.isCarbonio() && d.isInternalIfCarbonio(port)
}
