package fix

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

// InstallPackage installs a package that has the same name for apt and dnf.
type InstallPackage struct{ Name string }

// Command implements [checks.Action].
func (a InstallPackage) Command() shell.Command {
	return shell.PerOS(shell.Commandf("apt-get install -y %s", a.Name), shell.Commandf("dnf install -y %s", a.Name))
}

// Automation implements [checks.AutomatableAction].
func (a InstallPackage) Automation() checks.Automation {
	return checks.Automation{
		Tasks: []checks.Task{{
			Name:   "Install the package",
			Module: "ansible.builtin.package",
			Args:   map[string]checks.TaskValue{"name": checks.TaskText(a.Name), "state": checks.TaskText("present")},
		}},
		DoneTest: shell.PerOS(
			shell.Commandf("dpkg -s %s | grep -qx 'Status: .* ok installed'", a.Name),
			shell.Commandf("rpm -q %s", a.Name),
		),
	}
}
