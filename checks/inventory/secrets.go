package inventory

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/permissions"
)

// secretFileSuffixes name the password files that the playbooks generate. Each is appended to the inventory's path.
var secretFileSuffixes = []string{"_postgrespassword", "_ldap_password", "_consulpassword", replicaPasswordSuffix}

// replicaPasswordSuffix names the password file that only the Patroni playbook generates.
const replicaPasswordSuffix = "_postgresreplicapassword"

// inventoryParams tells the probe where the inventory is.
type inventoryParams struct {
	// Path is empty if the inventory was not read from a file.
	Path string `json:"path"`
}

// secretFilesData describes the password files next to the inventory on one machine.
type secretFilesData struct {
	InventoryExists bool `json:"visible"`
	// StatErr is set if the probe could not tell whether the inventory file exists.
	StatErr checks.ProbeError `json:"unseen,omitzero"`
	Files   []secretFile      `json:"secrets,omitempty"`
}

// A secretFile holds the metadata of one generated password file.
type secretFile struct {
	Suffix      string            `json:"suffix"`
	Present     bool              `json:"present"`
	Size        int64             `json:"size,omitempty"`
	Permissions fs.FileMode       `json:"mode,omitempty"`
	StatErr     checks.ProbeError `json:"unseen,omitzero"`
	// Target is set if others than the owner have access.
	Target permissions.Target `json:"target,omitzero"`
}

type secretFilesResult = checks.ProbeResult[inventoryParams, secretFilesData]

// inventoryTargets returns what the probe for password files examines: one probe target with the inventory's path. It
// returns no probe target if no inventory was given.
func inventoryTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[inventoryParams], error) {
	inventory := scope.Topology.Inventory
	if inventory == nil {
		return nil, nil
	}
	return []checks.Target[inventoryParams]{{Name: inventory.File, Ask: inventoryParams{Path: inventory.Path}}}, nil
}

// observeSecretFiles records the size and the permissions of the password files, and never reads their content.
// Errors are stored in the data instead of being returned, because they must not make the other checks unknown.
func observeSecretFiles(
	_ context.Context, host checks.Host, target checks.Target[inventoryParams],
) (secretFilesData, error) {
	var data secretFilesData
	inventoryPath := target.Ask.Path
	if inventoryPath == "" {
		return data, nil
	}

	var err error
	if data.InventoryExists, err = host.Exists(inventoryPath); err != nil {
		data.StatErr = checks.ClassifyError(err)
	}
	if !data.InventoryExists {
		return data, nil
	}

	for _, suffix := range secretFileSuffixes {
		data.Files = append(data.Files, statSecretFile(host, inventoryPath, suffix))
	}
	return data, nil
}

func statSecretFile(host checks.Host, inventoryPath, suffix string) secretFile {
	info, err := fs.Stat(host.Files, strings.TrimPrefix(inventoryPath, "/")+suffix)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return secretFile{Suffix: suffix}
	case err != nil:
		return secretFile{Suffix: suffix, StatErr: checks.ClassifyError(err)}
	}

	file := secretFile{Suffix: suffix, Present: true, Size: info.Size(), Permissions: info.Mode().Perm()}
	if file.Permissions&0o077 != 0 {
		// Whoever checks an inventory also pastes its fixes, and need not be root.
		file.Target = permissions.ObserveOwn(host.Files, inventoryPath+suffix)
	}
	return file
}

// judgeSecrets judges the password files on one machine. The files belong on the machine that runs the playbooks,
// so a Carbonio node that merely has a copy of the inventory does not need them.
func (l *linter) judgeSecrets(result secretFilesResult) {
	name := path.Base(l.inventory.File)
	data, ok := result.Data()

	hasNoFiles := !slices.ContainsFunc(data.Files, secretFile.mayExist)
	_, isPlatformNode := l.scope.Topology.Node(result.Vantage)
	installed := result.Vantage != "" && l.scope.Vantage(result.Vantage).Phase == checks.Health

	switch {
	case !ok:
		l.addFinding(secretFilesCheck.UnknownFromProbe(result, name))
	case data.StatErr.Code != "":
		l.addFinding(secretFilesCheck.CouldNotCheck(result, name, "%s", data.StatErr))
	case !data.InventoryExists:
		l.addFinding(secretFilesCheck.Skip(result, name,
			"the inventory and its password files are not on this machine"))
	case hasNoFiles && !installed:
		l.addFinding(secretFilesCheck.Skip(result, name,
			"there are no password files yet, because Carbonio's installer creates them on its first run"))
	case hasNoFiles && isPlatformNode:
		l.addFinding(secretFilesCheck.Skip(result, name,
			"this copy of the inventory has no password files, but they are needed only on the Ansible control node"))

	default:
		for _, file := range data.Files {
			if l.expectsSecretFile(file.Suffix, installed) || file.mayExist() {
				l.addFinding(judgeSecretFile(result, file, name+file.Suffix))
			}
		}
	}
}

// expectsSecretFile reports whether the password file with the given suffix must already exist.
//
// With a standard inventory, the files are required only once Carbonio is installed, because a first playbook run may
// have stopped halfway. With a redundant inventory they are always required, because the redundancy playbooks run only
// after a complete installation. The password file of the PostgreSQL replica is required only on an installed,
// redundant platform.
func (l *linter) expectsSecretFile(suffix string, installed bool) bool {
	if suffix == replicaPasswordSuffix {
		return installed && l.isRedundant()
	}
	return installed || l.isRedundant()
}

// mayExist reports whether the file exists or could not be examined.
func (f secretFile) mayExist() bool { return f.Present || f.StatErr.Code != "" }

func judgeSecretFile(result secretFilesResult, file secretFile, name string) checks.Finding {
	mode := fmt.Sprintf("mode %04o", file.Permissions&fs.ModePerm)
	chmodRemedy := permissions.SetMode(file.Target.Or(result.Target.Ask.Path+file.Suffix), "600").
		Remedy(checks.Fixf("Make the file readable only by its owner."))

	switch {
	case file.StatErr.Code != "":
		return secretFilesCheck.CouldNotCheck(result, name, "%s", file.StatErr)
	case !file.Present && file.Suffix == replicaPasswordSuffix:
		return secretFilesCheck.Warn(result, name,
			"%s is missing, so the Patroni playbook would generate a wrong password if Patroni is already installed",
			name)
	case !file.Present:
		return secretFilesCheck.Fail(result, name,
			"the file %s is missing, so Carbonio's installer will fail or generate the wrong password", name)
	case file.Size == 0:
		return secretFilesCheck.Fail(result, name, "%s is empty", name)

	case file.Permissions&0o004 != 0:
		return secretFilesCheck.Fail(result, name, "all users on this machine can read %s", name).
			Got("%s", mode).
			Want("mode 0600").
			WithRemedy(chmodRemedy)
	case file.Permissions&0o040 != 0:
		return secretFilesCheck.Warn(result, name, "%s is readable by its group", name).
			Got("%s", mode).
			Want("mode 0600").
			WithRemedy(chmodRemedy)
	}
	return secretFilesCheck.Pass(result, name, "%s exists, and only its owner can read it", name).Got("%s", mode)
}
