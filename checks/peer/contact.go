package peer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"

	"carbonio-check/checks"
)

// A Contact is how an attempt to speak with somebody ended. The zero value means
// that nothing was attempted.
type Contact struct {
	State ContactState `json:"state,omitempty"`
	// By is who sent the ICMP message that rejected the attempt.
	By netip.Addr `json:"by,omitzero"`
	// Words are the peer's, the router's or the kernel's own.
	Words string `json:"words,omitempty"`
}

// ContactState is how far an attempt came.
type ContactState string

// The states.
const (
	Open             ContactState = "open"        // the connection was accepted, or the peer responded
	Refused          ContactState = "refused"     // the machine itself refused: nothing listens
	NoResponse       ContactState = "silent"      // nothing came back
	Rejected         ContactState = "rejected"    // an ICMP message came back instead
	Unreachable      ContactState = "unreachable" // our own kernel knows no way
	AcceptsButSilent ContactState = "mute"        // accepts connections, but does not respond
	HungUp           ContactState = "hung-up"     // accepts connections, and closes them without a response
	WrongProtocol    ContactState = "stranger"    // responds, in another protocol: Words say which is missing
	ConnectionBroken ContactState = "broken"      // the connection broke off: Words say how
)

// ReachedHost says whether the machine itself gave a sign: a firewall in between, or
// nobody, did not.
func (c Contact) ReachedHost() bool {
	switch c.State {
	case Open, Refused, AcceptsButSilent, HungUp, WrongProtocol, ConnectionBroken:
		return true
	}
	return false
}

// String is the contact in words, as what is said of the peer: "does not
// respond". An open one has none.
func (c Contact) String() string {
	switch c.State {
	case Refused:
		return "refuses connections: nothing listens on the port"
	case NoResponse:
		return "does not respond"
	case Rejected:
		return fmt.Sprintf("is unreachable according to %s: %s", c.By, c.Words)
	case Unreachable:
		return "is unreachable: " + c.Words
	case AcceptsButSilent:
		return "accepts connections but does not respond"
	case HungUp:
		return "accepts connections and closes them without a response"
	case WrongProtocol:
		return "responds, but not as a " + c.Words
	case ConnectionBroken:
		return "drops the connection: " + c.Words
	}
	return ""
}

// ClassifyDialError is how a dial ended. An error of our own making, such as too many open
// files or the end of the run, says nothing of the peer and is returned.
func ClassifyDialError(ctx context.Context, err error) (Contact, error) {
	var icmp *checks.RejectedError
	var unnamed *net.DNSError
	switch {
	case err == nil:
		return Contact{State: Open}, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return Contact{}, ctx.Err()
	case checks.IsResourceExhausted(err), errors.As(err, &unnamed): // without an address, nobody was dialled
		return Contact{}, err
	case errors.As(err, &icmp):
		return Contact{State: Rejected, By: icmp.By, Words: icmp.Reason}, nil
	case errors.Is(err, syscall.ECONNREFUSED):
		return Contact{State: Refused}, nil
	case errors.Is(err, syscall.ECONNRESET):
		return Contact{State: Refused}, nil
	case errors.Is(err, syscall.EHOSTUNREACH):
		return Contact{State: Unreachable, Words: "no route to host"}, nil
	case errors.Is(err, syscall.ENETUNREACH):
		return Contact{State: Unreachable, Words: "network is unreachable"}, nil
	case notSent(err) != "":
		return Contact{State: Unreachable, Words: notSent(err)}, nil
	case timedOut(err), ctx.Err() != nil:
		return Contact{State: NoResponse}, nil
	}
	return Contact{}, err
}

// notSent is why our own kernel keeps a packet, by the errors of ip-route(8) and netfilter; empty
// for any other error. Over IPv6 the same ones mean a missing zone, or a router's refusal.
func notSent(err error) string {
	call, ok := errors.AsType[*os.SyscallError](err)
	op, dialled := errors.AsType[*net.OpError](err)
	switch {
	case !ok, dialled && op.Addr != nil && !isIPv4(op.Addr):
	case call.Syscall == "connect" && errors.Is(err, syscall.EINVAL):
		return checks.StopBlackholeRoute
	case call.Syscall == "connect" && errors.Is(err, syscall.EACCES):
		return checks.StopProhibitRoute
	case call.Syscall == "write" && errors.Is(err, syscall.EPERM):
		return checks.StopLocalFirewall
	}
	return ""
}

func isIPv4(a net.Addr) bool {
	at, err := netip.ParseAddrPort(a.String())
	return err == nil && at.Addr().Is4()
}

// DialEach is the Connect of a [Network] that can only dial: it dials each of the ports.
func DialEach(ctx context.Context, dial func(ctx context.Context, network, address string) (net.Conn, error), address netip.Addr, ports []int) []error {
	errs := make([]error, len(ports))
	var all sync.WaitGroup
	for i, port := range ports {
		all.Go(func() {
			conn, err := dial(ctx, "tcp", netip.AddrPortFrom(address, uint16(port)).String())
			if err == nil {
				conn.Close()
			}
			errs[i] = err
		})
	}
	all.Wait()
	return errs
}

// ClassifyIOError is how a conversation over a connection that was accepted ended, when
// it ended with an error. What is ours is returned, as by [Dialled].
func ClassifyIOError(ctx context.Context, err error) (Contact, error) {
	switch {
	case err == nil:
		return Contact{State: Open}, nil
	case errors.Is(ctx.Err(), context.Canceled):
		return Contact{}, ctx.Err()
	case checks.IsResourceExhausted(err):
		return Contact{}, err
	case timedOut(err), ctx.Err() != nil:
		return Contact{State: AcceptsButSilent}, nil
	case hungUp(err):
		return Contact{State: HungUp}, nil
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err // without our own address and port, which are others each time
	}
	return Contact{State: ConnectionBroken, Words: err.Error()}, nil
}

func timedOut(err error) bool {
	var timeout net.Error
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.As(err, &timeout) && timeout.Timeout()
}
