package path

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"

	"carbonio-check/checks"

	"golang.org/x/sys/unix"
)

// These offsets and lengths describe an ICMP echo message (RFC 792).
const (
	echoChecksumOffset = 2
	echoIDOffset       = 4
	echoSequenceOffset = 6
	echoHeaderBytes    = 8
	// echoNonceBytes is the length of the random payload, which distinguishes our replies from other programs'.
	echoNonceBytes = 8
)

const (
	// receiveBufferBytes is the size of the socket's buffer, which must hold the replies to all pending requests.
	receiveBufferBytes = 4 << 20
	// maxMessagesPerRead limits the ICMP messages that are processed at once, because a flood of forged messages might
	// never end.
	maxMessagesPerRead = 1 << 12
)

// errPingNotAllowed is returned if this user may not open an ICMP socket.
// Its text names both ways to get the permission.
var errPingNotAllowed = errors.New(
	"the current user is not allowed to ping (run as root, or add the user's group to the sysctl net.ipv4.ping_group_range)")

// An echoSocket sends the echo requests of all concurrent pings, and passes each reply to the ping that it answers. The
// pings share one socket because every raw socket receives all ICMP messages of the machine. If a thousand pings each
// had their own socket, they would read a million messages in total.
type echoSocket struct {
	file *os.File
	raw  syscall.RawConn
	// isRaw is set for a raw socket, which delivers each message with its IP header.
	isRaw bool
	// id is the identifier in the echo requests. For a datagram socket, the kernel replaces it with its own.
	id    uint16
	nonce [echoNonceBytes]byte
	// readerDone is closed when the goroutine that reads the socket has ended.
	readerDone chan struct{}
	// userCount is the number of pings that use the socket. The mutex of sharedEchoSocket guards it.
	userCount int

	mu           sync.Mutex
	nextSequence uint16
	// pending holds the requests that wait for a reply, by sequence number.
	pending map[uint16]pendingEchoRequest
}

// A pendingEchoRequest is an echo request that has been sent and not answered.
type pendingEchoRequest struct {
	session *pingSession
	sentAt  time.Time
}

// sharedEchoSocket holds the socket of the pings that are running. The socket is nil while no ping is running.
var sharedEchoSocket struct {
	sync.Mutex
	socket *echoSocket
}

// acquireEchoSocket returns the shared socket, and opens it if no other ping is running. The caller must release it.
func acquireEchoSocket() (*echoSocket, error) {
	sharedEchoSocket.Lock()
	defer sharedEchoSocket.Unlock()

	if sharedEchoSocket.socket == nil {
		socket, err := openEchoSocket()
		if err != nil {
			return nil, err
		}
		sharedEchoSocket.socket = socket
	}

	sharedEchoSocket.socket.userCount++
	return sharedEchoSocket.socket, nil
}

// release gives up one use of the socket, and closes the socket if no other ping uses it.
func (s *echoSocket) release() {
	sharedEchoSocket.Lock()
	s.userCount--
	isLastUser := s.userCount == 0
	if isLastUser {
		sharedEchoSocket.socket = nil
	}
	sharedEchoSocket.Unlock()

	if isLastUser {
		s.file.Close()
		<-s.readerDone
	}
}

// openEchoSocket opens a datagram socket for ICMP, or a raw one if that is not allowed, and starts reading from it.
func openEchoSocket() (*echoSocket, error) {
	socket := &echoSocket{pending: map[uint16]pendingEchoRequest{}, readerDone: make(chan struct{})}
	if _, err := rand.Read(socket.nonce[:]); err != nil {
		return nil, err
	}
	socket.id = binary.BigEndian.Uint16(socket.nonce[:])

	fd, err := openICMPDescriptor(unix.SOCK_DGRAM)
	if errors.Is(err, fs.ErrPermission) {
		socket.isRaw = true
		fd, err = openICMPDescriptor(unix.SOCK_RAW)
	}
	if errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("%w (%w)", errPingNotAllowed, fs.ErrPermission)
	}
	if err != nil {
		return nil, err
	}

	socket.file = os.NewFile(uintptr(fd), "icmp")
	if socket.raw, err = socket.file.SyscallConn(); err != nil {
		socket.file.Close()
		return nil, err
	}

	go socket.readUntilClosed()
	return socket, nil
}

// openICMPDescriptor returns an ICMP socket of the given type, with an error queue, timestamps and a large buffer.
func openICMPDescriptor(socketType int) (int, error) {
	fd, err := unix.Socket(unix.AF_INET, socketType|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, unix.IPPROTO_ICMP)
	if err != nil {
		return -1, os.NewSyscallError("socket", err)
	}

	// Only root may force the buffer's size. Other users get as much of it as the system allows.
	if unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBufferBytes) != nil {
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, receiveBufferBytes)
	}

	if err := errors.Join(unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_RECVERR, 1), EnableTimestamps(fd)); err != nil {
		unix.Close(fd)
		return -1, os.NewSyscallError("setsockopt", err)
	}
	return fd, nil
}

// sendRequest sends the next echo request of a running ping.
func (s *echoSocket) sendRequest(session *pingSession) error {
	request := s.encodeRequest(s.id, s.registerRequest(session))
	destination := &unix.SockaddrInet4{Addr: session.target.As4()}

	return withDescriptor(s.raw, func(fd int) error {
		return os.NewSyscallError("sendto", sendDatagram(fd, request, destination))
	})
}

// registerRequest records a new pending request of the session, and returns its sequence number.
func (s *echoSocket) registerRequest(session *pingSession) uint16 {
	s.mu.Lock()
	defer s.mu.Unlock()

	// Sequence numbers wrap around, so those of pending requests are skipped.
	sequence := s.nextSequence
	for s.pending[sequence].session != nil {
		sequence++
	}
	s.nextSequence = sequence + 1

	s.pending[sequence] = pendingEchoRequest{session: session, sentAt: time.Now()}
	session.stats.Sent++
	return sequence
}

// encodeRequest returns an ICMP echo request with the socket's nonce as its payload.
func (s *echoSocket) encodeRequest(id, sequence uint16) []byte {
	request := make([]byte, echoHeaderBytes+echoNonceBytes)
	request[0] = icmpTypeEchoRequest
	binary.BigEndian.PutUint16(request[echoIDOffset:], id)
	binary.BigEndian.PutUint16(request[echoSequenceOffset:], sequence)
	copy(request[echoHeaderBytes:], s.nonce[:])

	binary.BigEndian.PutUint16(request[echoChecksumOffset:], internetChecksum(request))
	return request
}

// readUntilClosed processes incoming messages until the socket is closed.
func (s *echoSocket) readUntilClosed() {
	defer close(s.readerDone)

	// The callback never reports that it is done, so Read returns only with the error of a closed socket.
	_ = s.raw.Read(func(fd uintptr) bool {
		s.processIncoming(int(fd))
		return false
	})
}

// processIncoming handles the echo replies and ICMP errors that have arrived, without blocking.
func (s *echoSocket) processIncoming(fd int) {
	packet := make([]byte, 256) // The start of a packet is enough to recognise a reply.
	control := make([]byte, 64)

	for range maxMessagesPerRead {
		var quotedHeader [echoHeaderBytes]byte
		if message, err := readICMPErrorWithQuote(fd, quotedHeader[:]); err == nil {
			s.handleICMPError(message, quotedHeader)
			continue
		}

		packetLen, controlLen, _, from, err := syscall.Recvmsg(fd, packet, control, unix.MSG_DONTWAIT)
		if err != nil && !mayBeEarlierICMPError(err) {
			return
		}
		if sender, ok := from.(*syscall.SockaddrInet4); err == nil && ok {
			s.handleReply(netip.AddrFrom4(sender.Addr), packet[:packetLen], control[:controlLen])
		}
	}
}

// handleICMPError records that a pending echo request could not be delivered. An ICMP error quotes the header of the
// failed request, and that header must match our request exactly. The header's checksum covers our random payload, so
// errors about the requests of other programs do not match.
func (s *echoSocket) handleICMPError(message ICMPMessage, quotedHeader [echoHeaderBytes]byte) {
	id := binary.BigEndian.Uint16(quotedHeader[echoIDOffset:])
	sequence := binary.BigEndian.Uint16(quotedHeader[echoSequenceOffset:])

	s.mu.Lock()
	defer s.mu.Unlock()

	request, isPending := s.pending[sequence]
	if !isPending || message.To != request.session.target {
		return
	}

	// The echo identifier is compared only for a raw socket. For a datagram socket, the kernel chooses the identifier
	// and verifies it.
	hasOurID := id == s.id || !s.isRaw
	quotesOurRequest := hasOurID && quotedHeader == [echoHeaderBytes]byte(s.encodeRequest(id, sequence))
	if quotesOurRequest && message.Type == icmpTypeUnreachable && message.Code != icmpCodeFragmentationNeeded {
		request.session.rejection = message
		s.completeRequest(sequence)
	}
}

// handleReply records a packet if it is the target's echo reply to a pending request.
func (s *echoSocket) handleReply(sender netip.Addr, packet, control []byte) {
	if s.isRaw && len(packet) > 0 {
		ipHeaderBytes := int(packet[0]&0xf) * 4
		packet = packet[min(ipHeaderBytes, len(packet)):]
	}

	isEchoReply := len(packet) >= echoHeaderBytes+echoNonceBytes && packet[0] == icmpTypeEchoReply
	if !isEchoReply || [echoNonceBytes]byte(packet[echoHeaderBytes:]) != s.nonce {
		return
	}
	sequence := binary.BigEndian.Uint16(packet[echoSequenceOffset:])

	s.mu.Lock()
	defer s.mu.Unlock()

	request, isPending := s.pending[sequence]
	if !isPending || request.session.target != sender {
		return
	}
	request.session.addReply(roundTripTime(request.sentAt, ParseTimestamp(control)))
	s.completeRequest(sequence)
}

// completeRequest removes an answered request, and wakes its session if the session has no unanswered request left.
// s.mu must be held.
func (s *echoSocket) completeRequest(sequence uint16) {
	session := s.pending[sequence].session
	delete(s.pending, sequence)

	session.unanswered--
	if session.unanswered == 0 {
		close(session.allAnswered)
	}
}

// dropPendingRequests removes the unanswered requests of a session that has ended.
func (s *echoSocket) dropPendingRequests(session *pingSession) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.pending, func(_ uint16, request pendingEchoRequest) bool { return request.session == session })
}

// pingResultFor returns the current result of a session.
func (s *echoSocket) pingResultFor(session *pingSession) checks.Echo {
	s.mu.Lock()
	defer s.mu.Unlock()
	return session.result()
}

// internetChecksum returns the checksum of RFC 1071.
func internetChecksum(data []byte) uint16 {
	var sum uint32
	for i, octet := range data {
		// The data consists of big-endian 16-bit words, so a byte at an even index is the high byte.
		sum += uint32(octet) << (8 * (1 - i%2))
	}

	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
