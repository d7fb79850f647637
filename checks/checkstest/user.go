package checkstest

import (
	"os"
	"strings"
	"testing"

	"carbonio-check/fixtures/need"
)

// SkipUnlessRoot skips a test that needs to act as another user. That takes root, and a user namespace with more
// than one user, which "unshare -r" does not provide.
func SkipUnlessRoot(t *testing.T) {
	t.Helper()

	// Each line of uid_map has the first ID inside, the first ID outside, and the number of IDs.
	uidMap, _ := os.ReadFile("/proc/self/uid_map") // only Linux has this file
	fields := strings.Fields(string(uidMap))
	hasSingleUser := len(fields) == 3 && fields[2] == "1"

	if os.Getuid() != 0 || hasSingleUser {
		need.Lacks(t, "root, and another user")
	}
}
