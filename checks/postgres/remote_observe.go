package postgres

// This file has what the probes need in a remote run, in which the user may have typed any address and port.

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/remote"
	"carbonio-check/platform"
)

// discoveredMember returns what Patroni listed for the node when the run began, or nil if the run has no --servers.
func discoveredMember(scope checks.Scope, node string) *platform.PatroniMember {
	if scope.Topology.Discovery == nil || !remote.HasTypedServers(scope) {
		return nil
	}
	return new(scope.Topology.Discovery.PatroniMembers[node])
}

// lacksMemberList reports whether a run with --servers knows only the typed servers, which may be a part of the cluster.
func lacksMemberList(scope checks.Scope) bool {
	discovery := scope.Topology.Discovery
	return discovery != nil && len(discovery.PatroniMembers) == 0 && remote.HasTypedServers(scope)
}

// sharesHost reports whether other members run on a node's host. Such a node is named HOST:PORT.
func sharesHost(node string) bool { return remote.HostOf(node) != node }

// postgresAddress returns the address of the PostgreSQL next to a Patroni, or "" if it is unknown.
func postgresAddress(target patroniTarget) string {
	port := postgresPort
	if target.Ask.Member != nil && !target.Ask.mayLackPatroni {
		port = target.Ask.Member.PostgresPort
	}

	host, _, err := net.SplitHostPort(target.Address)
	if err != nil || port == 0 {
		return ""
	}
	return joinHostPort(host, port)
}

// typedLoginAddress returns where a run with --servers may log in to the node, or "" if nowhere.
// Not even logins.postgres_unverified admits a member that was not typed, because a server has chosen its address.
func typedLoginAddress(node platform.Node, member platform.PatroniMember) string {
	if !node.MayReceiveLogins() || member.PostgresPort == 0 {
		return ""
	}
	return node.AddressWithPort(member.PostgresPort)
}

// isPostgresPort reports whether PostgreSQL listens at an address that should be Patroni's.
func isPostgresPort(ctx context.Context, network checks.Network, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	return pingPostgres(ctx, network, address).State == peer.Open
}

// describePostgresPort returns the data for an address at which PostgreSQL has answered in place of Patroni.
func describePostgresPort(ctx context.Context, network checks.Network, address string) patroniData {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()

	server, _ := netip.ParseAddrPort(address)
	identity, _ := IdentifyPatroni(ctx, network, platform.Node{Address: server.Addr()})

	data := notPatroni("this port is PostgreSQL's own")
	data.IsPostgresPort = true
	data.HasPatroniOnDefaultPort = identity != nil
	return data
}

// classifyUnusableResponse returns the data for a server that has responded with something other than a member's status.
func classifyUnusableResponse(err error) patroniData {
	switch status, _ := errors.AsType[httpStatusError](err); status {
	case http.StatusUnauthorized:
		return patroniData{RequiredCredential: "a login"}
	case http.StatusForbidden:
		return patroniData{RequiredCredential: "a login or an allowed address"}
	}
	return notPatroni(checks.TruncateErrorDetail(err.Error()))
}

func notPatroni(detail string) patroniData {
	return patroniData{Contact: peer.Contact{State: peer.WrongProtocol, Words: "Patroni server: " + detail}}
}
