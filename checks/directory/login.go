package directory

import (
	"errors"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

// rootDN is the LDAP login that may read cn=config, cn=monitor and all entries. zmreplchk uses it too.
const rootDN = "cn=config"

// ldapCredentials holds an LDAP login. It is never written to an observation.
type ldapCredentials struct{ user, password string }

// loadCredentials returns the login from the setting logins.directory or, on an LDAP server, the login of rootDN.
func loadCredentials(host checks.Host, params serversParams) (ldapCredentials, error) {
	if params.Login.User != "" {
		password, err := host.Secret(params.Login.Password)
		if err != nil {
			return ldapCredentials{}, fmt.Errorf("the password for %s cannot be read: %w", params.Login.User, err)
		}
		return ldapCredentials{user: params.Login.User, password: password}, nil
	}

	if params.HasLocalLogin {
		return loadRootCredentials(host)
	}
	return ldapCredentials{}, errors.New(
		"no LDAP login is available, so set logins.directory or run as root on an LDAP server")
}

// loadRootCredentials returns the login of rootDN from Carbonio's local configuration. It uses the same keys as zmreplchk.
func loadRootCredentials(host checks.Host) (ldapCredentials, error) {
	for _, key := range []string{"ldap_master_root_password", "ldap_root_password"} {
		if password, err := carbonio.LocalConfig(host, key); password != "" || err != nil {
			return ldapCredentials{user: rootDN, password: password}, err
		}
	}
	return ldapCredentials{}, errors.New("the local configuration has no ldap_root_password")
}

// logIn binds the server's session, but only if the server is authenticated. This node's own server is reached through
// its socket from here on. logIn records the login in server.User, or the reason for none in server.LoginError.
func (p *sessionPool) logIn(server *serverState) {
	server.UsesSocket = p.switchToSocket(server)

	login, err := p.loadLogin()
	if err == nil && !server.UsesSocket {
		err = server.verifyIdentity()
	}
	if err != nil {
		server.LoginError = checks.ClassifyError(err)
		return
	}

	if err := server.session.conn.Bind(login.user, login.password); err != nil {
		server.LoginError = newProbeError(fmt.Sprintf("login as %s failed: %s", login.user, server.session.toProbeError(err)))
		return
	}
	server.User = login.user
}
