package cli

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/network"
	"carbonio-check/internal/cli/catalogue"
	"carbonio-check/internal/judge/sizing"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// The page takes its rows and numbers from the tables that the checks judge with. A requirement that is only in a
// judge's logic is a sentence in the template, beside the ID of its check.
func TestRequirementsPage(t *testing.T) {
	suite := assembleSuite(t)
	page, err := template.New("requirements.md.tmpl").Option("missingkey=error").Funcs(template.FuncMap{
		"check":   func(id string) string { return linkToCheck(t, suite, id) },
		"default": func(key string) string { return catalogue.DescribeDefault(findSetting(t, suite, key)) },
		"number":  func(name string) int64 { return readConstant(t, name) },
		"seconds": func(name string) float64 { return time.Duration(readConstant(t, name)).Seconds() },
		"singleServer": func(edition checks.Edition) platform.Profile {
			return listMachines(t, "single-server", edition)[0].Size
		},
		"machines": func(inventory string) []machineRow { return listMachines(t, inventory, checks.EditionAdvanced) },
		"join":     strings.Join,
		"list":     english.List,
	}).ParseFiles("testdata/requirements.md.tmpl")
	require.NoError(t, err)

	zooKeeper, _ := platform.ComponentZooKeeper.Info()

	var text strings.Builder
	require.NoError(t, page.Execute(&text, map[string]any{
		"Release":                platform.Newest,
		"Systems":                listSystems(),
		"Components":             listComponents(t),
		"ZooKeeperNodes":         zooKeeper.HA,
		"FirstWithoutZooKeeper":  platform.Release25_9,
		"PublicPorts":            listPublicPorts(t),
		"EssentialBalancerPorts": listEssentialBalancerPorts(t),
		"Connections":            listConnections(t),
		"AdvancedPorts":          readValues(t, "checks/network.advancedEditionPorts"),
		"Outbound":               xslices.Map(defaultOutboundServices(t, suite), newOutboundRow),
	}))
	checkstest.Golden(t, "../docs/requirements.md", text.String())
}

// linkToCheck returns a link to the check's section, for a page in docs.
func linkToCheck(t *testing.T, suite checks.Suite, id string) string {
	check := suite.Check(id)
	require.NotNil(t, check, "there is no check %s", id)
	return fmt.Sprintf("[`%s`](checks/%s.md#%s)", id, suite.Module(check).Name, markdownAnchor(check))
}

func findSetting(t *testing.T, suite checks.Suite, key string) checks.SettingInfo {
	settings := listFileSettings(suite)
	i := slices.IndexFunc(settings, func(info checks.SettingInfo) bool { return info.Key == key })
	require.NotEqual(t, -1, i, "there is no setting %s", key)
	return settings[i]
}

type systemsRow struct {
	Releases     string
	Ubuntu, RHEL []string
}

// listSystems returns a row for each change of the supported systems, with the newest first.
func listSystems() []systemsRow {
	var rows []systemsRow
	last := platform.Newest
	for i, changes := range slices.Backward(platform.Releases) {
		if changes.Ubuntu == nil {
			continue
		}

		releases := slices.Compact([]string{changes.Release.String(), last.String()})
		rows = append(rows, systemsRow{strings.Join(releases, " to "), changes.Ubuntu, changes.RHEL})
		last = platform.Releases[max(i-1, 0)].Release.Series()
	}
	return rows
}

// A machineRow stands for the nodes of an inventory that have the same components.
type machineRow struct {
	Names      []string
	Components string
	Size       platform.Profile
}

// listMachines returns the nodes of an example inventory, with the sizes that the checks expect of them.
func listMachines(t *testing.T, inventoryName string, edition checks.Edition) []machineRow {
	inventory, err := platform.ReadInventory(filepath.Join(repositoryRoot, "docs/inventories", inventoryName))
	require.NoError(t, err)
	scope := checks.Scope{Topology: inventory.Topology(), Settings: checks.Settings{}}
	checks.EditionSetting.Set(scope.Settings, string(edition))

	var rows []machineRow
	for _, node := range scope.Topology.Nodes {
		components := describeComponents(node.Components...)
		i := slices.IndexFunc(rows, func(row machineRow) bool { return row.Components == components })
		if i < 0 {
			i = len(rows)
			rows = append(rows, machineRow{Components: components, Size: sizing.MinimumFor(scope, node.Name).Profile})
		}
		rows[i].Names = append(rows[i].Names, english.ShortenNodeName(node.Name))
	}
	return rows
}

func describeComponents(components ...platform.Component) string {
	if slices.Contains(components, platform.ComponentAny) {
		return "every node"
	}
	return strings.Join(xslices.Map(components, platform.Component.Title), ", ")
}

// haOnlyComponents are those that only the HA playbooks install. No table lists them: see [checks.Scope.Scenario]
// and the check inventory.sizes.
var haOnlyComponents = []platform.Component{platform.ComponentKafka, platform.ComponentZooKeeper, platform.ComponentDBConnector}

type componentRow struct {
	Name                      string
	Group                     platform.Component
	MultiServerNodes, HANodes string
	Size                      platform.Profile
}

// listComponents returns the components of the newest release, which has no ZooKeeper.
func listComponents(t *testing.T) []componentRow {
	severalNodes := platform.Topology{Nodes: make([]platform.Node, 2)}
	sizeRules := readTable(t, "checks/inventory.groupSizeRules")

	var rows []componentRow
	for _, info := range platform.Components {
		if info.Component == platform.ComponentZooKeeper {
			continue
		}

		node := platform.Node{Components: []platform.Component{info.Component}}
		rules := xslices.Filter(sizeRules, func(rule sourceRow) bool { return rule.value("group") == string(info.Component) })
		rows = append(rows, componentRow{
			Name:             info.Name,
			Group:            info.Component,
			MultiServerNodes: describeMultiServerNodes(info, rules),
			HANodes:          describeHANodes(info, rules),
			Size:             platform.SizingProfileFor(checks.SizingProfilesSetting.Default, node, severalNodes),
		})
	}
	return rows
}

// describeMultiServerNodes returns how many nodes a component has without HA, given its rows of groupSizeRules.
func describeMultiServerNodes(info platform.ComponentInfo, rules []sourceRow) string {
	rule, isRequired := findSizeRule(rules, "isStandardInstall")
	switch {
	case slices.Contains(haOnlyComponents, info.Component):
		return "none"
	case !isRequired:
		return "optional"
	case rule.has("allowed"):
		return strings.Join(rule.values("allowed"), " or ")
	}
	return "1 or more"
}

// describeHANodes returns how many nodes a component has with HA, given its rows of groupSizeRules.
func describeHANodes(info platform.ComponentInfo, rules []sourceRow) string {
	rule, isRequired := findSizeRule(rules, "isRedundant")
	switch {
	case rule.has("allowed"):
		return strings.Join(rule.values("allowed"), " or ")
	case info.HA == 0:
		return "none"
	case info.Quorum:
		return strconv.Itoa(info.HA)
	case isRequired:
		return fmt.Sprintf("%d or more", info.HA)
	}
	return fmt.Sprintf("%d, if used", info.HA)
}

// findSizeRule returns the rule that applies always, or under the condition, which is a method of the inventory's linter.
func findSizeRule(rules []sourceRow, condition string) (sourceRow, bool) {
	for _, rule := range rules {
		if applies := rule.source("applies"); applies == "appliesAlways" || applies == "(*linter)."+condition {
			return rule, true
		}
	}
	return sourceRow{}, false
}

type publicPortRow struct {
	Component             platform.Component
	Number, Purpose, Need string
}

// listPublicPorts returns the ports that a load balancer forwards, and says which of them a node's firewall must open.
func listPublicPorts(t *testing.T) []publicPortRow {
	const portsField = "3" // The rows of clientServices have no field names.

	adminPanelPort := readValues(t, "checks/loadbalancer.adminPanelPort")[0]
	needByPort := map[string]string{adminPanelPort: "only from your own network"}
	for _, service := range readTable(t, "checks/network.clientServices") {
		alternatives := service.values(portsField)
		for _, port := range alternatives {
			needByPort[port] = english.ByCount(len(alternatives), "yes", strings.Join(alternatives, " or "))
		}
	}

	var rows []publicPortRow
	for _, service := range readTable(t, "checks/loadbalancer.publicServices") {
		port := service.value("port")
		rows = append(rows, publicPortRow{
			Component: platform.Component(service.value("component")),
			Number:    port,
			Purpose:   service.value("purpose"),
			Need:      cmp.Or(needByPort[port], "optional"),
		})
		delete(needByPort, port)
	}
	require.Empty(t, needByPort, "ports that network.firewall needs, but that the page would omit")
	return rows
}

func listEssentialBalancerPorts(t *testing.T) []string {
	var ports []string
	for _, service := range readTable(t, "checks/loadbalancer.publicServices") {
		if service.has("essential") && service.source("essential") == "true" {
			ports = append(ports, service.value("port"))
		}
	}
	return ports
}

// A connectionRow holds the ports that one component needs on another under the same condition.
type connectionRow struct {
	From, To, Condition string
	TCP, UDP, Purposes  []string
}

func listConnections(t *testing.T) []*connectionRow {
	var rows []*connectionRow
	rowsByKey := map[[3]string]*connectionRow{}
	for _, rule := range platform.ReachabilityRules {
		for _, number := range rule.Ports {
			port := findPortOfRule(t, rule, number)
			from, to, condition := describeComponents(rule.From), describeComponents(rule.To), describePortCondition(rule, port)

			key := [3]string{from, to, condition}
			if rowsByKey[key] == nil {
				rowsByKey[key] = &connectionRow{From: from, To: to, Condition: condition}
				rows = append(rows, rowsByKey[key])
			}
			rowsByKey[key].add(port)
		}
	}
	return rows
}

// add adds the port to the row. A rule names both ends of a range, but the row gets the range only once.
func (r *connectionRow) add(port platform.Port) {
	numbers, protocol, _ := strings.Cut(port.String(), "/")
	if protocol == "udp" {
		r.UDP = xslices.AppendMissing(r.UDP, numbers)
	} else {
		r.TCP = xslices.AppendMissing(r.TCP, numbers)
	}
	r.Purposes = xslices.AppendMissing(r.Purposes, port.Purpose)
}

// findPortOfRule returns the port that a number in the rule stands for, in any release.
func findPortOfRule(t *testing.T, rule platform.ReachabilityRule, number int) platform.Port {
	i := slices.IndexFunc(platform.Ports, func(port platform.Port) bool {
		return port.Component == rule.To && port.Covers(number, rule.Protocol) && !port.Local
	})
	require.NotEqual(t, -1, i, "%s has no port %d/%s", rule.To, number, rule.Protocol)
	return platform.Ports[i]
}

// describePortCondition returns the platforms that need the port, such as "HA, since 25.9", or "" if all do.
func describePortCondition(rule platform.ReachabilityRule, port platform.Port) string {
	var conditions []string
	isBetweenDatabases := rule.From == platform.ComponentDatabase && rule.To == platform.ComponentDatabase
	if isBetweenDatabases || areOnlyInHA(rule.From) || areOnlyInHA(rule.To) {
		conditions = append(conditions, "HA")
	}
	if !port.Since.IsZero() {
		conditions = append(conditions, "since "+port.Since.String())
	}
	if !port.Until.IsZero() {
		conditions = append(conditions, "before "+port.Until.String())
	}
	return strings.Join(conditions, ", ")
}

func areOnlyInHA(components ...platform.Component) bool {
	return xslices.All(components, func(component platform.Component) bool { return slices.Contains(haOnlyComponents, component) })
}

func defaultOutboundServices(t *testing.T, suite checks.Suite) []network.Outbound {
	services, _ := findSetting(t, suite, "policy.outbound").Default.([]network.Outbound)
	require.NotEmpty(t, services)
	return services
}

type outboundRow struct {
	From, To, Purpose, Condition string
	Port                         int
}

func newOutboundRow(service network.Outbound) outboundRow {
	row := outboundRow{
		From:      describeComponents(service.Components...),
		To:        "`" + service.Host + "`",
		Port:      service.Port,
		Purpose:   service.Why,
		Condition: describeOutboundCondition(service),
	}
	if service.Host == platform.PublicMailExchanger {
		row.To = "any host" // The check tries one mail server, but the MTA needs them all.
	}
	if service.Optional {
		row.Purpose += " (optional)"
	}
	return row
}

// describeOutboundCondition returns the platforms that need the service, such as "Ubuntu", or "" if all do.
func describeOutboundCondition(service network.Outbound) string {
	var conditions []string
	if areOnlyInHA(service.Components...) {
		conditions = append(conditions, "HA")
	}
	if service.OS != "" {
		conditions = append(conditions, english.DistroName(service.OS))
	}
	if service.Edition != checks.EditionUnknown {
		conditions = append(conditions, service.Edition.Title())
	}
	if !service.Until.IsZero() {
		conditions = append(conditions, "before "+service.Until.String())
	}
	return strings.Join(conditions, ", ")
}

// The security reference adds the hosts that only the checks contact to those on the page of requirements.
func TestExternalHostsPage(t *testing.T) {
	suite := assembleSuite(t)
	timeServers, _ := findSetting(t, suite, "policy.ntp_servers").Default.([]string)
	require.NotEmpty(t, timeServers)

	var table strings.Builder
	table.WriteString("\n| host | port | from | purpose |\n|---|---|---|---|\n")
	for _, service := range defaultOutboundServices(t, suite) {
		if service.Host == platform.PublicMailExchanger {
			fmt.Fprintf(&table, "| `%s` | %d/tcp | %s | a test of %s |\n",
				service.Host, service.Port, describeComponents(service.Components...), service.Why)
		}
	}
	for _, server := range timeServers {
		fmt.Fprintf(&table, "| `%s` | 123/udp | nodes without a configured time server | the correct time |\n", server)
	}

	compareGeneratedSection(t, repositoryRoot+"/docs/reference/security.md", "hosts", table.String()+"\n")
}
