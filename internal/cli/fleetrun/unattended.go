package fleetrun

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"carbonio-check/internal/read/searchpath"
	"carbonio-check/machine"
)

// maxVerifiedFiles limits the files of an unattended run, because a link can lead to a large tree.
const maxVerifiedFiles = 10_000

// verifyAnsibleFiles returns an error if another user can change an inventory or Ansible's configuration. Either can
// run commands on the control node and on every node.
//
// It verifies an inventory's whole directory, because Ansible loads variables and plugins from there, and ansible.cfg
// usually names files beside it, such as a script that prints the vault password.
func verifyAnsibleFiles(inventoryPaths []string) error {
	var roots []string
	for _, path := range inventoryPaths {
		info, err := os.Stat(path)
		if err != nil && strings.Contains(path, ",") {
			// Ansible would take the list for a file, if somebody created one of that name in the current directory.
			return errors.New("--unattended needs an inventory file, and not a list of names")
		}
		if err != nil {
			return fmt.Errorf("cannot read the inventory: %w", err)
		}
		if !info.IsDir() {
			path = filepath.Dir(path)
		}
		roots = append(roots, path)
	}
	if path, exists := findAnsibleConfig(); exists {
		roots = append(roots, path)
	}

	verified := map[string]bool{}
	for _, root := range roots {
		if err := verifyTree(root, verified); err != nil {
			return fmt.Errorf("Ansible was not started because %w", err) //nolint:staticcheck // Ansible is a name.
		}
	}
	return nil
}

// findAnsibleConfig returns the configuration file that Ansible will use. See find_ini_config_file in its source.
func findAnsibleConfig() (path string, exists bool) {
	chosen := os.Getenv("ANSIBLE_CONFIG")

	// systemd sets HOME only for a service with User=. Ansible then looks the user up.
	home := os.Getenv("HOME")
	if account, err := user.Current(); home == "" && err == nil {
		home = account.HomeDir
	}

	for _, path := range []string{
		chosen, filepath.Join(chosen, "ansible.cfg"), "ansible.cfg", filepath.Join(home, ".ansible.cfg"), "/etc/ansible/ansible.cfg",
	} {
		if info, err := os.Stat(path); err == nil && !info.IsDir() {
			return path, true
		}
	}
	return "", false
}

// verifyTree returns an error if another user can change path, or anything below it. It follows links, as Ansible does.
// The set verified holds the resolved paths that need no second visit.
func verifyTree(path string, verified map[string]bool) error {
	// A link that leads nowhere is an error too, because somebody may create its target later.
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return fmt.Errorf("%s cannot be verified: %w", path, err)
	}
	if err := machine.VerifyProtected(path); err != nil || verified[resolved] {
		return err
	}

	verified[resolved] = true
	if len(verified) > maxVerifiedFiles {
		return fmt.Errorf("the inventory's directory holds more than %d files; give the inventory a directory of its own", maxVerifiedFiles)
	}

	info, err := os.Stat(path)
	if err != nil || !info.IsDir() {
		return err
	}
	// VerifyProtected accepts a sticky directory such as /tmp, but anyone can add group_vars there.
	if searchpath.IsSharedDir(info) {
		return &searchpath.ExposedError{Path: path}
	}

	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := verifyTree(filepath.Join(resolved, entry.Name()), verified); err != nil {
			return err
		}
	}
	return nil
}
