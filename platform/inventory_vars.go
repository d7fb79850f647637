// This file computes the values of inventory variables according to Ansible's precedence rules:
// https://docs.ansible.com/ansible/latest/playbook_guide/playbooks_variables.html#understanding-variable-precedence

package platform

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

// maxJinjaReferenceDepth limits the length of a chain of templates that refer to each other.
const maxJinjaReferenceDepth = 8

// defaultGroupPriority is the priority of an Ansible group that does not set ansible_group_priority.
const defaultGroupPriority = 1

// VarByHost returns the variable as the playbooks see it, for each host that has it.
// From lowest to highest precedence, a value comes from:
//
//  1. the vars of groups in the inventory itself, starting with the group "all"
//  2. group_vars/all
//  3. the other files in group_vars
//  4. the host's own lines in the inventory
//  5. host_vars
//  6. [Inventory.Evaluated]
//
// Within one level, the last assignment wins. An encrypted file counts as empty, because most hold only passwords;
// see [Inventory.UnreadVaultFile].
func (inv *Inventory) VarByHost(key string) map[string]InventoryVar {
	return inv.resolveVar(key, maxJinjaReferenceDepth)
}

// resolveVar implements VarByHost. It follows templates to at most depthLeft further variables.
func (inv *Inventory) resolveVar(key string, depthLeft int) map[string]InventoryVar {
	byHost := map[string]InventoryVar{}
	groupOrder := inv.groupsByPrecedence()

	for _, name := range groupOrder {
		group, _ := inv.Group(name)
		if variable, ok := findLastVar(group.Vars, key); ok {
			inv.assignToMembers(byHost, name, variable)
		}
	}

	for _, file := range inv.groupVarsFilesByPrecedence(groupOrder) {
		if variable, ok := findLastVar(file.Vars, key); ok {
			inv.assignToMembers(byHost, file.Group, variable)
		}
	}

	for _, host := range inv.hostsThatSetVar(key) {
		byHost[host.Name], _ = findLastVar(host.Vars, key)
	}

	for _, file := range inv.Beside {
		if variable, ok := findLastVar(file.Vars, key); ok && file.Host != "" {
			byHost[file.Host] = variable
		}
	}

	inv.expandTemplates(byHost, depthLeft)
	inv.applyEvaluatedValues(byHost, key)
	return byHost
}

// applyEvaluatedValues replaces the variables in byHost by the values that Ansible has determined. A variable loses its
// file and line if the value cannot come from there.
func (inv *Inventory) applyEvaluatedValues(byHost map[string]InventoryVar, key string) {
	for host, values := range inv.Evaluated {
		value, wasEvaluated := values[key]
		written, isWritten := byHost[host]

		switch {
		case !wasEvaluated, isWritten && value == HiddenValue:
		case isWritten && (written.Opaque != "" || written.Value == value):
			byHost[host] = InventoryVar{Key: key, Value: value, Line: written.Line, File: written.File}
		default:
			byHost[host] = InventoryVar{Key: key, Value: value}
		}
	}
}

// UnreadVaultFile returns an encrypted file that may set further variables for the host. It returns "" if there is
// none, or if Ansible has evaluated the host's variables.
func (inv *Inventory) UnreadVaultFile(host string) string {
	if _, wasEvaluated := inv.Evaluated[host]; wasEvaluated {
		return ""
	}

	isHost := func(member InventoryHost) bool { return member.Name == host }
	for _, file := range inv.Beside {
		if file.Vaulted && (file.Host == host || file.Group != "" && slices.ContainsFunc(inv.Members(file.Group), isHost)) {
			return file.File
		}
	}
	return ""
}

// hostsThatSetVar returns the host entries that set the variable, in the order in which Ansible reads them.
func (inv *Inventory) hostsThatSetVar(key string) []*InventoryHost {
	var hosts []*InventoryHost
	for _, group := range inv.Groups {
		for i, host := range group.Hosts {
			if _, ok := findLastVar(host.Vars, key); ok {
				hosts = append(hosts, &group.Hosts[i])
			}
		}
	}

	fileOrder := inv.fileReadOrder()
	slices.SortStableFunc(hosts, func(a, b *InventoryHost) int {
		return cmp.Or(fileOrder[a.File]-fileOrder[b.File], a.Rank-b.Rank, a.Line-b.Line)
	})
	return hosts
}

// KnownValuesByHost returns the value of a variable for each host that has it.
// It omits hosts for which only Ansible can determine the value.
func (inv *Inventory) KnownValuesByHost(key string) map[string]string {
	values := map[string]string{}
	for host, variable := range inv.VarByHost(key) {
		if variable.Opaque == "" {
			values[host] = variable.Value
		}
	}
	return values
}

// GroupVar returns a variable as the playbooks see it on the first host of the component's group.
// If the group has no hosts, it returns the variable of the group itself or, failing that, of the group "all".
func (inv *Inventory) GroupVar(component Component, key string) (InventoryVar, bool) {
	if members := inv.Members(string(component)); len(members) > 0 {
		variable, ok := inv.VarByHost(key)[members[0].Name]
		return variable, ok
	}

	for _, name := range []string{string(component), implicitGroupAll} {
		group, _ := inv.Group(name)
		if variable, ok := findLastVar(group.Vars, key); ok {
			return variable, true
		}
	}
	return InventoryVar{}, false
}

// assignToMembers stores the variable in byHost for every member of the group.
func (inv *Inventory) assignToMembers(byHost map[string]InventoryVar, group string, variable InventoryVar) {
	for _, host := range inv.Members(group) {
		byHost[host.Name] = variable
	}
}

// groupVarsFilesByPrecedence returns the group_vars files from lowest to highest precedence. The files of the group
// "all" come first. The other files follow in the order of the inventories that they lie next to. Files next to the
// same inventory are sorted by the position of their group in groupOrder.
func (inv *Inventory) groupVarsFilesByPrecedence(groupOrder []string) []VarsFile {
	files := xslices.Filter(inv.Beside, func(file VarsFile) bool { return file.Group != "" })

	slices.SortStableFunc(files, func(a, b VarsFile) int {
		byGroup := slices.Index(groupOrder, a.Group) - slices.Index(groupOrder, b.Group)
		if (a.Group == implicitGroupAll) != (b.Group == implicitGroupAll) {
			return byGroup
		}
		return cmp.Or(cmp.Compare(a.Source, b.Source), byGroup)
	})
	return files
}

// groupsByPrecedence returns the names of all groups from lowest to highest precedence. The group "all" comes first.
// The rest are ordered by their depth below it, then by ansible_group_priority, and then by name.
func (inv *Inventory) groupsByPrecedence() []string {
	type rankedGroup struct {
		name     string
		depth    int
		priority int
	}

	depths := inv.groupDepths()
	var ranked []rankedGroup
	for _, group := range inv.Groups {
		if group.Name != implicitGroupAll {
			ranked = append(ranked, rankedGroup{group.Name, depths[group.Name], group.priority()})
		}
	}
	if _, exists := inv.Group(implicitGroupUngrouped); !exists {
		ranked = append(ranked, rankedGroup{name: implicitGroupUngrouped, depth: 1, priority: defaultGroupPriority})
	}

	slices.SortStableFunc(ranked, func(a, b rankedGroup) int {
		return cmp.Or(cmp.Compare(a.depth, b.depth), cmp.Compare(a.priority, b.priority), cmp.Compare(a.name, b.name))
	})

	names := []string{implicitGroupAll}
	for _, group := range ranked {
		names = append(names, group.name)
	}
	return names
}

// priority returns the group's ansible_group_priority, or the default if that is missing or not a number.
func (g InventoryGroup) priority() int {
	if variable, ok := findLastVar(g.Vars, "ansible_group_priority"); ok {
		if priority, err := strconv.Atoi(variable.Value); err == nil {
			return priority
		}
	}
	return defaultGroupPriority
}

// groupDepths returns, for each group, the length of the longest path to it from the group "all".
func (inv *Inventory) groupDepths() map[string]int {
	children := map[string][]ChildGroup{}
	for _, group := range inv.Groups {
		children[group.Name] = group.Children
	}

	depths := map[string]int{}
	var descend func(name string, depth int)
	descend = func(name string, depth int) {
		// Skip a group that already has this depth or a greater one. The depths of its descendants cannot grow either.
		if depth <= depths[name] {
			return
		}

		depths[name] = depth
		for _, child := range children[name] {
			descend(child.Name, depth+1)
		}
	}

	for _, group := range inv.Groups {
		if group.Name != implicitGroupAll {
			descend(group.Name, 1)
		}
	}
	return depths
}

// varReferencePattern matches a Jinja template that consists of nothing but a variable name, such as {{ domain }}.
var varReferencePattern = lazyregexp.New(`\{\{\s*([A-Za-z_]\w*)\s*\}\}`)

// expandTemplates replaces references such as {{ domain }} in the variables of byHost by the referenced values.
// A variable stays unchanged, with its value marked as unknown, unless all of its templates can be expanded.
func (inv *Inventory) expandTemplates(byHost map[string]InventoryVar, depthLeft int) {
	if depthLeft == 0 {
		return
	}

	resolved := map[string]map[string]InventoryVar{}
	for host, variable := range byHost {
		if variable.Opaque != OpaqueTemplated || !isJinjaTemplate(variable.Value) {
			continue
		}

		expanded := varReferencePattern.ReplaceAllStringFunc(variable.Value, func(reference string) string {
			name := varReferencePattern.FindStringSubmatch(reference)[1]
			if resolved[name] == nil {
				resolved[name] = inv.resolveVar(name, depthLeft-1)
			}

			referenced, ok := resolved[name][host]
			if !ok || referenced.Opaque != "" || referenced.Value == HiddenValue {
				return reference
			}

			// Ansible renders None as an empty string when it is only part of a longer value.
			if referenced.Value == pythonNone && reference != variable.Value {
				return ""
			}
			return referenced.Value
		})

		if !isJinjaTemplate(expanded) {
			variable.Value = expanded
			variable.Opaque = ""
			byHost[host] = variable
		}
	}
}

func isJinjaTemplate(value string) bool {
	return strings.Contains(value, "{{") || strings.Contains(value, "{%")
}
