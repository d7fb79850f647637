package control

import (
	"context"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
)

const (
	ansiblePlaybookProgram = "ansible-playbook"
	rootUser               = "root"
)

// controllerParams tells the controller probe where the playbooks would be run.
type controllerParams struct {
	// InventoryDir is the directory of the inventory file, which may also contain an ansible.cfg.
	InventoryDir string `json:"folder,omitempty"`
	// IsLeftOut is set on the nodes of a fleet run. The probe then examines nothing.
	IsLeftOut bool `json:"is_left_out,omitempty"`
}

// controllerData describes the Ansible installation and the collections that the current user has on a machine.
type controllerData struct {
	// User is the account that ran the probe. It matters because Ansible reads files in the user's home directory.
	User string `json:"user"`
	// Program is the path of ansible-playbook, or "" if it was not found.
	Program string          `json:"program,omitempty"`
	Ansible ansibleVersions `json:"engine,omitzero"`
	// VersionErr is set if the versions of Ansible and Python could not be determined.
	VersionErr checks.ProbeError `json:"unseen,omitzero"`
	// Collections lists Carbonio's collections and their dependencies in Ansible's search order.
	// If two have the same name, Ansible uses the first.
	Collections []collection `json:"collections,omitempty"`
	// NoPersonalCollections is set if the current user is not root and has only the system-wide Ansible collections. In
	// that case the playbooks may be run by a different user, who has different SSH keys.
	NoPersonalCollections bool `json:"foreign,omitempty"`
	// OtherUsers lists the users with Carbonio collections in their home directory, if the current user has none.
	OtherUsers []string `json:"others,omitempty"`
}

// ansibleVersions describes an Ansible installation, as reported by the Python interpreter that runs it.
type ansibleVersions struct {
	Interpreter string `json:"interpreter"`
	Python      string `json:"python"`
	Core        string `json:"core"`
	// Bundle is the version of the complete "ansible" package. It is empty if only ansible-core is installed.
	Bundle     string `json:"bundle,omitempty"`
	Virtualenv bool   `json:"virtual,omitempty"`
	HasNetaddr bool   `json:"netaddr,omitempty"`
	// CollectionDirs are the directories in Python's search path that hold bundled collections.
	CollectionDirs []string `json:"folders,omitempty"`
}

// controllerTargets returns this machine, unless the run has only a list of names, which the installer cannot use.
func controllerTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[controllerParams], error) {
	if scope.Topology.HostList != nil {
		return nil, nil
	}
	return []checks.Target[controllerParams]{{Name: scope.Self().Node, Ask: newControllerParams(scope)}}, nil
}

func newControllerParams(scope checks.Scope) controllerParams {
	if isFleetNode(scope) {
		return controllerParams{IsLeftOut: true}
	}
	if inventory := scope.Topology.Inventory; inventory != nil && inventory.Path != "" {
		return controllerParams{InventoryDir: path.Dir(inventory.Path)}
	}
	return controllerParams{}
}

func observeController(
	ctx context.Context, host checks.Host, target checks.Target[controllerParams],
) (controllerData, error) {
	if target.Ask.IsLeftOut {
		return controllerData{}, nil
	}
	data, config := inspectControllerFiles(host, target.Ask)

	// The administrator will run the ansible-playbook that the shell finds, so prefer that path.
	if output, err := host.Run(ctx, "sh", "-c", "command -v ansible-playbook"); err == nil {
		data.Program = strings.TrimSpace(output)
	}
	if data.Program == "" {
		return data, nil
	}

	var err error
	if data.Ansible, err = queryAnsibleVersions(ctx, host, data.Program, config.home); err != nil {
		data.VersionErr = checks.ClassifyError(err)
	}

	data.Collections = findCollections(host, slices.Concat(config.collectionDirs, data.Ansible.CollectionDirs))
	return data, nil
}

// inspectControllerFiles returns the part of controllerData that can be read from files, and Ansible's configuration.
// It runs no command, so other probes can cheaply call it to decide whether they apply to this machine.
func inspectControllerFiles(host checks.Host, params controllerParams) (controllerData, ansibleConfig) {
	user, home := currentUser(host)
	config := effectiveAnsibleConfig(host, params.InventoryDir, home)
	data := controllerData{User: user, Collections: findCollections(host, config.collectionDirs)}

	isInHome := func(c collection) bool { return strings.HasPrefix(c.Path, home+"/") }
	data.NoPersonalCollections = user != rootUser && !config.collectionsFromEnv &&
		!slices.ContainsFunc(data.Collections, isInHome)

	for _, dir := range []string{home + "/.local/bin", "/usr/local/bin", "/usr/bin"} {
		program := dir + "/" + ansiblePlaybookProgram
		if exists, err := host.Exists(program); err == nil && exists && data.Program == "" {
			data.Program = program
		}
	}

	if len(data.Collections) == 0 {
		data.OtherUsers = usersWithCarbonioCollections(host)
	}
	return data, config
}

// usersWithCarbonioCollections returns the users who have a Carbonio collection in their home directory.
// Home directories that cannot be read are skipped.
func usersWithCarbonioCollections(host checks.Host) []string {
	dirs, _ := host.Glob("home/*/.ansible/collections/ansible_collections/" + carbonioNamespace + "/" + carbonioNamePrefix + "*")

	var users []string
	for _, dir := range dirs {
		users = append(users, strings.Split(dir, "/")[1])
	}
	return slices.Compact(users)
}

// currentUser returns the name and the home directory of the user who runs this process.
func currentUser(host checks.Host) (name, home string) {
	uid := strconv.Itoa(host.Machine.UID())

	passwd, _ := host.ReadFile("etc/passwd")
	for line := range strings.Lines(passwd) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) == 7 && fields[2] == uid {
			return fields[0], path.Clean("/" + fields[5])
		}
	}

	// The user is missing from /etc/passwd, as happens with accounts from a directory service such as LDAP.
	if uid == "0" {
		return rootUser, "/root"
	}
	return "user " + uid, "/nonexistent"
}

// printVersionsPythonScript is a Python program that prints the versions of Python and Ansible as JSON.
// It replaces "ansible --version", because every Ansible command creates directories in the user's home.
const printVersionsPythonScript = `import importlib.util, json, os, sys
def version(name):
    try:
        from importlib import metadata
        return metadata.version(name)
    except Exception:
        return ""
try:
    from ansible.release import __version__ as core
except ImportError:
    core = ""
print(json.dumps({
    "python": ".".join(map(str, sys.version_info[:3])), "core": core, "bundle": version("ansible"),
    "virtual": sys.prefix != sys.base_prefix, "netaddr": importlib.util.find_spec("netaddr") is not None,
    "folders": [p for p in sys.path if p and os.path.isdir(os.path.join(p, "ansible_collections"))],
}))`

// queryAnsibleVersions runs printVersionsPythonScript with the Python interpreter that the given ansible-playbook uses.
func queryAnsibleVersions(ctx context.Context, host checks.Host, program, home string) (ansibleVersions, error) {
	script, err := host.ReadFile(program)
	if err != nil {
		return ansibleVersions{}, err
	}
	interpreter := pythonFromShebang(script)
	if interpreter == "" {
		return ansibleVersions{}, errors.New(program + " does not specify its Python interpreter")
	}

	output, err := host.Run(ctx, "env", "HOME="+home, interpreter, "-B", "-c", printVersionsPythonScript)
	if err != nil {
		return ansibleVersions{}, err
	}

	var versions ansibleVersions
	if err := json.Unmarshal([]byte(output), &versions); err != nil {
		return ansibleVersions{}, err
	}
	versions.Interpreter = interpreter
	return versions, nil
}

// pythonFromShebang returns the Python interpreter named in a script's "#!" line, or "" if the script is not Python.
func pythonFromShebang(script string) string {
	firstLine, _, _ := strings.Cut(script, "\n")
	command, ok := strings.CutPrefix(firstLine, "#!")
	if !ok {
		return ""
	}

	fields := strings.Fields(command)
	if len(fields) > 1 && path.Base(fields[0]) == "env" {
		fields = fields[1:]
	}
	if len(fields) == 0 || !strings.HasPrefix(path.Base(fields[0]), "python") {
		return ""
	}
	return fields[0]
}
