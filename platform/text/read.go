package text

import (
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
)

// gzipMagic is the two bytes with which every gzip file starts.
const gzipMagic = "\x1f\x8b"

// RejectCompressed returns an error if the content is the start of a gzip file.
func RejectCompressed(name, content string) error {
	if strings.HasPrefix(content, gzipMagic) {
		return fmt.Errorf("%s: the file is compressed; decompress it with gunzip first", name)
	}
	return nil
}

// TooLargeError is the error for a file that exceeds its size limit.
type TooLargeError struct {
	Name  string
	Limit int // Limit is the maximum size in bytes.
}

func (e TooLargeError) Error() string {
	return fmt.Sprintf("%s is larger than %d bytes", e.Name, e.Limit)
}

// ReadLimited returns the unmodified content of r, or a [TooLargeError] if it is longer than limit bytes.
// The name is used only in that error.
func ReadLimited(name string, r io.Reader, limit int) (string, error) {
	var content strings.Builder
	if _, err := io.CopyBuffer(&content, io.LimitReader(r, int64(limit)+1), make([]byte, 4<<10)); err != nil {
		return "", err
	}

	if content.Len() > limit {
		return "", TooLargeError{Name: name, Limit: limit}
	}
	return content.String(), nil
}

// OpenRegularFile opens a file for reading. It returns an error for anything but a regular file,
// because reading a FIFO could hang and reading a device might never end.
func OpenRegularFile(name string) (*os.File, error) {
	file, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}

	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// ReadFile returns the unmodified content of a regular file of at most limit bytes. It rejects gzip files.
func ReadFile(name string, limit int) (string, error) {
	file, err := OpenRegularFile(name)
	if err != nil {
		return "", err
	}
	defer file.Close()

	content, err := ReadLimited(name, file, limit)
	if err := RejectCompressed(name, content); err != nil {
		return "", err
	}
	return content, err
}
