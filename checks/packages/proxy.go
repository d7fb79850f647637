package packages

// This file finds the proxy that apt or dnf uses for a server.

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/httpproxy"
	"carbonio-check/internal/read/dnfconf"
	"carbonio-check/internal/x/lazyregexp"
)

// TryProxy asks the proxy that apt or dnf uses for a server, given as "host:port", to connect to that server.
// The attempt names no proxy if the package manager connects directly.
func TryProxy(ctx context.Context, host checks.Host, server string) (httpproxy.Attempt, error) {
	if apt, isApt := ManagerOf(host).(aptManager); isApt {
		return apt.tryProxy(ctx, server)
	}

	proxy, err := dnfManager{host}.findProxy(ctx, server)
	return proxy.Try(ctx, host, server), err
}

// IsRepositoryServer reports whether an enabled repository is on a server, given as "host:port".
func IsRepositoryServer(host checks.Host, server string) bool {
	server = strings.ToLower(server)
	name, _, _ := net.SplitHostPort(server)

	// The error is ignored, because a file that cannot be read is not known to name the server.
	origins, _ := findOrigins(host, func(entry string) bool { return strings.Contains(strings.ToLower(entry), name) })
	return slices.ContainsFunc(origins, func(origin RepositoryOrigin) bool { return origin.Address == server })
}

func rootURLOf(server string) string {
	return httpproxy.SchemeOf(server) + "://" + strings.TrimSuffix(strings.TrimSuffix(server, ":443"), ":80") + "/"
}

func (m aptManager) tryProxy(ctx context.Context, server string) (httpproxy.Attempt, error) {
	settings, err := m.readSettings(ctx)
	if err != nil {
		return httpproxy.Attempt{}, err
	}

	proxy := settings.proxyFor(ctx, m.host, rootURLOf(server))
	attempt := proxy.Try(ctx, m.host, server)

	// apt has to show itself whether it can use the proxy. It also speaks SOCKS and TLS, takes a login from auth.conf,
	// and rejects a proxy without a scheme.
	lacksScheme := attempt.Outcome == httpproxy.Reached && proxy.Scheme == ""
	if attempt.Outcome != httpproxy.Untested && attempt.Outcome != httpproxy.LoginRequired && !lacksScheme {
		return attempt, nil
	}

	var download Download
	err = m.withDownloader(ctx, func(downloader aptDownloader) {
		downloader.download(ctx, "0", rootURLOf(server)+"InRelease", &download)
	})

	switch {
	case err != nil, download.Fault == FaultLocal:
		attempt.Outcome = httpproxy.Untested
	case download.isAnswerOfServer():
		attempt.Outcome = httpproxy.Reached
	default:
		attempt.Outcome = httpproxy.Failed
	}
	return attempt, nil
}

// isAnswerOfServer reports whether apt got as far as the server, whether or not the server has the file.
func (d *Download) isAnswerOfServer() bool {
	return slices.Contains([]DownloadFault{"", FaultWebPage, FaultMissing, FaultDenied}, d.Fault) &&
		!strings.Contains(d.Error, "from proxy")
}

// aptProxySource names apt's settings as the source of a proxy. apt does not tell which file has set an option.
const aptProxySource = "apt's configuration"

// proxyFor returns the proxy that apt uses for a URL. The options for HTTP also apply to HTTPS, except for the program
// that detects a proxy (apt-transport-https(1)).
func (s aptSettings) proxyFor(ctx context.Context, host checks.Host, address string) httpproxy.Proxy {
	parsed, err := url.Parse(address)
	if err != nil || defaultPortByScheme[parsed.Scheme] == "" || httpproxy.IsInDomains(parsed.Hostname(), s["no_proxy"]) {
		return httpproxy.Proxy{}
	}

	section, forHost := "acquire::"+parsed.Scheme+"::", "proxy::"+strings.ToLower(parsed.Hostname())
	detected := ""
	if s[section+"proxy-auto-detect"] != "" || s[section+"proxyautodetect"] != "" {
		detected = detectAptProxy(ctx, host, parsed.Scheme+"://"+parsed.Host+"/")
	}

	setting := cmp.Or(detected, s[section+forHost], s["acquire::http::"+forHost], s[section+"proxy"], s["acquire::http::proxy"])
	proxy := httpproxy.Parse(setting, aptProxySource)
	if setting == "" {
		variable, isDefined := s[parsed.Scheme+"_proxy"] // Unlike an empty option, an empty variable counts.
		if !isDefined {
			variable = s["http_proxy"]
		}
		proxy = httpproxy.Parse(variable, httpproxy.EnvironmentSource)
	}

	host.RegisterSecret(proxy.Password())
	return proxy
}

// detectedProxyPattern captures the proxy in the output of "apt-helper auto-detect-proxy".
var detectedProxyPattern = lazyregexp.New(`(?m)^Using proxy '(.*)' for URL '`)

// detectAptProxy has apt run the program in its option Proxy-Auto-Detect, and returns the resulting setting for a URL.
// It returns "" if the program names no proxy or fails, and apt then goes by its other options.
func detectAptProxy(ctx context.Context, host checks.Host, address string) string {
	output, _ := httpproxy.RunWithVariables(ctx, host, aptHelperPath, "auto-detect-proxy", address)
	if match := detectedProxyPattern.FindStringSubmatch(output); match != nil {
		return match[1]
	}
	return ""
}

// findProxy returns the proxy of the first repository on a server, or else the one that a new repository would get.
func (m dnfManager) findProxy(ctx context.Context, server string) (httpproxy.Proxy, error) {
	// The error is ignored, because the files that could be read still tell most about the proxy.
	main, repositories, _ := readDNFConfig(m.host)

	var repository dnfSection
	if i := slices.IndexFunc(repositories, func(section dnfSection) bool { return section.hasServer(server) }); i >= 0 {
		repository = repositories[i]
	}
	lookUp := func(option string) (value, file string) {
		section := main
		if _, isSet := repository.Options[option]; isSet {
			section = repository
		}
		return dnfconf.Unquote(section.Options[option]), section.file
	}

	proxy := httpproxy.Parse(lookUp("proxy"))
	if user, _ := lookUp("proxy_username"); user != "" && proxy.Address != "" {
		password, _ := lookUp("proxy_password")
		proxy.Login = user + ":" + password
	}

	environment, err := httpproxy.ReadEnvironment(ctx, m.host)
	return environment.ProxyFor(rootURLOf(server), proxy), err
}

// hasServer reports whether the repository or its list of mirrors is on a server, given as "host:port".
func (s dnfSection) hasServer(server string) bool {
	urls := slices.Concat(s.list("baseurl"), s.list("mirrorlist"), s.list("metalink"))
	return slices.ContainsFunc(urls, func(address string) bool { return hostPortOfURI(address) == server })
}
