package dial

import (
	"errors"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReadsFailAtTheLimitUntilItIsRenewed(t *testing.T) {
	client, server := net.Pipe()
	defer client.Close()
	go func() {
		defer server.Close()
		_, _ = io.WriteString(server, "1234567")
	}()

	errTooLarge := errors.New("too large")
	conn := Limit(client, 4, errTooLarge)

	received, err := io.ReadAll(conn)
	assert.Equal(t, "1234", string(received))
	assert.ErrorIs(t, err, errTooLarge)

	conn.RenewLimit()
	received, err = io.ReadAll(conn)
	assert.Equal(t, "567", string(received))
	assert.NoError(t, err)
}
