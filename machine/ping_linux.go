package machine

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"os"

	probing "github.com/prometheus-community/pro-bing"
)

// pingHeaderBytes is the combined length of the IPv4 and ICMP headers of an echo request.
const pingHeaderBytes = 20 + 8

// isLargePingAnswered reports whether target replies to an echo request of packetBytes that must not be fragmented.
// It uses an unprivileged datagram socket, and falls back to a raw socket if that is not allowed.
func isLargePingAnswered(ctx context.Context, target netip.Addr, packetBytes int) bool {
	useRawSocket := false

	for ctx.Err() == nil {
		replier, hasReply, err := sendLargePing(ctx, target, packetBytes, useRawSocket)
		switch {
		case hasReply && replier == target:
			return true
		case isSocketCreationDenied(err) && !useRawSocket:
			useRawSocket = true
		case err != nil || !hasReply:
			return false
		default:
			// Another address than the target replied.
			// The ping library, pro-bing, stops at any first reply, so try again.
		}
	}
	return false
}

// sendLargePing sends one echo request that must not be fragmented, and returns the sender of the first reply.
func sendLargePing(
	ctx context.Context, target netip.Addr, packetBytes int, useRawSocket bool,
) (replier netip.Addr, hasReply bool, err error) {
	pinger := probing.New("")
	pinger.SetIPAddr(&net.IPAddr{IP: target.AsSlice()})
	pinger.SetLogger(probing.NoopLogger{})
	pinger.SetDoNotFragment(true)
	pinger.SetPrivileged(useRawSocket)
	pinger.Count = 1
	pinger.Size = packetBytes - pingHeaderBytes
	pinger.RecordRtts = false
	pinger.RecordTTLs = false

	pinger.OnRecv = func(reply *probing.Packet) {
		sender, _ := netip.AddrFromSlice(reply.IPAddr.IP)
		replier, hasReply = sender.Unmap(), true
	}
	err = pinger.RunWithContext(ctx)
	return replier, hasReply, err
}

// isSocketCreationDenied reports whether the kernel refused to create the socket.
// It is false for the permission error with which a local firewall refuses a packet.
func isSocketCreationDenied(err error) bool {
	syscallErr, ok := errors.AsType[*os.SyscallError](err)
	return ok && syscallErr.Syscall == "socket" && errors.Is(err, fs.ErrPermission)
}
