package machine

import "golang.org/x/sys/unix"

// killGroupWhenParentExits makes the kernel kill a process group when this process ends, even by SIGKILL.
// The function that it returns kills the group at once, and must be called exactly once.
//
// The parent-death signal is not enough, because a program's own children do not inherit it (prctl(2)). The lifeline
// is a pipe of which this process holds both ends. When one end is closed, the kernel signals the owner of the other
// end (O_ASYNC, F_SETOWN and F_SETSIG in fcntl(2)). Both ends are set up alike, because either may be closed first.
//
// Errors are ignored, because the program is already running and still has its deadline and parent-death signal.
func killGroupWhenParentExits(groupID int) (killGroup func()) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return func() {}
	}

	for _, end := range ends {
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETOWN, -groupID)
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETSIG, int(unix.SIGKILL))
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETFL, unix.O_ASYNC)
	}

	return func() {
		_ = unix.Close(ends[0])
		_ = unix.Close(ends[1])
	}
}
