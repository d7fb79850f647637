package machine

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os/user"
	"strconv"
	"time"

	"carbonio-check/internal/x/asuser"
)

// dialUnixAsUser connects to a Unix socket so that the server sees the given user as its peer (SO_PEERCRED, unix(7)).
// It needs root. It does not block, because a Unix socket accepts or refuses at once.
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
	var dialErr error
	err = asuser.Run(uid, func() { conn, dialErr = net.Dial("unix", socketPath) })
	err = cmp.Or(err, dialErr)
	logNetworkOperation(ctx, "dial ended", socketPath, started, err, "network", "unix", "user", username)
	return conn, err
}
