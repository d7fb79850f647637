package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// commandParams describes the command to run. The observation records none of its arguments.
type commandParams struct {
	Program string `json:"program"`
	// Timeout is zero for the default.
	Timeout platform.Duration `json:"timeout,omitzero"`
	entry   Entry
}

func (p commandParams) timeLimit() time.Duration {
	return cmp.Or(time.Duration(p.Timeout), defaultTimeout)
}

// commandData is the exit status and the output of a command.
type commandData struct {
	// Missing is set if the program is not installed.
	Missing bool `json:"missing,omitempty"`
	Status  int  `json:"status"`
	// Binary is set if the program's output is not text.
	Binary      bool   `json:"binary,omitempty"`
	Message     string `json:"message,omitempty"`
	Performance string `json:"performance,omitempty"`
	// Details holds the first lines of the long text. It is recorded only if the exit status is not 0.
	Details []string `json:"details,omitempty"`
	// Stderr is the last line of standard error. It is recorded only if the exit status is not 0.
	Stderr string `json:"stderr,omitempty"`
}

// commandTargets returns a probe target for each selected command that applies to this node. It leaves the field
// Target.Node empty on purpose. Only a limited number of probes may run against one node at a time, and hanging
// commands must not use up that limit.
func commandTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[commandParams], error) {
	var targets []checks.Target[commandParams]
	for _, entry := range selectedEntries(scope) {
		if entry.RunsOn(scope.Node(scope.Self().Node)) {
			// The node may have discovered a role since the control node chose its commands.
			if len(entry.Command) == 0 {
				return nil, fmt.Errorf("the control node did not send the command of %s", entry.Name)
			}

			params := commandParams{Program: entry.Command[0], Timeout: entry.Timeout, entry: entry}
			targets = append(targets, checks.Target[commandParams]{Name: entry.Name, Ask: params})
		}
	}
	return targets, nil
}

func observeCommand(ctx context.Context, host checks.Host, target checks.Target[commandParams]) (commandData, error) {
	entry := target.Ask.entry
	if entry.distrustReason != "" {
		return commandData{}, fmt.Errorf("the command was not run because other users could change the configuration: %s", entry.distrustReason)
	}

	program, args := entry.Command[0], entry.Command[1:]
	output, err := host.Plugin(entry.User)(ctx, program, args...)
	// Colour codes go first, because one could split a secret. An invalid byte would hide the code that follows it.
	output = ansi.Strip(strings.ToValidUTF8(output, "\ufffd"))
	output = redactPasswords(output, entry.Command)
	outcome := parsePluginOutput(output)

	exit, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case exited:
		outcome.Status = exit.Code
		outcome.Details = parseLongText(output)
		outcome.Stderr = toRedactedLine(redactPasswords(exit.Stderr, entry.Command))
	case errors.Is(err, fs.ErrNotExist):
		outcome.Missing = true
	case err != nil:
		return commandData{}, err
	}
	return outcome, nil
}

// parsePluginOutput returns the message and the performance data of a Nagios plugin.
// The output has this format:
//
//	message | performance data
//	long text
//	long text | more performance data,
//	to the end
func parsePluginOutput(output string) commandData {
	if strings.ContainsRune(output, 0) {
		return commandData{Binary: true}
	}

	firstLine, rest, _ := strings.Cut(strings.TrimSpace(output), "\n")
	message, performance, _ := strings.Cut(firstLine, "|")

	// In a plugin's output, "|" does not always start performance data.
	// It can also be part of the text, as in "Usage: check_smtp [-4|-6]".
	_, afterBar, _ := strings.Cut(rest, "|")
	performance += " " + performanceDataPattern.FindString(afterBar)

	return commandData{Message: toRedactedLine(message), Performance: toRedactedLine(performance)}
}

// maxDetailLines limits the lines of long text that are recorded.
const maxDetailLines = 5

// parseLongText returns the first lines of a plugin's long text, which often name the fault. The text is redacted as a
// whole, because a secret such as a private key spans several lines.
func parseLongText(output string) []string {
	if strings.ContainsRune(output, 0) {
		return nil
	}

	_, longText, _ := strings.Cut(strings.TrimSpace(platform.Redact(output)), "\n")
	if text, afterBar, _ := strings.Cut(longText, "|"); performanceDataPattern.MatchString(afterBar) {
		longText = text
	}

	var lines []string
	for line := range strings.Lines(longText) {
		if line = toRedactedLine(line); line != "" {
			lines = append(lines, line)
		}
		if len(lines) == maxDetailLines {
			break
		}
	}
	return lines
}

// performanceDataPattern matches leading items of the form 'label'=value[unit];[warn];[crit];[min];[max].
var performanceDataPattern = lazyregexp.New(`^(?:\s*(?:'[^=\n]+'|[^\s=]+)=[-\d.U]\S*)+`)

// toRedactedLine returns a part of a command's output as one line, with anything that looks like a secret redacted. It
// redacts first and truncates afterwards. If a URL such as "https://user:password@host" were cut before the "@", no
// later redaction could recognise the password.
func toRedactedLine(output string) string { return toSingleLine(platform.Redact(output)) }

// toSingleLine returns text as one line of valid UTF-8, truncated if it is too long.
func toSingleLine(text string) string {
	return checks.TruncateErrorDetail(strings.Join(strings.Fields(strings.ToValidUTF8(text, "\ufffd")), " "))
}
