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

// Local returns the host for this machine. If root is not "/", the host reads the files of the system that is
// mounted there, and runs no commands.
// connectTimeout limits how long a peer may take to accept a connection. Zero leaves the limit to each probe.
func Local(root string, connectTimeout time.Duration) (checks.Host, error) {
	network := Net{Patience: connectTimeout}

	if root == "" || filepath.Clean(root) == "/" {
		return checks.Host{
			Files:   os.DirFS("/"),
			Run:     withCommandLog(runCommand, ""),
			Zextras: withCommandLog(newZextrasCommand(), zextrasUsername),
			Plugin:  func(username string) checks.Command { return newLoggedPluginCommand(username) },
			SudoCallerPlugin: func(username string) checks.Command {
				return newLoggedPluginCommand(username, SudoCallerUID())
			},
			Machine: newLocalMachine(),
			Network: network,
			Secret:  ReadSecret,
			Owner:   localPeerUsername,
		}, nil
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
