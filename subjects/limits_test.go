package subjects_test

import (
	"go/ast"
	"go/types"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLimitsAreSentences(t *testing.T) {
	for _, check := range programSuite(t).Checks() {
		for _, limit := range check.Limits {
			assert.Regexp(t, `^[A-Z].*\.$`, limit, check.ID)
			assert.NotContains(t, limit, "%!", check.ID)
		}
	}
}

// A quantity that is typed into a text stays behind when its constant changes. Ports and versions are no quantities.
func TestLimitsTakeQuantitiesFromConstants(t *testing.T) {
	const number = `\b(\d+|two|three|four|five|six|seven|eight|nine|ten)\b`
	quantity := regexp.MustCompile(`(?i)\d,\d{3}|` + number + ` ([kmg]i?b|byte|second|minute|hour|day)|` +
		`(at most|at least|up to|more than|first|last|newest) ` + number)

	texts := 0
	for name, file := range sourceFiles(t) {
		for _, declaration := range findLimitDeclarations(name, file) {
			ast.Inspect(declaration, func(node ast.Node) bool {
				expression, _ := node.(ast.Expr)
				text, isText := constantTable{}.evaluate(expression)
				if isText {
					texts++
					assert.Empty(t, quantity.FindString(text), "%s: use limits.Sentence for %q", name, text)
				}
				return !isText
			})
		}
	}
	assert.NotZero(t, texts)
}

// findLimitDeclarations returns the Limits fields in a file, and the texts that several checks share. Those are in the
// package limits, or have a name that ends in Limit.
func findLimitDeclarations(name string, file *ast.File) []ast.Node {
	var declarations []ast.Node
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.KeyValueExpr:
			if types.ExprString(node.Key) == "Limits" {
				declarations = append(declarations, node)
			}
		case *ast.ValueSpec:
			if isWithin(name, "internal/words/limits") || strings.HasSuffix(node.Names[0].Name, "Limit") {
				declarations = append(declarations, node)
			}
		}
	}
	return declarations
}
