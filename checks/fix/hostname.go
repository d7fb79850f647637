package fix

import (
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/platform"
)

// SetHostname sets a machine's host name, now and for the next boot.
type SetHostname struct {
	Name string
	// Current is the kernel's host name as it was observed.
	Current string
}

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

	return checks.Automation{
		Tasks: []checks.Task{{
			Name:   "Set the host name",
			Module: "ansible.builtin.hostname",
			Args:   map[string]checks.TaskValue{"name": checks.TaskText(a.Name), "use": checks.TaskText("systemd")},
		}},
		Preconditions: []checks.Precondition{{
			Path:     "/proc/sys/kernel/hostname",
			Pattern:  "^(" + regexp.QuoteMeta(a.Current) + "|" + regexp.QuoteMeta(a.Name) + ")$",
			Expected: "the host name is " + a.Current + ", or already " + a.Name,
		}},
		OnlyBeforeInstallation: true,
	}
}

// HostnameRemedy returns the remedy that gives a machine the name of the node that it was checked as. current is the
// kernel's host name. It returns nil if the node's name is not a valid full name.
//
// The remedy has no command if the machine may be another one, or if Carbonio was installed under another full name.
func HostnameRemedy(scope checks.Scope, node, current string) checks.Remedy {
	identity := scope.Identity(node)
	action := SetHostname{Name: node, Current: current}
	isInstalled := scope.Vantage(node).Phase != checks.Preinstall

	switch {
	case identity.MayBeOtherMachine:
		return IdentityConflictRemedy(scope, node)
	case !platform.IsValidFQDN(node):
		return nil
	case identity.Conflict != "" && isInstalled && !strings.EqualFold(current, node):
		return checks.Fixf("Find out under which name Carbonio was installed, because it stops working under any other. "+
			"If that is %s, give the machine this name again with hostnamectl. Otherwise correct the inventory.", node).
			RunHere("%s", AsZextras("zmlocalconfig zimbra_server_hostname")).Repeatable()
	case identity.Conflict != "":
		return checks.Fixf("If this machine is to be %s, set its host name. Otherwise correct the node's name in the "+
			"inventory or in /etc/hosts.", node).Automate(action)
	}
	return checks.Fixf("Set the host name to the node's full name.").Automate(action)
}

// IdentityConflictRemedy returns the remedy for a node whose sources contradict each other; see
// [checks.Identity.Conflict]. It changes nothing, because only a person knows which source is wrong.
func IdentityConflictRemedy(scope checks.Scope, node string) checks.Remedy {
	identity := scope.Identity(node)
	if identity.BlamesAnsibleHost {
		return checks.Fixf("Correct or remove ansible_host of %s in the inventory, and check again. "+
			"Change nothing on the machine before that.", node)
	}

	return checks.Fixf("First find out why %s. Look for an interface that is down, a wrong host name, and a mistake in "+
		"DNS or in the inventory.", identity.Conflict).
		RunOn(node, "uname -n\nip -br -4 address").Repeatable()
}
