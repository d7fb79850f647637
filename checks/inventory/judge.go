package inventory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/groupnames"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// judge judges the inventory once for the whole platform, and the password files once for each node that ran the probe.
// It returns no findings unless at least one node has probe data.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	if scope.Topology.Inventory == nil {
		return xslices.Map(skipChecks(catalogue, checks.Unobserved(""), "", "no inventory was given (-i)"), pernode.NotApplicable), nil
	}

	results := slices.Collect(secretFilesProbe.Results(observations))
	withData := xslices.Filter(results, func(result secretFilesResult) bool {
		_, ok := result.Data()
		return ok
	})
	if len(withData) == 0 {
		return nil, nil
	}

	l := newLinter(scope, checks.Combine(withData...).PlatformWide())
	l.runRulesOrAddPass(l.judgeGroups, groupsCheck, "every group is declared with the correct name")
	if l.hasNoCarbonioGroup() {
		return append(l.findings,
			skipChecks(catalogue[1:], l, l.inventory.File, "the inventory has no Carbonio group")...), nil
	}

	l.judgeGroupSizes()
	l.judgeReplicationRoles()
	l.judgeBrokers()
	l.runRulesOrAddPass(l.judgeHosts, hostNamesCheck, "every hostname is fully qualified (%s)",
		formatHostCount(len(scope.Topology.Nodes)))
	l.runRulesOrAddPass(l.judgeVariableValues, variableValuesCheck,
		"every variable that Carbonio's installer reads has a valid value")
	l.runRulesOrAddPass(l.judgeGroupConflicts, groupConflictsCheck, "no host is in two incompatible groups")
	for _, result := range results {
		l.judgeSecrets(result)
	}
	l.judgeRedundancy()
	l.attributeToLocalhost()

	return l.findings, nil
}

func skipChecks(skipped []*checks.Check, basis checks.Basis, target, reason string) []checks.Finding {
	return xslices.Map(skipped, func(check *checks.Check) checks.Finding {
		return check.Skip(basis, target, "%s", reason)
	})
}

// A linter applies the rules to one inventory and collects their findings. Creating a finding requires a checks.Basis,
// which stands for the data that the finding is based on. The linter embeds one, so the rules pass the linter itself.
type linter struct {
	checks.Basis
	inventory *platform.Inventory
	scope     checks.Scope

	// isFreshInstall is set if no node has Carbonio installed yet.
	isFreshInstall bool
	// singleServerInstall is set if Carbonio is about to be installed on a single server, and the playbook of this
	// release has special rules for the inventory groups of a single server.
	singleServerInstall bool
	// missingGroups are the Carbonio groups that the inventory does not declare.
	missingGroups []string
	// redundancyReason explains why the inventory counts as redundant. It is empty for a standard installation.
	redundancyReason string
	// hasComponent records, by lower-case host name, whether a host is in any Carbonio group.
	hasComponent map[string]bool
	// templateValues caches the evaluated values of templates, by variable name and by the template's location.
	templateValues map[string]map[varLocation]string

	findings []checks.Finding
}

func newLinter(scope checks.Scope, basis checks.Basis) *linter {
	l := &linter{
		Basis:          basis,
		inventory:      scope.Topology.Inventory,
		scope:          scope,
		hasComponent:   map[string]bool{},
		templateValues: map[string]map[varLocation]string{},
	}

	for _, node := range scope.Topology.Nodes {
		l.hasComponent[strings.ToLower(node.Name)] = len(node.Components) > 0
	}
	l.missingGroups = groupnames.Missing(l.inventory)

	l.isFreshInstall = !slices.ContainsFunc(scope.Vantages, func(v checks.Vantage) bool {
		return v.Phase == checks.Health
	})
	l.singleServerInstall = l.isFreshInstall && len(scope.Topology.Nodes) == 1 &&
		scope.Release.Requires(platform.GateSingleServerGroups)

	switch {
	case len(l.hostsIn(platform.ComponentKafka)) > 0:
		l.redundancyReason = "[kafka] has hosts"
	case len(l.hostsIn(platform.ComponentDatabase)) > 1:
		l.redundancyReason = "[postgresServers] has several hosts"
	case len(l.hostsIn(platform.ComponentDirectory)) > 1:
		l.redundancyReason = "[masterDirectoryServers] has several hosts"
	}
	return l
}

// A verdictFunc is a method of a check that creates a finding, such as Warn or Fail.
type verdictFunc func(basis checks.Basis, target, format string, args ...any) checks.Finding

func (l *linter) addFinding(finding checks.Finding) { l.findings = append(l.findings, finding) }

// runRulesOrAddPass calls the function rules, which adds the findings of one check. If that function adds no finding,
// runRulesOrAddPass adds a passing finding with the given message.
func (l *linter) runRulesOrAddPass(rules func(), check *checks.Check, format string, args ...any) {
	before := len(l.findings)
	rules()
	if len(l.findings) == before {
		l.addFinding(check.Pass(l, l.inventory.File, format, args...))
	}
}

// isRedundant reports whether the inventory is meant for the redundancy playbooks.
func (l *linter) isRedundant() bool { return l.redundancyReason != "" }

// isStandardInstall reports whether the inventory is meant for a standard installation, without redundancy.
func (l *linter) isStandardInstall() bool { return !l.isRedundant() }

func (l *linter) hasNoCarbonioGroup() bool { return len(l.missingGroups) == len(platform.Components) }

// usesKRaft reports whether Kafka elects its own controller in this release, and so needs no ZooKeeper.
func (l *linter) usesKRaft() bool { return !l.scope.Release.Before(platform.Release25_9) }

// nextPlaybookRelease returns the release of the playbook that will read the inventory next.
func (l *linter) nextPlaybookRelease() platform.Release {
	return cmp.Or(l.scope.Upgrade, l.scope.Release)
}

// withRedundancyReason adds evidence to the finding that says why the inventory counts as redundant.
// For a standard installation, it returns the finding unchanged.
func (l *linter) withRedundancyReason(finding checks.Finding) checks.Finding {
	if l.isStandardInstall() {
		return finding
	}
	return finding.WithEvidence("form", "redundant, because %s", l.redundancyReason)
}

// hostsIn returns the names of the hosts in a component's group, in inventory order.
func (l *linter) hostsIn(group platform.Component) []string {
	return xslices.Map(l.inventory.Members(string(group)), func(host platform.InventoryHost) string { return host.Name })
}

// fileOrMainInventory returns the given file name, or the name of the main inventory file if it is empty.
func (l *linter) fileOrMainInventory(file string) string { return cmp.Or(file, l.inventory.File) }

// judgeDuplicateKeys reports the keys of the given kind that appear twice in the same YAML mapping.
func (l *linter) judgeDuplicateKeys(check *checks.Check, kind platform.KeyKind) {
	for _, duplicate := range l.inventory.Doubled {
		if duplicate.Kind != kind {
			continue
		}
		if kind == platform.KeyKindHostName {
			l.reportHostListedTwice(duplicate.Key, duplicate.Group, duplicate.First, duplicate.Line)
			continue
		}

		file := l.fileOrMainInventory(duplicate.File)
		target := fmt.Sprintf("%s:%d %s", file, duplicate.First, duplicate.Key)
		remedy := checks.Fixf("In %s, merge the entries at lines %d and %d.", file, duplicate.First, duplicate.Line)
		l.addFinding(check.Warn(l, target,
			"%s appears twice, so Ansible ignores the first entry", duplicate.Key).
			Got("lines %d and %d", duplicate.First, duplicate.Line).
			WithRemedy(remedy))
	}
}

// sectionHeader returns the group name in brackets, as in an INI inventory.
func sectionHeader[T ~string](group T) string { return "[" + string(group) + "]" }

const noHostsPhrase = "no hosts"

// formatHostCount returns "no hosts", "1 host", "2 hosts" and so on.
func formatHostCount(n int) string {
	if n == 0 {
		return noHostsPhrase
	}
	return english.Count(n, "host")
}
