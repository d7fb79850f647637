package fleetrun

import (
	"fmt"
	"os/user"
	"path/filepath"

	"carbonio-check/fleet"
	"carbonio-check/internal/searchpath"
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
		"Install an Ansible that only root can change, and run this command again:\n\n  %s",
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

// installAnsibleCommand returns the command that installs this machine's own package of Ansible.
func installAnsibleCommand() string {
	// The errors are ignored, because apt's command serves for a system that is unknown.
	host, _ := machine.FilesOnlyHost("/")
	if system, _ := machine.ReadOS(host); system.Family() == "rhel" {
		return "dnf install -y ansible-core"
	}
	return "apt-get update && apt-get install -y ansible-core"
}
