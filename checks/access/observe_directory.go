package access

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/xslices"
)

// maxDirectoryServers limits the servers to which a mailstore connects. A provider may have a directory for each domain.
const maxDirectoryServers = 100

type directoryData struct {
	// Directories starts with that of the default domain, if it has one.
	Directories []outsideDirectory `json:",omitempty"`
	// Untested is the number of further directories, which are beyond maxDirectoryServers.
	Untested int `json:",omitempty"`
}

func (d directoryData) isCertain() bool {
	return !slices.ContainsFunc(d.Directories, func(directory outsideDirectory) bool {
		return slices.ContainsFunc(directory.Servers, func(server directoryServer) bool { return server.Contact.HasTimedOut() })
	})
}

// An outsideDirectory is a list of servers that verify the passwords of some domains.
// The mailbox tries them in turn (LdapServerPool.java in carbonio-mailbox).
type outsideDirectory struct {
	// Domain is the default domain if that uses the directory, and otherwise the first one in the alphabet.
	Domain       string
	IsDefault    bool `json:",omitempty"`
	OtherDomains int  `json:",omitempty"`
	Servers      []directoryServer
}

type directoryServer struct {
	// Address is the host and the port.
	Address string
	peer.Contact
	// IsUnresolved is set if the host's name has no address, or no name server responded.
	IsUnresolved bool `json:",omitempty"`
}

// observeDirectories connects once to each server that verifies the passwords of a domain.
func observeDirectories(ctx context.Context, host checks.Host, _ localTarget) (directoryData, error) {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return directoryData{}, err
	}

	domains := xslices.Filter(snapshot.Domains, usesOutsideDirectory)
	data := groupByDirectory(domains, snapshot.Global.Value(provisioning.DefaultDomainName))
	return data, data.connect(ctx, host.Network)
}

// usesOutsideDirectory reports whether a domain has users who may log in, and whose passwords are verified elsewhere.
// The mailbox uses its own passwords if zimbraAuthMech has any unknown value, even "AD" (AuthMechanism.java).
func usesOutsideDirectory(domain provisioning.Domain) bool {
	mechanism := domain.Value(provisioning.AuthMech)
	return (mechanism == "ldap" || mechanism == "ad") &&
		domain.Status() == provisioning.Active &&
		!domain.IsAlias() &&
		len(listDirectoryServers(domain.Values(provisioning.AuthLdapURL))) > 0
}

// listDirectoryServers returns the sorted hosts and ports in a domain's URLs. One value may hold several URLs.
func listDirectoryServers(urls []string) []string {
	defaultPorts := map[string]string{"ldap": "389", "ldaps": "636"}

	var addresses []string
	for word := range strings.FieldsSeq(strings.Join(urls, " ")) {
		if server, err := url.Parse(word); err == nil && defaultPorts[server.Scheme] != "" && server.Hostname() != "" {
			port := cmp.Or(server.Port(), defaultPorts[server.Scheme])
			addresses = append(addresses, net.JoinHostPort(strings.ToLower(server.Hostname()), port))
		}
	}
	return xslices.SortedUnique(addresses)
}

// groupByDirectory returns one directory for the domains that have the same servers.
func groupByDirectory(domains []provisioning.Domain, defaultDomain string) directoryData {
	var data directoryData
	directories := map[string]*outsideDirectory{}
	var kept []*outsideDirectory
	serverCount := 0

	for _, domain := range domains {
		addresses := listDirectoryServers(domain.Values(provisioning.AuthLdapURL))
		key := strings.Join(addresses, " ")
		if known := directories[key]; known != nil {
			known.OtherDomains++
			continue
		}

		directories[key] = &outsideDirectory{
			Domain:    domain.Name,
			IsDefault: strings.EqualFold(domain.Name, defaultDomain),
			Servers:   xslices.Map(addresses, func(address string) directoryServer { return directoryServer{Address: address} }),
		}
		if serverCount += len(addresses); serverCount > maxDirectoryServers {
			data.Untested++
		} else {
			kept = append(kept, directories[key])
		}
	}

	data.Directories = xslices.Map(kept, func(directory *outsideDirectory) outsideDirectory { return *directory })
	return data
}

// connect fills in the servers of all directories. A server that several directories share gets one connection.
func (d directoryData) connect(ctx context.Context, network checks.Network) error {
	var addresses []string
	for _, directory := range d.Directories {
		addresses = append(addresses, xslices.Map(directory.Servers, func(server directoryServer) string { return server.Address })...)
	}
	addresses = xslices.SortedUnique(addresses)

	servers := make([]directoryServer, len(addresses))
	errs := make([]error, len(addresses))
	var connections sync.WaitGroup
	for i, address := range addresses {
		connections.Go(func() { servers[i], errs[i] = connectToDirectory(ctx, network, address) })
	}
	connections.Wait()

	for _, directory := range d.Directories {
		for i, server := range directory.Servers {
			directory.Servers[i] = servers[slices.Index(addresses, server.Address)]
		}
	}
	return cmp.Or(errs...)
}

func connectToDirectory(ctx context.Context, network checks.Network, address string) (directoryServer, error) {
	// The time includes the lookup, for which the resolver may wait five seconds on a dead name server.
	dialCtx, cancel := context.WithTimeout(ctx, 2*replyTimeout)
	defer cancel()

	contact, err := dial.Once(dialCtx, network, "tcp", address)
	if ctx.Err() != nil {
		return directoryServer{Address: address}, ctx.Err()
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok && !checks.IsResourceExhausted(err) {
		return directoryServer{Address: address, IsUnresolved: true}, nil
	}
	return directoryServer{Address: address, Contact: contact}, err
}
