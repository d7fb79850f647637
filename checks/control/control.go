// Package control checks the Ansible control node, the machine from which the Carbonio playbooks are run.
//
// The module runs on every machine, and skips those that are not a control node. It has four probes:
//
//   - the controller probe finds Ansible and the installed collections (controller.go, collections.go);
//   - the inventory probe compares Ansible's reading of the inventory with ours (inventory.go);
//   - the login probe connects to each node with ssh, using Ansible's settings (login.go, config.go);
//   - the visit probe records on which nodes "carbonio-check fleet" could run (visits.go).
//
// The judge starts in judge.go. The password files next to the inventory are checked by inventory.secrets instead.
package control

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

const moduleName = "control"

// Module holds the control node checks and their judge.
var Module = &checks.Module{
	Name:         moduleName,
	Checks:       catalogue,
	Judge:        judge,
	RunsAnywhere: true,
	RemedyScope:  checks.RemedyOutsideNode,
}

var catalogue = []*checks.Check{ansibleCheck, collectionsCheck, inventoryCheck, sshCheck, FleetNodesCheck}

var (
	controllerProbe = &checks.Probe[controllerParams, controllerData]{
		Kind:    "controller",
		Targets: controllerTargets,
		Observe: observeController,
	}
	// loginProbe tests the SSH login to a node. Its timeout allows for ssh's own connection timeout plus 10 seconds.
	// The extra time is for nodes where cloud-init blocks logins as root with a command that sleeps for 10 seconds.
	loginProbe = &checks.Probe[loginParams, loginOutcome]{
		Kind:    "login",
		Timeout: 25 * time.Second,
		Targets: loginTargets,
		Observe: observeLogin,
		Certain: func(outcome loginOutcome) bool { return outcome.State == loginSucceeded },
	}
	// The timeout of inventoryProbe is long because Ansible needs several seconds to start on a busy machine.
	inventoryProbe = &checks.Probe[[]string, ansibleInventory]{
		Kind:    "reading",
		Timeout: 25 * time.Second,
		Targets: inventoryTargets,
		Observe: observeAnsibleInventory,
		// An overloaded machine cannot distort this probe's data, because the probe returns data only if
		// ansible-inventory ran to completion.
		Certain: checks.AlwaysConclusive[ansibleInventory],
	}
)

var ansibleCheck = &checks.Check{
	ID:    "control.ansible",
	Title: "The control node has the complete Ansible, in a version that the playbooks support",
	Why: "With an older version, or with ansible-core alone, the playbooks stop half way, or run to their end " +
		"and leave out what they had no module for.",
	Manual:  "ansible --version; ansible-community --version",
	Remedy:  installAnsibleRemedy("python3"),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Probes:  []checks.AnyProbe{controllerProbe},
}

var collectionsCheck = &checks.Check{
	ID:    "control.collections",
	Title: "Ansible uses the Carbonio collections of the release that is to be installed",
	Why: "A collection installs the packages and writes the configuration of its own release, while the " +
		"repository offers the newest packages. Of several copies, Ansible uses the first in its search path, " +
		"however old it is.",
	Manual: "ansible-galaxy collection list | grep -E '^#|zxbot|community.postgresql|community.general|ansible.posix|ansible.utils'",
	Remedy: installCollectionRemedy(installerCollectionName, platform.Release{}),
	Sources: []platform.Source{
		platform.SourceManualAnsibleSetup.WithDetail("Install Carbonio playbook"),
		platform.SourceManualAnsibleUpgrade.WithDetail("the collection has the same main version"),
		platform.SourceInstallPlaybook.WithDetail("galaxy.yml"),
	},
	Probes: []checks.AnyProbe{controllerProbe},
}

var sshCheck = &checks.Check{
	ID:    "control.ssh",
	Title: "The control node can log in to every node as root, without a prompt",
	Why: "Ansible does everything through SSH. A node that asks for a password, or has an unknown host key, " +
		"drops out of the run, and the others are configured without it. The keys are those of the user who " +
		"runs carbonio-check: run it as the user who runs the playbooks.",
	Manual:  "ansible all -i carbonio-inventory -u root -m ping",
	Remedy:  checks.Fixf("Log in to the node from the control node with ssh -v -o BatchMode=yes, which shows where the login fails."),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Probes:  []checks.AnyProbe{controllerProbe, loginProbe},
}

// FleetNodesCheck is the check control.nodes, which reports the nodes on which "carbonio-check fleet" could not run.
var FleetNodesCheck = &checks.Check{
	ID:      checks.ControlNodesID,
	Title:   "carbonio-check fleet could run its checks on every node",
	Why:     "A node that does not report is missing from the verdict on the platform.",
	Manual:  "ansible all -i carbonio-inventory -u root -m ping",
	Remedy:  checks.Fixf("Run ansible -m ping -vvv for the node on the control node, which shows where Ansible fails."),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Needs:   []*checks.Check{sshCheck},
	Probes:  []checks.AnyProbe{fleetVisitProbe},
}

// installAnsibleRemedy returns a remedy that installs the complete Ansible next to the distribution's package, which may
// be too old. The new version takes precedence because /usr/local/bin comes first in the search path.
//
// It installs Ansible 9, with ansible-core 2.16. Later versions do not work with Python 3.6, which RHEL 8 nodes have.
func installAnsibleRemedy(ubuntuPython string) checks.Remedy {
	createEnvironment := shell.PerOS(
		shell.Commandf("apt-get install -y %s-venv\n%[1]s -m venv /usr/local/lib/ansible", ubuntuPython),
		shell.Commandf("dnf install -y python3.12\npython3.12 -m venv /usr/local/lib/ansible"),
	)
	return checks.Fixf("Install the complete Ansible 9 in a virtual environment of its own.").RunHere(`%s
/usr/local/lib/ansible/bin/pip install 'ansible<10' netaddr
ln -sf /usr/local/lib/ansible/bin/ansible* /usr/local/bin/`, createEnvironment)
}

var inventoryCheck = &checks.Check{
	ID:    "control.inventory",
	Title: "Ansible finds the same hosts in the inventory as carbonio-check",
	Why: "All other checks rest on carbonio-check's own reading of the inventory. Where the Ansible of the " +
		"control node refuses the file, or reads it differently, the playbooks install another platform than " +
		"the one that was checked.",
	Manual:  "ansible-inventory -i carbonio-inventory --graph",
	Remedy:  checks.Fixf("Run ansible-inventory --graph on the control node, and correct the line that its warnings name."),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup},
	Probes:  []checks.AnyProbe{controllerProbe, inventoryProbe},
}
