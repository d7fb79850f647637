package site

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// commandParams describes the command to run. Only the program name is recorded in the observation.
type commandParams struct {
	Program string `json:"program"`
	entry   Entry
}

// commandOutcome is the exit status and the output of a command.
type commandOutcome struct {
	// Missing is set if the program is not installed.
	Missing bool `json:"missing,omitempty"`
	Status  int  `json:"status"`
	// Binary is set if the program's output is not text.
	Binary      bool   `json:"binary,omitempty"`
	Message     string `json:"message,omitempty"`
	Performance string `json:"performance,omitempty"`
	// Stderr is the last line of standard error. It is recorded only if the exit status is not 0.
	Stderr string `json:"stderr,omitempty"`
}

// commandTargets returns a target for each entry that applies to this node.
// The targets have no Node, so that hanging commands cannot use up the node's quota of concurrent probes.
func commandTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[commandParams], error) {
	var targets []checks.Target[commandParams]
	for _, entry := range entriesSetting.Value(scope) {
		if entry.runsOn(scope.Node(scope.Self().Node)) {
			params := commandParams{Program: entry.Command[0], entry: entry}
			targets = append(targets, checks.Target[commandParams]{Name: entry.Name, Ask: params})
		}
	}
	return targets, nil
}

func observeCommand(ctx context.Context, host checks.Host, target checks.Target[commandParams]) (commandOutcome, error) {
	entry := target.Ask.entry
	if entry.distrustReason != "" {
		return commandOutcome{}, fmt.Errorf("not run, because others could change the configuration: %s", entry.distrustReason)
	}

	program, args := entry.Command[0], entry.Command[1:]
	output, err := host.Plugin(entry.User)(ctx, program, args...)
	outcome := parsePluginOutput(redactPasswords(output, args))

	exit, exited := errors.AsType[*checks.ExitError](err)
	switch {
	case exited:
		outcome.Status = exit.Code
		outcome.Stderr = toSingleLine(redactPasswords(exit.Stderr, args))
	case errors.Is(err, fs.ErrNotExist):
		outcome.Missing = true
	case err != nil:
		return commandOutcome{}, err
	}
	return outcome, nil
}

// parsePluginOutput returns the message and the performance data of a Nagios plugin, and drops the long text.
// The output has this format:
//
//	message | performance data
//	long text
//	long text | more performance data,
//	to the end
func parsePluginOutput(output string) commandOutcome {
	if strings.ContainsRune(output, 0) {
		return commandOutcome{Binary: true}
	}

	firstLine, rest, _ := strings.Cut(strings.TrimSpace(output), "\n")
	message, performance, _ := strings.Cut(firstLine, "|")

	// A bar does not always start performance data, as in "Usage: check_smtp [-4|-6]".
	_, afterBar, _ := strings.Cut(rest, "|")
	performance += " " + performanceDataPattern.FindString(afterBar)

	return commandOutcome{Message: toSingleLine(message), Performance: toSingleLine(performance)}
}

// performanceDataPattern matches leading items of the form 'label'=value[unit];[warn];[crit];[min];[max].
var performanceDataPattern = regexp.MustCompile(`^(?:\s*(?:'[^=\n]+'|[^\s=]+)=[-\d.U]\S*)+`)

// toSingleLine returns text as one line of valid UTF-8, truncated if it is too long.
func toSingleLine(text string) string {
	return checks.TruncateErrorDetail(strings.Join(strings.Fields(strings.ToValidUTF8(text, "\ufffd")), " "))
}

var (
	// passwordOptionPattern matches an option that takes a password in some plugin, such as -P in check_smtp, -p in
	// check_mysql and -a in check_http. It captures a short option and any attached value.
	passwordOptionPattern = regexp.MustCompile(`^(?:(-[Ppa])|(?i:--[\w-]*(?:pas|pwd|secret|token|authorization|community)[\w-]*)=?)(.*)`)
	// nonPasswordPattern matches the values that -P, -p and -a take in other plugins: a port, a path, or more flags.
	nonPasswordPattern = regexp.MustCompile(`^(?:\d{1,5}|/[a-z\d/._-]*|.{1,3})$`)
)

// redactPasswords returns text with every argument that looks like a password redacted.
// This is only a guess, so it does not use [checks.Host.RegisterSecret], which would also alter other modules' data.
func redactPasswords(text string, args []string) string {
	for i, arg := range args {
		match := passwordOptionPattern.FindStringSubmatch(arg)
		if match == nil {
			continue
		}

		value := match[2]
		if value == "" && i+1 < len(args) {
			value = args[i+1]
		}

		isLongOption := match[1] == ""
		if value != "" && (isLongOption || !nonPasswordPattern.MatchString(value)) {
			text = strings.ReplaceAll(text, value, platform.RedactionMarker)
		}
	}
	return text
}
