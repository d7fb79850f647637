package cli

// This file reads the checks' tables from the source code, so that none has to be exported for a page.

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A sourceRow is one struct literal in a table. Its keys are the field names, or "0", "1" and so on if it has none.
type sourceRow struct {
	t      *testing.T
	dir    string
	fields map[string]ast.Expr
}

// readTable returns the rows of a slice of structs, whose name has the form "checks/network.clientServices".
func readTable(t *testing.T, qualifiedName string) []sourceRow {
	dir, name, _ := strings.Cut(qualifiedName, ".")

	var rows []sourceRow
	for _, element := range elementsOf(t, findDefinition(t, dir, name)) {
		row := sourceRow{t: t, dir: dir, fields: map[string]ast.Expr{}}
		for i, field := range elementsOf(t, element) {
			if keyed, ok := field.(*ast.KeyValueExpr); ok {
				row.fields[types.ExprString(keyed.Key)] = keyed.Value
			} else {
				row.fields[strconv.Itoa(i)] = field
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// has reports whether the row sets the field.
func (r sourceRow) has(field string) bool { return r.fields[field] != nil }

// source returns the field's expression as it is written.
func (r sourceRow) source(field string) string {
	require.Contains(r.t, r.fields, field)
	return types.ExprString(r.fields[field])
}

// value returns the number or the string in the field.
func (r sourceRow) value(field string) string { return r.values(field)[0] }

// values returns the numbers or the strings of the list in the field.
func (r sourceRow) values(field string) []string {
	require.Contains(r.t, r.fields, field)
	return evaluateLiterals(r.t, r.dir, r.fields[field])
}

// readValues returns the numbers or the strings that a constant or a list holds.
func readValues(t *testing.T, qualifiedName string) []string {
	dir, name, _ := strings.Cut(qualifiedName, ".")
	return evaluateLiterals(t, dir, findDefinition(t, dir, name))
}

// evaluateLiterals returns the literals in an expression of the package in dir, and follows names to their definitions.
// A name from another package works only if that package is at the top of the repository, as platform is.
func evaluateLiterals(t *testing.T, dir string, expression ast.Expr) []string {
	switch expression := expression.(type) {
	case *ast.BasicLit:
		return []string{strings.Trim(expression.Value, `"`)}
	case *ast.Ident:
		return readValues(t, dir+"."+expression.Name)
	case *ast.SelectorExpr:
		return readValues(t, types.ExprString(expression))
	}

	var values []string
	for _, element := range elementsOf(t, expression) {
		values = append(values, evaluateLiterals(t, dir, element)...)
	}
	return values
}

func elementsOf(t *testing.T, expression ast.Expr) []ast.Expr {
	literal, ok := expression.(*ast.CompositeLit)
	require.True(t, ok, "%s is not a composite literal", types.ExprString(expression))
	return literal.Elts
}

// findDefinition returns the only expression that the package in dir gives to the name.
func findDefinition(t *testing.T, dir, name string) ast.Expr {
	definitions := findDefinitions(t, filepath.Join(repositoryRoot, dir), name)
	require.Len(t, definitions, 1, "the definitions of %s.%s", dir, name)
	return definitions[0]
}
