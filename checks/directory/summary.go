package directory

import (
	"math"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/member"
)

func summarize(subject summary.Subject) string {
	return subject.Cluster(summary.Cluster{
		Members:   "LDAP servers",
		Tolerance: failureToleranceCheck,
		Replication: []*checks.Check{
			csnCheck, syncAgreementsCheck, replicationLinksCheck, entryCountCheck, contentsCheck, canaryCheck, replicationToolsCheck,
		},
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
	case server.isResponding() != cluster.Yes:
		status.Presence = summary.PresenceAfter(server.LDAP.Contact)
		return status
	case d.isCutOffFromReplication(server):
		status.Detail = "not replicating"
	case server.isMaster() && d.canAcceptWrites(server) == cluster.No:
		status.Detail = "not writable"
	}

	// The changes of unrelated directories have no distance.
	if len(d.Members) > 1 && (!server.isTyped() || len(d.separations) == 0) {
		status.Lag = d.lagOf(server)
	}
	return status
}

// lagOf returns the lag that directory.csn measures. That is 0 also if all changes of a master are missing, so only a
// pass shows that there is none.
func (d directoryState) lagOf(server *serverState) member.Lag {
	finding := d.judgeCSN(server, d.newestCSNsAtFirstRead())
	seconds, _ := summary.MeasurementOf(&finding, lagMetric)
	if seconds == 0 && finding.Status != checks.Pass {
		return member.Lag{}
	}
	return member.Behind(int64(math.Ceil(seconds*1000)), member.Milliseconds)
}
