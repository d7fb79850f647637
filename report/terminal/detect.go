package terminal

import (
	"cmp"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/term"
)

// A Terminal describes the output device for which text is laid out.
type Terminal struct {
	Width   int  // the number of columns; 0 if it is not known
	Height  int  // the number of rows; 0 if the output does not scroll, as in a file
	Color   bool // the device shows colours
	ASCII   bool // the device shows only ASCII characters
	Verbose bool // the user wants the full output, with nothing summarised
	Brief   bool // the user wants only the summary
}

// DefaultWidth is the number of columns to assume if the width is not known.
const DefaultWidth = 80

// An ErrorTrackingFile is a file that remembers its first write error.
// A program can then print without checking each write, and check Err once at the end.
type ErrorTrackingFile struct {
	*os.File
	Err error
	// IsUsed is set once anything has been written.
	IsUsed bool
}

// Write writes to the file, and stores the error in Err if it is the first.
func (f *ErrorTrackingFile) Write(data []byte) (int, error) {
	n, err := f.File.Write(data)
	f.Err = cmp.Or(f.Err, err)
	f.IsUsed = f.IsUsed || len(data) > 0
	return n, err
}

// WriteString is like Write. It hides the method of the file, which would track nothing.
func (f *ErrorTrackingFile) WriteString(text string) (int, error) { return f.Write([]byte(text)) }

// underlyingFile returns the file to which w writes, if it writes directly to one.
func underlyingFile(w io.Writer) (*os.File, bool) {
	if tracking, ok := w.(*ErrorTrackingFile); ok {
		return tracking.File, true
	}
	file, ok := w.(*os.File)
	return file, ok
}

// Detect returns the properties of the device to which w writes. It honours COLUMNS, NO_COLOR, TERM and the locale.
func Detect(w io.Writer) Terminal {
	detected := Terminal{Width: cmp.Or(widthFromEnvironment(), DefaultWidth), ASCII: !hasUTF8Locale()}

	if file, ok := underlyingFile(w); ok && term.IsTerminal(int(file.Fd())) {
		detected.Width = DetectWidth(file)
		_, detected.Height, _ = term.GetSize(int(file.Fd()))
		detected.Color = os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	}
	return detected
}

// DetectWidth returns the value of COLUMNS, or else the width of the terminal, or else [DefaultWidth].
func DetectWidth(file *os.File) int {
	if width := widthFromEnvironment(); width > 0 {
		return width
	}
	if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
		return width
	}
	return DefaultWidth
}

// widthFromEnvironment returns the value of COLUMNS, or 0 if that is not a positive number.
func widthFromEnvironment() int {
	if width, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && width > 0 {
		return width
	}
	return 0
}

// AsLiveTerminal returns the file to which w writes, and reports whether it is a terminal that can redraw a line.
func AsLiveTerminal(w io.Writer) (*os.File, bool) {
	file, ok := underlyingFile(w)
	return file, ok && term.IsTerminal(int(file.Fd())) && os.Getenv("TERM") != "dumb"
}

// hasUTF8Locale reports whether the user's locale uses UTF-8.
// It returns true if no locale is set, as in a container, because terminals use UTF-8 by default.
func hasUTF8Locale() bool {
	locale := strings.ToLower(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")))
	return locale == "" || strings.Contains(locale, "utf-8") || strings.Contains(locale, "utf8")
}
