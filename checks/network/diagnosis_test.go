package network

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/runner"
)

// readRecording returns the observations that real nodes made of one fault.
// The recordings with six nodes are artifacts of TestOneFaultOfTheNetworkIsOneCause in fixtures/real.
func readRecording(t *testing.T, name string) []runner.Node {
	t.Helper()

	file, err := os.Open("testdata/platforms/" + name + ".json.gz")
	require.NoError(t, err)
	defer file.Close()

	text, err := gzip.NewReader(file)
	require.NoError(t, err)

	nodes, err := new(runner.Reader).Read(name, text)
	require.NoError(t, err)

	return nodes
}

func judgeRecording(t *testing.T, nodes []runner.Node, settings checks.Settings) []checks.Finding {
	t.Helper()

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	record, err := runner.Merge(nodes)
	require.NoError(t, err)

	record.Scope.Settings = settings
	return runner.Judge(suite, record).Findings
}

func onlyProblems(findings []checks.Finding) []checks.Finding {
	return xslices.Filter(findings, func(f checks.Finding) bool {
		return f.Status != checks.Pass && f.Status != checks.Skip && f.Waived == nil
	})
}

func TestOneFaultIsOneCause(t *testing.T) {
	files, err := filepath.Glob("testdata/platforms/*.json.gz")
	require.NoError(t, err)

	var all strings.Builder
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".json.gz")
		findings := onlyProblems(judgeRecording(t, readRecording(t, name), nil))
		require.Equal(t, 1, len(findings), "%s:\n%s", name, checkstest.RenderFindings(findings))
		fmt.Fprintf(&all, "-- %s --\n%s", name, checkstest.RenderInFull(findings))
	}

	checkstest.Golden(t, "testdata/platforms/causes.txt", all.String())
}

// The recorded platform is healthy, but its nodes were probed over a management network that does not connect them.
func TestFailureAtAManagementAddressProvesNothing(t *testing.T) {
	findings := onlyProblems(judgeRecording(t, readRecording(t, "healthy/management"), nil))
	require.Len(t, findings, 12*11)
	for _, finding := range findings {
		require.Equal(t, checks.Unknown, finding.Status, finding.Message)
		require.Contains(t, finding.Needs, checks.HostsEntryRef(finding.Target))
	}
}

func TestNodeThatIsGone(t *testing.T) {
	others := xslices.Filter(readRecording(t, "unplugged"), func(n runner.Node) bool {
		return n.Name() != "mbox1.example.com"
	})
	findings := onlyProblems(judgeRecording(t, others, nil))
	require.Len(t, findings, 1)
	require.Contains(t, findings[0].Remedy.String(), "remove it from the inventory")
}

func TestEdgesStayAsConsequences(t *testing.T) {
	edges := xslices.Filter(judgeRecording(t, readRecording(t, "firewalld"), nil), func(f checks.Finding) bool {
		return f.Target == "svc1.example.com:8300/tcp"
	})

	require.Len(t, edges, 5)

	for _, f := range edges {
		require.NotEmpty(t, f.Vantage)
		require.Equal(t, portCheck.Ref("firewall on svc1.example.com"), *f.Cause)
		require.Contains(t, f.Evidence["fail"].String(), "a firewall")
	}
}

func TestWaiversOfEdgesAndCauses(t *testing.T) {
	var never, past checks.Date
	require.NoError(t, errors.Join(never.UnmarshalText([]byte("2999-01-01")), past.UnmarshalText([]byte("2020-01-01"))))

	waiver := func(target, vantage string, until checks.Date) checks.Settings {
		return checks.Settings{
			checks.Waivers.Key: []checks.Waiver{
				{Check: portCheck.ID, Target: target, Vantage: vantage, Accept: checks.Fail, Until: until},
			},
		}
	}

	tests := map[string]struct {
		recording string
		settings  checks.Settings
		left      int
	}{
		"all edges":     {"firewalld", waiver("svc1.example.com:*", "", never), 0},
		"some edges":    {"firewalld", waiver("svc1.example.com:8300/tcp", "", never), 1},
		"the cause":     {"firewalld", waiver("firewall on svc1.example.com", "", never), 0},
		"the only port": {"port", waiver("svc2.example.com:389/tcp", "", never), 0},
		"from one node": {"port", waiver("svc2.example.com:389/tcp", "mta1.example.com", never), 1},
		"expired":       {"port", waiver("svc2.example.com:389/tcp", "", past), 5},
		"the sender":    {"sender", waiver("", "mta1.example.com", never), 0},
		"maintenance": {
			"unplugged",
			checks.Settings{
				checks.MaintenanceWindowsSetting.Key: []checks.MaintenanceWindow{{Node: "mbox1", Until: never}},
			},
			0,
		},
	}

	for name, test := range tests {
		findings := onlyProblems(judgeRecording(t, readRecording(t, test.recording), test.settings))
		require.Equal(t, test.left, len(findings), "%s:\n%s", name, checkstest.RenderFindings(findings))
	}
}

// If no traffic fails, a foreign MAC address is a finding only if the ARP tables of the nodes contradict each other.
func TestHardwareAddresses(t *testing.T) {
	const other = "02:00:00:00:00:99"

	tests := map[string]struct {
		vantage, addresses string
		findings           int
	}{
		"a cloud has one for all":   {"", `\d`, 0},
		"a bridge rewrites one":     {"", "5", 0},
		"proxy ARP":                 {"svc1", "[56]", 0},
		"one node has another card": {"svc1", "5", 1},
	}

	for name, test := range tests {
		nodes := readRecording(t, "port")
		entry := regexp.MustCompile(`[0-9a-f:]{17}( 10\.99\.8\.` + test.addresses + ")")

		for _, n := range nodes {
			for i, o := range n.Observations {
				n.Observations[i].Data = bytes.ReplaceAll(o.Data, []byte("silent"), []byte("refused"))
				if o.Kind == arpProbe.Kind && strings.HasPrefix(o.Vantage, test.vantage) {
					n.Observations[i].Data = entry.ReplaceAll(o.Data, []byte(other+"$1"))
				}
			}
		}

		require.Len(t, onlyProblems(judgeRecording(t, nodes, nil)), test.findings, name)
	}
}

// If two nodes get no replies from each other, the one whose packets still arrive is dropping incoming traffic.
func TestListeningTellsWhichOfTwoDrops(t *testing.T) {
	nodes := readRecording(t, "drops-one")
	svc1 := &nodes[0]

	svc1.Observations = append(svc1.Observations, checks.Observation{
		Subject: Module.Name,
		Kind:    listenerProbe.Kind,
		Vantage: svc1.Name(),
		Data:    json.RawMessage(`{"ports":{"udp":[8301]},"from":{"10.99.8.4":{"udp":[8301]}}}`),
	})

	findings := onlyProblems(judgeRecording(t, []runner.Node{*svc1, nodes[3]}, nil))
	require.Len(t, findings, 1)
	require.Equal(t, "firewall on mbox2.example.com", findings[0].Target)
}
