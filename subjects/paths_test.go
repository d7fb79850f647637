package subjects_test

import (
	"go/ast"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A path that we only believe in gives a false result or a fix that does not work. So each path in a probe or a fix
// must exist on the look-alike, which TestCommunityEdition verifies, or have a source.
func TestEveryPathIsOnTheLookAlikeOrHasASource(t *testing.T) {
	list, err := txtar.ParseFile("testdata/paths.txtar")
	require.NoError(t, err)

	unlisted := findNamedPaths(t)
	for _, section := range list.Files {
		for listed := range strings.FieldsSeq(string(section.Data)) {
			_, isNamed := unlisted[listed]
			assert.True(t, isNamed, "%s is listed twice, or nothing names it any more", listed)
			delete(unlisted, listed)
		}
	}

	for _, named := range slices.Sorted(maps.Keys(unlisted)) {
		t.Errorf("%s names %s, which is not in testdata/paths.txtar", unlisted[named], named)
	}
}

// pathPattern captures a path below one of the usual top directories. checks.Host also takes a path without its first
// slash, which counts only at the start of a text.
var pathPattern = regexp.MustCompile(
	`(?:^|^/|[^\w./*%}-]/)((?:bck|boot|dev|etc|home|lib|opt|proc|root|run|srv|sys|tmp|usr|var)/[\w./*%@+=-]+)`)

// findNamedPaths returns the paths in the constant texts of the modules, each with a file that names it.
// A format verb in a path becomes an asterisk.
func findNamedPaths(t *testing.T) map[string]string {
	files := map[string]*ast.File{}
	constantsByPackage := map[string]constantTable{}
	for name, file := range sourceFiles(t) {
		top, _, _ := strings.Cut(name, "/")
		if !slices.Contains([]string{"checks", "discovery", "internal", "machine", "platform"}, top) ||
			file.Name.Name == "checkstest" || isWithin(name, "internal/cli") {
			continue
		}

		files[name] = file
		if constantsByPackage[path.Dir(name)] == nil {
			constantsByPackage[path.Dir(name)] = constantTable{}
		}
		constantsByPackage[path.Dir(name)].addDeclaredOutsideFunctions(file.Decls)
	}

	fileByPath := map[string]string{}
	for name, file := range files {
		for _, text := range extractConstantTexts(file, constantsByPackage[path.Dir(name)]) {
			for _, match := range pathPattern.FindAllStringSubmatch(formatVerbPattern.ReplaceAllString(text, "*"), -1) {
				fileByPath["/"+strings.TrimRight(match[1], "./=")] = name
			}
		}
	}
	return fileByPath
}

// extractConstantTexts returns the value of each constant string expression in a file, but not that of its parts.
func extractConstantTexts(file *ast.File, packageConstants constantTable) []string {
	var texts []string
	for _, decl := range file.Decls {
		constants := maps.Clone(packageConstants)
		constants.addDeclaredIn(decl)

		ast.Inspect(decl, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.ImportSpec:
				return false
			case *ast.BasicLit, *ast.BinaryExpr:
				text, isConstant := constants.evaluate(node.(ast.Expr))
				if isConstant {
					texts = append(texts, text)
				}
				return !isConstant
			}
			return true
		})
	}
	return texts
}
