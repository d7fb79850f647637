package services

// This file judges the services that are starting or stopping. That is no failure, but it explains the failures of their
// ports, their health checks in Consul and their clients; see [mark.InTransition].

import (
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/systemd"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/errorlines"
)

const (
	// maxRetryPeriod is how long a start may repeat an error before it counts as failed. It may be waiting for another
	// service that is starting too.
	maxRetryPeriod = time.Minute
	// startGracePeriod is how long an active unit may take to listen and to pass its checks, which Consul runs every five
	// seconds.
	startGracePeriod = time.Minute
)

// waitRemedy names no unit, so that all the units that start after a reboot share one entry.
var waitRemedy = checks.Fixf("Wait a few minutes, and check again. If nothing changes, read the service's log. This command lists the services that are waiting to start.").
	InspectHere("systemctl list-jobs")

// A knownError is an error of a start that needs a fix of its own, and that no further attempt overcomes.
type knownError struct {
	unit, text, meaning string
	remedy              checks.Remedy
}

// knownErrors only explain: any other error is found and shown too. The sources are DbPool.java and
// MailboxServerBuilder.java in carbonio-mailbox, and mypasswd.sh and certmgr.pl in carbonio-core-utils.
var knownErrors = []knownError{
	{
		unit:    programs.Mailbox.Unit,
		text:    "Access denied for user 'zextras'",
		meaning: "MariaDB rejects its password, zimbra_mysql_password",
		remedy: checks.Fixf("If zimbra_mysql_password was changed in localconfig.xml by mistake, restore it. Otherwise set a new "+
			"password in both MariaDB and localconfig.xml with this command.").
			RunHere("%s", fix.AsZextras(`zmmypasswd "$(openssl rand -hex 16)"`)),
	},
	{
		unit:    programs.Mailbox.Unit,
		text:    "password was incorrect",
		meaning: "it cannot open its keystore with mailboxd_keystore_password",
		remedy: checks.Fixf("Restore mailboxd_keystore_password in localconfig.xml. If that password is lost or the keystore is "+
			"damaged, rename the keystore and deploy the current certificate again with zmcertmgr, which creates a new keystore. "+
			"This command shows its path.").
			InspectHere("%s", fix.AsZextras("zmlocalconfig mailboxd_keystore")),
	},
}

// findKnownError returns the known error that the unit's lines show, and whether there is one.
func findKnownError(unit string, lines errorlines.Lines) (knownError, bool) {
	for _, line := range slices.Backward(lines) {
		for _, known := range knownErrors {
			if known.unit == unit && strings.Contains(line, known.text) {
				return known, true
			}
		}
	}
	return knownError{}, false
}

func findUnitsWithClosedHealthEndpoint(observations checks.Observations) map[checks.FindingRef]bool {
	isClosed := map[checks.FindingRef]bool{}
	for result := range healthProbe.Results(observations) {
		if reply, _ := result.Data(); reply.State == peer.Refused {
			isClosed[programs.ByConsulService(result.Target.Name).Ref(result.Vantage)] = true
		}
	}
	return isClosed
}

// classifyStart corrects the status of a service where systemd's state does not tell how far its start has come.
func (n *nodeServices) classifyStart(service *serviceStatus, unit systemd.UnitDetails) {
	if service.problem == problemStarting {
		failure, hasFailure := n.failures[service.Unit]
		switch {
		case failure.IsRepeated:
			service.problem = problemRepeatsError
		case failure.StopsStart:
			service.problem = problemFailedStart
		case hasFailure:
			service.problem = problemStartingAgain
		}
		if failure.StopsStart {
			service.state = runStateDown
		}
		return
	}

	isNew := service.state == runStateRunning && unit.For > 0 && unit.For < startGracePeriod && service.recoveredFor == 0
	if !isNew || path.Ext(unit.Name) != ".service" {
		return
	}

	// systemd calls a unit of these types active as soon as its program runs.
	isActiveEarly := unit.Type == "simple" || unit.Type == "exec"
	if isActiveEarly && unit.Restarts == 0 && n.refusesHealthRequest[service.Ref(n.Node)] {
		service.state, service.problem = runStateInTransition, problemStarting
	} else {
		service.justStarted = true
	}
}

// judgeTransition returns the unknown finding for a service that is starting, stopping or waiting to start.
func (n *nodeServices) judgeTransition(service serviceStatus) checks.Finding {
	advice := "; check again in a few minutes"
	remedy := waitRemedy
	if service.problem == problemRepeatsError {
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
