package notify

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/platform"
)

func TestTheReplyOfAMonitorIsShownWithoutItsURL(t *testing.T) {
	for reply, want := range map[string]string{
		"OK (not found)\n":                   "OK (not found)",
		`{"ok":true}`:                        `{"ok":true}`,
		"no check\r\nat /ping/5BF66975-d4c7": "no check at ***",
		"no token s3cret here":               "no token *** here",
		strings.Repeat("x", 10000):           strings.Repeat("x", 60),
	} {
		monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, reply) }))
		t.Cleanup(monitor.Close)
		readURL := func(platform.SecretRef) (string, error) { return monitor.URL + "/5bf66975-d4c7?key=s3cret&msg=OK", nil }

		channel := Heartbeat{URL: platform.SecretRef{File: "url"}}.Channels(readURL)[0]
		require.NoError(t, channel.Send(t.Context(), Message{}))
		assert.Equal(t, want, channel.LastReply())
	}
}
