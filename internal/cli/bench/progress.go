package bench

import (
	"io"
	"sync"
	"time"

	"github.com/charmbracelet/x/ansi"

	"carbonio-check/internal/cli/app"
	"carbonio-check/report/terminal"
	"carbonio-check/s3bench"
)

// minRedrawInterval is the shortest time between two updates of the progress line. Faster updates are unreadable.
const minRedrawInterval = 200 * time.Millisecond

// startProgress starts a terminal line that shows the benchmark's progress. The function show updates the line, and is
// nil if standard error is not a terminal. The function stop erases the line, and may be called twice.
func startProgress(env app.Env) (show func(s3bench.ProgressUpdate), stop func()) {
	screen, isLive := env.LiveTerminal()
	if !isLive {
		return nil, func() {}
	}

	line := &progressLine{screen: screen, width: terminal.DetectWidth(screen)}
	return line.draw, line.erase
}

// A progressLine is a line of a terminal that is overwritten with each update. It moves down after each finished step.
type progressLine struct {
	screen io.Writer
	width  int

	mu        sync.Mutex
	lastDrawn time.Time
	isErased  bool
}

func (l *progressLine) draw(update s3bench.ProgressUpdate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isErased || !update.IsStepDone && time.Since(l.lastDrawn) < minRedrawInterval {
		return
	}

	text := ansi.Truncate(update.String(), l.width-1, "...")
	if update.IsStepDone {
		text += "\n"
	}

	l.lastDrawn = time.Now()
	_, _ = io.WriteString(l.screen, "\r"+ansi.EraseLineRight+text)
}

// erase leaves the line empty, as a gap before the result, and ignores all later updates.
func (l *progressLine) erase() {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.isErased && !l.lastDrawn.IsZero() {
		_, _ = io.WriteString(l.screen, "\r"+ansi.EraseLineRight+"\n")
	}
	l.isErased = true
}
