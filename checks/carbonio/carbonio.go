// Package carbonio queries an installed Carbonio for probes, through its command line and its configuration files.
//
// The commands run as the user zextras, so they need root, and each starts a JVM. A probe that uses them sets
// [checks.RootForCarbonioCommands] and [checks.CarbonioCommandTimeout].
package carbonio

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
)

var (
	// ErrCommandMissing is returned on a node that has no carbonio command.
	ErrCommandMissing = fmt.Errorf(
		"the carbonio command is missing: carbonio-advanced is not installed (%w)", fs.ErrNotExist)
	// ErrAppserverDown is returned if the carbonio command ran, but could not reach the service that executes it.
	ErrAppserverDown = errors.New("carbonio-appserver does not respond to the carbonio command")
)

const (
	// appserverDownMessage is what the carbonio command prints if it cannot reach carbonio-appserver.
	appserverDownMessage = "Unable to communicate with server"
	// exitCommandNotFound is the exit status of a shell that cannot find a program.
	exitCommandNotFound = 127
)

var ansiEscapePattern = regexp.MustCompile("\x1b\\[[0-9;?]*[a-zA-Z]")

// Run runs "carbonio ARGS" and returns its output without colour codes.
func Run(ctx context.Context, host checks.Host, args ...string) (string, error) {
	output, err := host.Zextras(ctx, "carbonio", args...)

	// Remove colour codes only if there are any, because that copies the output, which can be very large: it can list
	// all accounts of a mailstore.
	if strings.Contains(output, "\x1b") {
		output = ansiEscapePattern.ReplaceAllString(output, "")
	}

	exitErr, failed := errors.AsType[*checks.ExitError](err)
	switch {
	case failed && !slices.Contains(args, "prov") && isCommunityEdition(host):
		return "", checks.ErrNotInEdition
	case errors.Is(err, fs.ErrNotExist), failed && exitErr.Code == exitCommandNotFound:
		return "", ErrCommandMissing
	case strings.Contains(output, appserverDownMessage), failed && strings.Contains(exitErr.Stderr, appserverDownMessage):
		return "", ErrAppserverDown
	}
	return output, err
}

// isCommunityEdition reports whether the Community Edition is installed, whose carbonio command has only the subcommand
// "prov".
func isCommunityEdition(host checks.Host) bool {
	if host.Files == nil {
		return false
	}
	exists, err := host.Exists(advancedEditionCLIPath)
	return !exists && err == nil
}

// A RefusedError is an error message that the carbonio command returned instead of a response.
type RefusedError struct{ Words string }

func (e *RefusedError) Error() string { return "carbonio: " + e.Words }

// RunJSON runs "carbonio --json ARGS" and decodes its response.
// If into is a *[json.RawMessage], a successful command need not return a response.
func RunJSON(ctx context.Context, host checks.Host, into any, args ...string) error {
	output, err := Run(ctx, host, append([]string{"--json"}, args...)...)
	return decodeCommandResult(strings.Join(args, " "), output, err, into)
}

// decodeCommandResult decodes the output of a command that ended with runErr, and returns the most telling error.
func decodeCommandResult(command, output string, runErr error, into any) error {
	decodeErr := decodeResponseEnvelope(output, into)

	// If Carbonio refused the command, prefer its error message to the less informative exit status.
	if _, refused := errors.AsType[*RefusedError](decodeErr); refused {
		return decodeErr
	}
	if runErr != nil {
		return runErr
	}
	if decodeErr != nil {
		return fmt.Errorf("carbonio %s printed no JSON that can be read: %w", command, decodeErr)
	}
	return nil
}

// decodeResponseEnvelope decodes the response in {"ok": true, "response": …}, and ignores any text before it.
// If "ok" is false, it returns a *RefusedError with the text of "error" or "message".
func decodeResponseEnvelope(output string, into any) error {
	start := strings.Index(output, "{")
	if start < 0 {
		return errors.New("there is none")
	}

	var envelope struct {
		OK       *bool           `json:"ok"`
		Response json.RawMessage `json:"response"`
		Message  string          `json:"message"`
		Error    json.RawMessage `json:"error"`
	}
	if err := json.Unmarshal([]byte(output[start:]), &envelope); err != nil {
		return err
	}

	if envelope.OK != nil && !*envelope.OK {
		var details struct{ Message string }
		// If the server's error has another structure, decoding fails and the raw JSON is quoted instead.
		_ = json.Unmarshal(envelope.Error, &details)
		return &RefusedError{cmp.Or(details.Message, envelope.Message, string(envelope.Error), "it gives no reason")}
	}

	if len(envelope.Response) == 0 {
		if _, isRaw := into.(*json.RawMessage); isRaw && envelope.OK != nil {
			return nil
		}
		return errors.New("it has no response")
	}
	return json.Unmarshal(envelope.Response, into)
}

// CommandRemedy returns a remedy that runs "carbonio ARGS" as zextras on a node.
// It returns nil if an argument is empty or not safe for a shell.
func CommandRemedy(node string, args ...string) checks.Remedy {
	if !checks.IsShellSafe(args...) {
		return nil
	}
	return checks.RunOn(node, "su - zextras -c 'carbonio "+strings.Join(args, " ")+"'")
}
