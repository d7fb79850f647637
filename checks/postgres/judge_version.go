package postgres

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/model/support"
	"carbonio-check/platform"
)

// majorVersion returns the major part of a PostgreSQL version number: 16 for 160004.
func majorVersion(version int) int { return version / 10000 }

// formatVersion returns a PostgreSQL version number in its usual form: "16.4" for 160004.
func formatVersion(version int) string {
	return fmt.Sprintf("%d.%d", majorVersion(version), version%10000)
}

// isTooOldForRelease reports whether the Carbonio release needs a newer major version of PostgreSQL.
func isTooOldForRelease(version int, release platform.Release) bool {
	return majorVersion(version) < support.PostgresVersion && !release.Before(platform.Release25_6)
}

// newerVersion returns the newer of two dotted versions, such as "4.0.5". It compares each part as a number.
func newerVersion(a, b string) string {
	partsA, partsB := strings.Split(a, "."), strings.Split(b, ".")
	for i := range min(len(partsA), len(partsB)) {
		// Of two numbers without leading zeros, the longer one is the larger.
		order := cmp.Or(cmp.Compare(len(partsA[i]), len(partsB[i])), cmp.Compare(partsA[i], partsB[i]))
		if order > 0 {
			return a
		}
		if order < 0 {
			return b
		}
	}
	return max(a, b)
}

// judgeMemberVersions compares a member's versions of PostgreSQL and Patroni with those of the other members.
func (c clusterState) judgeMemberVersions(member clusterMember) checks.Finding {
	node := member.Node()
	version, provenance := member.postgresVersion()
	if version <= 0 {
		if c.isReplicaStarting(node) {
			return versionCheck.Skip(member, node, "PostgreSQL on %s is not running yet", node)
		}
		return versionCheck.Unknown(member, node, "%s did not report its PostgreSQL version", node).
			CausedBy(memberListAgreementCheck.Ref(node), replicasCheck.Ref(node), leaderCheck.Ref(clusterTarget))
	}

	newestOfSameMajor := 0
	for _, other := range c.Members {
		if otherVersion, _ := other.postgresVersion(); majorVersion(otherVersion) == majorVersion(version) {
			newestOfSameMajor = max(newestOfSameMajor, otherVersion)
		}
	}
	finding := judgePostgresVersion(c.scope, provenance, node, version)
	if finding.Status == checks.Fail {
		return finding
	}
	if finding.Status == checks.Pass && version < newestOfSameMajor {
		finding = versionCheck.Warn(provenance, node,
			"%s runs PostgreSQL %s, but another node runs %s", node, formatVersion(version), formatVersion(newestOfSameMajor)).
			Got("%s", formatVersion(version)).
			Want("%s", formatVersion(newestOfSameMajor)).
			WithRemedy(upgradePostgresRemedy(member))
	}

	// Compare this member's PostgreSQL version with the leader's. Without a leader, use the version that most members
	// run. If the version used for comparison is too old for Carbonio, a difference is not this member's fault: the
	// check fails for the members with the old version instead.
	reference := c.leaderOrMajorityStatus().ServerVersion
	majorDiffers := reference > 0 && majorVersion(reference) != majorVersion(version)
	if majorDiffers && (remote.IgnoresRelease(c.scope) || !isTooOldForRelease(reference, c.scope.Vantage(node).Release)) {
		remedy := checks.Fixf("Install the same major version of PostgreSQL on the replicas as on the leader. This command shows which directories Patroni uses.").
			InspectOn(node, "grep -E 'bin_dir|data_dir' %s", patroniConfigPath)
		return versionCheck.Fail(provenance, node,
			"%s runs PostgreSQL %s and another node runs %s, but replication needs the same major version",
			node, formatVersion(version), formatVersion(reference)).
			Got("%s", formatVersion(version)).
			Want("the same major version on every node").
			WithRemedy(remedy)
	}

	if warning, isOutdated := c.warnOfOlderPatroni(member); isOutdated && finding.Status == checks.Pass {
		return warning
	}
	return finding
}

// warnOfOlderPatroni returns a warning and true if another member runs a newer version of Patroni.
func (c clusterState) warnOfOlderPatroni(member clusterMember) (checks.Finding, bool) {
	newest := ""
	for _, other := range c.Members {
		newest = newerVersion(newest, other.latestStatus().Patroni.Version)
	}
	status := member.latestStatus()
	if status.Patroni.Version == "" || status.Patroni.Version == newest {
		return checks.Finding{}, false
	}

	node := member.Node()
	got, want := checks.TruncateErrorDetail(status.Patroni.Version), checks.TruncateErrorDetail(newest)
	warning := versionCheck.Warn(member, node, "%s runs Patroni %s, but another node runs %s", node, got, want).
		Got("%s", got).
		Want("%s", want).
		WithRemedy(upgradePatroniRemedy(member))
	warning = headline.Mark(warning, "Patroni versions differ", "Patroni versions match again")
	return warning, true
}

// judgeVersionFromLogin checks the version of a server without Patroni, which only a login reveals.
func (c clusterState) judgeVersionFromLogin(result loginResult) checks.Finding {
	data, _ := result.Data()
	if data.Version <= 0 {
		return findingAfterFailedLogin(versionCheck, result, c.judgeFailedLogin(result, data))
	}
	return judgePostgresVersion(c.scope, result, result.Target.Node, data.Version)
}

// judgePostgresVersion checks that a node runs the supported major version of PostgreSQL.
func judgePostgresVersion(scope checks.Scope, basis checks.Basis, node string, version int) checks.Finding {
	release := support.ReleaseOn(scope, node)
	got, supported := formatVersion(version), strconv.Itoa(support.PostgresVersion)

	switch {
	case remote.IgnoresRelease(scope), support.MayUsePostgres(release, majorVersion(version)):
	case isTooOldForRelease(version, release):
		tool := shell.PerOS(shell.Commandf("pg_upgradecluster"), shell.Commandf("pg_upgrade"))
		finding := versionCheck.Fail(basis, node,
			"%s runs PostgreSQL %s, but Carbonio %s needs version %s", node, got, support.RulesOf(release), supported).
			Got("%s", got).
			Want("%s", supported).
			WithRemedy(checks.Fixf("Back up the databases, and upgrade them to PostgreSQL %s with %s, as the release notes describe.",
				supported, tool))
		return headline.Mark(finding, "PostgreSQL's version is unsupported", "PostgreSQL's version is supported now")

	case majorVersion(version) > support.PostgresVersion:
		finding := versionCheck.Warn(basis, node, "%s runs PostgreSQL %s, which is newer than Carbonio supports", node, got).
			Got("%s", got).
			Want("%s", supported).
			WithRemedy(checks.Fixf("Ask Zextras whether you can keep this version. A downgrade to PostgreSQL %s requires a dump and restore, because "+
				"an older version cannot read the data files of a newer one.", supported))
		return headline.Mark(finding, "PostgreSQL's version is unsupported", "PostgreSQL's version is supported now")
	}
	return versionCheck.Pass(basis, node, "%s runs PostgreSQL %s", node, got)
}
