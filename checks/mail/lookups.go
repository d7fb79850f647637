package mail

import (
	"context"
	"errors"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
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
	_, err := queryTable(ctx, host, nonexistentDomain, domainLookupTable)
	if errors.Is(err, errQueryFailed) {
		return ldapLookupData{QueryFailed: true}, nil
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
			"Postfix on %s cannot query LDAP, so it accepts no mail", mta).
			Got("%s: query error", domainLookupTable).
			Want("a successful query").
			CausedBy(checks.DirectoryPasswordsRef(mta)).
			CausedBy(ldapCauses...).
			AsOutage()
	}
	return ldapLookupsCheck.Pass(result, mta, "Postfix can query LDAP")
}
