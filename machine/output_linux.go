package machine

import (
	"errors"
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// An output is a pipe that a program writes to. That of os/exec is closed when WaitDelay is
// over, with all that a busy machine has not let us read by then.
type output struct {
	r, w   *os.File
	copied chan error
}

// newOutput copies what is written to the pipe. When to takes no more, the program gets SIGPIPE.
func newOutput(to io.Writer) (*output, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	o := &output{r, w, make(chan error, 1)}
	go func() {
		_, err := io.Copy(to, r)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = o.drain(to)
		}
		o.copied <- errors.Join(err, r.Close())
	}()
	return o, nil
}

// drain copies what is in the pipe now, and waits for no more.
func (o *output) drain(to io.Writer) error {
	if err := o.r.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	unread, err := unix.IoctlGetInt(int(o.r.Fd()), unix.TIOCINQ) // FIONREAD: pipe(7)
	if err == nil {
		_, err = io.CopyN(to, o.r, int64(unread))
	}
	return err
}

// end says that the program has ended, and until when its children may still write.
func (o *output) end(until time.Time) {
	o.w.Close()
	_ = o.r.SetReadDeadline(until) // closed already: all is read
}
