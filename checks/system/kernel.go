package system

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/platform"
)

var sysctlConsistencyCheck = &checks.Check{
	ID:       "system.kernel",
	Title:    "Nodes with the same components have the same kernel version and settings",
	Headline: checks.Headline{Problem: "kernel parameters differ", Repair: "kernel parameters match again"},
	Why: "A node with a different kernel or lower limits may not cope with the load when it takes over from a failed " +
		"node. Typical causes are a limit that was raised on only one node, and a kernel update without a reboot.",
	Manual: "uname -r; sysctl -a 2>/dev/null | sort > /tmp/sysctl     # on each, and compare with diff",
	Remedy: checks.Fixf("Make the files in /etc/sysctl.d identical on the nodes that differ, and reload the settings. " +
		"To switch to a new kernel, reboot the nodes one at a time."),
	Sources: []platform.Source{platform.SourceManualScenarioHA},
	Probes:  []checks.AnyProbe{sysctlProbe},
}

var sysctlProbe = checks.NewLocalProbe("kernel", observeSysctls)

// sysctlValues maps the names of kernel settings to their values.
type sysctlValues = map[string]string

const kernelReleaseSysctl = "kernel.osrelease"

// comparedSysctls are the kernel settings that are compared between nodes.
// They are those that may affect a service and that do not depend on the machine's size.
var comparedSysctls = []string{
	kernelReleaseSysctl,
	"vm.swappiness",
	"vm.overcommit_memory",
	"vm.max_map_count",
	"net.core.somaxconn",
	"net.core.netdev_max_backlog",
	"net.ipv4.ip_forward",
	"net.ipv4.ip_local_port_range",
	"net.ipv4.tcp_max_syn_backlog",
	"net.ipv4.tcp_keepalive_time",
	"net.ipv4.tcp_mtu_probing",
	"net.ipv4.tcp_tw_reuse",
	"net.ipv6.conf.all.disable_ipv6",
}

// observeSysctls returns the values of comparedSysctls, and omits any setting that this kernel lacks.
// Only a failure to read the kernel release is an error, because every kernel has that setting.
func observeSysctls(_ context.Context, host checks.Host) (sysctlValues, error) {
	values := sysctlValues{}
	for _, name := range comparedSysctls {
		content, err := host.ReadFile("proc/sys/" + strings.ReplaceAll(name, ".", "/"))
		if err == nil {
			values[name] = strings.Join(strings.Fields(content), " ")
		} else if name == kernelReleaseSysctl {
			return nil, err
		}
	}
	return values, nil
}

// judgeSysctlConsistency returns one finding for each set of nodes that have the same components.
func judgeSysctlConsistency(input judgeInput) []checks.Finding {
	var findings []checks.Finding
	var roles []string
	resultsByRole := map[string][]checks.LocalResult[sysctlValues]{}

	for result := range sysctlProbe.Results(input.observations) {
		if _, hasData := result.Data(); !hasData {
			findings = append(findings, sysctlConsistencyCheck.UnknownFromProbe(result, result.Vantage))
			continue
		}

		// role is the key by which the nodes are grouped for comparison. It is the list of the node's components. If
		// the components are unknown, the key is the node's name, so that the node is compared with no other node.
		role := result.Vantage
		if components := input.scope.Node(result.Vantage).Components; len(components) > 0 {
			role = fmt.Sprint(components)
		}

		if resultsByRole[role] == nil {
			roles = append(roles, role)
		}
		resultsByRole[role] = append(resultsByRole[role], result)
	}

	for _, role := range roles {
		findings = append(findings, compareSysctls(resultsByRole[role]))
	}
	return findings
}

// compareSysctls returns a warning that names the kernel settings in which the nodes differ, or a pass.
func compareSysctls(results []checks.LocalResult[sysctlValues]) checks.Finding {
	if len(results) == 1 {
		return sysctlConsistencyCheck.Skip(results[0], results[0].Vantage,
			"no other node with the same components was checked")
	}

	var nodes []checks.Vantage
	valuesByNode := map[string]sysctlValues{}
	for _, result := range results {
		nodes = append(nodes, checks.Vantage{Node: result.Vantage})
		valuesByNode[result.Vantage], _ = result.Data()
	}

	var differing, evidence []string
	for _, name := range comparedSysctls {
		groups := groupNodesByValue(nodes, func(node checks.Vantage) string { return valuesByNode[node.Node][name] })
		if len(groups) < 2 {
			continue
		}

		differing = append(differing, name)
		for _, group := range groups {
			evidence = append(evidence, fmt.Sprintf("%s = %s on %s", name, group.value, english.List(group.nodes)))
		}
	}

	basis := checks.Combine(results...).PlatformWide()
	target := strings.Join(nodeNames(nodes), ", ")
	if len(differing) == 0 {
		return sysctlConsistencyCheck.Pass(basis, target, "%s have the same kernel version and settings",
			english.List(nodeNames(nodes)))
	}

	slices.Sort(differing)
	finding := sysctlConsistencyCheck.Warn(basis, target,
		"%s have different values for %s", english.List(nodeNames(nodes)), english.List(differing)).
		Got("%s", multiline.Join(evidence)).
		Want("the same values on all of these nodes")
	if slices.Contains(differing, kernelReleaseSysctl) {
		return headline.Mark(finding, "kernel versions differ", "kernel versions match again")
	}
	return finding
}
