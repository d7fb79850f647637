package safepath

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"carbonio-check/internal/x/asuser"
)

// maxLinks is the number of symbolic links that the kernel follows in one path (path_resolution(7)).
const maxLinks = 40

// A link is a symbolic link.
type link struct {
	path, target string
	owner        int
}

// refusal returns the error for a link that is not followed. It does not match [fs.ErrPermission], because more
// privileges would not help.
func (l link) refusal(reason string) error {
	owner := strconv.Itoa(l.owner)
	if account, err := user.LookupId(owner); err == nil {
		owner = account.Username
	}
	return fmt.Errorf("%s is a link that belongs to another user (%s), %s", l.path, owner, reason)
}

// A position tells the last element of a path from its directories.
type position int

const (
	onTheWay position = iota
	atEnd
)

// A walker resolves a path as the kernel does, and notes whose links it has followed.
type walker struct {
	// rootDir is the directory in which absolute paths start.
	rootDir string
	// rootOwner owns this machine's "/". That is not 0 in a user namespace to which root is not mapped.
	rootOwner int
	// dir is the directory that the walker has reached.
	dir       *Dir
	linkCount int
	route     Route

	// isLimited is set if the rule applies. The walker may then do only what the owners of limitingLinks may.
	isLimited     bool
	limitingLinks []link
}

// newWalker returns a walker in the directory in which the path starts.
func newWalker(rootDir, path string) (*walker, error) {
	if path == "" {
		return nil, unix.ENOENT
	}

	var root unix.Stat_t
	err := unix.Stat("/", &root)
	if err != nil {
		return nil, err
	}

	w := &walker{rootDir: rootDir, rootOwner: int(root.Uid), route: Route{Links: map[int]string{}}, isLimited: os.Geteuid() == 0}
	if filepath.IsAbs(path) {
		w.dir, err = w.openRoot()
	} else {
		w.dir, err = openDirAt(unix.AT_FDCWD, ".", 0, ".")
	}
	return w, err
}

func (w *walker) openRoot() (*Dir, error) { return openDirAt(unix.AT_FDCWD, w.rootDir, 0, "/") }

func (w *walker) isRoot(uid int) bool { return uid == 0 || uid == w.rootOwner }

// locate returns the place to which a path leads. If that fails, it closes the walker's directory.
func (w *walker) locate(path string) (*Place, error) {
	name, err := w.follow(path, atEnd)
	if err != nil {
		w.dir.Close()
		return nil, err
	}
	return &Place{walker: w, name: name}, nil
}

// follow moves to the directory of the file to which a path leads, and returns the file's name there.
func (w *walker) follow(path string, at position) (name string, err error) {
	parents, name := filepath.Split(path)
	name = cmp.Or(name, ".")
	if err := w.enterAll(parents); err != nil {
		return "", err
	}

	w.route.Dirs = append(w.route.Dirs, w.dir.path)
	if !w.isRoot(w.dir.Owner()) {
		w.route.DirOwners = append(w.route.DirOwners, w.dir.Owner())
	}
	w.route.HasSharedDir = w.route.HasSharedDir || w.dir.stat.Mode&(unix.S_IWGRP|unix.S_IWOTH) != 0

	if w.dir.isInProc {
		// Only the kernel can follow the links of /proc, which would lead another user to other files than root.
		if len(w.limitingLinks) > 0 {
			return "", w.limitingLinks[0].refusal("and leads into /proc")
		}
		return name, nil
	}
	if err := w.requireAccess(unix.X_OK); err != nil {
		return "", err
	}

	// Any error is left to the access that follows, which refuses a link.
	found, isLink := w.dir.readLink(name)
	if !isLink {
		return name, nil
	}
	if err := w.noteLink(found, at); err != nil {
		return "", err
	}
	return w.follow(found.target, at)
}

// noteLink records a link of the current directory, or returns the reason why it must not be followed.
func (w *walker) noteLink(l link, at position) error {
	if w.linkCount++; w.linkCount > maxLinks {
		return unix.ELOOP
	}
	if w.isRoot(l.owner) {
		return nil
	}

	// This protects every user in a directory such as /tmp, as the kernel does (fs.protected_symlinks, proc(5)).
	isPublicDir := w.dir.isSticky() && w.dir.stat.Mode&unix.S_IWOTH != 0
	if at == atEnd && isPublicDir && l.owner != os.Geteuid() && l.owner != w.dir.Owner() {
		return l.refusal("in a directory to which everybody may write")
	}

	w.route.Links[l.owner] = l.path
	if w.isLimited {
		w.limitingLinks = append(w.limitingLinks, l)
	}
	return nil
}

// enterAll moves into the directory to which a path leads. The path may be empty.
func (w *walker) enterAll(path string) error {
	if filepath.IsAbs(path) {
		if err := w.moveTo(w.openRoot()); err != nil {
			return err
		}
	}

	for element := range strings.SplitSeq(path, "/") {
		if err := w.enter(element); err != nil {
			return err
		}
	}
	return nil
}

// enter moves into the directory to which one element of a path leads.
func (w *walker) enter(element string) error {
	if element == "" {
		return nil
	}

	name, err := w.follow(element, onTheWay)
	if err != nil || name == ".." && w.dir.path == "/" {
		return err
	}
	return w.moveTo(openDirAt(w.dir.fd, name, w.dir.noFollowFlag(), w.dir.Path(name)))
}

// enterOrCreate is like enter, but first creates the directory if nothing has its name.
func (w *walker) enterOrCreate(element string) error {
	if _, err := w.dir.Stat(element); element != "" && errors.Is(err, fs.ErrNotExist) {
		if err := w.requireAccess(unix.W_OK | unix.X_OK); err != nil {
			return err
		}
		if err := unix.Mkdirat(w.dir.fd, element, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return w.dir.pathError("mkdir", element, err)
		}
	}
	return w.enter(element)
}

func (w *walker) moveTo(dir *Dir, err error) error {
	if err == nil {
		w.dir.Close()
		w.dir = dir
	}
	return err
}

// requireAccess returns an error unless the owners of the links have the rights of access(2) to the current directory.
func (w *walker) requireAccess(rights uint32) error {
	return w.asLinkOwners(func(int) error { return w.dir.checkAccess(rights) })
}

// asLinkOwners calls action with the rights of the owner of each limiting link in turn, and stops at the first error.
func (w *walker) asLinkOwners(action func(uid int) error) error {
	for _, l := range w.limitingLinks {
		var actionErr error
		err := asuser.Run(l.owner, func() { actionErr = action(l.owner) })

		switch {
		case err != nil:
			return l.refusal("whose rights cannot be tested here")
		case errors.Is(actionErr, fs.ErrPermission):
			return l.refusal("who has no such access to its target")
		case actionErr != nil:
			return actionErr
		}
	}
	return nil
}
