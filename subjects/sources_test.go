package subjects_test

import (
	"go/ast"
	"go/types"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/x/xslices"
)

// A check claims that the configuration can change it only if it names a setting of its subject. In return, every
// threshold is named by a check, so that explain leads to it.
func TestChecksCiteTheirSettings(t *testing.T) {
	for _, module := range programSuite(t).Modules() {
		keys := xslices.Map(module.Settings, checks.AnySetting.Name)

		var cited []string
		for _, check := range module.Checks {
			named := cite.SettingNames(check.Sources)
			assert.Subset(t, keys, named, check.ID)
			cited = append(cited, named...)

			for _, source := range check.Sources {
				if source.Address != cite.SettingsAddress {
					assert.NotContains(t, source.Title, "can be changed", check.ID)
				}
			}
		}

		for _, key := range keys {
			if strings.HasPrefix(key, "policy.") {
				assert.Contains(t, cited, key, "no check of %s cites the setting", module.Name)
			}
		}
	}
}

// frontPagePattern matches the address of a whole site, manual or branch. It knows the names that the cited ones use.
var frontPagePattern = regexp.MustCompile(
	`^https://[^/]+/?$|/(index|documentation|html|latest|master|main|man-pages|apt|admin\d+|API|api-docs|userguide)(\.html)?/?$`)

func TestNoCheckCitesAFrontPage(t *testing.T) {
	for _, check := range programSuite(t).Checks() {
		for _, source := range check.Sources {
			assert.NotRegexp(t, frontPagePattern, source.Address, check.ID)
		}
	}
}

// Findings, settings and ports have sources too, which no list holds.
func TestFrontPagesAreUsedOnlyToCiteAPage(t *testing.T) {
	files := sourceFiles(t)
	isFrontPage := findFrontPages(files["platform/sources.go"], files["internal/model/cite/cite.go"])
	require.NotEmpty(t, isFrontPage)

	for name, file := range files {
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.CallExpr:
				return strings.TrimPrefix(types.ExprString(node.Fun), "cite.") != "Page"
			case *ast.ValueSpec:
				return !isFrontPage[node.Names[0].Name]
			case *ast.Ident:
				assert.False(t, isFrontPage[node.Name], "%s cites the front page %s; use cite.Page", name, node.Name)
			}
			return true
		})
	}
}

// findFrontPages returns the names of the files' variables that have the address of a front page.
func findFrontPages(files ...*ast.File) map[string]bool {
	isFrontPage := map[string]bool{}
	for _, file := range files {
		for _, spec := range packageVariables(file) {
			for node := range ast.Preorder(spec) {
				if literal, ok := node.(*ast.BasicLit); ok && frontPagePattern.MatchString(strings.Trim(literal.Value, `"`)) {
					isFrontPage[spec.Names[0].Name] = true
				}
			}
		}
	}
	return isFrontPage
}
