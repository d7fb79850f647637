package machine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v3/disk"
	"github.com/shirou/gopsutil/v3/mem"
	psnet "github.com/shirou/gopsutil/v3/net"
	"golang.org/x/sys/unix"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
)

// maxHangingStatfsCalls limits the calls of statfs that may hang on dead mounts at the same time.
// Each of them blocks a thread until its mount responds.
const maxHangingStatfsCalls = 8

// localMachine is the checks.Machine for the running Linux kernel.
type localMachine struct {
	// statfsSlots holds a token for each call of statfs that has not returned.
	statfsSlots chan struct{}
	mounts      *mountGuard
}

func newLocalMachine() localMachine {
	return localMachine{statfsSlots: make(chan struct{}, maxHangingStatfsCalls), mounts: &mountGuard{}}
}

func (localMachine) Hostname() (string, error) { return os.Hostname() }
func (localMachine) UID() int                  { return os.Getuid() }

// Architecture returns the kernel's processor architecture under Go's name for it, such as "amd64".
func (localMachine) Architecture() string {
	var uname unix.Utsname
	if unix.Uname(&uname) != nil {
		return ""
	}

	architecture := unix.ByteSliceToString(uname.Machine[:])
	switch architecture {
	case "x86_64":
		return "amd64"
	case "aarch64":
		return "arm64"
	}
	return architecture
}

// CPUs returns the number of online processors. It reads /proc/stat itself, because gopsutil/cpu would add
// two more Go modules for this one number.
func (localMachine) CPUs(context.Context) (int, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	return countCPUs(string(stat))
}

// countCPUs returns the number of lines that begin with cpu0, cpu1 and so on in the text of proc_stat(5).
func countCPUs(stat string) (int, error) {
	count := 0
	for line := range strings.Lines(stat) {
		number, isCPU := strings.CutPrefix(line, "cpu")
		if isCPU && number != "" && number[0] >= '0' && number[0] <= '9' {
			count++
		}
	}

	if count == 0 {
		return 0, errors.New("/proc/stat does not list any CPU")
	}
	return count, nil
}

// Memory returns the total memory in bytes.
func (localMachine) Memory(ctx context.Context) (uint64, error) {
	memory, err := mem.VirtualMemoryWithContext(ctx)
	if err != nil {
		return 0, err
	}

	// If gopsutil cannot read /proc/meminfo, it returns zero without an error. Reading the file reveals the cause.
	if memory.Total == 0 {
		_, err = os.ReadFile("/proc/meminfo")
		return 0, cmp.Or(err, errors.New("/proc/meminfo does not report the total memory"))
	}
	return memory.Total, nil
}

// Usage returns the space and inodes of the file system that holds path. If the mount hangs, the error matches
// syscall.ETIMEDOUT. A mount may also begin to hang after its test. statfs cannot be interrupted, so the call is then
// abandoned in its goroutine when ctx ends.
func (m localMachine) Usage(ctx context.Context, path string) (checks.Usage, error) {
	if err := m.mounts.checkPath(ctx, path, finalLinkFollow, func() time.Duration { return hungMountPatience }); err != nil {
		return checks.Usage{}, fmt.Errorf("statfs %s: %w", path, err)
	}

	select {
	case m.statfsSlots <- struct{}{}:
	case <-ctx.Done():
		return checks.Usage{}, fmt.Errorf("statfs %s was not tried because %d other file systems do not respond: %w", path, maxHangingStatfsCalls, ctx.Err())
	}

	type statfsResult struct {
		usage *disk.UsageStat
		err   error
	}
	results := make(chan statfsResult, 1)
	go func() {
		usage, err := disk.UsageWithContext(ctx, path)
		<-m.statfsSlots
		results <- statfsResult{usage, err}
	}()

	select {
	case <-ctx.Done():
		return checks.Usage{}, fmt.Errorf("the file system of %s does not respond: %w", path, ctx.Err())
	case result := <-results:
		if result.err != nil {
			return checks.Usage{}, fmt.Errorf("statfs %s: %w", path, result.err)
		}
		return checks.Usage{
			Total:      result.usage.Total,
			Free:       result.usage.Free,
			Inodes:     result.usage.InodesTotal,
			InodesFree: result.usage.InodesFree,
		}, nil
	}
}

// Listeners returns the listening TCP sockets and the unconnected UDP sockets.
// It leaves out the sockets of this process, which belong to other probes.
//
// gopsutil reads the descriptors of all processes before the kernel's list of sockets, so a socket that is opened in
// between seems to have no owner. It may be one of ours, so only a second reading decides about it.
func (localMachine) Listeners(ctx context.Context) ([]checks.Listener, error) {
	hasOwner := func(listener checks.Listener) bool { return listener.PID != 0 }

	first, err := readListeners(ctx)
	if err != nil || xslices.All(first, hasOwner) {
		return first, err
	}

	wasOwnerless := map[checks.Listener]bool{}
	for _, listener := range first {
		wasOwnerless[listener] = !hasOwner(listener)
	}

	second, err := readListeners(ctx)
	return xslices.Filter(second, func(listener checks.Listener) bool { return hasOwner(listener) || wasOwnerless[listener] }), err
}

func readListeners(ctx context.Context) ([]checks.Listener, error) {
	sockets, err := psnet.ConnectionsWithoutUidsWithContext(ctx, "inet")
	if err != nil {
		return nil, err
	}

	var listeners []checks.Listener
	for _, socket := range sockets {
		isUDP := socket.Type == unix.SOCK_DGRAM
		isListening := socket.Status == "LISTEN" || isUDP && socket.Raddr.Port == 0
		if !isListening || int(socket.Pid) == os.Getpid() {
			continue
		}

		listener := checks.Listener{Protocol: "tcp", Port: int(socket.Laddr.Port), PID: int(socket.Pid)}
		if isUDP {
			listener.Protocol = "udp"
		}
		if listener.Address, err = netip.ParseAddr(socket.Laddr.IP); err != nil {
			return listeners, err
		}
		if listener.PID != 0 {
			listener.Process = processName(socket.Pid)
		}
		listeners = append(listeners, listener)
	}
	return listeners, nil
}

// Processes returns the ID and name of every running process.
func (localMachine) Processes(ctx context.Context) ([]checks.Process, error) {
	pids, err := psnet.PidsWithContext(ctx)
	if err != nil {
		return nil, err
	}

	var processes []checks.Process
	for _, pid := range pids {
		if name := processName(pid); name != "" {
			processes = append(processes, checks.Process{PID: int(pid), Name: name})
		}
	}
	return processes, nil
}

// processName returns the name of a process, which the kernel cuts to 15 bytes, or "" if the process has ended.
func processName(pid int32) string {
	name, err := os.ReadFile("/proc/" + strconv.Itoa(int(pid)) + "/comm")
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(string(name), "\n")
}

// Interfaces returns the network interfaces that are up.
func (localMachine) Interfaces() ([]checks.Interface, error) {
	devices, err := net.Interfaces()
	if err != nil {
		return nil, err
	}

	var interfaces []checks.Interface
	for _, device := range devices {
		if device.Flags&net.FlagUp == 0 {
			continue
		}
		addresses, err := device.Addrs()
		if err != nil {
			return interfaces, fmt.Errorf("%s: %w", device.Name, err)
		}

		described := checks.Interface{Name: device.Name, Loopback: device.Flags&net.FlagLoopback != 0, MTU: device.MTU}
		for _, address := range addresses {
			if prefix, err := netip.ParsePrefix(address.String()); err == nil {
				described.Addresses = append(described.Addresses, prefix)
			}
		}
		interfaces = append(interfaces, described)
	}
	return interfaces, nil
}

// Clock returns the state of the kernel's clock. It changes nothing, because adjtimex without modes only reads.
func (localMachine) Clock() (checks.Clock, error) {
	var timex unix.Timex
	state, err := unix.Adjtimex(&timex)
	if err != nil {
		return checks.Clock{}, fmt.Errorf("adjtimex: %w", err)
	}

	return checks.Clock{
		Synchronized: state != unix.TIME_ERROR && timex.Status&unix.STA_UNSYNC == 0,
		MaxError:     time.Duration(timex.Maxerror) * time.Microsecond,
	}, nil
}
