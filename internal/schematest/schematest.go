// Package schematest compiles the JSON schemas in docs/ for tests.
//
// The published schemas are open: they allow unknown fields, so that the output of a later release still
// validates. Our own output must not have any field that its schema does not describe, so tests of that output
// use CompileClosed.
package schematest

import (
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/stretchr/testify/require"
)

// Compile returns the schema in the file as it is published.
func Compile(t testing.TB, path string) *jsonschema.Schema {
	t.Helper()
	return compile(t, path, jsonschema.FileLoader{})
}

// CompileClosed returns the schema in the file, changed to reject every field that it does not describe.
func CompileClosed(t testing.TB, path string) *jsonschema.Schema {
	t.Helper()
	return compile(t, path, strictSchemaLoader{})
}

func compile(t testing.TB, path string, loader jsonschema.URLLoader) *jsonschema.Schema {
	t.Helper()
	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	compiler.UseLoader(loader)

	schema, err := compiler.Compile(path)
	require.NoError(t, err)
	return schema
}

// A strictSchemaLoader loads schema files, including those that another schema refers to, and makes their objects
// reject unknown fields.
type strictSchemaLoader struct{}

func (strictSchemaLoader) Load(url string) (any, error) {
	document, err := jsonschema.FileLoader{}.Load(url)
	forbidAdditionalProperties(document)
	return document, err
}

// forbidAdditionalProperties sets "additionalProperties" to false wherever the decoded schema lists properties without
// it.
func forbidAdditionalProperties(value any) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			forbidAdditionalProperties(element)
		}

	case map[string]any:
		for _, child := range value {
			forbidAdditionalProperties(child)
		}
		if value["properties"] != nil && value["additionalProperties"] == nil {
			value["additionalProperties"] = false
		}
	}
}
