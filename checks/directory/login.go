package directory

import (
	"errors"
	"fmt"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/probe/ldapclient"
)

const rootDN = ldapclient.RootDN

// loadCredentials returns the login from the setting logins.directory or, on an LDAP server, the login of rootDN.
func loadCredentials(host checks.Host, params serversParams) (ldapclient.Login, error) {
	if params.Login.User != "" {
		password, err := host.Secret(params.Login.Password)
		if err != nil {
			return ldapclient.Login{}, fmt.Errorf("the password for %s cannot be read: %w", params.Login.User, err)
		}
		return ldapclient.Login{User: params.Login.User, Password: password}, nil
	}

	if params.HasLocalLogin {
		return ldapclient.RootLogin(host)
	}
	return ldapclient.Login{}, errors.New(
		"no LDAP login is available, so set logins.directory or run as root on an LDAP server")
}

// logIn binds the server's session, but only if the server is authenticated. This node's own server is reached through
// its socket from here on. logIn records the login in server.User, or the reason for none in server.LoginError.
func (p *sessionPool) logIn(server *serverState) {
	server.UsesSocket = p.switchToSocket(server)

	login, err := p.loadLogin()
	if err == nil && !server.UsesSocket {
		err = server.verifyIdentity(time.Now())
	}
	if err != nil {
		server.LoginError = checks.ClassifyError(err)
		return
	}

	if err := server.session.Bind(login); err != nil {
		server.LoginError = newProbeError(fmt.Sprintf("login as %s failed: %s", login.User, server.session.ToProbeError(err)))
		return
	}
	server.User = login.User
}
