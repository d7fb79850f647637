package cli

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/words/amount"
	"carbonio-check/internal/words/limits"
)

// The template names each constant by its directory, as in "runner.MaxNodes". The values are read from the source
// code, so that no constant has to be exported for the page.
func TestLimitsPage(t *testing.T) {
	page, err := template.New("limits.md.tmpl").Funcs(template.FuncMap{
		"count":  func(name string) string { return limits.Sentence("%s", int(readConstant(t, name))) },
		"size":   func(name string) amount.BinarySize { return amount.BinarySize(readConstant(t, name)) },
		"period": func(name string) amount.Period { return amount.Period(readConstant(t, name)) },
	}).ParseFiles("testdata/limits.md.tmpl")
	require.NoError(t, err)

	var text strings.Builder
	require.NoError(t, page.Execute(&text, nil))
	checkstest.Golden(t, "../docs/reference/limits.md", text.String())
}

// readConstant returns the value of an integer constant that is made of literals and units of time.
func readConstant(t *testing.T, qualifiedName string) int64 {
	dir, name, _ := strings.Cut(qualifiedName, ".")
	definitions := findDefinitions(t, filepath.Join("..", dir), name)
	require.Len(t, definitions, 1, "the definitions of %s", qualifiedName)

	expression := types.ExprString(definitions[0])
	for unit, length := range map[string]time.Duration{"Second": time.Second, "Minute": time.Minute, "Hour": time.Hour} {
		expression = strings.ReplaceAll(expression, "time."+unit, constant.MakeInt64(int64(length)).String())
	}
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, expression)
	require.NoError(t, err, qualifiedName)

	value, isExact := constant.Int64Val(result.Value)
	require.True(t, isExact, qualifiedName)
	return value
}

// findDefinitions returns the expressions that a package's declarations give to the name, outside its tests.
func findDefinitions(t *testing.T, dir, name string) []ast.Expr {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	require.NoError(t, err)

	var definitions []ast.Expr
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)

		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.ValueSpec); ok && spec.Names[0].Name == name {
				definitions = append(definitions, spec.Values...)
			}
		}
	}
	return definitions
}
