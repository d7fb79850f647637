// This file wraps the YAML library, so that no other package has to import it.

package platform

import (
	"errors"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"

	"carbonio-check/platform/text"
)

// YAMLNode is a node of a parsed YAML document. It includes the node's line number.
type YAMLNode = yaml.Node

// ParseYAML returns the root node of a YAML document, or nil if the document is empty.
func ParseYAML(content []byte) (*YAMLNode, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(content, &document); err != nil {
		return nil, err
	}

	if len(document.Content) == 0 {
		return nil, nil
	}
	return document.Content[0], nil
}

// A YAMLDocument is one of the documents of a YAML file, which are separated by "---".
type YAMLDocument struct {
	Line int
	Root *YAMLNode
}

// ParseYAMLDocuments returns the non-empty documents in the content of a YAML file, which must be UTF-8.
// A syntax error in any of them is an error that names the file and the line.
func ParseYAMLDocuments(file, content string) ([]YAMLDocument, error) {
	if problem, found := text.FindInvalidUTF8(content); found {
		return nil, problem.AsFileError(file)
	}

	var documents []YAMLDocument
	decoder := yaml.NewDecoder(strings.NewReader(content))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return documents, nil
		}
		if err != nil {
			return nil, explainYAMLSyntaxError(file, content, err)
		}

		if len(document.Content) > 0 {
			documents = append(documents, YAMLDocument{Line: document.Line, Root: document.Content[0]})
		}
	}
}

// DescribeYAMLError returns the line and the message of the first problem in an error from the YAML library.
// The line is 0 if the error has none.
func DescribeYAMLError(err error) (line int, message string) {
	if list, ok := errors.AsType[*yaml.LoadErrors](err); ok && len(list.Errors) > 0 {
		err = list.Errors[0]
	}

	loadErr, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return 0, err.Error()
	}

	// The library notices an unfinished key or quote only on a later line, so report the line where it started.
	if strings.Contains(loadErr.ContextMsg, "simple key") || strings.Contains(loadErr.ContextMsg, "quoted") {
		return loadErr.ContextMark.Line, loadErr.Message
	}
	return loadErr.Mark.Line, loadErr.Message
}

// DecodeYAML decodes a node into the value that target points to. It returns an error for unknown keys.
func DecodeYAML(node *YAMLNode, target any) error { return node.Load(target, yaml.WithKnownFields()) }

// IsYAMLMapping reports whether the node is a mapping of keys to values.
func IsYAMLMapping(node *YAMLNode) bool { return node.Kind == yaml.MappingNode }

// IsYAMLList reports whether the node is a list, which YAML calls a sequence.
func IsYAMLList(node *YAMLNode) bool { return node.Kind == yaml.SequenceNode }

// IsYAMLScalar reports whether the node is a single value, such as a string or a number.
func IsYAMLScalar(node *YAMLNode) bool { return node.Kind == yaml.ScalarNode }

// WrapInYAMLList returns a list whose only element is node.
func WrapInYAMLList(node *YAMLNode) *YAMLNode {
	return &YAMLNode{Kind: yaml.SequenceNode, Line: node.Line, Content: []*YAMLNode{node}}
}

func isYAMLAlias(node *YAMLNode) bool { return node.Kind == yaml.AliasNode }

// isYAMLFlowStyle reports whether a YAML list or mapping is written in brackets or braces.
func isYAMLFlowStyle(node *YAMLNode) bool { return node.Style&yaml.FlowStyle != 0 }

// hasExplicitYAMLTag reports whether a YAML node is written with a tag, such as !vault or !!str.
func hasExplicitYAMLTag(node *YAMLNode) bool { return node.Style&yaml.TaggedStyle != 0 }

// isUnquotedYAMLStyle reports whether a YAML node is written without quotes and without | or >.
// Only such a scalar can be a number, a boolean or null.
func isUnquotedYAMLStyle(node *YAMLNode) bool {
	return node.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) == 0
}
