package checkstest

import (
	"os"
	"strings"
	"testing"
)

// SkipUnlessRoot skips a test that becomes another user, or makes a file of one, where it cannot: without
// root, and in a user namespace that has no other user, as that of unshare -r.
func SkipUnlessRoot(t *testing.T) {
	t.Helper()
	ids, _ := os.ReadFile("/proc/self/uid_map") // other systems have no namespaces
	ranges := strings.Fields(string(ids))       // of each: the first ID inside, that outside, how many
	if os.Getuid() != 0 || len(ranges) == 3 && ranges[2] == "1" {
		t.Skip("needs root, and another user")
	}
}
