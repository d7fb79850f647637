package checkstest

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path"
	"strings"
	"testing/fstest"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

// FakeFiles makes a file system of path and content; paths have no leading slash.
func FakeFiles(files map[string]string) fstest.MapFS {
	out := fstest.MapFS{}
	for name, content := range files {
		out[name] = &fstest.MapFile{Data: []byte(content), Mode: 0o644}
	}
	return out
}

// DenyingFS is a file system of which not all may be read: no file that is Shut, and nothing in a
// folder that is. Without Shut that is everything.
type DenyingFS struct {
	fstest.MapFS
	Shut func(name string) bool
}

func (c DenyingFS) deny(op, name, shut string) error {
	if c.Shut == nil || c.Shut(shut) {
		return &fs.PathError{Op: op, Path: name, Err: fs.ErrPermission}
	}
	return nil
}

// Open opens a file that is not shut.
func (c DenyingFS) Open(name string) (fs.File, error) {
	if err := c.deny("open", name, name); err != nil {
		return nil, err
	}
	return c.MapFS.Open(name)
}

// Stat describes what is in no folder that is shut.
func (c DenyingFS) Stat(name string) (fs.FileInfo, error) {
	if err := c.deny("stat", name, path.Dir(name)); err != nil {
		return nil, err
	}
	return c.MapFS.Stat(name)
}

// ReadDir lists a folder that is not shut.
func (c DenyingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if err := c.deny("open", name, name); err != nil {
		return nil, err
	}
	return c.MapFS.ReadDir(name)
}

// FakeCommands makes a checks.Command of command lines ("timedatectl show") and
// what they print; any other program is not there.
func FakeCommands(outputs map[string]string) checks.Command {
	return func(_ context.Context, name string, args ...string) (string, error) {
		line := strings.Join(append([]string{name}, args...), " ")
		if out, ok := outputs[line]; ok {
			return out, nil
		}
		return "", fmt.Errorf("%s: %w", name, os.ErrNotExist)
	}
}

// FakeMachine is a checks.Machine that gives what it holds.
type FakeMachine struct {
	Name       string
	Arch       string
	User       int
	Cores      int
	Bytes      uint64
	Usages     map[string]checks.DiskUsage
	Sockets    []checks.Listener
	Programs   []checks.Process
	Links      []checks.Interface
	ClockState checks.KernelClock
	Err        error // given by every method that may fail
}

// The methods of checks.Machine.
func (m FakeMachine) Hostname() (string, error)              { return m.Name, m.Err }
func (m FakeMachine) Architecture() string                   { return m.Arch }
func (m FakeMachine) UID() int                               { return m.User }
func (m FakeMachine) CPUs(context.Context) (int, error)      { return m.Cores, m.Err }
func (m FakeMachine) Memory(context.Context) (uint64, error) { return m.Bytes, m.Err }
func (m FakeMachine) Clock() (checks.KernelClock, error)     { return m.ClockState, m.Err }
func (m FakeMachine) Interfaces() ([]checks.Interface, error) {
	return m.Links, m.Err
}

func (m FakeMachine) Listeners(context.Context) ([]checks.Listener, error) {
	return m.Sockets, m.Err
}

func (m FakeMachine) Processes(context.Context) ([]checks.Process, error) {
	return m.Programs, m.Err
}

func (m FakeMachine) Usage(_ context.Context, path string) (checks.DiskUsage, error) {
	if u, ok := m.Usages[path]; ok {
		return u, m.Err
	}
	return checks.DiskUsage{}, fmt.Errorf("statfs %s: %w", path, os.ErrNotExist)
}

// FakeNetwork is a checks.Network of functions; a nil one dials for real, or
// answers that it cannot.
type FakeNetwork struct {
	DialFunc   func(ctx context.Context, network, address string) (net.Conn, error)
	LookupFunc func(ctx context.Context, name string) ([]netip.Addr, error)
	PingFunc   func(ctx context.Context, address netip.Addr, count int) (checks.PingResult, error)
	TraceFunc  func(ctx context.Context, address netip.Addr) (checks.TraceResult, error)
	MTUFunc    func(ctx context.Context, address netip.Addr, limit int) (checks.PathMTU, error)
}

// Dial connects for real unless DialFunc says otherwise.
func (n FakeNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if n.DialFunc == nil {
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}
	return n.DialFunc(ctx, network, address)
}

// Connect dials each port.
func (n FakeNetwork) Connect(ctx context.Context, address netip.Addr, ports []int) []error {
	return peer.DialEach(ctx, n.Dial, address, ports)
}

// Lookup calls LookupFunc.
func (n FakeNetwork) Lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	if n.LookupFunc == nil {
		return nil, fmt.Errorf("lookup %s: no such host", name)
	}
	return n.LookupFunc(ctx, name)
}

// Ping calls PingFunc.
func (n FakeNetwork) Ping(ctx context.Context, a netip.Addr, count int) (checks.PingResult, error) {
	if n.PingFunc == nil {
		return checks.PingResult{}, os.ErrPermission
	}
	return n.PingFunc(ctx, a, count)
}

// Trace calls TraceFunc.
func (n FakeNetwork) Trace(ctx context.Context, a netip.Addr) (checks.TraceResult, error) {
	if n.TraceFunc == nil {
		return checks.TraceResult{}, os.ErrPermission
	}
	return n.TraceFunc(ctx, a)
}

// PathMTU calls MTUFunc.
func (n FakeNetwork) PathMTU(ctx context.Context, a netip.Addr, limit int) (checks.PathMTU, error) {
	if n.MTUFunc == nil {
		return checks.PathMTU{}, os.ErrPermission
	}
	return n.MTUFunc(ctx, a, limit)
}
