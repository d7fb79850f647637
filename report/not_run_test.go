package report

import (
	"encoding/json"
	"encoding/xml"
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func renderNotRun(t *testing.T, write func(NotRun, io.Writer) error, reason string) string {
	t.Helper()
	var output strings.Builder
	require.NoError(t, write(NotRun{Tool: "1.0.0", ExitStatus: 2, Reason: reason}, &output))
	return output.String()
}

func TestTheReasonOfANotRunStaysText(t *testing.T) {
	const reason = "<b>*a*</b> | 5% '$(echo run)' \\n\nnext\u2028last: {{ x }}"
	const line = `carbonio-check could not run: <b>*a*</b> | 5% '$(echo run)' \n next�last: {{ x }}`

	var junit junitReport
	require.NoError(t, xml.Unmarshal([]byte(renderNotRun(t, NotRun.WriteJUnit, reason)), &junit))
	assert.Equal(t, line, junit.Suites[0].Cases[0].Error.Message)

	var document struct{ Message string }
	require.NoError(t, json.Unmarshal([]byte(renderNotRun(t, NotRun.WriteJSON, reason)), &document))
	assert.Equal(t, line, document.Message)

	assert.Contains(t, renderNotRun(t, NotRun.WriteHTML, reason), "&lt;b&gt;")
	assert.Contains(t, renderNotRun(t, NotRun.WriteMarkdown, reason), `\<b\>\*a\*`)
	assert.Regexp(t, `^::error [^\n]* 5%25 [^\n]*\n$`, renderNotRun(t, NotRun.WriteGitHub, reason))
	assert.Regexp(t, `^UNKNOWN - [^|\n]*\n$`, renderNotRun(t, NotRun.WriteNagios, reason))
	assert.Regexp(t, `^<<<.*\n[^|\n]* \\ n [^|\n]*\n$`, renderNotRun(t, NotRun.WriteCheckmk, reason))
	assert.True(t, strings.HasPrefix(renderNotRun(t, NotRun.WritePrometheus, reason), "# "+line+"\n# HELP "))

	playbook := renderNotRun(t, NotRun.WritePlaybook, reason)
	assert.True(t, strings.HasPrefix(playbook, "# "+line+"\n---\n"))
	_, err := platform.ParseYAML([]byte(playbook))
	require.NoError(t, err)

	printed, err := exec.Command("bash", "-c", renderNotRun(t, NotRun.WriteScript, reason)).CombinedOutput()
	require.EqualError(t, err, "exit status 1")
	assert.Equal(t, line+"\n", string(printed))
}
