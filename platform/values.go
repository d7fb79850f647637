package platform

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// What Ansible makes of the variables of an inventory:
// https://docs.ansible.com/ansible/latest/playbook_guide/playbooks_variables.html#understanding-variable-precedence

const allGroup = "all"

// Values gives a variable as the playbooks see it for each host that has one. From
// weak to strong: of the groups where they are declared, those of all first, then of
// group_vars/all, of group_vars, of the host's own lines, and of host_vars. What is
// said later wins.
func (inv *Inventory) Values(key string) map[string]Var {
	return inv.values(key, mostTemplates)
}

// mostTemplates bounds how many templates may lead to a value.
const mostTemplates = 8

func (inv *Inventory) values(key string, depth int) map[string]Var {
	out := map[string]Var{}
	groups := inv.ordered()
	for _, name := range groups {
		g, _ := inv.Group(name)
		if v, ok := lookup(g.Vars, key); ok {
			inv.set(out, name, v)
		}
	}
	for _, f := range inv.besideGroups(groups) {
		if v, ok := f.lookup(key); ok {
			inv.set(out, f.Group, v)
		}
	}
	for _, h := range inv.hostsWith(key) {
		out[h.Name], _ = lookup(h.Vars, key)
	}
	for _, f := range inv.Beside {
		if v, ok := f.lookup(key); ok && f.Host != "" {
			out[f.Host] = v
		}
	}
	inv.evaluate(out, depth)
	return out
}

// hostsWith are the lines of hosts that set a variable, in the order in which Ansible reads them.
func (inv *Inventory) hostsWith(key string) []*Host {
	var out []*Host
	for _, g := range inv.Groups {
		for i, h := range g.Hosts {
			if _, ok := lookup(h.Vars, key); ok {
				out = append(out, &g.Hosts[i])
			}
		}
	}
	files := map[string]int{} // the first has no name
	for i, name := range inv.Others {
		files[name] = i + 1
	}
	slices.SortStableFunc(out, func(a, b *Host) int { return cmp.Or(files[a.File]-files[b.File], a.Rank-b.Rank, a.Line-b.Line) })
	return out
}

// HostVars gives the value of a variable for each host for which it is known.
func (inv *Inventory) HostVars(key string) map[string]string {
	out := map[string]string{}
	for host, v := range inv.Values(key) {
		if v.Opaque == "" {
			out[host] = v.Value
		}
	}
	return out
}

// GroupVar is a variable as the playbooks see it on the first host of a group; for a
// group without hosts it is what the group itself is given.
func (inv *Inventory) GroupVar(c Component, key string) (Var, bool) {
	values := inv.Values(key)
	for _, h := range inv.Members(string(c)) {
		v, ok := values[h.Name]
		return v, ok
	}
	for _, name := range []string{string(c), allGroup} {
		g, _ := inv.Group(name)
		if v, ok := lookup(g.Vars, key); ok {
			return v, true
		}
	}
	return Var{}, false
}

// lookup finds what the file says of a key. One that is encrypted may say anything.
func (f VarsFile) lookup(key string) (Var, bool) {
	if f.Vaulted {
		return Var{Key: key, File: f.File, Opaque: Vaulted}, true
	}
	return lookup(f.Vars, key)
}

// set gives a variable to the hosts of a group.
func (inv *Inventory) set(values map[string]Var, group string, v Var) {
	for _, h := range inv.Members(group) {
		values[h.Name] = v
	}
}

// besideGroups are the files of group_vars from weak to strong: those of all first,
// then by the inventory beside which they are, and by group.
func (inv *Inventory) besideGroups(groups []string) []VarsFile {
	out := slices.DeleteFunc(slices.Clone(inv.Beside), func(f VarsFile) bool { return f.Group == "" })
	slices.SortStableFunc(out, func(a, b VarsFile) int {
		if (a.Group == allGroup) != (b.Group == allGroup) {
			return slices.Index(groups, a.Group) - slices.Index(groups, b.Group)
		}
		return cmp.Or(cmp.Compare(a.Source, b.Source), slices.Index(groups, a.Group)-slices.Index(groups, b.Group))
	})
	return out
}

// ordered are the names of all groups from weak to strong: by their depth below all,
// by ansible_group_priority, by name.
func (inv *Inventory) ordered() []string {
	type rank struct {
		name            string
		depth, priority int
	}
	depths := inv.depths()
	ranks := []rank{{allGroup, 0, 1}}
	for _, g := range inv.Groups {
		if g.Name == allGroup {
			continue
		}
		r := rank{g.Name, depths[g.Name], 1}
		if v, ok := lookup(g.Vars, "ansible_group_priority"); ok {
			if n, err := strconv.Atoi(v.Value); err == nil {
				r.priority = n
			}
		}
		ranks = append(ranks, r)
	}
	if !slices.ContainsFunc(ranks, func(r rank) bool { return r.name == ungrouped }) {
		ranks = append(ranks, rank{ungrouped, 1, 1})
	}
	slices.SortStableFunc(ranks[1:], func(a, b rank) int {
		return cmp.Or(cmp.Compare(a.depth, b.depth), cmp.Compare(a.priority, b.priority), cmp.Compare(a.name, b.name))
	})
	var out []string
	for _, r := range ranks {
		out = append(out, r.name)
	}
	return out
}

// depths is how far each group is below all, by the longest way.
func (inv *Inventory) depths() map[string]int {
	children := map[string][]Child{}
	for _, g := range inv.Groups {
		children[g.Name] = g.Children
	}
	out := map[string]int{}
	var down func(name string, depth int)
	down = func(name string, depth int) {
		if depth <= out[name] {
			return // with what is below it
		}
		out[name] = depth
		for _, c := range children[name] {
			down(c.Name, depth+1)
		}
	}
	for _, g := range inv.Groups {
		if g.Name != allGroup {
			down(g.Name, 1)
		}
	}
	return out
}

// simpleTemplate is a template that is only the name of a variable.
var simpleTemplate = regexp.MustCompile(`\{\{\s*([A-Za-z_]\w*)\s*\}\}`)

// evaluate replaces templates that name other variables by their values, where those
// are known.
func (inv *Inventory) evaluate(values map[string]Var, depth int) {
	known := map[string]map[string]Var{}
	for host, v := range values {
		if v.Opaque != Templated || !isTemplate(v.Value) || depth == 0 {
			continue
		}
		text := simpleTemplate.ReplaceAllStringFunc(v.Value, func(template string) string {
			name := simpleTemplate.FindStringSubmatch(template)[1]
			if known[name] == nil {
				known[name] = inv.values(name, depth-1)
			}
			switch other, ok := known[name][host]; {
			case !ok || other.Opaque != "" || other.Value == Hidden:
				return template
			case other.Value == pythonNone && template != v.Value: // within a text it is nothing
				return ""
			default:
				return other.Value
			}
		})
		if !isTemplate(text) {
			v.Value, v.Opaque = text, ""
			values[host] = v
		}
	}
}

func isTemplate(text string) bool {
	return strings.Contains(text, "{{") || strings.Contains(text, "{%")
}
