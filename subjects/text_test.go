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

// directFileReaders lists the path prefixes of the code that may open files without platform/text, each with the
// files that it opens.
var directFileReaders = map[string]string{
	"internal/cli/fleetproto/request.go": "the program itself",
	"internal/cli/records/read.go":       "observations, which may come from a pipe, for runner.Reader",
	"internal/cli/fleetrun/exclusive.go": "/proc",
	"fleet/":                             "the program itself, and the output of its playbook",
	"history/":                           "its own directory",
	"machine/owner_linux.go":             "/proc",
	"machine/secret.go":                  "a password, which may come from a pipe, for text.ReadLimited",
	"report/browser/":                    "embedded files",
}

// Files that other people wrote are read through platform/text, as Host.ReadFile does. No other package may deal
// with byte order marks, encodings or invisible characters.
func TestOneWayInForText(t *testing.T) {
	encodingDetailPattern := regexp.MustCompile(
		`(?i)\\(ufeff|u00a0|u200b|xef\\xbb|xff\\xfe|xfe\\xff|xc2\\xa0)|unicode/utf16|x/text/encoding`)
	kernelFilePattern := regexp.MustCompile(`"/(proc|sys)/|procfs\.OwnMountTable`)

	for name, file := range sourceFiles(t) {
		isPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if slices.ContainsFunc([]string{"platform/text/", "fixtures/", "checks/checkstest/"}, isPrefix) {
			continue
		}
		mayOpenFiles := slices.ContainsFunc(slices.Collect(maps.Keys(directFileReaders)), isPrefix)

		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.BasicLit:
				if node.Kind == token.STRING || node.Kind == token.CHAR {
					assert.NotRegexp(t, encodingDetailPattern, node.Value, "%s: leave this to platform/text", name)
				}

			case *ast.CallExpr:
				opensFile := slices.Contains([]string{"os.ReadFile", "os.Open", "fs.ReadFile"}, types.ExprString(node.Fun))
				if opensFile && !mayOpenFiles {
					assert.Regexp(t, kernelFilePattern, types.ExprString(node), "%s: use text.ReadFile or Host.ReadFile", name)
				}
			}
		}
	}
}
