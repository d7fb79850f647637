// Package confine keeps the probes of a frequent run from starting a JVM and from contacting a host outside the site.
//
// A confined [checks.Host] refuses whatever is not known to be harmless, with [ErrLeftOut]. So the limits also hold for
// a probe that is added later, or that starts a JVM only after a fault. The runner records the refusal beside the probe's
// data, and reports what it leaves undecided as skipped.
package confine

import (
	"context"
	"io"
	"path"
	"slices"
	"sync/atomic"

	"carbonio-check/checks"
	"carbonio-check/internal/model/outages"
)

// CodeLeftOut is the code with which observations store [ErrLeftOut].
const CodeLeftOut checks.ErrorCode = "left-out"

// ErrLeftOut is the error of whatever a confined host has refused, or a probe has left out because of it.
var ErrLeftOut error = leftOutError{}

type leftOutError struct{}

func (leftOutError) Error() string { return outages.LeftOutReason }

// ProbeErrorCode lets [checks.ClassifyError] keep the kind of the error.
func (leftOutError) ProbeErrorCode() checks.ErrorCode { return CodeLeftOut }

type refusalsKey struct{}

// WatchRefusals returns a context for one probe, and a function that reports whether anything was refused under it.
// A probe may ignore an error, but its data is incomplete then.
func WatchRefusals(ctx context.Context) (_ context.Context, wasRefused func() bool) {
	var refused atomic.Bool
	return context.WithValue(ctx, refusalsKey{}, &refused), refused.Load
}

// ForOptionalStep returns a context under which a refusal leaves the probe's data complete.
func ForOptionalStep(ctx context.Context) context.Context {
	ctx, _ = WatchRefusals(ctx)
	return ctx
}

// refuse records a refusal for [WatchRefusals], and returns [ErrLeftOut].
func refuse(ctx context.Context) error {
	if refused, isWatched := ctx.Value(refusalsKey{}).(*atomic.Bool); isWatched {
		refused.Store(true)
	}
	return ErrLeftOut
}

// nativePrograms are the programs that probes run as the user zextras, and that start no JVM.
var nativePrograms = []string{"find", "postconf", "postmap", "postqueue", "test"}

// Commands returns the host without Carbonio's own commands, most of which start a JVM.
func Commands(host checks.Host) checks.Host {
	isNative := func(name string) bool { return slices.Contains(nativePrograms, path.Base(name)) }

	if run := host.Zextras; run != nil {
		host.Zextras = func(ctx context.Context, name string, args ...string) (string, error) {
			if !isNative(name) {
				return "", refuse(ctx)
			}
			return run(ctx, name, args...)
		}
	}

	if stream := host.StreamZextras; stream != nil {
		host.StreamZextras = func(ctx context.Context, stdout io.Writer, name string, args ...string) error {
			if !isNative(name) {
				return refuse(ctx)
			}
			return stream(ctx, stdout, name, args...)
		}
	}
	return host
}
