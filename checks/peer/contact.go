// Package peer helps probes to talk to other machines, none of which is trusted.
//
// A connection that fails is a fact about the peer, which a probe records as a [Contact]. A failure of our own, such
// as running out of file descriptors, is an error and must never be blamed on the peer. [ClassifyDialError] and
// [ClassifyIOError] tell the two apart.
//
// The package also has an [HTTPClient] with size limits, reads the greetings of SSH and mail servers
// ([FetchGreeting]), and records TLS certificates so that a judge can evaluate them later ([ExamineCertificate]).
package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/timeouts"
	"carbonio-check/internal/words/errortext"
)

// A Contact is the outcome of an attempt to talk to a peer. The zero value means that no attempt was made.
type Contact struct {
	State ContactState `json:"state,omitempty"`
	// By is the sender of the ICMP message that rejected the attempt.
	By netip.Addr `json:"by,omitzero"`
	// Words holds the details that the peer, a router or the kernel reported.
	Words string `json:"words,omitempty"`
}

// A ContactState says how far a connection attempt got. Observations store the values, so they must not change.
type ContactState string

// The states of a [Contact].
const (
	Open             ContactState = "open"        // the peer accepted the connection, or responded
	Refused          ContactState = "refused"     // nothing listens on the port, or a firewall sent a TCP reset
	NoResponse       ContactState = "silent"      // the connection attempt timed out
	Rejected         ContactState = "rejected"    // an ICMP error came back
	Unreachable      ContactState = "unreachable" // our own kernel has no route, or blocks the packet
	AcceptsButSilent ContactState = "mute"        // the peer accepted the connection, but never responded
	HungUp           ContactState = "hung-up"     // the peer accepted the connection, and closed it without a response
	WrongProtocol    ContactState = "stranger"    // the peer responded, but not in the expected protocol
	ConnectionBroken ContactState = "broken"      // any other failure; the Contact holds the error text
)

// ReachedHost reports whether the remote machine itself reacted.
// It is false if a firewall on the way reacted, or if nothing did.
func (c Contact) ReachedHost() bool {
	switch c.State {
	case Open, Refused, AcceptsButSilent, HungUp, WrongProtocol, ConnectionBroken:
		return true
	}
	return false
}

// HasTimedOut reports whether the peer did not respond in time, which an overload of this machine can cause.
func (c Contact) HasTimedOut() bool { return c.State == NoResponse || c.State == AcceptsButSilent }

// String returns the outcome as the end of a sentence about the peer, such as "does not respond".
// It returns "" for an open connection.
func (c Contact) String() string {
	switch c.State {
	case Refused:
		return "refuses connections"
	case NoResponse:
		return "does not respond"
	case Rejected:
		return fmt.Sprintf("is unreachable (%s reports %q)", c.By, c.Words)
	case Unreachable:
		return "is unreachable (" + strings.Replace(c.Words, "network is unreachable", "no route to its network", 1) + ")"
	case AcceptsButSilent:
		return "accepts connections but does not respond"
	case HungUp:
		return "accepts connections and closes them without a response"
	case WrongProtocol:
		if kind, detail, found := strings.Cut(c.Words, ": "); found {
			return "responds, but not like a " + kind + " (" + errortext.Detail(detail) + ")"
		}
		return "responds, but not like a " + c.Words
	case ConnectionBroken:
		return "drops the connection (" + errortext.Detail(c.Words) + ")"
	}
	return ""
}

// ClassifyDialError converts the error of a dial, which may be nil, to a Contact.
// It returns an error instead if the cause was on our side, such as too many open files or an interrupted run.
func ClassifyDialError(ctx context.Context, err error) (Contact, error) {
	rejection, wasRejected := errors.AsType[*checks.RejectedError](err)
	// If the name lookup failed, no connection to the server was attempted.
	_, lookupFailed := errors.AsType[*net.DNSError](err)

	switch {
	case err == nil:
		return Contact{State: Open}, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return Contact{}, ctx.Err()
	case checks.IsResourceExhausted(err), lookupFailed:
		return Contact{}, err
	case wasRejected:
		return Contact{State: Rejected, By: rejection.By, Words: rejection.Reason}, nil
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, syscall.ECONNRESET):
		return Contact{State: Refused}, nil
	case errors.Is(err, syscall.EHOSTUNREACH):
		return Contact{State: Unreachable, Words: "no route to host"}, nil
	case errors.Is(err, syscall.ENETUNREACH):
		return Contact{State: Unreachable, Words: "network is unreachable"}, nil
	case kernelSendRefusalReason(err) != "":
		return Contact{State: Unreachable, Words: kernelSendRefusalReason(err)}, nil
	case isTimeout(err), ctx.Err() != nil:
		timeouts.Note(ctx)
		return Contact{State: NoResponse}, nil
	}
	return Contact{}, err
}

// kernelSendRefusalReason returns the reason why our own kernel refused to send a packet, or "" for any other error.
// The error numbers are those of ip-route(8) and netfilter. They apply only to IPv4: over IPv6 the same numbers mean
// a missing zone or a router's refusal.
func kernelSendRefusalReason(err error) string {
	syscallErr, ok := errors.AsType[*os.SyscallError](err)
	if !ok {
		return ""
	}
	if opErr, ok := errors.AsType[*net.OpError](err); ok && opErr.Addr != nil && !isIPv4(opErr.Addr) {
		return ""
	}

	switch {
	case syscallErr.Syscall == "connect" && errors.Is(err, syscall.EINVAL):
		return checks.StopReasonBlackholeRoute
	case syscallErr.Syscall == "connect" && errors.Is(err, syscall.EACCES):
		return checks.StopReasonProhibitRoute
	case syscallErr.Syscall == "write" && errors.Is(err, syscall.EPERM):
		return checks.StopReasonLocalFirewall
	}
	return ""
}

func isIPv4(address net.Addr) bool {
	addrPort, err := netip.ParseAddrPort(address.String())
	return err == nil && addrPort.Addr().Is4()
}

// DialEach dials all ports concurrently and returns an error for each.
// It implements the method Connect for a [checks.Network] that can only dial.
func DialEach(
	ctx context.Context,
	dial func(ctx context.Context, network, address string) (net.Conn, error),
	address netip.Addr,
	ports []int,
) []error {
	errs := make([]error, len(ports))
	var dials sync.WaitGroup
	for i, port := range ports {
		dials.Go(func() {
			conn, err := dial(ctx, "tcp", netip.AddrPortFrom(address, uint16(port)).String())
			if err == nil {
				conn.Close()
			}
			errs[i] = err
		})
	}

	dials.Wait()
	return errs
}

// ClassifyIOError converts the error of a read or write on an established connection, which may be nil, to a Contact.
// Like [ClassifyDialError], it returns an error instead if the cause was on our side.
func ClassifyIOError(ctx context.Context, err error) (Contact, error) {
	switch {
	case err == nil:
		return Contact{State: Open}, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return Contact{}, ctx.Err()
	case checks.IsResourceExhausted(err):
		return Contact{}, err
	case isTimeout(err), ctx.Err() != nil:
		timeouts.Note(ctx)
		return Contact{State: AcceptsButSilent}, nil
	case isClosedByPeer(err):
		return Contact{State: HungUp}, nil
	}

	// Leave out our own address and port, which would make the text differ in every run.
	if opErr, ok := errors.AsType[*net.OpError](err); ok {
		err = opErr.Err
	}
	return Contact{State: ConnectionBroken, Words: withoutQuotedResponse(err).Error()}, nil
}

func isTimeout(err error) bool {
	netErr, isNetErr := errors.AsType[net.Error](err)
	return errors.Is(err, os.ErrDeadlineExceeded) || isNetErr && netErr.Timeout()
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
