// Package hosts checks /etc/hosts, from which every node of a Carbonio platform learns the addresses of all nodes.
//
// Four probes run on each node. They read /etc/hosts and the node's own names and addresses (observe.go), the lookup
// order in /etc/nsswitch.conf (nsswitch.go), and the configuration of cloud-init or Proxmox, which may rewrite
// /etc/hosts at boot (rewriter.go).
//
// The judge first examines each node's file alone, then compares the files of all nodes. Start reading at judge in
// judge.go. Most findings carry a sed command that corrects the file. remedies.go decides which lines to change, and
// sed.go builds the commands.
package hosts

import "carbonio-check/checks"

// Module bundles the probes, the judge and the checks whose IDs start with "hosts.".
var Module = &checks.Module{
	Name:   "hosts",
	Checks: allChecks,
	Judge:  judge,
	Local:  true,
}

const hostsPath = "/etc/hosts"

var (
	hostsFileProbe = &checks.LocalProbe[hostsFileData]{
		Kind:    "file",
		Common:  true,
		Targets: hostsFileTargets,
		Observe: observeHostsFile,
	}
	machineProbe  = checks.NewLocalProbe("machine", observeMachine)
	nsswitchProbe = &checks.LocalProbe[lookupOrder]{
		Kind:    "order",
		Targets: nsswitchTargets,
		Observe: observeNsswitch,
	}
	rewriterProbe = &checks.LocalProbe[hostsRewriter]{
		Kind:    "cloud-init",
		Targets: rewriterTargets,
		Observe: observeRewriter,
	}
)

var fileAndMachineProbes = []checks.AnyProbe{hostsFileProbe, machineProbe}
