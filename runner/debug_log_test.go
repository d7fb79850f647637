package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
)

// captureDebugLog redirects the default logger, at debug level, to the returned buffer until the test ends.
func captureDebugLog(t *testing.T) *bytes.Buffer {
	previous := slog.Default()
	previousOutput := log.Writer()
	previousFlags := log.Flags()
	t.Cleanup(func() {
		slog.SetDefault(previous)
		log.SetOutput(previousOutput)
		log.SetFlags(previousFlags)
	})

	var output bytes.Buffer
	slog.SetDefault(slog.New(slog.NewTextHandler(&output, &slog.HandlerOptions{Level: slog.LevelDebug})))
	return &output
}

func TestDebugLogOmitsDataAndErrorText(t *testing.T) {
	output := captureDebugLog(t)

	observeAll(t.Context(), t, newProbe(2, func(_ context.Context, target fakeTarget) (any, error) {
		if target.Name == "t0" {
			return "private data", errors.New("private reply")
		}
		return nil, fmt.Errorf("private reply: %w", syscall.EMFILE)
	}), Options{})

	assert.Regexp(t, `msg="probe ended" subject=m kind=look target=t0 duration=\S+ error_code=error`, output.String())
	assert.Contains(t, output.String(), `msg="retrying probe" subject=m kind=look target=t1 reason="out of descriptors`)
	assert.NotContains(t, output.String(), "private")
}

func TestDebugLogNamesAnUnresponsiveHostOnce(t *testing.T) {
	output := captureDebugLog(t)
	hang := func(ctx context.Context, _ fakeTarget) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}

	synctest.Test(t, func(t *testing.T) {
		observeAll(t.Context(), t, newRemoteProbe(4, func(int) string { return "192.0.2.1:25" }, hang),
			Options{PerHost: 1})
	})

	assert.Equal(t, 1, strings.Count(output.String(), `msg="giving up on host" host=192.0.2.1`))
}
