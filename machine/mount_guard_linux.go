package machine

// This file keeps hung mounts from holding up a run.
//
// A thread that waits for a dead disk or FUSE program cannot be interrupted, and the kernel does not let a process exit
// until all of its threads have ended. So this process never touches a mount first. A child process tests the mount
// (mount_tester_linux.go), and every path through that mount is refused for as long as the child hangs.

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/read/procfs"
)

const (
	// fileAccessPatience is how long a file access waits for a mount. It is shorter than a probe's default timeout.
	fileAccessPatience = 3 * time.Second
	// furtherMountPatience replaces fileAccessPatience while another mount hangs, so that the waits do not add up.
	furtherMountPatience = 250 * time.Millisecond
	// hungMountPatience is how long Usage waits before it reports a mount as hung, which is a failure of the node.
	hungMountPatience = 8 * time.Second
	// mountTableLifetime is how long the mount table, the directories and the successful tests stay valid.
	mountTableLifetime = 10 * time.Second
)

// A hungMountError reports that a mount does not respond. It matches syscall.ETIMEDOUT.
type hungMountError struct{ point string }

func (e hungMountError) Error() string {
	return "the file system on " + e.point + " does not respond"
}

func (hungMountError) Is(target error) bool { return target == syscall.ETIMEDOUT }

// A mountGuard tests each mount before this process accesses it.
type mountGuard struct {
	mutex    sync.Mutex
	readAt   time.Time
	mountIDs map[string]string     // by mount point; only the mounts that can hang are listed
	tests    map[string]*mountTest // by mount ID

	// directories holds the fs.FileInfo of each directory that a path has led through since readAt. Most paths share
	// theirs, so this saves most system calls.
	directories sync.Map
}

// checkPath returns a hungMountError if the absolute path leads through a mount that has not responded within the time
// that patience returns.
func (g *mountGuard) checkPath(ctx context.Context, name string, mode finalLinkMode, patience func() time.Duration) error {
	// The links in /proc cannot be followed by their text.
	if !strings.HasPrefix(name, "/") || isKernelPath(name) {
		return nil
	}

	var waitErr error
	files := lstatHookFS{os.DirFS("/"), func(name string) (fs.FileInfo, error) {
		if waitErr = g.waitForMount(ctx, "/"+name, patience); waitErr != nil {
			return nil, waitErr
		}
		return g.lstat("/" + name)
	}}

	// Any other error is left for the caller's own access to report.
	_, _ = chrootFS{files}.resolveLinks(name, mode)
	return waitErr
}

// lstat is like [os.Lstat], but remembers directories.
func (g *mountGuard) lstat(name string) (fs.FileInfo, error) {
	known, _ := g.directories.Load(name)
	if info, isKnown := known.(fs.FileInfo); isKnown {
		return info, nil
	}

	info, err := os.Lstat(name)
	if err == nil && info.IsDir() {
		g.directories.Store(name, info)
	}
	return info, err
}

// checkAccess is like checkPath, with the patience of an ordinary file access.
func (g *mountGuard) checkAccess(ctx context.Context, name string, mode finalLinkMode) error {
	return g.checkPath(ctx, name, mode, func() time.Duration {
		g.mutex.Lock()
		defer g.mutex.Unlock()

		for _, test := range g.tests {
			if test.hasHungFor(fileAccessPatience) {
				return furtherMountPatience
			}
		}
		return fileAccessPatience
	})
}

// waitForMount waits until the file system that is mounted on the path has responded, if there is one.
func (g *mountGuard) waitForMount(ctx context.Context, point string, patience func() time.Duration) error {
	test := g.testFor(point)
	if test == nil {
		return nil
	}

	err := test.wait(ctx, patience())
	if errors.Is(err, syscall.ETIMEDOUT) {
		return hungMountError{point}
	}
	return err
}

// testFor returns the test of a mount point, and starts it if necessary. It returns nil for any other path.
func (g *mountGuard) testFor(point string) *mountTest {
	g.mutex.Lock()
	defer g.mutex.Unlock()

	if time.Since(g.readAt) > mountTableLifetime {
		g.refresh()
	}

	id, isMountPoint := g.mountIDs[point]
	if !isMountPoint {
		return nil
	}
	if g.tests[id] == nil {
		g.tests[id] = startMountTest(point)
	}
	return g.tests[id]
}

// refresh reads the mount table, and keeps only the tests that are still running on its mounts.
func (g *mountGuard) refresh() {
	// Without /proc no mount is known, and all paths are accessed directly.
	table, _ := os.ReadFile(procfs.OwnMountTable)
	g.mountIDs = parseMountsThatCanHang(string(table))
	g.readAt = time.Now()
	g.directories.Clear()

	running := map[string]*mountTest{}
	for _, id := range g.mountIDs {
		if test := g.tests[id]; test != nil && !test.isDone() {
			running[id] = test
		}
	}
	g.tests = running
}

// parseMountsThatCanHang returns the IDs of the mounts in proc_pid_mountinfo(5), by mount point. It omits the file
// systems in memory, and the root file system, without which nothing runs. It also omits automount points, because a
// test would mount them.
func parseMountsThatCanHang(table string) map[string]string {
	topmost := map[string]procfs.Mount{}
	for _, mount := range procfs.ParseMounts(table) {
		topmost[mount.Point] = mount
	}

	ids := map[string]string{}
	for point, mount := range topmost {
		isExempt := slices.Contains([]string{"tmpfs", "ramfs", "autofs"}, mount.Type)
		if !isExempt && !isKernelPath(point) && mount.Device != topmost["/"].Device {
			ids[point] = mount.ID
		}
	}
	return ids
}

// isKernelPath reports whether an absolute path is in /proc, /sys or /dev.
func isKernelPath(name string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	return first == "proc" || first == "sys" || first == "dev"
}

// An lstatHookFS replaces the Lstat of a file system with a function.
type lstatHookFS struct {
	fs.FS
	lstat func(name string) (fs.FileInfo, error)
}

// Lstat implements [fs.ReadLinkFS].
func (f lstatHookFS) Lstat(name string) (fs.FileInfo, error) { return f.lstat(name) }

// ReadLink implements [fs.ReadLinkFS].
func (f lstatHookFS) ReadLink(name string) (string, error) { return fs.ReadLink(f.FS, name) }

// guardCommand returns a Command that refuses to run a program on a hung mount.
func (g *mountGuard) guardCommand(run checks.Command) checks.Command {
	return func(ctx context.Context, name string, args ...string) (string, error) {
		if err := g.checkProgram(ctx, name, nil); err != nil {
			return "", err
		}
		return run(ctx, name, args...)
	}
}

// checkProgram returns an error if the program, or a directory in which it is looked up, is on a hung mount.
func (g *mountGuard) checkProgram(ctx context.Context, name string, searchPath []string) error {
	for _, path := range append([]string{name}, searchPath...) {
		if err := g.checkAccess(ctx, path, finalLinkFollow); err != nil {
			return err
		}
	}
	return nil
}

// A guardedFS is this machine's file system. It refuses every path that leads through a hung mount.
type guardedFS struct{ guard *mountGuard }

// RootDir implements safepath.DiskFS.
func (guardedFS) RootDir() string { return "/" }

// Open implements [fs.FS].
func (f guardedFS) Open(name string) (fs.File, error) {
	return accessGuarded(f.guard, "open", name, finalLinkFollow, fs.FS.Open)
}

// Stat implements [fs.StatFS].
func (f guardedFS) Stat(name string) (fs.FileInfo, error) {
	return accessGuarded(f.guard, "stat", name, finalLinkFollow, fs.Stat)
}

// ReadDir implements [fs.ReadDirFS].
func (f guardedFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return accessGuarded(f.guard, "readdir", name, finalLinkFollow, fs.ReadDir)
}

// Lstat implements [fs.ReadLinkFS].
func (f guardedFS) Lstat(name string) (fs.FileInfo, error) {
	return accessGuarded(f.guard, "lstat", name, finalLinkKeep, fs.Lstat)
}

// ReadLink implements [fs.ReadLinkFS].
func (f guardedFS) ReadLink(name string) (string, error) {
	return accessGuarded(f.guard, "readlink", name, finalLinkKeep, fs.ReadLink)
}

// accessGuarded returns the result of operation on a path, unless the path leads through a hung mount.
// opName names the operation in that error.
func accessGuarded[T any](
	guard *mountGuard, opName, name string, mode finalLinkMode, operation func(fs.FS, string) (T, error),
) (T, error) {
	if err := guard.checkAccess(context.Background(), "/"+name, mode); err != nil {
		var zero T
		return zero, &fs.PathError{Op: opName, Path: name, Err: err}
	}
	return operation(os.DirFS("/"), name)
}
