package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/internal/cli/app"
)

// Each recording is of a booted look-alike of a single server with one fault, which many subjects notice.
func TestOneFaultOfASingleServerIsOneCause(t *testing.T) {
	causesByRecording := map[string]string{
		"single-old-address":  "hosts.self mail.example.com",
		"single-port-taken":   "services.units carbonio-nginx on mail.example.com",
		"single-ldap-failed":  "services.units carbonio-openldap on mail.example.com",
		"single-mailbox-hung": "services.health carbonio-mailbox on mail.example.com",
	}

	for name, want := range causesByRecording {
		t.Run(name, func(t *testing.T) {
			var output strings.Builder
			root := newTestCommand(t)
			root.SetArgs(append([]string{"judge", "-o", "json"}, extractRecording(t, name)...))
			root.SetOut(&output)
			require.ErrorAs(t, root.ExecuteContext(t.Context()), new(app.ExitStatus))

			var report struct {
				Findings []struct {
					Check    string `json:"check"`
					Target   string `json:"target"`
					Status   string `json:"status"`
					CausedBy any    `json:"caused_by"`
				} `json:"findings"`
			}
			require.NoError(t, json.Unmarshal([]byte(output.String()), &report))

			var causes []string
			for _, finding := range report.Findings {
				// The machine had neither a time server nor a route to the Internet.
				needsInternet := strings.HasPrefix(finding.Check, "clock.") || finding.Check == "network.outbound"
				isProblem := finding.Status == "fail" || finding.Status == "unknown"
				if isProblem && finding.CausedBy == nil && !needsInternet {
					causes = append(causes, finding.Check+" "+finding.Target)
				}
			}

			assert.Equal(t, []string{want}, causes)
			assert.NotContains(t, output.String(), "without an inventory it is unknown which nodes run an LDAP server")
		})
	}
}
