package peer_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A failure of the peer is a Contact. A failure on our side is an error.
func TestContacts(t *testing.T) {
	ctx := t.Context()
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	expired, stop := context.WithTimeout(ctx, -time.Second)
	defer stop()

	dialError := func(errno error) error { return &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", errno)} }
	rejected := &checks.RejectedError{
		By:     netip.MustParseAddr("10.0.0.1"),
		Reason: "port unreachable",
		Err:    dialError(syscall.ECONNREFUSED),
	}

	for _, test := range []struct {
		ctx      context.Context
		err      error
		want     peer.ContactState
		wantText string
	}{
		{ctx: ctx, err: nil, want: peer.Open, wantText: ""},
		{
			ctx:      ctx,
			err:      dialError(syscall.ECONNREFUSED),
			want:     peer.Refused,
			wantText: "refuses connections",
		},
		{
			ctx:      ctx,
			err:      dialError(syscall.ECONNRESET),
			want:     peer.Refused,
			wantText: "refuses connections",
		},
		{
			ctx:      ctx,
			err:      dialError(syscall.EHOSTUNREACH),
			want:     peer.Unreachable,
			wantText: "is unreachable (no route to host)",
		},
		{
			ctx:      ctx,
			err:      dialError(syscall.ENETUNREACH),
			want:     peer.Unreachable,
			wantText: "is unreachable (no route to its network)",
		},
		{ctx: ctx, err: dialError(syscall.ETIMEDOUT), want: peer.NoResponse, wantText: "does not respond"},
		{ctx: ctx, err: os.ErrDeadlineExceeded, want: peer.NoResponse, wantText: "does not respond"},
		{ctx: expired, err: errors.New("whatever"), want: peer.NoResponse, wantText: "does not respond"},
		{
			ctx:      ctx,
			err:      rejected,
			want:     peer.Rejected,
			wantText: `is unreachable (10.0.0.1 reports "port unreachable")`,
		},
	} {
		contact, err := peer.ClassifyDialError(test.ctx, test.err)
		require.NoError(t, err)
		assert.Equal(t, test.want, contact.State, test.err)
		assert.Equal(t, test.wantText, contact.String())
	}

	for _, test := range []struct {
		ctx      context.Context
		err      error
		want     peer.ContactState
		wantText string
	}{
		{ctx: ctx, err: nil, want: peer.Open, wantText: ""},
		{ctx: ctx, err: io.EOF, want: peer.HungUp, wantText: "accepts connections and closes them without a response"},
		{
			ctx:      expired,
			err:      errors.New("x"),
			want:     peer.AcceptsButSilent,
			wantText: "accepts connections but does not respond",
		},
		{ctx: ctx, err: errors.New("garbage"), want: peer.ConnectionBroken, wantText: "drops the connection (garbage)"},
		{
			ctx:      ctx,
			err:      &net.OpError{Op: "read", Net: "tcp", Source: &net.TCPAddr{Port: 40123}, Err: errors.New("garbage")},
			want:     peer.ConnectionBroken,
			wantText: "drops the connection (garbage)",
		},
	} {
		contact, err := peer.ClassifyIOError(test.ctx, test.err)
		require.NoError(t, err)
		assert.Equal(t, test.want, contact.State, test.err)
		assert.Equal(t, test.wantText, contact.String())
	}

	for _, classify := range []func(context.Context, error) (peer.Contact, error){
		peer.ClassifyDialError,
		peer.ClassifyIOError,
	} {
		_, err := classify(cancelled, dialError(syscall.ECONNREFUSED))
		require.ErrorIs(t, err, context.Canceled)
		_, err = classify(ctx, dialError(syscall.EMFILE))
		require.ErrorIs(t, err, syscall.EMFILE)
	}

	_, err := peer.ClassifyDialError(ctx, errors.New("no such network"))
	require.Error(t, err, "an unrecognised error is not blamed on the peer")

	wrongProtocol := peer.Contact{State: peer.WrongProtocol, Words: "ZooKeeper server"}
	assert.Equal(t, "responds, but not like a ZooKeeper server", wrongProtocol.String())
	assert.True(t, wrongProtocol.ReachedHost())
	assert.False(t, peer.Contact{State: peer.NoResponse}.ReachedHost())
}
