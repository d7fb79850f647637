package report

import (
	_ "embed"
	"strconv"
	"strings"
	"sync"
)

// releasedChecksList has a line "CHECK VERSION" for each check of a recorded release. The version is the
// fingerprintVersion of the first release with the check. The tests in fixtures/released write the file.
//
//go:embed released_checks.txt
var releasedChecksList string

var firstVersionByCheck = sync.OnceValue(func() map[string]int {
	versions := map[string]int{}
	for line := range strings.Lines(releasedChecksList) {
		check, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		versions[check], _ = strconv.Atoi(version)
	}
	return versions
})

// wasCheckReleased reports whether the releases with the given fingerprintVersion had a check. A stored run does not
// tell, because it lists only its problems.
func wasCheckReleased(check string, version int) bool {
	first, isReleased := firstVersionByCheck()[check]
	return isReleased && first <= version
}
