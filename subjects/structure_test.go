package subjects_test

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// allowedImports lists, by directory, the project packages that it may import apart from its own and the [helpers].
// Both sides include subdirectories. The longest matching directory applies.
var allowedImports = map[string][]string{
	"ansible":             nil,
	"checks":              forSubjects,
	"checks/checkstest":   append([]string{"internal/diagnosis", "fixtures/need"}, forSubjects...),
	"checks/s3":           append([]string{"s3bench"}, forSubjects...),
	"cli":                 everyPackage,
	"cmd":                 {"cli"},
	"discovery":           forSubjects,
	"fixtures":            append([]string{"machine", "s3bench", "runner"}, forSubjects...),
	"fixtures/alone":      append([]string{"report", "runner", "internal/diagnosis/judged"}, forSubjects...),
	"fixtures/demo":       append([]string{"discovery", "fixtures", "machine", "s3bench", "runner"}, forSubjects...),
	"fixtures/handmade":   append([]string{"runner", "internal/diagnosis"}, forSubjects...),
	"fixtures/manual":     {"checks/checkstest", "fixtures/checkout", "report"},
	"fixtures/verdicts":   append([]string{"report", "runner", "internal/cli", "fixtures/screen"}, forSubjects...),
	"fixtures/summaries":  append([]string{"report", "runner", "internal/diagnosis", "fixtures/screen"}, forSubjects...),
	"fixtures/situations": append([]string{"report", "runner", "internal/diagnosis/incident", "fixtures/screen"}, forSubjects...),
	"fleet":               {"ansible", "report/terminal"},
	"history":             {"platform", "checks", "runner", "report", "internal/model"},
	"machine":             {"platform", "checks", "internal/read", "internal/model/support"},
	"platform":            {"internal/model"},
	"report":              {"platform", "checks", "runner", "internal/diagnosis", "internal/model", "internal/remedy"},
	"report/browser":      nil,
	"report/terminal":     nil,
	"runner":              append([]string{"internal/diagnosis"}, forSubjects...),
	"s3bench":             {"report/terminal", "report/browser", "platform", "internal/probe"},
	"subjects":            {"checks"},

	"internal/cli":           everyPackage,
	"internal/diagnosis":     {"platform", "checks", "internal/model", "internal/judge", "internal/remedy"},
	"internal/judge":         {"platform", "checks", "internal/model", "internal/probe", "internal/read"},
	"internal/probe":         {"platform", "checks", "internal/model"},
	"internal/probe/confine": {"platform", "checks", "internal/model", "internal/probe", "internal/read/runstate"},
	"internal/read":          {"platform", "checks", "internal/model/programs", "internal/secrets"},
	"internal/remedy":        {"platform", "checks", "internal/model"},
	"internal/secrets":       {"platform", "checks", "internal/read/errorlines"},
	"internal/traffic":       {"platform", "checks", "internal/model", "internal/judge", "internal/probe", "internal/read", "internal/secrets"},
	"internal/model":         {"platform", "checks"},
	"internal/words":         nil,
	"internal/x":             nil,
}

// helpers know nothing about Carbonio's checks, so everybody may import them.
var helpers = []string{"internal/words", "internal/x"}

// forSubjects is what a module may use. It lacks the diagnosis, which rewrites the modules' findings.
var forSubjects = []string{
	"platform", "checks", "internal/model", "internal/judge", "internal/probe", "internal/read", "internal/remedy", "internal/secrets",
	"internal/traffic",
}

var everyPackage = []string{
	"ansible", "checks", "discovery", "fixtures", "fleet", "history", "internal", "machine", "platform", "report", "runner",
	"s3bench", "subjects",
}

// sharedCheckPackages are the packages below checks that are not modules, and that modules may therefore import.
var sharedCheckPackages = []string{"cluster", "packages", "systemd", "carbonio", "peer", "shell", "fix", "firewall", "identity", "checkstest"}

func isWithin(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

func mayImport(dir, imported string) bool {
	name, isBelowChecks := strings.CutPrefix(imported, "checks/")
	isModule := isBelowChecks && !slices.Contains(sharedCheckPackages, name)
	isBelowModules := isWithin(dir, "checks") || isWithin(dir, "internal") && !isWithin(dir, "internal/cli")
	if isModule && isBelowModules {
		return false
	}

	for ; dir != "."; dir = path.Dir(dir) {
		if allowed, found := allowedImports[dir]; found {
			allowed = slices.Concat(allowed, helpers, []string{dir})
			return slices.ContainsFunc(allowed, func(allowedDir string) bool { return isWithin(imported, allowedDir) })
		}
	}
	return false
}

func importPaths(t *testing.T, file *ast.File) []string {
	var paths []string
	for _, spec := range file.Imports {
		importPath, err := strconv.Unquote(spec.Path.Value)
		require.NoError(t, err)
		paths = append(paths, importPath)
	}
	return paths
}

// Imports run one way, from the command down to the platform, and no module imports another.
func TestImports(t *testing.T) {
	for name, file := range sourceFiles(t) {
		for _, importPath := range importPaths(t, file) {
			if imported, isOurs := strings.CutPrefix(importPath, "carbonio-check/"); isOurs {
				assert.True(t, mayImport(path.Dir(name), imported), "%s imports %s", name, imported)
			}
		}
	}
}

// A package in a new folder of internal would have no rule for who may import it.
func TestEveryInternalFolderHasARule(t *testing.T) {
	for name := range sourceFiles(t) {
		if rest, isInternal := strings.CutPrefix(name, "internal/"); isInternal {
			folder, _, _ := strings.Cut(rest, "/")
			assert.Contains(t, allowedImports, "internal/"+folder)
		}
	}
}

// Each of these libraries is imported by exactly one package, so that it can be replaced.
func TestLibraries(t *testing.T) {
	for _, library := range []string{
		"charm.land/lipgloss",
		"github.com/beevik/ntp",
		"github.com/go-ldap/ldap",
		"github.com/jackc/pgx",
		"github.com/miekg/dns",
		"github.com/prometheus-community/pro-bing",
		"github.com/shirou/gopsutil",
		"go.yaml.in/yaml",
	} {
		var importers []string
		for name, file := range sourceFiles(t) {
			importsLibrary := slices.ContainsFunc(importPaths(t, file), func(p string) bool { return isWithin(p, library) })
			if importsLibrary && !isWithin(name, "fixtures") {
				importers = append(importers, path.Dir(name))
			}
		}
		assert.Len(t, xslices.SortedUnique(importers), 1, "the packages that import %s", library)
	}
}

func TestConcludedChecksReferToExistingChecks(t *testing.T) {
	suite := programSuite(t)
	for _, check := range suite.Checks() {
		for _, id := range check.From {
			assert.NotNil(t, suite.Check(id), "%s is concluded from %s", check.ID, id)
		}
	}
}

// Observations files store the kinds of probes, so a renamed kind makes old files unreadable.
func TestProbeKinds(t *testing.T) {
	var kinds strings.Builder
	for _, module := range programSuite(t).Modules() {
		for _, probe := range module.Probes() {
			fmt.Fprintf(&kinds, "%s.%s\n", module.Name, probe.Name())
		}
	}
	checkstest.Golden(t, "testdata/probes.txt", kinds.String())
}

// Every citation in platform/sources.go has a title and an address, and is used.
func TestSources(t *testing.T) {
	const sourcesFile = "platform/sources.go"
	files := sourceFiles(t)

	isUsed := map[string]bool{}
	for name, file := range files {
		ast.Inspect(file, func(node ast.Node) bool {
			if ident, ok := node.(*ast.Ident); ok && name != sourcesFile {
				isUsed[ident.Name] = true
			}
			return true
		})
	}

	citations := 0
	for _, spec := range packageVariables(files[sourcesFile]) {
		if literal, ok := spec.Values[0].(*ast.CompositeLit); ok {
			citations++
			assert.Len(t, literal.Elts, 2, "%s: want a title and an address", spec.Names[0])
			assert.True(t, isUsed[spec.Names[0].Name], "nothing cites %s", spec.Names[0])
		}
	}
	require.NotZero(t, citations)

	ownPages := []string{cite.SettingsAddress, platform.SourcePolicy.Address}
	for _, page := range ownPages {
		require.FileExists(t, "../"+page)
	}
	for _, check := range programSuite(t).Checks() {
		for _, source := range check.Sources {
			isValid := strings.HasPrefix(source.Address, "https://") || slices.Contains(ownPages, source.Address)
			assert.True(t, isValid, "%s: %s", check.ID, source.Address)
		}
	}
}

// A module that subjects.go does not list would be tested, but never run.
func TestEverySubjectIsAssembled(t *testing.T) {
	var assembled, declared []string
	for _, module := range programSuite(t).Modules() {
		assembled = append(assembled, "checks/"+module.Name)
	}

	for name, file := range sourceFiles(t) {
		isModule := func(spec *ast.ValueSpec) bool { return spec.Names[0].Name == "Module" }
		if isWithin(name, "checks") && slices.ContainsFunc(packageVariables(file), isModule) {
			declared = append(declared, path.Dir(name))
		}
	}
	assert.ElementsMatch(t, declared, assembled)
}

// packageVariables returns a file's package-level variables that have an initial value.
func packageVariables(file *ast.File) []*ast.ValueSpec {
	var specs []*ast.ValueSpec
	for _, decl := range file.Decls {
		if general, ok := decl.(*ast.GenDecl); ok && general.Tok == token.VAR {
			for _, spec := range general.Specs {
				if spec := spec.(*ast.ValueSpec); len(spec.Values) > 0 {
					specs = append(specs, spec)
				}
			}
		}
	}
	return specs
}
