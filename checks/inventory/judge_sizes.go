package inventory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// A groupSizeRule states how many hosts a group must have.
type groupSizeRule struct {
	group   platform.Component
	applies func(*linter) bool
	// allowed lists the valid numbers of hosts. If it is nil, any number above zero is valid.
	allowed []int
	reason  string
	sources []platform.Source
}

func (r groupSizeRule) allows(hosts int) bool {
	return slices.Contains(r.allowed, hosts) || r.allowed == nil && hosts > 0
}

// describeAllowed returns the valid sizes as a phrase, such as "1 host or 3 hosts".
func (r groupSizeRule) describeAllowed() string {
	if r.allowed == nil {
		return "1 or more"
	}
	return strings.Join(xslices.Map(r.allowed, formatHostCount), " or ")
}

func appliesAlways(*linter) bool { return true }

func (l *linter) isSingleServerInstall() bool { return l.singleServerInstall }

// videoNeedsChats reports whether the inventory has video servers and the playbook that will run next requires the
// Chats component for them.
func (l *linter) videoNeedsChats() bool {
	return len(l.hostsIn(platform.ComponentVideo)) > 0 && l.nextPlaybookRelease().Requires(platform.GateChatsGroup)
}

// installerSources returns a source list that cites one role or file of the Carbonio installer collection.
func installerSources(part string) []platform.Source {
	return []platform.Source{platform.SourceInstallPlaybook.WithDetail(part)}
}

// groupSizeFinding returns the finding for a group that has the wrong number of hosts.
func (l *linter) groupSizeFinding(verdict verdictFunc, group platform.Component, reason, want string) checks.Finding {
	target := sectionHeader(group)
	size := formatHostCount(len(l.hostsIn(group)))
	return l.withRedundancyReason(
		verdict(l, target, "%s has %s: %s", target, size, reason).Got("%s", size).Want("%s", want),
	)
}

// judgeGroupSizes judges the number of hosts in each group, and the placement of the database connectors.
func (l *linter) judgeGroupSizes() {
	before := len(l.findings)

	for _, rule := range groupSizeRules {
		if rule.applies(l) && !rule.allows(len(l.hostsIn(rule.group))) {
			l.addFinding(l.groupSizeFinding(groupSizesCheck.Fail, rule.group, rule.reason, rule.describeAllowed()).
				WithSources(rule.sources...))
		}
	}
	l.judgeDBConnectorPlacement()
	if len(l.hostsIn(platform.ComponentSyslog)) > 1 && !l.singleServerInstall {
		l.addFinding(l.groupSizeFinding(groupSizesCheck.Warn, platform.ComponentSyslog,
			"the platform logs only to the first",
			formatHostCount(1)).
			WithSources(installerSources("execute-master-directory-bootstrap")...))
	}
	if len(l.findings) > before {
		return
	}

	finding := l.withRedundancyReason(groupSizesCheck.Pass(l, l.inventory.File,
		"every group has as many hosts as the playbooks expect"))
	if l.isRedundant() && l.isFreshInstall {
		finding = finding.WithEvidence("note",
			"the standard playbook runs first and stops on a redundant inventory: it expects one database, one directory server, and no hosts in [dbsConnectorServers]")
	}
	l.addFinding(finding)
}

// judgeDBConnectorPlacement reports misplaced database connectors.
// A standard installation must have none, and a redundant platform must have them on the mailstores.
func (l *linter) judgeDBConnectorPlacement() {
	connectors := l.hostsIn(platform.ComponentDBConnector)
	if len(connectors) == 0 {
		return
	}
	mailstores := l.hostsIn(platform.ComponentMailstore)
	target := sectionHeader(platform.ComponentDBConnector)

	// Before Carbonio 24.12 the database connectors were a separate role, and the example inventory for a single server
	// listed a host in their group.
	isOldSingleServer := l.scope.Release.Before(platform.Release24_12) && len(l.scope.Topology.Nodes) == 1
	onMailstores := slices.Equal(slices.Sorted(slices.Values(connectors)), slices.Sorted(slices.Values(mailstores)))

	switch {
	case l.isStandardInstall() && l.isFreshInstall && !isOldSingleServer:
		l.addFinding(l.groupSizeFinding(groupSizesCheck.Fail, platform.ComponentDBConnector,
			"the standard playbook stops unless it is empty", noHostsPhrase).
			WithSources(installerSources("dbconnectors_checks")...).
			WithRemedy(checks.Fixf("Empty %s for the standard installation, and fill it again for the redundancy playbooks.",
				target)))
	case l.isRedundant() && !onMailstores:
		finding := groupSizesCheck.Warn(l, target,
			"%s differs from [applicationServers]: the manual puts the connectors on the mailstores", target).
			Got("%s", strings.Join(connectors, ", ")).
			Want("%s", strings.Join(mailstores, ", ")).
			WithSources(dbConnectorPlacementSources...)
		l.addFinding(l.withRedundancyReason(finding))
	}
}

// groupSizeRules lists the required group sizes. With any other size, the playbooks stop or leave hosts out.
var groupSizeRules = []groupSizeRule{
	{
		group:   platform.ComponentMTA,
		applies: appliesAlways,
		reason:  "without one there is no mail",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentProxy,
		applies: appliesAlways,
		reason:  "without one there is no webmail",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentMailstore,
		applies: appliesAlways,
		reason:  "without one there is no mailbox",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentDatabase,
		applies: (*linter).isStandardInstall,
		allowed: []int{1},
		reason:  "the standard playbook expects one; the redundancy playbooks add the others",
		sources: installerSources("postgres_checks"),
	},
	{
		group:   platform.ComponentDatabase,
		applies: (*linter).isRedundant,
		allowed: []int{2},
		reason:  "HAProxy is configured for the first two",
		sources: haproxySources,
	},
	{
		group:   platform.ComponentDirectory,
		applies: (*linter).isStandardInstall,
		allowed: []int{1},
		reason:  "the standard playbook expects one; the redundancy playbooks add the others",
		sources: installerSources("directory_server_checks"),
	},
	{
		group:   platform.ComponentDirectory,
		applies: (*linter).isRedundant,
		allowed: []int{2},
		reason:  "HAProxy is configured for the first two",
		sources: haproxySources,
	},
	{
		group:   platform.ComponentMesh,
		applies: (*linter).isStandardInstall,
		allowed: []int{1, 3},
		reason:  "the mesh elects its leader among 1 or 3 servers",
		sources: installerSources("consul_checks"),
	},
	{
		group:   platform.ComponentMesh,
		applies: (*linter).isRedundant,
		allowed: []int{3},
		reason:  "Patroni needs a mesh of three to elect its leader",
		sources: append(installerSources("consul_checks"), platform.SourceManualScenarioHA),
	},
	{
		group:   platform.ComponentDBConnector,
		applies: (*linter).isRedundant,
		reason:  "the redundancy playbooks move the database connectors there",
		sources: dbConnectorPlacementSources,
	},
	{
		group:   platform.ComponentChats,
		applies: (*linter).videoNeedsChats,
		reason:  "[videoServers] needs Chats, and the playbooks stop without it",
		sources: installerSources("workstreamservers_check"),
	},
	{
		group:   platform.ComponentSyslog,
		applies: (*linter).isSingleServerInstall,
		allowed: []int{0},
		reason:  "on a single server the playbook stops unless it is empty",
		sources: singleServerSources,
	},
	{
		group:   platform.ComponentDirectoryReplica,
		applies: (*linter).isSingleServerInstall,
		allowed: []int{0},
		reason:  "on a single server the playbook stops unless it is empty",
		sources: singleServerSources,
	},
}
