package subjects_test

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// What a program of Carbonio says stands in fixtures/carbonio with its source, not in a test or
// in the demo. The marks are of the outputs that are parsed.
func TestNoImitationWithoutASource(t *testing.T) {
	marks := []string{
		`"response":`, `"# name `, "<localconfig>", "Master: ldap", "Master Server ID", "sidecar_service", `"isHealthy"`,
		`"REQUIRED"`, "Check HA habeat", ": CONFIGURED ", `Running\n`,
	}
	imitates := regexp.MustCompile(`^fixtures/.*\.go$|_test\.go$`)
	root := os.DirFS("..")
	for _, dir := range []string{"checks", "cmd", "fixtures"} {
		require.NoError(t, fs.WalkDir(root, dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !imitates.MatchString(name) {
				return err
			}
			data, err := fs.ReadFile(root, name)
			text := string(data)
			for _, mark := range marks {
				if strings.Contains(text, mark) {
					assert.Fail(t, "an imitation in Go", "%s contains %s: read it from fixtures/carbonio", name, mark)
				}
			}
			return err
		}))
	}
}
