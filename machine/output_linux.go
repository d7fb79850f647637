package machine

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"
	"golang.org/x/sys/unix"
)

// maxStderrLineBytes limits the line of standard error that an error message quotes.
const maxStderrLineBytes = 300

var errOutputTooLarge = errors.New("output too large")

// An outputPipe carries a program's output to an io.Writer. The pipe that os/exec provides is not used, because os/exec
// closes its pipe when Cmd.WaitDelay expires. On a busy machine, output that is still unread would be lost.
type outputPipe struct {
	reader, writer *os.File
	// copied receives the result of the copy once it has ended.
	copied chan error
}

func newOutputPipe() (*outputPipe, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	return &outputPipe{reader: reader, writer: writer, copied: make(chan error, 1)}, nil
}

// startCopying copies the pipe's content to destination in the background.
// If destination returns an error, the pipe is closed and the program gets SIGPIPE.
func (p *outputPipe) startCopying(destination io.Writer) {
	go func() {
		_, err := io.Copy(destination, p.reader)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = p.copyBuffered(destination)
		}
		p.copied <- errors.Join(err, p.reader.Close())
	}()
}

// close closes a pipe from which nothing has been copied.
func (p *outputPipe) close() {
	p.reader.Close()
	p.writer.Close()
}

// copyBuffered copies the bytes that are already in the pipe, without waiting for more.
func (p *outputPipe) copyBuffered(destination io.Writer) error {
	if err := p.reader.SetReadDeadline(time.Time{}); err != nil {
		return err
	}

	// TIOCINQ is another name for FIONREAD, which returns the number of unread bytes (pipe(7)).
	unread, err := unix.IoctlGetInt(int(p.reader.Fd()), unix.TIOCINQ)
	if err != nil {
		return err
	}
	_, err = io.CopyN(destination, p.reader, int64(unread))
	return err
}

// finish ends the copying of the output, and must be called when the program has exited.
// The program's children may still write to the pipe until deadline.
func (p *outputPipe) finish(deadline time.Time) {
	p.writer.Close()
	// The error is ignored, because the call fails only if the copying of the output has already ended.
	_ = p.reader.SetReadDeadline(deadline)
}

// A headBuffer keeps the first bytes that are written to it, and fails once they exceed its limit.
type headBuffer struct {
	text   strings.Builder
	limit  int
	isFull bool
}

func (h *headBuffer) Write(p []byte) (int, error) {
	room := h.limit - h.text.Len()
	if len(p) <= room {
		return h.text.Write(p)
	}

	h.isFull = true
	h.text.Write(p[:room])
	return room, errOutputTooLarge
}

// A tailBuffer keeps the last bytes that are written to it, up to its limit.
type tailBuffer struct {
	data  []byte
	limit int
}

func (t *tailBuffer) Write(p []byte) (int, error) {
	t.data = append(t.data, p...)
	if excess := len(t.data) - t.limit; excess > 0 {
		t.data = slices.Delete(t.data, 0, excess)
	}
	return len(p), nil
}

// lastLine returns the last non-empty line as valid UTF-8, without colour codes, and cut to maxStderrLineBytes.
func (t *tailBuffer) lastLine() string {
	text := strings.TrimSpace(ansi.Strip(strings.ToValidUTF8(string(t.data), "")))
	line := strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:])
	return strings.ToValidUTF8(line[:min(len(line), maxStderrLineBytes)], "")
}
