package platform

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

const (
	// maxYAMLGroupDepth limits how deeply groups may be nested in a YAML inventory.
	maxYAMLGroupDepth = 64

	maxRecordedDuplicateKeys = 100
)

var errYAMLKeyNotString = errors.New("a name must be quoted if it is a number, yes or no")

// parseYAMLInventory adds the content of an inventory file in YAML format to the inventory. It follows
// https://docs.ansible.com/ansible/latest/collections/ansible/builtin/yaml_inventory.html.
func (p *inventoryParser) parseYAMLInventory(content string) error {
	root, err := parseYAMLLikeAnsible(p.path, content)
	if err != nil {
		return err
	}

	var walker yamlWalker
	groups, err := walker.mappingEntries(root, maxYAMLGroupDepth)
	if err != nil {
		return p.errorWithFileAndLine(err)
	}

	for _, group := range groups {
		if err := p.parseYAMLGroup(&walker, group, maxYAMLGroupDepth); err != nil {
			return p.errorWithFileAndLine(err)
		}
	}
	return nil
}

// recordIfDuplicate records a YAML key as a duplicate if the same key occurs earlier in the same mapping. YAML aliases
// can make the parser visit one mapping several times, but each duplicate is recorded only once.
func (p *inventoryParser) recordIfDuplicate(entry yamlMappingEntry, kind KeyKind) {
	if entry.overriddenLine <= 0 || len(p.inventory.Doubled) >= maxRecordedDuplicateKeys {
		return
	}

	duplicate := DuplicateKey{
		Kind:  kind,
		Key:   entry.key,
		File:  p.recordedFile,
		First: entry.overriddenLine,
		Line:  entry.line,
	}
	if kind == KeyKindHostName {
		duplicate.Group = p.groupName
	}

	if !slices.Contains(p.inventory.Doubled, duplicate) {
		p.inventory.Doubled = append(p.inventory.Doubled, duplicate)
	}
}

// parseYAMLGroup adds a group with its hosts, variables and child groups to the inventory.
func (p *inventoryParser) parseYAMLGroup(walker *yamlWalker, group yamlMappingEntry, depthLeft int) error {
	p.line = group.line
	switch {
	case depthLeft == 0:
		return errYAMLTooDeep
	case !group.isStringKey:
		return errYAMLKeyNotString
	case !groupNameLinePattern.MatchString(group.key):
		return errors.New("expected the name of a group")
	}
	p.recordIfDuplicate(group, KeyKindGroupName)

	p.sectionKind = hostsSection
	if err := p.enterGroup(group.key); err != nil {
		return err
	}
	p.declaredGroups[group.key] = true

	sections, err := walker.mappingEntries(group.value, maxYAMLGroupDepth)
	if err != nil {
		return err
	}
	for _, section := range sections {
		if err := p.parseYAMLSection(walker, group.key, section, depthLeft); err != nil {
			return err
		}
	}
	return nil
}

// parseYAMLSection parses the "hosts", "children" or "vars" key of the named group.
func (p *inventoryParser) parseYAMLSection(
	walker *yamlWalker,
	groupName string,
	section yamlMappingEntry,
	depthLeft int,
) error {
	p.groupName = groupName
	p.line = section.line
	if section.key != hostsSection && section.key != childrenSection && section.key != varsSection {
		return fmt.Errorf("expected hosts, children or vars in the group %s, found %.80q", groupName, section.key)
	}
	p.recordIfDuplicate(section, KeyKindGroupName)

	entries, err := walker.sectionEntries(section.value)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		// Parsing a child group changes the current group, so it is set again for each entry.
		p.groupName = groupName
		p.line = entry.line

		switch section.key {
		case hostsSection:
			err = p.parseYAMLHost(walker, entry)
		case varsSection:
			err = p.parseYAMLGroupVar(walker, entry)
		case childrenSection:
			p.addChildGroup(entry.key)
			err = p.parseYAMLGroup(walker, entry, depthLeft-1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sectionEntries returns the entries below a group's "hosts", "children" or "vars" key.
// Ansible also accepts a single string there, which counts as one key without a value.
func (w *yamlWalker) sectionEntries(node *YAMLNode) ([]yamlMappingEntry, error) {
	node = cmp.Or(node.Alias, node)
	if node.Value != "" && isYAMLString(node) {
		return []yamlMappingEntry{{key: node.Value, line: node.Line, isStringKey: true}}, nil
	}
	return w.mappingEntries(node, maxYAMLGroupDepth)
}

// parseYAMLHost adds the hosts of a host pattern, with their variables, to the current group.
func (p *inventoryParser) parseYAMLHost(walker *yamlWalker, host yamlMappingEntry) error {
	if !host.isStringKey {
		return errYAMLKeyNotString
	}
	p.recordIfDuplicate(host, KeyKindHostName)

	names, portVars, err := p.expandAndCountHosts(host.key)
	if err != nil {
		return err
	}

	// Ansible treats an empty string or an empty list after a host as no variables at all.
	if host.value != nil && host.value.Value == "" && len(host.value.Content) == 0 {
		host.value = nil
	}
	entries, err := walker.mappingEntries(host.value, maxYAMLGroupDepth)
	if err != nil {
		return err
	}
	vars, err := p.parseYAMLVars(walker, entries)
	if err != nil {
		return err
	}

	p.line = host.line
	p.addHosts(names, append(portVars, vars...), p.hostCount)
	return nil
}

// parseYAMLGroupVar adds one variable to the current group.
func (p *inventoryParser) parseYAMLGroupVar(walker *yamlWalker, entry yamlMappingEntry) error {
	vars, err := p.parseYAMLVars(walker, []yamlMappingEntry{entry})
	if err != nil {
		return err
	}

	p.addGroupVars(vars...)
	return nil
}

// parseYAMLVars returns one variable for each of the mapping entries.
func (p *inventoryParser) parseYAMLVars(walker *yamlWalker, entries []yamlMappingEntry) ([]InventoryVar, error) {
	var vars []InventoryVar
	for _, entry := range entries {
		p.line = entry.line
		p.recordIfDuplicate(entry, KeyKindVariableName)

		if entry.value == nil {
			vars = append(vars, p.newVar(entry.key, pythonNone))
			continue
		}

		value, opaque, err := walker.formatValue(entry.value)
		if err != nil {
			return nil, err
		}

		variable := p.newVar(entry.key, value)
		if opaque != "" && variable.Value != HiddenValue {
			variable.Opaque = opaque
		}
		vars = append(vars, variable)
	}
	return vars, nil
}

// addVarsFile parses the content of a group_vars or host_vars file and adds the file to the inventory.
func (p *inventoryParser) addVarsFile(file VarsFile, content string) error {
	file.Vaulted = strings.HasPrefix(content, ansibleVaultHeader)

	if !file.Vaulted {
		content = text.TrimByteOrderMark(content)
		vars, err := p.parseVarsFile(file.File, content)
		if err != nil {
			return text.ExplainParseError(file.File, content, err, func(cleaned string) error {
				_, err := p.parseVarsFile(file.File, cleaned)
				return err
			})
		}
		file.Vars = vars
	}

	p.inventory.Beside = append(p.inventory.Beside, file)
	return nil
}

// parseVarsFile returns the variables in the content of a group_vars or host_vars file.
func (p *inventoryParser) parseVarsFile(file, content string) ([]InventoryVar, error) {
	p.path = file
	p.recordedFile = file
	p.line = 1

	root, err := parseYAMLLikeAnsible(file, content)
	if err != nil {
		return nil, err
	}

	var walker yamlWalker
	entries, err := walker.mappingEntries(root, maxYAMLGroupDepth)
	if err != nil {
		return nil, p.errorWithFileAndLine(err)
	}

	vars, err := p.parseYAMLVars(&walker, entries)
	if err != nil {
		return nil, p.errorWithFileAndLine(err)
	}
	return vars, nil
}
