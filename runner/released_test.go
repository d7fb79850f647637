package runner

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

const recordedV1Path = "testdata/released-v1.json"

// The output of an upgrade step must never change, because later steps rely on it.
func TestFromV1(t *testing.T) {
	text, err := os.ReadFile(recordedV1Path)
	require.NoError(t, err)

	var got bytes.Buffer
	for node := range strings.SplitSeq(string(text), string(headerPrefix)) {
		if node == "" { // The text before the first header is empty.
			continue
		}

		for _, line := range upgradeFromV1(bytes.Split([]byte(string(headerPrefix)+strings.TrimSpace(node)),
			[]byte("\n"))) {
			got.Write(append(line, '\n'))
		}
	}

	checkstest.Golden(t, "testdata/released-v1.as-v3.json", got.String())
}

// A file of the first release counts as intact, unless it is truncated within a line.
func TestReadV1(t *testing.T) {
	text, err := os.ReadFile(recordedV1Path)
	require.NoError(t, err)
	nodes := readFile(t, string(text))
	require.Len(t, nodes, 2)

	for _, n := range nodes {
		assert.Empty(t, n.Fault)
		assert.Equal(t, "0.1.0", n.Run.Tool)
	}

	assert.True(t, nodes[0].Asked.IsAll())

	cut := readFile(t, string(text[:len(text)-20]))
	assert.Empty(t, cut[0].Fault)
	assert.Equal(t, "a line is not a valid record", cut[1].Fault)
	assert.False(t, cut[1].Cut, "the file has no plan, so the missing targets are unknown")
}

// The upgrade to version 3 must neither fail nor lose a line, whatever the line holds.
func FuzzFromV1(f *testing.F) {
	text, err := os.ReadFile(recordedV1Path)
	require.NoError(f, err)

	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, string(headerPrefix)) {
			f.Add(line)
		}
	}

	f.Add(`{"subject":"s3","target":{"kind":"shared"},"data":{"peers":1}}`)
	header := []byte(`{"schema":"carbonio-check/observations/v1","node":"n1","scope":{"vantages":[{"node":"n1"}]}}`)
	f.Fuzz(func(t *testing.T, line string) {
		if got := upgradeFromV1([][]byte{header, []byte(line)}); len(got) < 5 {
			t.Fatalf("%d lines", len(got))
		}
	})
}

// A file of a newer release is rejected without affecting the other files.
func TestReadNewer(t *testing.T) {
	newer := strings.Replace(writeFile(t, newNodeRun("n1")), Schema, "carbonio-check/observations/v9", 1)
	nodes, err := new(Reader).Read("f", strings.NewReader(newer+writeFile(t, newNodeRun("n2"))))
	require.EqualError(t, err,
		"f:1: carbonio-check/observations/v9 was written by a newer carbonio-check, but this version supports only v3; upgrade carbonio-check to read it")
	require.Len(t, nodes, 1)
	require.Equal(t, "n2", nodes[0].Name())
}

// Data that an earlier release did not collect must not be mistaken for the absence of a problem.
func TestSince(t *testing.T) {
	probe := newProbe(0, observeConstant)
	oldCheck, newerCheck := newCheck("m.old", probe), newCheck("m.late", probe)
	newerCheck.Since = "0.3"
	n := newNodeRun("n1") // This run is from release 0.2.
	basis := fromVantage("n1")
	m := newModule(constantJudge(oldCheck.Pass(basis, "", "seen"), newerCheck.Pass(basis, "", "seen")), oldCheck,
		newerCheck)
	got := Judge(newSuite(t, m), readAndMerge(t, writeFile(t, n))).Findings

	require.Len(t, got, 2)
	assert.Equal(t, checks.Pass, got[0].Status)
	assert.Equal(t, checks.Unknown, got[1].Status)
	assert.Equal(t, "carbonio-check 0.2 did not run this check", got[1].Message.String())
}

func TestVersionsAreComparedByTheirNumbers(t *testing.T) {
	for _, test := range []struct {
		tool, since string
		want        checks.Status
	}{
		{"0.10.0", "0.9", checks.Pass},
		{"0.10.0-dev", "0.2", checks.Pass},
		{"0.10.0+updates.3fa2c1d0.1.2", "0.10", checks.Pass},
		{"0.9.0", "0.10", checks.Unknown},
		{"0.1.0", "0.10", checks.Unknown},
	} {
		check := newCheck("m.late", newProbe(0, observeConstant))
		check.Since = test.since
		suite := newSuite(t, newModule(constantJudge(check.Pass(fromVantage("n1"), "", "seen")), check))
		n := newNodeRun("n1")
		n.Run.Tool = test.tool

		got := Judge(suite, readAndMerge(t, writeFile(t, n))).Findings
		require.Len(t, got, 1)
		assert.Equal(t, test.want, got[0].Status, "%s, since %s", test.tool, test.since)
	}
}

// A gate that judges observations of 0.3.0 keeps its verdict when a later release adds a check.
func TestCheckThatTheObservingReleaseLacks(t *testing.T) {
	newProbeCheck := newCheck("m.new", newProbe(0, observeConstant))
	suite := newSuite(t, newModule(constantJudge(), newProbeCheck))

	for tool, want := range map[string]checks.Status{"0.2.0": checks.Unknown, "0.3.0+ba45068": checks.Skip, "0.10.0": checks.Skip} {
		n := newNodeRun("n1")
		n.Run.Tool, n.Planned, n.Observations = tool, nil, nil

		got := Judge(suite, readAndMerge(t, writeFile(t, n))).Findings
		require.Len(t, got, 1)
		assert.Equal(t, want, got[0].Status, tool)
	}
}

// Nodes may run different releases. 0.2.0 stored more of an inventory's values, and no ranks.
func TestOneInventoryOfTwoReleases(t *testing.T) {
	inv, err := platform.ParseInventory("inventory",
		strings.NewReader("mtaServers:\n  hosts:\n    mta1: {pin: 7741}\n    mta2:\n"))
	require.NoError(t, err)

	now, then := inv.Topology(), inv.Topology()
	then.Inventory = inv

	for i := range inv.Groups[0].Hosts {
		inv.Groups[0].Hosts[i].Rank = 0
	}

	var file bytes.Buffer
	for name, topology := range map[string]platform.Topology{"mta1": now, "mta2": then} {
		require.NoError(t,
			WriteObservations(&file, Node{
				Scope: checks.Scope{Topology: topology, Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}},
			}))
	}

	nodes, err := new(Reader).Read("both", &file)
	require.NoError(t, err)
	require.Empty(t, describeRunInputMismatch(nodes[0], nodes[1]))
}
