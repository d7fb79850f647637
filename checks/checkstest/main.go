package checkstest

import (
	"flag"
	"testing"

	"go.uber.org/goleak"
)

// Main is the TestMain of a package whose tests mostly wait for sockets. It runs eight parallel tests at once,
// instead of one for each CPU, and fails if a goroutine is left behind.
func Main(m *testing.M) {
	// Only set the default. A -parallel flag on the command line is parsed later, and overrides it.
	_ = flag.Set("test.parallel", "8")
	goleak.VerifyTestMain(m)
}
