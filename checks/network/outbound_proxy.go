package network

// A proxy helps only the program that is configured to use it. This file decides whose proxy counts for a service.

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/packages"
	"carbonio-check/internal/probe/httpproxy"
)

var (
	// builtInRepositories are the built-in services from which apt or dnf fetches packages.
	builtInRepositories = []string{
		zextrasRepositoryAddress, "apt.postgresql.org:443", "download.postgresql.org:443", "dl.fedoraproject.org:443",
	}
	// keyServers have the signing keys of those repositories for apt. The fixes of the repository checks download the
	// keys with apt, whereas Carbonio's playbook and manual use other programs.
	keyServers = []string{ubuntuKeyServerAddress, "www.postgresql.org:443"}
)

// A proxyTest asks the proxy that one kind of client uses for a server, given as "host:port", to connect to it.
type proxyTest func(ctx context.Context, host checks.Host, server string) (httpproxy.Attempt, error)

// proxyTestFor returns the test of the proxy that counts for a server.
func proxyTestFor(host checks.Host, server string) proxyTest {
	_, port, _ := net.SplitHostPort(server)

	switch {
	case port == strconv.Itoa(smtpPort): // An HTTP proxy does not carry mail.
		return tryNoProxy
	case slices.Contains(builtInRepositories, server), slices.Contains(keyServers, server),
		packages.IsRepositoryServer(host, server):
		return packages.TryProxy
	}
	return tryProxyOfEnvironment
}

func tryNoProxy(context.Context, checks.Host, string) (httpproxy.Attempt, error) {
	return httpproxy.Attempt{}, nil
}

func tryProxyOfEnvironment(ctx context.Context, host checks.Host, server string) (httpproxy.Attempt, error) {
	environment, err := httpproxy.ReadEnvironment(ctx, host)
	proxy := environment.ProxyFor(httpproxy.SchemeOf(server)+"://"+server, httpproxy.Proxy{})
	return proxy.Try(ctx, host, server), err
}

// wasReachedThroughForeignProxy reports whether an observation of 0.4.0 or earlier reached a service through the
// proxy of apt or dnf, although they do not fetch from it. Those releases tried that proxy for every service, and
// recorded only its address and file.
func wasReachedThroughForeignProxy(data outboundData, service Outbound) bool {
	isOfPackageManager := slices.ContainsFunc([]string{"(/etc/apt/", "(/etc/dnf/", "(/etc/yum.conf"}, func(file string) bool {
		return strings.Contains(data.Proxy, file)
	})

	return isOfPackageManager && isBuiltInService(service.String()) &&
		!slices.Contains(slices.Concat(builtInRepositories, keyServers), service.String())
}
