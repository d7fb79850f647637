package report

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A fakeScreen records the output for a terminal. It embeds no buffer, because a promoted WriteString method would be
// called instead of Write.
type fakeScreen struct {
	mu      sync.Mutex
	written string
	drawn   int
}

func (s *fakeScreen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drawn++
	s.written += string(p)
	return len(p), nil
}

// snapshot returns everything that was written, and the number of writes.
func (s *fakeScreen) snapshot() (string, int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written, s.drawn
}

// line returns the current content of the live line.
func (s *fakeScreen) line() string {
	written, _ := s.snapshot()
	return written[strings.LastIndex(written, "\x1b[K")+3:]
}

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		screen := &fakeScreen{}
		progress := NewProgress(screen, 80)
		progress.Start(9)
		progress.Began("hosts.file")
		progress.Ended("hosts.file")
		time.Sleep(progressRefreshInterval + 1)
		written, _ := screen.snapshot()
		require.Empty(t, written, "nothing is drawn while no probe runs")

		for _, label := range []string{"ping mbox1", "ping \x1b[2J", "ping mbox3", "ping mbox4", "ping mbox5"} {
			progress.Began(label)
		}

		time.Sleep(progressRefreshInterval)
		require.Equal(t, "  0 s  1 of 9  waiting for ping mbox1, ping �[2J, ping mbox3 and 2 more", screen.line())

		progress.Ended("ping mbox1")
		progress.Ended("ping mbox3")
		time.Sleep(progressRefreshInterval)
		require.Equal(t, "  0 s  3 of 9  waiting for ping �[2J, ping mbox4, ping mbox5", screen.line())

		_, before := screen.snapshot()
		require.Equal(t, 2, before, "the line is drawn once for each change")

		time.Sleep(time.Minute)
		_, after := screen.snapshot()
		require.Equal(t, before+60, after, "while no probe ends, the line is drawn once a second")
		require.Equal(t, "  60 s  3 of 9  waiting for ping �[2J, ping mbox4, ping mbox5", screen.line())
		before = after

		for i := range 1000 {
			progress.Began(fmt.Sprint(i)) // Each call changes the count at the end of the line.
			time.Sleep(time.Millisecond)
		}

		_, after = screen.snapshot()
		require.Greater(t, after, before)
		require.LessOrEqual(t, after-before, 11, "the line is drawn at most ten times a second")

		progress.Stop()
		require.Empty(t, screen.line(), "Stop clears the line")

		_, end := screen.snapshot()
		progress.Began("late")
		progress.Stop()
		time.Sleep(time.Second)
		_, late := screen.snapshot()
		require.Equal(t, end, late, "nothing is drawn after Stop")
	})
}

func TestProgressKeepsItsClockBetweenStages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		progress := NewProgress(&fakeScreen{}, 80)
		defer progress.Stop()

		progress.Start(0)
		progress.Began("discovery")
		time.Sleep(2 * time.Second)
		require.Equal(t, "  2 s  waiting for discovery", progress.currentLine())
		progress.Ended("discovery")
		progress.Stop()

		progress.Start(5)
		progress.Began("ping")
		time.Sleep(time.Second)
		require.Equal(t, "  3 s  0 of 5  waiting for ping", progress.currentLine())
	})
}

func TestProgressFitsItsLine(t *testing.T) {
	for _, width := range []int{0, 1, 2, 10, 40} {
		progress := NewProgress(nil, width)
		progress.Began(strings.Repeat("東京", 40))
		require.Less(t, len([]rune(progress.currentLine())), max(progress.width, 1), "width %d: %q", width,
			progress.currentLine())
	}
}

// A Progress that was never started writes nothing.
func TestProgressOfNothing(t *testing.T) {
	screen := &fakeScreen{}
	progress := NewProgress(screen, 80)
	progress.Stop()
	progress.Start(0)
	progress.Stop()
	written, _ := screen.snapshot()
	require.Empty(t, written)
}

func TestProgressFromManyGoroutines(t *testing.T) {
	progress := NewProgress(&fakeScreen{}, 80)
	progress.Start(1000)

	var wg sync.WaitGroup
	for i := range 100 {
		wg.Go(func() {
			for range 10 {
				progress.Began(fmt.Sprint(i))
				progress.Ended(fmt.Sprint(i))
			}
		})
	}

	wg.Wait()
	progress.Stop()
	require.Empty(t, progress.running)
	require.Equal(t, 1000, progress.ended)
}
