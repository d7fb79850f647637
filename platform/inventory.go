package platform

import "slices"

// An Inventory is an Ansible inventory as it was written: the lint needs the lines,
// the duplicates and the order that a merged view would lose. [Inventory.Values] is
// what Ansible makes of it.
type Inventory struct {
	// File is the first file of it, as given on the command line or found in the folder
	// given; whatever is written elsewhere says so in its own File.
	File   string  `json:"file"`
	Path   string  `json:"path,omitempty"` // the same, absolute; empty when it was not read from a file
	Groups []Group `json:"groups"`
	// Others are the files read after the first, in that order.
	Others []string `json:"others,omitempty"`
	// Beside are the files of group_vars and host_vars beside the inventory, in the
	// order in which Ansible reads them.
	Beside []VarsFile `json:"beside,omitempty"`
	// BOM says that the file begins with a byte order mark, which Ansible does
	// not understand in the INI form.
	BOM bool `json:"bom,omitempty"`
	// YAML says that the file is in that form.
	YAML bool `json:"yaml,omitempty"`
	// Doubled are the keys that stand twice in a mapping of YAML. Only the last one is in
	// Groups or Beside.
	Doubled []Doubled `json:"doubled,omitempty"`
}

// Doubled is a key that stands twice.
type Doubled struct {
	Kind  KeyKind `json:"kind"`
	Key   string  `json:"key"`
	Group string  `json:"group,omitempty"` // of a host
	File  string  `json:"file,omitempty"`
	First int     `json:"first"` // the line that does not count
	Line  int     `json:"line"`
}

// KeyKind is what a key names.
type KeyKind string

// The kinds of keys.
const (
	GroupKey KeyKind = "group" // or its hosts, children or vars
	HostKey  KeyKind = "host"
	VarKey   KeyKind = "variable"
)

// A Group is one group with all that its sections say of it, in the order of the files.
type Group struct {
	Name     string  `json:"name"`
	Line     int     `json:"line"` // of its first section
	File     string  `json:"file,omitempty"`
	Hosts    []Host  `json:"hosts,omitempty"`
	Children []Child `json:"children,omitempty"`
	Vars     []Var   `json:"vars,omitempty"`
}

// A Host is one host of a group, ranges expanded, in the order of the file.
type Host struct {
	Name string `json:"name"`
	Line int    `json:"line"`
	File string `json:"file,omitempty"`
	Vars []Var  `json:"vars,omitempty"`
	// Rank orders the hosts of a file in YAML as Ansible reads them. With aliases, or a key
	// that stands twice, that is not by their lines.
	Rank int `json:"rank,omitempty"`
}

// A Child is a group that belongs to another.
type Child struct {
	Name string `json:"name"`
	Line int    `json:"line"`
	File string `json:"file,omitempty"`
}

// A Var is a variable of a host or of a group.
type Var struct {
	Key   string `json:"key"`
	Value string `json:"value"`
	Line  int    `json:"line"`
	File  string `json:"file,omitempty"`
	// Opaque is why the value is not known here; empty when it is.
	Opaque Opaque `json:"opaque,omitempty"`
}

// Opaque is why only Ansible knows a value.
type Opaque string

// The reasons.
const (
	Templated Opaque = "a template"
	Vaulted   Opaque = "encrypted with Ansible Vault"
)

// A VarsFile is a file of variables of a group or a host, beside an inventory.
type VarsFile struct {
	File   string `json:"file"`
	Source int    `json:"source,omitempty"` // beside which of the inventories given
	Group  string `json:"group,omitempty"`
	Host   string `json:"host,omitempty"`
	Vars   []Var  `json:"vars,omitempty"`
	// Vaulted: all of it is encrypted, and may set anything.
	Vaulted bool `json:"vaulted,omitempty"`
}

// Hidden replaces the value of a variable that is not [Inventory.Needed], and of one whose
// name promises a secret, even if a template leads to it.
const Hidden = "(hidden)"

// Group finds a group by its exact name.
func (inv *Inventory) Group(name string) (Group, bool) {
	i := slices.IndexFunc(inv.Groups, func(g Group) bool { return g.Name == name })
	if i < 0 {
		return Group{}, false
	}
	return inv.Groups[i], true
}

// Members are the hosts of the group and of its child groups, as Ansible's
// groups[name] holds them: each once, those of the group itself first. All hosts are
// in all; those of no other group are ungrouped.
func (inv *Inventory) Members(name string) []Host {
	groups := make(map[string]Group, len(inv.Groups))
	for _, g := range inv.Groups {
		groups[g.Name] = g
	}
	var out []Host
	seen, visited := map[string]bool{}, map[string]bool{name: true}
	queue := []string{name}
	if name == allGroup {
		for _, g := range inv.Groups {
			queue = append(queue, g.Name)
		}
	}
	if name == ungrouped {
		queue = append(queue, allGroup)
		for _, g := range inv.Groups {
			for _, h := range g.Hosts {
				seen[h.Name] = seen[h.Name] || g.Name != ungrouped && g.Name != allGroup
			}
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		g := groups[queue[0]]
		for _, h := range g.Hosts {
			if !seen[h.Name] {
				seen[h.Name] = true
				out = append(out, h)
			}
		}
		for _, c := range g.Children {
			if !visited[c.Name] {
				visited[c.Name] = true
				queue = append(queue, c.Name)
			}
		}
	}
	return out
}

// lookup finds what variables say of a key; the last one wins, as in Ansible.
func lookup(vars []Var, key string) (Var, bool) {
	for _, v := range slices.Backward(vars) {
		if v.Key == key {
			return v, true
		}
	}
	return Var{}, false
}
