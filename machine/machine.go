// Package machine implements checks.Host for the machine on which the program runs. It is the only way in which
// probes reach the operating system and the network.
//
// [Local] assembles the host on Linux, which every Carbonio node runs. Its parts are:
//
//   - commands (run_linux.go), also as the user zextras (zextras_linux.go) or as site plugins (plugin_linux.go);
//   - facts from the kernel, such as memory and listening sockets (gopsutil_linux.go);
//   - the network ([Net]), which leaves pings and traces to package path;
//   - files, which --root confines to a directory (chroot.go);
//   - a guard that keeps files and commands away from hung mounts (mount_guard_linux.go).
//
// Each command and network operation is logged through log/slog at debug level (debug_log_linux.go).
//
// On other systems, such as an administrator's laptop, only [FilesOnlyHost] is available.
package machine

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"carbonio-check/checks"
)

// errOfflineSystem is returned for every command and kernel fact of a system that is only mounted, as with --root.
// The facts of the running machine would not describe that system.
var errOfflineSystem error = offlineSystemError{}

// An offlineSystemError matches [errors.ErrUnsupported], so that a probe can tell it from a command that failed.
type offlineSystemError struct{}

func (offlineSystemError) Error() string        { return "not available with --root, which only reads files" }
func (offlineSystemError) Is(target error) bool { return target == errors.ErrUnsupported }

// FilesOnlyHost returns a host that can read the files below root, but has no commands, kernel facts or network.
func FilesOnlyHost(root string) (checks.Host, error) {
	if root == "" {
		root = "/"
	}
	return newOfflineHost(diskFS{os.DirFS(root).(linkedFS), root}), nil
}

// A linkedFS can describe files and links without opening them.
type linkedFS interface {
	fs.StatFS
	fs.ReadDirFS
	fs.ReadLinkFS
}

// A diskFS holds the files below a directory of this machine.
type diskFS struct {
	linkedFS
	rootDir string
}

// RootDir implements safepath.DiskFS.
func (d diskFS) RootDir() string { return d.rootDir }

// newOfflineHost returns the host for a system that is not running and has only the given files.
func newOfflineHost(files fs.FS) checks.Host {
	return checks.Host{
		Files:   files,
		Run:     refuseOfflineCommand,
		Zextras: refuseOfflineCommand,
		Plugin:  func(string) checks.Command { return refuseOfflineCommand },
		Machine: offlineMachine{},
		Secret:  ReadSecret,
	}
}

// refuseOfflineCommand is the checks.Command of a system that is not running.
func refuseOfflineCommand(context.Context, string, ...string) (string, error) {
	return "", errOfflineSystem
}

// offlineMachine is the checks.Machine of a system that is not running.
type offlineMachine struct{}

// UID returns the user of this process, because that user reads the system's files.
func (offlineMachine) UID() int { return os.Getuid() }

func (offlineMachine) Hostname() (string, error)              { return "", errOfflineSystem }
func (offlineMachine) Architecture() string                   { return "" }
func (offlineMachine) CPUs(context.Context) (int, error)      { return 0, errOfflineSystem }
func (offlineMachine) Memory(context.Context) (uint64, error) { return 0, errOfflineSystem }
func (offlineMachine) Clock() (checks.Clock, error)           { return checks.Clock{}, errOfflineSystem }

func (offlineMachine) Usage(context.Context, string) (checks.Usage, error) {
	return checks.Usage{}, errOfflineSystem
}

func (offlineMachine) Listeners(context.Context) ([]checks.Listener, error) {
	return nil, errOfflineSystem
}

func (offlineMachine) Processes(context.Context) ([]checks.Process, error) {
	return nil, errOfflineSystem
}
func (offlineMachine) Interfaces() ([]checks.Interface, error) { return nil, errOfflineSystem }
