package platform

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/xslices"
)

// PlaybookVars lists the inventory variables that Carbonio's playbooks read.
var PlaybookVars = []string{
	"webmailHostname", "default_domain", "public_ip_address", "postgres_version",
	"patroni_role", "ldap_role", "broker_id", "zookeeper_id",
}

// ansibleVarsReadByChecks lists Ansible's built-in variables whose values a check reads.
var ansibleVarsReadByChecks = []string{
	"ansible_host", "ansible_ssh_host", "ansible_port", "ansible_ssh_port", "ansible_user", "ansible_ssh_user",
	"ansible_connection", "ansible_ssh_executable", "ansible_group_priority",
}

// sshArgumentVars lists the Ansible variables that hold ssh arguments. Their values are kept if the arguments change
// neither the user, the destination nor the route (see [SSHArgsOnlyTuneConnection]). Other values are hidden, because
// no check needs their text.
var sshArgumentVars = []string{"ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args"}

// WithOnlyNeededValues returns a copy of the inventory that keeps only the variable values that checks read. All other
// values become [HiddenValue], because any variable may hold a secret, whatever its name. If you make a check read
// another variable, add that variable to one of the lists in this file.
func (inv *Inventory) WithOnlyNeededValues() *Inventory {
	needed := inv.varNamesReadByChecks()

	return inv.mapVars(func(variable InventoryVar) InventoryVar {
		isHarmlessSSHArgs := slices.Contains(sshArgumentVars, variable.Key) && SSHArgsOnlyTuneConnection(variable.Value)
		if needed[variable.Key] || isHarmlessSSHArgs {
			return variable
		}

		// Keep a " #" in the hidden value, because a check reports trailing comments that have become part of a value.
		if strings.Contains(variable.Value, " #") {
			variable.Value = HiddenValue + " #"
		} else {
			variable.Value = HiddenValue
		}
		return variable
	})
}

// varNamesReadByChecks returns the set of variables that checks read, plus all variables that their templates refer to.
func (inv *Inventory) varNamesReadByChecks() map[string]bool {
	references := map[string][]string{}
	inv.mapVars(func(variable InventoryVar) InventoryVar {
		for _, match := range varReferencePattern.FindAllStringSubmatch(variable.Value, -1) {
			references[variable.Key] = append(references[variable.Key], match[1])
		}
		return variable
	})

	needed := map[string]bool{}
	for queue := slices.Concat(PlaybookVars, ansibleVarsReadByChecks); len(queue) > 0; queue = queue[1:] {
		if key := queue[0]; !needed[key] {
			needed[key] = true
			queue = append(queue, references[key]...)
		}
	}
	return needed
}

// mapVars returns a copy of the inventory in which every variable is replaced by the result of convert.
func (inv *Inventory) mapVars(convert func(InventoryVar) InventoryVar) *Inventory {
	converted := *inv

	converted.Groups = cloneAndMap(inv.Groups, func(group InventoryGroup) InventoryGroup {
		group.Vars = cloneAndMap(group.Vars, convert)
		group.Hosts = cloneAndMap(group.Hosts, func(host InventoryHost) InventoryHost {
			host.Vars = cloneAndMap(host.Vars, convert)
			return host
		})
		return group
	})

	converted.Beside = cloneAndMap(inv.Beside, func(file VarsFile) VarsFile {
		file.Vars = cloneAndMap(file.Vars, convert)
		return file
	})
	return &converted
}

// cloneAndMap returns the result of convert for each element. Unlike xslices.Map, it keeps an empty slice
// non-nil, so that an inventory without groups is still encoded as "groups": [].
func cloneAndMap[T any](elements []T, convert func(T) T) []T {
	converted := slices.Clone(elements)
	for i := range converted {
		converted[i] = convert(converted[i])
	}
	return converted
}

// SSHArgsOnlyTuneConnection reports whether ssh arguments only tune the connection, and so change neither the user,
// nor the destination, nor the route to it.
func SSHArgsOnlyTuneConnection(arguments string) bool {
	options := strings.Fields(strings.ReplaceAll(arguments, "-o ", "-o"))

	return xslices.All(options, func(option string) bool {
		return option == "-C" ||
			strings.HasPrefix(option, "-oControl") ||
			strings.HasPrefix(option, "-oServerAlive") ||
			strings.HasPrefix(option, "-oPreferredAuthentications=publickey")
	})
}
