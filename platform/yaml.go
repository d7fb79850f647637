package platform

import (
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"carbonio-check/platform/text"
)

// YAMLNode is a node of a YAML document, with its line.
type YAMLNode = yaml.Node

// ParseYAML reads a document of YAML; nil where it is empty.
func ParseYAML(text []byte) (*YAMLNode, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 {
		return nil, nil
	}
	return document.Content[0], nil
}

// A YAMLDocument is one of the parts of a file that --- separates.
type YAMLDocument struct {
	Line int
	Root *YAMLNode
}

// YAMLDocuments reads a file in UTF-8. An error names the file and the line, and comes with the
// documents before it.
func YAMLDocuments(file, content string) ([]YAMLDocument, error) {
	if flaw, _ := text.Encoding(content); flaw.Encoding != "" {
		return nil, flaw.In(file)
	}
	var out []YAMLDocument
	for d := yaml.NewDecoder(strings.NewReader(content)); ; {
		var document yaml.Node
		switch err := d.Decode(&document); {
		case errors.Is(err, io.EOF):
			return out, nil
		case err != nil:
			if flaw, ok := text.NotUTF8(content); ok {
				return out, flaw.In(file)
			}
			line, says := YAMLError(err)
			return out, slip(content, line, says).in(file)
		case len(document.Content) > 0:
			out = append(out, YAMLDocument{document.Line, document.Content[0]})
		}
	}
}

// YAMLError is the first thing that an error of the library says, and its line if it has one.
func YAMLError(err error) (line int, says string) {
	if all, ok := errors.AsType[*yaml.LoadErrors](err); ok && len(all.Errors) > 0 {
		err = all.Errors[0]
	}
	e, ok := errors.AsType[*yaml.LoadError](err)
	switch {
	case !ok:
		return 0, err.Error()
	case strings.Contains(e.ContextMsg, "simple key"), strings.Contains(e.ContextMsg, "quoted"): // it notices further down
		return e.ContextMark.Line, e.Message
	}
	return e.Mark.Line, e.Message
}

// DecodeYAML reads a node into a value, strict about unknown keys.
func DecodeYAML(node *YAMLNode, into any) error { return node.Load(into, yaml.WithKnownFields()) }

// IsMapping says whether a node holds keys and values.
func IsMapping(node *YAMLNode) bool { return node.Kind == yaml.MappingNode }

// IsList says whether a node is a list.
func IsList(node *YAMLNode) bool { return node.Kind == yaml.SequenceNode }

// IsScalar says whether a node is one value.
func IsScalar(node *YAMLNode) bool { return node.Kind == yaml.ScalarNode }

// ListOf is a list with one entry.
func ListOf(node *YAMLNode) *YAMLNode {
	return &YAMLNode{Kind: yaml.SequenceNode, Line: node.Line, Content: []*YAMLNode{node}}
}

func inBrackets(node *YAMLNode) bool { return node.Style&yaml.FlowStyle != 0 }

func tagged(node *YAMLNode) bool { return node.Style&yaml.TaggedStyle != 0 }

// An entry is a key of a mapping and its value.
type entry struct {
	key   string
	line  int
	value *yaml.Node
	// hides is the line of an equal key before it; 0 without one.
	hides int
	// word: to Python the key is a string, not a number or a truth value.
	word bool
}

var errDeep = errors.New("YAML that is nested too deep, or repeats itself by aliases")

// maxNodes bounds the nodes of a document, each alias counted as what it stands for.
const maxNodes = 1_000_000

// A tree walks a document of YAML as PyYAML, which Ansible reads with, understands it:
// aliases and merges are what they stand for, and the last of equal keys wins.
type tree struct{ nodes int }

func (t *tree) visit(node *yaml.Node) (*yaml.Node, error) {
	for range maxDepth {
		if t.nodes++; t.nodes > maxNodes {
			return nil, errDeep
		}
		if node == nil || node.Kind != yaml.AliasNode {
			return node, nil
		}
		node = node.Alias
	}
	return nil, errDeep
}

// entries are the keys and values of a mapping; none of null.
func (t *tree) entries(node *yaml.Node, depth int) ([]entry, error) {
	node, err := t.visit(node)
	switch {
	case err != nil:
		return nil, err
	case node == nil || isNull(node):
		return nil, nil
	case IsList(node):
		return nil, lineError{node.Line, `expected keys and values, found a list: write "name:" in place of "- name"`}
	case !IsMapping(node):
		return nil, lineError{node.Line, `expected keys and values: each key ends with a colon, and a space before its value`}
	case depth == 0:
		return nil, errDeep
	}
	var merged, own []entry
	for i := 0; i+1 < len(node.Content); i += 2 {
		key, err := t.visit(node.Content[i])
		if err != nil {
			return nil, err
		}
		value := node.Content[i+1]
		if key.ShortTag() == "!!merge" {
			more, err := t.merge(value, depth-1)
			if err != nil {
				return nil, err
			}
			merged = append(merged, more...)
			continue
		}
		own = append(own, entry{key: scalar(key), line: node.Content[i].Line, value: value, word: isString(key)})
	}
	return lastWins(merged, own), nil
}

// lastWins makes a dict of Python: a key has the place of its first entry, and the value of
// its last. To replace what was merged is no mistake.
func lastWins(merged, own []entry) []entry {
	all := append(merged, own...)
	out := all[:0]
	places, lines := map[string]int{}, map[string]int{}
	for i, e := range all {
		if i >= len(merged) {
			e.hides, lines[e.key] = lines[e.key], e.line
		}
		if at, ok := places[e.key]; ok {
			out[at] = e
			continue
		}
		places[e.key] = len(out)
		out = append(out, e)
	}
	return out
}

// isString says whether Python has a string for a node.
func isString(node *yaml.Node) bool {
	value := scalar(node)
	return IsScalar(node) && (!plainScalar(node) || tagged(node) ||
		value == node.Value && !numeric(value) && !slices.Contains([]string{"True", "False"}, value))
}

// merge is what << stands for: a mapping, or a list of them of which the first wins.
func (t *tree) merge(node *yaml.Node, depth int) ([]entry, error) {
	node, err := t.visit(node)
	if err != nil || depth == 0 {
		return nil, errDeep
	}
	if IsScalar(node) {
		return nil, lineError{node.Line, "expected keys and values after <<, or an alias of them"}
	}
	if !IsList(node) {
		return t.entries(node, depth)
	}
	var out []entry
	for _, one := range node.Content {
		more, err := t.entries(one, depth-1)
		if err != nil {
			return nil, err
		}
		out = append(more, out...)
	}
	return out, nil
}

func isNull(node *yaml.Node) bool {
	return node.Kind == yaml.ScalarNode && plainScalar(node) && !tagged(node) && pythonNull(node.Value)
}

// plainScalar says whether a scalar is written without quotes, so that it may be a
// number.
func plainScalar(node *yaml.Node) bool {
	return node.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) == 0
}

// scalar is a scalar as Python prints it.
func scalar(node *yaml.Node) string {
	if !plainScalar(node) || tagged(node) {
		return node.Value
	}
	return pythonScalarOf(node.Value)
}

// value is a value as Python prints it, and why it is not known.
func (t *tree) value(node *yaml.Node) (string, Opaque, error) {
	node, err := t.visit(node)
	if err != nil {
		return "", "", err
	}
	switch {
	case node.Kind == yaml.ScalarNode && node.Tag == "!vault", node.Kind == yaml.ScalarNode && node.Tag == "!vault-encrypted":
		return "", Vaulted, nil
	case node.Kind == yaml.ScalarNode:
		return scalar(node), "", nil
	}
	text, err := t.structure(node, maxDepth*2)
	return text, "", err
}

// structure is a list or a mapping in one line.
func (t *tree) structure(node *yaml.Node, depth int) (string, error) {
	node, err := t.visit(node)
	if err != nil || depth == 0 {
		return "", errDeep
	}
	var parts []string
	switch node.Kind {
	case yaml.SequenceNode:
		for _, one := range node.Content {
			text, err := t.structure(one, depth-1)
			if err != nil {
				return "", err
			}
			parts = append(parts, text)
		}
		return "[" + strings.Join(parts, ", ") + "]", nil
	case yaml.MappingNode:
		all, err := t.entries(node, depth)
		if err != nil {
			return "", err
		}
		for _, e := range all {
			text, err := t.structure(e.value, depth-1)
			if err != nil {
				return "", err
			}
			if promisesSecret(e.key) {
				text = Hidden
			}
			parts = append(parts, "'"+e.key+"': "+text)
		}
		return "{" + strings.Join(parts, ", ") + "}", nil
	}
	if node.Tag == "!vault" {
		return string(Vaulted), nil
	}
	if !isString(node) {
		return scalar(node), nil
	}
	return "'" + node.Value + "'", nil
}

func numeric(text string) bool { return yamlInt.MatchString(text) || yamlFloat.MatchString(text) }
