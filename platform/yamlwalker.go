package platform

import (
	"errors"
	"strings"
)

const (
	// maxYAMLNodes limits the nodes visited in one YAML document. An alias counts as the nodes that it expands to.
	maxYAMLNodes = 1_000_000

	// maxYAMLAliasHops limits the length of a chain of YAML aliases.
	maxYAMLAliasHops = 8

	// maxYAMLValueDepth limits the nesting of lists and mappings in the value of a variable.
	maxYAMLValueDepth = 16
)

var errYAMLTooDeep = errors.New("the YAML is nested too deeply, or its aliases expand to too much data")

// A yamlWalker reads a YAML document in the same way as PyYAML, the library that Ansible uses.
// It expands aliases and merge keys (<<), and the last of several equal keys wins.
type yamlWalker struct{ visitedNodes int }

// A yamlMappingEntry is one key of a YAML mapping, with its value.
type yamlMappingEntry struct {
	key   string
	line  int
	value *YAMLNode

	// overriddenLine is the line of an earlier entry with the same key, or 0 if there is none.
	overriddenLine int

	// isStringKey is false if PyYAML reads the key as something other than a string, such as a number or a boolean.
	isStringKey bool
}

// resolveAlias returns the node that an alias refers to, or node itself if it is not an alias.
// Every call counts against maxYAMLNodes.
func (w *yamlWalker) resolveAlias(node *YAMLNode) (*YAMLNode, error) {
	for range maxYAMLAliasHops {
		w.visitedNodes++
		if w.visitedNodes > maxYAMLNodes {
			return nil, errYAMLTooDeep
		}

		if node == nil || !isYAMLAlias(node) {
			return node, nil
		}
		node = node.Alias
	}
	return nil, errYAMLTooDeep
}

// mappingEntries returns the effective entries of a YAML mapping. A null node counts as an empty mapping.
func (w *yamlWalker) mappingEntries(node *YAMLNode, depthLeft int) ([]yamlMappingEntry, error) {
	node, err := w.resolveAlias(node)
	switch {
	case err != nil:
		return nil, err
	case node == nil || isYAMLNull(node):
		return nil, nil
	case IsYAMLList(node):
		return nil, lineError{node.Line, `expected keys and values, found a list: write "name:" instead of "- name"`}
	case !IsYAMLMapping(node):
		return nil, lineError{
			node.Line,
			`expected keys and values: each key must be followed by a colon and a space`,
		}
	case depthLeft == 0:
		return nil, errYAMLTooDeep
	}

	var merged, explicit []yamlMappingEntry
	for i := 0; i+1 < len(node.Content); i += 2 {
		keyNode, value := node.Content[i], node.Content[i+1]
		key, err := w.resolveAlias(keyNode)
		if err != nil {
			return nil, err
		}

		if key.ShortTag() == "!!merge" {
			entries, err := w.entriesFromMergeKey(value, depthLeft-1)
			if err != nil {
				return nil, err
			}
			merged = append(merged, entries...)
			continue
		}

		explicit = append(explicit, yamlMappingEntry{
			key:         formatYAMLScalar(key),
			line:        keyNode.Line,
			value:       value,
			isStringKey: isYAMLString(key),
		})
	}
	return collapseDuplicateKeys(merged, explicit), nil
}

// collapseDuplicateKeys returns the entries of a YAML mapping with only one entry for each key. As in a Python dict, a
// repeated key keeps its first position and takes its last value. If a key is written twice, the returned entry records
// the line of the earlier occurrence. No line is recorded if the earlier occurrence came from a YAML merge (<<),
// because overriding a merged key is intentional.
func collapseDuplicateKeys(merged, explicit []yamlMappingEntry) []yamlMappingEntry {
	entries := append(merged, explicit...)
	positions := map[string]int{}
	previousLines := map[string]int{}

	collapsed := entries[:0]
	for i, entry := range entries {
		if isExplicit := i >= len(merged); isExplicit {
			entry.overriddenLine = previousLines[entry.key]
			previousLines[entry.key] = entry.line
		}

		if position, exists := positions[entry.key]; exists {
			collapsed[position] = entry
			continue
		}
		positions[entry.key] = len(collapsed)
		collapsed = append(collapsed, entry)
	}
	return collapsed
}

// entriesFromMergeKey returns the entries that a merge key (<<) brings in. The node is a mapping, or a list of
// mappings in which the first takes precedence.
func (w *yamlWalker) entriesFromMergeKey(node *YAMLNode, depthLeft int) ([]yamlMappingEntry, error) {
	node, err := w.resolveAlias(node)
	if err != nil || depthLeft == 0 {
		return nil, errYAMLTooDeep
	}

	if IsYAMLScalar(node) {
		return nil, lineError{node.Line, "expected keys and values, or an alias, after <<"}
	}
	if !IsYAMLList(node) {
		return w.mappingEntries(node, depthLeft)
	}

	var merged []yamlMappingEntry
	for _, mapping := range node.Content {
		entries, err := w.mappingEntries(mapping, depthLeft-1)
		if err != nil {
			return nil, err
		}
		merged = append(entries, merged...)
	}
	return merged, nil
}

// formatValue returns the value of a variable as Python would print it.
// For a value that is encrypted with Ansible Vault, it returns OpaqueVaulted instead.
func (w *yamlWalker) formatValue(node *YAMLNode) (string, OpaqueReason, error) {
	node, err := w.resolveAlias(node)
	if err != nil {
		return "", "", err
	}

	if !IsYAMLScalar(node) {
		formatted, err := w.formatNested(node, maxYAMLValueDepth)
		return formatted, "", err
	}
	if node.Tag == "!vault" || node.Tag == "!vault-encrypted" {
		return "", OpaqueVaulted, nil
	}
	return formatYAMLScalar(node), "", nil
}

// formatNested returns a list, a mapping or an element of one on a single line, in Python's notation.
func (w *yamlWalker) formatNested(node *YAMLNode, depthLeft int) (string, error) {
	node, err := w.resolveAlias(node)
	if err != nil || depthLeft == 0 {
		return "", errYAMLTooDeep
	}

	switch {
	case IsYAMLList(node):
		return w.formatList(node, depthLeft)
	case IsYAMLMapping(node):
		return w.formatMapping(node, depthLeft)
	case node.Tag == "!vault":
		return string(OpaqueVaulted), nil
	case isYAMLString(node):
		return "'" + node.Value + "'", nil
	}
	return formatYAMLScalar(node), nil
}

// formatList returns a YAML list in the notation of a Python list.
func (w *yamlWalker) formatList(node *YAMLNode, depthLeft int) (string, error) {
	var items []string
	for _, element := range node.Content {
		item, err := w.formatNested(element, depthLeft-1)
		if err != nil {
			return "", err
		}
		items = append(items, item)
	}
	return "[" + strings.Join(items, ", ") + "]", nil
}

// formatMapping returns a YAML mapping in the notation of a Python dict. It hides values whose key suggests a secret.
func (w *yamlWalker) formatMapping(node *YAMLNode, depthLeft int) (string, error) {
	entries, err := w.mappingEntries(node, depthLeft)
	if err != nil {
		return "", err
	}

	var items []string
	for _, entry := range entries {
		value, err := w.formatNested(entry.value, depthLeft-1)
		if err != nil {
			return "", err
		}
		if isSecretVarName(entry.key) {
			value = HiddenValue
		}
		items = append(items, "'"+entry.key+"': "+value)
	}
	return "{" + strings.Join(items, ", ") + "}", nil
}
