package directory

import (
	"errors"
	"fmt"
	"time"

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

// logIn binds the server's session, but only if the server has a valid certificate.
// It records the login in s.User, or the reason for not logging in in s.LoginError.
func (s *serverState) logIn(loadLogin func() (ldapCredentials, error)) {
	login, err := loadLogin()
	if err == nil {
		err = s.verifyIdentity()
	}
	if err != nil {
		s.LoginError = newProbeError(err.Error())
		return
	}

	if err := s.session.conn.Bind(login.user, login.password); err != nil {
		s.LoginError = newProbeError(fmt.Sprintf("login as %s failed: %s", login.user, s.session.toProbeError(err)))
		return
	}
	s.User = login.user
}

// verifyIdentity returns an error unless the session is encrypted with a valid certificate for this server.
// Passwords may be sent only after this verification has succeeded.
func (s *serverState) verifyIdentity() error {
	if s.Unconfirmed {
		return errors.New(
			"the password was not sent, because the server is not listed in /etc/hosts or another local file")
	}

	certificate := s.LDAP.Certificate
	if certificate == nil {
		return errors.New("the password was not sent, because the connection is not encrypted")
	}

	if now := time.Now(); s.certificateFault(certificate, now) != "" {
		return errors.New("the password was not sent, because the certificate " + certificate.DescribeFault(now, s.Name))
	}
	return nil
}
