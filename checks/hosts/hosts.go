// Package hosts checks /etc/hosts, from which every node of a Carbonio platform learns the addresses of all nodes.
//
// Five probes run on each node. They read /etc/hosts and the node's own names and addresses (observe.go), the file's
// mode (permissions.go), the lookup order in /etc/nsswitch.conf (nsswitch.go), and the configuration of cloud-init or
// Proxmox, which may rewrite /etc/hosts at boot (rewriter.go, cloudinit.go).
//
// The judge first examines each node's file alone, then compares the files of all nodes. Start reading at judge in
// judge.go. It gives only advice about the file's lines, and records a correction for each problem (correction.go).
//
// Once waivers are known, the corrections of a node become one fix (combine.go). It is planned on a draft of the file
// (draft.go), which the same checks judge (plan.go). rewrite.go builds its command and the playbook's tasks.
package hosts

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
)

// Module bundles the probes, the judge and the checks whose IDs start with "hosts.".
var Module = &checks.Module{
	Name:            checkid.Hosts,
	Topic:           "/etc/hosts",
	Checks:          allChecks,
	AddFacts:        addFacts,
	Judge:           judge,
	Summarize:       summary.Func(summarize),
	CombineRemedies: combineRemedies,
	Local:           true,
}

const hostsPath = "/etc/hosts"

var (
	hostsFileProbe = &checks.LocalProbe[hostsFileData]{
		Kind:    "file",
		Common:  true,
		Targets: hostsFileTargets,
		Observe: observeHostsFile,
	}
	hostIdentityProbe = checks.NewLocalProbe("machine", observeHostIdentity)
	nsswitchProbe     = &checks.LocalProbe[nssLookupOrder]{
		Kind:    "order",
		Targets: nsswitchTargets,
		Observe: observeNsswitch,
	}
	bootRewriteProbe = &checks.LocalProbe[bootRewriteConfig]{
		Kind:    "cloud-init",
		Targets: bootRewriteTargets,
		Observe: observeBootRewrite,
	}
)

var fileAndIdentityProbes = []checks.AnyProbe{hostsFileProbe, hostIdentityProbe}
