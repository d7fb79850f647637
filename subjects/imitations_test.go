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

// The output of Carbonio's programs belongs in fixtures/carbonio, where each file names its source.
// Tests and the demo must not make it up.
func TestNoImitationWithoutASource(t *testing.T) {
	outputFragments := []string{
		`"response":`, `"# name `, "<localconfig>", "Master: ldap", "Master Server ID", "sidecar_service",
		`"isHealthy"`, `"REQUIRED"`, "Check HA habeat", ": CONFIGURED ", `Running\n`,
	}
	testCodePattern := regexp.MustCompile(`^fixtures/.*\.go$|_test\.go$`)

	checkout := os.DirFS("..")
	for _, dir := range []string{"checks", "cli", "discovery", "fixtures", "internal"} {
		require.NoError(t, fs.WalkDir(checkout, dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !testCodePattern.MatchString(name) {
				return err
			}

			content, err := fs.ReadFile(checkout, name)
			for _, fragment := range outputFragments {
				assert.False(t, strings.Contains(string(content), fragment),
					"%s contains %s: read it from fixtures/carbonio", name, fragment)
			}
			return err
		}))
	}
}
