package postgres

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// expectedPatroniSettings holds the cluster-wide Patroni settings from patroni.config.yaml in Carbonio's Ansible
// playbook.
// Times are in seconds, and the lag is in bytes.
var expectedPatroniSettings = map[string]int64{
	"ttl":                     30,
	"loop_wait":               10,
	"retry_timeout":           10,
	"maximum_lag_on_failover": playbookMaxLagBytes,
}

// judgeConfiguration compares Patroni's cluster-wide settings with those in Carbonio's Ansible playbook.
func (c clusterState) judgeConfiguration() checks.Finding {
	if remote.HasTypedServers(c.scope) {
		return skipConvention(configurationCheck)
	}
	if !c.hasMemberWith(func(m clusterMember) bool { return m.Config != nil }) {
		return c.addLostDCSCauses(c.Unknown(configurationCheck, "no Patroni member returned the cluster settings"))
	}

	var got, want, changedKeys []string
	for _, key := range slices.Sorted(maps.Keys(expectedPatroniSettings)) {
		value := c.numericPatroniSetting(key)
		got = append(got, fmt.Sprintf("%s: %d", key, value))
		if value != expectedPatroniSettings[key] {
			changedKeys = append(changedKeys, key)
			want = append(want, fmt.Sprintf("%s: %d", key, expectedPatroniSettings[key]))
		}
	}

	if len(changedKeys) > 0 {
		return configurationCheck.Warn(c.provenance, clusterTarget,
			"the Patroni %s %s %s from Carbonio's defaults", english.ByCount(len(changedKeys), "setting", "settings"),
			listNames(changedKeys), english.ByCount(len(changedKeys), "differs", "differ")).
			Got("%s", multiline.Join(got)).
			Want("%s", multiline.Join(want))
	}
	return configurationCheck.Pass(c.provenance, clusterTarget, "Patroni's settings match Carbonio's defaults").
		Got("%s", multiline.Join(got))
}

// judgeFailoverPaused checks that automatic failover is not paused. A pause applies to the whole cluster, so one
// member's report is enough. It is a failure and not a warning, because no replica takes over during a pause.
func (c clusterState) judgeFailoverPaused() checks.Finding {
	if reporters := c.membersReportingPause(); len(reporters) > 0 {
		return failoverPausedCheck.Fail(c.provenance, clusterTarget,
			"automatic PostgreSQL failover is paused, according to %s", formatNodes(reporters)).
			Got("Patroni in maintenance mode").
			Want("automatic failover").
			WithRemedy(c.resumeFailoverRemedy())
	}

	// The pause is stored in the DCS, without which there is no failover either.
	if !c.hasMemberWith(func(m clusterMember) bool { return m.hasResponded() && !c.hasLostDCS(m) }) {
		return c.addLostDCSCauses(c.Unknown(failoverPausedCheck, "no Patroni member reported whether automatic failover is paused"))
	}
	return failoverPausedCheck.Pass(c.provenance, clusterTarget,
		"automatic PostgreSQL failover is enabled%s", c.missingStatusSuffix())
}

// judgePendingRestarts warns about pending or scheduled restarts and switchovers, which will interrupt the service.
func (c clusterState) judgePendingRestarts() checks.Finding {
	responding := c.filterMembers(clusterMember.hasResponded)
	if len(responding) == 0 {
		return c.Unknown(pendingRestartCheck, "no Patroni member reported its scheduled actions")
	}

	// The replicas come first, so that the remedy restarts the leader last.
	members := slices.Concat(
		xslices.Filter(responding, func(m clusterMember) bool { return !m.latestStatus().hasLeaderRole() }),
		xslices.Filter(responding, func(m clusterMember) bool { return m.latestStatus().hasLeaderRole() }),
	)

	restarts, restartRemedy := describePendingRestarts(members)
	switchover, switchoverRemedy := c.describeScheduledSwitchover(members)
	pending := slices.Concat(restarts, switchover)
	if len(pending) == 0 && len(c.membersThatListedCluster()) == 0 {
		// Only the member list shows a switchover.
		return c.addLostDCSCauses(c.Unknown(pendingRestartCheck, "no Patroni member reported whether a switchover is scheduled")).
			CausedBy(memberListAgreementCheck.Ref(clusterTarget), checks.MeshLeaderRef("mesh"))
	}
	if len(pending) == 0 {
		return pendingRestartCheck.Pass(c.provenance, clusterTarget,
			"no PostgreSQL restart or switchover is pending%s", c.missingStatusSuffix())
	}

	// A switchover affects the whole cluster, so the message prefers it. The evidence lists every action.
	message := pending[len(pending)-1]
	if len(switchover) > 0 {
		message = checks.JoinTexts(switchover, ", ")
	}

	finding := pendingRestartCheck.Warn(c.provenance, clusterTarget, "%s", message).
		Got("%s", pending).
		Want("no pending or scheduled action").
		WithRemedy(restartRemedy.Then(switchoverRemedy))
	if len(switchover) > 0 {
		return headline.Mark(finding, "PostgreSQL will switch leaders", "PostgreSQL no longer awaits a switchover")
	}
	return finding
}

// describePendingRestarts returns a line and a remedy for each member with a scheduled or pending restart. Each restart
// command must be run on the member that it restarts. Carbonio's members advertise a loopback address, so patronictl
// always restarts the local node, even if the command names another member.
func describePendingRestarts(members []clusterMember) (checks.TextLines, checks.Remedy) {
	var lines checks.TextLines
	var remedy checks.Remedy
	isLeader := func(member clusterMember) bool { return member.latestStatus().hasLeaderRole() }
	replicas := slices.DeleteFunc(slices.Clone(members), isLeader)

	for _, member := range append(replicas, xslices.Filter(members, isLeader)...) {
		node := member.Node()
		status := member.latestStatus()

		switch {
		case status.ScheduledRestart != nil:
			at := checks.Amount(checks.TruncateErrorDetail(status.ScheduledRestart.Schedule))
			lines = append(lines, checks.Textf("PostgreSQL on %s will be restarted at %s", node, at))
			remedy = remedy.Then(checks.Fixf("Cancel the scheduled restart of %s if it is not needed.", node).
				RunOn(node, "%s", patronictl("flush %s %s restart", member.clusterName(), member.patroniName)))
		case status.RestartPending:
			lines = append(lines, checks.Textf("PostgreSQL on %s needs a restart to apply changed settings", node))
			remedy = remedy.Then(checks.Fixf("Restart PostgreSQL on %s in a maintenance window, because a restart closes all client connections.", node).
				RunOn(node, "%s", patronictl("restart %s %s --pending --force", member.clusterName(), member.patroniName)))
			remedy = apply.AsRestartIn(clusterService, remedy)
		}
	}

	leaderNeedsRestart := slices.ContainsFunc(members, func(m clusterMember) bool {
		return isLeader(m) && m.latestStatus().RestartPending
	})
	if leaderNeedsRestart && len(remedy) > 1 {
		remedy = remedy.Then(checks.Fixf(
			"After the restarts, run the check again, because the replicas apply a reduced value only after the leader has applied it."))
	}
	return lines, remedy
}

// describeScheduledSwitchover returns a description and a remedy if one of the members lists a scheduled switchover.
func (c clusterState) describeScheduledSwitchover(members []clusterMember) (checks.TextLines, checks.Remedy) {
	i := slices.IndexFunc(members, func(m clusterMember) bool { return m.Cluster != nil && m.Cluster.Switchover != nil })
	if i < 0 {
		return nil, nil
	}
	switchover := members[i].Cluster.Switchover

	lines := checks.TextLines{checks.Textf("a PostgreSQL switchover from %s to %s is scheduled for %s",
		checks.TruncateErrorDetail(cmp.Or(switchover.From, "the leader")),
		checks.TruncateErrorDetail(cmp.Or(switchover.To, "any replica")),
		checks.Amount(checks.TruncateErrorDetail(switchover.At)),
	)}
	remedy := checks.Fixf("On a database node, cancel the scheduled switchover if it is not needed.").
		Run("%s", patronictl("flush %s switchover", members[i].clusterName()))

	if c.hasSharedAPIAddress() {
		lines = append(lines, checks.Textf(
			"but it will fail because the members cannot reach each other at their connect_address"))
		remedy = remedy.Then(checks.Fixf(
			"To change the leader, stop Patroni on the current leader, and start Patroni again after a replica has taken over."))
	}
	return lines, remedy
}
