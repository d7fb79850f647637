package network

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"golang.org/x/sync/errgroup"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/checks/packages"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/x/xslices"
)

// A node that installs Carbonio from a mirror needs neither the package repository nor the server of its signing key.
// Carbonio's playbook fetches the key only if it finds no Carbonio packages (set-zextras-repos.yml).
const (
	zextrasRepositoryAddress = "repo.zextras.io:443"
	ubuntuKeyServerAddress   = "keyserver.ubuntu.com:443"
)

// outboundData is the result of connecting to an outside service, or names the relay or mirror that replaces it.
type outboundData struct {
	peer.Contact
	// LookupError is the error text if a name server stated that the service's name has no address.
	LookupError string `json:"unresolved,omitempty"`
	// LookupTimedOut is set if no name server responded to the query for the service's name.
	LookupTimedOut bool `json:"unanswered,omitempty"`
	// Proxy is the HTTP proxy that the service's client uses. It is recorded only if the service was
	// reached through the proxy, or is unreachable.
	Proxy string `json:"proxy,omitempty"`
	// IsProxyUntested is set if the proxy is of a kind that the probe cannot use.
	IsProxyUntested bool `json:",omitempty"`
	// IsOnlyForApt is set if apt's proxy reaches a key server, but the installer, which has yet to download the key,
	// does not.
	IsOnlyForApt bool `json:",omitempty"`

	// RelaySetting is the Postfix setting that names a relay host, which makes outgoing port 25 unnecessary.
	RelaySetting string `json:"relay,omitempty"`
	// MirrorListPath is the apt or dnf file that configures a mirror in place of the service.
	MirrorListPath string       `json:"list,omitempty"`
	Mirrors        []mirrorData `json:"mirrors,omitempty"`
}

// mirrorData is a repository from which the node installs Carbonio, with the result of connecting to it.
type mirrorData struct {
	packages.RepositoryOrigin
	Connection outboundData `json:"seen"`
}

// outboundTargets returns the outside services that this node needs.
func outboundTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[checks.NoParams], error) {
	services := xslices.Filter(requiredOutboundServices(scope, scope.Self()), func(service Outbound) bool {
		return !isReplacedByRelay(scope, service)
	})
	return xslices.Map(services, func(service Outbound) checks.Target[checks.NoParams] {
		return checks.Target[checks.NoParams]{Name: service.String(), Address: service.String()}
	}), nil
}

// observeOutbound connects to an outside service, unless the node is configured to use a relay or a mirror instead.
func observeOutbound(ctx context.Context, host checks.Host, target checks.Target[checks.NoParams]) (outboundData, error) {
	isInstalled, _ := host.Exists("opt/zextras/.version")
	installerNeedsKey := !isInstalled && slices.Contains(keyServers, target.Name)

	switch target.Name {
	case checks.OutboundSMTPRef().Target():
		if setting, _, err := carbonio.RelayHost(host); setting != "" || err != nil {
			return outboundData{RelaySetting: setting}, err
		}

	case zextrasRepositoryAddress, ubuntuKeyServerAddress:
		origins, err := packages.RepositoryOrigins(host)
		if err != nil {
			return outboundData{}, err
		}
		if len(origins) == 0 {
			origins = findUnnamedMirror(ctx, host)
		}

		isMirror := func(origin packages.RepositoryOrigin) bool { return origin.Address != zextrasRepositoryAddress }
		if i := slices.IndexFunc(origins, isMirror); i >= 0 {
			data := outboundData{MirrorListPath: origins[i].File}
			if target.Name == zextrasRepositoryAddress {
				data.Mirrors, err = connectToMirrors(ctx, host, origins)
			}
			return data, err
		}
		installerNeedsKey = installerNeedsKey && len(origins) == 0

	default:
		if file := packages.FindMirrorFile(host, target.Name); file != "" {
			return outboundData{MirrorListPath: file}, nil
		}
	}

	data, err := connectToService(ctx, host, target.Name, proxyTestFor(host, target.Name))
	if installerNeedsKey && data.State == peer.Open && data.Proxy != "" {
		asInstaller, err := connectToService(ctx, host, target.Name, tryProxyOfEnvironment)
		data.IsOnlyForApt = err == nil && asInstaller.State != peer.Open && !asInstaller.IsProxyUntested
	}
	return data, err
}

// findUnnamedMirror returns the repository that offers Carbonio under another name, as a list of at most one element.
func findUnnamedMirror(ctx context.Context, host checks.Host) []packages.RepositoryOrigin {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	if mirror, found := packages.FindUnnamedMirror(ctx, host); found {
		return []packages.RepositoryOrigin{mirror}
	}
	return nil
}

// connectToMirrors connects concurrently to every repository that has a network address.
func connectToMirrors(ctx context.Context, host checks.Host, origins []packages.RepositoryOrigin) ([]mirrorData, error) {
	var mirrors []mirrorData
	for _, origin := range origins {
		if origin.Address != "" {
			mirrors = append(mirrors, mirrorData{RepositoryOrigin: origin})
		}
	}

	var group errgroup.Group
	for i := range mirrors {
		group.Go(func() (err error) {
			mirrors[i].Connection, err = connectToService(ctx, host, mirrors[i].Address, packages.TryProxy)
			return err
		})
	}
	return mirrors, group.Wait()
}

// connectToService opens a TCP connection to hostPort, through the proxy of the service's client or else directly.
func connectToService(ctx context.Context, host checks.Host, hostPort string, tryProxy proxyTest) (outboundData, error) {
	proxyCtx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	attempt, proxyErr := tryProxy(proxyCtx, host, hostPort)
	if attempt.Outcome == httpproxy.Reached {
		return outboundData{State: peer.Open, Proxy: attempt.Proxy}, nil
	}

	data, err := connectDirectly(ctx, host, hostPort)
	if err != nil || data.State == peer.Open {
		return data, err
	}
	if proxyErr != nil {
		return data, fmt.Errorf("could not read the proxy settings: %w", proxyErr)
	}

	data.Proxy = attempt.Proxy
	data.IsProxyUntested = attempt.Outcome == httpproxy.Untested
	return data, nil
}

func connectDirectly(ctx context.Context, host checks.Host, hostPort string) (outboundData, error) {
	name, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		return outboundData{}, err
	}

	// Use 90% of the time for the attempt, so that a timeout can still be reported before the probe's deadline.
	attemptCtx, cancel := checks.WithTimeFraction(ctx, 0.9)
	defer cancel()

	var data outboundData
	_, err = host.Network.Lookup(attemptCtx, name)
	switch {
	case err == nil:
		if data.Contact, err = dial.Once(attemptCtx, host.Network, protocolTCP, hostPort); err != nil {
			return data, err
		}
	case errors.Is(ctx.Err(), context.Canceled):
		return data, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		data.LookupTimedOut = true
	case checks.IsResourceExhausted(err):
		return data, err
	default:
		data.LookupError = err.Error()
	}
	return data, nil
}
