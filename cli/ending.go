package cli

// This file ends a command that has not written its report, whatever the cause.

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// An ending holds the outputs of a command line as they were before the command ran.
type ending struct {
	args    []string
	started time.Time
	stdout  *terminal.ErrorTrackingFile
	// stdoutFormat is the format that goes to standard output, or "".
	stdoutFormat string
	files        []output.WatchedFile
}

// prepareEnding returns the ending of a command line, which may be invalid.
func prepareEnding(args []string, stdout *terminal.ErrorTrackingFile) ending {
	e := ending{args: args, started: time.Now(), stdout: stdout}

	for _, spec := range findFlagValues(args, "output", "o") {
		name, path, hasPath := strings.Cut(spec, "=")
		name = strings.ToLower(name)

		if hasPath {
			e.files = append(e.files, output.Watch(name, path))
		} else if e.stdoutFormat != "nagios" {
			e.stdoutFormat = name
		}
	}
	for _, path := range findFlagValues(args, "bundle", "") {
		e.files = append(e.files, output.Watch("bundle", path))
	}
	return e
}

// finish reports the error of cmd on standard error and in each output that has no report, and with --notify to the
// recipients. It returns the exit status.
func (e ending) finish(cmd *cobra.Command, suite checks.Suite, err error) int {
	status, isOnlyStatus := errors.AsType[app.ExitStatus](err)
	if !isOnlyStatus {
		status = app.ExitCannotRun
	}
	if status != app.ExitCannotRun && status != app.ExitInterrupted {
		return int(status) // A verdict comes with a report.
	}

	notRun := report.NotRun{
		Tool:       cmd.Root().Version,
		Started:    e.started,
		Duration:   time.Since(e.started),
		ExitStatus: int(status),
		Reason:     describeForFiles(err),
	}

	// Nagios does not show standard error, so its status line has the whole message instead.
	isPlugin := e.stdoutFormat == "nagios"
	isStdoutFree := !e.stdout.IsUsed && e.stdoutFormat != "tty"
	onStdout := notRun
	if !isOnlyStatus && isPlugin && isStdoutFree {
		onStdout.Reason = err.Error()
	} else if !isOnlyStatus {
		printError(err)
	}

	hasOutputs := cmd.Flags().Lookup("output") != nil && !asksForHelp(e.args)
	if hasOutputs {
		e.replaceFiles(cmd, suite, notRun)
	}
	if isStdoutFree && (hasOutputs || isPlugin) {
		_ = output.WriteNotRun(e.stdout, e.stdoutFormat, onStdout) // The command's own error is the one to report.
	}

	if cmd.Flags().Lookup("notify") != nil && hasOutputs && slices.Contains(wordsBeforeDash(e.args), "--notify") {
		e.notify(cmd, suite, err)
	}

	// Nagios would read the status 2 as CRITICAL. After a report, that is what it means.
	if isPlugin && (isStdoutFree || !isOnlyStatus) {
		return report.NagiosUnknown
	}
	return int(status)
}

func (e ending) replaceFiles(cmd *cobra.Command, suite checks.Suite, notRun report.NotRun) {
	isInput := newInputMatcher(func() []string { return listPossibleInputs(cmd, suite, e.args) })

	for _, file := range e.files {
		if err := file.ReplaceWith(notRun, isInput); err != nil {
			printError(err)
		}
	}
}

// notify sends the error to the recipients. The flag parser may have stopped before the flags that say where they are.
func (e ending) notify(cmd *cobra.Command, suite checks.Suite, failure error) {
	stateDir := defaultStateDir
	for _, typed := range findFlagValues(e.args, "state", "") {
		stateDir = cmp.Or(typed, stateDir)
	}

	configPaths := findFlagValues(e.args, "config", "c")
	if len(configPaths) == 0 {
		configPaths = listFlagValues(cmd, "config")
	}

	env, configErr := newConfiguredEnv(cmd, suite, &configPaths)
	reporting.NotifyOfFailure(cmd.Context(), env, stateDir, newJob(cmd, configPaths, configErr), failure)
}

// printError writes err to standard error.
func printError(err error) {
	fmt.Fprintf(os.Stderr, "carbonio-check: %s\n", terminal.SanitizeText(err.Error()))
}

// quotedTextPattern matches what the verb %q prints.
var quotedTextPattern = lazyregexp.New(`"(\\.|[^"\\])*("|$)`)

// describeForFiles returns the reason for err without the text that it quotes from a file, a flag or another program.
// That text may be a misplaced secret. CI servers mask secrets in their logs, but not in files, and everybody can read
// the file for Prometheus.
func describeForFiles(err error) string {
	switch {
	case errors.Is(err, app.ExitInterrupted):
		return "it was interrupted"
	case errors.Is(err, app.ExitCannotRun):
		return "the reason is in the log of the run"
	}

	reason, _, _ := strings.Cut(err.Error(), "\n")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		reason = strings.SplitAfter(reason, exit.Error())[0]
	}
	return quotedTextPattern.ReplaceAllString(platform.Redact(reason), `"…"`)
}

// asksForHelp reports whether the command line has --help or --version.
func asksForHelp(args []string) bool {
	return slices.ContainsFunc(wordsBeforeDash(args), func(word string) bool { return word == "--help" || word == "-h" || word == "--version" })
}

// findFlagValues returns the values of a flag in a command line that may be invalid. The shorthand may be empty.
//
// The flag parser stops at the first mistake. And where an unset variable has left another flag without its value, as in
// "-c $FILE -o json=r.json", it takes -o for that value.
func findFlagValues(args []string, name, shorthand string) []string {
	forms := `--` + name + `(?:=|$)`
	if shorthand != "" {
		forms += `|-v?` + shorthand + `=?` // -v is the only short flag without a value, apart from -h.
	}
	flagPattern := regexp.MustCompile(`^(?:` + forms + `)`)

	var values []string
	words := wordsBeforeDash(args)
	for i, word := range words {
		switch flag := flagPattern.FindString(word); {
		case flag == "":
		case flag != word:
			values = append(values, word[len(flag):])
		case i+1 < len(words) && !strings.HasPrefix(words[i+1], "-") && !strings.HasSuffix(flag, "="):
			values = append(values, words[i+1])
		}
	}
	return values
}

// wordsBeforeDash returns args without those after "--", which are no flags of this program.
func wordsBeforeDash(args []string) []string {
	if dash := slices.Index(args, "--"); dash >= 0 {
		return args[:dash]
	}
	return args
}
