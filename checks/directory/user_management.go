package directory

// This file handles the LDAP account of the user management service. Unlike the others, its login is not in
// localconfig.xml but in Consul (source: package/carbonio-user-management-ldap-credentials in carbonio-user-management).

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/probe/ldapclient"
)

const (
	// userManagementScriptPath creates the account. Releases that lack the script have no such account.
	userManagementScriptPath = "/usr/libexec/carbonio-user-management/ldap-credentials"
	userManagementTokenPath  = "/etc/carbonio/user-management/service-discover/token"

	userManagementUserKey     = "carbonio-user-management/ldap-username"
	userManagementPasswordKey = "carbonio-user-management/ldap-password"

	maxConsulValueBytes = 4 << 10
)

// readUserManagementLogin returns the login that the service reads from the local Consul agent, with the service's own
// token. It returns the zero value if the node has no service with such a login.
func readUserManagementLogin(ctx context.Context, host checks.Host) (ldapclient.Login, error) {
	if exists, err := host.Exists(userManagementScriptPath); !exists {
		return ldapclient.Login{}, err
	}

	token, err := host.ReadFile(userManagementTokenPath)
	if err != nil {
		return ldapclient.Login{}, err
	}
	token = strings.TrimSpace(token)
	host.RegisterSecret(token)

	client := peer.NewHTTPClient(peer.OwnerVerifyingLocalDialer(host, "service-discover"), maxConsulValueBytes, 0)
	defer client.Close()

	user, err := readConsulValue(ctx, client, token, userManagementUserKey)
	if err != nil {
		return ldapclient.Login{}, err
	}
	password, err := readConsulValue(ctx, client, token, userManagementPasswordKey)
	if err != nil {
		return ldapclient.Login{}, err
	}

	host.RegisterSecret(password)
	return ldapclient.Login{User: user, Password: password}, nil
}

func readConsulValue(ctx context.Context, client *peer.HTTPClient, token, key string) (string, error) {
	response, err := client.Get(ctx, "http://127.0.0.1:8500/v1/kv/"+key+"?raw", http.Header{"X-Consul-Token": {token}})
	if err != nil {
		return "", err
	}
	if response.Status != http.StatusOK {
		return "", fmt.Errorf("the Consul agent returned HTTP %d for %s", response.Status, key)
	}
	return string(response.Body), nil
}

// reportRefusedUserManagementLogin returns the failure for a login in Consul that LDAP rejects.
func reportRefusedUserManagementLogin(basis checks.Basis, node, master string) checks.Finding {
	remedy := checks.Fixf("Give the LDAP account the password that is stored in Consul. The script needs Carbonio's "+
		"LDAP client tools on this node.").
		RunHere("CONSUL_HTTP_TOKEN=$(cat %s) %s", userManagementTokenPath, userManagementScriptPath)

	return passwordsCheck.Fail(basis, node,
		"LDAP rejects the %s stored in Consul, so user management on %s cannot look up users", userManagementPasswordKey, node).
		Got("invalid credentials (error 49) from %s", master).
		Want("a successful login").
		WithRemedy(remedy)
}
