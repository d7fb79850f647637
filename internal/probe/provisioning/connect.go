package provisioning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/ldapurl"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/race"
)

const (
	// headStart is how long a server may take before the next one is tried too.
	headStart = 200 * time.Millisecond
	// maxServers limits the servers that are tried.
	maxServers = 16
)

// errNoServer means that localconfig.xml names no LDAP server, so only prov can know one.
var errNoServer = errors.New("ldap_url is empty")

// A candidate is an LDAP server whose name is not resolved yet.
type candidate struct {
	name               string
	port               uint16
	usesLDAPS, isLocal bool
}

// readFromLDAP returns the snapshot of the first server that delivers one. If all fail, and one of them only did not
// prove its identity, it returns that error.
func readFromLDAP(ctx context.Context, host checks.Host, serverName string) (*Snapshot, error) {
	candidates := listCandidates(host, serverName)
	if len(candidates) == 0 {
		return nil, errNoServer
	}
	logins, err := ldapclient.ReadingLogins(host)
	if err != nil {
		return nil, err
	}

	snapshot, errs := race.FirstSuccess(ctx, candidates, headStart, func(ctx context.Context, server candidate) (*Snapshot, error) {
		return server.read(ctx, host, logins, serverName)
	})
	if errs == nil {
		return snapshot, nil
	}

	i := max(0, slices.IndexFunc(errs, ldapclient.IsUnauthenticated))
	return nil, fmt.Errorf("%s: %w", candidates[i].name, errs[i])
}

// listCandidates returns this node's own server, if it runs one, and then those that Carbonio's programs use here.
func listCandidates(host checks.Host, serverName string) []candidate {
	urls, _ := carbonio.LocalConfig(host, "ldap_url") // The caller has just read the same file.

	var candidates []candidate
	if hasSocket, _ := host.Exists(ldapclient.SocketPath); hasSocket || strings.Contains(urls, "ldapi:") {
		candidates = append(candidates, candidate{name: serverName, port: ldapclient.Port, isLocal: true})
	}

	for _, listed := range ldapurl.Parse(urls) {
		if listed.Scheme != "ldap" && listed.Scheme != "ldaps" {
			continue
		}

		port := uint16(min(listed.Port, math.MaxUint16))
		server := candidate{port: port, usesLDAPS: listed.Scheme == "ldaps"}
		for _, server.name = range ldapclient.HostsBehind(host, listed.Host) {
			server.isLocal = len(candidates) > 0 && candidates[0].isLocal && strings.EqualFold(server.name, serverName)
			if server.isLocal {
				candidates[0] = server // The URL names the port to use if the socket fails.
			} else {
				candidates = append(candidates, server)
			}
		}
	}
	return candidates[:min(len(candidates), maxServers)]
}

func (c candidate) read(ctx context.Context, host checks.Host, logins []ldapclient.Login, serverName string) (*Snapshot, error) {
	// A frozen server would otherwise hold up every probe for the long time that prov may take.
	hasLoggedIn := make(chan struct{})
	ctx, stop := silence.Watch(ctx, silence.Until(hasLoggedIn))
	defer stop()

	session, err := c.dial(ctx, host)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	defer session.Close()

	if err := session.LogIn(logins); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	close(hasLoggedIn)

	snapshot, err := readSnapshot(session, serverName)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return snapshot, nil
}

func (c candidate) dial(ctx context.Context, host checks.Host) (*ldapclient.Session, error) {
	server := ldapclient.Server{Name: c.name, UsesLDAPS: c.usesLDAPS, IsLocal: c.isLocal}

	// The socket needs no address, so a resolver that does not respond must not delay it.
	if c.isLocal {
		if session, err := ldapclient.DialAuthenticated(ctx, host, server); err == nil {
			return session, nil
		}
	}

	addresses, err := host.Network.Lookup(ctx, c.name)
	if err != nil || len(addresses) == 0 {
		return nil, cmp.Or(err, checks.ErrNoAddress)
	}

	server.IsLocal = false
	server.Address = netip.AddrPortFrom(addresses[0], c.port)
	return ldapclient.DialAuthenticated(ctx, host, server)
}
