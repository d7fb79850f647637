// Package text is the one way in for files that a person or another system wrote. It knows
// byte order marks, encodings and the characters that nobody sees.
//
// A file gets one of two answers. Where its reader takes it, so do we: [Decode], [CutMark].
// Where its reader does not, a [Flaw] says what is in the way, where, and how to mend it.
package text

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
)

// TooLarge is the error for a file above its limit.
type TooLarge struct {
	Name  string
	Limit int // bytes
}

func (e TooLarge) Error() string { return fmt.Sprintf("%s is larger than %d bytes", e.Name, e.Limit) }

// Read reads a file of at most limit bytes, as it is.
func Read(name string, r io.Reader, limit int) (string, error) {
	var b strings.Builder
	if _, err := io.CopyBuffer(&b, io.LimitReader(r, int64(limit)+1), make([]byte, 4<<10)); err != nil {
		return "", err
	}
	if b.Len() > limit {
		return "", TooLarge{name, limit}
	}
	return b.String(), nil
}

// Open opens a regular file. Anything else is refused: a FIFO would hang, a device never ends.
func Open(name string) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// gzipped is how a compressed file begins.
const gzipped = "\x1f\x8b"

var errCompressed = errors.New("it is compressed: gunzip it first")

// ReadFile reads a regular file of at most limit bytes, as it is; but none that is compressed.
func ReadFile(name string, limit int) (string, error) {
	f, err := Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := Read(name, f, limit)
	if strings.HasPrefix(content, gzipped) {
		return "", fmt.Errorf("%s: %w", name, errCompressed)
	}
	return content, err
}
