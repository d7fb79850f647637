package subjects_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// opensItself are the files that open others without platform/text, and what they open.
var opensItself = map[string]string{
	"cmd/carbonio-check/brief.go": "the program",
	"cmd/carbonio-check/verbs.go": "observations, which may be a pipe, for runner.Reader",
	"cmd/carbonio-check/fleet":    "/proc",
	"fleet/":                      "the program, and what its playbook wrote",
	"history/":                    "its own folder",
	"machine/owner_linux.go":      "/proc",
	"report/browser/":             "what is embedded",
}

// Files that others wrote are read through platform/text, which Host.ReadFile does too, and no
// other package knows a byte order mark or an invisible character.
func TestOneWayInForText(t *testing.T) {
	spelled := regexp.MustCompile(`(?i)\\(ufeff|u00a0|u200b|xef\\xbb|xff\\xfe|xfe\\xff|xc2\\xa0)|unicode/utf16|x/text/encoding`)
	kernel := regexp.MustCompile(`"/(proc|sys)/`)
	for name, file := range sources(t) {
		within := func(folder string) bool { return strings.HasPrefix(name, folder) }
		if slices.ContainsFunc([]string{"platform/text/", "fixtures/", "checks/checkstest/"}, within) {
			continue
		}
		excused := slices.ContainsFunc(slices.Collect(maps.Keys(opensItself)), within)
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.BasicLit:
				if (n.Kind == token.STRING || n.Kind == token.CHAR) && spelled.MatchString(n.Value) {
					assert.Fail(t, "this is for platform/text to know", "%s: %s", name, n.Value)
				}
			case *ast.CallExpr:
				if !excused && slices.Contains([]string{"os.ReadFile", "os.Open", "fs.ReadFile"}, types.ExprString(n.Fun)) {
					assert.Regexp(t, kernel, types.ExprString(n), "%s: use text.ReadFile or Host.ReadFile", name)
				}
			}
			return true
		})
	}
}
