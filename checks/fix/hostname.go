package fix

import (
	"regexp"

	"carbonio-check/checks"
	"carbonio-check/checks/identity"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// SetHostname sets a machine's host name, now and for the next boot.
type SetHostname struct {
	Name string
	// Current is the kernel's host name as it was observed.
	Current string
}

// Writes implements [checks.FileAction].
func (a SetHostname) Writes() []string { return []string{"/etc/hostname"} }

// Command implements [checks.Action].
func (a SetHostname) Command() shell.Command {
	return shell.Commandf("hostnamectl set-hostname %s", a.Name)
}

// Automation implements [checks.AutomatableAction]. It has no task if the current name is unknown or malformed, because
// the playbook could not verify it.
func (a SetHostname) Automation() checks.Automation {
	if !shell.IsPlain(a.Current) {
		return checks.Automation{}
	}

	// If the kernel has the name already, the file has an unknown one.
	edit := checks.Edit{Path: "/etc/hostname", New: a.Name}
	if a.Current != a.Name {
		edit.Old = a.Current
	}

	return checks.Automation{
		Tasks: []checks.Task{{
			Name:   "Set the hostname",
			Module: "ansible.builtin.hostname",
			Args:   map[string]checks.TaskValue{"name": checks.TaskText(a.Name), "use": checks.TaskText("systemd")},
		}},
		Preconditions: []checks.Precondition{{
			Path:     "/proc/sys/kernel/hostname",
			Pattern:  "^(" + regexp.QuoteMeta(a.Current) + "|" + regexp.QuoteMeta(a.Name) + ")$",
			Expected: "the hostname is " + a.Current + ", or already " + a.Name,
		}},
		Edits:                  []checks.Edit{edit},
		HasPlainCommand:        true,
		DoneTest:               shell.Commandf("grep -qxF %s /etc/hostname && uname -n | grep -qxF %[1]s", a.Name),
		OnlyBeforeInstallation: true,
	}
}

// HostnameRemedy returns the remedy that gives a machine the name of the node that it was checked as. current is the
// kernel's host name. Before the installation, it returns nil if the node's name is not a valid full name.
//
// The remedy changes nothing unless [MayRename] allows it.
func HostnameRemedy(scope checks.Scope, node, current string) checks.Remedy {
	isFullName := platform.IsValidFQDN(node) && platform.ShortHostname(node) != "localhost"

	switch {
	case scope.Identity(node).MayBeOtherMachine:
		return IdentityConflictRemedy(scope, node)
	case !isFullName && scope.Vantage(node).Phase == checks.Health:
		return checks.Fixf("Carbonio works only with the hostname that it was installed with, which is " +
			"zimbra_server_hostname in localconfig.xml. Restore that name with hostnamectl and in /etc/hosts. Choose a " +
			"new name only if carbonio-bootstrap has never run.")
	case !isFullName:
		return nil
	case MayRename(scope, node), current == node:
		return checks.Fixf("Set the hostname to the node's full name.").Automate(SetHostname{Name: node, Current: current})
	case isNameInUse(scope.Vantage(node)):
		return checks.Fixf("Carbonio works only with the hostname that it was installed with. If that name was %s, "+
			"restore it with hostnamectl. Otherwise correct the inventory.", node).
			InspectHere("%s", AsZextras("zmlocalconfig zimbra_server_hostname"))
	}
	return checks.Fixf("Decide which hostname is correct. If this machine should be named %s, rename it with "+
		"hostnamectl and check "+
		"again. Otherwise correct the node's name in the inventory or in /etc/hosts.", node)
}

// MayRename reports whether a fix may give a machine the name of its node. It may not if the sources contradict each
// other, or if Carbonio is installed.
func MayRename(scope checks.Scope, node string) bool {
	return scope.Identity(node).Conflict == "" && !isNameInUse(scope.Vantage(node))
}

// isNameInUse reports whether Carbonio may have been set up under the node's present name.
func isNameInUse(node checks.Vantage) bool { return node.Phase != checks.Preinstall || node.IsNamed }

// IdentityConflictRemedy returns the remedy for a node whose sources contradict each other; see
// [checks.Identity.Conflict]. It changes nothing, because only a person knows which source is wrong.
func IdentityConflictRemedy(scope checks.Scope, node string) checks.Remedy {
	conflict := scope.Identity(node).Conflict

	switch {
	case scope.Identity(node).BlamesAnsibleHost:
		return checks.Fixf("Correct or remove ansible_host for %s in the inventory, and check again. Until then, do "+
			"not change anything on the machine.", node)
	case identity.HasUnconfirmedName(scope.Identity(node)):
		return checks.Fixf("The node's name is in doubt because %s. If the inventory has a typo, correct it. "+
			"Otherwise, add %s to DNS. Then check again.", conflict, node)
	}

	remedy := checks.Fixf("First find out why %s. Look for an interface that is down, a wrong hostname, or a mistake in DNS "+
		"or in the inventory.", conflict).
		InspectOn(node, "uname -n\nip -br -4 address")
	remedy[len(remedy)-1].IdentifiesMachine = true
	return remedy
}
