// Package control checks the machine that the Ansible playbooks are run from: its
// Ansible, the Carbonio collections, and whether it can log in to every node. The
// password files beside the inventory are the subject of inventory.secrets.
package control

import (
	"cmp"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:         "control",
	Checks:       catalogue,
	Judge:        judge,
	RunsAnywhere: true,
	RemedyScope:  checks.RemedyOutsideNode,
}

var catalogue = []*checks.Check{ansible, collections, sameInventory, ssh, EveryNode}

var (
	controllers = &checks.Probe[place, controller]{
		Kind:    "controller",
		Targets: ownMachine,
		Observe: observeController,
	}
	// ssh itself gives up after connectTimeout. A key that cloud-init has restricted
	// answers after 10 s more.
	logins = &checks.Probe[access, login]{
		Kind:    "login",
		Timeout: 25 * time.Second,
		Targets: nodes,
		Observe: observeLogin,
		Certain: func(l login) bool { return l.State == in },
	}
)

var ansible = &checks.Check{
	ID:    "control.ansible",
	Title: "The control node has the complete Ansible, in a version that the playbooks support",
	Why: "With an older version, or with ansible-core alone, the playbooks stop half way, or run to their end " +
		"and leave out what they had no module for.",
	Manual:  "ansible --version; ansible-community --version",
	Remedy:  checks.RunHere(remedies["ubuntu"]),
	Sources: []platform.Source{platform.AnsibleSetup.On("requirements")},
	Probes:  []checks.AnyProbe{controllers},
}

var collections = &checks.Check{
	ID:    "control.collections",
	Title: "Ansible uses the Carbonio collections of the release that is to be installed",
	Why: "A collection installs the packages and writes the configuration of its own release, while the " +
		"repository offers the newest packages. Of several copies, Ansible uses the first in its search path, " +
		"however old it is.",
	Manual: "ansible-galaxy collection list | grep -E '^#|zxbot|community.postgresql|community.general|ansible.posix|ansible.utils'",
	Remedy: checks.Run("ansible-galaxy collection install zxbot.carbonio_install -U"),
	Sources: []platform.Source{
		platform.AnsibleSetup.On("Install Carbonio playbook"), platform.AnsibleUpgrade.On("the collection has the same main version"), platform.Installer.On("galaxy.yml"),
	},
	Probes: []checks.AnyProbe{controllers},
}

var ssh = &checks.Check{
	ID:    "control.ssh",
	Title: "The control node can log in to every node as root, without a prompt",
	Why: "Ansible does everything through SSH. A node that asks for a password, or has an unknown host key, " +
		"drops out of the run, and the others are configured without it. The keys are those of the user who " +
		"runs carbonio-check: run it as the user who runs the playbooks.",
	Manual:  "ansible all -i carbonio-inventory -u root -m ping",
	Remedy:  checks.Advise("on the control node, log in to the node with ssh -v -o BatchMode=yes: it shows where the login fails"),
	Sources: []platform.Source{platform.AnsibleSetup.On("requirements")},
	Probes:  []checks.AnyProbe{controllers, logins},
}

// EveryNode says which nodes carbonio-check fleet could not look from.
var EveryNode = &checks.Check{
	ID:      checks.ControlNodesID,
	Title:   "carbonio-check fleet could run its checks on every node",
	Why:     "A node that does not report is missing from the verdict on the platform.",
	Manual:  "ansible all -i carbonio-inventory -u root -m ping",
	Remedy:  checks.Advise("on the control node, run ansible -m ping -vvv for the node, with your inventory: it shows where Ansible fails"),
	Sources: []platform.Source{platform.AnsibleSetup.On("requirements")},
	Needs:   []*checks.Check{ssh},
	Probes:  []checks.AnyProbe{visits},
}

// remedies install the complete Ansible beside the distribution's, which may be too old,
// by the family of the distribution. /usr/local/bin comes first in the search path.
var remedies = map[string]string{
	"ubuntu": "apt-get install -y python3-venv\npython3 -m venv /usr/local/lib/ansible\n" + fromPyPI,
	"rhel":   "dnf install -y python3.12\npython3.12 -m venv /usr/local/lib/ansible\n" + fromPyPI,
}

// fromPyPI takes Ansible 9, with ansible-core 2.16: no later one works with the Python 3.6 of
// nodes with RHEL 8.
const fromPyPI = "/usr/local/lib/ansible/bin/pip install 'ansible<10' netaddr\nln -sf /usr/local/lib/ansible/bin/ansible* /usr/local/bin/"

// installation is the one of these for a control node.
func installation(v checks.Vantage) string {
	return cmp.Or(remedies[v.OS.Family()], remedies["ubuntu"])
}

// Ansible needs seconds to start on a busy machine.
var readings = &checks.Probe[[]string, reading]{
	Kind:    "reading",
	Timeout: 25 * time.Second,
	Targets: inventoryFiles,
	Observe: observeReading,
	Certain: checks.AlwaysConclusive[reading], // Ansible has come to its end
}

var sameInventory = &checks.Check{
	ID:    "control.inventory",
	Title: "Ansible finds the same hosts in the inventory as carbonio-check",
	Why: "All other checks rest on carbonio-check's own reading of the inventory. Where the Ansible of the " +
		"control node refuses the file, or reads it differently, the playbooks install another platform than " +
		"the one that was checked.",
	Manual:  "ansible-inventory -i carbonio-inventory --graph",
	Remedy:  checks.Advise("on the control node, run ansible-inventory --graph with your inventory: its warnings name the line"),
	Sources: []platform.Source{platform.AnsibleSetup},
	Probes:  []checks.AnyProbe{controllers, readings},
}
