package subjects_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
)

// testdata/messages.txt lists the constant messages and remedies of all modules, for proofreading in one place.
func TestMessages(t *testing.T) {
	declsByPackage := map[string][]ast.Decl{}
	for name, file := range sourceFiles(t) {
		dir, isBelowChecks := strings.CutPrefix(path.Dir(name), "checks/")
		if isBelowChecks && dir != "checkstest" || dir == programsDir {
			declsByPackage[dir] = append(declsByPackage[dir], file.Decls...)
		}
	}

	// The list is sorted, so that moving code does not change it.
	var list strings.Builder
	for _, dir := range slices.Sorted(maps.Keys(declsByPackage)) {
		fmt.Fprintf(&list, "%s\n", dir)
		for _, message := range xslices.SortedUnique(extractMessages(declsByPackage[dir])) {
			fmt.Fprintf(&list, "  %s\n", message)
		}
	}
	checkstest.Golden(t, "testdata/messages.txt", list.String())
}

var (
	// textArgumentByMethod gives the position of the format for each method that creates or extends a finding.
	textArgumentByMethod = map[string]int{
		"Pass": 2, "Warn": 2, "Fail": 2, "Skip": 2, "Unknown": 2, "CouldNotCheck": 2, "Want": 0,
	}
	// textArgumentByRemedyFunction gives the position of the format for each function that creates or extends a remedy.
	textArgumentByRemedyFunction = map[string]int{
		"Fixf": 0, "Run": 0, "RunHere": 0, "RunOn": 1, "Inspect": 0, "InspectHere": 0, "InspectOn": 1, "Commandf": 0,
	}

	formatVerbPattern = regexp.MustCompile(`%[^a-z%]*[a-z]`)
)

// extractMessages returns the constant texts that a package passes to the constructors of findings and remedies.
func extractMessages(decls []ast.Decl) []string {
	packageConstants := constantTable{}
	packageConstants.addDeclaredOutsideFunctions(decls)

	var messages []string
	for _, decl := range decls {
		constants := maps.Clone(packageConstants)
		constants.addDeclaredIn(decl)

		for node := range ast.Preorder(decl) {
			label, argument := findTextArgument(node)
			text, isConstant := constants.evaluate(argument)
			if isConstant && formatVerbPattern.ReplaceAllString(text, "") != "" {
				messages = append(messages, label+": "+strings.ReplaceAll(text, "\n", "\n      "))
			}
		}
	}
	return messages
}

// findTextArgument returns the text argument of a call that creates a finding or a remedy, with its label in
// messages.txt. For any other node the argument is nil.
func findTextArgument(node ast.Node) (label string, argument ast.Expr) {
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return "", nil
	}
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return "", nil
	}

	label = selector.Sel.Name
	position, found := textArgumentByMethod[label]
	if !found {
		position, found = textArgumentByRemedyFunction[label]
		label = "Fix"
	}

	if !found || position >= len(call.Args) {
		return "", nil
	}
	return label, call.Args[position]
}

// A constantTable maps the names of constants to their expressions.
type constantTable map[string]ast.Expr

func (c constantTable) addDeclaredOutsideFunctions(decls []ast.Decl) {
	for _, decl := range decls {
		if _, isFunction := decl.(*ast.FuncDecl); !isFunction {
			c.addDeclaredIn(decl)
		}
	}
}

func (c constantTable) addDeclaredIn(decl ast.Decl) {
	for node := range ast.Preorder(decl) {
		general, ok := node.(*ast.GenDecl)
		if !ok || general.Tok != token.CONST {
			continue
		}

		for _, spec := range general.Specs {
			spec := spec.(*ast.ValueSpec)
			for i, value := range spec.Values {
				c[spec.Names[i].Name] = value
			}
		}
	}
}

// evaluate returns the value of a string literal, a string constant or a sum of those.
func (c constantTable) evaluate(expression ast.Expr) (value string, isConstant bool) {
	switch expression := expression.(type) {
	case *ast.BasicLit:
		value, err := strconv.Unquote(expression.Value)
		return value, err == nil
	case *ast.Ident:
		return c.evaluate(c[expression.Name])
	case *ast.BinaryExpr:
		left, leftIsConstant := c.evaluate(expression.X)
		right, rightIsConstant := c.evaluate(expression.Y)
		return left + right, leftIsConstant && rightIsConstant
	}
	return "", false
}
