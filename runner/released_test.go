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

const recordedV1 = "testdata/released-v1.json"

// A step gives the same text for ever, whatever the newest version is: the steps after it
// rely on that.
func TestFromV1(t *testing.T) {
	text, err := os.ReadFile(recordedV1)
	require.NoError(t, err)
	var got bytes.Buffer
	for node := range strings.SplitSeq(string(text), string(anyHeader)) {
		if node == "" { // before the first
			continue
		}
		for _, line := range fromV1(bytes.Split([]byte(string(anyHeader)+strings.TrimSpace(node)), []byte("\n"))) {
			got.Write(append(line, '\n'))
		}
	}
	checkstest.Golden(t, "testdata/released-v1.as-v3.json", got.String())
}

// What the first release wrote is whole, unless it was cut within a line.
func TestReadV1(t *testing.T) {
	text, err := os.ReadFile(recordedV1)
	require.NoError(t, err)
	nodes := read(t, string(text))
	require.Len(t, nodes, 2)
	for _, n := range nodes {
		assert.Empty(t, n.Fault)
		assert.Equal(t, "0.1.0", n.Run.Tool)
	}
	assert.True(t, nodes[0].Asked.All())

	cut := read(t, string(text[:len(text)-20]))
	assert.Empty(t, cut[0].Fault)
	assert.Equal(t, "one of its lines is not an observation", cut[1].Fault)
	assert.False(t, cut[1].Cut, "what is missing is not known, so nothing of it can be judged")
}

// Whatever stands in a line, the step to version 3 neither fails nor loses it.
func FuzzFromV1(f *testing.F) {
	text, err := os.ReadFile(recordedV1)
	require.NoError(f, err)
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, string(anyHeader)) {
			f.Add(line)
		}
	}
	f.Add(`{"subject":"s3","target":{"kind":"shared"},"data":{"peers":1}}`)
	header := []byte(`{"schema":"carbonio-check/observations/v1","node":"n1","scope":{"vantages":[{"node":"n1"}]}}`)
	f.Fuzz(func(t *testing.T, line string) {
		if got := fromV1([][]byte{header, []byte(line)}); len(got) < 5 {
			t.Fatalf("%d lines", len(got))
		}
	})
}

// A file of a newer release costs itself alone.
func TestReadNewer(t *testing.T) {
	newer := strings.Replace(written(t, node("n1")), Schema, "carbonio-check/observations/v9", 1)
	nodes, err := new(Reader).Read("f", strings.NewReader(newer+written(t, node("n2"))))
	require.EqualError(t, err, "f:1: carbonio-check/observations/v9 is from a newer carbonio-check, and this one knows v3: install the newer one here to read it")
	require.Len(t, nodes, 1)
	require.Equal(t, "n2", nodes[0].Name())
}

// What an earlier release did not look for does not pass for what is not there.
func TestSince(t *testing.T) {
	l := looking(0, nothing)
	old, late := check("m.old", l), check("m.late", l)
	late.Since = "0.3"
	n := node("n1") // of 0.2
	seen := from("n1")
	m := module(said(old.Pass(seen, "", "seen"), late.Pass(seen, "", "seen")), old, late)
	got := Judge(suiteOf(t, m), merged(t, written(t, n))).Findings
	require.Len(t, got, 2)
	assert.Equal(t, checks.Pass, got[0].Status)
	assert.Equal(t, checks.Unknown, got[1].Status)
	assert.Equal(t, "was not checked by carbonio-check 0.2", got[1].Message.String())
}

// Nodes are not all upgraded at once, and 0.2.0 kept more values of an inventory, and no ranks.
func TestOneInventoryOfTwoReleases(t *testing.T) {
	inv, err := platform.ParseInventory("inventory", strings.NewReader("mtaServers:\n  hosts:\n    mta1: {pin: 7741}\n    mta2:\n"))
	require.NoError(t, err)
	now, then := inv.Topology(), inv.Topology()
	then.Inventory = inv
	for i := range inv.Groups[0].Hosts {
		inv.Groups[0].Hosts[i].Rank = 0
	}
	var file bytes.Buffer
	for name, topology := range map[string]platform.Topology{"mta1": now, "mta2": then} {
		require.NoError(t, Write(&file, Node{Scope: checks.Scope{Topology: topology, Vantages: []checks.Vantage{{Node: name, Phase: checks.Health}}}}))
	}
	nodes, err := new(Reader).Read("both", &file)
	require.NoError(t, err)
	require.Empty(t, astray(nodes[0], nodes[1]))
}
