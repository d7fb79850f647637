package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/charmbracelet/x/ansi"

	"carbonio-check/report/terminal"
)

const (
	// progressRefreshInterval is how often the progress line may change. Nobody could read faster updates.
	progressRefreshInterval = 100 * time.Millisecond
	// maxProgressLabels is how many running probes the progress line names.
	maxProgressLabels = 3
)

// Progress draws a live line on a terminal, with the seconds since its creation, the number of finished probes and the
// names of running ones. The oldest running probes come first, because the run is waiting for those.
// It is safe for concurrent use.
type Progress struct {
	output    io.Writer
	width     int
	created   time.Time
	shownLine string // the text now on the terminal; used only by the drawing goroutine

	mu            sync.Mutex
	total         int
	ended         int
	running       []string      // the labels of the running probes, the oldest first
	notes         []string      // the lines that are still to be written
	stopRequested chan struct{} // nil while no goroutine is drawing
	stopped       chan struct{}
}

// NewProgress returns a Progress that draws on a terminal with the given width.
func NewProgress(w io.Writer, width int) *Progress {
	if width <= 0 {
		width = terminal.DefaultWidth
	}
	return &Progress{output: w, width: width, created: time.Now()}
}

// Start adds total to the number of expected probes, and starts drawing if that has not begun yet.
// A run that ends before the first refresh leaves the terminal untouched. After [Progress.Stop], the probes are
// counted anew.
func (p *Progress) Start(total int) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if isRestart := p.stopRequested == nil && p.stopped != nil; isRestart {
		p.total, p.ended = 0, 0
	}
	p.total += total
	if p.stopRequested != nil {
		return
	}

	p.stopRequested = make(chan struct{})
	p.stopped = make(chan struct{})
	go p.drawUntilStopped(p.stopRequested, p.stopped)
}

// Began records that the probe with this label has started.
func (p *Progress) Began(label string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running = append(p.running, label)
}

// Ended records that the probe with this label has ended.
func (p *Progress) Ended(label string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.ended++
	if i := slices.Index(p.running, label); i >= 0 {
		p.running = slices.Delete(p.running, i, i+1)
	}
}

// Relabel changes the label of a running probe, which keeps its place.
func (p *Progress) Relabel(label, newLabel string) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if i := slices.Index(p.running, label); i >= 0 {
		p.running[i] = newLabel
	}
}

// Note writes a line above the live one. It stays on the terminal.
func (p *Progress) Note(line string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.notes = append(p.notes, line)
}

// Stop erases the line, and returns once nothing more will be drawn.
func (p *Progress) Stop() {
	p.mu.Lock()
	stopRequested, stopped := p.stopRequested, p.stopped
	p.stopRequested = nil
	p.mu.Unlock()

	if stopRequested != nil {
		close(stopRequested)
		<-stopped
	}
}

func (p *Progress) drawUntilStopped(stopRequested, stopped chan struct{}) {
	defer close(stopped)
	ticker := time.NewTicker(progressRefreshInterval)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
			p.writeNotes()
			p.replaceLine(p.currentLine())
		case <-stopRequested:
			p.writeNotes()
			p.replaceLine("")
			return
		}
	}
}

// currentLine returns the text to show now, or "" if no probe is running.
func (p *Progress) currentLine() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.running) == 0 {
		return ""
	}

	line := fmt.Sprintf("  %d s", time.Since(p.created)/time.Second)
	if p.total > 0 {
		line += fmt.Sprintf("  %d of %d", p.ended, max(p.total, p.ended+len(p.running)))
	}

	named := min(len(p.running), maxProgressLabels)
	for named > 1 && ansi.StringWidth(line+p.describeRunning(named)) >= p.width {
		named--
	}
	return ansi.Truncate(line+p.describeRunning(named), p.width-1, "...")
}

// describeRunning names the oldest running probes, and counts the others.
func (p *Progress) describeRunning(named int) string {
	text := "  waiting for " + terminal.SanitizeLine(strings.Join(p.running[:named], ", "))
	if others := len(p.running) - named; others > 0 {
		text += fmt.Sprintf(" and %d more", others)
	}
	return text
}

func (p *Progress) writeNotes() {
	p.mu.Lock()
	notes := p.notes
	p.notes = nil
	p.mu.Unlock()

	for _, note := range notes {
		p.replaceLine("  " + terminal.SanitizeLine(note) + "\n")
	}
}

// replaceLine overwrites the live line. It ignores errors, because a closed terminal is no reason to stop the run.
func (p *Progress) replaceLine(line string) {
	if line == p.shownLine {
		return
	}
	p.shownLine = line
	_, _ = io.WriteString(p.output, "\r"+ansi.EraseLineRight+line)
}
