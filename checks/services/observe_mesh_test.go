package services

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
)

// The header is set by AgentServices in Consul's agent/agent_endpoint.go.
func TestObserveFilteredCatalog(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Consul-Results-Filtered-By-ACLs", "true")
		_, _ = io.WriteString(w, `{"carbonio-files": {"Service": "carbonio-files"}}`)
	}))
	defer server.Close()

	for name, hidden := range map[string]bool{"carbonio-files": false, "carbonio-tasks": true} {
		got, err := observeMeshRegistration(t.Context(), hostDialingOnly(server.Listener.Addr().String()),
			checks.Target[[]meshServiceDefinition]{Ask: []meshServiceDefinition{{Name: name}}})
		require.NoError(t, err)
		require.Equal(t, hidden, got.Hidden, name)
	}
}
