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

// FakeFiles returns a file system with the given contents by path. The paths have no leading slash.
func FakeFiles(contents map[string]string) fstest.MapFS {
	files := fstest.MapFS{}
	for name, content := range contents {
		files[name] = &fstest.MapFile{Data: []byte(content), Mode: 0o644}
	}
	return files
}

// A DenyingFS denies access to the files and directories for which Shut returns true.
// If Shut is nil, it denies access to everything.
type DenyingFS struct {
	fstest.MapFS
	Shut func(name string) bool
}

func (d DenyingFS) checkAccess(op, name, guardedPath string) error {
	if d.Shut == nil || d.Shut(guardedPath) {
		return &fs.PathError{Op: op, Path: name, Err: fs.ErrPermission}
	}
	return nil
}

// Open opens a file, unless access to it is denied.
func (d DenyingFS) Open(name string) (fs.File, error) {
	if err := d.checkAccess("open", name, name); err != nil {
		return nil, err
	}
	return d.MapFS.Open(name)
}

// Stat describes a file, unless access to its directory is denied.
func (d DenyingFS) Stat(name string) (fs.FileInfo, error) {
	if err := d.checkAccess("stat", name, path.Dir(name)); err != nil {
		return nil, err
	}
	return d.MapFS.Stat(name)
}

// ReadDir lists a directory, unless access to it is denied.
func (d DenyingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if err := d.checkAccess("open", name, name); err != nil {
		return nil, err
	}
	return d.MapFS.ReadDir(name)
}

// FakeCommands returns a Command that looks up the output of each command line, such as "timedatectl show".
// For any other command line, the program does not exist.
func FakeCommands(outputs map[string]string) checks.Command {
	return func(_ context.Context, name string, args ...string) (string, error) {
		line := strings.Join(append([]string{name}, args...), " ")
		if out, ok := outputs[line]; ok {
			return out, nil
		}
		return "", fmt.Errorf("%s: %w", name, os.ErrNotExist)
	}
}

// A FakeMachine is a [checks.Machine] whose methods return its fields.
type FakeMachine struct {
	Name       string
	Arch       string
	User       int
	Cores      int
	Bytes      uint64
	Usages     map[string]checks.Usage
	Sockets    []checks.Listener
	Programs   []checks.Process
	Links      []checks.Interface
	ClockState checks.Clock
	Err        error // returned by every method that can fail
}

func (m FakeMachine) Hostname() (string, error)              { return m.Name, m.Err }
func (m FakeMachine) Architecture() string                   { return m.Arch }
func (m FakeMachine) UID() int                               { return m.User }
func (m FakeMachine) CPUs(context.Context) (int, error)      { return m.Cores, m.Err }
func (m FakeMachine) Memory(context.Context) (uint64, error) { return m.Bytes, m.Err }
func (m FakeMachine) Clock() (checks.Clock, error)           { return m.ClockState, m.Err }
func (m FakeMachine) Interfaces() ([]checks.Interface, error) {
	return m.Links, m.Err
}

func (m FakeMachine) Listeners(context.Context) ([]checks.Listener, error) {
	return m.Sockets, m.Err
}

func (m FakeMachine) Processes(context.Context) ([]checks.Process, error) {
	return m.Programs, m.Err
}

func (m FakeMachine) Usage(_ context.Context, path string) (checks.Usage, error) {
	if u, ok := m.Usages[path]; ok {
		return u, m.Err
	}
	return checks.Usage{}, fmt.Errorf("statfs %s: %w", path, os.ErrNotExist)
}

// A FakeNetwork is a [checks.Network] whose methods call its fields.
// Without DialFunc it opens real connections. The other methods fail if their function is nil.
type FakeNetwork struct {
	DialFunc   func(ctx context.Context, network, address string) (net.Conn, error)
	LookupFunc func(ctx context.Context, name string) ([]netip.Addr, error)
	PingFunc   func(ctx context.Context, address netip.Addr, count int) (checks.Echo, error)
	TraceFunc  func(ctx context.Context, address netip.Addr) (checks.Path, error)
	MTUFunc    func(ctx context.Context, address netip.Addr, limit int) (checks.MTU, error)
}

// Dial calls DialFunc, or else opens a real connection.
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
func (n FakeNetwork) Ping(ctx context.Context, address netip.Addr, count int) (checks.Echo, error) {
	if n.PingFunc == nil {
		return checks.Echo{}, os.ErrPermission
	}
	return n.PingFunc(ctx, address, count)
}

// Trace calls TraceFunc.
func (n FakeNetwork) Trace(ctx context.Context, address netip.Addr) (checks.Path, error) {
	if n.TraceFunc == nil {
		return checks.Path{}, os.ErrPermission
	}
	return n.TraceFunc(ctx, address)
}

// PathMTU calls MTUFunc.
func (n FakeNetwork) PathMTU(ctx context.Context, address netip.Addr, limit int) (checks.MTU, error) {
	if n.MTUFunc == nil {
		return checks.MTU{}, os.ErrPermission
	}
	return n.MTUFunc(ctx, address, limit)
}
