package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/probe/ldapclient"
	"carbonio-check/internal/x/xslices"
)

// groupWithheldLogins returns the findings with one group in place of those that are unknown because the probing node
// could not authenticate an LDAP server. The group says how to proceed.
func (d directoryState) groupWithheldLogins(findings []checks.Finding) []checks.Finding {
	servers := xslices.Filter(d.Members, d.isUnauthenticated)
	if len(servers) == 0 {
		return findings
	}

	reasons := xslices.Map(servers, func(server *serverState) checks.Text {
		return checks.Textf("%s: %s", server.Name, server.describeMissingIdentity(d.At))
	})
	group := passwordsCheck.CouldNotCheck(d, checks.ServiceTarget("logins", d.Vantage),
		"the identity of %s could not be verified (no LDAP password was sent)", formatNodes(servers)).
		Got("%s", checks.TextLines(reasons)).
		WithRemedy(authenticateRemedy(d.Vantage, xslices.Map(servers, func(s *serverState) ldapServer { return s.ldapServer }))).
		AsGroup()
	group = cluster.CausedByMembers(group, reachableCheck, servers)

	hasMembers := false
	for i, finding := range findings {
		if finding.Vantage == d.Vantage && finding.Status == checks.Unknown && d.dependsOnLogins(finding) {
			findings[i] = finding.InGroup(group)
			hasMembers = true
		}
	}
	if !hasMembers {
		return findings
	}
	return append(findings, group)
}

// isUnauthenticated reports whether the server responds, but may not get a password from the probing node.
func (d directoryState) isUnauthenticated(server *serverState) bool {
	// A user who cannot read the local configuration has no password to withhold, and must run as root first.
	hasLogin := d.Target.Ask.HasLocalLogin || d.Target.Ask.Login.User != ""
	if server.LoginError.Code == checks.CodePermissionDenied || !hasLogin && d.TLSPolicy == nil {
		return false
	}

	isAuthenticated := server.User != "" || server.UsesSocket || server.describeMissingIdentity(d.At) == ""
	return server.isResponding() == cluster.Yes && !isAuthenticated
}

// dependsOnLogins reports whether a withheld password can be the reason why the finding is unknown.
func (d directoryState) dependsOnLogins(finding checks.Finding) bool {
	if finding.Check == replicationToolsCheck {
		// Carbonio's tools log in by themselves. Only the list of servers comes from a login of ours.
		return !d.knowsAllServers
	}

	return !slices.ContainsFunc(d.Members, func(server *serverState) bool {
		return server.Name == finding.Target && server.isResponding() != cluster.Yes
	})
}

// authenticateRemedy returns the ways in which a node can come to authenticate the servers.
func authenticateRemedy(node string, servers []ldapServer) checks.Remedy {
	if len(servers) == 0 {
		return deployCertificateRemedy("the LDAP masters")
	}

	var unconfirmed, remote []string
	var remedy checks.Remedy
	for _, server := range servers {
		switch {
		case server.Name == node:
			remedy = checks.Fixf("Make sure that slapd runs as %s and listens on %s, and check again.", ldapclient.ServerUser, ldapclient.SocketPath).
				InspectOn(node, "ss -xlp src %s", ldapclient.SocketPath)
		case server.Unconfirmed:
			unconfirmed = append(unconfirmed, server.Name)
		default:
			remote = append(remote, server.Name)
		}
	}

	if len(unconfirmed) > 0 {
		remedy = remedy.Then(checks.Fixf("Add %s to /etc/hosts, or use an inventory (-i).", unconfirmed))
	}
	if len(remote) > 0 {
		remedy = remedy.Then(deployCertificateRemedy(strings.Join(remote, ", ")))
	}
	return remedy
}

func deployCertificateRemedy(servers string) checks.Remedy {
	return checks.Fixf("Use zmcertmgr to deploy the same certificate on this node and on %s, or give LDAP a valid "+
		"certificate that includes its hostname. Until then, run carbonio-check as root on the LDAP server itself, "+
		"where it needs no certificate.", servers)
}
