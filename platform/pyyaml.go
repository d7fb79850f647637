package platform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/platform/text"
)

// ansibleYAML reads a file as Ansible does, with PyYAML, which refuses more than our library:
// yaml/constructor.py, and parsing/yaml/constructor.py of ansible-core. An empty one is nil.
func ansibleYAML(file, content string) (*YAMLNode, error) {
	content = strings.ReplaceAll("\n"+text.Newlines(content), "\n"+text.Mark, "\n ")[1:] // libyaml passes over it in any line
	documents, err := YAMLDocuments(file, content)
	switch {
	case err != nil || len(documents) == 0:
		return nil, err
	case len(documents) > 1:
		return nil, fmt.Errorf("%s:%d: a second document begins here, and Ansible refuses a file with more than one: remove the ---", file, documents[1].Line)
	}
	if wrong := cmp.Or(constructible(documents[0].Root, false, map[string]bool{}), strayTab(documents[0].Root, content)); wrong != nil {
		return nil, wrong.in(file)
	}
	return documents[0].Root, nil
}

// constructible finds the first node of which PyYAML makes no value.
func constructible(node *YAMLNode, isKey bool, anchors map[string]bool) *lineError {
	if node.Anchor != "" && anchors[node.Anchor] {
		return &lineError{node.Line, "an anchor (&name) that was given before: Ansible wants each name once"}
	}
	anchors[node.Anchor] = true
	if why := refused(node, isKey); why != "" {
		return &lineError{node.Line, why}
	}
	for i, child := range node.Content {
		if wrong := constructible(child, IsMapping(node) && i%2 == 0, anchors); wrong != nil {
			return wrong
		}
	}
	return nil
}

// refused is why PyYAML refuses a node, whatever is in it.
func refused(node *YAMLNode, isKey bool) string {
	switch {
	case isKey && IsMapping(node):
		return bareTemplate
	case isKey && IsList(node):
		return "a key that begins with [ needs quotes"
	case strings.Trim(node.Anchor, letters+"0123456789-_") != "":
		return "the name of an anchor (&name) is of letters, digits, - and _: a value that begins with & needs quotes"
	case inBrackets(node) && slices.ContainsFunc(node.Content, func(n *YAMLNode) bool { return plainScalar(n) && strings.HasPrefix(n.Value, ":") }):
		return "within brackets, a value that begins with a colon needs quotes"
	case tagged(node):
		return refusedTag(node)
	case !IsScalar(node) || !plainScalar(node):
	case !isKey && (node.Value == "=" || node.Value == "<<"):
		return node.Value + " alone needs quotes"
	case yamlDate.MatchString(node.Value) && !isDate(node.Value):
		return "a date that does not exist: correct it, or put it in quotes"
	case yamlInt.MatchString(node.Value) && strings.ContainsAny(scalar(node), "xb"):
		return "a number without digits: put it in quotes"
	}
	return ""
}

func refusedTag(node *YAMLNode) string {
	var fits bool
	switch node.ShortTag() {
	case "!", "!unsafe", "!!merge":
		fits = true
	case "!vault", "!vault-encrypted", "!!str", "!!python/unicode", "!!null", "!!binary":
		fits = IsScalar(node)
	case "!!map", "!!python/dict", "!!set":
		fits = IsMapping(node)
	case "!!seq", "!!omap", "!!pairs":
		fits = IsList(node)
	case "!!int":
		fits = yamlInt.MatchString(pythonScalarOf(node.Value))
	case "!!float":
		_, err := strconv.ParseFloat(strings.Replace(pythonScalarOf(node.Value), ".", "", 1), 64) // also .inf
		fits = err == nil
	case "!!bool":
		value := pythonScalarOf(strings.ToLower(node.Value))
		fits = value == "True" || value == "False"
	case "!!timestamp":
		fits = isDate(node.Value)
	default:
		return "a tag that Ansible does not know: a value that begins with ! needs quotes"
	}
	if fits {
		return ""
	}
	return "a value that does not fit its tag, " + node.ShortTag()
}

// yamlDate is https://yaml.org/type/timestamp.html.
var yamlDate = regexp.MustCompile(`^(?:(\d{4}-\d\d-\d\d)|(\d{4}-\d\d?-\d\d?)(?:[Tt]|[ \t]+)(\d\d?:\d\d:\d\d)(?:\.\d*)?(?:[ \t]*(?:Z|[-+]\d\d?(?::\d\d)?))?)$`)

// isDate says whether Python's calendar has a day, or a time.
func isDate(value string) bool {
	m := yamlDate.FindStringSubmatch(value)
	if m == nil {
		return false
	}
	t, err := time.Parse("2006-1-2 15:04:05", m[1]+m[2]+" "+cmp.Or(m[3], "0:00:00"))
	return err == nil && t.Year() > 0
}

// strayTab finds a tab at the beginning of a line that is no part of a value. YAML 1.2 allows it
// in an empty line, before a comment and after a dash; PyYAML does not.
func strayTab(root *YAMLNode, content string) *lineError {
	if !strings.Contains(content, "\t") || json.Valid([]byte(content)) { // Ansible tries JSON first
		return nil
	}
	lines, values := strings.Split(content, "\n"), leaves(nil, root)
	var last *YAMLNode // that begins before the line
	for i, line := range lines {
		for len(values) > 0 && values[0].Line <= i {
			last, values = values[0], values[1:]
		}
		begins := len(values) > 0 && values[0].Line == i+1
		if tabbed.MatchString(line) && (begins || last == nil || !mayGoOn(last, lines[last.Line-1], line)) {
			return &lineError{i + 1, tabIndents}
		}
	}
	return nil
}

// leaves appends the keys and values that are written; what is in brackets is one.
func leaves(all []*YAMLNode, node *YAMLNode) []*YAMLNode {
	if node.Value != "" || !plainScalar(node) || inBrackets(node) {
		return append(all, node)
	}
	for _, child := range node.Content {
		all = leaves(all, child)
	}
	return all
}

// mayGoOn says whether a value that begins in the first line may reach a later one.
func mayGoOn(value *YAMLNode, first, later string) bool {
	switch {
	case inBrackets(value):
		return strings.Count(first, "[")+strings.Count(first, "{") > strings.Count(first, "]")+strings.Count(first, "}")
	case plainScalar(value):
		return later[0] == ' ' && !strings.Contains(first, value.Value+":")
	}
	return value.Value == "" || !strings.Contains(first, value.Value)
}
