package output

import (
	"io"
	"os"
	"strings"
)

// A WatchedFile is an output file as it was before the run.
type WatchedFile struct {
	path string
	// before is nil if the file did not exist.
	before os.FileInfo
}

// WatchFiles returns the files to which the specs send the named format. It leaves out pipes and devices.
func WatchFiles(formatName string, specs []string) []WatchedFile {
	var files []WatchedFile
	for _, spec := range specs {
		path, hasFormat := strings.CutPrefix(spec, formatName+"=")
		if !hasFormat {
			continue
		}

		if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() {
			files = append(files, WatchedFile{path: path, before: info})
		}
	}
	return files
}

// WriteIfUnchanged replaces the file, unless this run or another one has written it since [WatchFiles].
func (f WatchedFile) WriteIfUnchanged(render func(io.Writer) error) error {
	if f.hasChanged() {
		return nil
	}

	file, err := openFile(f.path, false)
	if err != nil {
		return err
	}
	defer file.discard()

	if !file.isReplacedAtomically() {
		return nil // The path names a descriptor, such as a redirected /dev/stdout.
	}
	if err := render(file.handle); err != nil {
		return err
	}
	return file.commit()
}

// hasChanged reports whether another file has taken the path. It also compares the times, because inodes are reused.
func (f WatchedFile) hasChanged() bool {
	now, err := os.Stat(f.path)
	if err != nil {
		return false
	}
	return f.before == nil || !os.SameFile(f.before, now) || !now.ModTime().Equal(f.before.ModTime())
}
