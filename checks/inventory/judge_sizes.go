package inventory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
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
		verdict(l, target, "%s has %s, but %s", target, size, reason).Got("%s", size).Want("%s", want),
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
			"only the first one receives logs",
			formatHostCount(1)).
			WithSources(installerSources("execute-master-directory-bootstrap")...))
	}
	if len(l.findings) > before {
		return
	}

	finding := l.withRedundancyReason(groupSizesCheck.Pass(l, l.inventory.File,
		"every group has the number of hosts that Carbonio's installer expects"))
	if l.isRedundant() && l.isFreshInstall {
		finding = finding.WithEvidence("note",
			"Carbonio's standard installer runs first and needs an inventory with one PostgreSQL server, one LDAP server, and no hosts in [dbsConnectorServers]")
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
			"it must be empty for a standard installation", noHostsPhrase).
			WithSources(installerSources("dbconnectors_checks")...).
			WithRemedy(checks.Fixf("Remove all hosts from %s for the standard installation. Add them again before you run the HA playbooks.",
				target)))
	case l.isRedundant() && !onMailstores:
		finding := groupSizesCheck.Warn(l, target,
			"%s does not list the same hosts as [applicationServers], "+
				"but Carbonio's documentation puts the connectors on the mailstores", target).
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
		reason:  "at least one MTA is needed to send and receive mail",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentProxy,
		applies: appliesAlways,
		reason:  "at least one proxy is needed for webmail",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentMailstore,
		applies: appliesAlways,
		reason:  "at least one mailstore is needed for the mailboxes",
		sources: installerSources("README"),
	},
	{
		group:   platform.ComponentDatabase,
		applies: (*linter).isStandardInstall,
		allowed: []int{1},
		reason:  "a standard installation needs exactly 1",
		sources: installerSources("postgres_checks"),
	},
	{
		group:   platform.ComponentDatabase,
		applies: (*linter).isRedundant,
		allowed: []int{2},
		reason:  "HAProxy is configured for exactly 2",
		sources: haproxySources,
	},
	{
		group:   platform.ComponentDirectory,
		applies: (*linter).isStandardInstall,
		allowed: []int{1},
		reason:  "a standard installation needs exactly 1",
		sources: installerSources("directory_server_checks"),
	},
	{
		group:   platform.ComponentDirectory,
		applies: (*linter).isRedundant,
		allowed: []int{2},
		reason:  "HAProxy is configured for exactly 2",
		sources: haproxySources,
	},
	{
		group:   platform.ComponentMesh,
		applies: (*linter).isStandardInstall,
		allowed: []int{1, 3},
		reason:  "Consul needs 1 or 3 servers",
		sources: installerSources("consul_checks"),
	},
	{
		group:   platform.ComponentMesh,
		applies: (*linter).isRedundant,
		allowed: []int{3},
		reason:  "Patroni needs 3 Consul servers to elect its leader",
		sources: append(installerSources("consul_checks"), platform.SourceManualScenarioHA),
	},
	{
		group:   platform.ComponentDBConnector,
		applies: (*linter).isRedundant,
		reason:  "the HA playbooks need at least 1 for the database connectors",
		sources: dbConnectorPlacementSources,
	},
	{
		group:   platform.ComponentChats,
		applies: (*linter).videoNeedsChats,
		reason:  "the hosts in [videoServers] need at least 1 Chats server",
		sources: installerSources("workstreamservers_check"),
	},
	{
		group:   platform.ComponentSyslog,
		applies: (*linter).isSingleServerInstall,
		allowed: []int{0},
		reason:  "it must be empty for a single server",
		sources: singleServerSources,
	},
	{
		group:   platform.ComponentDirectoryReplica,
		applies: (*linter).isSingleServerInstall,
		allowed: []int{0},
		reason:  "it must be empty for a single server",
		sources: singleServerSources,
	},
}
