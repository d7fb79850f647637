package machine

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// All that a program wrote is read, however late the reader gets its turn.
func TestOutputIsWholeForALateReader(t *testing.T) {
	read, slow := io.Pipe()
	o, err := newOutput(slow)
	require.NoError(t, err)
	_, err = o.w.WriteString("-first ")
	require.NoError(t, err)
	_, err = read.Read(make([]byte, 1)) // the copy is held up from here on
	require.NoError(t, err)
	_, err = o.w.WriteString("last")
	require.NoError(t, err)
	o.end(time.Now().Add(-time.Second))
	go func() { slow.CloseWithError(<-o.copied) }()
	text, err := io.ReadAll(read)
	require.NoError(t, err)
	require.Equal(t, "first last", string(text))
}
