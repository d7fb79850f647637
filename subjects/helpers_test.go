package subjects_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/subjects"
)

// programSuite returns the suite of all modules.
func programSuite(t *testing.T) checks.Suite {
	t.Helper()
	suite, err := subjects.Assemble()
	require.NoError(t, err)
	return suite
}

// sourceFiles returns the project's parsed Go files by their path in the checkout, without tests and test data.
func sourceFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	files, err := parseSourceFiles()
	require.NoError(t, err)
	return files
}

var parseSourceFiles = sync.OnceValues(func() (map[string]*ast.File, error) {
	files := map[string]*ast.File{}
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Name() == "testdata" {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}

		name := filepath.ToSlash(strings.TrimPrefix(path, "../"))
		files[name], err = parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		return err
	})
	return files, err
})

func testdataDir(module *checks.Module) string {
	return filepath.Join("../checks", module.Name, "testdata")
}
