package postgres

// This file queries Patroni and HAProxy for package discovery, which finds a platform's nodes without an inventory.

import (
	"context"
	"errors"
	"net"
	"strconv"

	"carbonio-check/checks"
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
	if !node.Address.IsValid() {
		return nil, checks.ErrNoAddress
	}

	client := newHTTPClient(network, node.AddressWithPort(patroniPort))
	defer client.Close()

	listing, err := client.fetchCluster(ctx)
	if err != nil && client.accepted.Load() && !client.received.Load() && ctx.Err() == nil {
		// A Patroni that uses TLS hangs up on a plain request.
		tlsClient := newHTTPClient(&tlsNetwork{Network: network}, node.AddressWithPort(patroniPort))
		defer tlsClient.Close()
		listing, err = tlsClient.fetchCluster(ctx)
	}
	if err != nil {
		return nil, err
	}
	return xslices.Map(listing.Members, func(member listedMember) NamedServer {
		return NamedServer{Name: member.Name, Host: member.Host}
	}), nil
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
