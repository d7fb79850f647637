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
	gone, cancel := context.WithCancel(ctx)
	cancel()
	late, stop := context.WithTimeout(ctx, -time.Second)
	defer stop()
	op := func(errno error) error { return &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", errno)} }
	rejected := &checks.RejectedError{By: netip.MustParseAddr("10.0.0.1"), Reason: "port unreachable", Err: op(syscall.ECONNREFUSED)}
	for _, tt := range []struct {
		ctx   context.Context
		err   error
		want  peer.ContactState
		words string
	}{
		{ctx, nil, peer.Open, ""},
		{ctx, op(syscall.ECONNREFUSED), peer.Refused, "refuses connections: nothing listens on the port"},
		{ctx, op(syscall.ECONNRESET), peer.Refused, "refuses connections: nothing listens on the port"},
		{ctx, op(syscall.EHOSTUNREACH), peer.Unreachable, "is unreachable: no route to host"},
		{ctx, op(syscall.ENETUNREACH), peer.Unreachable, "is unreachable: network is unreachable"},
		{ctx, op(syscall.ETIMEDOUT), peer.NoResponse, "does not respond"},
		{ctx, os.ErrDeadlineExceeded, peer.NoResponse, "does not respond"},
		{late, errors.New("whatever"), peer.NoResponse, "does not respond"},
		{ctx, rejected, peer.Rejected, "is unreachable according to 10.0.0.1: port unreachable"},
	} {
		c, err := peer.ClassifyDialError(tt.ctx, tt.err)
		require.NoError(t, err)
		assert.Equal(t, tt.want, c.State, tt.err)
		assert.Equal(t, tt.words, c.String())
	}
	for _, tt := range []struct {
		ctx   context.Context
		err   error
		want  peer.ContactState
		words string
	}{
		{ctx, nil, peer.Open, ""},
		{ctx, io.EOF, peer.HungUp, "accepts connections and closes them without a response"},
		{late, errors.New("x"), peer.AcceptsButSilent, "accepts connections but does not respond"},
		{ctx, errors.New("garbage"), peer.ConnectionBroken, "drops the connection: garbage"},
		{ctx, &net.OpError{Op: "read", Net: "tcp", Source: &net.TCPAddr{Port: 40123}, Err: errors.New("garbage")}, peer.ConnectionBroken, "drops the connection: garbage"},
	} {
		c, err := peer.ClassifyIOError(tt.ctx, tt.err)
		require.NoError(t, err)
		assert.Equal(t, tt.want, c.State, tt.err)
		assert.Equal(t, tt.words, c.String())
	}
	for _, ours := range []func(context.Context, error) (peer.Contact, error){peer.ClassifyDialError, peer.ClassifyIOError} {
		_, err := ours(gone, op(syscall.ECONNREFUSED))
		require.ErrorIs(t, err, context.Canceled)
		_, err = ours(ctx, op(syscall.EMFILE))
		require.ErrorIs(t, err, syscall.EMFILE)
	}
	_, err := peer.ClassifyDialError(ctx, errors.New("no such network"))
	require.Error(t, err, "what nobody knows is not the peer's fault")
	stranger := peer.Contact{State: peer.WrongProtocol, Words: "ZooKeeper server"}
	assert.Equal(t, "responds, but not as a ZooKeeper server", stranger.String())
	assert.True(t, stranger.ReachedHost())
	assert.False(t, peer.Contact{State: peer.NoResponse}.ReachedHost())
}
