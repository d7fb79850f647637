package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

type (
	watcherSight = checks.ProbeResult[checks.NoParams, watcher]
	scriptSight  = checks.ProbeResult[checks.NoParams, script]
)

// missedRuns is when habeat, which runs every five minutes, has missed a few (habeat.timer).
const missedRuns = 20 * time.Minute

func judgeWatcher(scope checks.Scope, s watcherSight) []checks.Finding {
	in, got := s.Data()
	if !got {
		return []checks.Finding{habeat.UnknownFromProbe(s, s.Target.Name)}
	}
	out := []checks.Finding{judgeTimer(s, in), judgeLastRun(s, in)}
	if in.Role != promoter {
		return append(out, habeat.Pass(s, s.Target.Name, "habeat watches as %s, and promotes nothing", in.Role))
	}
	for _, l := range in.Locks {
		if f, bad := judgeLock(s, in, l); bad {
			out = append(out, f)
		}
	}
	return append(out, judgeWatched(scope, s, in))
}

func judgeTimer(s watcherSight, in watcher) checks.Finding {
	fix := checks.RunHere("systemctl enable --now " + watcherTimer)
	switch {
	case in.Timer.Active == "":
		return habeat.UnknownFromProbe(s, watcherTimer)
	case in.Timer.Active != "active":
		return habeat.Fail(s, watcherTimer, "%s is %s: habeat does not run, and promotes nothing", watcherTimer, in.Timer.Active).WithRemedy(fix)
	case in.Timer.File != "enabled":
		return habeat.Warn(s, watcherTimer, "%s is %s: habeat will not run after the next boot", watcherTimer, in.Timer.File).WithRemedy(fix)
	}
	return habeat.Pass(s.Proof().AcceptPartial(), watcherTimer, "%s is active", watcherTimer)
}

// judgeLastRun judges when habeat last came to its end. While its mailstore is down, it may
// be promoting, which takes as long as it takes.
func judgeLastRun(s watcherSight, in watcher) checks.Finding {
	age := s.At.Sub(in.Ran)
	switch {
	case in.Ran.IsZero():
		return habeat.Unknown(s, watcherLog, "could not check when habeat last ran: %s", in.Log).CausedBy(habeat.Ref(watcherTimer))
	case age > missedRuns && in.Alive != nil && !*in.Alive:
		return habeat.Warn(s, watcherLog, "habeat has not finished a run for %s, and %s does not respond: a promotion may be under way", long(age), in.Watched)
	case age > missedRuns:
		return habeat.Fail(s, watcherLog, "habeat last finished a run %s ago", long(age)).Want("a run every 5 minutes").CausedBy(habeat.Ref(watcherTimer)).
			WithRemedy(checks.RunHere("journalctl -u habeat.service -n 50     # how its runs end").Repeatable())
	}
	return habeat.Pass(s.Proof().AcceptPartial(), watcherLog, "habeat finished its last run %s ago", long(age))
}

// long is an age as a person says it.
func long(age time.Duration) checks.Amount {
	switch hours := int(age.Hours()); {
	case hours >= 48:
		return checks.Amount(fmt.Sprintf("%d days", hours/24))
	case hours >= 2:
		return checks.Amount(fmt.Sprintf("%d hours", hours))
	}
	return checks.Amount(fmt.Sprintf("%d minutes", int(age.Minutes())))
}

// judgeLock judges a lock file. habeat removes it in the first run in which its mailstore
// responds; one that stays makes it take the next loss for a promotion under way.
func judgeLock(s watcherSight, in watcher, l lock) (checks.Finding, bool) {
	age := s.At.Sub(l.Since)
	switch {
	case in.Alive == nil:
		return habeat.Unknown(s, l.Path, "habeat created a lock file %s ago; could not check whether %s responds", long(age), in.Watched), true
	case !*in.Alive, age <= missedRuns:
		return checks.Finding{}, false
	}
	return habeat.Fail(s, l.Path, "a lock file of habeat is %s old, though %s responds: habeat still treats it as down", long(age), in.Watched).
		CausedBy(habeat.Ref(watcherTimer), habeat.Ref(watcherLog)).WithRemedy(checks.RunHere(l.removal()), l.Path), true
}

// removal deletes the file, but not a newer one: that belongs to a promotion that has begun since.
func (l lock) removal() string {
	return fmt.Sprintf("[ ! -e %s ] || find %[1]s ! -newermt @%d -delete", l.Path, l.Since.Unix()+1)
}

// judgeWatched judges what a single lost ping would do.
func judgeWatched(scope checks.Scope, s watcherSight, in watcher) checks.Finding {
	at := s.Target.Name
	nodes := scope.Topology.With(platform.Mailstore)
	known := func(n platform.Node) bool { return strings.EqualFold(n.Name, in.Watched) }
	switch {
	case scope.Topology.Inventory != nil && !slices.ContainsFunc(nodes, known), !platform.ValidFQDN(in.Watched):
		f := habeat.Fail(s, at, "habeat watches %q, which is not the full name of a mailstore: it finds neither the node in the mesh nor accounts to promote", in.Watched).
			Got("appserver_vmname: %s", in.Watched)
		if i := slices.IndexFunc(nodes, func(n platform.Node) bool { return same(in.Watched, n.Name) }); i >= 0 {
			f = f.Want("appserver_vmname: %s", nodes[i].Name).
				WithRemedy(checks.RunHere(fmt.Sprintf(`sed -i 's/\(appserver_vmname: *"*\)%s\([" ]\|$\)/\1%s\2/' %s`, in.Watched, nodes[i].Name, at)), in.Watched, nodes[i].Name, at)
		}
		return f
	case in.Self == "primary":
		return habeat.Pass(s, at, "habeat watches %s from the primary side, and promotes nothing", in.Watched)
	case in.Witness != theMesh:
		return habeat.Skip(s, at, "after a lost ping habeat asks %s, which is not checked", in.Witness)
	case in.Member.Unseen != "":
		return habeat.Unknown(s, at, "could not check what the mesh tells habeat about %s: %s", in.Watched, in.Member.Unseen).CausedBy(checks.MeshAgentRef(s.Vantage))
	case in.Member.Alive:
		return habeat.Pass(s, at, "a lost ping alone promotes nothing: the mesh shows habeat that %s is alive", in.Watched)
	case in.Alive == nil:
		return habeat.Unknown(s, at, "the mesh does not show habeat that %s is alive; could not check whether it is", in.Watched)
	case !*in.Alive:
		return habeat.Skip(s, at, "%s does not respond: habeat promotes its accounts", in.Watched)
	}
	return lostPing(s, in)
}

// lostPing is the finding that nothing stands between a lost ping and a promotion.
func lostPing(s watcherSight, in watcher) checks.Finding {
	shows := checks.Textf("%d members without %s", in.Member.Listed, in.Watched)
	if in.Member.Status != 0 {
		shows = checks.Textf("status %s", strconv.Itoa(in.Member.Status))
	}
	f := habeat.Fail(s, s.Target.Name, "one lost ping would promote all accounts of %s while it is alive: the mesh does not show it to habeat", in.Watched).
		Got("/v1/agent/members without a token: %s", shows).Want("%s is listed as alive", in.Watched).
		WithRemedy(checks.RunHere(`consul acl policy create -name habeat -rules 'node_prefix "" { policy = "read" }'     # with CONSUL_HTTP_TOKEN set
token=$(env -u CONSUL_HTTP_TOKEN consul acl token read -self 2>/dev/null | awk '/AccessorID/ {print $2}')     # the agent's own, which habeat gets
token=${token:-00000000-0000-0000-0000-000000000002}     # or the anonymous one
consul acl token update -append-policy-name habeat -accessor-id $token 2>/dev/null ||
  consul acl token update -merge-policies -policy-name habeat -id $token     # with an older Consul`))
	if in.Sample {
		f = f.WithEvidence("token", "the one that habeat is shipped with")
	}
	return f
}

func judgeScript(scope checks.Scope, s scriptSight) []checks.Finding {
	in, got := s.Data()
	if !got || !s.Proof().IsComplete() {
		return []checks.Finding{activate.UnknownFromProbe(s, s.Target.Name)}
	}
	f := activate.Pass(s, s.Target.Name, "activateReplica is scheduled")
	if !in.Scheduled {
		f = activate.Warn(s, s.Target.Name, "activateReplica is installed, and nothing runs it: new accounts get no replica")
	}
	out := []checks.Finding{f}
	for _, p := range in.Files {
		out = append(out, judgePlan(scope, s, p))
	}
	return out
}

func judgePlan(scope checks.Scope, s scriptSight, p plan) checks.Finding {
	known := func(n platform.Node) bool { return strings.EqualFold(n.Name, p.Destination) }
	switch {
	case p.Denied:
		return activate.CouldNotCheck(s, p.Path, "%s", p.Unread)
	case p.Unread != "":
		return activate.Fail(s, p.Path, "activateReplica cannot read its file %s: %s", p.Path, p.Unread).
			WithRemedy(checks.Advise("restore the file, or correct its name in the job that runs activateReplica"))
	case p.Sample:
		return activate.Fail(s, p.Path, "the password in %s is still the sample password: activateReplica cannot read which accounts have a replica", p.Path).
			WithRemedy(checks.RunHere("consul kv get -recurse -token-file=/etc/carbonio/advanced/service-discover/token carbonio-ha").
				Then(checks.Advise("in "+p.Path+", set pg_user and pg_password to what this prints")), p.Path)
	case scope.Topology.Inventory != nil && !slices.ContainsFunc(scope.Topology.With(platform.Mailstore), known), !platform.ValidFQDN(p.Destination):
		return activate.Fail(s, p.Path, "%s names the destination %q, which is not the full name of a mailstore", p.Path, p.Destination).
			Got("dst_hostname: %s", p.Destination).WithRemedy(checks.Advise("in "+p.Path+", set dst_hostname to a name that carbonio prov gas prints"), p.Path)
	case p.Public:
		return activate.Warn(s, p.Path, "every user can read the passwords in %s", p.Path).WithRemedy(checks.RunHere("chmod 600 "+p.Path), p.Path)
	}
	return activate.Pass(s, p.Path, "new accounts get a replica on %s", p.Destination)
}
