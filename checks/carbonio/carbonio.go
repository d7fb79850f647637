// Package carbonio queries an installed Carbonio for probes, through its command line and its configuration files.
//
// The commands run as the user zextras, so they need root, and each starts a JVM. A probe that uses them sets
// [checks.RootForCarbonioCommands] and [checks.CarbonioCommandTimeout]. The runner installs [WithAnswerCache], so
// probes that need the same answer share one JVM.
//
// The command line of Carbonio Advanced is closed, and the form of most of its answers is only inferred. So answers are
// read strictly: a caller names the keys that it needs (see [Answer.Decode]), and any other answer becomes a
// [checks.UnexpectedAnswerError], never an empty list or a zero.
package carbonio

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
)

var (
	// ErrCommandMissing is returned on a node that has no carbonio command.
	ErrCommandMissing = fmt.Errorf(
		"the carbonio command is missing because carbonio-advanced is not installed (%w)", fs.ErrNotExist)
	// ErrAppserverDown is returned if the carbonio command ran, but could not reach the service that executes it.
	ErrAppserverDown error = appserverDownError{}
)

// codeAppserverDown is the code with which observations store [ErrAppserverDown].
const codeAppserverDown checks.ErrorCode = "appserver-down"

type appserverDownError struct{}

func (appserverDownError) Error() string {
	return "carbonio-appserver does not respond to the carbonio command"
}

// ProbeErrorCode lets [checks.ClassifyError] keep the kind of the error.
func (appserverDownError) ProbeErrorCode() checks.ErrorCode { return codeAppserverDown }

const (
	commandName = "carbonio"
	// appserverDownMessage is what the carbonio command prints if it cannot reach carbonio-appserver.
	appserverDownMessage = "Unable to communicate with server"
	// exitCommandNotFound is the exit status of a shell that cannot find a program.
	exitCommandNotFound = 127
)

var ansiEscapePattern = lazyregexp.New("\x1b\\[[0-9;?]*[a-zA-Z]")

// An Answer is the result of a carbonio command that has run to its end.
type Answer struct {
	// Output is the standard output, without colour codes.
	Output string
	// Exit is nil if the exit status is 0.
	Exit *checks.ExitError

	args []string
	host checks.Host
}

// Query runs "carbonio ARGS". It returns an error only if the command could not run, or could not reach
// carbonio-appserver. On the Community Edition it runs only the subcommand "prov", which is the only one there.
func Query(ctx context.Context, host checks.Host, args ...string) (Answer, error) {
	if !slices.Contains(args, "prov") && InstalledEdition(host) == checks.EditionCommunity {
		return Answer{}, checks.ErrNotInEdition
	}

	output, err := host.Zextras(ctx, commandName, args...)

	// Remove colour codes only if there are any, because that copies the output, which can be very large: it can list
	// all accounts of a mailstore.
	if strings.Contains(output, "\x1b") {
		output = ansiEscapePattern.ReplaceAllString(output, "")
	}

	exit, failed := errors.AsType[*checks.ExitError](err)
	switch {
	case errors.Is(err, fs.ErrNotExist), failed && exit.Code == exitCommandNotFound:
		return Answer{}, ErrCommandMissing
	case strings.Contains(output, appserverDownMessage), failed && strings.Contains(exit.Stderr, appserverDownMessage):
		return Answer{}, ErrAppserverDown
	case err != nil && !failed:
		return Answer{}, err
	}
	return Answer{Output: output, Exit: exit, args: args, host: host}, nil
}

// QueryJSON runs "carbonio --json ARGS" and decodes its response; see [Answer.Decode].
func QueryJSON(ctx context.Context, host checks.Host, into any, args ...string) (Answer, error) {
	answer, err := Query(ctx, host, append([]string{"--json"}, args...)...)
	if err != nil {
		return answer, err
	}
	return answer, answer.Decode(into)
}

// RunJSON is like [QueryJSON] for a caller that needs to test nothing but the required keys.
func RunJSON(ctx context.Context, host checks.Host, into any, args ...string) error {
	_, err := QueryJSON(ctx, host, into, args...)
	return err
}

// Unexpected returns the error for an answer that the caller cannot use. The reason continues a sentence whose subject
// is the command, such as "does not list brokers".
func (a Answer) Unexpected(format string, args ...any) error {
	// Further arguments may be long lists of accounts.
	subcommand := xslices.Filter(a.args, func(arg string) bool { return !strings.HasPrefix(arg, "-") })
	subcommand = subcommand[:min(len(subcommand), 2)]

	return &checks.UnexpectedAnswerError{
		Reason: commandName + " " + strings.Join(subcommand, " ") + " " + fmt.Sprintf(format, args...),
		Sample: a.sample(),
	}
}

// RequireSuccess returns an error with a sample of the answer, unless the exit status is 0.
func (a Answer) RequireSuccess() error {
	if a.Exit == nil {
		return nil
	}
	return &checks.UnexpectedAnswerError{Reason: a.Exit.Error(), Sample: a.sample()}
}

// AddCommandCauses returns the findings with possible causes added to those that are unknown because of
// [ErrAppserverDown]. Otherwise one stopped service would leave many checks unknown without an explanation.
func AddCommandCauses(findings []checks.Finding) []checks.Finding {
	for i, finding := range findings {
		if finding.Status == checks.Unknown && finding.ErrorCode == codeAppserverDown {
			findings[i] = finding.CausedBy(checks.AdvancedRef(finding.Vantage), programs.Mailbox.Ref(finding.Vantage))
		}
	}
	return findings
}
