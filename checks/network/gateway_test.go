package network

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

// These tables are as a little-endian kernel prints them.
const (
	routeTable = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n" +
		"tun0\t00000000\t00000000\t0001\t0\t0\t0\t00000080\t0\t0\t0\n" +
		"eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0\n"
	neighbourTable = "IP address       HW type     Flags       HW address            Mask     Device\n" +
		"10.0.0.1         0x1         0x2         02:00:00:00:00:01     *        eth0\n" +
		"10.0.0.1         0x1         0x0         00:00:00:00:00:00     *        eth1\n"
)

func TestDefaultRouteTables(t *testing.T) {
	route := parseDefaultRoute(routeTable)
	require.Equal(t, defaultRouteData{Gateway: netip.MustParseAddr("10.0.0.1"), Interface: "eth0"}, route)
	assert.False(t, route.hasUnresolvedGateway(neighbourTable))
	assert.False(t, route.hasUnresolvedGateway(""), "the kernel has not looked for the gateway")

	route.Interface = "eth1"
	assert.True(t, route.hasUnresolvedGateway(neighbourTable))
}

func FuzzDefaultRouteTables(f *testing.F) {
	f.Add(routeTable, neighbourTable)
	f.Fuzz(func(_ *testing.T, routes, neighbours string) {
		parseDefaultRoute(routes).hasUnresolvedGateway(neighbours)
	})
}

func TestMeasureMTUFallsBackToTheRequiredSize(t *testing.T) {
	params := pingTraceMTUParams{MTU: 1420, InterfaceMTU: 9000}
	tests := map[string]struct {
		atInterfaceSize checks.MTU
		err             error
		want            checks.MTU
	}{
		"all sizes arrive":           {atInterfaceSize: checks.MTU{Bytes: 9000}, want: checks.MTU{Bytes: 9000}},
		"the search is too coarse":   {checks.MTU{Bytes: 1400, BlackHole: true}, nil, checks.MTU{Bytes: 1420, BlackHole: true}},
		"only a smaller ping passes": {err: errors.New("no reply"), want: checks.MTU{Bytes: 1420, BlackHole: true}},
	}

	for name, test := range tests {
		network := checkstest.FakeNetwork{MTUFunc: func(_ context.Context, _ netip.Addr, limit int) (checks.MTU, error) {
			if limit == params.InterfaceMTU {
				return test.atInterfaceSize, test.err
			}
			return checks.MTU{Bytes: limit}, nil
		}}

		mtu, err := measureMTU(t.Context(), checks.Host{Network: network}, netip.MustParseAddr("10.0.0.2"), params)
		require.NoError(t, err, name)
		assert.Equal(t, test.want, mtu, name)
	}
}

// On a busy machine the probe of an outside host may have no result. That must not cause a notification.
func TestUnreachableHostsAreNoChangeOfTheGatewayProblem(t *testing.T) {
	recorded := checkstest.ReadCase(t, Module, "no-default-route")
	findings, _ := checkstest.RunJudge(Module, recorded.Scope, recorded.Seen)

	i := slices.IndexFunc(findings, func(f checks.Finding) bool { return f.Check == gatewayCheck && f.Status == checks.Fail })
	require.NotEqual(t, -1, i)
	require.Contains(t, findings[i].Evidence["seen"].String(), ":443")
	require.NotContains(t, findings[i].Evidence["seen"].WithoutAmounts(), ":443")
}
