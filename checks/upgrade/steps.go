package upgrade

import (
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

// judgeManualSteps returns a finding for each manual step of the upgrade, or one pass if there is none.
// It considers every release from the oldest installed one to the new one, and does not pass if one of them is unknown.
func judgeManualSteps(scope checks.Scope, results []softwareResult) []checks.Finding {
	if len(results) == 0 {
		return nil
	}
	basis := checks.Combine(results...).PlatformWide()

	var findings []checks.Finding
	for _, result := range results {
		findings = append(findings, judgeObsoleteSoftware(scope, result)...)
	}

	oldest := oldestInstalledRelease(scope, results)
	if oldest.IsZero() {
		return append(findings, manualStepsCheck.Unknown(basis, allNodesTargetName,
			"the manual steps for %s are unknown because no node reports its installed release", scope.Upgrade))
	}

	// The manual upgrade steps follow from the release numbers alone, so they are reported even if a probe was
	// incomplete.
	for _, change := range scope.Upgrade.ChangesSince(oldest) {
		for _, step := range change.Steps {
			if manualStepApplies(step, scope, results) {
				warning := manualStepsCheck.Warn(checks.Inferred(""), step.Name, "in Carbonio %s, %s", change.Release, step.Says).
					WithRemedy(manualStepRemedy(step, scope)).
					WithSources(step.Source)
				warning.Checklist = step.Checklist
				warning.Checklist.Position = len(findings)
				findings = append(findings, warning)
			}
		}
	}

	if support.IsBeyondKnown(scope.Upgrade) || support.IsBeyondKnown(oldest) {
		return append(findings, manualStepsCheck.Skip(basis, allNodesTargetName,
			"the manual steps of releases after %s are not known, so read their release notes", platform.Newest))
	}
	if len(findings) == 0 {
		return []checks.Finding{
			manualStepsCheck.Pass(basis, allNodesTargetName,
				"the upgrade from %s to %s needs no manual steps", oldest, scope.Upgrade),
		}
	}
	return findings
}

// oldestInstalledRelease returns the oldest release on the nodes that ran the probe, or zero if none is known.
func oldestInstalledRelease(scope checks.Scope, results []softwareResult) platform.Release {
	var oldest platform.Release
	for _, result := range results {
		if node := scope.Vantage(result.Vantage); node.HasKnownRelease() &&
			(oldest.IsZero() || node.Release.Before(oldest)) {
			oldest = node.Release
		}
	}
	return oldest
}

// manualStepApplies reports whether an upgrade step that must be done by hand is needed on this platform. A step may be
// limited to platforms with a certain component, or to the commercial edition. If no mailstore was observed, the
// edition is unknown and is assumed to be commercial.
func manualStepApplies(step platform.UpgradeStep, scope checks.Scope, results []softwareResult) bool {
	lacksAdvanced := cluster.Poll(results, func(result softwareResult) cluster.Tristate {
		data, hasData := result.Data()
		if !hasData || !scope.Node(result.Vantage).Has(platform.ComponentMailstore) {
			return cluster.Unknown
		}
		return cluster.FromBool(!data.HasAdvanced)
	})

	isCommunityEdition := len(lacksAdvanced.Yes) > 0 && len(lacksAdvanced.No) == 0
	if step.Commercial && isCommunityEdition {
		return false
	}
	return step.With == "" || len(scope.Topology.NodesWith(step.With)) > 0
}

// manualStepCommands has the remedy for each step with a command, by the step's name. Package platform states the
// command as plain text, which no remedy accepts. A test keeps the two alike.
var manualStepCommands = map[string]checks.Remedy{
	"memcached": checks.Fixf("After the upgrade and before the reboot, remove the memcached bind address.").
		Run("%s", fix.AsZextras(`carbonio prov -l ms $(zmhostname) zimbraMemcachedBindAddress ""`)),
}

// manualStepRemedy returns the step's command for each node that it concerns, or its advice if it has no command.
func manualStepRemedy(step platform.UpgradeStep, scope checks.Scope) checks.Remedy {
	if step.Run == "" {
		return checks.Fixf("%s", step.Advice)
	}

	var remedy checks.Remedy
	for _, node := range scope.Topology.NodesWith(step.With) {
		remedy = remedy.Then(manualStepCommands[step.Name].OnNode(node.Name))
	}
	return remedy
}

// judgeObsoleteSoftware returns a finding for each thing on a node that must be replaced before or during the upgrade.
func judgeObsoleteSoftware(scope checks.Scope, result softwareResult) []checks.Finding {
	data, hasData := result.Data()
	if !hasData {
		return []checks.Finding{manualStepsCheck.UnknownFromProbe(result, result.Vantage)}
	}
	findings := judgeKnownIssues(scope, result, data)

	if len(data.PostgresVersions) > 0 && slices.Max(data.PostgresVersions) < support.PostgresVersion {
		running, needed := strconv.Itoa(slices.Max(data.PostgresVersions)), strconv.Itoa(support.PostgresVersion)
		finding := manualStepsCheck.Fail(result, "PostgreSQL",
			"%s runs PostgreSQL %s, but the Carbonio upgrade needs PostgreSQL %s", result.Vantage, running, needed).
			Got("PostgreSQL %s", running).
			Want("PostgreSQL %s", needed).
			WithRemedy(upgradePostgresRemedy(scope.Vantage(result.Vantage).OS, running, needed)).
			WithSources(platform.SourceReleaseNotes.WithDetail("25.3: PostgreSQL 12 is no longer supported"))
		findings = append(findings, headline.Mark(finding, "PostgreSQL must be upgraded first", "PostgreSQL has the needed version"))
	}

	if data.UsesZooKeeper && !scope.Upgrade.Before(platform.Release25_9) {
		// Zextras describes no migration, so it is not known whether the upgrade leaves Kafka working.
		finding := manualStepsCheck.Unknown(result, "Kafka",
			"Kafka still keeps its metadata in ZooKeeper, but Carbonio 25.9 uses KRaft and the upgrade playbook "+
				"does not migrate it").
			WithRemedy(checks.Fixf(
				"Before the upgrade, ask Zextras how to migrate Kafka. Do not rerun the Kafka installation " +
					"playbook, because it formats Kafka's storage.")).
			WithSources(platform.SourceHAPlaybook.WithDetail("25.9.0 replaces ZooKeeper by KRaft"))
		findings = append(findings, headline.Mark(finding, "Kafka still uses ZooKeeper", "Kafka no longer uses ZooKeeper"))
	}
	return findings
}

// upgradePostgresRemedy returns the steps that move the databases from one major version to another.
// Those that stop or delete a cluster are advice, because they need a backup and a maintenance window.
func upgradePostgresRemedy(os checks.OS, from, to string) checks.Remedy {
	install := checks.Fixf("Install PostgreSQL %s alongside the old version.", to)

	if os.Family() == "ubuntu" {
		return install.RunHere("apt-get install postgresql-%s\npg_lsclusters", to).Then(
			checks.Fixf("If the installation has just created an empty cluster named \"%s main\", remove it with "+
				"pg_dropcluster. This deletes the cluster's data.", to),
			checks.Fixf("Then make a backup, and upgrade the cluster \"%s main\" with pg_upgradecluster. The "+
				"databases are unavailable during this step.", from))
	}
	return install.RunHere("dnf install postgresql%s-server", to).
		Then(checks.Fixf("Then make a backup, and run pg_upgrade as described in Carbonio's documentation. The " +
			"databases are unavailable while it runs."))
}
