// Package webpage names the pages through which a browser gets into webmail. Their routes are in
// nginx.conf.web.https.default.template of carbonio-proxy, and in the template for virtual hosts beside it.
package webpage

import (
	"net"
	"net/url"
	"strconv"
	"strings"
)

const (
	// Start redirects a browser without a session to Login, or to carbonioWebUILoginURL if that is set.
	Start = "/"
	// Login is served by nginx itself.
	Login = "/static/login/"
	// Client is the web client, which nginx serves itself to a browser with any value in SessionCookie, and redirects to
	// the login otherwise. Without the client's files, try_files loops, and nginx returns 500.
	Client = "/carbonio/"

	// SessionCookie holds the token of a user who has logged in.
	SessionCookie = "ZM_AUTH_TOKEN"
	// UserAgent marks our requests in the logs.
	UserAgent = "carbonio-check"
)

// IsOwn reports whether a redirect leads to Carbonio's login page or web client, under whichever name.
func IsOwn(location *url.URL) bool {
	return strings.HasPrefix(location.Path, strings.TrimSuffix(Login, "/")) ||
		strings.HasPrefix(location.Path, strings.TrimSuffix(Client, "/"))
}

// Authority returns the part of an HTTPS URL that names the server.
func Authority(name string, port uint16) string {
	if port == 443 {
		return name
	}
	return net.JoinHostPort(name, strconv.Itoa(int(port)))
}
