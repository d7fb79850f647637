package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/fixtures/manual"
	"carbonio-check/fixtures/need"
	"carbonio-check/internal/cli/config"
	"carbonio-check/report"
)

// runForOutput runs a command line in this process, and returns its standard output.
func runForOutput(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var output bytes.Buffer
	root := newTestCommand(t)
	root.SetArgs(args)
	root.SetOut(&output)

	err := root.ExecuteContext(t.Context())
	return output.String(), err
}

// The program accepts each configuration that the manual shows.
func TestExampleConfigurations(t *testing.T) {
	suite := assembleSuite(t)

	// Pipelines and playbooks do not match, because they start with a comment.
	examplePattern := regexp.MustCompile("(?s)```yaml\n(\\w.*?)```")
	var examples [][]string
	for _, page := range manual.Pages(os.DirFS(repositoryRoot)) {
		examples = append(examples, examplePattern.FindAllStringSubmatch(readFile(t, filepath.Join(repositoryRoot, page)), -1)...)
	}
	require.NotEmpty(t, examples)

	file := filepath.Join(t.TempDir(), "example.yaml")
	for _, example := range examples {
		require.NoError(t, os.WriteFile(file, []byte(example[1]), 0o600))
		_, err := config.Load(suite, file)
		assert.NoError(t, err, example[1])
	}
}

// Each example inventory passes the inventory checks without a warning, and is named after its scenario.
func TestExampleInventories(t *testing.T) {
	for name, scenario := range map[string]string{"single-server": "single server", "multi-server": "multi-server", "ha": "HA"} {
		path := filepath.Join(repositoryRoot, "docs/inventories", name)
		screen, err := runForOutput(t, "inventory", "-i", path, "--phase", "preinstall", "--fail-on", "warn")
		assert.NoError(t, err, screen)
		assert.Regexp(t, "platform +"+scenario, screen)
	}
}

// The query in the CI guide prints each entry of the terminal once, with its fix.
func TestQueryForProblems(t *testing.T) {
	need.Tool(t, "jq")
	command := regexp.MustCompile(`(?m)^jq .*$`).FindString(readFile(t, filepath.Join(repositoryRoot, "docs/ci.md")))
	t.Chdir(t.TempDir())
	runDemoCommand(t, "demo --single --broken -o tty -o json=report.json", 1, "NOT READY")
	result, err := report.Read("report.json", []byte(readFile(t, "report.json")))
	require.NoError(t, err)

	output, err := exec.CommandContext(t.Context(), "sh", "-c", command).Output()
	require.NoError(t, err)
	assert.Len(t, regexp.MustCompile(`(?m)^(fail|unknown|warn): .*\]\n# \w`).FindAll(output, -1), len(result.Entries), "%s", output)
}
