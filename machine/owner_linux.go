package machine

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// tcpStateListen is the state column of a listening socket in /proc/net/tcp.
const tcpStateListen = "0A"

// localPeerUsername returns the name of the user who listens at the other end of a connection within this machine.
func localPeerUsername(conn net.Conn) (string, error) {
	var uid string
	var err error
	if unixConn, ok := conn.(*net.UnixConn); ok {
		uid, err = unixPeerUID(unixConn)
	} else {
		uid, err = tcpListenerUID(conn.RemoteAddr().String())
	}
	if err != nil {
		return "", err
	}

	return usernameForUID(uid), nil
}

// unixPeerUID returns the ID of the user who listens on a Unix socket, which the kernel records (unix(7)).
func unixPeerUID(conn *net.UnixConn) (string, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return "", err
	}

	var credentials *unix.Ucred
	var sockoptErr error
	err = raw.Control(func(fd uintptr) {
		credentials, sockoptErr = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err := cmp.Or(err, sockoptErr); err != nil {
		return "", err
	}
	return strconv.Itoa(int(credentials.Uid)), nil
}

// tcpListenerUID returns the ID of the user who listens on a TCP address. It searches the IPv4 sockets first,
// because an IPv6 socket on the same port gets only the connections that no IPv4 socket takes.
func tcpListenerUID(address string) (string, error) {
	target, err := netip.ParseAddrPort(address)
	if err != nil {
		return "", err
	}

	for _, tablePath := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, err := os.Open(tablePath)
		if err != nil {
			return "", err
		}
		uid := findListenerUID(table, target)
		table.Close()

		if uid != "" {
			return uid, nil
		}
	}
	return "", fmt.Errorf("no process is listening on %s according to /proc/net/tcp", address)
}

// findListenerUID returns the ID of the user who listens on target, or "" if there is none.
// The table has the format of /proc/net/tcp (proc_pid_net(5)), with the user ID in the eighth column:
//
//	0: 0100007F:2134 00000000:0000 0A 00000000:00000000 00:00000000 00000000   112        0 …
func findListenerUID(table io.Reader, target netip.AddrPort) string {
	lines := bufio.NewScanner(table)
	lines.Scan() // The first line is a header.

	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) < 8 || fields[3] != tcpStateListen {
			// The kernel lists all listening sockets first, so the rest of the table need not be read.
			return ""
		}

		hexAddress, hexPort, _ := strings.Cut(fields[1], ":")
		port, _ := strconv.ParseUint(hexPort, 16, 16)
		address := parseProcNetAddress(hexAddress)
		if uint16(port) == target.Port() && (address == target.Addr().Unmap() || address.IsUnspecified()) {
			return fields[7]
		}
	}
	return ""
}

// parseProcNetAddress returns the IP address that the kernel prints in hexadecimal, as little-endian 32-bit words.
func parseProcNetAddress(hexAddress string) netip.Addr {
	// The error is ignored, because the kernel writes valid hexadecimal.
	raw, _ := hex.DecodeString(hexAddress)
	for word := range slices.Chunk(raw, 4) {
		slices.Reverse(word)
	}

	address, _ := netip.AddrFromSlice(raw)
	return address.Unmap()
}
