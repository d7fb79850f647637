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
	lookupCommand     = postmapPath + " -q " + nonexistentDomain + " " + domainLookupTable
)

// lookupData is the outcome of an LDAP query made with Postfix's own lookup table.
type lookupData struct {
	QueryFailed bool `json:"failed,omitempty"`
}

// observeLookup runs postmap and returns whether its LDAP query failed. The mail log is no substitute, because it
// shows only past lookups, and only if mail came in.
func observeLookup(ctx context.Context, host checks.Host, _ nodeTarget) (lookupData, error) {
	_, err := host.Zextras(ctx, postmapPath, "-q", nonexistentDomain, domainLookupTable)
	exit, exited := errors.AsType[*checks.ExitError](err)
	if !exited || exit.Code != 1 {
		return lookupData{}, err
	}

	// postmap exits with 1 both for "not found" and for an error, so only its stderr tells them apart.
	if strings.Contains(exit.Stderr, ": query error") {
		return lookupData{QueryFailed: true}, nil
	}
	onlyWarnings := strings.Contains(exit.Stderr, "postmap: ") && !strings.Contains(exit.Stderr, "fatal: ")
	if exit.Stderr == "" || onlyWarnings {
		return lookupData{}, nil
	}
	return lookupData{}, err
}

// judgeLookup returns a failure, marked as an outage, if Postfix cannot query LDAP.
func judgeLookup(scope checks.Scope, result checks.LocalResult[lookupData]) checks.Finding {
	mta := result.Target.Name

	var ldapCauses []checks.FindingRef
	for _, server := range scope.Topology.NodesWith(platform.ComponentDirectory) {
		ldapCauses = append(ldapCauses,
			checks.DirectoryRef(server.Name), checks.PortRef(server.Name, ldapPort, "tcp"), checks.PingRef(server.Name))
	}

	data, ok := result.Data()
	if !ok {
		return lookupsCheck.UnknownFromProbe(result, mta).CausedBy(ldapCauses...)
	}
	if data.QueryFailed {
		return lookupsCheck.Fail(result, mta,
			"Postfix on %s cannot query the directory, and accepts no mail without it", mta).
			Got("%s: query error", domainLookupTable).
			Want("an answer").
			CausedBy(checks.DirectoryPasswordsRef(mta)).
			CausedBy(ldapCauses...).
			AsOutage()
	}
	return lookupsCheck.Pass(result, mta, "the directory answers the queries of Postfix")
}
