package store

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A request body must not be read beyond its length, nor after its request has ended, because the following bytes in
// the reader belong to another object.
func TestRequestBodyEndsWithItsRequest(t *testing.T) {
	objects := strings.NewReader("firstsecond")
	first := &detachableRequestBody{ReadCloser: io.NopCloser(objects), remaining: 5}
	read, err := io.ReadAll(first)
	require.NoError(t, err)
	require.Equal(t, "first", string(read))

	second := &detachableRequestBody{ReadCloser: io.NopCloser(objects), remaining: 6}
	_, err = second.Read(make([]byte, 2))
	require.NoError(t, err)

	second.detach()
	_, err = second.Read(make([]byte, 2))
	require.Equal(t, io.EOF, err)
	require.Equal(t, 4, objects.Len())
}
