package s3bench

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDiff(t *testing.T) {
	asJSON := func(r Result) []byte {
		var b bytes.Buffer
		require.NoError(t, WriteJSON(&b, r))
		return b.Bytes()
	}

	older, slower := manualLANExample(), manualLANExample()
	slower.Node = "mbox2.example.com"
	for i := range slower.Steps {
		s := &slower.Steps[i]
		s.Rate, s.Median, s.Low, s.High = s.Rate/4, s.Median/4, s.Low/4, s.High/4
	}

	var output bytes.Buffer
	worse, err := WriteDiff(&output, [2]string{"old", "new"}, asJSON(older), asJSON(slower))
	require.NoError(t, err)
	require.True(t, worse)
	require.Contains(t, output.String(), "note: the two results are from different nodes")
	require.Contains(t, output.String(), "worse\n")
	require.Contains(t, output.String(), "verdict: ")

	output.Reset()
	worse, err = WriteDiff(&output, [2]string{"old", "new"}, asJSON(slower), asJSON(older))
	require.NoError(t, err)
	require.False(t, worse, "an improvement is not reported as worse")
	require.Contains(t, output.String(), "better\n")

	more := manualLANExample()
	more.Steps = append(more.Steps, more.Steps[0])
	more.Steps[len(more.Steps)-1].Threads = 99
	output.Reset()
	_, err = WriteDiff(&output, [2]string{"old", "new"}, asJSON(older), asJSON(more))
	require.NoError(t, err)
	require.Contains(t, output.String(), "only in new")

	for _, texts := range [][2][]byte{{[]byte("x"), asJSON(older)}, {asJSON(older), []byte("x")}} {
		_, err = WriteDiff(&output, [2]string{"old", "new"}, texts[0], texts[1])
		require.Error(t, err)
	}
}
