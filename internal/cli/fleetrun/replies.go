package fleetrun

import (
	"bytes"
	"errors"
	"os"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks/control"
	"carbonio-check/fleet"
	"carbonio-check/internal/cli/config"
	"carbonio-check/internal/cli/fleetproto"
	"carbonio-check/internal/cli/records"
	"carbonio-check/runner"
)

// readNodeReplies returns the valid observations that the nodes sent, and the outcome for each host by name.
func readNodeReplies(request *fleetproto.Request, outcome fleet.Outcome) ([]runner.Node, map[string]control.Visit) {
	var nodes []runner.Node
	visits := map[string]control.Visit{}

	var reader runner.Reader
	for host, path := range outcome.Files {
		node, err := readNodeReply(&reader, request, host, path)
		if err != nil {
			visits[host] = control.Visit{Why: err.Error()}
			continue
		}

		visits[host] = control.Visit{}
		nodes = append(nodes, node)
	}

	for host, failure := range outcome.Failed {
		visits[host] = control.Visit{Why: failure.Why, Task: failure.Task, Silent: failure.Silent}
	}

	for _, host := range request.NotNodes {
		delete(visits, host)
	}
	return nodes, visits
}

// readNodeReply returns the observations of one host. A node may report only on itself, for this run and this
// inventory, so that a compromised node cannot forge the results of another.
func readNodeReply(reader *runner.Reader, request *fleetproto.Request, host, path string) (runner.Node, error) {
	nodes, err := records.ReadFile(reader, path)
	switch {
	case err != nil:
		return runner.Node{}, errors.New(strings.TrimPrefix(err.Error(), path+": "))
	case len(nodes) != 1 || !strings.EqualFold(nodes[0].Name(), host):
		return runner.Node{}, errors.New("the node's output is from another node")
	case nodes[0].Run.ID != request.RunID:
		return runner.Node{}, errors.New("the node's output is from another run")
	case !request.MatchesTopology(nodes[0].Scope.Topology):
		return runner.Node{}, errors.New("the node's output does not match the control node's inventory")
	}

	node := nodes[0]
	node.File = host

	// With --listen, a second file holds the connections that the node received.
	listeners, err := records.ReadFile(reader, path+fleet.ListenerFileSuffix)
	if err == nil && len(listeners) == 1 && listeners[0].Run.ID == request.RunID && listeners[0].Name() == node.Name() {
		node.UpdateObservations(listeners[0])
	}
	return node, nil
}

// RedactReplyFile removes the configuration's secrets from the observations that a node has sent, in the file at path.
// It leaves a damaged file as it is, because a new file would hide the damage from the reader that judges it.
func RedactReplyFile(loaded config.Config, path string) error {
	nodes, err := records.ReadFile(&runner.Reader{}, path)
	if isIntact := err == nil && len(nodes) == 1 && nodes[0].Fault == ""; !isIntact {
		return nil
	}

	original := slices.Clone(nodes[0].Observations)
	records.MaskSecrets(nodes, loaded)
	if reflect.DeepEqual(original, nodes[0].Observations) {
		return nil
	}

	var encoded bytes.Buffer
	if err := fleetproto.WriteObservations(&encoded, nodes[0]); err != nil {
		return err
	}
	return os.WriteFile(path, encoded.Bytes(), 0o600)
}
