package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"carbonio-check/checks"
)

// Supported reports whether [Local] can probe a machine with this operating system.
const Supported = true

// Local returns the checks.Host through which probes access this machine. If root is not "/", the Host reads the files
// of the system that is mounted at root, and runs no commands. connectTimeout limits how long a peer may take to accept
// a connection. If connectTimeout is zero, only the timeout of each probe applies.
func Local(root string, connectTimeout time.Duration) (checks.Host, error) {
	network := Net{Patience: connectTimeout}

	if root == "" || filepath.Clean(root) == "/" {
		local := newLocalMachine()
		guard := local.mounts
		zextras, streamZextras := newZextrasCommands(guard)

		host := checks.Host{
			Files:         guardedFS{guard},
			Run:           withCommandLog(guard.guardCommand(runCommand)),
			Zextras:       zextras,
			StreamZextras: streamZextras,
			Plugin:        func(username string) checks.Command { return guard.guardCommand(newLoggedPluginCommand(username)) },
			SudoCallerPlugin: func(username string) checks.Command {
				return guard.guardCommand(newLoggedPluginCommand(username, SudoCallerUID()))
			},
			Machine: local,
			Network: network,
			Secret:  ReadSecret,
			Owner:   localPeerUsername,
		}
		if os.Geteuid() == 0 {
			host.DialAsUser = dialUnixAsUser
		}
		return host, nil
	}

	files, err := openChroot(root)
	if err != nil {
		return checks.Host{}, fmt.Errorf("--root: %w", err)
	}

	host := newOfflineHost(files)
	host.Network = network
	host.Owner = localPeerUsername
	return host, nil
}
