// This file rejects YAML that our library accepts but that PyYAML, and therefore Ansible, does not.
// It follows yaml/constructor.py in PyYAML and parsing/yaml/constructor.py in ansible-core.

package platform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// parseYAMLLikeAnsible returns the root node of a YAML file, or nil if the file is empty.
// It returns an error for any file that Ansible would reject.
func parseYAMLLikeAnsible(file, content string) (*YAMLNode, error) {
	// libyaml skips a byte order mark at the start of any line, not only the first.
	content = strings.ReplaceAll("\n"+text.NormalizeNewlines(content), "\n"+text.ByteOrderMark, "\n ")[1:]

	documents, err := ParseYAMLDocuments(file, content)
	if err != nil || len(documents) == 0 {
		return nil, err
	}
	if len(documents) > 1 {
		return nil, fmt.Errorf(
			"%s:%d: a second YAML document begins here, but Ansible accepts only one per file; remove the ---",
			file, documents[1].Line,
		)
	}

	root := documents[0].Root
	if lineErr := findPyYAMLLoadError(root, false, map[string]bool{}); lineErr != nil {
		return nil, lineErr.inFile(file)
	}
	if lineErr := findIndentingTab(root, content); lineErr != nil {
		return nil, lineErr.inFile(file)
	}
	return root, nil
}

// findPyYAMLLoadError returns an error for the first node, at or below node, that PyYAML cannot load.
func findPyYAMLLoadError(node *YAMLNode, isKey bool, usedAnchors map[string]bool) *lineError {
	if node.Anchor != "" && usedAnchors[node.Anchor] {
		return &lineError{node.Line, "this anchor (&name) is already defined, and Ansible requires unique anchor names"}
	}
	usedAnchors[node.Anchor] = true

	if reason := pyYAMLRejectionReason(node, isKey); reason != "" {
		return &lineError{node.Line, reason}
	}

	for i, child := range node.Content {
		isChildKey := IsYAMLMapping(node) && i%2 == 0
		if lineErr := findPyYAMLLoadError(child, isChildKey, usedAnchors); lineErr != nil {
			return lineErr
		}
	}
	return nil
}

// pyYAMLRejectionReason returns the reason why PyYAML rejects the node itself, or "" if it accepts it.
// It does not descend into the node's children.
func pyYAMLRejectionReason(node *YAMLNode, isKey bool) string {
	switch {
	case isKey && IsYAMLMapping(node):
		return unquotedTemplateMessage
	case isKey && IsYAMLList(node):
		return "a key that begins with [ needs quotes"
	case !hasOnlyCharsFrom(node.Anchor, asciiLetters+"0123456789-_"):
		return "an anchor name (&name) may contain only letters, digits, - and _; a value that begins with & needs quotes"
	case isYAMLFlowStyle(node) && slices.ContainsFunc(node.Content, startsWithUnquotedColon):
		return "within brackets, a value that begins with a colon needs quotes"
	case hasExplicitYAMLTag(node):
		return yamlTagRejectionReason(node)
	case !IsYAMLScalar(node) || !isUnquotedYAMLStyle(node):
		return ""
	}

	switch {
	case !isKey && (node.Value == "=" || node.Value == "<<"):
		return node.Value + " alone needs quotes"
	case yamlTimestampPattern.MatchString(node.Value) && !isValidYAMLTimestamp(node.Value):
		return "the date does not exist; correct it or put it in quotes"
	case yamlIntPattern.MatchString(node.Value) && strings.ContainsAny(formatYAMLScalar(node), "xb"):
		return "the value looks like a number but has no digits; put it in quotes"
	}
	return ""
}

func startsWithUnquotedColon(node *YAMLNode) bool {
	return isUnquotedYAMLStyle(node) && strings.HasPrefix(node.Value, ":")
}

// yamlTagRejectionReason returns the reason why Ansible rejects the explicit tag of a node, or "" if it accepts the
// tag.
func yamlTagRejectionReason(node *YAMLNode) string {
	var fitsTag bool
	switch node.ShortTag() {
	case "!", "!unsafe", "!!merge":
		fitsTag = true
	case "!vault", "!vault-encrypted", "!!str", "!!python/unicode", "!!null", "!!binary":
		fitsTag = IsYAMLScalar(node)
	case "!!map", "!!python/dict", "!!set":
		fitsTag = IsYAMLMapping(node)
	case "!!seq", "!!omap", "!!pairs":
		fitsTag = IsYAMLList(node)
	case "!!int":
		fitsTag = yamlIntPattern.MatchString(unquotedScalarAsPythonText(node.Value))
	case "!!float":
		// Removing the dot lets ParseFloat accept YAML's .inf and .nan too.
		_, err := strconv.ParseFloat(strings.Replace(unquotedScalarAsPythonText(node.Value), ".", "", 1), 64)
		fitsTag = err == nil
	case "!!bool":
		fitsTag = isPythonBool(unquotedScalarAsPythonText(strings.ToLower(node.Value)))
	case "!!timestamp":
		fitsTag = isValidYAMLTimestamp(node.Value)
	default:
		return "Ansible does not support this tag; a value that begins with ! needs quotes"
	}

	if fitsTag {
		return ""
	}
	return "the value does not match its tag " + node.ShortTag()
}

// yamlTimestampPattern matches a date with an optional time, as defined by https://yaml.org/type/timestamp.html.
var yamlTimestampPattern = lazyregexp.New(
	`^(?:(\d{4}-\d\d-\d\d)|(\d{4}-\d\d?-\d\d?)(?:[Tt]|[ \t]+)(\d\d?:\d\d:\d\d)(?:\.\d*)?(?:[ \t]*(?:Z|[-+]\d\d?(?::\d\d)?))?)$`,
)

// isValidYAMLTimestamp reports whether value is a YAML timestamp whose date and time exist in Python's calendar.
func isValidYAMLTimestamp(value string) bool {
	match := yamlTimestampPattern.FindStringSubmatch(value)
	if match == nil {
		return false
	}

	date := match[1] + match[2]
	timeOfDay := cmp.Or(match[3], "0:00:00")
	parsed, err := time.Parse("2006-1-2 15:04:05", date+" "+timeOfDay)
	return err == nil && parsed.Year() > 0
}

// findIndentingTab returns an error for the first tab at the start of a line outside a multi-line value.
// YAML 1.2 allows such a tab on an empty line, before a comment and after a dash, but PyYAML does not.
func findIndentingTab(root *YAMLNode, content string) *lineError {
	// Valid JSON may contain tabs, because Ansible tries to read a file as JSON before it uses PyYAML.
	if !strings.Contains(content, "\t") || json.Valid([]byte(content)) {
		return nil
	}

	lines := strings.Split(content, "\n")
	upcoming := appendYAMLLeafNodes(nil, root)

	// previous is the last key or value that starts before the current line.
	var previous *YAMLNode
	for i, line := range lines {
		lineNumber := i + 1
		for len(upcoming) > 0 && upcoming[0].Line < lineNumber {
			previous, upcoming = upcoming[0], upcoming[1:]
		}
		if !tabIndentPattern.MatchString(line) {
			continue
		}

		startsNewNode := len(upcoming) > 0 && upcoming[0].Line == lineNumber
		if startsNewNode || previous == nil || !yamlValueMayReachLine(previous, lines[previous.Line-1], line) {
			return &lineError{lineNumber, tabIndentMessage}
		}
	}
	return nil
}

// appendYAMLLeafNodes appends the keys and values that are written out at or below node, in document order.
// A list or mapping in brackets counts as a single leaf.
func appendYAMLLeafNodes(leaves []*YAMLNode, node *YAMLNode) []*YAMLNode {
	if node.Value != "" || !isUnquotedYAMLStyle(node) || isYAMLFlowStyle(node) {
		return append(leaves, node)
	}

	for _, child := range node.Content {
		leaves = appendYAMLLeafNodes(leaves, child)
	}
	return leaves
}

// yamlValueMayReachLine reports whether a YAML value that starts on firstLine could extend to laterLine.
func yamlValueMayReachLine(value *YAMLNode, firstLine, laterLine string) bool {
	switch {
	case isYAMLFlowStyle(value):
		opened := strings.Count(firstLine, "[") + strings.Count(firstLine, "{")
		closed := strings.Count(firstLine, "]") + strings.Count(firstLine, "}")
		return opened > closed
	case isUnquotedYAMLStyle(value):
		isKey := strings.Contains(firstLine, value.Value+":")
		return laterLine[0] == ' ' && !isKey
	}
	return value.Value == "" || !strings.Contains(firstLine, value.Value)
}
