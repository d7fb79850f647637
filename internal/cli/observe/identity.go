package observe

import (
	"context"
	"fmt"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/mesh"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/model/invocation"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// machineIDLength is the number of hexadecimal digits in a valid /etc/machine-id.
const machineIDLength = 32

// FullHostname returns the output of hostname -f in lower case. That command queries the system's resolver;
// if it fails, FullHostname returns the kernel's hostname.
func FullHostname(ctx context.Context, host checks.Host) string {
	if name, err := host.Run(ctx, "hostname", "-f"); err == nil && strings.TrimSpace(name) != "" {
		return strings.ToLower(strings.TrimSpace(name))
	}
	return kernelHostname(host)
}

// kernelHostname returns the machine's name in lower case, without using the network.
func kernelHostname(host checks.Host) string {
	if name, err := host.Machine.Hostname(); err == nil && name != "" {
		return strings.ToLower(name)
	}
	if name, err := host.ReadFile("etc/hostname"); err == nil && strings.TrimSpace(name) != "" {
		return strings.ToLower(strings.TrimSpace(name))
	}
	return "localhost"
}

// IdentifyMachine returns what tells this machine from others. Its fingerprint survives a change of the hostname.
func IdentifyMachine(env app.Env, opts Options) invocation.Machine {
	host, err := openHost(env, opts, runner.Selection{})
	if err != nil {
		return invocation.Machine{}
	}

	identified := invocation.Machine{Hostname: kernelHostname(host)}
	if machineID, err := host.ReadFile("etc/machine-id"); err == nil && len(strings.TrimSpace(machineID)) == machineIDLength {
		identified.Fingerprint = invocation.Fingerprint(machineID)
	}
	return identified
}

// findNodeName returns the inventory's name for the machine with the given hostname. If no node has exactly that name,
// the names are compared without their domains, and exactly one node must match. The check "system.hostname" later
// reports the differing domain.
func findNodeName(topology platform.Topology, hostname string) (name string, found bool) {
	if node, ok := topology.Node(hostname); ok {
		return node.Name, true
	}

	matches := xslices.Filter(topology.Nodes, func(node platform.Node) bool {
		return strings.EqualFold(platform.ShortHostname(node.Name), platform.ShortHostname(hostname))
	})
	if len(matches) != 1 {
		return "", false
	}
	return matches[0].Name, true
}

// notInInventoryError returns the error for a machine that is not a node of the inventory.
func (b scopeBuilder) notInInventoryError(name, inventoryPath string, topology platform.Topology) error {
	isFromFlag := b.opts.NodeName != ""
	if !isFromFlag && b.selection.HasOnlyModules(mesh.Module.Name) {
		return fmt.Errorf("this machine's hostname, %s, is not in %s. If it is one of the nodes, add --as NAME. "+
			"Otherwise, run carbonio-check fleet consul -i %[2]s, because Consul can be checked only on its nodes", name, inventoryPath)
	}
	if !isFromFlag && topology.HostList != nil {
		return fmt.Errorf("this machine's hostname, %s, is not in the list. If it is one of the nodes, add it there, or add --as NAME. "+
			"Otherwise, run carbonio-check fleet -i %s to check the nodes from here. "+
			"Without SSH, you can check kafka, postgres or ldap with an inventory file or with --servers HOST", name, inventoryPath)
	}
	if !isFromFlag {
		return fmt.Errorf("this machine's hostname, %s, is not in %s. "+
			"If it is one of the nodes, its hostname is wrong: use --as NAME to check it as that node and see the fix. "+
			"Otherwise, run carbonio-check fleet -i %[2]s to check the nodes from here, "+
			"or carbonio-check inventory control -i %[2]s to check only the inventory and the control node. "+
			"Without SSH, you can check running clusters with carbonio-check kafka postgres ldap -i %[2]s, "+
			"or one of them with carbonio-check kafka --servers HOST", name, inventoryPath)
	}

	nodeNames := xslices.Map(topology.Nodes, func(node platform.Node) string { return node.Name })
	if suggestion := platform.NearestWord(name, nodeNames); suggestion != "" {
		return fmt.Errorf("--as %s: no such node in %s; did you mean %s?", name, inventoryPath, suggestion)
	}
	return fmt.Errorf("--as %s: no such node in %s", name, inventoryPath)
}
