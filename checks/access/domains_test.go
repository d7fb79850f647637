package access

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
)

func TestOnlyDomainsWithUsersCount(t *testing.T) {
	type accounts = map[string]ldapValues
	system, admin := provisioningtest.SystemAccount(nodeName), ldapValues{"zimbraIsAdminAccount": {"TRUE"}}

	// The domain example.com is active, and example.org is in maintenance.
	for name, test := range map[string]struct {
		accounts     accounts
		target, want string
	}{
		"users in both":             {accounts{"ann@example.com": nil, "bob@example.org": nil}, "example.org", "fail degraded"},
		"none in the active domain": {accounts{"spam@example.com": system, "root@example.com": admin, "bob@example.org": nil}, allDomainsTarget, "fail broken"},
		"none at all":               {accounts{"spam@example.org": system, "root@example.org": admin}, allDomainsTarget, "skip"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.ldap.Domains["example.org"] = ldapValues{provisioning.DomainStatus: {"maintenance"}}
			server.ldap.Domains["alias.example"] = ldapValues{provisioning.DomainType: {"alias"}}
			server.ldap.Accounts = test.accounts

			assert.Equal(t, test.want, summarize(server.judge(t, domainsCheck, test.target), userservice.IncomingMail))
		})
	}
}
