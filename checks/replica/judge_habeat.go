package replica

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/platform"
)

type habeatResult = checks.LocalResult[habeatData]

// maxHabeatRunInterval is the longest acceptable time since the failover tool habeat last ran.
// It allows for a few missed runs, since habeat.timer starts habeat every five minutes.
const maxHabeatRunInterval = 20 * time.Minute

// grantConsulNodeReadRemedy gives the Consul agent's default token permission to read the member list.
// The failover tool habeat needs that, because its requests use this token.
var grantConsulNodeReadRemedy = checks.Fixf("Create a Consul ACL policy that allows reading the list of nodes. "+
	"CONSUL_HTTP_TOKEN must contain a management token.").
	RunHere(`consul acl policy create -name habeat -rules 'node_prefix "" { policy = "read" }'`).
	Then(
		checks.Fixf("Show the AccessorID of the agent's default token, which habeat uses.").
			InspectHere("env -u CONSUL_HTTP_TOKEN consul acl token read -self"),
		checks.Fixf("Add the habeat policy to the agent's default token. Run consul acl token update with the AccessorID and the "+
			"options -policy-name and -merge-policies, so that the token keeps its other policies."),
		checks.Fixf("If there is no default token, use the anonymous token, whose ID is "+
			"00000000-0000-0000-0000-000000000002. In that case, any client that can reach a Consul agent can list the nodes."),
	)

// judgeHabeat returns findings on the failover tool habeat: its timer, its last run, its lock files and the mailstore
// that it watches.
func judgeHabeat(scope checks.Scope, result habeatResult) []checks.Finding {
	habeat, ok := result.Data()
	if !ok {
		return []checks.Finding{habeatCheck.UnknownFromProbe(result, result.Target.Name)}
	}

	findings := []checks.Finding{judgeHabeatTimer(result, habeat), judgeLastHabeatRun(result, habeat)}
	if habeat.Role != habeatPromotingRole {
		return append(findings,
			habeatCheck.Pass(result, result.Target.Name, "habeat has the role %s, so it does not promote replicas", habeat.Role))
	}

	for _, lock := range habeat.Locks {
		if finding, isSuspect := judgeHabeatLock(result, habeat, lock); isSuspect {
			findings = append(findings, finding)
		}
	}
	return append(findings, judgeHabeatWatchedMailstore(scope, result, habeat))
}

// judgeHabeatTimer returns a finding on whether habeat.timer is active and enabled.
func judgeHabeatTimer(result habeatResult, habeat habeatData) checks.Finding {
	timer := habeat.Timer

	switch {
	case timer.Active == "":
		return habeatCheck.UnknownFromProbe(result, habeatTimerUnit)
	case timer.Active != "active":
		return habeatCheck.Fail(result, habeatTimerUnit,
			"%s is %s, so habeat is not running and cannot promote replicas", habeatTimerUnit, timer.Active).
			WithRemedy(startHabeatRemedy(habeat))
	case timer.File != "enabled":
		return habeatCheck.Warn(result, habeatTimerUnit,
			"%s is %s, so habeat will not run after the next reboot", habeatTimerUnit, timer.File).
			WithRemedy(checks.Fixf("Enable the timer so that it starts at boot.").Do(fix.EnableUnit{Unit: habeatTimerUnit}))
	}
	return habeatCheck.Pass(result.Proof().AcceptPartial(), habeatTimerUnit, "%s is active", habeatTimerUnit)
}

// startHabeatRemedy returns the remedy for a stopped timer. It has no command if habeat might promote the replicas as
// soon as it runs, because administrators stop the timer while they work on the watched mailstore.
func startHabeatRemedy(habeat habeatData) checks.Remedy {
	canPromote := habeat.Role == habeatPromotingRole && habeat.Side != "primary"
	answersPing := habeat.AnswersPing != nil && *habeat.AnswersPing
	isSeenAlive := answersPing && (habeat.Provider != habeatConsulProvider || habeat.Member.Alive)

	if canPromote && !isSeenAlive {
		return checks.Fixf("Start %s only when %s responds to ping and Consul shows it as alive. If you start it earlier, habeat "+
			"may promote all of that mailstore's accounts.", habeatTimerUnit, habeat.Watched)
	}
	return checks.Fixf("Start the timer, unless it was stopped for maintenance.").
		Do(fix.EnableUnit{Unit: habeatTimerUnit, Now: true})
}

// judgeLastHabeatRun returns a finding on how long ago habeat last finished a run. A long gap is only a warning while
// the watched mailstore is down, because habeat may be busy with a promotion, which has no time limit.
func judgeLastHabeatRun(result habeatResult, habeat habeatData) checks.Finding {
	if habeat.LastRun.IsZero() {
		return habeatCheck.Unknown(result, habeatLogPath, "could not check when habeat last ran because %s", errortext.Clause(habeat.LogError)).
			CausedBy(habeatCheck.Ref(habeatTimerUnit))
	}

	age := result.At.Sub(habeat.LastRun)
	if age <= maxHabeatRunInterval {
		return habeatCheck.Pass(result.Proof().AcceptPartial(), habeatLogPath,
			"habeat finished its last run %s ago", amount.Age(age))
	}

	if habeat.AnswersPing != nil && !*habeat.AnswersPing {
		return habeatCheck.Warn(result, habeatLogPath,
			"habeat has logged no finished run in %s for %s, and %s is not responding, so a promotion may be in progress",
			habeatLogPath, amount.Age(age), habeat.Watched)
	}
	return habeatCheck.Fail(result, habeatLogPath,
		"according to %s, habeat last finished a run %s ago, but it should run every 5 minutes", habeatLogPath, amount.Age(age)).
		Want("a run every 5 minutes").
		CausedBy(habeatCheck.Ref(habeatTimerUnit)).
		WithRemedy(checks.Fixf("Find out why habeat does not finish its runs.").InspectHere("journalctl -u habeat.service -n 50"))
}

// judgeHabeatLock returns a finding and true if a lock file is stale, or might be. The failover tool habeat removes its
// lock files as soon as the watched mailstore responds again. A stale lock file makes habeat mistake the next outage
// for a promotion in progress.
func judgeHabeatLock(result habeatResult, habeat habeatData, lock habeatLock) (checks.Finding, bool) {
	age := result.At.Sub(lock.Since)
	if habeat.AnswersPing == nil {
		return habeatCheck.Unknown(result, lock.Path,
			"habeat's lock file %s is %s old, but it is unknown whether %s is responding",
			lock.Path, amount.Age(age), habeat.Watched), true
	}
	if !*habeat.AnswersPing || age <= maxHabeatRunInterval {
		return checks.Finding{}, false
	}

	finding := habeatCheck.Fail(result, lock.Path,
		"the lock file %s is %s old, so habeat still treats %s as down even though that node is responding",
		lock.Path, amount.Age(age), habeat.Watched).
		CausedBy(habeatCheck.Ref(habeatTimerUnit), habeatCheck.Ref(habeatLogPath)).
		WithRemedy(checks.Fixf("Delete the lock file. This command deletes the file only if habeat has not updated it since this check.").
			RunHere("%s", lock.removalCommand()))
	return headline.Mark(finding, "mailbox failover has a stale lock file", "mailbox failover is ready again"), true
}

// removalCommand returns a command that deletes the lock file unless it has been written again since the probe.
// A newer file would belong to a promotion that has begun in the meantime.
func (l habeatLock) removalCommand() shell.Command {
	// Quoting does not keep find from reading a name as a pattern.
	if !shell.IsPlain(l.Path) {
		return shell.Refused
	}

	limit := l.Since.Add(time.Second).UTC().Format(time.RFC3339)
	return shell.Commandf("find %s/ -maxdepth 1 -type f -name %s ! -newermt %s -delete", path.Dir(l.Path), path.Base(l.Path), limit)
}

// judgeHabeatWatchedMailstore returns a finding on whether the failover tool habeat watches a real mailstore, and
// whether a single lost ping would make habeat promote the replicas of that mailstore's accounts.
func judgeHabeatWatchedMailstore(scope checks.Scope, result habeatResult, habeat habeatData) checks.Finding {
	configPath, watched := result.Target.Name, habeat.Watched

	switch {
	case !isFullMailstoreName(scope, watched):
		return judgeInvalidWatchedHostname(scope, result, watched)
	case habeat.Side == "primary":
		return habeatCheck.Pass(result, configPath,
			"habeat monitors %s from the primary side, so it does not promote replicas", watched)
	case habeat.Provider != habeatConsulProvider:
		return habeatCheck.Skip(result, configPath,
			"habeat uses the provider %s to confirm a failed ping, and carbonio-check does not support that provider", habeat.Provider)

	case habeat.Member.QueryError != "":
		return habeatCheck.Unknown(result, configPath,
			"could not check whether habeat can find %s, the mailstore named in %s, in Consul because %s",
			watched, configPath, errortext.Clause(habeat.Member.QueryError)).
			CausedBy(checks.MeshAgentRef(result.Vantage))
	case habeat.Member.Alive:
		return habeatCheck.Pass(result, configPath,
			"habeat sees %s as alive in Consul, so a single lost ping will not trigger a failover", watched)

	case habeat.AnswersPing == nil:
		return habeatCheck.Unknown(result, configPath,
			"habeat does not see %s, the mailstore named in %s, as alive in Consul, and its actual state could not be checked",
			watched, configPath)
	case !*habeat.AnswersPing:
		return habeatCheck.Skip(result, configPath, "%s is not responding, so habeat is expected to promote its accounts", watched)
	}
	return judgeMailstoreMissingInConsul(result, habeat)
}

// isFullMailstoreName reports whether name is fully qualified and, if all mailstores are known, one of them.
func isFullMailstoreName(scope checks.Scope, name string) bool {
	isListed := slices.ContainsFunc(scope.Topology.NodesWith(platform.ComponentMailstore),
		func(node platform.Node) bool {
			return strings.EqualFold(node.Name, name)
		})
	return platform.IsValidFQDN(name) && (isListed || !scope.Topology.KnowsAllNodesWith(platform.ComponentMailstore))
}

// judgeInvalidWatchedHostname returns the failure for a habeat configuration whose watched host is not a mailstore's
// full name. If the host is a mailstore's short name, the remedy replaces it with the full name.
func judgeInvalidWatchedHostname(scope checks.Scope, result habeatResult, watched string) checks.Finding {
	configPath := result.Target.Name
	finding := habeatCheck.Fail(result, configPath,
		"%s names %q, which is not the fully qualified name of a mailstore, so habeat cannot find it in Consul "+
			"or fail over its accounts",
		configPath, watched).
		Got("appserver_vmname: %s", watched)

	mailstores := scope.Topology.NodesWith(platform.ComponentMailstore)
	i := slices.IndexFunc(mailstores, func(node platform.Node) bool { return matchesNodeName(watched, node.Name) })
	if i < 0 {
		return finding
	}

	fullName := mailstores[i].Name
	setName := safecmd.Edit(configPath,
		`sed -E -i --follow-symlinks 's/(appserver_vmname: *"?)%s([" ]|$)/\1%s\2/' %s`, watched, fullName, configPath)
	edit := checks.Edit{Path: configPath, Old: "appserver_vmname: " + watched, New: "appserver_vmname: " + fullName}
	remedy := checks.Fixf("Set the fully qualified name of the mailstore in habeat's configuration.").
		Do(managed.Edit(fixtext.AsEdits(setName, edit), configPath))
	return finding.
		Want("appserver_vmname: %s", fullName).
		WithRemedy(remedy)
}

// judgeMailstoreMissingInConsul returns the failure for a running mailstore that Consul does not list as alive when the
// failover tool habeat asks. habeat asks Consul after a lost ping, so a single lost ping would make it promote the
// replicas of that mailstore's accounts.
func judgeMailstoreMissingInConsul(result habeatResult, habeat habeatData) checks.Finding {
	reply := checks.Textf("%s, not including %s", checks.CountOf(habeat.Member.Listed, "member"), habeat.Watched)
	if habeat.Member.Status != 0 {
		reply = checks.Textf("status %s", strconv.Itoa(habeat.Member.Status))
	}

	finding := habeatCheck.Fail(result, result.Target.Name,
		"habeat cannot find %s, the mailstore named in %s, in Consul, so a single lost ping would fail over "+
			"all of its accounts even if it is still running",
		habeat.Watched, result.Target.Name).
		Got("a request for /v1/agent/members without a token returned %s", reply).
		Want("%s to be listed as alive", habeat.Watched).
		WithRemedy(grantConsulNodeReadRemedy)
	return headline.Mark(finding, "mailboxes may fail over too soon", "mailbox failover is safe again")
}
