package checks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"path"
	"strings"
	"time"

	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A Host is a module's only way to the machine it runs on, and from there to
// the network. The real one is package machine; tests and the demo hand out
// their own, and may leave nil what a module does not use.
type Host struct {
	Files fs.FS // the file system, rooted at /: "etc/hosts"
	Run   Command
	// Zextras runs a command of Carbonio as the user that they are for: "carbonio",
	// "zmcontrol". Where we may not become it the error is fs.ErrPermission. Two run at
	// once, at low priority, and the others wait: such a look has the deadline
	// [CarbonioTime].
	Zextras Command
	// Plugin runs a program that the configuration names, as a user; without one, as ours. It
	// also looks in the folders of Nagios plugins, and refuses what others could have changed.
	Plugin  func(user string) Command
	Machine Machine
	Network Network
	// Secret fetches a credential that the configuration names by reference.
	// It is for use, and for nothing that is kept: never in an observation, an
	// error or a log.
	Secret func(platform.SecretRef) (string, error)
	// Learned is told each credential that a look found by itself; nil where nobody
	// keeps it. [Host.Hide] calls it.
	Learned func(secret string)
	// Owner is the user who listens at the other end of a connection within this machine, by
	// name; nil where only a test listens. [peer.Own] asks it.
	Owner func(net.Conn) (string, error)
}

// RegisterSecret is for a credential that a look found by itself, such as in a local
// configuration, before it is used: no observation shows it, whoever repeats it.
func (h Host) RegisterSecret(secret string) {
	if h.Learned != nil {
		h.Learned(secret)
	}
}

// Command runs a program without a shell, with LC_ALL=C, and returns what it
// wrote to standard output, bounded. A program that is not there is an error
// for which errors.Is(err, fs.ErrNotExist) holds; one that exited with another
// status than 0 is an *ExitError, and its output is returned all the same.
type Command func(ctx context.Context, name string, args ...string) (string, error)

// CarbonioCommandTimeout is the deadline of a look that runs commands of Carbonio: each starts a
// JVM, for seconds on a busy mail server, and waits for others.
const CarbonioCommandTimeout = 60 * time.Second

// An ExitError is a program's own failure.
type ExitError struct {
	Name   string
	Code   int
	Stderr string // its last words
}

func (e *ExitError) Error() string {
	s := fmt.Sprintf("%s exited with status %d", e.Name, e.Code)
	if e.Stderr != "" {
		s += ": " + e.Stderr
	}
	return s
}

// Machine gives the facts that no portable file holds.
type Machine interface {
	Hostname() (string, error) // the kernel's: uname -n
	Architecture() string      // "amd64"
	UID() int                  // the user we run as
	CPUs(ctx context.Context) (int, error)
	Memory(ctx context.Context) (uint64, error) // bytes
	Usage(ctx context.Context, path string) (DiskUsage, error)
	Listeners(ctx context.Context) ([]Listener, error)
	Processes(ctx context.Context) ([]Process, error)
	Interfaces() ([]Interface, error)
	Clock() (KernelClock, error)
}

// DiskUsage is what statfs says of the file system that holds a path.
type DiskUsage struct {
	Total      uint64 `json:"total"` // bytes
	Free       uint64 `json:"free"`  // bytes an ordinary user may still take
	Inodes     uint64 `json:"inodes"`
	InodesFree uint64 `json:"inodes_free"`
}

// A Listener is a socket that waits for connections or datagrams.
type Listener struct {
	Protocol string     `json:"protocol"` // "tcp", "udp"
	Address  netip.Addr `json:"address"`
	Port     int        `json:"port"`
	PID      int        `json:"pid,omitempty"`     // 0: not ours to see
	Process  string     `json:"process,omitempty"` // its name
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

// KernelClock is the state of the kernel's clock: adjtimex(2).
type KernelClock struct {
	Synchronized bool          `json:"synchronized"`
	MaxError     time.Duration `json:"max_error"`
}

// Network is the way out. Every method ends with its context.
type Network interface {
	// Dial connects. Where an ICMP message ended the attempt, and not the machine
	// that was dialled, the error is a *RejectedError.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// Connect tries TCP ports of one machine, all at once, and closes what is accepted. It
	// returns an error for each, as Dial does.
	Connect(ctx context.Context, address netip.Addr, ports []int) []error
	// Lookup asks the system's resolver, as any program on the machine would. That
	// no name server responds is context.DeadlineExceeded: it says nothing of the name.
	Lookup(ctx context.Context, name string) ([]netip.Addr, error)
	Ping(ctx context.Context, address netip.Addr, count int) (PingResult, error)
	// Trace finds the routers on the way, without privileges.
	Trace(ctx context.Context, address netip.Addr) (TraceResult, error)
	// PathMTU finds the largest packet that crosses whole, not above limit.
	PathMTU(ctx context.Context, address netip.Addr, limit int) (PathMTU, error)
}

// ListeningNetwork is what a Network has that can also be reached.
type ListeningNetwork interface {
	Listen(address string) (net.Listener, error)         // over TCP
	ListenPacket(address string) (net.PacketConn, error) // over UDP
}

// TimestampedConn is what a connection over UDP may be: it knows when the kernel took in what was
// read last, by the clock on the wall. Zero: nothing was read, or it is not known.
type TimestampedConn interface{ Received() time.Time }

// A RejectedError is a dial that an ICMP message ended: the word of a router,
// of a firewall, or of our own kernel.
type RejectedError struct {
	By     netip.Addr // who sent it
	Reason string     // "port unreachable", "host unreachable", "network unreachable", "administratively prohibited"
	Err    error      // what the dial itself returned
}

func (e *RejectedError) Error() string {
	return fmt.Sprintf("%v: %s, according to %s", e.Err, e.Reason, e.By)
}

func (e *RejectedError) Unwrap() error { return e.Err }

// PingResult is what came back of a few pings.
type PingResult struct {
	Sent     int           `json:"sent"`
	Received int           `json:"received"`
	Min      time.Duration `json:"min,omitempty"`
	Avg      time.Duration `json:"avg,omitempty"`
	Max      time.Duration `json:"max,omitempty"`
	// Stop is why a lost one was not delivered, and By who said so: a router, or this
	// machine; our own kernel, where By is not there.
	Stop string     `json:"stop,omitempty"`
	By   netip.Addr `json:"by,omitzero"`
}

// Rounded has the times in tenths of a millisecond, and no shorter one: below that is what the
// two machines need themselves, and of many nodes the same is seen then.
func (e PingResult) Rounded() PingResult {
	const tenth = 100 * time.Microsecond
	if e.Received > 0 {
		e.Min, e.Avg, e.Max = max(tenth, e.Min.Round(tenth)), max(tenth, e.Avg.Round(tenth)), max(tenth, e.Max.Round(tenth))
	}
	return e
}

// TraceResult is the way to an address, as far as it shows itself.
type TraceResult struct {
	Hops    []Hop `json:"hops"`    // by distance, silent ones included, up to the last that answered
	Reached bool  `json:"reached"` // the address itself answered
	// Stop is why the path ends: "", "no reply", "host unreachable",
	// "network unreachable", "administratively prohibited", "loop".
	Stop string `json:"stop,omitempty"`
}

// A Hop is one router; without an address it kept silent.
type Hop struct {
	TTL     int           `json:"ttl"`
	Address netip.Addr    `json:"address,omitzero"`
	RTT     time.Duration `json:"rtt,omitempty"`
}

// PathMTU is the largest packet that crosses a path whole, headers included.
type PathMTU struct {
	Bytes int `json:"bytes"`
	// Hop is the router that said so; without one larger packets vanish (a
	// black hole), or nothing is smaller than the limit.
	Hop netip.Addr `json:"hop,omitzero"`
	// BlackHole: larger packets are lost without a word.
	BlackHole bool `json:"black_hole,omitempty"`
}

// MaxFileSize is the largest file a module reads, in bytes. The files looked at are
// a few kilobytes; a larger one is a mistake, or an attempt.
const MaxFileSize = 1 << 20

// ReadFile reads a small regular file of the host: "etc/hosts" or "/etc/hosts".
// Anything else that a path may name (a FIFO would hang the run, a device never
// ends) is an error, and so is a file above MaxFile.
func (h Host) ReadFile(name string) (string, error) { return h.ReadUpTo(name, MaxFileSize) }

// ReadUpTo is [Host.ReadFile] with a limit of its own, in bytes.
func (h Host) ReadUpTo(name string, limit int) (string, error) {
	name = clean(name)
	info, err := fs.Stat(h.Files, name)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("/%s is not a regular file (%s)", name, info.Mode().Type())
	}
	f, err := h.Files.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return text.Read("/"+name, f, limit)
}

// Exists says whether the path is there; an error says that it cannot be told.
func (h Host) Exists(name string) (bool, error) {
	_, err := fs.Stat(h.Files, clean(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Glob lists the files that match a pattern of [path.Match]. Unlike [fs.Glob] it says that
// a folder on the way may not be read: what is in there is not nothing.
func (h Host) Glob(pattern string) ([]string, error) {
	folders := &readable{FS: h.Files}
	found, err := fs.Glob(folders, clean(pattern))
	return found, cmp.Or(err, folders.denied)
}

// A readable is a file system that remembers which folder may not be read.
type readable struct {
	fs.FS
	denied error
}

func (r *readable) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(r.FS, name)
	if errors.Is(err, fs.ErrPermission) {
		r.denied = err
	}
	return entries, err
}

func clean(name string) string {
	return cmp.Or(strings.TrimPrefix(path.Clean("/"+name), "/"), ".")
}
