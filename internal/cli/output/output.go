// Package output writes the result of a command to the destinations that are given with --output FORMAT[=FILE].
//
// All destinations are opened before the run, so that a wrong path is reported at once and not after minutes of
// work. A regular file is replaced atomically: the result goes to a temporary file, which is renamed when it is
// complete. Start reading at [Open]; file.go has the rules for devices and permissions, and package safepath the one
// for links. not_run.go replaces the outputs of a run that has no result.
package output

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"carbonio-check/report/terminal"
)

// Destinations are the opened outputs of a command, for a result of type R.
type Destinations[R any] struct {
	opened []destination[R]
}

// A destination is one --output flag: a format, and the file or stream that receives it.
type destination[R any] struct {
	format   Format[R]
	terminal terminal.Terminal
	writer   io.Writer
	// file is nil if the destination is standard output.
	file *outputFile
	// path is the name of the file on the command line.
	path string
}

// Open opens a destination for each spec, which has the form FORMAT or FORMAT=FILE.
// At most one format may go to stdout. The caller must call [Destinations.Close].
func Open[R any](formats []Format[R], specs []string, stdout io.Writer) (*Destinations[R], error) {
	destinations := &Destinations[R]{}
	for _, spec := range specs {
		if err := destinations.add(formats, spec, stdout); err != nil {
			destinations.Close()
			return nil, err
		}
	}
	return destinations, nil
}

func (d *Destinations[R]) add(formats []Format[R], spec string, stdout io.Writer) error {
	name, path, hasPath := strings.Cut(spec, "=")
	format, err := findFormat(formats, name)
	if err != nil {
		return err
	}

	if hasPath {
		return d.addFile(format, path)
	}
	return d.addStdout(format, stdout)
}

func (d *Destinations[R]) addStdout(format Format[R], stdout io.Writer) error {
	for _, other := range d.opened {
		if other.file == nil {
			return fmt.Errorf("--output %s and %s both write to standard output; send one of them to a file with %s=FILE",
				other.format.Name, format.Name, format.Name)
		}
	}

	d.opened = append(d.opened, destination[R]{format: format, terminal: terminal.Detect(stdout), writer: stdout})
	return nil
}

func (d *Destinations[R]) addFile(format Format[R], path string) error {
	file, err := openFile(path, isWorldReadable(format.Name))
	if err != nil {
		return err
	}

	for _, other := range d.opened {
		if file.isReplacedAtomically() && other.file != nil && other.file.place.Path() == file.place.Path() {
			file.discard()
			return fmt.Errorf("--output: two formats write to %s, so one would overwrite the other", file.place.Path())
		}
	}

	d.opened = append(d.opened, destination[R]{
		format:   format,
		terminal: terminal.Terminal{Width: terminal.DefaultWidth},
		writer:   file.handle,
		file:     file,
		path:     path,
	})
	return nil
}

// isWorldReadable reports whether everybody may read the files of the named format. The node exporter runs as another
// user and must read the metrics, which contain no messages of checks.
func isWorldReadable(formatName string) bool { return formatName == "prometheus" }

// SetVerbose makes the formats for terminals show everything, without summaries.
func (d *Destinations[R]) SetVerbose() {
	for i := range d.opened {
		d.opened[i].terminal.Verbose = true
	}
}

// SetBrief makes the formats for terminals show only their summaries.
func (d *Destinations[R]) SetBrief() {
	for i := range d.opened {
		d.opened[i].terminal.Brief = true
	}
}

// OnlyFiles returns the paths of the destinations as the user gave them. It returns nil if one of them is standard
// output or a terminal, as /dev/stdout may be.
func (d *Destinations[R]) OnlyFiles() []string {
	var paths []string
	for _, opened := range d.opened {
		if opened.file == nil || IsTerminal(opened.writer) {
			return nil
		}
		paths = append(paths, opened.path)
	}
	return paths
}

// IsTerminal reports whether w writes to a terminal.
func IsTerminal(w io.Writer) bool {
	file, isFile := w.(*os.File)
	return isFile && term.IsTerminal(int(file.Fd()))
}

// Delivers reports whether the named output format goes to a destination where somebody can read it, unlike /dev/null.
func (d *Destinations[R]) Delivers(formatName string) bool {
	return slices.ContainsFunc(d.opened, func(opened destination[R]) bool {
		return opened.format.Name == formatName && !isNullDevice(opened.writer)
	})
}

// isNullDevice reports whether w writes to /dev/null. That includes a standard output that was closed when the program
// started, because the Go runtime opens /dev/null in its place. Writing to it succeeds.
func isNullDevice(w io.Writer) bool {
	file, isFile := w.(interface{ Stat() (os.FileInfo, error) })
	if !isFile {
		return false
	}

	info, err := file.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && os.SameFile(info, null)
}

// Write renders the result to every destination. An error in one destination does not stop the others.
func (d *Destinations[R]) Write(result R) error {
	var errs []error
	for _, destination := range d.opened {
		if err := destination.write(result); err != nil {
			errs = append(errs, fmt.Errorf("cannot write the report: %w", err))
		}
	}
	return errors.Join(errs...)
}

func (d destination[R]) write(result R) error {
	buffered := bufio.NewWriter(d.writer)
	renderErr := d.format.Render(buffered, result, d.terminal)
	if err := cmp.Or(renderErr, buffered.Flush()); err != nil {
		return err
	}

	if d.file == nil || !d.file.isReplacedAtomically() {
		return nil
	}
	return d.file.commit()
}

// Close closes the files, and removes the temporary files of the results that were not written completely.
func (d *Destinations[R]) Close() {
	for _, destination := range d.opened {
		if destination.file != nil {
			destination.file.discard()
		}
	}
}
