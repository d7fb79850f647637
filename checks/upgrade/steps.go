package upgrade

import (
	"fmt"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/platform"
)

// judgeSteps judges what the releases between the oldest node's and the new one require.
func judgeSteps(scope checks.Scope, servers []serverSight) []checks.Finding {
	if len(servers) == 0 {
		return nil
	}
	basis := checks.Combine(servers...).PlatformWide()
	var out []checks.Finding
	var from platform.Release
	for _, s := range servers {
		if v := scope.Vantage(s.Vantage); v.HasKnownRelease() && (from.IsZero() || v.Release.Before(from)) {
			from = v.Release
		}
		out = append(out, judgeServer(scope, s)...)
	}
	if from.IsZero() {
		return append(out, steps.Unknown(basis, everyNode, "could not list the steps to %s: no node reports which release is installed", scope.Upgrade))
	}
	for _, c := range scope.Upgrade.ChangesSince(from) { // which rest on the releases, whatever else was seen
		for _, step := range c.Steps {
			if applies(step, scope, servers) {
				out = append(out, steps.Warn(checks.Inferred(""), step.Name, "%s: %s", c.Release, step.Says).WithRemedy(remedy(step, scope)).WithSources(step.Source))
			}
		}
	}
	if len(out) == 0 {
		return []checks.Finding{steps.Pass(basis, everyNode, "between %s and %s there is nothing to do by hand", from, scope.Upgrade)}
	}
	return out
}

// applies says whether the platform has what the step is about. Without a mailstore that
// looked, the edition is not known, and the step is named.
func applies(s platform.Step, scope checks.Scope, servers []serverSight) bool {
	community := cluster.Poll(servers, func(o serverSight) cluster.Tristate {
		seen, got := o.Data()
		if !got || !scope.Node(o.Vantage).Has(platform.Mailstore) {
			return cluster.Unknown
		}
		return cluster.FromBool(!seen.Advanced)
	})
	return (s.With == "" || len(scope.Topology.With(s.With)) > 0) && !(s.Commercial && len(community.Yes) > 0 && len(community.No) == 0)
}

func remedy(s platform.Step, scope checks.Scope) checks.Remedy {
	if s.Run == "" {
		return checks.Advise(s.Advice)
	}
	var out checks.Remedy
	for _, n := range scope.Topology.With(s.With) {
		out = out.Then(checks.RunOn(n.Name, s.Run))
	}
	return out
}

// judgeServer judges what must be replaced on a node before the upgrade, or with it.
func judgeServer(scope checks.Scope, s serverSight) []checks.Finding {
	seen, got := s.Data()
	if !got {
		return []checks.Finding{steps.UnknownFromProbe(s, s.Vantage)}
	}
	out := judgeIssues(scope, s, seen)
	const major = 16
	if len(seen.Postgres) > 0 && slices.Max(seen.Postgres) < major {
		runs, needs := strconv.Itoa(slices.Max(seen.Postgres)), strconv.Itoa(major)
		out = append(out, steps.Fail(s, "PostgreSQL", "%s runs PostgreSQL %s, and Carbonio needs %s before it is upgraded", s.Vantage, runs, needs).
			Got("PostgreSQL %s", runs).Want("PostgreSQL %s", needs).
			WithRemedy(checks.RunHere(upgradePostgres(scope.Vantage(s.Vantage).OS, runs, needs))).WithSources(platform.Changelog.On("25.3: PostgreSQL 12 is no longer supported")))
	}
	if seen.ZooKeeper && !scope.Upgrade.Before(platform.R25_9) {
		out = append(out, steps.Warn(s, "Kafka", "25.9: Kafka keeps its metadata in ZooKeeper, which KRaft replaced: the playbook does not migrate it").
			WithRemedy(checks.Advise("before the upgrade, agree with Zextras on how to migrate Kafka: the playbook that installs it formats its storage")).
			WithSources(platform.Cluster.On("25.9.0 replaces ZooKeeper by KRaft")))
	}
	return out
}

// upgradePostgres moves the databases to the new major version.
func upgradePostgres(os checks.OS, from, to string) string {
	if os.Family() == "ubuntu" {
		return fmt.Sprintf("apt-get install postgresql-%s\npg_lsclusters     # only if the package made an empty %s main: pg_dropcluster --stop %s main\npg_upgradecluster %s main", to, to, to, from)
	}
	return fmt.Sprintf("dnf install postgresql%s-server     # then pg_upgrade, as the manual says", to)
}
