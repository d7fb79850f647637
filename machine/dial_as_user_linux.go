package machine

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// dialUnixAsUser connects to a Unix socket so that the server sees the given user as its peer (SO_PEERCRED, unix(7)).
// It needs root with CAP_SETUID. It does not block, because a Unix socket accepts or refuses at once.
func dialUnixAsUser(ctx context.Context, username, socketPath string) (net.Conn, error) {
	account, err := user.Lookup(username)
	if err != nil {
		return nil, err
	}
	uid, err := strconv.Atoi(account.Uid)
	if err != nil {
		return nil, fmt.Errorf("the user %s has the invalid ID %s", username, account.Uid)
	}

	started := time.Now()
	var conn net.Conn
	err = runWithEffectiveUID(uid, func() (err error) {
		conn, err = net.Dial("unix", socketPath)
		return err
	})
	logNetworkOperation(ctx, "dial ended", socketPath, started, err, "network", "unix", "user", username)
	return conn, err
}

// runWithEffectiveUID calls action on a thread that has another effective user ID meanwhile. All other threads keep
// theirs. The thread's real and saved IDs stay, so the other user can neither signal nor trace it.
func runWithEffectiveUID(uid int, action func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		ownUID := unix.Geteuid()

		err := setThreadEffectiveUID(uid)
		if err == nil {
			err = action()
		}

		// If the ID cannot be restored, the thread stays locked, so that Go never uses it again.
		if setThreadEffectiveUID(ownUID) == nil {
			runtime.UnlockOSThread()
		}
		result <- err
	}()
	return <-result
}

// setThreadEffectiveUID makes the system call directly, because the functions of Go and libc change all threads.
func setThreadEffectiveUID(uid int) error {
	const unchanged = ^uintptr(0)
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, unchanged, uintptr(uid), unchanged); errno != 0 {
		return os.NewSyscallError("setresuid", errno)
	}
	return nil
}
