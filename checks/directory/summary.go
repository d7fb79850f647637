package directory

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
	"carbonio-check/internal/x/xslices"
)

// The age of a missing change compares its writer's clock with the probing node's, so it is shown only within these bounds.
const (
	minPlausibleAge = 10 * time.Second
	maxPlausibleAge = 365 * 24 * time.Hour
)

// summarize returns the module's line of facts. That line takes a pass of directory.tolerance as proof that LDAP can lose a
// server, so it does not get those that promise nothing.
func summarize(scope checks.Scope, findings []checks.Finding, clusters []checks.Cluster) string {
	findings = xslices.Filter(findings, func(finding checks.Finding) bool {
		_, promisesNothing := finding.Marks.Reading().(noPromise)
		return !promisesNothing
	})
	return summary.Func(describeCluster)(scope, findings, clusters)
}

func describeCluster(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:   "LDAP servers",
		Tolerance: failureToleranceCheck,
		Replication: []*checks.Check{
			csnCheck, syncAgreementsCheck, replicationLinksCheck, entryCountCheck, contentsCheck, canaryCheck, replicationToolsCheck,
		},
		IsReplicationUnproven: !subject.Passes(replicationLinksCheck) && !subject.Passes(canaryCheck),
	})
}

func (d directoryState) statusOf(server *serverState) member.Status {
	status := member.Status{Node: server.Name, Role: "replica", Presence: member.Up}
	switch {
	case !server.hasKnownRole():
		status.Role = ""
	case server.isMaster():
		status.Role = "master"
	}

	switch {
	case server.isVouchedFor:
		return status
	case server.speaksOnlyLDAPS():
		status.Detail = "up, with LDAPS"
		return status
	case server.isLinkedTo:
		status.Presence = member.Silent
		return status
	case server.isResponding() != cluster.Yes:
		status.Presence = summary.PresenceAfter(server.LDAP.Contact)
		return status
	case d.isCutOffFromReplication(server):
		status.Detail = "not replicating"
	case server.isMaster() && d.canAcceptWrites(server) == cluster.No:
		status.Detail = "not writable"
	}

	// Unrelated directories lack none of each other's changes.
	if len(d.Members) > 1 && (!server.isTyped() || len(d.separations) == 0) {
		status.Lag = d.missingChangesOf(server)
	}
	return status
}

// missingChangesOf returns whether directory.csn finds changes missing on the server, and for how long at least.
func (d directoryState) missingChangesOf(server *serverState) member.Lag {
	target := d.newestCSNsAtFirstRead()
	finding := d.judgeCSN(server, target)
	if _, isCompared := summary.MeasurementOf(&finding, lagMetric); !isCompared && finding.Status != checks.Pass {
		return member.Lag{}
	}

	gaps := d.findGaps(server, target)
	if finding.Status == checks.Pass {
		gaps = d.findMissingChanges(server)
	}
	if len(gaps) == 0 {
		return member.Behind(0, member.Changes)
	}

	var minAge time.Duration
	for _, gap := range gaps {
		if age := server.Last.At.Sub(csnTime(gap.newestCSN)); age >= minPlausibleAge && age <= maxPlausibleAge {
			minAge = max(minAge, age)
		}
	}
	return member.MissingChanges(minAge)
}
