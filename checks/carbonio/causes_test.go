package carbonio

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
)

func TestAStoppedAppserverIsFoundByItsCode(t *testing.T) {
	const textOfRelease040 = "carbonio-appserver does not respond to the carbonio command"
	tests := map[string]struct {
		reason   any
		hasCause bool
	}{
		"wrapped":        {checks.ClassifyError(fmt.Errorf("listing buckets: %w", ErrAppserverDown)), true},
		"reworded":       {&checks.ProbeError{Code: codeAppserverDown, Words: "no answer"}, true},
		"stored by 0.4":  {checks.ProbeError{Code: checks.CodeOther, Words: textOfRelease040}, true},
		"another error":  {checks.ClassifyError(ErrCommandMissing), false},
		"a quoted value": {textOfRelease040, false},
	}

	check := &checks.Check{ID: "any.check"}
	for name, test := range tests {
		finding := check.CouldNotCheck(checks.Unobserved("mbox1"), "mbox1", "%s", test.reason)
		assert.Equal(t, test.hasCause, len(AddCommandCauses([]checks.Finding{finding})[0].Needs) > 0, name)
	}
}
