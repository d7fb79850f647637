package runner

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/words/english"
	"carbonio-check/platform"
)

var testStart = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// newNodeRun returns the run of a node that observed two targets.
func newNodeRun(name string) Node {
	node := Node{
		Run: RunInfo{ID: "run of " + name, Tool: "0.2", Started: testStart, Took: time.Second},
		Scope: checks.Scope{
			Release:  platform.Release25_6,
			Vantages: []checks.Vantage{{Node: name, Phase: checks.Preinstall, Release: platform.Release25_6}},
		},
		Planned: PlannedTargets{"m.look": {{Name: "t0", Node: "svc1", Address: "10.0.0.1:1"}, {Name: "t1"}}},
	}

	for _, t := range node.Planned["m.look"] {
		node.Observations = append(node.Observations, checks.Observation{
			Subject: "m",
			Kind:    "look",
			Vantage: name,
			At:      testStart,
			Data:    json.RawMessage(`{"a":1}`),
			Target:  checks.Target[json.RawMessage]{Name: t.Name, Node: t.Node, Address: t.Address},
		})
	}

	return node
}

func writeFile(t testing.TB, nodes ...Node) string {
	t.Helper()
	var output bytes.Buffer
	for _, n := range nodes {
		require.NoError(t, WriteObservations(&output, n))
	}
	return output.String()
}

func readFile(t testing.TB, text string) []Node {
	t.Helper()
	nodes, err := new(Reader).Read("f", strings.NewReader(text))
	require.NoError(t, err)
	return nodes
}

func readAndMerge(t testing.TB, text string) MergedRun {
	t.Helper()
	r, err := Merge(readFile(t, text))
	require.NoError(t, err)
	return r
}

func TestObservationsFileRoundTrip(t *testing.T) {
	node := newNodeRun("n1")
	node.Asked = Selection{requested: []string{"m"}, dependencies: []string{"n.a"}}.WithKind(runkind.Outages)
	node.Settings = map[string]json.RawMessage{"policy.mtu": json.RawMessage("9000")}
	got := readFile(t, writeFile(t, node, newNodeRun("n2")))

	require.Len(t, got, 2)
	assert.Empty(t, got[0].Fault)
	assert.Equal(t, node.Observations, got[0].Observations)
	assert.Equal(t, node.Run, got[0].Run)
	assert.Equal(t, node.Asked, got[0].Asked)
	assert.Equal(t, PlannedTargets{"m.look": nil}, got[0].Planned, "planned targets are read only if some are missing")
	assert.Equal(t, node.Settings, got[0].Settings)
	assert.Equal(t, "n2", got[1].Name())
}

// The writer must reject every line that the reader would reject.
func TestSlowALineThatIsTooLongIsNotWritten(t *testing.T) {
	node := newNodeRun("n1")
	node.Observations[0].Data = json.RawMessage(`"` + strings.Repeat("x", maxFileLineBytes) + `"`)
	assert.ErrorContains(t, WriteObservations(&bytes.Buffer{}, node), "but the limit")
	node.Observations[0].Data = json.RawMessage(`"` + strings.Repeat("x", MaxObservationBytes-2) + `"`)
	assert.Empty(t, readFile(t, writeFile(t, node))[0].Fault)
}

func TestReadRefuses(t *testing.T) {
	tests := map[string]struct{ text, err string }{
		"empty":       {"", "f: the file contains no observations"},
		"no header":   {"{}\n", "f:1: not an observations file"},
		"schema":      {`{"schema":"x/v9"}`, `f:1: unsupported schema "x/v9"`},
		"version 1":   {`{"schema":"carbonio-check/observations/v1"}`, "f:1: unreadable header"},
		"version 2":   {`{"schema":"carbonio-check/observations/v2"}`, "observations format version 2 does not exist"},
		"no vantages": {`{"schema":"` + Schema + `","node":"n1","scope":{}}`, "f:1: unreadable header"},
		"endless":     {strings.Repeat("x", maxFileLineBytes+1), "f:1: not an observations file"},
		"no name": {
			strings.ReplaceAll(writeFile(t, newNodeRun("n1")), `"n1"`, `""`),
			"the header has no node name",
		},
		"no phase": {
			strings.Replace(writeFile(t, newNodeRun("n1")), `"preinstall"`, `"holiday"`, 1),
			`the phase "holiday" does not exist`,
		},
		"a long name": {
			strings.Replace(writeFile(t, newNodeRun("n1")), `"0.2"`, `"`+strings.Repeat("x", 300)+`"`, 1),
			"the run ID is not valid",
		},
	}

	for name, test := range tests {
		_, err := new(Reader).Read("f", strings.NewReader(test.text))
		assert.ErrorContains(t, err, test.err, name)
	}
}

// Damage to one node's section is reported, and does not affect other nodes.
func TestDamagedFileAffectsOnlyItsNode(t *testing.T) {
	intact := writeFile(t, newNodeRun("n1"))
	lines := strings.SplitAfter(strings.TrimSuffix(intact, "\n"), "\n")
	head := strings.Join(lines[:3], "")

	tests := map[string]struct {
		text, fault string
		left        int // left is the number of observations that can still be judged.
	}{
		"cut after a line":      {head + lines[3], "the file is truncated", 1},
		"cut before any":        {head, "the file is truncated", 0},
		"cut within a line":     {head + lines[3] + lines[4][:20] + "\n", "the file is truncated", 1},
		"cut, and no line end":  {head + lines[3] + lines[4][:20] + "«", "the file is truncated", 1},
		"a line is missing":     {head + lines[4] + lines[5], "the number of records is 1, but 2 were written", 0},
		"a value was changed":   {strings.Replace(intact, `{"a":1}`, `{"a":2}`, 1), "modified after it was written", 0},
		"the header changed":    {strings.Replace(intact, `"preinstall"`, `"health"`, 1), "modified after it was written", 0},
		"a line is there twice": {head + lines[3] + lines[3] + lines[4] + lines[5], "appears twice", 0},
		"cut, and a line twice": {head + lines[3] + lines[3], "appears twice", 0},
		"another node's line":   {head + strings.Replace(lines[3], `"n1"`, `"n2"`, 1) + lines[5], "is mixed with", 0},
		"garbage":               {head + "\x00\x01\n" + lines[5], "not a valid record", 0},
		"an unreadable end":     {head + lines[3] + lines[4] + `{"trailer":3}`, "last line is unreadable", 0},
		"countless nodes": {
			strings.Replace(intact, `{"a":1}`,
				`{"a":1},"alike":"`+strings.Repeat("n 10.0.0.1, ", maxTargetsPerNode)+`"`, 1),
			"limit of 100000 targets",
			0,
		},
		"a giant platform": {
			strings.Replace(intact, `"nodes":null`, `"nodes":[`+strings.Repeat(`{},`, MaxNodes)+`{}]`, 1),
			"limit of 10000 nodes",
			0,
		},
		"an endless line": {head + lines[3] + strings.Repeat("x", maxFileLineBytes+1), "a line exceeds the limit", 0},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			text, glued := strings.CutSuffix(test.text, "«")
			if !glued {
				text = strings.TrimSuffix(text, "\n") + "\n"
			}

			run := readAndMerge(t, text+writeFile(t, newNodeRun("n2")))
			require.NotEmpty(t, run.Notes)
			assert.Contains(t, run.Notes[0], test.fault)
			assert.True(t, run.Partial)

			complete, missing := 0, 0
			for _, observation := range run.Observations {
				switch {
				case observation.Vantage == "n2":
					assert.Nil(t, observation.Unseen, "the section of n2 is intact")
				case observation.Unseen == nil:
					complete++

				default:
					missing++
					assert.Equal(t, checks.CodeObservationMissing, observation.Unseen.Code)
				}
			}

			assert.Equal(t, test.left, complete)

			if strings.Contains(test.fault, "the file is truncated") {
				assert.Equal(t, 2-test.left, missing, "each planned target has an observation")
			} else {
				assert.Equal(t, 1, missing, "one probe error replaces all observations")
			}
		})
	}
}

// Input that expands to a thousand times its size is not read to the end.
func TestSlowReadingIsBounded(t *testing.T) {
	header, _, _ := strings.Cut(writeFile(t, newNodeRun("n1")), "\n")
	tests := map[string]string{
		strings.Repeat("\n", maxTargetsPerNode+2): "f:100001: the file has more than 100000 empty lines",
		strings.Repeat(header+"\n", MaxNodes+2):   "f:10001: the file contains observations of more than 10000 nodes",
		writeFile(t, newNodeRun("n1")) +
			strings.Repeat("\n", maxTargetsPerNode+2): "f:100007: the file has more than 100000 empty lines",
	}

	for text, want := range tests {
		_, err := new(Reader).Read("f", strings.NewReader(text))
		require.ErrorContains(t, err, want)
	}
}

// If a file ends before its plan, none of the node's checks can pass.
func TestFileTruncatedBeforeItsPlanIsUnknown(t *testing.T) {
	lines := strings.SplitAfter(writeFile(t, newNodeRun("n1")), "\n")
	for n := range 3 {
		r := readAndMerge(t, strings.Join(lines[:n+1], ""))
		got := Judge(newSuite(t, newModule(nil, newCheck("m.a", newProbe(0, observeConstant)))), r).Findings
		require.Len(t, got, 1)
		assert.Equal(t, checks.Unknown, got[0].Status)
		assert.Contains(t, got[0].Message.String(), "the file is truncated")
	}
}

// Identical results for many nodes are written once, and no node is lost.
func TestIdenticalObservationsAreDeduplicated(t *testing.T) {
	probe := newProbe(0, observeConstant)
	node := newNodeRun("n1")
	node.Planned = PlannedTargets{"m.look": {}}
	node.Observations = nil

	for i, data := range []string{"1", "2", "1", "1", "2"} {
		name := fmt.Sprintf("mbox%d", 5-i)
		node.Planned["m.look"] = append(node.Planned["m.look"], PlannedTarget{name, name, "10.0.0.1"})

		node.Observations = append(node.Observations, checks.Observation{
			Subject: "m",
			Kind:    "look",
			Vantage: "n1",
			At:      testStart.Add(time.Duration(i)),
			Took:    time.Duration(i),
			Data:    json.RawMessage(data),
			Target:  checks.Target[json.RawMessage]{Name: name, Node: name, Address: "10.0.0.1"},
		})
	}

	text := writeFile(t, node)
	assert.Equal(t, 2, strings.Count(text, `{"subject"`))

	var names []string
	for s := range probe.Results(checks.NewObservations(readFile(t, text)[0].Observations)) {
		names = append(names, s.Target.Name+" "+s.Target.Address)
	}

	assert.Equal(t, []string{"mbox1 10.0.0.1", "mbox2 10.0.0.1", "mbox3 10.0.0.1", "mbox4 10.0.0.1", "mbox5 10.0.0.1"},
		names)

	r := readAndMerge(t, text[:strings.Index(text, `{"subject":"m","kind":"look","target":{"name":"mbox4"`)])

	missing := 0
	for _, o := range r.Observations {
		if o.Unseen != nil {
			missing++
		}
	}

	assert.Equal(t, 2, missing, "the targets that were cut off have a probe error")
}

// Data that several nodes share is decoded once, and each node still gets all of it.
func TestReaderSharesIdenticalData(t *testing.T) {
	one, two := newNodeRun("n1"), newNodeRun("n2")
	common := json.RawMessage(`{"a":"` + strings.Repeat("x", 2*minCachedObservationBytes) + `"}`)

	for _, n := range []Node{one, two} {
		n.Observations[0].Data = common
	}

	two.Observations[0].Target.Ask = json.RawMessage(`{"b":1,"data":2}`)
	got := readFile(t, writeFile(t, one, two, one))

	for i, want := range []Node{one, two, one} {
		assert.Empty(t, got[i].Fault)
		assert.Equal(t, want.Observations, got[i].Observations)
	}

	three := newNodeRun("n3")
	three.Observations[0].Data = common
	got = readFile(t, strings.Replace(writeFile(t, one, three), `{"subject"`, `{"subject`, 1))
	assert.NotEmpty(t, got[0].Fault)
	assert.Equal(t, three.Observations, got[1].Observations, "an invalid line does not affect other nodes")
}

// A line outside any section is reported, and no node's observations are lost.
func TestStrayLinesAffectNoNode(t *testing.T) {
	one, two := writeFile(t, newNodeRun("n1")), writeFile(t, newNodeRun("n2"))

	tests := map[string]struct{ text, err string }{
		"before": {"garbage\n" + one + two, "f:1: not an observations file"},
		"between": {
			one + "garbage\nmore of it\n" + two,
			"f:7: unexpected data follows the observations of n1",
		},
		"endless":      {one + strings.Repeat("x", maxFileLineBytes+1) + "\n" + two, "f:7: unexpected data follows"},
		"a cut header": {one + two[:70] + two, "f:7: unreadable header"},
		"a bad header": {one + `{"schema":"x/v9"}` + "\n{}\n" + two, `f:7: unsupported schema "x/v9"`},
	}

	for name, test := range tests {
		nodes, err := new(Reader).Read("f", strings.NewReader(test.text))
		require.ErrorContains(t, err, test.err, name)
		assert.Equal(t, 1, strings.Count(err.Error(), "f:"), "%s: the error is reported once", name)
		require.Len(t, nodes, 2, name)
		assert.Empty(t, nodes[0].Fault, name)
		assert.Empty(t, nodes[1].Fault, name)
	}
}

// Editors and terminals add white space, which must not damage a file.
func TestBlanksDoNotMatter(t *testing.T) {
	text := "\ufeff" + strings.ReplaceAll(writeFile(t, newNodeRun("n1")), "\n", " \r\n\n")
	assert.Empty(t, readFile(t, text)[0].Fault)
}

func TestFileThatIsNotTextIsNamed(t *testing.T) {
	for content, want := range map[string]string{
		"{\x00}\x00\n\x00{\x00":  "f has a NUL byte at line 1, column 2; save the file in UTF-8 encoding, or retype that line",
		"\x1f\x8b\x08\x00\n\xff": "f: the file is compressed; decompress it with gunzip first",
	} {
		_, err := new(Reader).Read("f", strings.NewReader(content))
		assert.EqualError(t, err, want)
	}
}

// A probe that is missing from the plan makes its check unknown. A planned probe without targets does not.
func TestUnplannedProbeIsUnknown(t *testing.T) {
	node := newNodeRun("n1")
	node.Observations = nil

	tests := map[string]PlannedTargets{
		"carbonio-check 0.2 did not run this check": {},
		"nothing to check":                          {"m.look": {}},
		"not checked because the data file of n1 is incomplete; the file is truncated (its last line is missing)": {"m.plan": {{Name: "look"}}},
	}

	for message, planned := range tests {
		node.Planned = planned
		text := writeFile(t, node)
		if planned["m.plan"] != nil {
			text = text[:strings.Index(text, `{"trailer"`)]
		}

		r := readAndMerge(t, text)
		got := Judge(newSuite(t, newModule(nil, newCheck("m.a", newProbe(0, observeConstant)))), r).Findings
		require.Len(t, got, 1)
		assert.Equal(t, message, got[0].Message.String())
	}
}

func TestTargetsWithDifferentAddressesAreDistinct(t *testing.T) {
	node := newNodeRun("n1")
	node.Planned = PlannedTargets{"m.look": {{Name: "t0", Address: "10.0.0.1:1"}, {Name: "t0", Address: "10.0.0.2:1"}}}
	node.Observations = node.Observations[:1]
	node.Observations[0].Target = namedTarget("t0")
	node.Observations[0].Target.Address = "10.0.0.2:1"
	text := writeFile(t, node)
	r := readAndMerge(t, text[:strings.Index(text, `{"trailer"`)])

	require.Len(t, r.Observations, 2)
	assert.Equal(t, "10.0.0.1:1", r.Observations[1].Target.Address)
	assert.Equal(t, checks.CodeObservationMissing, r.Observations[1].Unseen.Code)
}

// Observations that this version cannot decode are reported, not silently dropped.
func TestUnknownProbeKindsAreNoted(t *testing.T) {
	n := newNodeRun("n1")
	n.Observations[0].Kind = "later"
	run := readAndMerge(t, writeFile(t, n))
	assert.False(t, run.Partial)

	run.NoteIncompatibilities(newSuite(t, newModule(nil, newCheck("m.a", newProbe(0, observeConstant)))), "0.3")
	assert.True(t, run.Partial)
	assert.Equal(t, []string{"n1: ignored 1 observation that this version cannot read (written by version 0.2)"},
		run.Notes)
}

// The beginning of a file must not pass for a healthy platform.
func TestObservationsMissingFromACutFileAreUnknown(t *testing.T) {
	probe := newProbe(0, observeConstant)
	check := newCheck("m.a", probe)

	module := &checks.Module{
		Name:   "m",
		Checks: []*checks.Check{check},
		Judge: func(_ checks.Scope, observations checks.Observations) (findings []checks.Finding, _ []checks.Cluster) {
			for result := range probe.Results(observations) {
				if _, ok := result.Data(); ok {
					findings = append(findings, check.Pass(result, result.Target.Name, "seen"))
				} else {
					findings = append(findings, check.UnknownFromProbe(result, result.Target.Name))
				}
			}

			return findings, nil
		},
	}

	lines := strings.SplitAfter(writeFile(t, newNodeRun("n1")), "\n")
	got := Judge(newSuite(t, module), readAndMerge(t, strings.Join(lines[:4], "")))
	assert.Equal(t, VerdictUndetermined, got.Verdict)
	require.Len(t, got.Findings, 2)
	assert.Equal(t, checks.Pass, got.Findings[0].Status)
	assert.Equal(t, checks.Unknown, got.Findings[1].Status)
	assert.Contains(t, got.Findings[1].Message.String(), "the file is truncated")
	assert.Equal(t, VerdictReady, Judge(newSuite(t, module), readAndMerge(t, strings.Join(lines, ""))).Verdict)
}

// A check that was selected only on other nodes is unknown on this one.
func TestCheckNotSelectedOnOneNodeIsUnknown(t *testing.T) {
	probe := newProbe(0, observeConstant)
	checkA, checkB := newCheck("m.a", probe), newCheck("m.b", probe)
	one := newNodeRun("n1")
	one.Asked = Selection{requested: []string{"m.a"}}
	r := readAndMerge(t, writeFile(t, one, newNodeRun("n2")))
	got := map[string]string{}
	judge := constantJudge(checkA.Pass(fromVantage("n1"), "x", "p"), checkA.Pass(fromVantage("n2"), "x", "p"),
		checkB.Pass(fromVantage("n2"), "x", "p"))

	for _, f := range Judge(newSuite(t, newModule(judge, checkA, checkB)), r).Findings {
		got[f.Check.ID+" "+f.Vantage] = string(f.Status) + " " + f.Message.String()
	}

	assert.Equal(t, map[string]string{
		"m.a n1": "pass p", "m.a n2": "pass p", "m.b n2": "pass p",
		"m.b n1": "unknown the check was not selected on n1",
	}, got)
}

func TestMerge(t *testing.T) {
	run := readAndMerge(t, writeFile(t, newNodeRun("N2."), newNodeRun("n1")))
	assert.Equal(t, []string{"n1", "n2"}, []string{run.Scope.Vantages[0].Node, run.Scope.Vantages[1].Node},
		"node names are normalised")
	assert.Empty(t, run.Notes)

	_, err := Merge(readFile(t, writeFile(t, newNodeRun("n1"), newNodeRun("N1"))))
	require.ErrorContains(t, err, "n1 appears in two runs")

	run = readAndMerge(t, writeFile(t, newNodeRun("n1"), newNodeRun("n1")))
	assert.Len(t, run.Scope.Vantages, 1, "the same file, given twice")
	assert.Contains(t, run.Notes[0], "is a duplicate")

	_, err = Merge(nil)
	require.ErrorContains(t, err, "no observations")
}

// A node with another inventory or upgrade target is unknown. The others are judged by the majority's.
func TestNodeWithAnotherSetupIsUnknown(t *testing.T) {
	probe := newProbe(0, observeConstant)
	check := newCheck("m.a", probe)
	judge := func(_ checks.Scope, observations checks.Observations) (findings []checks.Finding, _ []checks.Cluster) {
		for result := range probe.Results(observations) {
			findings = append(findings, check.Pass(result, result.Target.Name, "seen"))
		}
		return findings, nil
	}

	suite := newSuite(t, &checks.Module{Name: "m", Checks: []*checks.Check{check}, Judge: judge})
	inventoryNodes := []platform.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
	inventory := func(group string) platform.Topology {
		return platform.Topology{
			Nodes:     inventoryNodes,
			Inventory: &platform.Inventory{File: "inventory", Groups: []platform.InventoryGroup{{Name: group}}},
		}
	}

	tests := map[string]struct {
		change func(*Node) // change is applied to n1, the first node.
		want   string
	}{
		"another inventory": {
			func(n *Node) { n.Scope.Topology = inventory("other") },
			"the node was observed with a different inventory than n2; observe both with the same inventory",
		},
		"another upgrade": {
			func(n *Node) { n.Scope.Upgrade = platform.Newest },
			"the node was not observed for the same upgrade as n2; observe both with the same --phase and --to",
		},
	}

	for name, test := range tests {
		nodes := []Node{newNodeRun("n1"), newNodeRun("n2"), newNodeRun("n3")}
		for i := range nodes {
			nodes[i].Scope.Topology = inventory("kafka")
		}

		test.change(&nodes[0])
		run := readAndMerge(t, writeFile(t, nodes...))
		assert.Equal(t, "kafka", run.Scope.Topology.Inventory.Groups[0].Name, name)
		assert.Zero(t, run.Scope.Upgrade, name)
		assert.Equal(t, []string{"f (node n1): " + test.want}, run.Notes, name)

		got := Judge(suite, run)
		assert.Equal(t, VerdictUndetermined, got.Verdict, name)

		statuses := map[string]string{}
		for _, f := range got.Findings {
			statuses[f.Vantage+" "+string(f.Status)] = f.Message.String()
		}

		assert.Equal(t, map[string]string{
			"n1 unknown": "not checked because the data file of n1 cannot be used (" + test.want + ")",
			"n2 pass":    "seen",
			"n3 pass":    "seen",
		}, statuses, name)

		run, err := Merge(nodes[:2])
		require.NoError(t, err)
		assert.Contains(t, run.Notes[0], "inventory and upgrade target of n2 and of n1, so those of n1 are used",
			"%s: a tie is named", name)
		assert.True(t, run.Partial)
	}
}

func TestDamagedFilesHaveNoSayInTheInventory(t *testing.T) {
	fileOf := func(name string) string {
		node := newNodeRun(name)
		node.Scope.Topology = platform.Topology{
			Nodes:     []platform.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}},
			Inventory: &platform.Inventory{File: "inventory", Groups: []platform.InventoryGroup{{Name: "kafka"}}},
		}
		return writeFile(t, node)
	}
	dropTrailer := func(file string) string { return file[:strings.Index(file, `{"trailer"`)] }

	for name, damage := range map[string]func(string) string{
		"another group":       strings.NewReplacer(`"kafka"`, `"other"`).Replace,
		"another node":        strings.NewReplacer(`{"name":"n3"`, `{"name":"n4"`).Replace,
		"another release":     strings.NewReplacer(`"25.6"`, `"25.9"`).Replace,
		"a broken topology":   strings.NewReplacer(`{"topology":`, `{"topology":[`).Replace,
		"edited and then cut": func(file string) string { return dropTrailer(strings.ReplaceAll(file, `"kafka"`, `"other"`)) },
	} {
		run := readAndMerge(t, damage(fileOf("n1"))+damage(fileOf("n2"))+fileOf("n3"))

		assert.Equal(t, readFile(t, fileOf("n3"))[0].Scope.Topology, run.Scope.Topology, name)
		assert.Equal(t, platform.Release25_6, run.Scope.Release, name)
		require.Len(t, run.Notes, 2, name)
		assert.Empty(t, run.nodes["n3"].Fault, name)
		if name != "edited and then cut" {
			assert.Regexp(t, "node n1.*(modified|unreadable)", run.Notes[0], name)
		}
	}

	modified := strings.ReplaceAll(fileOf("n1"), `"kafka"`, `"other"`)
	run := readAndMerge(t, modified+dropTrailer(fileOf("n2")))
	assert.Equal(t, "kafka", run.Scope.Topology.Inventory.Groups[0].Name, "a truncated file counts if none is intact")
}

// A node that the inventory lacks is named in a note, and not judged.
func TestNodeOutsideTheInventoryIsNotJudged(t *testing.T) {
	nodes := []Node{newNodeRun("n1"), newNodeRun("stranger")}
	for i := range nodes {
		nodes[i].Scope.Topology = platform.Topology{
			Inventory: &platform.Inventory{},
			Nodes:     []platform.Node{{Name: "n1"}},
		}
	}

	run, err := Merge(nodes)
	require.NoError(t, err)
	assert.Len(t, run.Scope.Vantages, 1)
	assert.True(t, run.Partial)
	assert.Contains(t, run.Notes[0], "stranger is not in the inventory")

	_, err = Merge(nodes[1:])
	require.ErrorContains(t, err, "none of the observed nodes")
}

// A node without the inventory has not probed the rest of the platform.
func TestNodeObservedWithoutTheInventoryIsNotJudged(t *testing.T) {
	nodes := []Node{newNodeRun("n1"), newNodeRun("n2")}
	both := []platform.Node{{Name: "n1"}, {Name: "n2"}}
	nodes[0].Scope.Topology = platform.Topology{Inventory: &platform.Inventory{}, Nodes: both}
	nodes[1].Scope.Topology = platform.Topology{Nodes: both[1:]}
	run, err := Merge(nodes)
	require.NoError(t, err)

	assert.Len(t, run.Scope.Vantages, 1)
	assert.True(t, run.Partial)
	assert.Equal(t, []string{"n2 was observed without the inventory that the other nodes used, so its data is ignored"}, run.Notes)
}

func TestPlatformReleaseIsTheMajorityRelease(t *testing.T) {
	majority := func(releases ...platform.Release) string {
		var vantages []checks.Vantage
		for _, r := range releases {
			vantages = append(vantages, checks.Vantage{Release: r})
		}
		return majorityRelease(vantages).String()
	}

	assert.Equal(t, "25.6", majority(platform.Release25_9, platform.Release25_6, platform.Release25_6))
	assert.Equal(t, "25.9", majority(platform.Release25_9, platform.Release25_6))

	nodes := []Node{newNodeRun("n1"), newNodeRun("n2"), newNodeRun("n3")}
	nodes[1].Scope.Vantages[0].Release = platform.Release26_6
	r, err := Merge(nodes)
	require.NoError(t, err)
	assert.Equal(t, platform.Release25_6, r.Scope.Release)
	assert.Equal(t, platform.Release26_6, r.Scope.Vantages[1].Release, "each node keeps its own release")
}

// The judging machine's thresholds apply. A note names the files that were made with other thresholds.
func TestDifferingSettingsAreNoted(t *testing.T) {
	mtu := &checks.Setting[int]{Key: "policy.mtu", Default: 1500, Within: checks.Between(68, 9000), Doc: "d"}
	m := newModule(nil, newCheck("m.a", newProbe(0, observeConstant)))
	m.Settings = []checks.AnySetting{mtu}
	suite := newSuite(t, m)
	lax := checks.Scope{Settings: checks.Settings{"policy.mtu": 68}}
	nodes := []Node{newNodeRun("n1"), newNodeRun("n2")}
	nodes[0].Settings = UserSettings(suite, lax)
	run := readAndMerge(t, writeFile(t, nodes...))
	assert.Equal(t, 1500, mtu.Value(run.Scope), "settings are not taken from a file")

	run.NoteIncompatibilities(suite, "0.3")
	require.Len(t, run.Notes, 1)
	assert.Equal(t, "n1 was observed with settings that differ from the current ones: policy.mtu", run.Notes[0])

	run = readAndMerge(t, writeFile(t, nodes...))
	run.Scope.Settings = lax.Settings
	run.NoteIncompatibilities(suite, "0.3")
	assert.Contains(t, run.Notes[0], "n2 was observed")

	nodes[1].Settings = nodes[0].Settings
	run = readAndMerge(t, writeFile(t, nodes...))
	run.NoteIncompatibilities(suite, "0.3")
	assert.Equal(t, []string{"n1, n2 were observed with settings that differ from the current ones: policy.mtu"},
		run.Notes, "one note names all nodes")
	assert.Equal(t, "n1, n2, n3, n4 and 1 more", english.ListUpTo([]string{"n1", "n2", "n3", "n4", "n5"}, maxNodesInNote))
}

func TestMergedTopologies(t *testing.T) {
	a := platform.Topology{Nodes: []platform.Node{{Name: "n1"}}}
	b := platform.Topology{
		Nodes: []platform.Node{{Name: "n1", Components: []platform.Component{platform.ComponentMTA}}, {Name: "n2"}},
	}

	merge := func(first, second platform.Topology) platform.Topology {
		runs := []Node{newNodeRun("n1"), newNodeRun("n2")}
		runs[0].Scope.Topology, runs[1].Scope.Topology = first, second
		reference, _ := pickRunWithMajorityInventory(runs)
		return majorityTopology(runs, reference)
	}
	assert.Equal(t, b.Nodes, merge(a, b).Nodes)

	with := platform.Topology{Inventory: &platform.Inventory{File: "i"}}
	for _, pair := range [][2]platform.Topology{{with, a}, {a, with}, {with, with}} {
		assert.Equal(t, "i", merge(pair[0], pair[1]).Inventory.File)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(writeFile(f, newNodeRun("n1"), newNodeRun("n2")))
	f.Add(strings.Replace(writeFile(f, newNodeRun("n1")), "10.0.0.1", "\x1b[2J", 1))
	suite := newSuite(f, newModule(nil, newCheck("m.a", newProbe(0, observeConstant))))

	f.Fuzz(func(t *testing.T, text string) {
		nodes, err := new(Reader).Read("f", strings.NewReader(text))
		if err != nil {
			return
		}

		run, err := Merge(nodes)
		if err != nil {
			return
		}

		run.NoteIncompatibilities(suite, "0.3")
		got := Judge(suite, run)
		for _, n := range nodes {
			if n.Fault != "" && got.Verdict == VerdictReady {
				t.Fatalf("%s has the fault %q, but the verdict is ready", n.Name(), n.Fault)
			}
		}

		_ = fmt.Sprint(got)
	})
}
