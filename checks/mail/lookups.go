package mail

import (
	"context"
	"errors"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	postmapPath = "/opt/zextras/common/sbin/postmap"
	// domainLookupTable is the LDAP table in which Postfix looks up every recipient's domain. Testing this one table is
	// enough, because Carbonio's zmmtainit writes the same servers and login into every LDAP table.
	domainLookupTable = "ldap:/opt/zextras/conf/ldap-vmd.cf"
	nonexistentDomain = "carbonio-check.invalid"
	ldapLookupCommand = postmapPath + " -q " + nonexistentDomain + " " + domainLookupTable
)

// ldapLookupData is the outcome of an LDAP query made with Postfix's own lookup table.
type ldapLookupData struct {
	QueryFailed bool `json:"failed,omitempty"`
}

// observeLDAPLookup runs postmap and returns whether its LDAP query failed. The mail log is no substitute, because it
// shows only past lookups, and only if mail came in.
func observeLDAPLookup(ctx context.Context, host checks.Host, _ targetWithoutParams) (ldapLookupData, error) {
	_, err := host.Zextras(ctx, postmapPath, "-q", nonexistentDomain, domainLookupTable)
	exit, exited := errors.AsType[*checks.ExitError](err)
	if !exited || exit.Code != 1 {
		return ldapLookupData{}, err
	}

	// postmap exits with 1 both for "not found" and for an error, so only its stderr tells them apart.
	if strings.Contains(exit.Stderr, ": query error") {
		return ldapLookupData{QueryFailed: true}, nil
	}
	onlyWarnings := strings.Contains(exit.Stderr, "postmap: ") && !strings.Contains(exit.Stderr, "fatal: ")
	if exit.Stderr == "" || onlyWarnings {
		return ldapLookupData{}, nil
	}
	return ldapLookupData{}, err
}

// judgeLDAPLookup returns a failure, marked as an outage, if Postfix cannot query LDAP.
func judgeLDAPLookup(scope checks.Scope, result checks.LocalResult[ldapLookupData]) checks.Finding {
	mta := result.Target.Name

	var ldapCauses []checks.FindingRef
	for _, server := range scope.Topology.NodesWith(platform.ComponentDirectory) {
		ldapCauses = append(ldapCauses,
			checks.LDAPReachableRef(server.Name),
			checks.PortRef(server.Name, ldapPort, "tcp"),
			checks.PingRef(server.Name))
	}

	data, ok := result.Data()
	if !ok {
		return ldapLookupsCheck.UnknownFromProbe(result, mta).CausedBy(ldapCauses...)
	}
	if data.QueryFailed {
		return ldapLookupsCheck.Fail(result, mta,
			"Postfix on %s cannot query the directory, and accepts no mail without it", mta).
			Got("%s: query error", domainLookupTable).
			Want("an answer").
			CausedBy(checks.DirectoryPasswordsRef(mta)).
			CausedBy(ldapCauses...).
			AsOutage()
	}
	return ldapLookupsCheck.Pass(result, mta, "the directory answers the queries of Postfix")
}
