package system

// This file finds the systemd unit behind a listening socket, and decides whether that unit may be stopped.

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/internal/x/xslices"
)

// listenerData is a listening socket, together with the systemd unit that owns it.
type listenerData struct {
	checks.Listener
	// Unit is the service, scope or socket unit. It is empty if it is unknown, as in observations of 0.3.0.
	Unit string `json:"unit,omitempty"`
	// OtherProcesses holds the names of the other programs that run in the unit.
	OtherProcesses []string `json:"other_processes,omitempty"`
	// IsCarbonio is set if the process is known to be one of Carbonio's.
	IsCarbonio bool `json:"is_carbonio,omitempty"`
}

const (
	systemdProcessName = "systemd"

	// maxOtherProcesses limits the number of process names that are recorded for one unit.
	maxOtherProcesses = 10
)

// observeSockets returns the listening sockets. A unit that cannot be found is no error, because only the remedy needs it.
func observeSockets(ctx context.Context, host checks.Host) ([]listenerData, error) {
	sockets, err := host.Machine.Listeners(ctx)
	if len(sockets) == 0 {
		return nil, err
	}

	// Without the list of processes, no unit is known to run nothing but the listener, so none is recorded.
	processes, _ := host.Machine.Processes(ctx)
	unitsByPID := map[int]string{}
	namesByUnit := map[string][]string{}
	for _, process := range processes {
		if unit := installation.UnitOf(host, process.PID); unit != "" {
			unitsByPID[process.PID] = unit
			namesByUnit[unit] = append(namesByUnit[unit], process.Name)
		}
	}

	var socketUnits string
	if slices.ContainsFunc(sockets, func(socket checks.Listener) bool { return socket.Process == systemdProcessName }) {
		socketUnits, _ = host.Run(ctx, "systemctl", "list-sockets", "--show-types", "--full", "--no-legend")
	}

	return xslices.Map(sockets, func(socket checks.Listener) listenerData {
		if socket.Process == systemdProcessName {
			return listenerData{Listener: socket, Unit: findSocketUnit(socketUnits, socket)}
		}

		unit := unitsByPID[socket.PID]
		others := xslices.SortedUnique(xslices.Filter(namesByUnit[unit], func(name string) bool {
			return name != socket.Process
		}))
		_, isCarbonio := installation.FindProcess(host, checks.Process{PID: socket.PID})
		return listenerData{
			Listener:       socket,
			Unit:           unit,
			OtherProcesses: others[:min(len(others), maxOtherProcesses)],
			IsCarbonio:     isCarbonio,
		}
	}), err
}

// findSocketUnit returns the unit of a socket in the output of "systemctl list-sockets --show-types", or "".
// A line reads "[::]:9090 Stream cockpit.socket cockpit.service".
func findSocketUnit(list string, socket checks.Listener) string {
	address := netip.AddrPortFrom(socket.Address, uint16(socket.Port)).String()
	socketType := "Stream"
	if socket.Protocol == "udp" {
		socketType = "Datagram"
	}

	for line := range strings.Lines(list) {
		if fields := strings.Fields(line); len(fields) > 2 && fields[0] == address && fields[1] == socketType {
			return fields[2]
		}
	}
	return ""
}

// essentialUnitPrefixes match the units that a node cannot do without, or through which its administrator logs in.
var essentialUnitPrefixes = []string{"ssh", "systemd-", "user@", "openvpn", "wg-quick", "tailscale"}

// parentUnitsByTemplate maps Ubuntu's templates, whose instances cannot be disabled, to the units that start them.
var parentUnitsByTemplate = map[string]string{"postgresql": programs.PostgreSQL.UnitFile(), "postfix": "postfix.service"}

// stopRemedy returns the remedy that frees the listener's port.
// It stops the listener's unit only if nothing else would stop with it.
func (l listenerData) stopRemedy() checks.Remedy {
	isEssential := slices.ContainsFunc(essentialUnitPrefixes, func(prefix string) bool {
		return strings.HasPrefix(l.Unit, prefix)
	})
	others := l.unrelatedProcesses()

	switch {
	case l.Process == "docker-proxy":
		return checks.Fixf("If you no longer need the container that publishes port %d, stop it. Do not disable Docker "+
			"itself, because that stops all containers.", l.Port).
			InspectHere("docker ps --filter publish=%d/%s", l.Port, l.Protocol)

	case l.Unit == "" && l.Process == systemdProcessName:
		return checks.Fixf("Find the socket unit that listens on port %d. If you no longer need it, stop and disable it.", l.Port).
			InspectHere("systemctl list-sockets")

	case l.Unit == "":
		return checks.Fixf("Find the service that listens on port %d. If you no longer need it, stop and disable it.", l.Port).
			InspectHere("ss -lntup 'sport = :%d'", l.Port)

	case l.isCarbonioUnit():
		return checks.Fixf("The unit %s is part of Carbonio. To check a node where Carbonio is already installed, use "+
			"--phase health.", l.Unit)

	case l.Unit == zimbraUnit:
		return useAnotherMachineRemedy

	case isEssential:
		return checks.Fixf("Configure %s to use a port other than %d. Do not stop this service, because the node could "+
			"become unreachable.", l.Unit, l.Port)

	case strings.HasSuffix(l.Unit, ".scope"):
		return checks.Fixf("The process %s runs in a login session or a container, not as a system service. Stop it if you no "+
			"longer need it.", l.Process).
			InspectHere("systemctl status --no-pager %s", l.Unit)

	case len(others) > 0:
		return checks.Fixf("If you no longer need %s, stop it. Otherwise, configure it to use a port other than %d. "+
			"Do not disable its systemd unit, because that would also stop %s.", l.Process, l.Port, others).
			InspectHere("systemctl status --no-pager %s", l.Unit)
	}

	template, _, _ := strings.Cut(l.Unit, "@")
	unit := cmp.Or(parentUnitsByTemplate[template], l.Unit)
	return checks.Fixf("If you no longer need %s, stop and disable it. Otherwise, configure it to use a port other than "+
		"%d, or install Carbonio on another machine.", unit, l.Port).
		Do(fix.DisableUnit{Unit: unit})
}

func (l listenerData) isCarbonioUnit() bool { return packages.IsCarbonioName(l.Unit) }

// companionPrefixes match the units and programs that are installed for Carbonio, but are not its own packages.
var companionPrefixes = []string{"postgres", "epmd", "patroni", "haproxy", "kafka", "zookeeper"}

// isPartOf reports whether the listener belongs to an installation in the given stage, and so is not foreign.
func (l listenerData) isPartOf(current stage.Stage) bool {
	isCompanion := slices.ContainsFunc(companionPrefixes, func(prefix string) bool {
		return strings.HasPrefix(l.Unit, prefix) || strings.HasPrefix(l.Process, prefix)
	})
	if current == stage.Unfinished && (isCompanion || l.PID == 0) {
		return true
	}

	// The file of a process may be unknown. The distributions' own LDAP server runs in a unit of its name.
	isStrayLDAP := l.Process == "slapd" && l.Unit != "slapd.service"
	return current.IsPartial() && (l.IsCarbonio || l.isCarbonioUnit() || isStrayLDAP)
}

// unrelatedProcesses returns the other processes of the listener's unit, except for those of the same program.
func (l listenerData) unrelatedProcesses() []string {
	if slices.ContainsFunc(conflictingPrograms, func(program conflictingProgram) bool {
		return program.ownsListener(l) && slices.ContainsFunc(l.OtherProcesses, program.ownsProcess)
	}) {
		return nil
	}
	return l.OtherProcesses
}
