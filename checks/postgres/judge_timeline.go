package postgres

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// recentFailoverWindow is how long a failover causes a warning. A daily run thus reports each failover once.
const recentFailoverWindow = 24 * time.Hour

// judgeTimeline checks that the leader is on the newest known timeline, and that there was no recent failover.
func (c clusterState) judgeTimeline() checks.Finding {
	leader, hasLeader := c.soleLeader()
	if forked, ok := c.memberWithForkedTimeline(); ok {
		return c.reportTimelineFork(leader, forked)
	}

	history := c.longestFailoverHistory()
	newest, source := c.newestTimeline(history)
	if newest == 0 {
		return c.Unknown(timelineCheck, "no Patroni member reported its timeline")
	}
	newestText := strconv.Itoa(newest)

	hasLeaderStatus := hasLeader && leader.hasStatus()
	if hasLeaderStatus && leader.Status.Timeline > 0 && leader.Status.Timeline < newest {
		finding := timelineCheck.Fail(c.provenance, clusterTarget,
			"the PostgreSQL leader %s is on timeline %s, but %s shows a newer one (%s)",
			leader.Node(), strconv.Itoa(leader.Status.Timeline), source, newestText).
			Got("%s", c.describeRoles()).
			Want("a leader on timeline %s", newestText).
			WithRemedy(c.compareTimelinesRemedy())
		return headline.Mark(finding, "PostgreSQL's nodes have diverged", "PostgreSQL's nodes agree again")
	}

	if recent := c.recentFailovers(history); len(recent) > 0 {
		finding := c.warnOfFailovers(recent, history).
			Got("%s", describeFailovers(recent[max(0, len(recent)-maxItemsInMessage):])).
			Want("no change of leader, except for a planned switchover")
		finding.Marks.Add(mark.Event)
		return finding
	}

	if !hasLeaderStatus || c.groupByLeadership().ExactlyOne() != cluster.Yes {
		finding := c.Unknown(timelineCheck,
			"could not confirm that the newest timeline (%s) is in use because %s", newestText, c.describeLeaderProblem())
		return c.addLostDCSCauses(finding).CausedBy(leaderCheck.Ref(clusterTarget))
	}
	if c.isFailoverUnrecorded(leader) {
		return c.Unknown(timelineCheck, "the PostgreSQL leader is on timeline %s, which the failover history does not list yet", newestText)
	}
	historyWasRead := c.hasMemberWith(func(m clusterMember) bool { return m.hasOwnStatus() && m.HistoryError == nil })
	if len(history) == 0 && !historyWasRead {
		return c.addLostDCSCauses(c.Unknown(timelineCheck, "no Patroni member returned the failover history"))
	}
	return timelineCheck.Pass(c.provenance, clusterTarget,
		"the PostgreSQL leader is on the newest timeline (%s) and has not changed in the last 24 hours%s",
		newestText, c.missingStatusSuffix())
}

// isFailoverUnrecorded reports whether the leader has just replaced a lost member. It adds that to the history in its next cycle.
func (c clusterState) isFailoverUnrecorded(leader clusterMember) bool {
	isOwnTimeline := func(event failoverEvent) bool { return event.newTimeline() == leader.Status.Timeline }
	return c.hasMemberWith(clusterMember.lacksStatus) && leader.Status.Timeline > 1 && leader.hasOwnStatus() &&
		leader.HistoryError == nil && !slices.ContainsFunc(c.longestFailoverHistory(), isOwnTimeline)
}

// wasJustPromoted reports whether the replicas may not have noticed the leader yet. A second look often ends at that moment.
func (c clusterState) wasJustPromoted(leader clusterMember) bool {
	date := c.listReporterFor(leader).Date
	return c.isFailoverUnrecorded(leader) || slices.ContainsFunc(c.longestFailoverHistory(), func(event failoverEvent) bool {
		return event.newTimeline() == leader.Status.Timeline && date.Sub(event.at).Abs() < replicaStartupGrace
	})
}

// warnOfFailovers returns the warning for recent failovers. The history does not name the leader of the first timeline,
// so the member that ended that timeline may have succeeded itself.
func (c clusterState) warnOfFailovers(recent, history []failoverEvent) checks.Finding {
	count := c.formatFailoverCount(len(recent), history)
	switch includesFirst := recent[0].endedTimeline == 1; {
	case includesFirst && len(recent) == 1:
		finding := timelineCheck.Warn(c.provenance, clusterTarget,
			"PostgreSQL has elected a leader in the last 24 hours, after a failover or a restart")
		return headline.Mark(finding, "PostgreSQL failed over or restarted", "PostgreSQL's leader is stable again")
	case includesFirst:
		count = checks.Amount("at least " + english.Times(len(recent)-1))
	}
	return timelineCheck.Warn(c.provenance, clusterTarget, "the PostgreSQL leader has changed %s in the last 24 hours", count)
}

// compareTimelinesRemedy returns the commands that show the failover history and each member's timeline on disk.
func (c clusterState) compareTimelinesRemedy() checks.Remedy {
	remedy := checks.Fixf("Compare the timelines of all database nodes before any data is discarded.").
		Inspect("%s", patronictl("history"))
	for _, member := range c.Members {
		major := member.majorVersionOrSupported()
		remedy = remedy.InspectOn(member.Node(), "%s/pg_controldata %s | grep -i timeline", binDir(major), dataDir(major))
	}
	return remedy
}

// longestFailoverHistory returns the longest list of failovers that any member reported.
func (c clusterState) longestFailoverHistory() []failoverEvent {
	var longest []failoverEvent
	for _, member := range c.Members {
		if history := parseFailovers(member.History); len(history) > len(longest) {
			longest = history
		}
	}
	return longest
}

// newestTimeline returns the highest known timeline, or 0 if none is known.
// It also returns the source of that number, which is a node name or "the failover history".
func (c clusterState) newestTimeline(history []failoverEvent) (timeline int, source string) {
	for _, member := range c.Members {
		if member.hasStatus() && member.Status.Timeline > timeline {
			timeline, source = member.Status.Timeline, member.Node()
		}
	}

	if len(history) > 0 && history[len(history)-1].newTimeline() > timeline {
		return history[len(history)-1].newTimeline(), "the failover history"
	}
	return timeline, source
}

// recentFailovers returns the failovers within recentFailoverWindow.
func (c clusterState) recentFailovers(history []failoverEvent) []failoverEvent {
	var recent []failoverEvent
	for i, event := range history {
		// A leader that is promoted again after its own restart begins a new timeline too.
		isSameLeader := i > 0 && event.newLeader != "" && event.newLeader == history[i-1].newLeader
		if c.isRecent(event) && !isSameLeader {
			recent = append(recent, event)
		}
	}
	return recent
}

func (c clusterState) isRecent(event failoverEvent) bool {
	now := slices.MaxFunc(c.Members, func(a, b clusterMember) int { return a.At.Compare(b.At) }).At
	return !event.at.IsZero() && now.Sub(event.at) < recentFailoverWindow
}

// describeFailovers returns a line for each failover. All but the last count as an amount, so that the finding stays the
// same while they leave the window.
func describeFailovers(events []failoverEvent) checks.Text {
	var text checks.Text
	var earlier string
	for _, event := range events {
		text = checks.Textf("%s: %s became the leader on timeline %s",
			multiline.Amount(earlier+event.at.UTC().Format(time.RFC3339)), cmp.Or(event.newLeader, "an unknown member"), strconv.Itoa(event.newTimeline()))
		earlier = text.WithFoldedValues() + "\n"
	}
	return text
}

// formatFailoverCount returns the number of recent failovers. The probe records only a limited number of failovers. If
// that limit was reached and all recorded failovers are recent, the text ends in "or more".
func (c clusterState) formatFailoverCount(recentCount int, history []failoverEvent) checks.Amount {
	dated := xslices.Filter(history, func(event failoverEvent) bool { return !event.at.IsZero() })
	times := checks.Amount(english.Times(recentCount))
	if len(history) >= maxRecordedFailovers && xslices.All(dated, c.isRecent) {
		return "at least " + times
	}
	return times
}

// memberWithForkedTimeline looks for a member other than the leader that, according to the failover history, began the
// leader's current timeline.
//
// It returns that member and true if there is one. Every promotion begins a new timeline, so the history should name
// the leader. Another name means that two members were each promoted while the other was away, and chose the same
// timeline number. Patroni then neither rewinds the replica nor corrects the history (update_cluster_history in
// https://github.com/patroni/patroni/blob/v4.1.5/patroni/ha.py).
func (c clusterState) memberWithForkedTimeline() (clusterMember, bool) {
	leader, _ := c.soleLeader()
	status := leader.latestStatus()
	history := parseFailovers(c.listReporterFor(leader).History)
	if len(history) == 0 || !status.isRunningLeader() || status.Role == roleStandbyLeader {
		return clusterMember{}, false
	}

	lastFailover := history[len(history)-1]
	if lastFailover.newTimeline() != status.Timeline {
		return clusterMember{}, false
	}

	for _, member := range c.Members {
		if member.Node() != leader.Node() && strings.EqualFold(member.patroniName, lastFailover.newLeader) {
			return member, true
		}
	}
	return clusterMember{}, false
}

// reportTimelineFork returns the failure for a leader and another member that each began the same timeline.
func (c clusterState) reportTimelineFork(leader, forked clusterMember) checks.Finding {
	node := forked.Node()
	timeline := strconv.Itoa(leader.latestStatus().Timeline)

	remedy := c.reconcileForkRemedy(leader, forked)
	if len(c.Members) > 2 {
		remedy = remedy.Then(checks.Fixf("Repeat these steps on every replica that followed %s while it was the leader.", node))
	}

	finding := timelineCheck.Fail(c.provenance, clusterTarget,
		"%s and %s each started timeline %s, so their databases have diverged and replication cannot repair them",
		leader.Node(), node, timeline).
		Got("%s is the leader on timeline %s, but the failover history shows that %s started it", leader.Node(), timeline, node).
		Want("a timeline that the leader started").
		WithRemedy(remedy)
	return headline.Mark(finding, "PostgreSQL's nodes have diverged", "PostgreSQL's nodes agree again")
}
