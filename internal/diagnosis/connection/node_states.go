package connection

// Suppose that svc2 hangs. Its LDAP server and its broker accept connections and say nothing, Patroni's listen queue is full,
// Consul has dropped the node, and Ansible cannot log in. Each module would send the administrator to another program, on a
// machine that nobody can log in to. So each node gets one state, whose entry takes the problems that the state explains.

import (
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/causes"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
)

// maxStartTime is how long after its start a program may still be opening its ports.
const maxStartTime = time.Minute

// maxBootAge is for how long after its boot a node's programs may be starting or rejoining their clusters.
const maxBootAge = 3 * time.Minute

// A nodeState is a fault of a whole node.
type nodeState struct {
	// holds reports whether the node is in this state, given that it is in no earlier one.
	holds func(*nodeSigns) bool
	// explains lists the symptoms that the state owns.
	explains []symptom

	// A state that a check has observed has that check's finding as its entry, which shows the fault observedAs. Any other
	// gets a group from describe.
	observedAs fault.Kind
	describe   func(entry nodeEntry) checks.Finding
}

// nodeStates lists the states, the more specific ones first.
var nodeStates = []*nodeState{off, hung, closed, justBooted, starved, badLink, slow}

var (
	off = &nodeState{
		holds:    (*nodeSigns).isOff,
		explains: []symptom{dropsConnections},
		describe: describeOff,
	}
	hung = &nodeState{
		holds:    (*nodeSigns).isHung,
		explains: []symptom{refusesConnections, dropsConnections, isSlow, losesPeer, failsHealthCheck, isMissed, mayBeMissed},
		describe: describeHung,
	}
	closed = &nodeState{
		holds:    (*nodeSigns).isClosed,
		explains: hung.explains,
		describe: describeClosed,
	}
	justBooted = &nodeState{
		holds: (*nodeSigns).hasJustBooted,
		explains: []symptom{
			isStarting, refusesConnections, isSlow, isTooBusy, cannotQueryCluster, losesPeer, failsHealthCheck, isMissed, mayBeMissed,
		},
		describe: describeBoot,
	}
	starved = &nodeState{
		holds:      func(n *nodeSigns) bool { return n.isStarved },
		explains:   []symptom{isSlow, isTooBusy, isMissed},
		observedAs: fault.Starved,
	}
	badLink = &nodeState{
		holds:      (*nodeSigns).suffersFromItsLink,
		explains:   []symptom{dropsConnections, isSlow, findsOthersSlow, losesPeer, isMissed, mayBeMissed},
		observedAs: fault.BadLink,
	}
	slow = &nodeState{
		holds:    (*nodeSigns).isOnlySlowNode,
		explains: []symptom{isSlow, isMissed, mayBeMissed},
		describe: describeSlow,
	}
)

// breaksConnections reports whether the state explains why the node and another do not reach each other. s may be nil.
func (s *nodeState) breaksConnections() bool {
	return s != nil && slices.Contains(s.explains, losesPeer)
}

// isOff reports whether several services are silent on a node that shows no sign of life.
func (n *nodeSigns) isOff() bool {
	return !n.isRunning && !n.isListedAsUp && len(subjectsOf(n.silentMembers)) >= minBrokenServices
}

// isHung reports whether the kernel accepts connections, while several programs are silent and none answers.
func (n *nodeSigns) isHung() bool {
	return n.isUnheard() && !n.isListedAsUp && len(n.portsThat(mark.Mute)) > 0 && n.failsSeveral(mark.Mute, mark.Dropped)
}

// isClosed reports whether a running node takes no connection. A firewall does not keep the node from calling its clusters, so
// they may still list it. If a few of its ports only time out then, the path from this probing node is as likely at fault.
func (n *nodeSigns) isClosed() bool {
	isUp := len(n.portsThat(mark.Refused)) > 0 || n.repliesToPing
	if !n.isUnheard() || !isUp || len(n.portsThat(mark.Accepted, mark.Mute)) > 0 {
		return false
	}
	return n.failsSeveral(mark.Refused) || n.failsSeveral(mark.Refused, mark.Dropped) && (!n.isListedAsUp || n.hasClosedSSH())
}

// hasClosedSSH reports whether the run has tried more than Carbonio's clusters, and has found even SSH closed.
func (n *nodeSigns) hasClosedSSH() bool {
	return slices.Contains(n.portsThat(mark.Refused, mark.Dropped), address.SSHPort)
}

// isUnheard reports whether an installed node has neither sent its data nor answered any probe.
func (n *nodeSigns) isUnheard() bool { return n.isInstalled && !n.hasSentData && !n.hasAnswered }

// failsSeveral reports whether several ports have one of the reactions. A Consul agent that has left counts as one.
func (n *nodeSigns) failsSeveral(reactions ...mark.Reaction) bool {
	count := len(n.portsThat(reactions...))
	hasLeftConsul := func(problem *checks.Finding) bool {
		return problem.Check.ID == checks.MeshMembersID && problem.Status == checks.Fail
	}
	if slices.ContainsFunc(n.problems[isMissed], hasLeftConsul) {
		count++
	}
	return count >= minBrokenServices
}

// hasJustBooted reports whether all units are new, and a program is starting. At first, Consul shows that only by failing checks.
func (n *nodeSigns) hasJustBooted() bool {
	if !n.isInstalled || len(n.uptimes) == 0 {
		return false
	}

	uptime := n.longestUptime()
	return uptime < maxBootAge && len(n.problems[isStarting]) > 0 || uptime < maxStartTime && len(n.problems[failsHealthCheck]) > 0
}

func (n *nodeSigns) longestUptime() time.Duration {
	return slices.Max(slices.Collect(maps.Values(n.uptimes)))
}

// suffersFromItsLink reports whether the node loses packets, and a connection is slow or has timed out. Lost pings alone
// are no reason for anything, because routers and firewalls limit their rate.
func (n *nodeSigns) suffersFromItsLink() bool {
	// A judge names the link if another program, such as HAProxy, has had the timeout.
	namesLink := func(problem *checks.Finding) bool { return causes.IsNamedBy(problem, fault.BadLink.On(n.name).Ref()) }
	delays := len(n.problems[dropsConnections]) + len(n.problems[isSlow]) + len(n.problems[findsOthersSlow])

	return n.losesPackets && (delays > 0 || slices.ContainsFunc(n.problems[isMissed], namesLink))
}

// isOnlySlowNode reports whether several services are slow on this node, and none elsewhere. If another node is slow too,
// the probing node's own link is as likely at fault.
func (n *nodeSigns) isOnlySlowNode() bool {
	return len(n.slowSubjects) >= minBrokenServices && !n.isOtherNodeSlow
}

// concludeStates returns the state of each node that has one.
func (s platformSigns) concludeStates() map[string]*nodeState {
	states := map[string]*nodeState{}
	for node, n := range s {
		if i := slices.IndexFunc(nodeStates, func(state *nodeState) bool { return state.holds(n) }); i >= 0 {
			states[node] = nodeStates[i]
		}
	}
	return states
}
