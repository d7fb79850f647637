package clock

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/x/xslices"
)

// allNodesTargetName is shown in place of a node name in a finding that compares the nodes with each other.
const allNodesTargetName = "all nodes"

// judge judges each node's clock, and then compares the nodes.
// A clock that is already reported as wrong is left out of the comparison.
func judge(scope checks.Scope, observations checks.Observations) ([]checks.Finding, []checks.Cluster) {
	limits := offsetLimits{
		warn: time.Duration(warnOffsetSetting.Value(scope)),
		fail: time.Duration(failOffsetSetting.Value(scope)),
	}
	nodes := collectNodeClocks(scope, observations, limits.warn)

	var findings []checks.Finding
	var toCompare []nodeClock
	for _, node := range nodes {
		offsetFinding := limits.judgeOffset(node)
		node.hasConfirmedTime = offsetFinding.Status == checks.Pass
		if offsetFinding.Status != checks.Fail && offsetFinding.Status != checks.Warn {
			node.offsetUnknown = offsetFinding.Status == checks.Unknown
			toCompare = append(toCompare, node)
		} else if limits.reliesOnUnconfirmedServer(node, nodes) {
			offsetFinding = limits.withCrossCheckRemedy(offsetFinding, node, nodes)
		}

		findings = append(findings, judgeTimeSources(node)...)
		findings = append(findings, judgeClockState(node)...)
		findings = append(findings, offsetFinding)
	}

	findings = append(findings, compareTimeZones(nodes)...)
	return append(findings, limits.compareClocks(toCompare)...), nil
}

// offsetLimits holds the clock offsets above which the check clock.offset warns and fails.
type offsetLimits struct{ warn, fail time.Duration }

// A nodeClock combines one node's clock state with the replies of its time servers.
type nodeClock struct {
	name     string
	address  netip.Addr
	osFamily string
	// isInstalled is set if Carbonio is installed, so that a jump of the clock could harm it.
	isInstalled bool
	// isHA is set in the HA scenario, the only one for which the manual states requirements on the clock.
	isHA bool
	// expectedZone is the time zone that the user expects, or empty.
	expectedZone string

	machine clockStateData
	// basis identifies the probe result with the node's clock state, on which the findings about the node rest.
	basis checks.Provenance
	// machineErr is the reason why the node's clock state could not be read. It is empty if the state was read.
	machineErr string

	// servers holds the result for each queried time server, sorted by name.
	servers []timeServerResult
	// trusted holds the usable time servers that agree on the time. It is empty unless they are a majority.
	trusted []timeServerResult
	// outliers are the usable time servers that disagree with the majority about the time.
	outliers []timeServerResult
	// offsetUnknown is set if the node's clock offset could not be measured.
	offsetUnknown bool
	// hasConfirmedTime is set if the clock agrees with its time sources, so that a time service would hardly move it.
	hasConfirmedTime bool
}

// Node returns the node's name.
func (n nodeClock) Node() string { return n.name }

// usesHostClock reports whether the node is a container without a time service of its own.
// Such a container may still have a packaged configuration that names time servers.
func (n nodeClock) usesHostClock() bool {
	return n.machine.Container != "" && len(n.machine.Services) == 0
}

// queriesOwnServers reports whether the queried servers are the node's own, and not those of policy.ntp_servers.
// The observations decide, because the setting may have had another value when they were made.
func (n nodeClock) queriesOwnServers() bool {
	config := n.machine.Config
	if !config.HasBuiltInServers {
		return len(config.Servers) > 0
	}

	builtIn := xslices.SortedUnique(xslices.Map(config.Servers, timeServer.String))
	return slices.Equal(builtIn, xslices.SortedUnique(cluster.NodeNames(n.servers)))
}

// A timeServerResult is the result of querying one time server from one node.
type timeServerResult struct {
	checks.ProbeResult[checks.NoParams, timeServerData]
	timeServerData
	// maxDistance is the largest root distance (a time server's own maximum error) that the node's time service
	// accepts.
	maxDistance time.Duration
}

// defaultMaxRootDistances maps each time service to the largest root distance that it accepts by default.
// See maxdistance in chrony.conf(5), RootDistanceMaxSec in timesyncd.conf(5), and MAXDIST in ntpd.
var defaultMaxRootDistances = map[string]time.Duration{
	"chronyd":           3 * time.Second,
	"systemd-timesyncd": 5 * time.Second,
	"ntpd":              1500 * time.Millisecond,
}

// Node returns the time server's name.
// It implements [cluster.Member], so that package cluster's helpers accept time servers.
func (s timeServerResult) Node() string { return s.Target.Name }

// isUsable reports whether the server returned a time that the node's time service would accept.
func (s timeServerResult) isUsable() bool { return s.unusableReason().String() == "" }

// collectNodeClocks groups the observations by node, and returns the nodes sorted by name.
// Time servers count as agreeing if their offsets differ by at most the tolerance.
func collectNodeClocks(scope checks.Scope, observations checks.Observations, tolerance time.Duration) []nodeClock {
	newServerResult := func(result checks.ProbeResult[checks.NoParams, timeServerData]) timeServerResult {
		data, _ := result.Data()
		return timeServerResult{ProbeResult: result, timeServerData: data}
	}

	byName := map[string]nodeClock{}
	for _, view := range cluster.ViewsByVantage(observations, timeServerProbe, newServerResult) {
		byName[view.Vantage] = nodeClock{
			name:       view.Vantage,
			basis:      checks.Unobserved(view.Vantage),
			machineErr: "no data was collected from this node",
			servers:    view.Members,
		}
	}

	for result := range clockStateProbe.Results(observations) {
		machine, ok := result.Data()
		node := nodeClock{
			name:        result.Vantage,
			osFamily:    scope.Vantage(result.Vantage).OS.Family(),
			isInstalled: scope.Vantage(result.Vantage).Phase != checks.Preinstall,
			isHA:        scope.Scenario() == checks.HA,
			machine:     machine,
			basis:       result.Proof(),
			servers:     byName[result.Vantage].servers,
		}
		if !ok {
			node.machineErr = result.ProbeError().String()
		}
		byName[result.Vantage] = node
	}

	for name, node := range byName {
		config := node.machine.Config
		for i := range node.servers {
			node.servers[i].maxDistance = cmp.Or(config.MaxDistance, defaultMaxRootDistances[config.Service], maxRootDistance)
		}

		node.expectedZone = timezoneSetting.Value(scope)
		node.address = scope.Node(name).Address
		node.trusted, node.outliers = splitServersByAgreement(node.servers, tolerance)
		byName[name] = node
	}

	return slices.SortedStableFunc(maps.Values(byName), func(a, b nodeClock) int { return cmp.Compare(a.name, b.name) })
}

// splitServersByAgreement splits the usable servers into the majority that agrees within the tolerance, and the rest.
// Without a majority it is unknown which servers are right, so both results are empty.
func splitServersByAgreement(servers []timeServerResult, tolerance time.Duration) (trusted, outliers []timeServerResult) {
	usable := xslices.Filter(servers, timeServerResult.isUsable)
	slices.SortStableFunc(usable, func(a, b timeServerResult) int { return cmp.Compare(a.Best.Offset, b.Best.Offset) })

	// Find the longest run of servers, usable[from:to], whose offsets lie within the tolerance.
	var from, to, end int
	for start := range usable {
		for end < len(usable) && usable[end].Best.Offset-usable[start].Best.Offset <= tolerance {
			end++
		}
		if end-start > to-from {
			from, to = start, end
		}
	}

	if 2*(to-from) <= len(usable) {
		return nil, nil
	}
	return usable[from:to], slices.Concat(usable[:from], usable[to:])
}
