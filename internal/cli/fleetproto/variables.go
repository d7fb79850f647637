package fleetproto

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// additionsFileName names the file, beside the nodes' results, in which the action plugin stores what it has added to the
// request's inventory. The dot hides it from the playbook that judges all files of that directory.
const additionsFileName = ".inventory"

// WantedVariables names the inventory variables that Ansible is to evaluate. Nothing else leaves a vault.
type WantedVariables struct {
	Values []string `json:"values"`
	// NamesOnly are the variables that may hold a secret. Where one is set, it gets the value Placeholder.
	NamesOnly   []string `json:"names_only"`
	Placeholder string   `json:"placeholder"`
}

// AskAnsibleForVariables makes the playbook add the variables that the checks need to the request's inventory.
func (r *Request) AskAnsibleForVariables() {
	r.Variables = &WantedVariables{
		Values: wantedValues,
		NamesOnly: []string{
			"ansible_password", "ansible_ssh_pass", "ansible_ssh_password",
			"ansible_private_key_file", "ansible_ssh_private_key_file",
			"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_ssh_executable",
		},
		Placeholder: platform.HiddenValue,
	}
}

var wantedValues = slices.Concat(platform.PlaybookVars, []string{
	"ansible_host", "ansible_ssh_host", "ansible_port", "ansible_ssh_port", "ansible_user", "ansible_ssh_user",
	"ansible_connection",
})

// hasValuesOnlyAnsibleCanRead reports whether the inventory has an encrypted file, or a needed variable that is
// encrypted or a template. Other inventories are spared the evaluation, which takes seconds for many hosts.
func hasValuesOnlyAnsibleCanRead(inventory *platform.Inventory) bool {
	if slices.ContainsFunc(inventory.Beside, func(file platform.VarsFile) bool { return file.Vaulted }) {
		return true
	}

	for _, key := range wantedValues {
		for _, variable := range inventory.VarByHost(key) {
			if variable.Opaque != "" {
				return true
			}
		}
	}
	return false
}

// ReadInventoryAdditions completes the request's inventory as the playbook has done for the nodes.
// resultsDir is the directory with the nodes' results.
func (r *Request) ReadInventoryAdditions(resultsDir string) error {
	path := filepath.Join(resultsDir, additionsFileName)
	file, err := text.OpenRegularFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // The playbook ended before it reached any node.
	}
	if err != nil {
		return err
	}
	defer file.Close()

	content, err := text.ReadLimited(path, file, MaxRequestBytes)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(content), r.Inventory)
}
