package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// A format is a rendering of an R, by its name on the command line.
type format[R any] struct {
	name  string
	write func(io.Writer, R, terminal.Terminal) error
}

// formats are those of a report.
var formats = []format[report.Report]{
	{"tty", report.TTY},
	{"json", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.JSON(w, r) }},
	{"junit", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.JUnit(w, r) }},
	{"html", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.HTML(w, r) }},
	{"markdown", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.Markdown(w, r) }},
	{"github", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.GitHub(w, r) }},
	{"nagios", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.Nagios(w, r) }},
	{"checkmk", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.Checkmk(w, r) }},
	{"prometheus", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.Prometheus(w, r) }},
	{"playbook", func(w io.Writer, r report.Report, _ terminal.Terminal) error { return report.Playbook(w, r) }},
}

func formatNames[R any](formats []format[R]) []string {
	names := make([]string, len(formats))
	for i, f := range formats {
		names[i] = f.name
	}
	return names
}

// outputs are the renderings to write: each is opened before the run, so that a
// wrong path is told at once and not after the work is done.
type outputs[R any] struct{ all []output[R] }

type output[R any] struct {
	write    func(io.Writer, R, terminal.Terminal) error
	to       io.Writer
	terminal terminal.Terminal
	file     *os.File // nil: standard output
	path     string   // what the file is called when it is whole; empty: it stays
	draft    string   // what it is called until then; empty: nothing yet
}

// openOutputs reads --output flags.
func openOutputs[R any](formats []format[R], specs []string, stdout io.Writer) (*outputs[R], error) {
	o := &outputs[R]{}
	onStdout := ""
	for _, spec := range specs {
		name, path, toFile := strings.Cut(spec, "=")
		one, err := newOutput(formats, name)
		if err == nil && toFile {
			err = one.create(name, path)
		}
		if err == nil && !toFile {
			if onStdout != "" {
				err = fmt.Errorf("--output %s and %s both go to standard output: give one of them a file, %s=FILE", onStdout, name, name)
			}
			onStdout, one.to, one.terminal = name, stdout, terminal.Of(stdout)
		}
		for _, other := range o.all {
			if one.path != "" && one.path == other.path {
				err = fmt.Errorf("--output: two formats go to %s, and only one would be left", one.path)
			}
		}
		o.all = append(o.all, one)
		if err != nil {
			o.discard()
			return nil, err
		}
	}
	return o, nil
}

func newOutput[R any](formats []format[R], name string) (output[R], error) {
	for _, f := range formats {
		if f.name == name {
			return output[R]{write: f.write, terminal: terminal.Terminal{Width: terminal.Classic}}, nil
		}
	}
	if n := platform.Nearest(name, formatNames(formats)); n != "" {
		return output[R]{}, fmt.Errorf("--output %q: did you mean %s?", name, n)
	}
	return output[R]{}, fmt.Errorf("--output %q: want one of %s", name, strings.Join(formatNames(formats), ", "))
}

// create opens a temporary file beside path. What is there and no file, such as a pipe or
// /dev/null, is written to as it is: to put a file in its place would break it for everybody.
func (o *output[R]) create(format, path string) error {
	if path == "" {
		return errors.New("--output: a file name is missing after =")
	}
	path, err := target(path)
	if err != nil {
		return fmt.Errorf("--output: cannot write %s: %w", path, err)
	}
	info, err := os.Stat(path)
	switch {
	case isDescriptor(path):
		o.file, err = openDescriptor(path)
	case err == nil && info.IsDir():
		return fmt.Errorf("--output: cannot write %s: it is a directory", path)
	case err == nil && !info.Mode().IsRegular():
		// A pipe that nobody reads would hang without O_NONBLOCK.
		o.file, err = os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	default:
		o.file, o.draft, err = newDraft(path)
		o.path = path
		if err == nil {
			err = admit(o.file, format, info)
		}
	}
	switch {
	case errors.Is(err, syscall.ENXIO):
		return fmt.Errorf("--output: cannot write %s: no process reads it", path)
	case err != nil:
		return fmt.Errorf("--output: cannot write %s: %w", path, errors.Unwrap(err))
	}
	o.to = o.file
	return nil
}

// target is what a link leads to, whether that is there or not: it is written, and not the link
// replaced. In a folder where all may make files, a link of somebody else is not followed, as
// the kernel would not (fs.protected_symlinks, proc(5)).
func target(path string) (string, error) {
	for range 40 { // as many as the kernel follows
		link, err := os.Readlink(path)
		if err != nil || isDescriptor(path) {
			return filepath.Clean(path), nil
		}
		if foreign(path) {
			return path, errors.New("it is a link that another user made")
		}
		if !filepath.IsAbs(link) {
			link = filepath.Join(filepath.Dir(path), link)
		}
		path = link
	}
	return path, syscall.ELOOP
}

// descriptors are the folders of what processes have open: /dev/stdout leads to one.
var descriptors = regexp.MustCompile(`^/dev/fd$|^/proc/(\d+)(/task/\d+)?/fd$`)

func isDescriptor(path string) bool {
	dir, err := filepath.EvalSymlinks(filepath.Dir(path))
	return err == nil && descriptors.MatchString(dir)
}

// openDescriptor opens what a process has open. Of this process it is the very same: what follows
// is written after the report, and a log that the shell opened with >> is appended to.
func openDescriptor(path string) (*os.File, error) {
	dir, _ := filepath.EvalSymlinks(filepath.Dir(path))
	number, err := strconv.Atoi(filepath.Base(path))
	if process := descriptors.FindStringSubmatch(dir)[1]; err != nil || process != "" && process != strconv.Itoa(os.Getpid()) {
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|syscall.O_NONBLOCK, 0)
	}
	if number, err = syscall.Dup(number); err != nil {
		return nil, os.NewSyscallError("dup", err)
	}
	syscall.CloseOnExec(number)
	return os.NewFile(uintptr(number), path), nil
}

func foreign(link string) bool {
	info, err := os.Lstat(link)
	dir, dirErr := os.Stat(filepath.Dir(link))
	if err != nil || dirErr != nil || dir.Mode()&os.ModeSticky == 0 || dir.Mode().Perm()&0o002 == 0 {
		return false
	}
	owner, folder := info.Sys().(*syscall.Stat_t).Uid, dir.Sys().(*syscall.Stat_t).Uid
	return int(owner) != os.Geteuid() && owner != folder
}

// admit lets others read a file that is only its owner's: the node exporter, which runs as
// another user and gets nothing but numbers, and whoever may read the file of ours that is
// replaced. Somebody else's file, in a folder that all may write to, decides nothing.
func admit(file *os.File, format string, replaced os.FileInfo) error {
	mode := os.FileMode(0o600)
	if replaced != nil {
		if was, ok := replaced.Sys().(*syscall.Stat_t); ok && int(was.Uid) == os.Geteuid() {
			mode = replaced.Mode().Perm()
			if err := file.Chown(-1, int(was.Gid)); err != nil {
				return err
			}
		}
	}
	if format == "prometheus" {
		mode |= 0o044
	}
	return file.Chmod(mode)
}

// write writes every rendering. One that cannot be written does not keep the
// others from being.
func (o *outputs[R]) write(r R) error {
	var errs []error
	for i := range o.all {
		if err := o.all[i].finish(r); err != nil {
			errs = append(errs, fmt.Errorf("cannot write the report: %w", err))
		}
	}
	return errors.Join(errs...)
}

func (o *output[R]) finish(r R) error {
	w := bufio.NewWriter(o.to)
	err := cmp.Or(o.write(w, r, o.terminal), w.Flush())
	if o.path == "" {
		return err // discard closes it
	}
	err = cmp.Or(err, o.file.Sync())
	if err == nil && o.draft == "" {
		o.draft, err = nameDraft(o.file, o.path)
	}
	err = cmp.Or(err, o.file.Close())
	if err == nil {
		err = os.Rename(o.draft, o.path)
	}
	if err == nil {
		o.file = nil
	}
	return err
}

// besides is a name that nothing else has, in the folder of path.
func besides(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+runner.NewID())
}

// namedDraft opens a file with a name of its own.
func namedDraft(path string) (*os.File, string, error) {
	name := besides(path)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	return file, name, err
}

// discard closes what was opened, and removes what was not finished.
func (o *outputs[R]) discard() {
	for _, one := range o.all {
		if one.file != nil {
			_ = one.file.Close()
		}
		if one.file != nil && one.draft != "" {
			_ = os.Remove(one.draft)
		}
	}
}
