package cli

import (
	"bytes"
	"context"
	"errors"
	"html"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/machine"
	"carbonio-check/platform"
)

const forgedLine = "echo this line came from the server"

// newQuotingModule returns a plug-in that puts a server's reply into each kind of text that a module can supply.
func newQuotingModule(reply string) *checks.Module {
	replyProbe := checks.NewLocalProbe("reply", func(context.Context, checks.Host) (string, error) { return reply, nil })
	errorProbe := checks.NewLocalProbe("error", func(context.Context, checks.Host) (string, error) {
		return "", &checks.UnexpectedAnswerError{Reason: reply, Sample: reply}
	})
	check := &checks.Check{
		ID:      "archive.reply",
		Title:   "The archive is ready",
		Why:     "No mail is archived otherwise.",
		Manual:  "archive status",
		Remedy:  checks.Fixf("Start the archive."),
		Sources: []platform.Source{platform.SourcePolicy},
		Probes:  []checks.AnyProbe{replyProbe, errorProbe},
	}

	judge := func(_ checks.Scope, observations checks.Observations) (findings []checks.Finding, _ []checks.Cluster) {
		for result := range errorProbe.Results(observations) {
			findings = append(findings, check.UnknownFromProbe(result, "error"))
		}

		for result := range replyProbe.Results(observations) {
			text, _ := result.Data()
			withLog := check.Fail(result, "log", "the archive has stopped")
			withLog.Notes, withLog.ErrorLines = []string{text}, []string{text}

			findings = append(findings,
				check.Pass(result, "pass", "the archive replies %s", text).Got("%s", text),
				check.Skip(result, "skip", "the archive replies %s", text),
				check.Fail(result, text, "the archive replies %s", text),
				check.Fail(result, "values", "the reply is wrong").Got("%s", text).Want("%v", []string{text}),
				check.Warn(result, "errors", "the reply is late").WithEvidence(text, "%v, %s", errors.New(text), []byte(text)),
				check.Fail(result, "lists", "the replies differ").Got("%s", checks.TextLines{checks.Textf("%s", checks.Amount(text))}),
				check.Fail(result, "advice", "the archive is full").WithRemedy(checks.Fixf("Remove %s.", text)),
				check.Fail(result, "command", "the archive is locked").WithRemedy(checks.Fixf("Unlock it.").RunHere("unlock %s", text)),
				withLog,
			)
		}
		return findings, nil
	}

	return &checks.Module{
		Name:      "archive",
		Checks:    []*checks.Check{check},
		Judge:     judge,
		Summarize: func(checks.Scope, []checks.Finding, []checks.Cluster) string { return reply },
	}
}

// A line of its own could pass for a command of a fix.
func TestAServersTextStartsNoLineInAPlugIn(t *testing.T) {
	restoreGlobalsAfter(t)
	root := newBrokenRoot(t)
	newLocalHost = func(_ string, timeout time.Duration) (checks.Host, error) { return machine.Local(root, timeout) }
	t.Chdir(t.TempDir())
	t.Setenv("COLUMNS", "200")
	require.NoError(t, os.WriteFile("inventory", []byte("[mtaServers]\nmbox1.example.com ansible_host=127.0.0.1\n"), 0o600))

	const lineBreaks = "\n\r\v\f\u0085\u2028\u2029"
	forgedLinePattern := regexp.MustCompile("[" + lineBreaks + `]\s*` + forgedLine)

	for _, lineBreak := range append(strings.Split(lineBreaks, ""), "\r\n") {
		suite, err := assembleWith([]*checks.Module{newQuotingModule("busy" + lineBreak + forgedLine + lineBreak + "end")})
		require.NoError(t, err)

		for _, flags := range []string{
			"", "-v", "-v --every-pass", "-o html", "-o markdown", "-o junit", "-o github", "-o nagios", "-o checkmk", "-o playbook",
		} {
			var output bytes.Buffer
			cmd := newRootCommand(suite, "1.0.0+archive")
			cmd.SetArgs(strings.Fields("archive -i inventory --as mbox1.example.com --phase preinstall " + flags))
			cmd.SetOut(&output)
			_ = cmd.ExecuteContext(t.Context()) // The verdict is an error.

			page := html.UnescapeString(output.String())
			require.Contains(t, page, forgedLine, "%q, %s", lineBreak, flags)
			assert.Empty(t, forgedLinePattern.FindAllString(page, -1), "%q, %s", lineBreak, flags)
		}
	}
}
