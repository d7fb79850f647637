package fleetrun

import (
	"fmt"
	"os/user"
	"path/filepath"

	"carbonio-check/fleet"
	"carbonio-check/internal/read/searchpath"
	"carbonio-check/machine"
)

const ansiblePlaybookProgram = "ansible-playbook"

// explainMissingAnsible returns the error for a run that found no ansible-playbook. If the machine has one that root
// will not run, the error says where and why, and how to install one for root. Otherwise it is fleet.ErrNoAnsible.
func explainMissingAnsible() error {
	_, skipped := searchpath.Split(func(dir string) error { return machine.VerifyProtected(dir) })

	entry, found := searchpath.FindProgram(append(skipped, personalDirsOfSudoCaller()...), ansiblePlaybookProgram)
	if !found {
		return fleet.ErrNoAnsible
	}
	return fmt.Errorf("%s is in %s, but that directory is skipped because %w. "+
		"As root, install an Ansible that no other user can change, and then run carbonio-check again:\n\n%s",
		ansiblePlaybookProgram, entry.Dir, entry.Reason, installAnsibleCommand())
}

// personalDirsOfSudoCaller returns the directory in which pip and pipx install programs for the user who called sudo,
// unless root may search it. sudo usually removes that directory from PATH.
func personalDirsOfSudoCaller() []searchpath.Skipped {
	caller, err := user.LookupId(machine.SudoCallerUID())
	if err != nil || machine.IsTrustedUser(caller.Uid) {
		return nil
	}

	dir := filepath.Join(caller.HomeDir, ".local", "bin")
	return []searchpath.Skipped{{Dir: dir, Reason: &searchpath.ExposedError{Path: caller.HomeDir, Owner: caller.Username}}}
}

// installAnsibleCommand returns the command that installs an Ansible for root. Ubuntu 22.04's own package is older than
// the collection requires, so apt's systems get the virtual environment that the check control.ansible proposes.
func installAnsibleCommand() string {
	// The errors are ignored, because apt's command serves for a system that is unknown.
	host, _ := machine.FilesOnlyHost("/")
	if system, _ := machine.ReadOS(host); system.Family() == "rhel" {
		return "  dnf install -y ansible-core"
	}
	return `  apt-get update && apt-get install -y python3-venv &&
  python3 -m venv /usr/local/lib/ansible &&
  /usr/local/lib/ansible/bin/pip install 'ansible<10' netaddr &&
  ln -sf /usr/local/lib/ansible/bin/ansible* /usr/local/bin/`
}
