package ldapclient

import (
	"errors"
	"fmt"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
)

const (
	// RootDN is the login that may read cn=config, cn=monitor and all entries. zmreplchk uses it too.
	RootDN = "cn=config"
	// AdminDN is the login of the mailbox and of Carbonio's commands. Every node has its password.
	AdminDN = "uid=zimbra,cn=admins,cn=zimbra"
)

// A Login is a DN with its password. It is never written to an observation.
type Login struct{ User, Password string }

// RootLogin returns the login of [RootDN] from Carbonio's local configuration. It uses the same keys as zmreplchk.
func RootLogin(host checks.Host) (Login, error) {
	for _, key := range []string{"ldap_master_root_password", "ldap_root_password"} {
		if password, err := carbonio.LocalConfig(host, key); password != "" || err != nil {
			return Login{User: RootDN, Password: password}, err
		}
	}
	return Login{}, errors.New("the local configuration has no ldap_root_password")
}

// ReadingLogins returns the node's logins that may read Carbonio's entries, for [Session.LogIn]. That of [RootDN] comes
// second, so that a wrong administrator's password does not hide everything else.
func ReadingLogins(host checks.Host) ([]Login, error) {
	password, err := carbonio.LocalConfig(host, "zimbra_ldap_password")
	if err != nil {
		return nil, err
	}

	var logins []Login
	if password != "" {
		logins = append(logins, Login{User: AdminDN, Password: password})
	}
	if root, err := RootLogin(host); err == nil {
		logins = append(logins, root)
	}

	if len(logins) == 0 {
		return nil, errors.New("the local configuration has no zimbra_ldap_password")
	}
	return logins, nil
}

// Bind sends a login. The caller must have authenticated the server.
func (s *Session) Bind(login Login) error { return s.conn.Bind(login.User, login.Password) }

// BindAnonymously sends the cheapest request that there is.
func (s *Session) BindAnonymously() error { return s.conn.UnauthenticatedBind("") }

// LogIn tries the logins in turn while the server rejects them as wrong. Its error is about the first one, and quotes
// nothing that the server sent after it got a password.
func (s *Session) LogIn(logins []Login) error {
	var firstErr error
	for _, login := range logins {
		err := s.Bind(login)
		if err == nil {
			return nil
		}

		if firstErr == nil {
			firstErr = fmt.Errorf("login as %s failed: %s", login.User, DescribeResultCode(err))
		}
		if !IsWrongLogin(err) {
			break
		}
	}
	return firstErr
}
