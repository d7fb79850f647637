package machine

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/read/searchpath"
)

func TestRefusalsLeaveCarbonioFilesAlone(t *testing.T) {
	for _, err := range []error{
		writableByOthersError("/opt/zextras"),
		writableByOthersError("/opt/zextras/conf"),
		&untrustedOwnerError{cause: &searchpath.ExposedError{Path: "/opt/zextras/conf", Owner: "zextras"}},
		&untrustedOwnerError{cause: &searchpath.ExposedError{Path: "/opt/zextras/bin", Owner: "zextras"}, isProgram: true},
	} {
		assert.ErrorContains(t, err, "use a copy")
		assert.NotRegexp(t, "chown|chmod", err.Error())
	}
}
