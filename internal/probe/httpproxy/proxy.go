// Package httpproxy parses the setting of a proxy for outgoing connections, and tests whether the proxy reaches a
// server. Which proxy applies depends on the program that connects, so finding the setting is left to the caller.
package httpproxy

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
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// A Proxy is a proxy that a program is configured to use. The zero value stands for a direct connection.
type Proxy struct {
	// Scheme is empty if the setting has none.
	Scheme string
	// Address is the host, with the port if the setting has one.
	Address string
	// Login is "user:password", or empty. It is secret.
	Login string
	// Source tells where the proxy is configured.
	Source string

	// isAmbiguous is set if the login has a bare slash, at which apt and curl take the address to end.
	isAmbiguous bool
}

var (
	// settingPattern captures the scheme, the login and the address. The login ends at the last "@", so that no part of a
	// password is taken for the address, whatever punctuation it has.
	settingPattern = lazyregexp.New(`(?s)^(?:(\w+)://)?(?:(.*)@)?([^/]*)`)
	escapePattern  = lazyregexp.New(`(%[[:xdigit:]]{2})+`)
)

// Parse returns the proxy in a setting such as "http://user:password@proxy:3128/". It returns the zero value if the
// setting is empty, or turns the proxy off.
func Parse(setting, source string) Proxy {
	match := settingPattern.FindStringSubmatch(setting)
	if match[3] == "" || strings.EqualFold(setting, "DIRECT") || setting == "_none_" || setting == "false" {
		return Proxy{}
	}

	login := escapePattern.ReplaceAllStringFunc(match[2], func(escaped string) string {
		unescaped, _ := url.PathUnescape(escaped) // The pattern matches only valid escapes.
		return unescaped
	})
	return Proxy{
		Scheme:      strings.ToLower(match[1]),
		Address:     match[3],
		Login:       login,
		Source:      source,
		isAmbiguous: strings.Contains(match[2], "/"),
	}
}

// String returns "HOST:PORT (SOURCE)", or "" for the zero value.
func (p Proxy) String() string {
	if p.Address == "" {
		return ""
	}
	return fmt.Sprintf("%s (%s)", p.Address, p.Source)
}

// Password returns the password in the login, or "".
func (p Proxy) Password() string {
	_, password, _ := strings.Cut(p.Login, ":")
	return password
}

// An Outcome is the result of asking a proxy for a server.
type Outcome int

// The outcomes.
const (
	// Failed means that there is no proxy, or that it did not connect to the server.
	Failed Outcome = iota
	Reached
	// LoginRequired means that the proxy wants a login, and the setting has none.
	LoginRequired
	// Untested means that this package cannot use the proxy, for example because it is a SOCKS proxy.
	Untested
)

// An Attempt records what came of asking a proxy for a server.
type Attempt struct {
	// Proxy is the result of [Proxy.String].
	Proxy   string
	Outcome Outcome
}

// maxResponseBytes limits the status line and the headers that are read from a proxy.
const maxResponseBytes = 16 << 10

// Try asks the proxy for a server, which has the form "host:port". It sends the server no data, except for a HEAD
// request to a port other than 443, because proxies allow tunnels only to that port.
func (p Proxy) Try(ctx context.Context, host checks.Host, server string) Attempt {
	attempt := Attempt{Proxy: p.String()}
	if p.Address == "" {
		return attempt
	}
	if cmp.Or(p.Scheme, "http") != "http" || p.isAmbiguous {
		attempt.Outcome = Untested
		return attempt
	}

	method, resource := http.MethodConnect, server
	if SchemeOf(server) != "https" {
		method, resource = http.MethodHead, "http://"+server+"/"
	}
	status, err := p.request(ctx, host, method+" "+resource+" HTTP/1.1\r\nHost: "+server+"\r\n")

	switch {
	case err != nil:
	case status == http.StatusProxyAuthRequired:
		if p.Login == "" {
			attempt.Outcome = LoginRequired
		}
	case method == http.MethodConnect && status != http.StatusOK, status >= http.StatusInternalServerError:
	case status == http.StatusForbidden && !strings.HasSuffix(server, ":80"):
		// A mirror may well deny access to its root directory. On an unusual port, the proxy is more likely to object.
	default:
		attempt.Outcome = Reached
	}
	return attempt
}

// SchemeOf returns the scheme of the URLs that a server is assumed to serve, judging by the port in "host:port".
func SchemeOf(server string) string {
	if strings.HasSuffix(server, ":443") {
		return "https"
	}
	return "http"
}

// request completes a request with the login, sends it to the proxy, and returns the status of the response.
func (p Proxy) request(ctx context.Context, host checks.Host, request string) (status int, err error) {
	address := p.Address
	if _, _, err := net.SplitHostPort(address); err != nil {
		address += ":80"
	}
	conn, err := host.Network.Dial(ctx, "tcp", address)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	if p.Login != "" {
		host.RegisterSecret(p.Password())
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(p.Login)) + "\r\n"
	}
	if _, err := io.WriteString(conn, request+"\r\n"); err != nil {
		return 0, err
	}

	var version string
	_, err = fmt.Fscan(bufio.NewReader(io.LimitReader(conn, maxResponseBytes)), &version, &status)
	return status, err
}
