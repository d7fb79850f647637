package zookeeper

import (
	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
)

func showJournalCommand(unit string) shell.Command {
	return shell.Commandf("journalctl -u %s -n 50", unit)
}

func showStatusCommand(unit string) shell.Command {
	return shell.Commandf("systemctl status %s\n%s", unit, showJournalCommand(unit))
}

// showElectionRemedy returns the commands that show why the servers have no leader. It does not restart them, because
// that would start the election again.
func showElectionRemedy(members ...ensembleMember) checks.Remedy {
	remedy := checks.Fixf("Check ZooKeeper's log to see why no leader has been elected.")
	return cluster.RunOnMembers(remedy, members, showJournalCommand(programs.ZooKeeper.UnitFile())).AsReadOnly()
}

// showMembershipRemedy returns the commands that show which ensemble the servers are configured to join.
func showMembershipRemedy(members ...ensembleMember) checks.Remedy {
	remedy := checks.Fixf("Check that zoo.cfg has a line for each server, and that myid contains this server's ID.")
	commands := shell.Commandf("grep ^server /opt/zookeeper/conf/zoo.cfg\ncat /var/lib/queue/zookeeper/myid")
	return cluster.RunOnMembers(remedy, members, commands).AsReadOnly()
}

// unreachableServerRemedy returns the remedy for a server whose client port gave no usable reply. It restarts only a
// server that hangs. A refused connection may come from a firewall, and a start does not disturb a running server.
func unreachableServerRemedy(member ensembleMember) checks.Remedy {
	node := member.Node()

	switch member.Contact.State {
	case peer.Refused:
		return startUnitRemedy(programs.ZooKeeper.UnitFile(), node).Then(fault.RejectingFirewallAdvice(node, member.Vantage, clientPort))
	case peer.AcceptsButSilent:
		return checks.Fixf("Restart the unresponsive ZooKeeper server, and read its log.").
			RunOn(node, "systemctl restart %s\n%s", programs.ZooKeeper.UnitFile(), showJournalCommand(programs.ZooKeeper.UnitFile()))
	}
	return serverModeCheck.Remedy.OnNode(node)
}

// startUnitRemedy returns the commands that start a systemd unit on each node, unless it runs, and show its journal.
func startUnitRemedy(unit string, nodes ...string) checks.Remedy {
	remedy := checks.Fixf("Start %s, and read its log.", unit)
	for _, node := range nodes {
		remedy = remedy.DoOn(node, fix.StartUnit{Unit: unit}).InspectOn(node, "%s", showJournalCommand(unit))
	}
	return remedy
}
