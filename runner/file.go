package runner

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Schema names the format of an observations file: JSON Lines, a Header, the topology and what
// was planned, then one checks.Observation a line, then a Trailer. Files may be
// concatenated: a header begins the next node's observations.
const Schema = "carbonio-check/observations/v3"

// maxLine bounds one line of an observations file, in bytes, for whoever writes
// and whoever reads it.
const maxLine = 16 << 20

// A Header is the first line of an observations file.
type Header struct {
	Schema  string       `json:"schema"`
	Run     Run          `json:"run"`
	Node    string       `json:"node"`              // the node that looked
	Asked   []string     `json:"asked,omitempty"`   // the subjects and checks that were asked for; empty: everything
	With    []string     `json:"with,omitempty"`    // the checks that those brought along
	Skipped []string     `json:"skipped,omitempty"` // what was left out of them
	Scope   checks.Scope `json:"scope"`             // without the topology, which is on the next line
	// Looks are the kinds that were asked for their targets: "subject.kind".
	Looks []string `json:"looks"`
	// Settings are those that the user had set, by key, to compare with those of
	// whoever judges. Judging takes none from here.
	Settings map[string]json.RawMessage `json:"settings,omitempty"`
}

// The second line and the third: each is the same on many nodes, or read only when needed.
type (
	topologyLine struct {
		Topology platform.Topology `json:"topology"`
	}
	// What the file must hold. Nodes are the targets that are a node at its address.
	plannedLine struct {
		Planned Planned                    `json:"planned"`
		Nodes   map[string]checks.NodeList `json:"nodes,omitempty"`
	}
)

// A Trailer is the last line: the file is whole when it is there and agrees.
type Trailer struct {
	Observations int    `json:"observations"`
	Digest       string `json:"digest"` // "sha256:" and hex, of all lines before it
}

// Run says which run it was.
type Run struct {
	ID          string        `json:"id"`
	Tool        string        `json:"tool"` // version of carbonio-check
	Started     time.Time     `json:"started"`
	Took        time.Duration `json:"took"` // nanoseconds
	Interrupted bool          `json:"interrupted,omitempty"`
}

// A Node is what one node saw in one run.
type Node struct {
	Run   Run
	Asked Selection
	Scope checks.Scope // of one vantage
	// Planned is what it was to look at; of a file that is whole the kinds only.
	Planned      Planned
	Settings     map[string]json.RawMessage
	Observations []checks.Observation
	// Fault is what is wrong with the file that it was read from. Of a node that
	// looked just now it is empty.
	Fault string
	// Cut: that is all that is wrong; what is there was not changed.
	Cut bool
	// File is where it was read from.
	File   string
	digest string
}

// Name is the node that looked.
func (n Node) Name() string { return n.Scope.Self().Node }

// Given are the settings that differ from their defaults, as JSON.
func Given(suite checks.Suite, scope checks.Scope) map[string]json.RawMessage {
	out := map[string]json.RawMessage{}
	for _, s := range suite.Settings() {
		key := s.About().Key
		if key == "" || !s.Given(scope) {
			continue
		}
		if raw, err := json.Marshal(scope.Settings[key]); err == nil {
			out[key] = raw
		}
	}
	return out
}

// sealed writes lines, and keeps count of them.
type sealed struct {
	w      *bufio.Writer
	digest hash.Hash
}

// line writes a value as a line that no reader would refuse.
func (s sealed) line(v any) error {
	b, err := json.Marshal(v)
	switch {
	case err != nil:
		return err
	case len(b) >= maxLine:
		return fmt.Errorf("a line of %d bytes is longer than the %d that an observations file may hold", len(b), maxLine)
	}
	b = append(b, '\n')
	s.digest.Write(b)
	_, err = s.w.Write(b)
	return err
}

// Write writes an observations file.
func Write(w io.Writer, n Node) error {
	s := sealed{bufio.NewWriter(w), sha256.New()}
	head := Header{
		Schema: Schema, Run: n.Run, Node: n.Name(), Asked: n.Asked.words, With: n.Asked.with, Skipped: n.Asked.skipped,
		Scope: n.Scope, Looks: slices.Sorted(maps.Keys(n.Planned)), Settings: n.Settings,
	}
	head.Scope.Topology = platform.Topology{}
	lines := []any{head, topologyLine{n.Scope.Topology}, n.Planned.line()}
	seen := alike(n.Observations)
	for i := range seen {
		lines = append(lines, &seen[i])
	}
	for _, l := range lines {
		if err := s.line(l); err != nil {
			return err
		}
	}
	trailer := Trailer{len(seen), "sha256:" + hex.EncodeToString(s.digest.Sum(nil))}
	if err := s.line(map[string]Trailer{"trailer": trailer}); err != nil {
		return err
	}
	return s.w.Flush()
}
