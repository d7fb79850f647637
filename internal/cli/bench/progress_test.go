package bench

import (
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"github.com/stretchr/testify/require"

	"carbonio-check/s3bench"
)

// A finished step keeps its line, however soon it follows another update. The live line is erased.
func TestFinishedStepsStay(t *testing.T) {
	var screen strings.Builder
	line := &progressLine{screen: &screen, width: 80}

	first := s3bench.ProgressUpdate{Step: 1, Steps: 3, Rate: 12, Unit: "MB/s", IsStepDone: true}
	second := s3bench.ProgressUpdate{Step: 2, Steps: 3, Rate: 34, Unit: "MB/s", IsStepDone: true}
	for _, update := range []s3bench.ProgressUpdate{{Step: 1, Steps: 3}, first, second, {Step: 3, Steps: 3}} {
		line.draw(update)
	}
	line.erase()

	var visible []string
	for row := range strings.Lines(screen.String()) {
		visible = append(visible, ansi.Strip(row[strings.LastIndex(row, "\r")+1:]))
	}
	require.Equal(t, []string{first.String() + "\n", second.String() + "\n", "\n"}, visible)
}
