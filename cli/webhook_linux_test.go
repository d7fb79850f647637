package cli

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPlainWebhookStaysInTheOwnNetwork(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	t.Cleanup(server.Close)
	n := newNotifyingNode(t)

	for _, host := range []string{"127.0.0.1", "localhost"} {
		n.write("url", strings.Replace(server.URL, "127.0.0.1", host, 1)+"/"+notifySecret)
		n.run(notifyTestArgs, 0, loginInbox, annInbox, bobInbox)
		assert.EqualValues(t, 1, requests.Swap(0), host)
	}

	// 0.0.0.0 is neither loopback nor private, but leads to the same server, which also acts as the proxy.
	n.write("url", strings.Replace(server.URL, "127.0.0.1", "0.0.0.0", 1)+"/"+notifySecret)
	t.Setenv("HTTP_PROXY", server.URL)
	t.Setenv("NO_PROXY", "none.invalid")

	output, _ := n.run(notifyTestArgs, 2, loginInbox, annInbox, bobInbox)
	assert.Contains(t, output, "http:// is allowed only for a loopback or private address")
	assert.NotContains(t, output, "0.0.0.0")
	assert.Zero(t, requests.Load())
}
