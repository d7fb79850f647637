package machine

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRefusalsLeaveCarbonioFilesAlone(t *testing.T) {
	for _, err := range []error{
		writableByOthersError("/opt/zextras"),
		writableByOthersError("/opt/zextras/conf"),
		&untrustedOwnerError{path: "/opt/zextras/conf", owner: "zextras"},
		&untrustedOwnerError{path: "/opt/zextras/bin", owner: "zextras", isProgram: true},
	} {
		assert.ErrorContains(t, err, "use a copy")
		assert.NotRegexp(t, "chown|chmod", err.Error())
	}
}
