package services

// This file names the programs that hold the ports of a service that is down.

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/xslices"
)

// occupiedPort is a port on which a program listens. The program is empty if its name is unknown.
type occupiedPort struct {
	number  int
	program string
}

// findOccupiedPorts returns the ports on which any program listens, by the finding on the unit that should own them.
// A listener on a single address counts, because it keeps a service from listening on all addresses.
func findOccupiedPorts(scope checks.Scope, observations checks.Observations) map[checks.FindingRef][]occupiedPort {
	listeners := findListeners(observations)

	portsByUnit := map[checks.FindingRef][]occupiedPort{}
	for _, result := range portResults(observations) {
		port := occupiedPort{number: result.Target.Ask.Port, program: listeners.programAt(result)}
		if others := listeners.onPortOf(result); port.program == "" && len(others) > 0 {
			port.program = others[0].Process
		}

		reply, _ := result.Data()
		if reply.State != peer.Open && reply.State != peer.WrongProtocol && port.program == "" {
			continue
		}
		for _, unit := range portOwnerRefs(scope, result.Vantage, result.Target.Ask.defaultPort()) {
			portsByUnit[unit] = append(portsByUnit[unit], port)
		}
	}
	return portsByUnit
}

// occupiedPorts returns the ports of a service that is down on which some program listens.
func (n *nodeServices) occupiedPorts(service serviceStatus) []occupiedPort {
	data, _ := n.units.Data()
	unit, _ := data.findUnit(service.unitFile)
	mayBeRunning := service.problem == problemRestartLoop && !runstate.AwaitsRestart(unit.Unit)

	ports := n.occupiedPortsByUnit[service.Ref(n.Node)]
	switch {
	case service.problem == problemRepeatsError, service.problem == problemFailedStart:
		ports = nil // The starting program opens some of its ports early, and reports one that it cannot have.
	case mayBeRunning, !service.hasFailed():
		// A holder with the program's own name may be that program, which has started meanwhile.
		ports = xslices.Filter(ports, func(port occupiedPort) bool { return n.isKeptFrom(service, port) })
	}

	for _, holder := range n.failures[service.Unit].PortHolders {
		if !slices.ContainsFunc(ports, func(port occupiedPort) bool { return port.number == holder.Port }) {
			ports = append(slices.Clip(ports), occupiedPort{holder.Port, holder.Process})
		}
	}
	return ports
}

// heldPorts returns those of the occupied ports that are known to keep the service from starting.
func (n *nodeServices) heldPorts(service serviceStatus) []occupiedPort {
	return xslices.Filter(n.occupiedPorts(service), func(port occupiedPort) bool { return n.isKeptFrom(service, port) })
}

// isKeptFrom reports whether another program listens on a port of the service, or the service has reported it to be in use.
func (n *nodeServices) isKeptFrom(service serviceStatus, port occupiedPort) bool {
	isOnPort := func(holder checks.Listener) bool { return holder.Port == port.number }
	isReported := slices.Contains(service.busyPorts, port.number) || slices.ContainsFunc(n.failures[service.Unit].PortHolders, isOnPort)
	return isReported && port.program != "" || isHeldByOtherProgram(service.Program, port)
}

func isHeldByOtherProgram(owner *programs.Program, port occupiedPort) bool {
	return port.program != "" && len(owner.Processes) > 0 && !slices.Contains(owner.Processes, port.program)
}

// describeHeldPorts returns the end of the message about a service whose ports are held, or "" if none is.
func describeHeldPorts(ports []occupiedPort) string {
	var description string
	for _, program := range holdingPrograms(ports) {
		var numbers []int
		for _, port := range ports {
			if port.program == program {
				numbers = append(numbers, port.number)
			}
		}
		description += ", and " + program + " is using its " + describePorts(numbers)
	}
	return description
}

func holdingPrograms(ports []occupiedPort) []string {
	return xslices.SortedUnique(xslices.Map(ports, func(port occupiedPort) string { return port.program }))
}

// describePorts returns a text such as "port 25" or "ports 25, 587".
func describePorts(numbers []int) string {
	list := xslices.Map(xslices.SortedUnique(numbers), strconv.Itoa)
	if len(list) == 1 {
		return "port " + list[0]
	}
	return "ports " + strings.Join(list, ", ")
}

// occupiedPortsRemedy returns the commands that show which programs listen on the ports of a service that is down.
// It returns no remedy if there are none.
func (n *nodeServices) occupiedPortsRemedy(service serviceStatus) checks.Remedy {
	ports := n.heldPorts(service)
	remedy := checks.Fixf("Stop and disable the program that is using a port of %s, or give that program another port. "+
		`This shows its process, and "systemctl status PID" its unit.`, service.Unit)
	if len(ports) == 0 {
		ports = n.occupiedPorts(service)
		remedy = checks.Fixf("The service %s is down, but one of its ports is in use. If another program is using the port, stop that program.",
			service.Unit)
	}
	if len(ports) == 0 {
		return nil
	}

	for _, port := range ports {
		remedy = remedy.InspectHere("ss -ltnp 'sport = :%d'", port.number)
	}
	return remedy
}
