package postgres

// This file queries Patroni and HAProxy for package discovery, which finds a platform's nodes without an inventory.

import (
	"context"
	"errors"
	"math"
	"net"
	"net/url"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/read/haproxy"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// databaseProxyName is the section of the playbook's haproxy.cfg that forwards to PostgreSQL.
const databaseProxyName = "region_one"

// A NamedServer is a database server as Patroni or HAProxy names it.
type NamedServer struct {
	// Name is a free text. Carbonio's playbook uses the node's name.
	Name string
	// Host is the name or address at which PostgreSQL listens. HAProxy reveals it only with "stats show-legends".
	Host string
}

// ListPatroniMembers returns the members that the Patroni on a node lists. Patroni forgets a member half a minute after
// it has stopped. The members' api_url is ignored, because Carbonio's playbook sets it to the loopback address.
func ListPatroniMembers(ctx context.Context, network checks.Network, node platform.Node) ([]NamedServer, error) {
	listing, err := fetchFromPatroni(ctx, network, node, httpClient.fetchCluster)
	if err != nil {
		return nil, err
	}
	return xslices.Map(listing.Members, func(member listedMember) NamedServer {
		return NamedServer{Name: member.Name, Host: member.Host}
	}), nil
}

// A PatroniEntry is a member as its cluster lists it.
type PatroniEntry struct {
	NamedServer
	PostgresPort int
	// APIHost is the host in the member's api_url. Carbonio's playbook sets it to the loopback address.
	APIHost string
	// APIPort is the port in the member's api_url, or 0 if that has none.
	APIPort  int
	IsLeader bool
	// LagBytes has its highest value if the lag is unknown.
	LagBytes int64
}

// ListPatroniEntries is like [ListPatroniMembers], with more about each member. An empty list is an error.
func ListPatroniEntries(ctx context.Context, network checks.Network, node platform.Node) ([]PatroniEntry, error) {
	listing, err := fetchFromPatroni(ctx, network, node, httpClient.fetchCluster)
	if err != nil {
		return nil, err
	}
	if len(listing.Members) == 0 {
		return nil, errors.New("its member list is empty")
	}
	return xslices.Map(listing.Members, listedMember.toEntry), nil
}

func (m listedMember) toEntry() PatroniEntry {
	entry := PatroniEntry{
		Name:         m.Name,
		Host:         m.Host,
		PostgresPort: m.Port,
		APIPort:      m.apiPort(),
		IsLeader:     m.isLeader(),
		LagBytes:     int64(m.Lag),
	}
	if m.Lag == unknownLag {
		entry.LagBytes = math.MaxInt64
	}
	if api, err := url.Parse(m.APIURL); err == nil {
		entry.APIHost = api.Hostname()
	}
	return entry
}

// A PatroniIdentity is the same at each address of one member.
type PatroniIdentity struct {
	// Name is empty with older Patroni versions.
	Name string
	// StartTime is when PostgreSQL started, to the microsecond. It is empty if PostgreSQL is not running.
	StartTime string
	IsLeader  bool
}

// IdentifyPatroni returns the identity of the member that responds at the node's address.
func IdentifyPatroni(ctx context.Context, network checks.Network, node platform.Node) (*PatroniIdentity, error) {
	return fetchFromPatroni(ctx, network, node, func(client httpClient, ctx context.Context) (*PatroniIdentity, error) {
		status, _, err := client.fetchStatus(ctx)
		if err != nil {
			return nil, err
		}
		return &PatroniIdentity{Name: status.Patroni.Name, StartTime: status.StartTime, IsLeader: status.hasLeaderRole()}, nil
	})
}

// fetchFromPatroni sends one request to the REST API on a node, with TLS if that is needed.
func fetchFromPatroni[T any](
	ctx context.Context, network checks.Network, node platform.Node, fetch func(httpClient, context.Context) (*T, error),
) (*T, error) {
	if !node.Address.IsValid() {
		return nil, checks.ErrNoAddress
	}

	client := newHTTPClient(network, remote.Patroni.Address(node))
	defer client.Close()

	reply, err := fetch(client, ctx)
	if err != nil && client.accepted.Load() && !client.received.Load() && ctx.Err() == nil {
		// A Patroni that uses TLS hangs up on a plain request.
		tlsClient := newHTTPClient(&tlsNetwork{Network: network}, remote.Patroni.Address(node))
		defer tlsClient.Close()
		return fetch(tlsClient, ctx)
	}
	return reply, err
}

// ListHAProxyDatabaseServers returns the database servers in the statistics of the HAProxy on a node. The statistics
// have a row for each server in haproxy.cfg, whether it runs or not.
func ListHAProxyDatabaseServers(ctx context.Context, network checks.Network, node platform.Node) ([]NamedServer, error) {
	if !node.Address.IsValid() {
		return nil, checks.ErrNoAddress
	}

	client := newHTTPClient(network, node.AddressWithPort(haproxy.StatsPort))
	defer client.Close()

	stats, err := client.fetchHAProxyStats(ctx)
	if err != nil {
		return nil, err
	}

	var servers []NamedServer
	for _, row := range stats.Servers {
		host, port, _ := net.SplitHostPort(row.Address) // Both are empty if HAProxy hides the address.
		if row.Proxy == databaseProxyName || port == strconv.Itoa(postgresPort) {
			servers = append(servers, NamedServer{Name: row.Name, Host: host})
		}
	}
	if len(servers) == 0 || len(servers) > maxResponseListLength {
		return nil, errors.New("its HAProxy does not list any usable database servers")
	}
	return servers, nil
}
