package path

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// These are the ICMP message types that the package uses (RFC 792).
const (
	icmpTypeEchoReply    = 0
	icmpTypeUnreachable  = 3
	icmpTypeEchoRequest  = 8
	icmpTypeTimeExceeded = 11
)

// These are the codes of the ICMP type "destination unreachable" that need special handling (RFC 792).
const (
	icmpCodePortUnreachable     = 3
	icmpCodeFragmentationNeeded = 4
)

// These are the reasons why a packet was not delivered, as they are recorded in observations.
const (
	reasonNetworkUnreachable = "network unreachable"
	reasonHostUnreachable    = "host unreachable"
	reasonPortUnreachable    = "port unreachable"
	reasonProhibited         = "administratively prohibited"
)

// icmpErrnos are the errors into which the kernel converts ICMP messages (icmp_err_convert in net/ipv4/icmp.c).
var icmpErrnos = []unix.Errno{
	unix.ECONNREFUSED, unix.EHOSTUNREACH, unix.ENETUNREACH, unix.EHOSTDOWN,
	unix.ENONET, unix.EPROTO, unix.ENOPROTOOPT, unix.EOPNOTSUPP, unix.EMSGSIZE,
}

// An ICMPMessage is an ICMP error about a packet that this machine sent.
type ICMPMessage struct {
	// To is the destination address of the original packet.
	To netip.Addr
	// Port is the destination port of the original packet.
	Port int
	// From is the sender of the ICMP message. It is the zero value if the local kernel raised the error.
	From netip.Addr
	// Type and Code are the ICMP type and code.
	Type, Code byte
	// MTU is the largest packet size that the sender can forward. It is set only for "fragmentation needed".
	MTU int
	// At is the wall-clock time at which the kernel received the message, or zero if that is not known.
	At time.Time
}

// IsPortUnreachable reports whether the message is "port unreachable".
// If the target itself sent it, nothing listens on the port.
func (m ICMPMessage) IsPortUnreachable() bool {
	return m.Type == icmpTypeUnreachable && m.Code == icmpCodePortUnreachable
}

func (m ICMPMessage) isFragmentationNeeded() bool {
	return m.Type == icmpTypeUnreachable && m.Code == icmpCodeFragmentationNeeded
}

// Reason returns why the packet was not delivered, according to the message's code (RFC 792, 1122 and 1812).
func (m ICMPMessage) Reason() string {
	switch m.Code {
	case 0, 5, 6, 11:
		return reasonNetworkUnreachable
	case 1, 7, 8, 12:
		return reasonHostUnreachable
	case icmpCodePortUnreachable:
		return reasonPortUnreachable
	}

	// The codes 2, 9, 10 and 13 to 15 of ICMP "destination unreachable" all result from an administrator's decision.
	return reasonProhibited
}

// ReadICMPError returns the oldest message in the error queue of a socket that has IP_RECVERR set.
// The error is EAGAIN if the queue is empty.
func ReadICMPError(fd int) (ICMPMessage, error) { return readICMPErrorWithQuote(fd, nil) }

// readICMPErrorWithQuote is like [ReadICMPError], but also fills quote with the start of the original packet's
// payload, which the ICMP message repeats.
func readICMPErrorWithQuote(fd int, quote []byte) (ICMPMessage, error) {
	control := make([]byte, 256)
	_, controlLen, _, destination, err := syscall.Recvmsg(fd, quote, control, unix.MSG_ERRQUEUE|unix.MSG_DONTWAIT)
	if err != nil {
		return ICMPMessage{}, err
	}
	controlMessages, err := unix.ParseSocketControlMessage(control[:controlLen])
	if err != nil {
		return ICMPMessage{}, err
	}

	message := ICMPMessage{At: findTimestamp(controlMessages)}
	if destination, ok := destination.(*syscall.SockaddrInet4); ok {
		message.To = netip.AddrFrom4(destination.Addr)
		message.Port = destination.Port
	}
	for _, controlMessage := range controlMessages {
		if controlMessage.Header.Level == unix.IPPROTO_IP && controlMessage.Header.Type == unix.IP_RECVERR {
			message.parseExtendedError(controlMessage.Data)
		}
	}
	return message, nil
}

// parseExtendedError fills in the message from a struct sock_extended_err, and from the sockaddr_in of the sender
// that follows it (ip(7)).
func (m *ICMPMessage) parseExtendedError(data []byte) {
	const (
		originOffset = 4
		typeOffset   = 5
		codeOffset   = 6
		infoOffset   = 8
		structBytes  = 16
		// senderBytes covers the family, the port and the address of a sockaddr_in.
		senderBytes = 8
	)
	if len(data) < structBytes {
		return
	}

	switch data[originOffset] {
	case unix.SO_EE_ORIGIN_ICMP:
		m.Type, m.Code = data[typeOffset], data[codeOffset]
		if sender := data[structBytes:]; len(sender) >= senderBytes && binary.NativeEndian.Uint16(sender) == unix.AF_INET {
			m.From = netip.AddrFrom4([4]byte(sender[4:]))
		}
	case unix.SO_EE_ORIGIN_LOCAL:
		// An error that the local kernel raised means that the packet is too large for this machine's own interface.
		m.Type, m.Code = icmpTypeUnreachable, icmpCodeFragmentationNeeded
	default:
		return
	}

	if m.isFragmentationNeeded() {
		m.MTU = int(binary.NativeEndian.Uint32(data[infoOffset:]))
	}
}

// mayBeEarlierICMPError reports whether the error of a system call may come from an ICMP message about an earlier
// packet, and not from the call itself.
func mayBeEarlierICMPError(err error) bool {
	errno, ok := errors.AsType[unix.Errno](err)
	return ok && slices.Contains(icmpErrnos, errno)
}

// EnableTimestamps makes the kernel attach the time of arrival to each message that the socket receives.
func EnableTimestamps(fd int) error {
	return os.NewSyscallError("setsockopt", unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1))
}

// ParseTimestamp returns the time of arrival in the control data of a received message, or the zero time if
// there is none. See [EnableTimestamps].
func ParseTimestamp(control []byte) time.Time {
	controlMessages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return time.Time{}
	}
	return findTimestamp(controlMessages)
}

func findTimestamp(controlMessages []unix.SocketControlMessage) time.Time {
	for _, message := range controlMessages {
		isTimestamp := message.Header.Level == unix.SOL_SOCKET && message.Header.Type == unix.SCM_TIMESTAMPNS
		if isTimestamp && len(message.Data) == 16 {
			seconds := binary.NativeEndian.Uint64(message.Data)
			nanoseconds := binary.NativeEndian.Uint64(message.Data[8:])
			return time.Unix(int64(seconds), int64(nanoseconds))
		}
	}
	return time.Time{}
}

// roundTripTime returns the time from sending a packet until the kernel received the reply. That excludes the time
// for which this process waited for a processor. If there is no timestamp, or the clock was set in between,
// it returns the time until now.
func roundTripTime(sent, received time.Time) time.Duration {
	untilNow := time.Since(sent)
	if rtt := received.Sub(sent.Round(0)); rtt > 0 && rtt < untilNow {
		return rtt
	}
	return untilNow
}
