package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/fixtures/screen"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// injectEightFaults adds six faults that machines cloned from one image share, a dead node, and a blocked port.
func injectEightFaults(node int, o *checks.Observation) {
	swap := func(from, to string) { o.Data = bytes.ReplaceAll(o.Data, []byte(from), []byte(to)) }
	switch o.Subject + "." + o.Kind {
	case "hosts.file": // The invalid line has different line numbers on different nodes.
		swap(`ip6-loopback\n`, `ip6-loopback\n`+strings.Repeat(`\n`, node%3)+`printer 10.9.9.9\n`)
	case "system.base":
		swap(`"minimized":false`, `"minimized":true`)
	case "system.hostname":
		swap(".example.com", "")
	case "system.sockets":
		swap(`"port":22,"pid":812,"process":"sshd"`, fmt.Sprintf(`"port":7071,"pid":%d,"process":"java"`, 1000+node))
	case "storage.layout":
		swap(`"relatime"`, `"nosuid"`)
	case "clock.server":
		swap(`"offset":0`, fmt.Sprintf(`"offset":%d000000000`, 100+node))
	}

	switch o.Subject + "." + o.Kind + " " + o.Target.Node {
	case "network.node mbox0099.example.com":
		o.Data = json.RawMessage(`{"echo":{"sent":3,"received":0},"path":{"hops":[],"reached":false,"stop":"no reply"}}`)
	case "network.ports mbox0099.example.com":
		o.Data = json.RawMessage(`[{"state":"silent","ports":` + string(o.Target.Ask) + `}]`)
	case "network.ports mbox0042.example.com":
		swap("refused", "silent")
	}
}

// observeHundredNodes returns the observations of a platform of 100 nodes, of which the last one is down.
func observeHundredNodes(t *testing.T, fault func(int, *checks.Observation)) []runner.Node {
	t.Helper()
	var templates []runner.Node
	bubble.Run(t, func(t *testing.T) {
		templates = demotest.Start(t, demo.Options{}).ObserveFrom(t.Context(), assembleSuite(t), []string{"mbox1.example.com"}, runner.Options{})
	})

	large, nodes := newLargePlatform(templates[0], 100), make([]runner.Node, 99)
	for i := range nodes {
		nodes[i] = large.nodeObservations(i)
		for k := range nodes[i].Observations {
			fault(i, &nodes[i].Observations[k])
		}
	}

	return nodes
}

func TestSlowEightFaultsOnAHundredNodes(t *testing.T) {
	record, err := demo.Merge(observeHundredNodes(t, injectEightFaults))
	require.NoError(t, err)
	r := reporting.Build(assembleSuite(t), record, nil, reporting.Options{})
	assert.Equal(t, 8, r.Summary.Causes)
	wide := terminal.Terminal{Width: 120}
	tty := func(w io.Writer, r report.Report) error { return report.WriteTerminal(w, r, wide) }
	render := func(write func(io.Writer, report.Report) error) string {
		var b strings.Builder
		require.NoError(t, write(&b, r))

		return b.String()
	}
	everyNodePattern := regexp.MustCompile(`on all 99 nodes, |; the same applies to the other 98 nodes|; all other nodes have a similar problem`)
	countOnAllNodes := func(text string) int {
		entries, _, _ := strings.Cut(text, "START HERE")
		return len(everyNodePattern.FindAllString(screen.Unwrap(entries), -1))
	}

	assert.Len(t, screen.Headlines(render(tty)), 8, "one entry for each fault")
	assert.Equal(t, 6, countOnAllNodes(render(tty)))
	assert.Equal(t, 8, strings.Count(render(report.WriteHTML), "<article"))
	assert.Equal(t, 3, strings.Count(render(report.WriteHTML), `<li class="node`))

	stored, err := report.Read("report.json", []byte(render(report.WriteJSON)))
	require.NoError(t, err)
	var diff strings.Builder
	_, err = report.WriteDiff(&diff, report.Report{}, stored, wide)
	require.NoError(t, err)
	assert.Regexp(t, `^99 nodes: 8 new `, diff.String())

	var until checks.Date
	require.NoError(t, until.UnmarshalText([]byte("2999-01-01")))
	var waivers []checks.Waiver
	for _, entry := range r.Entries {
		if len(entry.Blocked) == 0 { // A waiver would uncover the consequences.
			waivers = append(waivers, checks.Waiver{Check: entry.Head.Check, Accept: checks.Fail, Reason: "a new image is on its way", Until: until})
		}
	}
	record.Scope.Settings = checks.Settings{checks.Waivers.Key: waivers}
	r = reporting.Build(assembleSuite(t), record, nil, reporting.Options{})
	require.GreaterOrEqual(t, r.Summary.Waived, 6*99)

	for _, write := range []func(io.Writer, report.Report) error{tty, report.WriteHTML, report.WriteMarkdown} {
		assert.Equal(t, 6, countOnAllNodes(render(write)))
	}
}
