package checks

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"time"

	"carbonio-check/platform"
)

// A Host is a probe's only access to the local machine and to the network. Package machine provides the real one.
// Tests and the demo build their own, and may leave the fields nil that a module does not use.
type Host struct {
	// Files is the file system, rooted at /. Its paths have no leading slash: "etc/hosts".
	Files fs.FS
	// Run runs a program as the current user.
	Run Command
	// Zextras runs one of Carbonio's commands, such as carbonio or zmcontrol, as the user zextras.
	// It returns fs.ErrPermission if we may not become that user. At most two commands run at a time, at low
	// priority, and the others wait, so a probe that calls it needs the timeout [CarbonioCommandTimeout].
	Zextras Command
	// StreamZextras is like Zextras, but copies the standard output to a writer as it arrives, without a size limit.
	// If the field is nil, Zextras is used.
	StreamZextras func(ctx context.Context, stdout io.Writer, name string, args ...string) error
	// Plugin returns a Command that runs programs named in the configuration as the given user, or as the current
	// user if the name is empty. The Command has a fixed PATH, which includes the directories of Nagios plugins.
	// It refuses a program or #! interpreter that another user could have modified.
	Plugin func(user string) Command
	// SudoCallerPlugin is like Plugin, but also runs programs that belong to the user who called sudo. Use it only if
	// the configuration that names the programs belongs to that user too. If the field is nil, Plugin is used.
	SudoCallerPlugin func(user string) Command

	Machine Machine
	Network Network

	// Secret returns a credential that the configuration refers to.
	// The value must never end up in an observation, an error or a log.
	Secret func(platform.SecretRef) (string, error)
	// Learned is a callback that receives each credential that a probe found on its own, so that it can be redacted.
	// It may be nil, so probes call [Host.RegisterSecret] instead.
	Learned func(secret string)
	// Owner returns the name of the user whose process is at the other end of a local connection.
	// It is nil in tests. See peer.OwnerVerifyingLocalDialer.
	Owner func(net.Conn) (string, error)
	// DialAsUser connects to a Unix socket as the given user, for a server that authenticates its peers by their user ID.
	// It is nil unless we run as root on the machine that is checked.
	DialAsUser func(ctx context.Context, user, socketPath string) (net.Conn, error)
}

// RegisterSecret has a credential removed from all observations, even if a server echoes it.
// Call it before using a credential that the probe found on its own, for example in a local configuration file.
func (h Host) RegisterSecret(secret string) {
	if h.Learned != nil {
		h.Learned(secret)
	}
}

// A Command runs a program without a shell and with LC_ALL=C, and returns its standard output up to a size limit.
// If the program does not exist, the error matches fs.ErrNotExist. If it exits with a non-zero status, the error
// is an *[ExitError], and the output is still returned.
type Command func(ctx context.Context, name string, args ...string) (string, error)

// CarbonioCommandTimeout is the timeout of a probe that runs Carbonio's commands. Each command starts a JVM,
// which takes seconds on a busy mail server, and may first have to wait for other commands.
const CarbonioCommandTimeout = 60 * time.Second

// An ExitError reports that a program exited with a non-zero status.
type ExitError struct {
	Name   string
	Code   int
	Stderr string // the end of the program's standard error
}

func (e *ExitError) Error() string {
	message := fmt.Sprintf("%s exited with status %d", e.Name, e.Code)
	if e.Stderr != "" {
		message += ": " + e.Stderr
	}
	return message
}

// A Machine provides the facts about the local machine that cannot be read from a portable file.
type Machine interface {
	// Hostname returns the kernel's host name, as uname -n prints it.
	Hostname() (string, error)
	// Architecture returns Go's name for the processor architecture, such as "amd64".
	Architecture() string
	// UID returns the ID of the user that we run as.
	UID() int
	CPUs(ctx context.Context) (int, error)
	// Memory returns the total memory in bytes.
	Memory(ctx context.Context) (uint64, error)
	Usage(ctx context.Context, path string) (Usage, error)
	Listeners(ctx context.Context) ([]Listener, error)
	Processes(ctx context.Context) ([]Process, error)
	Interfaces() ([]Interface, error)
	Clock() (Clock, error)
}

// Usage is the size and free space of a file system, as statfs(2) reports them.
type Usage struct {
	Total      uint64 `json:"total"` // the file system's size, in bytes
	Free       uint64 `json:"free"`  // the bytes available to users other than root
	Inodes     uint64 `json:"inodes"`
	InodesFree uint64 `json:"inodes_free"`
}

// A Listener is a socket that waits for connections or datagrams.
type Listener struct {
	Protocol string     `json:"protocol"` // "tcp" or "udp"
	Address  netip.Addr `json:"address"`
	Port     int        `json:"port"`
	PID      int        `json:"pid,omitempty"`     // 0 if we lack the permission to see the process
	Process  string     `json:"process,omitempty"` // the name of the listening process
}

// A Process is a running program.
type Process struct {
	PID  int    `json:"pid"`
	Name string `json:"name"`
}

// An Interface is a network interface that is up.
type Interface struct {
	Name      string         `json:"name"`
	Loopback  bool           `json:"loopback,omitempty"`
	MTU       int            `json:"mtu"`
	Addresses []netip.Prefix `json:"addresses"`
}

// Clock is the synchronisation state of the kernel's clock, as adjtimex(2) reports it.
type Clock struct {
	Synchronized bool          `json:"synchronized"`
	MaxError     time.Duration `json:"max_error"`
}
