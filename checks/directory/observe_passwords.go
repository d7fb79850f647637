package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/platform"
)

// A serviceAccount is an LDAP account that one of Carbonio's services logs in with.
type serviceAccount struct {
	// passwordKey is the name of the setting that holds the account's password in Carbonio's local configuration.
	passwordKey string
	dn          string
	// usedBy lists the components that log in with the account. On a node without these components, a wrong password
	// for the account does no harm.
	usedBy []platform.Component
	// impact describes the effect of a wrong password, as the end of a message.
	impact string
	// isMinor is set if mail delivery and ordinary logins work without the account.
	isMinor bool
}

// adminPasswordKey names the password with which the mailbox and Carbonio's commands log in.
const adminPasswordKey = "zimbra_ldap_password"

const replicationPasswordKey = "ldap_replication_password"

// serviceAccounts lists the accounts that carbonio-bootstrap tries when it sets up a node (setup.pl),
// most important first.
var serviceAccounts = []serviceAccount{
	{
		passwordKey: adminPasswordKey,
		dn:          "uid=zimbra,cn=admins,cn=zimbra",
		usedBy:      []platform.Component{platform.ComponentAny},
		impact:      "the node's services cannot open new connections to LDAP",
	},
	{
		passwordKey: "ldap_postfix_password",
		dn:          "uid=zmpostfix,cn=appaccts,cn=zimbra",
		usedBy:      []platform.Component{platform.ComponentMTA},
		impact:      "Postfix cannot look up recipients",
	},
	{
		passwordKey: "ldap_amavis_password",
		dn:          "uid=zmamavis,cn=appaccts,cn=zimbra",
		usedBy:      []platform.Component{platform.ComponentMTA},
		impact:      "amavis cannot look up recipients",
	},
	{
		passwordKey: "ldap_nginx_password",
		dn:          "uid=zmnginx,cn=appaccts,cn=zimbra",
		usedBy:      []platform.Component{platform.ComponentProxy},
		impact:      "nginx cannot log in on behalf of users",
		isMinor:     true,
	},
	{
		// Each replication agreement has its own copy of this password, and uses it only when it connects.
		passwordKey: replicationPasswordKey,
		dn:          "uid=zmreplica,cn=admins,cn=zimbra",
		usedBy:      serverComponents,
		impact:      "replication cannot connect with that password",
		isMinor:     true,
	},
}

// passwordParams holds the input of the password probe: the node with its components, which determine the passwords to
// try, and the LDAP masters on which to try them.
type passwordParams struct {
	Masters    []ldapServer         `json:"masters,omitempty"`
	Components []platform.Component `json:"components,omitempty"`
}

// passwordData records which of a node's passwords one master accepted. It lists their keys, never their values.
type passwordData struct {
	// Master is the LDAP master on which the passwords were tried. It is empty if the node has no LDAP passwords.
	Master   string   `json:"master,omitempty"`
	Accepted []string `json:"accepted,omitempty"`
	Refused  []string `json:"refused,omitempty"`

	// UserManagementRefused is set if the master refused the login that is stored in Consul.
	// Refused does not list it, because that field holds keys of the local configuration.
	UserManagementRefused bool `json:"user_management_refused,omitempty"`
	// UserManagementError is the reason why that login could not be read.
	UserManagementError checks.ProbeError `json:"user_management_error,omitzero"`
}

// A storedLogin is an LDAP login, and the key under which its password is stored.
type storedLogin struct {
	ldapclient.Login
	key string
}

// observePasswords tries the node's LDAP passwords on the first master that responds and is authenticated.
func observePasswords(ctx context.Context, host checks.Host, target checks.Target[passwordParams]) (passwordData, error) {
	logins, err := readLocalLogins(host, platform.Node{Components: target.Ask.Components})
	if err != nil {
		return passwordData{}, err
	}

	// The other passwords are tried even if Consul does not respond, which the mesh checks report.
	consulCtx, cancel := checks.WithTimeFraction(ctx, 0.2)
	login, consulErr := readUserManagementLogin(consulCtx, host)
	cancel()
	if login.Password != "" {
		logins = append(logins, storedLogin{login, userManagementPasswordKey})
	}
	if len(logins) == 0 {
		return passwordData{}, nil
	}

	masters := target.Ask.Masters
	if len(masters) == 0 {
		masters = readConfiguredMasters(ctx, host)
	}

	// All masters are watched from the start, so that the silent ones do not cost one timeout each.
	watched := slices.Repeat([]context.Context{ctx}, len(masters))
	for i, master := range masters {
		// This node's own server may be reached through its socket.
		if master.Address.IsValid() && master.Name != target.Node {
			address := netip.AddrPortFrom(master.Address, ldapPort).String()
			masterCtx, stop := silence.Watch(ctx, silence.OfServer(host.Network, address, 0))
			defer stop()
			watched[i] = masterCtx
		}
	}

	var firstErr error
	for i, master := range masters {
		// The masters that have not been tried yet share the remaining time equally.
		masterCtx, cancel := checks.WithTimeFraction(watched[i], 0.9/float64(len(masters)-i))
		data, err := tryPasswords(masterCtx, host, target.Node, master, logins) //nolint:contextcheck // Each watched context derives from ctx.
		cancel()
		if err == nil {
			data.UserManagementError = checks.ClassifyError(consulErr)
			return data, nil
		}

		// A server that got no password is named first, because no other check reports it.
		err = fmt.Errorf("%s: %w", master.Name, err)
		if firstErr == nil || ldapclient.IsUnauthenticated(err) && !ldapclient.IsUnauthenticated(firstErr) {
			firstErr = err
		}
	}
	return passwordData{}, cmp.Or(ctx.Err(), firstErr, errors.New("no LDAP master is known"))
}

// readLocalLogins returns the LDAP logins of the node's components from Carbonio's local configuration.
func readLocalLogins(host checks.Host, node platform.Node) ([]storedLogin, error) {
	var logins []storedLogin
	for _, account := range serviceAccounts {
		if !node.Has(account.usedBy...) {
			continue
		}

		password, err := carbonio.LocalConfig(host, account.passwordKey)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if password != "" {
			logins = append(logins, storedLogin{ldapclient.Login{User: account.dn, Password: password}, account.passwordKey})
		}
	}
	return logins, nil
}

// readConfiguredMasters returns the masters in Carbonio's local configuration, for a topology that has none.
func readConfiguredMasters(ctx context.Context, host checks.Host) []ldapServer {
	// A read error is ignored, because the passwords were just read from the same file.
	urls, _ := carbonio.LocalConfig(host, "ldap_master_url")

	var masters []ldapServer
	for ldapURL := range strings.FieldsSeq(urls) {
		for _, name := range ldapclient.HostsBehind(host, ldapURLHost(ldapURL)) {
			master := ldapServer{Name: name}
			if addresses, err := host.Network.Lookup(ctx, name); err == nil && len(addresses) > 0 {
				master.Address = addresses[0]
			}
			masters = append(masters, master)
		}
	}
	return masters
}

// tryPasswords logs in to one master with each password, and returns which ones the master accepted.
func tryPasswords(
	ctx context.Context, host checks.Host, localNode string, master ldapServer, logins []storedLogin,
) (passwordData, error) {
	session, err := ldapclient.DialAuthenticated(ctx, host, master.endpoint(localNode))
	if err != nil {
		return passwordData{}, err
	}
	defer session.Close()

	data := passwordData{Master: master.Name}
	for _, login := range logins {
		err := session.Bind(login.Login)

		// The server returns "invalid credentials" for a wrong password and also for an unknown user.
		switch {
		case err == nil:
			data.Accepted = append(data.Accepted, login.key)
		case !ldapclient.IsWrongLogin(err):
			return passwordData{}, fmt.Errorf("login as %s failed: %s", login.User, session.ToProbeError(err))
		case login.key == userManagementPasswordKey:
			data.UserManagementRefused = true
		default:
			data.Refused = append(data.Refused, login.key)
		}
	}
	return data, nil
}
