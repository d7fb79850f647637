// Package safepath holds the one rule for paths that another user controls: root follows another user's symbolic link
// only as far as that user could go, and does at its end only what that user could do.
//
// A path is resolved one element at a time, each relative to the open directory before it, and is never looked up
// again. So it does not help to replace an element with a link during a run. The kernel decides what a user may do,
// so groups and access control lists count.
//
// Outputs use [Locate], the state uses [OpenDir] and [MakeDir], logs use [Open], and fixes use [Trace].
package safepath

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A Place is the end of a path: a name in an open directory. No file needs to exist there.
type Place struct {
	walker *walker
	name   string
}

// Locate returns the place to which a path leads. The caller must close it.
func Locate(path string) (*Place, error) {
	w, err := newWalker("/", path)
	if err != nil {
		return nil, err
	}
	return w.locate(path)
}

// Close closes the place's directory.
func (p *Place) Close() { p.walker.dir.Close() }

// Name returns the name of the place in its directory.
func (p *Place) Name() string { return p.name }

// Path returns the place's path without links, except those of /proc.
func (p *Place) Path() string { return p.walker.dir.Path(p.name) }

// Stat describes the file at the place.
func (p *Place) Stat() (unix.Stat_t, error) { return p.walker.dir.Stat(p.name) }

// Open opens the file that exists at the place, if the owners of the links on the way can open it too.
// The flags must neither create nor truncate.
func (p *Place) Open(flags int) (*os.File, error) {
	dir := p.walker.dir
	if len(p.walker.limitingLinks) == 0 {
		return dir.OpenFile(p.name, flags)
	}

	var opened *os.File
	err := p.walker.asLinkOwners(func(int) error {
		file, err := dir.OpenFile(p.name, flags)
		if err != nil {
			return err
		}
		if opened == nil {
			opened = file
			return nil
		}

		defer file.Close()
		if !isSameFile(opened, file) {
			return unix.EACCES
		}
		return nil
	})
	if err != nil {
		opened.Close()
		return nil, err
	}
	return opened, nil
}

func isSameFile(a, b *os.File) bool {
	infoA, errA := a.Stat()
	infoB, errB := b.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// DirForReplacing returns the place's directory, if the owners of the links on the way could create or replace the
// file too. The directory stays open until the place is closed.
func (p *Place) DirForReplacing() (*Dir, error) {
	dir := p.walker.dir
	err := p.walker.asLinkOwners(func(uid int) error {
		// In a sticky directory, only the owner of a file or of the directory may replace it.
		if file, err := p.Stat(); err == nil && dir.isSticky() && uid != int(file.Uid) && uid != dir.Owner() {
			return unix.EACCES
		}
		return dir.checkAccess(unix.W_OK | unix.X_OK)
	})
	if err != nil {
		return nil, err
	}
	return dir, nil
}

// OpenDir opens a directory whose files the caller reads and writes at will. So the owners of the links on the way need
// all rights to it. The caller must close it.
func OpenDir(path string) (*Dir, error) { return openDir(path, (*walker).enter) }

// MakeDir is like [OpenDir], but creates the directories that are missing, with mode 0700.
func MakeDir(path string) (*Dir, error) { return openDir(path, (*walker).enterOrCreate) }

func openDir(path string, enter func(w *walker, element string) error) (*Dir, error) {
	w, err := newWalker("/", path)
	if err != nil {
		return nil, err
	}

	for element := range strings.SplitSeq(path, "/") {
		if err = enter(w, element); err != nil {
			break
		}

		// A link to its owner's directory gives no more control than a directory in the link's place would. Without
		// this, root could not enter the subdirectories that it has created there.
		w.limitingLinks = slices.DeleteFunc(w.limitingLinks, func(l link) bool { return l.owner == w.dir.Owner() })
	}
	if err == nil {
		err = w.requireAccess(unix.R_OK | unix.W_OK | unix.X_OK)
	}

	if err != nil {
		w.dir.Close()
		return nil, err
	}
	return w.dir, nil
}

// A DiskFS is a file system that shows a directory of this machine. Any other file system is simulated, so no other user
// controls its paths.
type DiskFS interface {
	fs.FS
	// RootDir returns that directory. Absolute links start there.
	RootDir() string
}

// Open opens a file for reading. It does not wait for the writer of a pipe.
func Open(files fs.FS, name string) (fs.File, error) {
	disk, isDisk := files.(DiskFS)
	if !isDisk {
		return files.Open(name)
	}

	w, err := newDiskWalker(disk, name)
	if err != nil {
		return nil, err
	}
	place, err := w.locate(name)
	if err != nil {
		return nil, err
	}
	defer place.Close()

	file, err := place.Open(os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	return file, nil
}

// newDiskWalker returns a walker for an existing file. It leaves the first access to the file system, which may know
// that a mount on the way hangs.
func newDiskWalker(disk DiskFS, name string) (*walker, error) {
	if _, err := fs.Stat(disk, name); err != nil {
		return nil, err
	}
	return newWalker(disk.RootDir(), "/")
}

// A Route describes who can change where a path leads.
type Route struct {
	// Path is the file's absolute path without links, and Owner is its owner's ID.
	Path  string
	Owner int
	// Links holds the path of one link on the way for each owner other than root.
	Links map[int]string
	// Dirs lists the directories on the way, and DirOwners their owners other than root.
	Dirs      []string
	DirOwners []int
	// HasSharedDir is set if a group or everybody may write to one of those directories.
	HasSharedDir bool
}

// Trace returns the route to an existing file. It follows every link, and opens no file. For a simulated file system it
// returns [errors.ErrUnsupported].
func Trace(files fs.FS, path string) (Route, error) {
	disk, isDisk := files.(DiskFS)
	if !isDisk {
		return Route{}, errors.ErrUnsupported
	}

	w, err := newDiskWalker(disk, filepath.Join("/", path)[1:])
	if err != nil {
		return Route{}, err
	}
	w.isLimited = false

	place, err := w.locate(path)
	if err != nil {
		return Route{}, err
	}
	defer place.Close()

	file, err := place.Stat()
	w.route.Path = place.Path()
	w.route.Owner = int(file.Uid)
	return w.route, err
}
