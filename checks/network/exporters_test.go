package network

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestEveryExporterHasAPackage(t *testing.T) {
	for _, port := range platform.Ports {
		isRequired := slices.ContainsFunc(platform.ReachabilityRules, func(rule platform.ReachabilityRule) bool {
			return slices.Contains(rule.Ports, port.Number)
		})
		if port.Exporter && isRequired {
			assert.Contains(t, exportersByPort, port.Number)
		}
	}
}

func TestObserveExporters(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"var/lib/dpkg/status": `Package: carbonio-core
Status: install ok installed

Package: carbonio-prometheus-node-exporter
Status: install ok installed

Package: carbonio-prometheus-process-exporter
Status: deinstall ok config-files
`})}

	data, err := observeExporters(t.Context(), host, checks.Target[checks.NoParams]{})
	require.NoError(t, err)
	assert.Equal(t, []string{"carbonio-prometheus-node-exporter"}, data.Packages)
}
