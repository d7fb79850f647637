package records

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/app"
	"carbonio-check/runner"
)

func TestTooManyFilesAreRefusedBeforeReading(t *testing.T) {
	_, err := Read(app.Env{}, slices.Repeat([]string{"missing.json"}, runner.MaxNodes+1), ReadOptions{})
	require.EqualError(t, err, "10001 files were given, but at most 10000 nodes can be judged together")
}
