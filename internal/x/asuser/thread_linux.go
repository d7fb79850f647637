package asuser

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// run calls action on a thread that has the identity meanwhile. All other threads keep theirs. The thread's real and
// saved IDs stay, so the other user can neither signal nor trace it.
func (id identity) run(action func()) error {
	groups, err := unix.Getgroups()
	if err != nil {
		return os.NewSyscallError("getgroups", err)
	}
	own := identity{uid: unix.Geteuid(), gid: unix.Getegid(), groups: groups}

	// This changes nothing, but fails where the groups could not be restored, as in some user namespaces.
	if err := own.setGroups(); err != nil {
		return err
	}

	result := make(chan error)
	go func() {
		runtime.LockOSThread()

		err := id.setGroups()
		if err == nil {
			err = id.setUser()
		}
		if err == nil {
			action()
		}

		// If the IDs cannot be restored, the thread stays locked, so that Go never uses it again.
		if own.setUser() == nil && own.setGroups() == nil {
			runtime.UnlockOSThread()
		}
		result <- err
	}()
	return <-result
}

func (id identity) setUser() error {
	return os.NewSyscallError("setresuid", setEffectiveID(unix.SYS_SETRESUID, id.uid))
}

func (id identity) setGroups() error {
	// Unlike syscall.Setgroups, this function changes only the calling thread.
	if err := unix.Setgroups(id.groups); err != nil {
		return os.NewSyscallError("setgroups", err)
	}
	return os.NewSyscallError("setresgid", setEffectiveID(unix.SYS_SETRESGID, id.gid))
}

// setEffectiveID makes the system call directly, because the functions of Go and libc change all threads.
func setEffectiveID(call uintptr, id int) error {
	const unchanged = ^uintptr(0)
	if _, _, errno := unix.RawSyscall(call, unchanged, uintptr(id), unchanged); errno != 0 {
		return errno
	}
	return nil
}
