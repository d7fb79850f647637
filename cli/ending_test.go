package cli

import (
	"errors"
	"fmt"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/cli/app"
	"carbonio-check/platform"
)

func TestTheReasonInAFileQuotesNothing(t *testing.T) {
	exitErr := exec.Command("false").Run()

	for want, err := range map[string]error{
		`a.yaml:2: unknown key "…": did you mean policy?`: fmt.Errorf("a.yaml:2: unknown key %q: did you mean policy?", `hun"ter2`),
		"ansible-playbook: exit status 1":                 fmt.Errorf("ansible-playbook: %w: hunter2", exitErr),
		"the first error":                                 errors.New("the first error\nhunter2"),
		"it was interrupted":                              app.ExitInterrupted,

		"https://" + platform.RedactionMarker + "@example.com/": errors.New("https://ann:hunter2@example.com/"),
	} {
		assert.Equal(t, want, describeForFiles(err))
	}
}
