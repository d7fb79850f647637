package carbonio

import (
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func TestInstalledEdition(t *testing.T) {
	tests := map[string]struct {
		files fs.FS
		want  checks.Edition
	}{
		"the wrapper and the jar": {fstest.MapFS{commandPath[1:]: {}, advancedEditionCLIPath[1:]: {}}, checks.EditionAdvanced},
		"only the wrapper":        {fstest.MapFS{commandPath[1:]: {}}, checks.EditionCommunity},
		"no Carbonio":             {fstest.MapFS{}, checks.EditionUnknown},
		"unreadable files":        {checkstest.DenyingFS{}, checks.EditionUnknown},
	}

	for name, test := range tests {
		assert.Equal(t, test.want, InstalledEdition(checks.Host{Files: test.files}), name)
	}
}
