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
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform"
)

const moduleName = "control"

// Module holds the control node checks and their judge.
var Module = &checks.Module{
	Name:         moduleName,
	Topic:        "the Ansible setup",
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
	ID:       checkid.ControlAnsible,
	Title:    "The control node has a supported version of the full Ansible package",
	Headline: checks.Headline{Problem: "Ansible is outdated or incomplete", Repair: "Ansible is ready to use"},
	Why: "If Ansible is too old or only ansible-core is installed, Carbonio's playbooks stop partway or skip " +
		"tasks.",
	Manual:  "ansible --version; ansible-community --version",
	Remedy:  installAnsibleRemedy("python3"),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Probes:  []checks.AnyProbe{controllerProbe},
}

var collectionsCheck = &checks.Check{
	ID:       checkid.ControlCollections,
	Title:    "The Carbonio collections match the release that will be installed",
	Headline: checks.Headline{Problem: "an Ansible collection needs a fix", Repair: "the Ansible collections are correct"},
	Why: "A collection for a different release writes a configuration that does not match the installed packages. The " +
		"repository always provides the newest packages. If a collection is installed more than once, Ansible uses the " +
		"first copy in its search path, even if it is older.",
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
	ID:       checkid.ControlSSH,
	Title:    "The control node can log in to every node over SSH without a prompt",
	Headline: checks.Headline{Problem: "the SSH login fails", Repair: "the SSH login works again"},
	Why: "Ansible skips a node that it cannot log in to, and configures the other nodes without it. A password prompt or " +
		"an unknown host key is enough to cause this. The check uses the SSH keys of the current user, so run it as " +
		"the user who runs the playbooks.",
	Manual:  "ansible all -i carbonio-inventory -u root -m ping",
	Remedy:  checks.Fixf("Log in to the node from the control node with verbose SSH output, to see where the login fails."),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Probes:  []checks.AnyProbe{controllerProbe, loginProbe},
	Limits: []string{
		"With fleet, if Ansible uses a jump host or a separate SSH key, the check reports Ansible's login instead of " +
			"logging in itself. With --limit, only the chosen nodes are tested.",
		"With a list of names in place of an inventory, only the logins that failed during fleet are tested.",
	},
}

// FleetNodesCheck is the check control.nodes, which reports the nodes on which "carbonio-check fleet" could not run.
var FleetNodesCheck = &checks.Check{
	ID:       checks.ControlNodesID,
	Title:    "The fleet command can run its checks on every node",
	Headline: checks.Headline{Problem: "cannot run checks on the node", Repair: "checks run on the node again"},
	Why:      "Problems on a node that could not be checked are missing from the report.",
	Manual:   "ansible all -i carbonio-inventory -u root -m ping",
	Remedy: checks.Fixf("On the control node, run Ansible's ping module for this node with verbose output, to see where " +
		"Ansible fails."),
	Sources:  []platform.Source{platform.SourceManualAnsibleSetup.WithDetail("requirements")},
	Needs:    []*checks.Check{sshCheck},
	Probes:   []checks.AnyProbe{fleetVisitProbe},
	Implicit: true,
}

// installAnsibleRemedy returns a remedy that installs the complete Ansible next to the distribution's package, which may
// be too old. The new version takes precedence because /usr/local/bin comes first in the search path.
//
// It installs Ansible 9, with ansible-core 2.16. Later versions do not work with Python 3.6, which RHEL 8 nodes have.
func installAnsibleRemedy(ubuntuPython string) checks.Remedy {
	createEnvironment := shell.PerOS(
		shell.Commandf("apt-get install -y %s-venv &&\n%[1]s -m venv /usr/local/lib/ansible", ubuntuPython),
		shell.Commandf("dnf install -y python3.12 &&\npython3.12 -m venv /usr/local/lib/ansible"),
	)
	return checks.Fixf("Install the full Ansible 9 package in a separate virtual environment.").RunHere("%s", safecmd.Chain(
		createEnvironment,
		shell.Commandf("/usr/local/lib/ansible/bin/pip install 'ansible<10' netaddr"),
		shell.Commandf("ln -s --backup=numbered /usr/local/lib/ansible/bin/ansible* /usr/local/bin/"),
	))
}

var inventoryCheck = &checks.Check{
	ID:       "control.inventory",
	Title:    "Ansible and carbonio-check find the same hosts in the inventory",
	Headline: checks.Headline{Problem: "Ansible misreads the inventory", Repair: "Ansible reads the inventory correctly"},
	Why: "If Ansible rejects the inventory or reads it differently, the installation will not match the platform that was " +
		"checked. All other checks depend on how carbonio-check reads the inventory.",
	Manual:  "ansible-inventory -i carbonio-inventory --graph",
	Remedy:  checks.Fixf("Run ansible-inventory on the control node, and correct the inventory line that it warns about."),
	Sources: []platform.Source{platform.SourceManualAnsibleSetup},
	Probes:  []checks.AnyProbe{controllerProbe, inventoryProbe},
}
