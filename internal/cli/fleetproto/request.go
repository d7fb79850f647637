// Package fleetproto defines the data that carbonio-check fleet exchanges with the nodes.
//
// The control node sends each node a [Request] on standard input, as JSON in base64. The node replies on standard
// output with its observations, compressed and in base64 ([WriteObservations]). Both directions pass through
// Ansible, which evaluates any text that looks like a template, so free text never travels unencoded.
//
// If there are secrets, a node first gets the request without them, and replies with its scope. It then gets only the
// secrets that its probes use in that scope ([Request.Narrow]). It cannot remove the others from its observations, so the
// control node does that with its configuration.
package fleetproto

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/netip"
	"os"
	"runtime"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// MaxRequestBytes limits the size of the request that a node reads.
const MaxRequestBytes = 64 << 20

// unameArchitectures maps Go's names for processor architectures to those that uname -m prints.
var unameArchitectures = map[string]string{"amd64": "x86_64", "arm64": "aarch64"}

// A Request gives a node the control node's inventory and configuration, and the secrets to which the
// configuration refers. A node receives it only on standard input. The playbooks and flags call it the brief.
type Request struct {
	RunID     string              `json:"run"`
	Program   ProgramInfo         `json:"program"`
	Inventory *platform.Inventory `json:"-"` // See [encodedRequest].
	Config    config.Portable     `json:"config,omitzero"`
	Secrets   []ResolvedSecret    `json:"secrets,omitempty"`
	// NodeScope is the JSON form of the scope that one node has reported. The playbook adds it on the control node.
	NodeScope []byte `json:"node_scope,omitempty"`
	// Variables is nil if the inventory's files tell all that the checks need.
	Variables *WantedVariables `json:"variables,omitempty"`
	// NotNodes lists the inventory's hosts, such as localhost, on which the playbook must run nothing.
	NotNodes []string `json:"not_nodes,omitempty"`
	// Bucket is the bucket that fleet s3bench measures.
	Bucket platform.Bucket `json:"bucket,omitzero"`
	// ControlNodeTestsLogins is set if the control node tests the SSH logins itself, so that no node needs to.
	ControlNodeTestsLogins bool `json:"controlled,omitempty"`
	// NodesListen is set for fleet --listen.
	NodesListen bool `json:"nodes_listen,omitempty"`
	// IsUpgradeAssumed is set if the nodes get a default as the value of --to.
	IsUpgradeAssumed bool `json:"is_upgrade_assumed,omitempty"`
	// NeedsKnownHostKeys makes the playbook log in only with ssh, and only to nodes whose host keys are known.
	NeedsKnownHostKeys bool `json:"needs_known_host_keys,omitempty"`
	// RoundTrips holds JSON, in which servers are quoted; see [Request.RoundTripRecords].
	RoundTrips []byte `json:"round_trips,omitempty"`
	// TestsAccountNow lifts the limits of a node that keeps them itself.
	TestsAccountNow bool `json:"tests_account_now,omitempty"`
}

// SetRoundTripRecords stores the result of [Request.RoundTripRecords].
func (r *Request) SetRoundTripRecords(records roundtrip.Records) {
	r.RoundTrips, _ = json.Marshal(records) // Records can always be encoded.
}

// RoundTripRecords returns what earlier runs have done with the test accounts. It returns nil if the control node does not keep
// that, as with the collection's playbooks. A node then keeps it in its own state directory.
func (r *Request) RoundTripRecords() roundtrip.Records {
	var records roundtrip.Records
	_ = json.Unmarshal(r.RoundTrips, &records)
	return records
}

// An encodedRequest is a Request as it passes through Ansible.
type encodedRequest struct {
	requestFields
	// Inventory is JSON in base64. In plain text, Ansible would fill in its templates, also with values from a vault.
	Inventory []byte `json:"inventory"`
	// IsPrivate is set if the request holds secrets or site commands. The playbook narrows such a request for each node, and
	// sends one only to a node whose SSH host key is verified.
	IsPrivate bool `json:"private,omitempty"`
	// Additions holds the fields of the inventory that the action plugin has found.
	Additions json.RawMessage `json:"additions,omitempty"`
}

// requestFields has the fields of a Request without its methods.
type requestFields Request

// MarshalJSON implements [json.Marshaler].
func (r Request) MarshalJSON() ([]byte, error) {
	inventory, err := json.Marshal(r.Inventory)
	if err != nil {
		return nil, err
	}
	return json.Marshal(encodedRequest{
		requestFields: requestFields(r),
		Inventory:     inventory,
		IsPrivate:     len(r.Secrets) > 0 || len(r.Config.Commands) > 0,
	})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (r *Request) UnmarshalJSON(data []byte) error {
	var encoded encodedRequest
	if err := json.Unmarshal(data, &encoded); err != nil {
		return err
	}

	*r = Request(encoded.requestFields)
	if err := json.Unmarshal(encoded.Inventory, &r.Inventory); err != nil || encoded.Additions == nil {
		return err
	}
	return json.Unmarshal(encoded.Additions, r.Inventory)
}

// ProgramInfo identifies the control node's binary. The playbook compares it with the binary on each node.
type ProgramInfo struct {
	Version string `json:"version"`
	// Digest is the SHA-256 hash of the binary, in hexadecimal.
	Digest string `json:"digest"`
	// Architecture is the processor architecture as uname -m prints it.
	Architecture string `json:"architecture"`
	// Path is the binary's location on the control node. It is not sent to the nodes.
	Path string `json:"-"`
}

// NewRequest returns the request for a new run. It reads the inventories, the configuration files,
// and the secrets to which these refer.
func NewRequest(suite checks.Suite, version string, inventoryPaths, configPaths []string) (*Request, error) {
	if len(inventoryPaths) == 0 {
		return nil, errors.New("an inventory is required; specify it with -i, or list the nodes, as in -i core.example.com,mbox.example.com")
	}

	inventory, err := platform.ReadInventory(inventoryPaths...)
	if err != nil {
		return nil, err
	}
	inventory = inventory.WithOnlyNeededValues()
	// Clear the path, because the files in the inventory's directory exist only on the control node.
	inventory.Path = ""

	loaded, err := config.Load(suite, configPaths...)
	if err != nil {
		return nil, err
	}
	// The certificate's files exist only on the control node.
	delete(loaded.Settings, "certificate")

	portable, err := loaded.Portable()
	if err != nil {
		return nil, err
	}
	resolved := ResolveSecrets(loaded, loaded.SecretRefs()...)

	program, err := describeRunningBinary(version)
	if err != nil {
		return nil, err
	}

	request := &Request{
		RunID:     runner.NewID(),
		Program:   program,
		Inventory: inventory,
		Config:    portable,
		Secrets:   resolved,
		NotNodes:  hostsThatAreNoNodes(inventory),
	}
	if hasValuesOnlyAnsibleCanRead(inventory) {
		request.AskAnsibleForVariables()
	}
	return request, nil
}

func hostsThatAreNoNodes(inventory *platform.Inventory) []string {
	topology := inventory.Topology()

	var names []string
	for _, host := range inventory.Members("all") {
		if _, isNode := topology.Node(host.Name); !isNode {
			names = append(names, host.Name)
		}
	}
	return names
}

// describeRunningBinary returns the description of the running binary.
func describeRunningBinary(version string) (ProgramInfo, error) {
	path, err := os.Executable()
	if err != nil {
		return ProgramInfo{}, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return ProgramInfo{}, err
	}

	digest := sha256.Sum256(binary)
	return ProgramInfo{
		Version:      version,
		Digest:       hex.EncodeToString(digest[:]),
		Architecture: unameArchitectures[runtime.GOARCH],
		Path:         path,
	}, nil
}

// ReadRequest returns the request that the control node has written to a node's standard input.
func ReadRequest(stdin io.Reader) (*Request, error) {
	decoded := io.LimitReader(base64.NewDecoder(base64.StdEncoding, stdin), MaxRequestBytes)

	request := &Request{}
	if err := json.NewDecoder(decoded).Decode(request); err != nil || request.Inventory == nil {
		return nil, errors.New("--brief needs a request from carbonio-check fleet on standard input")
	}
	return request, nil
}

// MatchesTopology reports whether a node's topology is that of the request's inventory.
// It ignores the addresses, because each node resolves them itself. With a list of names, it also ignores what the node
// has discovered.
func (r *Request) MatchesTopology(topology platform.Topology) bool {
	sent := r.Inventory.Topology()
	if r.Inventory.IsHostList {
		topology.Nodes = sent.Nodes
		topology.Discovery = nil
	}
	return topologyJSONWithoutAddresses(topology) == topologyJSONWithoutAddresses(sent)
}

func topologyJSONWithoutAddresses(topology platform.Topology) string {
	topology.Nodes = slices.Clone(topology.Nodes)
	for i := range topology.Nodes {
		topology.Nodes[i].Address = netip.Addr{}
		topology.Nodes[i].AddressFrom = ""
	}

	// The error is ignored, because a topology can always be encoded.
	encoded, _ := json.Marshal(topology)
	return string(encoded)
}
