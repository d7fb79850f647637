package fleet

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestWithoutOptionValue(t *testing.T) {
	for arg, want := range map[string]string{
		"--become":                   "--become",
		"-K":                         "-K",
		"--extra-vars=pin=1234":      "--extra-vars=[redacted]",
		"-epin=1234":                 "-e[redacted]",
		"pin=1234":                   "[redacted]",
		"--pin 1234":                 "[redacted]",
		"-o ProxyCommand=login\n123": "-o[redacted]",
	} {
		assert.Equal(t, want, withoutOptionValue(arg), arg)
	}
}
