package machine

import "golang.org/x/sys/unix"

// killGroupWhenParentExits makes the kernel kill a process group when this process ends, even by SIGKILL. The returned
// function kills the group at once, and must be called exactly once.
//
// Linux's parent-death signal is not enough, because it reaches only the direct child (prctl(2)). Instead, this process
// holds both ends of a pipe, which the kernel closes when the process ends. Each end is set up to send SIGKILL to the
// group as soon as the other end is closed (O_ASYNC, F_SETOWN and F_SETSIG in fcntl(2)).
//
// The group exists only once the child has started. If this process is killed in the moment between that start and this
// call, the parent-death signal ends the child, but not the processes that it has started by then.
//
// Errors are ignored, because the child is already running, and its deadline and parent-death signal still apply.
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
