package runner

import (
	"encoding/hex"
	"encoding/json"
	"hash"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/platform"
)

// Schema identifies the format of an observations file.
//
// The file consists of JSON Lines: a [FileHeader], the topology, the plan, one [checks.Observation] on each line,
// and a [FileTrailer]. Files may be concatenated, and each header then starts the section of the next node.
//
// Because the plan comes first, a truncated file can be used as far as it goes. Each missing observation becomes
// a probe error. A modified file is not used at all.
const Schema = "carbonio-check/observations/v3"

// maxFileLineBytes limits a line of an observations file. The writer and the reader both enforce it.
const maxFileLineBytes = 16 << 20

// A FileHeader is the first line of an observations file.
type FileHeader struct {
	Schema  string       `json:"schema"`
	Run     RunInfo      `json:"run"`
	Node    string       `json:"node"`              // the node that ran the probes
	Asked   []string     `json:"asked,omitempty"`   // the requested modules and checks; empty means all
	With    []string     `json:"with,omitempty"`    // the checks on which the requested checks depend
	Skipped []string     `json:"skipped,omitempty"` // the modules and checks that were excluded
	Scope   checks.Scope `json:"scope"`             // the run's scope; the topology has its own line in the file
	// Kind is absent from the files of releases up to 0.8.0.
	Kind runkind.Kind `json:"kind,omitempty"`
	// Looks lists each probe that was planned, as its module and kind, such as "network.port".
	Looks []string `json:"looks"`
	// Settings holds the settings that the user changed on this node, by key. They serve only to report differences.
	// The machine that judges the file applies its own settings, so that lax thresholds on one node cannot hide a
	// problem.
	Settings map[string]json.RawMessage `json:"settings,omitempty"`
}

// A topologyLine is the second line of an observations file.
// It is separate from the header so that a topology which many nodes share is decoded only once.
type topologyLine struct {
	Topology platform.Topology `json:"topology"`
}

// A plannedTargetsLine is the third line of an observations file, and lists the targets that the file must cover.
// It is separate from the header because it is decoded only if the file is damaged.
type plannedTargetsLine struct {
	Planned PlannedTargets `json:"planned"`
	// Nodes holds, in compact form, the probe targets that consist only of a node name and an address.
	// All other targets are in the field Planned.
	Nodes map[string]checks.NodeList `json:"nodes,omitempty"`
}

// A FileTrailer is the last line of an observations file. The file is intact if the trailer is present and matches.
// The digest has no key, so it detects accidents but not forgery.
type FileTrailer struct {
	Observations int    `json:"observations"` // the number of observation lines
	Digest       string `json:"digest"`       // "sha256:" and the hex digest of all preceding lines
}

// formatDigest returns the current sum of a SHA-256 hash in the format of FileTrailer.Digest.
func formatDigest(digest hash.Hash) string { return "sha256:" + hex.EncodeToString(digest.Sum(nil)) }

// RunInfo identifies a run and records when it happened.
type RunInfo struct {
	ID          string        `json:"id"`
	Tool        string        `json:"tool"` // the version of carbonio-check
	Started     time.Time     `json:"started"`
	Took        time.Duration `json:"took"` // the run's duration, in nanoseconds
	Interrupted bool          `json:"interrupted,omitempty"`
	Simulated   bool          `json:"simulated,omitempty"` // the run is one of the demo
}

// A Node holds everything that one node observed in one run. It is the content of an observations file.
type Node struct {
	Run   RunInfo
	Asked Selection    // the checks that were selected on this node
	Scope checks.Scope // the scope, with this node as the only probing node
	// Planned lists the targets of each probe.
	// After reading an undamaged file it names the probes but lists no targets.
	Planned      PlannedTargets
	Settings     map[string]json.RawMessage // the settings that the user changed on this node, by key
	Observations []checks.Observation

	// Fault describes the damage to the file from which the run was read. It is empty for an intact file
	// and for a live run.
	Fault string
	// Cut is set if the file is only truncated, so that the observations in it can be used.
	Cut bool
	// File is the name of the file from which the run was read.
	File string
	// digest is the hash of the observations file's lines. It reveals a file that is given twice.
	digest string
}

// Name returns the name of the node that ran the probes.
func (n Node) Name() string { return n.Scope.Self().Node }

// UserSettings returns the settings that differ from their defaults, by key and encoded as JSON.
func UserSettings(suite checks.Suite, scope checks.Scope) map[string]json.RawMessage {
	settings := map[string]json.RawMessage{}
	for _, setting := range suite.Settings() {
		key := setting.About().Key
		if key == "" || !setting.Given(scope) {
			continue
		}
		if encoded, err := json.Marshal(scope.Settings[key]); err == nil {
			settings[key] = encoded
		}
	}
	return settings
}
