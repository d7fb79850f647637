package machine

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// isDebugEnabled reports whether the default logger writes debug records.
func isDebugEnabled(ctx context.Context) bool { return slog.Default().Enabled(ctx, slog.LevelDebug) }

// withCommandLog returns a command that writes a debug record, including the arguments, after each run.
func withCommandLog(command checks.Command) checks.Command {
	return func(ctx context.Context, name string, args ...string) (string, error) {
		started := time.Now()
		output, err := command(ctx, name, args...)
		logCommand(ctx, "", name, args, started, err)
		return output, err
	}
}

// newLoggedPluginCommand is [newPluginCommand] with a debug record after each run.
// The record leaves out the arguments, because a site's own command may take a password as an argument.
func newLoggedPluginCommand(username string, trustedUIDs ...string) checks.Command {
	return func(ctx context.Context, name string, args ...string) (string, error) {
		started := time.Now()
		output, err := newPluginCommand(username, trustedUIDs...)(ctx, name, args...)
		logCommand(ctx, username, name, nil, started, err)
		return output, err
	}
}

// logCommand writes the debug record for a command that has ended. It must never log the command's output or
// environment, because they can hold secrets. An empty username stands for the current user.
func logCommand(ctx context.Context, username, name string, args []string, started time.Time, err error) {
	if !isDebugEnabled(ctx) {
		return
	}
	duration := time.Since(started)
	if username == "" {
		username = currentUser().Username
	}

	attrs := []any{"program", name}
	if len(args) > 0 {
		attrs = append(attrs, "args", xslices.Map(args, redactArgument))
	}
	attrs = append(attrs, "user", username, "duration", duration)

	if exitErr, ok := errors.AsType[*checks.ExitError](err); ok {
		attrs = append(attrs, "exit_status", exitErr.Code)
	} else if err == nil {
		attrs = append(attrs, "exit_status", 0)
	} else {
		attrs = append(attrs, "outcome", errorCategoryForLog(err))
	}
	slog.DebugContext(ctx, "command ended", attrs...)
}

// urlPathPattern captures what precedes the path of a URL, also in the name under which apt stores a download.
var urlPathPattern = lazyregexp.New(`^([\w+]+://[^/]+/|/var/lib/apt/lists/[^_]+_).+`)

// redactArgument returns a command's argument without secrets. The path of a repository's URL may hold a token.
func redactArgument(arg string) string {
	return urlPathPattern.ReplaceAllString(platform.Redact(arg), "${1}…")
}

// logNetworkOperation writes the debug record for a network operation that has ended.
// details holds further keys and values, as for slog.DebugContext.
func logNetworkOperation(ctx context.Context, message, address string, started time.Time, err error, details ...any) {
	if !isDebugEnabled(ctx) {
		return
	}

	attrs := []any{
		"address", platform.Redact(address),
		"duration", time.Since(started),
		"outcome", errorCategoryForLog(err),
	}
	slog.DebugContext(ctx, message, append(attrs, details...)...)
}

// errorCategoryForLog returns a few fixed words for the cause of err, or "ok" for nil. It never returns the error's own
// text, which may quote the output of a program or a peer.
func errorCategoryForLog(err error) string {
	if rejected, ok := errors.AsType[*checks.RejectedError](err); ok {
		return "rejected by " + rejected.By.String() + ": " + rejected.Reason
	}
	dnsErr, isDNSError := errors.AsType[*net.DNSError](err)
	errno, isErrno := errors.AsType[syscall.Errno](err)

	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, context.Canceled):
		return "cancelled"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "timed out"
	case errors.Is(err, fs.ErrNotExist), isDNSError && dnsErr.IsNotFound:
		return "not found"
	case errors.Is(err, fs.ErrPermission):
		return "permission denied"
	case isErrno:
		return errno.Error()
	}
	return "failed"
}
