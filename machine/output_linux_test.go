package machine

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// All of a program's output is read, however late the reader is scheduled.
func TestOutputIsWholeForALateReader(t *testing.T) {
	read, slow := io.Pipe()
	o, err := newOutputPipe()
	require.NoError(t, err)
	o.startCopying(slow)
	_, err = o.writer.WriteString("-first ")
	require.NoError(t, err)

	_, err = read.Read(make([]byte, 1)) // From here on, the copy is blocked.
	require.NoError(t, err)
	_, err = o.writer.WriteString("last")
	require.NoError(t, err)
	o.finish(time.Now().Add(-time.Second))
	go func() { slow.CloseWithError(<-o.copied) }()
	text, err := io.ReadAll(read)
	require.NoError(t, err)
	require.Equal(t, "first last", string(text))
}

func TestLastLineHasNoColourCodes(t *testing.T) {
	stderr := tailBuffer{data: []byte("first\n\x1b[31mlogin hun\x1b[1mter2 failed\n\x1b[0m\n")}
	require.Equal(t, "login hunter2 failed", stderr.lastLine())
}
