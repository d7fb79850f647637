package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/bubble"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/buildinfo"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// A largePlatform simulates many mailstores from the observations of one demo node. Each simulated node observes
// itself as the demo node did, and every other node as the demo node observed one peer.
type largePlatform struct {
	template    runner.Node
	self, peer  platform.Node
	nodes       []platform.Node
	expansions  map[string][]string // expansions caches the results of textForEachNode.
	pingResults []json.RawMessage   // pingResults differ by a few tenths of a millisecond, as in a real network.
}

func newLargePlatform(template runner.Node, n int) largePlatform {
	c := largePlatform{template: template, nodes: make([]platform.Node, n), expansions: map[string][]string{}}
	c.self, _ = template.Scope.Topology.Node("mbox1.example.com")
	c.peer, _ = template.Scope.Topology.Node("mbox2.example.com")
	for i := range c.nodes {
		c.nodes[i] = c.self
		c.nodes[i].Name = fmt.Sprintf("mbox%04d.example.com", i)
		c.nodes[i].Address = netip.AddrFrom4([4]byte{10, 1, byte(i / 256), byte(i % 256)})
	}

	i := slices.IndexFunc(template.Observations, func(o checks.Observation) bool { return o.Subject == "network" && o.Kind == "node" })
	for n := range 2 * 3 * 7 {
		c.pingResults = append(c.pingResults, varyRoundTrips(template.Observations[i].Data, n))
	}

	return c
}

// nodeObservations returns the observations of the simulated node with index i.
func (c largePlatform) nodeObservations(i int) runner.Node {
	current := c.nodes[i]
	result := c.template
	result.Run.Tool = buildinfo.Version("")
	result.Scope.Topology.Nodes = c.nodes
	result.Scope.Vantages = slices.Clone(c.template.Scope.Vantages)
	result.Scope.Vantages[0].Node = current.Name
	result.Planned, result.Observations = runner.PlannedTargets{}, nil
	for probe := range c.template.Planned {
		result.Planned[probe] = nil
	}

	renamer := strings.NewReplacer(c.self.Name, current.Name, c.self.Address.String(), current.Address.String(), "mbox1", current.Name[:8])
	add := func(o checks.Observation) {
		o.Vantage = current.Name
		result.Observations = append(result.Observations, o)
		probe := o.Subject + "." + o.Kind
		result.Planned[probe] = append(result.Planned[probe], runner.PlannedTarget{Name: o.Target.Name, Node: o.Target.Node, Address: o.Target.Address})
	}

	for _, o := range c.template.Observations {
		if o.Target.Node == c.peer.Name {
			for j, other := range c.nodes {
				o.Target.Name, o.Target.Node, o.Target.Address = other.Name, other.Name, other.Address.String()
				if o.Kind == "node" {
					o.Data = c.pingResults[(i*j)%len(c.pingResults)]
				}
				if j != i {
					add(o)
				}
			}
		}

		if o.Target.Node != "" && o.Target.Node != c.self.Name {
			continue
		}
		o.Target.Name, o.Target.Node, o.Target.Address = renamer.Replace(o.Target.Name), renamer.Replace(o.Target.Node), renamer.Replace(o.Target.Address)
		switch o.Subject + "." + o.Kind {
		case "hosts.file", "dns.hosts", "dns.resolver":
			o.Data = c.expandJSON(o.Data, renamer)
		default:
			if o.Data != nil {
				o.Data = json.RawMessage(renamer.Replace(string(o.Data)))
			}
		}

		add(o)
	}
	add(c.neighbourTable(i))
	return result
}

// neighbourTable returns the ARP table of node i. The demo's nodes have none to copy.
func (c largePlatform) neighbourTable(i int) checks.Observation {
	hardware := func(node int) string { return fmt.Sprintf("02:00:00:00:%02x:%02x", node/256, node%256) }
	var others []string
	for j, n := range c.nodes {
		if j != i {
			others = append(others, hardware(j)+" "+n.Address.String())
		}
	}

	return checks.Observation{Subject: "network", Kind: "neighbours", Data: fmt.Appendf(nil, `{"own":[%q],"others":%q}`, hardware(i), strings.Join(others, ", "))}
}

// expandJSON returns the document with the demo node replaced by all simulated nodes, and its peer removed.
func (c largePlatform) expandJSON(document json.RawMessage, renamed *strings.Replacer) json.RawMessage {
	var value any
	if json.Unmarshal(document, &value) != nil {
		return document
	}

	result, _ := json.Marshal(c.expandValue(value, renamed))
	return result
}

// mentionsNode reports whether text contains the node's name or address.
func mentionsNode(n platform.Node, text string) bool {
	return strings.Contains(text, n.Name) || strings.Contains(text, n.Address.String())
}

// textForEachNode returns a copy of text for each simulated node, with that node in place of the demo node.
func (c largePlatform) textForEachNode(text string) []string {
	if known, ok := c.expansions[text]; ok {
		return known
	}
	result := make([]string, len(c.nodes))
	for j, other := range c.nodes {
		result[j] = strings.NewReplacer(c.self.Name, other.Name, c.self.Address.String(), other.Address.String(), "mbox1", other.Name[:8]).Replace(text)
	}

	c.expansions[text] = result
	return result
}

// varyRoundTrips returns a ping result with round-trip times that depend on n.
func varyRoundTrips(data json.RawMessage, n int) json.RawMessage {
	times := regexp.MustCompile(`"(min|avg|max)":\d+`)
	at := 0
	return times.ReplaceAllFunc(data, func([]byte) []byte {
		at++
		return fmt.Appendf(nil, `"%s":%d`, []string{"min", "avg", "max"}[at-1], 100_000*(at+n%[]int{2, 3, 7}[at-1]))
	})
}

// expandValue replaces the demo node by all simulated nodes in the lines of a string, the elements of a list, and
// the keys of an object.
func (c largePlatform) expandValue(value any, renamed *strings.Replacer) any {
	switch v := value.(type) {
	case string:
		if !strings.Contains(v, "\n") {
			return renamed.Replace(v)
		}

		var lines strings.Builder
		for line := range strings.Lines(v) {
			if mentionsNode(c.self, line) {
				lines.WriteString(strings.Join(c.textForEachNode(line), ""))
			} else if !mentionsNode(c.peer, line) {
				lines.WriteString(line)
			}
		}

		return lines.String()
	case []any:
		result := []any{}
		for _, e := range v {
			text, _ := json.Marshal(e)
			_, word := e.(string)
			switch isAboutSelf := mentionsNode(c.self, string(text)); {
			case isAboutSelf && (!word || strings.Count(e.(string), " ") == 2):
				for _, one := range c.textForEachNode(string(text)) {
					result = append(result, json.RawMessage(one))
				}
			case isAboutSelf || !mentionsNode(c.peer, string(text)):
				result = append(result, c.expandValue(e, renamed))
			}
		}

		return result
	case map[string]any:
		result := map[string]any{}
		for key, e := range v {
			switch text, _ := json.Marshal([]any{key, e}); {
			case mentionsNode(c.self, key):
				for _, one := range c.textForEachNode(string(text)) {
					var pair []json.RawMessage
					_ = json.Unmarshal([]byte(one), &pair)
					var name string
					_ = json.Unmarshal(pair[0], &name)
					result[name] = pair[1]
				}
			case !mentionsNode(c.peer, key):
				result[key] = c.expandValue(e, renamed)
			}
		}

		return result
	}
	return value
}

// Counting the passes of many nodes gives the same findings as listing each pass, also for the few nodes whose
// results differ.
func TestSlowCountedPassesMatchListedOnes(t *testing.T) {
	testCountingMatchesListing(t, "a few others")
}

// Counting passes also gives the same findings as listing them when there are many faults.
func TestSlowManyFaultsAreJudgedForEach(t *testing.T) {
	testCountingMatchesListing(t, "no PTR records, and a fifth of the nodes is dead")
}

func testCountingMatchesListing(t *testing.T, name string) {
	t.Helper()
	suite := assembleSuite(t)
	var templates []runner.Node
	bubble.Run(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})
		templates = p.ObserveFrom(t.Context(), suite, []string{"mbox1.example.com"}, runner.Options{})
	})

	const nodeCount = 72 // These nodes form more pairs than checks.MaxListedFindings, so passes are counted.
	change := map[string]func(node int, o *checks.Observation){
		"a few others": func(node int, o *checks.Observation) {
			swap := func(from, to string) { o.Data = bytes.Replace(o.Data, []byte(from), []byte(to), 1) }
			switch fmt.Sprint(node, " ", o.Subject, ".", o.Kind) {
			case "7 hosts.file":
				swap("10.1.0.3 mbox0003", "10.1.0.4 mbox0003")
			case "66 hosts.file":
				swap("10.1.0.5 mbox0005.example.com mbox0005", "10.1.0.5 mbox0005 mbox0005.example.com")
			case "67 dns.resolver":
				swap("A mbox0008.example.com 10.1.0.8", "A mbox0008.example.com 10.1.0.9")
			case "68 network.ports":
				swap("refused", "silent")
			case "69 network.node":
				swap(`"received":3`, `"received":2`)
			}

			switch fmt.Sprint(node, " ", o.Target.Node) { // These faults affect a single pair of nodes.
			case "70 mbox0068.example.com":
				swap("refused", "silent")
			case "71 mbox0068.example.com":
				swap(`"received":3`, `"received":1`)
			}
		},
		"no PTR records, and a fifth of the nodes is dead": func(_ int, o *checks.Observation) {
			dead := strings.HasSuffix(o.Target.Node, "0.example.com") || strings.HasSuffix(o.Target.Node, "5.example.com")
			switch kind := o.Subject + "." + o.Kind; {
			case kind == "dns.resolver":
				o.Data = bytes.ReplaceAll(o.Data, []byte("PTR 10.1."), []byte("PTR 10.2."))
			case kind == "network.node" && dead:
				o.Data = json.RawMessage(`{"echo":{"sent":3,"received":0},"path":{"hops":[],"reached":false,"stop":"no reply"}}`)
			case kind == "network.ports" && dead:
				o.Data = json.RawMessage(`[{"state":"silent","ports":` + string(o.Target.Ask) + `}]`)
			}
		},
	}[name]
	large := newLargePlatform(templates[0], nodeCount)
	large.nodes[9].Components = append(slices.Clone(large.self.Components), platform.ComponentMesh) // The other nodes must reach more ports on this one.
	var files bytes.Buffer
	for i := range nodeCount {
		n := large.nodeObservations(i)
		if i == 10 { // On an installed node, a refused connection is a failure.
			n.Scope.Vantages[0].Phase = checks.Health
		}

		for k := range n.Observations {
			change(i, &n.Observations[k])
		}
		require.NoError(t, runner.WriteObservations(&files, n))
	}

	nodes, err := new(runner.Reader).Read("files", &files)
	require.NoError(t, err)

	counted, others := countFindings(t, suite, nodes, reporting.Options{})
	passes, each := countFindings(t, suite, nodes, reporting.Options{EveryPass: true})
	require.Equal(t, passes, counted)
	require.Equal(t, each, others)
	require.Greater(t, len(others), 5)
}

// countFindings returns the number of passes, and for each other finding the number of nodes that report it.
func countFindings(t *testing.T, suite checks.Suite, nodes []runner.Node, opts reporting.Options) (passes int, others map[string]int) {
	t.Helper()
	record, err := runner.Merge(nodes)
	require.NoError(t, err)
	record.Scope.Settings = demo.Settings()
	r := reporting.Build(suite, record, nil, opts)

	others = map[string]int{}
	for _, found := range r.Findings {
		if found.Status == checks.Pass {
			continue
		}

		more := 0 // more counts the other nodes that were merged into this finding.
		if _, from, merged := strings.Cut(found.Evidence["from"], " and "); merged {
			_, err := fmt.Sscanf(from, "%d other nodes", &more)
			require.NoError(t, err)
		}

		others[fmt.Sprintf("%s %s %s %s", found.Status, found.Check, found.Target, found.Message)] += 1 + more
	}
	return r.Summary.Pass, others
}

// BenchmarkJudgePlatform reads the observation files of a large platform, judges them, and renders the report.
func BenchmarkJudgePlatform(b *testing.B) {
	suite := assembleSuite(b)
	p, err := demo.Start(demo.Options{})
	require.NoError(b, err)
	defer p.Close()
	templates := p.ObserveFrom(b.Context(), suite, []string{"mbox1.example.com"}, runner.Options{})

	for _, n := range []int{15, 100, 300, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			benchmarkJudge(b, suite, n, newLargePlatform(templates[0], n).nodeObservations)
		})
	}

	// At this size, each missing line of /etc/hosts still has its own finding, and the memory limit hides no growth.
	const mediumNodes = 150
	b.Run("medium-stock", func(b *testing.B) {
		benchmarkJudge(b, suite, mediumNodes, newStockPlatform(templates[0], mediumNodes, true).nodeObservations)
	})
	b.Run("medium-with-probe-errors", func(b *testing.B) {
		large := newLargePlatform(templates[0], mediumNodes)
		benchmarkJudge(b, suite, mediumNodes, func(i int) runner.Node { return withProbeErrors(large.nodeObservations(i)) })
	})

	const stockNodes = 1000
	b.Run("stock-with-DNS", func(b *testing.B) {
		benchmarkJudge(b, suite, stockNodes, newStockPlatform(templates[0], stockNodes, true).nodeObservations)
	})
	b.Run("stock-without-DNS", func(b *testing.B) {
		benchmarkJudge(b, suite, stockNodes, newStockPlatform(templates[0], stockNodes, false).nodeObservations)
	})
}

// withProbeErrors returns the node with an error in place of all its data, except that of the subject network.
func withProbeErrors(node runner.Node) runner.Node {
	for i := range node.Observations {
		if o := &node.Observations[i]; o.Subject != "network" {
			o.Data = nil
			o.Unseen = &checks.ProbeError{Code: checks.CodeOther, Words: "read: input/output error"}
		}
	}
	return node
}

func benchmarkJudge(b *testing.B, suite checks.Suite, nodeCount int, observe func(node int) runner.Node) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(judgeMemoryLimit))

	var files []string
	for i := range nodeCount {
		file, err := os.Create(filepath.Join(b.TempDir(), "node.json"))
		require.NoError(b, err)
		require.NoError(b, runner.WriteObservations(file, observe(i)))
		require.NoError(b, file.Close())
		files = append(files, file.Name())
	}

	env := app.Env{Suite: suite, Version: buildinfo.Version("")}
	for b.Loop() {
		before := resourceUsage(b)
		record, err := records.Read(env, files, records.ReadOptions{})
		require.NoError(b, err)
		record.Scope.Settings = demo.Settings()
		r := reporting.Build(suite, record, nil, reporting.Options{})
		b.ReportMetric(renderedMegabytes(b, report.WriteJUnit, r), "MB-junit")
		b.ReportMetric(renderedMegabytes(b, report.WriteJSON, r), "MB-json")
		after := resourceUsage(b)

		require.Len(b, r.Run.Vantages, nodeCount)
		require.Greater(b, r.Summary.Pass, nodeCount*(nodeCount-1), "at least the ping of each pair of nodes passes")
		b.ReportMetric(float64(r.Summary.Pass), "passed")
		b.ReportMetric(float64(r.Summary.Fail+r.Summary.Warn+r.Summary.Unknown), "others")
		b.ReportMetric((processorTime(after) - processorTime(before)).Seconds(), "s-CPU")
		// This is the peak of the whole process, so it includes the benchmarks that ran earlier. Linux counts it in KiB.
		b.ReportMetric(float64(after.Maxrss)/1024, "MiB-peak")
	}
}

func resourceUsage(b *testing.B) syscall.Rusage {
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return usage
}

func processorTime(usage syscall.Rusage) time.Duration {
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func renderedMegabytes(b *testing.B, write func(io.Writer, report.Report) error, r report.Report) float64 {
	var result bytes.Buffer
	require.NoError(b, write(&result, r))
	return float64(result.Len()) / 1e6
}
