package cli

import (
	"fmt"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"carbonio-check/fixtures/bubble"
	"carbonio-check/internal/cli/app"
)

// captureTerminal returns all that write sends to a pseudo-terminal.
func captureTerminal(t *testing.T, write func(terminal *os.File)) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	defer screen.Close()

	require.NoError(t, unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)

	captured := make(chan []byte, 1)
	go func() {
		output, _ := io.ReadAll(screen) // It ends with EIO when the terminal is closed.
		captured <- output
	}()

	write(terminal)
	require.NoError(t, terminal.Close())
	return string(<-captured)
}

// The broken platform has servers that do not respond, so the fake clock advances while probes are running.
func TestDemoShowsItsProgressAndErasesIt(t *testing.T) {
	t.Setenv("TERM", "xterm")

	output := captureTerminal(t, func(terminal *os.File) {
		bubble.Run(t, func(t *testing.T) {
			root := newTestCommand(t)
			root.SetArgs([]string{"demo", "--broken", "-o", "markdown"})
			root.SetOut(terminal)
			root.SetErr(terminal)
			assert.Equal(t, app.ExitStatus(1), root.ExecuteContext(t.Context()))
		})
	})

	const erase = `\r\x1b\[K`
	assert.Regexp(t, `^(`+erase+` +\d+ s +\d+ of \d+ +waiting for [^\r\n]+)+`+erase+`\*\*NOT READY[^\x1b]+$`, output)
}
