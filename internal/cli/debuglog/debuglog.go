// Package debuglog implements --debug. It installs the log/slog handler that writes the debug records of the
// packages machine, runner, diagnosis and fleet, and it removes secrets from every value before it is written.
//
// Those packages already leave out everything that is likely to hold a secret, such as the output of commands and
// the text of errors. The redaction here is a second safeguard, with the same two rules as that of observations:
// it removes text that has the syntax of a secret (platform.Redact), and every credential that the run has read.
package debuglog

import (
	"fmt"
	"io"
	"log"
	"log/slog"

	"carbonio-check/checks"
	"carbonio-check/internal/secrets"
	"carbonio-check/internal/x/xslices"
)

// A Redactor removes secrets from the debug log. It is safe for concurrent use.
type Redactor struct{ known secrets.Set }

// Install makes the default logger write debug records to w as text. It returns the logger's Redactor,
// which must be given each host of the run through [Redactor.WatchHost].
func Install(w io.Writer) *Redactor {
	redactor := &Redactor{}
	options := &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: redactor.redactAttr}
	slog.SetDefault(slog.New(slog.NewTextHandler(w, options)))

	// SetDefault also redirects package log, through which net/http quotes unexpected responses of servers.
	// A server may repeat a password in such a response, so that output stays switched off.
	log.SetOutput(io.Discard)
	return redactor
}

// WatchHost returns a wrapper of host that passes to r every credential that a probe reads or reports. From then on, r
// removes that credential from the debug log.
func (r *Redactor) WatchHost(host checks.Host) checks.Host {
	return secrets.Watch(host, r.known.Add)
}

// redactAttr returns the attribute without secrets. Numbers, durations and times are left as they are.
func (r *Redactor) redactAttr(_ []string, attr slog.Attr) slog.Attr {
	if kind := attr.Value.Kind(); kind != slog.KindString && kind != slog.KindAny {
		return attr
	}

	if list, isList := attr.Value.Any().([]string); isList {
		return slog.Any(attr.Key, xslices.Map(list, r.known.RedactText))
	}
	return slog.String(attr.Key, r.known.RedactText(fmt.Sprint(attr.Value.Any())))
}
