package bench

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/charmbracelet/x/ansi"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/words/english"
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
	show = func(update s3bench.ProgressUpdate) {
		line.draw(fmt.Sprintf("  step %d of %d  %s, %s  %.1f %s  %s written",
			update.Step, update.Steps, update.What, english.Count(update.Threads, "thread"),
			update.Rate, update.Unit, s3bench.FormatSize(update.Written)))
	}
	return show, line.erase
}

// A progressLine is a line of a terminal that is overwritten with each update.
type progressLine struct {
	screen *os.File
	width  int

	mu        sync.Mutex
	lastDrawn time.Time
	isErased  bool
}

func (l *progressLine) draw(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isErased || time.Since(l.lastDrawn) < minRedrawInterval {
		return
	}

	l.lastDrawn = time.Now()
	_, _ = io.WriteString(l.screen, "\r"+ansi.EraseLineRight+ansi.Truncate(text, l.width-1, "..."))
}

// erase clears the line and ignores all later updates.
func (l *progressLine) erase() {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.isErased && !l.lastDrawn.IsZero() {
		_, _ = io.WriteString(l.screen, "\r"+ansi.EraseLineRight)
	}
	l.isErased = true
}
