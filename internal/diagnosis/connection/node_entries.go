package connection

// This file words the entries of the states that no check has observed.

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// maxListedPorts is the number of ports that an entry names before it only counts them.
const maxListedPorts = 20

// A nodeEntry is what the group for a node's state is made from.
type nodeEntry struct {
	*nodeSigns
	run     Run
	members []*checks.Finding
	// check is that of the worst member.
	check *checks.Check
}

func servicesTarget(node string) string { return checks.ServiceTarget("services", node) }

// fail returns a finding under the check with the given ID. If that was not selected, it takes that of a member.
func (e nodeEntry) fail(checkID, format string, args ...any) checks.Finding {
	return e.run.checkOr(checkID, e.check).Fail(commonVantageOf(e.members), servicesTarget(e.name), format, args...)
}

// describeOff returns the group that stands in for the failure of network.ping.
func describeOff(e nodeEntry) checks.Finding {
	remedy := checks.Fixf("Check that %s is running and has the correct address, routes and firewall rules.", e.name).
		InspectOn(e.name, "ip -br addr\nip route\nnft list ruleset")

	group := e.fail(e.silentMembers[0].Check.ID, "%d %s are not responding, so that node is probably down or unreachable",
		len(subjectsOf(e.silentMembers)), servicesTarget(e.name)).
		Got("%s", listSymptoms(e.silentMembers)).
		Want("a response").
		WithRemedy(remedy).
		WithAliases(checks.PingRef(e.name))
	return headline.MarkSilentNode(group)
}

func describeHung(e nodeEntry) checks.Finding {
	remedy := checks.Fixf("Look at the console of %s for messages about a disk, blocked tasks or memory.", e.name).
		Then(checks.Fixf("If you can log in there, find out what the processes wait for.").
			InspectOn(e.name, "dmesg | tail -n 30\nvmstat 1 5\nps -eo state,wchan,comm | grep '^[DT]'"))

	group := e.fail(checks.NetworkPingID, "%s seems to hang, because it accepts connections but none of its programs responds", e.name).
		Got("no response on %s", listPorts(e.portsThat(mark.Mute, mark.Dropped))).
		WithRemedy(remedy)
	return headline.Mark(fault.OutOfAction.On(e.name).Mark(group), "the node hangs", "the node responds again")
}

func describeClosed(e nodeEntry) checks.Finding {
	var seen checks.TextLines
	if ports := e.portsThat(mark.Refused); len(ports) > 0 {
		seen = append(seen, checks.Textf("refused connections on %s", listPorts(ports)))
	}
	if ports := e.portsThat(mark.Dropped); len(ports) > 0 {
		seen = append(seen, checks.Textf("no connection on %s", listPorts(ports)))
	}

	format := "%s is up, but nothing seems to listen on it, so it is booting or stuck, or its firewall is closed"
	remedy := checks.Fixf("If %s is rebooting, check again in a few minutes. Otherwise use its console to find out whether the boot "+
		"is stuck, the programs are stopped, or a firewall blocks the ports.", e.name).
		InspectOn(e.name, "systemctl list-jobs\nss -ltn\nnft list ruleset")
	switch {
	case !e.hasClosedSSH():
		format = "%s is up, but none of the ports that were tried is open, so it is booting or stuck, its programs are stopped, " +
			"or its firewall is closed"
	case e.isListedAsUp:
		format = "%s accepts no connection, although Consul lists it as alive, so a firewall is probably closed"
		remedy = checks.Fixf("Find the firewall that blocks connections to %s, and open the ports to the other nodes. "+
			"Check the node's own rules at its console, and then those of the network.", e.name).
			InspectOn(e.name, "nft list ruleset\niptables -S")
	}

	group := e.fail(checks.NetworkPingID, format, e.name).Got("%s", seen).WithRemedy(remedy)
	if !e.isListedAsUp { // Otherwise other nodes may reach it, and the old connections go on.
		group = fault.OutOfAction.On(e.name).Mark(group)
	}
	return headline.Mark(group, "the node accepts no connection", "the node accepts connections again")
}

func describeBoot(e nodeEntry) checks.Finding {
	remedy := checks.Fixf("Check again in a minute. The programs need that time to start and to rejoin their clusters.")

	group := e.fail(checks.ServicesUnitsID, "%s has just booted or restarted its services; check again in a minute", e.name).
		Got("no service has been running for more than %s", amount.Age(e.longestUptime())).
		WithRemedy(remedy)
	group.Marks.Add(mark.InTransition)
	return headline.Mark(group, "the node has just booted", "the node has rejoined the platform")
}

func describeSlow(e nodeEntry) checks.Finding {
	remedy := checks.Fixf("Find out whether the link to %s is saturated or loses packets.", e.name).
		InspectHere("ping -c 20 -i 0.2 %s\nip -s link", e.name).
		Then(checks.Fixf("Check the node's network interfaces and its load.").InspectOn(e.name, "ip -s link\ntc -s qdisc\nvmstat 1 5"))

	// The measured symptoms come first, and then the subjects whose probes ran out of time.
	symptoms := e.problems[isSlow]
	seen := listSymptoms(slices.DeleteFunc(slices.Clone(symptoms), fault.HasTimedOut))
	for _, subject := range subjectsOf(xslices.Filter(symptoms, fault.HasTimedOut)) {
		seen = append(seen, checks.Textf("%s: no response in time", subject))
	}

	group := e.fail(e.members[0].Check.ID, "%d %s are slow, so that node or the network path to it is probably overloaded",
		len(e.slowSubjects), servicesTarget(e.name)).
		Got("%s", seen).
		WithRemedy(remedy)
	return headline.Mark(group, "the node responds slowly", "the node responds quickly again")
}

// listPorts returns a text such as "ports 22, 389".
func listPorts(ports []int) checks.Amount {
	ports = xslices.SortedUnique(ports)
	return checks.Amount(english.ByCount(len(ports), "port ", "ports ") + english.ListUpTo(xslices.Map(ports, strconv.Itoa), maxListedPorts))
}
