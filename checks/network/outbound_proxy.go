package network

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/lazyregexp"
)

// An httpProxy is a proxy that the node is configured to use.
type httpProxy struct {
	scheme, address string
	// login is "user:password", or empty.
	login string
	// source is the file that configures the proxy, or "environment".
	source string
}

// String returns "HOST:PORT (FILE)", or "" for the zero value.
func (p httpProxy) String() string {
	if p.address == "" {
		return ""
	}
	return fmt.Sprintf("%s (%s)", p.address, p.source)
}

var (
	// proxySettingPattern matches a line that sets a proxy for the environment, apt or dnf.
	// It captures the proxy's scheme, its login, and its host and port.
	proxySettingPattern = lazyregexp.New(
		`(?im)^[\t ]*(?:(?:export[\t ]+)?https?_proxy[\t ]*=|(?:Acquire::)?https?::Proxy[\t ]|proxy[\t ]*=)[\t ]*["']?` +
			`(?:([a-z0-9]+)://)?(?:([^"'\s;]*)@)?([^"'\s;/]+)`)

	dnfProxyUserPattern     = lazyregexp.New(`(?m)^proxy_username[\t ]*=[\t ]*(\S+)`)
	dnfProxyPasswordPattern = lazyregexp.New(`(?m)^proxy_password[\t ]*=[\t ]*(\S+)`)
)

// findConfiguredProxy returns the first proxy in the node's configuration or in our environment, or the zero value if
// there is none. It skips files that cannot be read.
func findConfiguredProxy(host checks.Host) httpProxy {
	files := []string{"etc/environment", "etc/apt/apt.conf", "etc/dnf/dnf.conf", "etc/yum.conf"}
	aptDropIns, _ := host.Glob("etc/apt/apt.conf.d/*") // The directory is world-readable, so errors are not expected.

	for _, file := range append(files, aptDropIns...) {
		content, _ := host.ReadFile(file)
		if proxy := parseProxySetting(content, path.Join("/", file)); proxy.address != "" {
			return proxy
		}
	}

	variables, _ := host.Environ("https_proxy", "HTTPS_PROXY", "http_proxy")
	return parseProxySetting("proxy="+cmp.Or(variables["https_proxy"], variables["HTTPS_PROXY"], variables["http_proxy"]), "environment")
}

func parseProxySetting(content, source string) httpProxy {
	for _, match := range proxySettingPattern.FindAllStringSubmatch(content, -1) {
		proxy := httpProxy{scheme: match[1], login: match[2], address: match[3], source: source}
		if strings.EqualFold(proxy.address, "DIRECT") || proxy.address == "_none_" || proxy.address == "false" {
			continue
		}

		if unescaped, err := url.PathUnescape(proxy.login); err == nil {
			proxy.login = unescaped
		}
		user, password := dnfProxyUserPattern.FindStringSubmatch(content), dnfProxyPasswordPattern.FindStringSubmatch(content)
		if user != nil && password != nil {
			proxy.login = user[1] + ":" + password[1]
		}
		return proxy
	}
	return httpProxy{}
}

// maxProxyResponseBytes limits the status line and the headers that are read from a proxy.
const maxProxyResponseBytes = 16 << 10

// reaches reports whether the proxy connects this node to an outside service. It sends the service no data, except for
// a HEAD request to a port other than 443, because proxies allow tunnels only to that port.
func (p httpProxy) reaches(ctx context.Context, host checks.Host, hostPort string) bool {
	if p.address == "" || p.scheme != "" && p.scheme != "http" {
		return false
	}

	address := p.address
	if _, _, err := net.SplitHostPort(address); err != nil {
		address += ":80"
	}
	conn, err := host.Network.Dial(ctx, protocolTCP, address)
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	method, resource := http.MethodConnect, hostPort
	if !strings.HasSuffix(hostPort, ":443") {
		method, resource = http.MethodHead, "http://"+hostPort+"/"
	}
	request := method + " " + resource + " HTTP/1.1\r\nHost: " + hostPort + "\r\n"
	if _, password, _ := strings.Cut(p.login, ":"); p.login != "" {
		host.RegisterSecret(password)
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(p.login)) + "\r\n"
	}
	if _, err := io.WriteString(conn, request+"\r\n"); err != nil {
		return false
	}

	var version string
	var status int
	if _, err := fmt.Fscan(bufio.NewReader(io.LimitReader(conn, maxProxyResponseBytes)), &version, &status); err != nil {
		return false
	}
	if method == http.MethodConnect {
		return status == http.StatusOK
	}
	if status == http.StatusForbidden {
		// A mirror may well deny access to its root directory. On an unusual port, the proxy is more likely to object.
		return strings.HasSuffix(hostPort, ":80")
	}
	return status != http.StatusProxyAuthRequired && status < http.StatusInternalServerError
}
