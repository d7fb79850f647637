package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/fixtures/demo"
	"carbonio-check/fixtures/demo/demotest"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/runner"
)

// A crowd is a platform of many mailstores, made out of what one node of the demo saw: each
// sees itself and all others as that node saw itself and one other.
type crowd struct {
	seen       runner.Node
	self, peer platform.Node
	nodes      []platform.Node
	known      map[string][]string // what is said of every node
	echoes     []json.RawMessage   // pings as they differ in a network: by a few tenths of a millisecond
}

func newCrowd(seen runner.Node, n int) crowd {
	c := crowd{seen: seen, nodes: make([]platform.Node, n), known: map[string][]string{}}
	c.self, _ = seen.Scope.Topology.Node("mbox1.example.com")
	c.peer, _ = seen.Scope.Topology.Node("mbox2.example.com")
	for i := range c.nodes {
		c.nodes[i] = c.self
		c.nodes[i].Name = fmt.Sprintf("mbox%04d.example.com", i)
		c.nodes[i].Address = netip.AddrFrom4([4]byte{10, 1, byte(i / 256), byte(i % 256)})
	}
	i := slices.IndexFunc(seen.Observations, func(o checks.Observation) bool { return o.Subject == "network" && o.Kind == "node" })
	for n := range 2 * 3 * 7 {
		c.echoes = append(c.echoes, scattered(seen.Observations[i].Data, n))
	}
	return c
}

// node is what one of them saw.
func (c crowd) node(i int) runner.Node {
	own, out := c.nodes[i], c.seen
	out.Run.Tool = version()
	out.Scope.Topology.Nodes = c.nodes
	out.Scope.Vantages = slices.Clone(c.seen.Scope.Vantages)
	out.Scope.Vantages[0].Node = own.Name
	out.Planned, out.Observations = runner.Planned{}, nil
	for look := range c.seen.Planned {
		out.Planned[look] = nil
	}
	alone := strings.NewReplacer(c.self.Name, own.Name, c.self.Address.String(), own.Address.String(), "mbox1", own.Name[:8])
	add := func(o checks.Observation) {
		o.Vantage = own.Name
		out.Observations = append(out.Observations, o)
		look := o.Subject + "." + o.Kind
		out.Planned[look] = append(out.Planned[look], runner.Target{Name: o.Target.Name, Node: o.Target.Node, Address: o.Target.Address})
	}
	for _, o := range c.seen.Observations {
		if o.Target.Node == c.peer.Name {
			for j, other := range c.nodes {
				o.Target.Name, o.Target.Node, o.Target.Address = other.Name, other.Name, other.Address.String()
				if o.Kind == "node" {
					o.Data = c.echoes[(i*j)%len(c.echoes)]
				}
				if j != i {
					add(o)
				}
			}
		}
		if o.Target.Node != "" && o.Target.Node != c.self.Name {
			continue
		}
		o.Target.Name, o.Target.Node, o.Target.Address = alone.Replace(o.Target.Name), alone.Replace(o.Target.Node), alone.Replace(o.Target.Address)
		switch o.Subject + "." + o.Kind {
		case "hosts.file", "dns.hosts", "dns.resolver":
			o.Data = c.among(o.Data, alone)
		default:
			if o.Data != nil {
				o.Data = json.RawMessage(alone.Replace(string(o.Data)))
			}
		}
		add(o)
	}
	add(c.neighbours(i))
	return out
}

// neighbours is the ARP table of a node, which those of the demo do not have.
func (c crowd) neighbours(i int) checks.Observation {
	hardware := func(node int) string { return fmt.Sprintf("02:00:00:00:%02x:%02x", node/256, node%256) }
	var others []string
	for j, n := range c.nodes {
		if j != i {
			others = append(others, hardware(j)+" "+n.Address.String())
		}
	}
	return checks.Observation{Subject: "network", Kind: "neighbours", Data: fmt.Appendf(nil, `{"own":[%q],"others":%q}`, hardware(i), strings.Join(others, ", "))}
}

// among is a document with all nodes in the place of this one, and none in that of the peer.
func (c crowd) among(document json.RawMessage, renamed *strings.Replacer) json.RawMessage {
	var value any
	if json.Unmarshal(document, &value) != nil {
		return document
	}
	out, _ := json.Marshal(c.spread(value, renamed))
	return out
}

// about says whether a text is about a node.
func about(n platform.Node, text string) bool {
	return strings.Contains(text, n.Name) || strings.Contains(text, n.Address.String())
}

// each is a text about this node, once for every node.
func (c crowd) each(text string) []string {
	if known, ok := c.known[text]; ok {
		return known
	}
	out := make([]string, len(c.nodes))
	for j, other := range c.nodes {
		out[j] = strings.NewReplacer(c.self.Name, other.Name, c.self.Address.String(), other.Address.String(), "mbox1", other.Name[:8]).Replace(text)
	}
	c.known[text] = out
	return out
}

// scattered has other round trips.
func scattered(data json.RawMessage, n int) json.RawMessage {
	times := regexp.MustCompile(`"(min|avg|max)":\d+`)
	at := 0
	return times.ReplaceAllFunc(data, func([]byte) []byte {
		at++
		return fmt.Appendf(nil, `"%s":%d`, []string{"min", "avg", "max"}[at-1], 100_000*(at+n%[]int{2, 3, 7}[at-1]))
	})
}

// spread puts all nodes in the place of this one: in the lines of a file, the objects of a
// list and the keys of an object.
func (c crowd) spread(value any, renamed *strings.Replacer) any {
	switch v := value.(type) {
	case string:
		if !strings.Contains(v, "\n") {
			return renamed.Replace(v)
		}
		var lines strings.Builder
		for line := range strings.Lines(v) {
			if about(c.self, line) {
				lines.WriteString(strings.Join(c.each(line), ""))
			} else if !about(c.peer, line) {
				lines.WriteString(line)
			}
		}
		return lines.String()
	case []any:
		out := []any{}
		for _, e := range v {
			text, _ := json.Marshal(e)
			_, word := e.(string)
			switch own := about(c.self, string(text)); {
			case own && (!word || strings.Count(e.(string), " ") == 2):
				for _, one := range c.each(string(text)) {
					out = append(out, json.RawMessage(one))
				}
			case own || !about(c.peer, string(text)):
				out = append(out, c.spread(e, renamed))
			}
		}
		return out
	case map[string]any:
		out := map[string]any{}
		for key, e := range v {
			switch text, _ := json.Marshal([]any{key, e}); {
			case about(c.self, key):
				for _, one := range c.each(string(text)) {
					var pair []json.RawMessage
					_ = json.Unmarshal([]byte(one), &pair)
					var name string
					_ = json.Unmarshal(pair[0], &name)
					out[name] = pair[1]
				}
			case !about(c.peer, key):
				out[key] = c.spread(e, renamed)
			}
		}
		return out
	}
	return value
}

// Counting the passes of many nodes gives the findings that listing each gives: those of the few
// that saw something else, too.
func TestSlowWhatManySawIsJudgedForEach(t *testing.T) { judgedForEach(t, "a few others") }

// So it is when much is wrong.
func TestSlowManyFaultsAreJudgedForEach(t *testing.T) {
	judgedForEach(t, "no PTR records, and a fifth of the nodes is dead")
}

func judgedForEach(t *testing.T, name string) {
	t.Helper()
	suite := catalogue(t)
	var seen []runner.Node
	demotest.Bubble(t, func(t *testing.T) {
		p := demotest.Start(t, demo.Options{})
		seen = p.ObserveFrom(t.Context(), suite, []string{"mbox1.example.com"}, runner.Options{})
	})
	const most = 72 // enough that passes are counted: there are more than checks.Listed ways between them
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
			switch fmt.Sprint(node, " ", o.Target.Node) { // of one node only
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
	crowd := newCrowd(seen[0], most)
	crowd.nodes[9].Components = append(slices.Clone(crowd.self.Components), platform.Mesh) // others need more of its ports
	var files bytes.Buffer
	for i := range most {
		n := crowd.node(i)
		if i == 10 { // where connections must not be refused any more
			n.Scope.Vantages[0].Phase = checks.Health
		}
		for k := range n.Observations {
			change(i, &n.Observations[k])
		}
		require.NoError(t, runner.Write(&files, n))
	}
	nodes, err := new(runner.Reader).Read("files", &files)
	require.NoError(t, err)
	f := newFlags(suite)
	counted, others := said(t, f, nodes)
	f.everyPass = true
	passes, each := said(t, f, nodes)
	require.Equal(t, passes, counted)
	require.Equal(t, each, others)
	require.Greater(t, len(others), 5)
}

// said is how many checks pass, and how many nodes say anything else.
func said(t *testing.T, f *flags, nodes []runner.Node) (passes int, others map[string]int) {
	t.Helper()
	record, err := runner.Merge(nodes)
	require.NoError(t, err)
	record.Scope.Settings = demo.Settings()
	r := f.judged(record)
	others = map[string]int{}
	for _, found := range r.Findings {
		if found.Status == checks.Pass {
			continue
		}
		more := 0 // nodes that say the same
		if _, from, merged := strings.Cut(found.Evidence["from"], " and "); merged {
			_, err := fmt.Sscanf(from, "%d other nodes", &more)
			require.NoError(t, err)
		}
		others[fmt.Sprintf("%s %s %s %s", found.Status, found.Check, found.Target, found.Message)] += 1 + more
	}
	return r.Summary.Pass, others
}

// BenchmarkJudgePlatform reads what every node of a large platform saw, judges it and reports.
func BenchmarkJudgePlatform(b *testing.B) {
	suite := catalogue(b)
	p, err := demo.Start(demo.Options{})
	require.NoError(b, err)
	defer p.Close()
	seen := p.ObserveFrom(b.Context(), suite, []string{"mbox1.example.com"}, runner.Options{})
	for _, n := range []int{15, 100, 300, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			crowd, files := newCrowd(seen[0], n), []string{}
			for i := range n {
				file, err := os.Create(filepath.Join(b.TempDir(), "node.json"))
				require.NoError(b, err)
				require.NoError(b, runner.Write(file, crowd.node(i)))
				require.NoError(b, file.Close())
				files = append(files, file.Name())
			}
			f := newFlags(suite)
			for b.Loop() {
				before := processorTime(b)
				record, err := f.read(nil, files)
				require.NoError(b, err)
				record.Scope.Settings = demo.Settings()
				r := f.judged(record)
				var memory runtime.MemStats
				runtime.ReadMemStats(&memory)
				b.ReportMetric(float64(memory.HeapSys)/1e6, "MB-heap")
				b.ReportMetric(float64(r.Summary.Pass), "passed")
				b.ReportMetric(float64(r.Summary.Fail+r.Summary.Warn+r.Summary.Unknown), "others")
				b.ReportMetric(size(b, report.JUnit, r), "MB-junit")
				b.ReportMetric(size(b, report.JSON, r), "MB-json")
				b.ReportMetric((processorTime(b) - before).Seconds(), "s-CPU")
			}
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

func size(b *testing.B, write func(io.Writer, report.Report) error, r report.Report) float64 {
	var out bytes.Buffer
	require.NoError(b, write(&out, r))
	return float64(out.Len()) / 1e6
}
