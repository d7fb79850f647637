package observe

import (
	"context"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/x/xnetip"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// An insideNetwork fails the test if it is used for a host outside the demo's platform.
type insideNetwork struct {
	checks.Network
	t *testing.T
}

func (n insideNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if host, _, err := net.SplitHostPort(address); err == nil {
		n.assertInside(host)
	}
	return n.Network.Dial(ctx, network, address)
}

func (n insideNetwork) Lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	n.assertInside(name)
	return n.Network.Lookup(ctx, name)
}

func (n insideNetwork) assertInside(host string) {
	if address, err := netip.ParseAddr(host); err == nil {
		assert.False(n.t, xnetip.IsPublic(address), host)
	} else {
		assert.Regexp(n.t, `^localhost$|\.example\.com$`, host)
	}
}

// forbidCosts returns a host that fails the test if it starts a JVM or contacts an outside host.
func forbidCosts(t *testing.T, host checks.Host) checks.Host {
	run := host.Zextras
	host.Zextras = func(ctx context.Context, name string, args ...string) (string, error) {
		assert.NotRegexp(t, `^(carbonio|zm.*|sh)$`, path.Base(name))
		return run(ctx, name, args...)
	}
	host.Network = insideNetwork{host.Network, t}
	return host
}

// judgeOnHost runs the checks on one node, and returns the judgement.
func judgeOnHost(t *testing.T, host checks.Host, opts Options, names []string) runner.Judgement {
	t.Helper()
	env := newTestEnv(t)
	env.NewHost = func(string, time.Duration) (checks.Host, error) { return host, nil }

	observer, err := NewObserver(t.Context(), env, opts, names)
	require.NoError(t, err)
	merged, err := demo.Merge([]runner.Node{observer.ObserveWithProgress(t.Context(), observer.Selection, nil)})
	require.NoError(t, err)
	return runner.Judge(env.Suite, merged)
}

// On each kind of node, "outages" stays within its limits, and does not contradict a run of the same checks without them.
func TestOutagesOnTheDemo(t *testing.T) {
	for name, options := range map[string]demo.Options{
		"healthy":        {Installed: true},
		"broken":         {Installed: true, Broken: true},
		"with zmcontrol": {Installed: true, Release: platform.Release26_3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bubble.Run(t, func(t *testing.T) {
				p := demotest.Start(t, options)
				inventory, err := platform.ParseInventory("inventory", strings.NewReader(p.Inventory()))
				require.NoError(t, err)
				request := &fleetproto.Request{Inventory: inventory}

				for _, node := range oneNodeOfEachKind(p.Topology()) {
					unconfined := Options{NodeName: node, Phase: checks.Health, FleetRequest: request}
					opts, names := ExpandOutages(unconfined, []string{OutagesKeyword})

					reduced := judgeOnHost(t, forbidCosts(t, p.Host(node)), opts, names)
					assertNoContradiction(t, judgeOnHost(t, p.Host(node), unconfined, slices.Concat(names, listAllClusterChecks())), reduced)

					seesLeader := slices.ContainsFunc(reduced.Findings, func(finding checks.Finding) bool { return finding.Check.ID == checks.MeshLeaderID })
					assert.True(t, seesLeader, node)
					if !options.Broken {
						assert.Equal(t, runner.VerdictPassed, reduced.Verdict, node)
					}
				}
			})
		})
	}
}

// assertNoContradiction verifies that each result of the reduced run is that of the full run, or is marked as left out.
func assertNoContradiction(t *testing.T, full, reduced runner.Judgement) {
	t.Helper()
	statuses := map[checks.FindingRef]checks.Status{}
	for _, finding := range full.Findings {
		statuses[fault.RefOf(&finding)] = finding.Status
	}

	for _, finding := range reduced.Findings {
		if finding.Marks.Has(mark.SawNothing) {
			continue
		}
		assert.Equal(t, statuses[fault.RefOf(&finding)], finding.Status, "%s on %s: %s", finding.Check.ID, finding.Vantage, finding.Message)
	}
}
