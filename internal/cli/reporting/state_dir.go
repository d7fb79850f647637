package reporting

// This file keeps the state while its disk is full or read-only. Each run would otherwise report that very fault again, and
// none its end.

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/history"
	"carbonio-check/internal/cli/statefile"
	"carbonio-check/internal/x/safepath"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/machine"
)

// spareStateVariable names the spare directory. The packaged units set it, because a sandbox may hide the default one.
const spareStateVariable = "CARBONIO_CHECK_SPARE_STATE"

// A StateDir is a directory of the state, together with a spare one in memory. The spare one takes what cannot be written,
// so its content is always the newer one.
type StateDir struct{ path, spare string }

// NewStateDir returns the state at path.
func NewStateDir(path string) StateDir {
	return StateDir{path: path, spare: cmp.Or(os.Getenv(spareStateVariable), defaultSpareDir(path))}
}

// defaultSpareDir returns the same directory as the units do for their state, so that a timer and a cron job share it.
func defaultSpareDir(path string) string {
	path = absolutePath(path)
	name := fmt.Sprintf("carbonio-check-%d-%s", os.Geteuid(), shortHash(path))

	switch {
	case os.Geteuid() != 0:
		return filepath.Join("/dev/shm", name)
	case strings.HasPrefix(path, "/var/lib/carbonio-check") && filepath.Dir(path) == "/var/lib":
		return filepath.Join("/run", filepath.Base(path))
	}
	return filepath.Join("/run", name)
}

func absolutePath(path string) string {
	absolute, _ := filepath.Abs(path) // It fails only if the current directory is gone.
	return cmp.Or(absolute, path)
}

// shortHash returns a part of a file name that stands for the text.
func shortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// identifyConfig returns what tells one job's configuration files from another's. It stays the same if they are edited.
// A file in the same tree as the state is named relative to it, because a CI server may move a workspace with both.
func (d StateDir) identifyConfig(paths []string) string {
	stateDir := absolutePath(d.path)
	topDirOf := func(path string) string { return strings.Split(path+"/", "/")[1] }

	names := xslices.Map(paths, func(path string) string {
		path = absolutePath(path)
		if relative, err := filepath.Rel(stateDir, path); err == nil && topDirOf(path) == topDirOf(stateDir) {
			return relative
		}
		return path
	})
	return strings.Join(names, string(filepath.ListSeparator))
}

func (d StateDir) subdir(name string) StateDir {
	return StateDir{path: filepath.Join(d.path, name), spare: filepath.Join(d.spare, name)}
}

// hasSpare reports whether the spare directory exists. One that another user has put there does not count.
func (d StateDir) hasSpare() bool { return machine.VerifyProtected(d.spare) == nil }

func (d StateDir) makeSpare() error {
	dir, err := safepath.MakeDir(d.spare)
	if err != nil {
		return err
	}
	dir.Close()
	return machine.VerifyProtected(d.spare)
}

// dirs returns the directories to read, the newer one last.
func (d StateDir) dirs() []string {
	if d.hasSpare() {
		return []string{d.path, d.spare}
	}
	return []string{d.path}
}

// dirOf returns the directory from which the named file is read.
func (d StateDir) dirOf(name string) string {
	if _, err := os.Lstat(filepath.Join(d.spare, name)); err == nil && d.hasSpare() {
		return d.spare
	}
	return d.path
}

// readStateFile returns the content of one of the small files of the state, or the zero value if it is unreadable.
func readStateFile[T any](d StateDir, name string) T {
	content, _ := statefile.Read[T](d.dirOf(name), name)
	return content
}

// updateStateFile gives one of the small files the content, and moves it back from the spare directory if it can.
func updateStateFile[T any](d StateDir, name string, content T) error {
	if d.dirOf(name) == d.path && reflect.DeepEqual(readStateFile[T](d, name), content) {
		return nil
	}

	err := statefile.Write(d.path, name, content)
	if err != nil && (d.makeSpare() != nil || statefile.Write(d.spare, name, content) != nil) {
		return fmt.Errorf("%s cannot be written: %w", name, err)
	}

	if err == nil && d.dirOf(name) == d.spare {
		return os.Remove(filepath.Join(d.spare, name))
	}
	return nil
}

// ReadDays is [history.ReadDays] for both directories.
func (d StateDir) ReadDays(readInFull history.RunFilter) (runs []history.Run, damaged []string, err error) {
	for _, dir := range d.dirs() {
		moreRuns, moreDamaged, err := history.ReadDays(dir, readInFull)
		if err != nil {
			return nil, nil, err
		}
		runs, damaged = slices.Concat(runs, moreRuns), slices.Concat(damaged, moreDamaged)
	}
	return runs, damaged, nil
}

// ReadLatestSummary is [history.ReadLatestSummary] for both directories.
func (d StateDir) ReadLatestSummary() (latest history.Run, damaged []string, err error) {
	for _, dir := range d.dirs() {
		run, moreDamaged, err := history.ReadLatestSummary(dir)
		if err != nil {
			return history.Run{}, nil, err
		}

		damaged = append(damaged, moreDamaged...)
		if !run.Started.IsZero() && (run.IsFull() || !latest.IsFull()) {
			latest = run
		}
	}
	return latest, damaged, nil
}

// ReadLastRun returns the newest readable run, also while another process has the store open.
func (d StateDir) ReadLastRun() (_ history.Run, found bool) {
	for _, dir := range slices.Backward(d.dirs()) {
		if runs, _, _ := history.ReadRuns(dir, func(newer, _ int) bool { return newer == 0 }); len(runs) > 0 {
			return runs[len(runs)-1], true
		}
	}
	return history.Run{}, false
}
