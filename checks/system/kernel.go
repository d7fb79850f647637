package system

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/checks"
)

var kernelLook = of("kernel", observeKernel)

// settings are those of a kernel that a service may feel, and that do not depend on the size of
// the machine: by their names for sysctl.
var settings = []string{
	"kernel.osrelease", "vm.swappiness", "vm.overcommit_memory", "vm.max_map_count",
	"net.core.somaxconn", "net.core.netdev_max_backlog", "net.ipv4.ip_forward", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_max_syn_backlog",
	"net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_mtu_probing", "net.ipv4.tcp_tw_reuse", "net.ipv6.conf.all.disable_ipv6",
}

// observeKernel reads the settings. One that the kernel does not have is missing.
func observeKernel(_ context.Context, host checks.Host) (map[string]string, error) {
	out := map[string]string{}
	for _, name := range settings {
		text, err := host.ReadFile("proc/sys/" + strings.ReplaceAll(name, ".", "/"))
		if err == nil {
			out[name] = strings.Join(strings.Fields(text), " ")
		} else if name == settings[0] {
			return nil, err
		}
	}
	return out, nil
}

// judgeKernels compares the nodes of each set of components.
func (v view) judgeKernels() []checks.Finding {
	var out []checks.Finding
	like := map[string][]checks.ProbeResult[checks.NoParams, map[string]string]{}
	var order []string
	for s := range kernelLook.Results(v.seen) {
		if _, got := s.Data(); !got {
			out = append(out, kernelSettings.UnknownFromProbe(s, s.Vantage))
			continue
		}
		key := fmt.Sprint(v.scope.Node(s.Vantage).Components)
		if key == "[]" { // whether it is like another one is not known
			key = s.Vantage
		}
		if like[key] == nil {
			order = append(order, key)
		}
		like[key] = append(like[key], s)
	}
	for _, key := range order {
		if nodes := like[key]; len(nodes) > 1 {
			out = append(out, judgeKernel(nodes))
		} else {
			out = append(out, kernelSettings.Skip(nodes[0], nodes[0].Vantage, "no other node with its components was checked"))
		}
	}
	return out
}

func judgeKernel(nodes []checks.ProbeResult[checks.NoParams, map[string]string]) checks.Finding {
	all := map[string]map[string]string{}
	var vantages []checks.Vantage
	for _, s := range nodes {
		all[s.Vantage], _ = s.Data()
		vantages = append(vantages, checks.Vantage{Node: s.Vantage})
	}
	target := strings.Join(namesOf(vantages), ", ")
	var differ, saw []string
	for _, name := range settings {
		by := groups(vantages, func(n checks.Vantage) string { return all[n.Node][name] })
		if len(by) < 2 {
			continue
		}
		differ = append(differ, name)
		for _, g := range by {
			saw = append(saw, fmt.Sprintf("%s = %s on %s", name, g.what, g.names()))
		}
	}
	basis := checks.Combine(nodes...).PlatformWide()
	if len(differ) == 0 {
		return kernelSettings.Pass(basis, target, "%s run the same kernel, with the same settings", target)
	}
	slices.Sort(differ)
	return kernelSettings.Warn(basis, target, "the kernels of %s differ: %s", target, strings.Join(differ, ", ")).
		Got("%s", strings.Join(saw, "\n")).Want("the same on all of them")
}
