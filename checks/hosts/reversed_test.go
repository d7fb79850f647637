package hosts

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

const reversedLines = "core.example.com 10.0.0.1\nmbox1.example.com 10.0.0.2\nmbox2.example.com 10.0.0.3\n"

// judgeThreeNodes judges a hosts file on core. No source gives an address to core or to mbox2.
func judgeThreeNodes(t *testing.T, text string, mbox1 platform.Node, isGuessed bool) (checks.Scope, runner.Judgement) {
	t.Helper()

	scope := coreScope()
	mbox1.Name = "mbox1.example.com"
	scope.Topology.Nodes = []platform.Node{{Name: "core.example.com"}, mbox1, {Name: "mbox2.example.com"}}
	if isGuessed {
		scope.Topology.Assumed = "the nodes come from /etc/hosts"
	}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)

	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": text}), Machine: coreMachine()}
	return scope, runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: checkstest.Observe(t, Module, scope, host)})
}

func nodeAt(address, source string) platform.Node {
	return platform.Node{Address: netip.MustParseAddr(address), AddressFrom: source}
}

// listLeftOver returns the problems that the script lists as left for a person.
func listLeftOver(t *testing.T, scope checks.Scope, judgement runner.Judgement) string {
	t.Helper()
	var script strings.Builder
	result := report.New(report.RunInfo{Vantages: scope.Vantages}, scope.Topology.Nodes, judgement, report.Options{})
	require.NoError(t, report.WriteScript(&script, result))

	_, list, hasList := strings.Cut(script.String(), "\nleft_over=(")
	require.True(t, hasList)
	list, _, _ = strings.Cut(list, "\n)")
	return strings.TrimSpace(list)
}

func TestAllReversedLinesAreRepairedAtOnce(t *testing.T) {
	tests := map[string]struct {
		text, want string
		mbox1      platform.Node
	}{
		"without DNS":       {text: reversedLines, want: nodeLines},
		"with DNS":          {text: reversedLines, want: nodeLines, mbox1: nodeAt("10.0.0.2", "DNS")},
		"with ansible_host": {text: reversedLines, want: nodeLines, mbox1: nodeAt("10.0.0.2", "ansible_host")},
		"with aliases": {
			text: "core.example.com 10.0.0.1 core\nmbox1.example.com mbox1 imap 10.0.0.2\nmbox2.example.com 10.0.0.3 pop\n",
			want: coreLine + "10.0.0.2 mbox1.example.com mbox1 imap\n10.0.0.3 mbox2.example.com mbox2 pop\n",
		},
		"with comments, tabs and CRLF": {
			text: "core.example.com\t10.0.0.1 # ours\n\tmbox1.example.com \t 10.0.0.2\r\nmbox2.example.com 10.0.0.3\t# new\r\n",
			want: "10.0.0.1 core.example.com core # ours\n10.0.0.2 mbox1.example.com mbox1\r\n10.0.0.3 mbox2.example.com mbox2\t# new\r\n",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			for _, isGuessed := range []bool{true, false} {
				scope, judgement := judgeThreeNodes(t, localLine+test.text, test.mbox1, isGuessed)
				assert.Equal(t, localLine+test.want, applyRemedies(t, localLine+test.text, judgement.Findings))
				assert.Empty(t, listLeftOver(t, scope, judgement))

				_, judgement = judgeThreeNodes(t, localLine+test.want, test.mbox1, isGuessed)
				assert.Equal(t, runner.VerdictReady, judgement.Verdict)
			}
		})
	}
}

func TestAContradictedReversedLineIsLeftToAPerson(t *testing.T) {
	const reversed = "mbox1.example.com 10.0.0.2\n"

	tests := map[string]struct {
		otherLine, wantAdvice string
		mbox1                 platform.Node
	}{
		"by DNS":                 {mbox1: nodeAt("10.0.0.12", "DNS"), wantAdvice: "10.0.0.2 or 10.0.0.12"},
		"by a valid line":        {otherLine: "10.0.0.12 mbox1.example.com mbox1\n", wantAdvice: "10.0.0.2 or 10.0.0.12"},
		"by a reversed line":     {otherLine: "mbox1.example.com 10.0.0.12\n", wantAdvice: "10.0.0.2 or 10.0.0.12"},
		"by another host's line": {otherLine: "nas.example.com 10.0.0.2\n", wantAdvice: "mbox1.example.com or nas.example.com"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			text := localLine + reversedLines + test.otherLine
			scope, judgement := judgeThreeNodes(t, text, test.mbox1, true)

			assert.Equal(t, localLine+coreLine+reversed+mbox2Line+test.otherLine, applyRemedies(t, text, judgement.Findings))
			assert.Contains(t, checkstest.RenderFindings(judgement.Findings), test.wantAdvice)
			assert.Regexp(t, `^'line 3 of /etc/hosts`, listLeftOver(t, scope, judgement))
		})
	}
}

func TestAReversedLineKeepsAnAddressOfTheMachine(t *testing.T) {
	const text = localLine + "core.example.com 10.0.0.1\n"

	scope := coreScope()
	scope.Topology = platform.TopologyWithoutInventory("core.example.com", nil, nil)
	machine := coreMachine()
	machine.Links[1].Addresses = append(machine.Links[1].Addresses, netip.MustParsePrefix("93.184.216.34/24"))
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"etc/hosts": text}), Machine: machine}

	suite, err := checks.Assemble(Module)
	require.NoError(t, err)
	judgement := runner.Judge(suite, runner.MergedRun{Scope: scope, Observations: checkstest.Observe(t, Module, scope, host)})

	assert.Equal(t, localLine+coreLine, applyRemedies(t, text, judgement.Findings))
}
