package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
)

const (
	maxAdminResponseBytes = 1 << 20

	// brokerZnodePrefix is the ZooKeeper path under which each Kafka broker registers its ID.
	brokerZnodePrefix = "/brokers/ids/"
)

// An adminClient queries a ZooKeeper server's AdminServer, the HTTP interface on admin.serverPort.
type adminClient struct {
	http        *peer.HTTPClient
	commandsURL string
}

func newAdminClient(network checks.Network, address netip.Addr) adminClient {
	return adminClient{
		http:        peer.NewHTTPClient(network, maxAdminResponseBytes, 0),
		commandsURL: "http://" + netip.AddrPortFrom(address, adminServerPort).String() + "/commands/",
	}
}

// fetchState returns the server's state, and whether the AdminServer reported one.
func (a adminClient) fetchState(ctx context.Context) (serverData, bool) {
	var monitor struct {
		State string `json:"server_state"`
		Error string `json:"error"`
	}
	if err := a.runCommand(ctx, "monitor", &monitor); err != nil {
		return serverData{}, false
	}

	if strings.Contains(monitor.Error, notServingMessage) {
		return serverData{Idle: true}, true
	}
	return serverData{Mode: monitor.State}, monitor.State != ""
}

// fetchBrokerIDs returns the sorted IDs of the registered Kafka brokers. Brokers register as ephemeral znodes, which
// the command dump lists. Reading the znodes directly would need a session, and opening one is a write to ZooKeeper.
func (a adminClient) fetchBrokerIDs(ctx context.Context) ([]string, error) {
	var dump struct {
		PathsBySession map[string][]string `json:"session_id_to_ephemeral_paths"`
		Error          string              `json:"error"`
	}
	if err := a.runCommand(ctx, "dump", &dump); err != nil {
		return nil, err
	}
	if strings.Contains(dump.Error, notServingMessage) {
		return nil, errors.New("the server is not serving requests")
	}
	if dump.Error != "" {
		return nil, errors.New("the AdminServer refuses the command dump")
	}

	var ids []string
	for _, paths := range dump.PathsBySession {
		for _, path := range paths {
			if id, ok := strings.CutPrefix(path, brokerZnodePrefix); ok {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids, nil
}

// fetchVoters returns the sorted hosts of the voting members, or nil if the server does not report them.
func (a adminClient) fetchVoters(ctx context.Context) []string {
	var votingView struct {
		Config map[string]struct {
			Addresses []string `json:"server_addresses"` // An address looks like "svc1.example.com:2888".
		} `json:"current_config"`
	}
	if err := a.runCommand(ctx, "voting_view", &votingView); err != nil {
		return nil
	}

	var hosts []string
	for _, voter := range votingView.Config {
		if len(voter.Addresses) == 0 {
			continue
		}
		host, _, err := net.SplitHostPort(voter.Addresses[0])
		if err != nil {
			return nil
		}
		hosts = append(hosts, host)
	}
	slices.Sort(hosts)
	return hosts
}

// runCommand runs an AdminServer command and decodes its JSON response into result.
func (a adminClient) runCommand(ctx context.Context, command string, result any) error {
	response, err := a.http.Get(ctx, a.commandsURL+command, nil)
	if err != nil {
		return err
	}
	if response.Status != http.StatusOK {
		return fmt.Errorf("the AdminServer responded with %d %s", response.Status, http.StatusText(response.Status))
	}
	return response.DecodeJSON(result)
}
