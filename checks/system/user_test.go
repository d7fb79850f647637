package system

import (
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks/checkstest"
)

// usermod refuses to rename a user who is logged in. The group must then keep its name too.
func TestUserRemedyRenamesBothOrNeither(t *testing.T) {
	tests := map[string]struct {
		usermod, file string
		isRenamed     bool
	}{
		"unused account":        {"true", "usr/bin/bash", true},
		"logged in":             {"false", "usr/bin/bash", false},
		"Carbonio is installed": {"true", "opt/zextras/.version", false},
	}

	for name, test := range tests {
		disk := checkstest.NewDisk(t, map[string]string{test.file: ""})

		// An administrator's shell continues after an error.
		disk.RunRemedy(t, "set +e\n"+userCheck.Remedy.String()+"\ntrue",
			"usermod() { "+test.usermod+"; }", "groupmod() { touch /usr/renamed; }")

		_, err := fs.Stat(disk.Files(), "usr/renamed")
		assert.Equal(t, test.isRenamed, err == nil, name)
	}
}
