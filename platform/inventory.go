package platform

import "slices"

// An Inventory is an Ansible inventory as it was written. It keeps line numbers, duplicates and order, because
// the inventory checks need them. [Inventory.VarByHost] returns the merged values that Ansible would use.
type Inventory struct {
	// File is the path of the first inventory file, as given on the command line or found in a given directory. Groups,
	// hosts and variables also have a field File, which is empty if they come from this first file.
	File string `json:"file"`

	// Path is the absolute path of the first inventory file. It is empty if the inventory was not read from disk.
	Path string `json:"path,omitempty"`

	// IsHostList is set if File is no path, but host names with commas between them.
	IsHostList bool `json:"is_host_list,omitempty"`

	Groups []InventoryGroup `json:"groups"`

	// Others lists the inventory files after the first, in the order in which they were read.
	Others []string `json:"others,omitempty"`

	// Beside lists the group_vars and host_vars files next to the inventory, in the order in which Ansible reads them.
	Beside []VarsFile `json:"beside,omitempty"`

	// BOM is true if the first file is in INI format and starts with a byte order mark, which Ansible rejects.
	BOM bool `json:"bom,omitempty"`

	// YAML is true if the first file is in YAML format rather than INI.
	YAML bool `json:"yaml,omitempty"`

	// Doubled lists the keys that occur twice in one YAML mapping.
	// As in Ansible, only the last occurrence takes effect, so the rest of the Inventory omits the earlier one.
	Doubled []DuplicateKey `json:"doubled,omitempty"`

	// Evaluated holds the values that Ansible has determined during a fleet run, by host and variable. They take
	// precedence over the files. It is nil if Ansible was not asked.
	Evaluated map[string]map[string]string `json:"evaluated,omitempty"`

	// Excluded lists the hosts that Ansible's --limit has left out of a fleet run.
	Excluded []string `json:"excluded,omitempty"`
}

// A DuplicateKey is a key that occurs twice in one YAML mapping.
type DuplicateKey struct {
	Kind  KeyKind `json:"kind"`
	Key   string  `json:"key"`
	Group string  `json:"group,omitempty"` // Group is the enclosing group if the key is a host.
	File  string  `json:"file,omitempty"`
	First int     `json:"first"` // First is the line of the earlier occurrence, which Ansible ignores.
	Line  int     `json:"line"`
}

// KeyKind tells whether a key in a YAML inventory names a group, a host or a variable.
type KeyKind string

// These are the kinds of keys in a YAML inventory.
const (
	KeyKindGroupName    KeyKind = "group" // KeyKindGroupName also covers a group's keys "hosts", "children" and "vars".
	KeyKindHostName     KeyKind = "host"
	KeyKindVariableName KeyKind = "variable"
)

// An InventoryGroup is an Ansible group with the contents of all its sections, in file order.
type InventoryGroup struct {
	Name     string          `json:"name"`
	Line     int             `json:"line"` // Line is the line of the group's first section.
	File     string          `json:"file,omitempty"`
	Hosts    []InventoryHost `json:"hosts,omitempty"`
	Children []ChildGroup    `json:"children,omitempty"`
	Vars     []InventoryVar  `json:"vars,omitempty"`
}

// An InventoryHost is one mention of a host in an inventory group. A host range such as mta[1:3] yields three
// InventoryHosts.
type InventoryHost struct {
	Name string         `json:"name"`
	Line int            `json:"line"`
	File string         `json:"file,omitempty"`
	Vars []InventoryVar `json:"vars,omitempty"`

	// Rank is the host's position in the order in which Ansible reads the hosts of a YAML file. That order can differ
	// from the order of the lines if the file has aliases or duplicate keys.
	Rank int `json:"rank,omitempty"`
}

// A ChildGroup is the mention of a group as a member of another group.
type ChildGroup struct {
	Name string `json:"name"`
	Line int    `json:"line"`
	File string `json:"file,omitempty"`
}

// An InventoryVar is an Ansible variable of a host or a group.
type InventoryVar struct {
	Key   string `json:"key"`
	Value string `json:"value"`
	Line  int    `json:"line"`
	File  string `json:"file,omitempty"`

	// Opaque is the reason why only Ansible can determine the value. It is empty if the value is known.
	Opaque OpaqueReason `json:"opaque,omitempty"`
}

// An OpaqueReason explains why only Ansible can determine the value of a variable.
type OpaqueReason string

// These are the reasons why the value of an inventory variable can be unknown.
const (
	OpaqueTemplated OpaqueReason = "a template"
	OpaqueVaulted   OpaqueReason = "encrypted with Ansible Vault"
)

// A VarsFile is a file in group_vars or host_vars. Either Group or Host is set.
type VarsFile struct {
	File string `json:"file"`

	// Source tells which inventory this variables file lies next to. It is an index into the list of inventory paths
	// that was given to [ReadInventory].
	Source int `json:"source,omitempty"`

	Group string         `json:"group,omitempty"`
	Host  string         `json:"host,omitempty"`
	Vars  []InventoryVar `json:"vars,omitempty"`

	// Vaulted is true if the whole file is encrypted with Ansible Vault, so that its variables are not known.
	Vaulted bool `json:"vaulted,omitempty"`
}

// HiddenValue is the text that replaces the value of an inventory variable in two cases:
//   - No check needs the variable (see [Inventory.WithOnlyNeededValues]).
//   - The variable's name suggests a secret. This applies even if a needed variable refers to it in a Jinja template.
const HiddenValue = "(hidden)"

// Ansible defines these two groups implicitly.
const (
	// implicitGroupAll is the Ansible group that contains every host.
	implicitGroupAll = "all"
	// implicitGroupUngrouped is the Ansible group of the hosts that are in no other group, such as those before any
	// section.
	implicitGroupUngrouped = "ungrouped"
)

// Group returns the group with exactly this name.
func (inv *Inventory) Group(name string) (InventoryGroup, bool) {
	i := slices.IndexFunc(inv.Groups, func(group InventoryGroup) bool { return group.Name == name })
	if i < 0 {
		return InventoryGroup{}, false
	}
	return inv.Groups[i], true
}

// Members returns the hosts of a group and of its descendant groups, like Ansible's groups[name].
// Each host appears once, and the group's own hosts come first. The implicit groups "all" and "ungrouped" work too.
func (inv *Inventory) Members(name string) []InventoryHost {
	groupsByName := make(map[string]InventoryGroup, len(inv.Groups))
	for _, group := range inv.Groups {
		groupsByName[group.Name] = group
	}

	queue := []string{name}
	skipHost := map[string]bool{}
	switch name {
	case implicitGroupAll:
		for _, group := range inv.Groups {
			queue = append(queue, group.Name)
		}
	case implicitGroupUngrouped:
		queue = append(queue, implicitGroupAll)
		skipHost = inv.hostsInExplicitGroups()
	}

	var members []InventoryHost
	queued := map[string]bool{name: true}
	for ; len(queue) > 0; queue = queue[1:] {
		group := groupsByName[queue[0]]
		for _, host := range group.Hosts {
			if !skipHost[host.Name] {
				skipHost[host.Name] = true
				members = append(members, host)
			}
		}

		for _, child := range group.Children {
			if !queued[child.Name] {
				queued[child.Name] = true
				queue = append(queue, child.Name)
			}
		}
	}
	return members
}

// hostsInExplicitGroups returns the set of hosts that are listed in a group other than "all" and "ungrouped".
func (inv *Inventory) hostsInExplicitGroups() map[string]bool {
	hosts := map[string]bool{}
	for _, group := range inv.Groups {
		if group.Name == implicitGroupUngrouped || group.Name == implicitGroupAll {
			continue
		}
		for _, host := range group.Hosts {
			hosts[host.Name] = true
		}
	}
	return hosts
}

// fileReadOrder maps the name of each inventory file to the file's position in reading order. The first file is not in
// the map. Its hosts and groups store "" as their file name, and looking up "" correctly yields position 0.
func (inv *Inventory) fileReadOrder() map[string]int {
	positions := map[string]int{}
	for i, file := range inv.Others {
		positions[file] = i + 1
	}
	return positions
}

// findLastVar returns the last variable with the key, because the last assignment wins in Ansible.
func findLastVar(vars []InventoryVar, key string) (InventoryVar, bool) {
	for _, variable := range slices.Backward(vars) {
		if variable.Key == key {
			return variable, true
		}
	}
	return InventoryVar{}, false
}
