package directory

import (
	"net"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/redundancy"
)

// haproxyCheck stands for the check of the module postgres that also tests HAProxy's port for LDAP.
var haproxyCheck = &checks.Check{ID: "postgres.haproxy"}

// failoverNeeds returns what must work before a server can replace another for the clients on the probing node.
// A server that lacks changes is no replacement, even if it responds.
func failoverNeeds(vantage string) redundancy.Needs {
	return redundancy.Needs{
		Ports: []int{ldapPort},
		Data:  checks.LDAPData,
		Checks: []*checks.Check{
			reachableCheck, serverIDCheck, syncAgreementsCheck, writableCheck, databaseSpaceCheck, csnCheck,
			replicationLinksCheck, replicationToolsCheck, canaryCheck,
		},
		Shared: []checks.FindingRef{
			entryCountCheck.Ref(directoryTarget),
			contentsCheck.Ref(directoryTarget),
			haproxyCheck.Ref(net.JoinHostPort(vantage, strconv.Itoa(ldapPort))),
		},
	}
}
