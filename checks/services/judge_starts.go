package services

// This file judges the services that are starting or stopping. That is no failure, but it explains the failures of their
// ports, their health checks in Consul and their clients; see [mark.InTransition].

import (
	"net/http"
	"path"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/read/runstate"
	"carbonio-check/internal/x/xslices"
)

// waitRemedy names no unit, so that all the units that start after a reboot share one entry.
var waitRemedy = checks.Fixf("Wait a few minutes, and check again. If nothing changes, read the service's log. This command lists the services that are waiting to start.").
	InspectHere("systemctl list-jobs")

// A knownError explains an error of a start that needs a fix of its own.
type knownError struct {
	meaning string
	// obstacle is the meaning in the few words of a headline.
	obstacle string
	remedy   checks.Remedy
}

// knownErrors only explain: any other error is found and shown too. The mailbox's fixes follow mypasswd.sh and
// certmgr.pl in carbonio-core-utils.
var knownErrors = map[runstate.StartError]knownError{
	runstate.WrongDatabasePassword: {
		meaning:  "MariaDB rejects its password, zimbra_mysql_password",
		obstacle: "wrong MariaDB password",
		remedy: checks.Fixf("If zimbra_mysql_password was changed in localconfig.xml by mistake, restore it. Otherwise set a new "+
			"password in both MariaDB and localconfig.xml with this command.").
			RunHere("%s", fix.AsZextras(`zmmypasswd "$(openssl rand -hex 16)"`)),
	},
	runstate.WrongKeystorePassword: {
		meaning:  "it cannot open its keystore with mailboxd_keystore_password",
		obstacle: "unreadable keystore",
		remedy: checks.Fixf("Restore mailboxd_keystore_password in localconfig.xml. If that password is lost or the keystore is "+
			"damaged, rename the keystore and deploy the current certificate again with zmcertmgr, which creates a new keystore. "+
			"This command shows its path.").
			InspectHere("%s", fix.AsZextras("zmlocalconfig mailboxd_keystore")),
	},
	runstate.ChangedNodeID: {
		meaning:  "its node.id differs from the one in its data",
		obstacle: "wrong node ID",
		remedy: checks.Fixf("Set node.id in /opt/kafka/config/server.properties to the stored ID, unless the data was copied from another broker. " +
			"Do not remove the data, although the log suggests it."),
	},
	runstate.DamagedCheckpoint: {
		meaning:  "a checkpoint file is damaged",
		obstacle: "damaged checkpoint file",
		remedy: checks.Fixf("Move the checkpoint file that the error names to root's home directory, and leave all other files. " +
			"It holds no messages, and Kafka writes a new one."),
	},
}

// findKnownError returns the known error that the unit's lines show, and whether there is one.
func findKnownError(unit string, lines errorlines.Lines) (knownError, bool) {
	startError, _ := runstate.FindStartError(unit, lines)
	known, isKnown := knownErrors[startError]
	return known, isKnown
}

// runStates returns all that decides the states of the node's programs.
func (n *nodeServices) runStates() runstate.Node {
	data, _ := n.units.Data()
	states := runstate.Node{
		At:         n.units.At.Add(n.units.Took),
		Units:      data.Units,
		Histories:  map[string]runstate.History{},
		IsRefusing: n.isRefusing,
		IsUnready:  n.isUnready,
	}

	if !n.firstContact.IsZero() {
		states.ProbedFor = states.At.Sub(n.firstContact)
	}
	for unit, failure := range n.failures {
		states.Histories[unit] = failure.History
	}
	return states
}

// findFirstContacts returns, by node, when the processes, a port or a health endpoint were first probed.
func findFirstContacts(observations checks.Observations) map[string]time.Time {
	first := map[string]time.Time{}
	add := func(node string, at time.Time) {
		if first[node].IsZero() || at.Before(first[node]) {
			first[node] = at
		}
	}

	for result := range processesProbe.Results(observations) {
		add(result.Vantage, result.At)
	}
	for result := range portProbe.Results(observations) {
		add(result.Vantage, result.At)
	}
	for result := range healthProbe.Results(observations) {
		add(result.Vantage, result.At)
	}
	return first
}

// findRefusingUnits returns, by node, the units that refuse connections to a health endpoint or to all their ports.
func findRefusingUnits(observations checks.Observations) map[string]map[string]bool {
	refusing := map[string]map[string]bool{}
	set := func(node, unit string, isRefusing bool) {
		if refusing[node] == nil {
			refusing[node] = map[string]bool{}
		}
		refusing[node][unit] = isRefusing
	}

	for _, result := range slices.AppendSeq(portResults(observations), meshPortProbe.Results(observations)) {
		reply, _ := result.Data()
		unit := result.Target.Ask.owner()
		if refusesOthers, hasOthers := refusing[result.Vantage][unit]; refusesOthers || !hasOthers {
			set(result.Vantage, unit, reply.State == peer.Refused)
		}
	}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State == peer.Refused {
			set(result.Vantage, programs.ByConsulService(result.Target.Name).Unit, true)
		}
	}
	return refusing
}

// findUnreadyUnits returns, by node, the units that have not served one of their enabled ports or health endpoints.
func findUnreadyUnits(observations checks.Observations) map[string]map[string]bool {
	unready := map[string]map[string]bool{}
	add := func(node, unit string) {
		if unready[node] == nil {
			unready[node] = map[string]bool{}
		}
		unready[node][unit] = true
	}

	disabled := map[string]disabledPorts{}
	for result := range disabledPortsProbe.Results(observations) {
		disabled[result.Vantage], _ = result.Data()
	}

	for result := range portProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State != peer.Open && disabled[result.Vantage][result.Target.Ask.Port] == "" {
			add(result.Vantage, result.Target.Ask.owner())
		}
	}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State != peer.Open || reply.Status >= http.StatusInternalServerError {
			add(result.Vantage, programs.ByConsulService(result.Target.Name).Unit)
		}
	}
	return unready
}

// judgeTransition returns the unknown finding for a service that is starting, stopping or waiting to start.
func (n *nodeServices) judgeTransition(service serviceStatus) checks.Finding {
	advice := "; check again in a few minutes"
	remedy := waitRemedy
	switch service.problem {
	case problemRecovering:
		remedy = checks.Fixf("Wait, and do not stop MariaDB, because the recovery would begin again. Its log shows the progress.").
			InspectHere("tail " + programs.MariaDBLog)
	case problemRepeatsError:
		advice = ""
		remedy = checks.Fixf("Find the error in the log of %s. Correct its cause, unless the service gets past it within a minute.",
			service.Unit).
			InspectHere("%s", service.LogCommand(n.OS))
	}

	finding := unitsCheck.Unknown(n.provenance().AcceptPartial(), checks.ServiceTarget(service.Unit, n.Node),
		"%s on %s %s%s", service.Unit, n.Node, service.problem, advice).
		CausedBy(n.blockingServiceRefs(service)...).
		WithRemedy(remedy)
	if service.UsesHostname {
		finding = finding.CausedBy(checks.ServerNameRef(n.Node))
	}
	if service.NeedsConsul() {
		finding = finding.CausedBy(programs.Consul.Ref(n.Node))
	}
	if service.Program == programs.Mailbox {
		finding = finding.CausedBy(programs.MariaDB.Ref(n.Node), address.LDAP(n.Node))
	}
	if service.isFromZmcontrol() {
		finding = n.withZmcontrolGroup(finding, service.Program)
	}

	finding.Units = []string{service.Unit}
	finding = service.withHeadline(finding)
	finding.ErrorLines = service.errorLines.Shown()
	finding.Marks.Add(mark.InTransition)
	return finding
}

// judgeJustStarted returns the finding that explains Consul's checks of a service, in case they are still critical.
func (n *nodeServices) judgeJustStarted(service serviceStatus) checks.Finding {
	finding := unitsCheck.Unknown(n.provenance().AcceptPartial(), checks.ServiceTarget(service.Unit, n.Node),
		"%s on %s has just started, and has not passed its Consul health checks yet; check again in a minute", service.Unit, n.Node).
		WithRemedy(waitRemedy)

	finding.Units = []string{service.Unit}
	finding.Marks.Add(mark.InTransition)
	finding.Marks.Add(mark.JustStarted)
	return finding
}

// blockingServiceRefs returns the findings on the services whose starts may keep the waiting service from starting.
func (n *nodeServices) blockingServiceRefs(waiting serviceStatus) []checks.FindingRef {
	if waiting.problem != problemWaiting {
		return nil
	}

	var failing, starting []checks.FindingRef
	isTarget := path.Ext(waiting.Unit) == ".target"
	for _, other := range n.services {
		switch {
		case !isTarget && !waiting.DependsOn(other.Program):
		case other.state == runStateInTransition && other.problem != problemWaiting:
			starting = append(starting, other.Ref(n.Node))
		case other.hasFailed() && other.problem != problemFailed: // Nothing waits for a unit that has given up.
			failing = append(failing, other.Ref(n.Node))
		}
	}
	return append(failing, starting...)
}

// startingNeeds returns the findings on the starting programs for which a running one may keep its clients waiting.
func (nodes servicesByNode) startingNeeds(program *programs.Program, node string) []checks.FindingRef {
	needs := xslices.Map(program.Needs(), func(need *programs.Program) checks.FindingRef { return need.Ref(node) })
	return xslices.Filter(needs, nodes.isInTransition)
}
