package notify

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestVerifyPrivate(t *testing.T) {
	for _, address := range []string{"127.0.0.1:80", "[::1]:80", "10.0.0.5:80", "172.16.0.5:80", "192.168.0.5:80", "[fd00::5]:80"} {
		assert.NoError(t, verifyPrivate(address), address)
	}
	for _, address := range []string{"203.0.113.5:80", "[::ffff:203.0.113.5]:80", "[2001:db8::5]:80", "100.64.0.5:80", "169.254.0.5:80"} {
		assert.ErrorIs(t, verifyPrivate(address), errNotPrivate, address)
	}
}
