package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/words/english"
)

type passwordsResult = checks.ProbeResult[passwordParams, passwordData]

// judgePasswords checks that a master accepted all of a node's LDAP passwords.
func judgePasswords(scope checks.Scope, result passwordsResult, states []directoryState) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	if !ok {
		finding := passwordsCheck.UnknownFromProbe(result, node)
		for _, master := range cluster.NodeNames(result.Target.Ask.Masters) {
			finding = finding.CausedBy(address.Port(master, ldapPort))
		}
		if result.ProbeError().Code == codeUnauthenticatedServer {
			finding = finding.WithRemedy(authenticateRemedy(node, result.Target.Ask.Masters))
		}
		return finding
	}

	// Consul's login is repaired with the node's main password, so a failure of that password comes first.
	account := mostImportantAccount(data.Refused)
	if data.UserManagementRefused && (len(data.Refused) == 0 || account.isMinor) {
		return reportRefusedUserManagementLogin(result, node, data.Master)
	}

	if len(data.Accepted)+len(data.Refused) == 0 {
		return passwordsCheck.Skip(result, node, "the local configuration on %s has no LDAP password", node)
	}
	if len(data.Refused) == 0 {
		accepted := strings.Join(data.Accepted, ", ")
		if isProbeErrorSet(data.UserManagementError) {
			return passwordsCheck.Pass(result, node,
				"LDAP accepts the passwords in the local configuration on %s (%s); the one in Consul could not be read, "+
					"and was not tried", node, accepted).
				WithEvidence("not tried", "%s: %s", userManagementPasswordKey, data.UserManagementError)
		}
		return passwordsCheck.Pass(result, node, "LDAP accepts the passwords stored on %s: %s", node, accepted)
	}

	verdict := passwordsCheck.Fail
	if account.isMinor {
		verdict = passwordsCheck.Warn
	}
	finding := verdict(result, node,
		"LDAP rejects the %s stored on %s, so %s", english.List(data.Refused), node, account.impact).
		Got("invalid credentials (error 49) from %s", data.Master).
		Want("a successful login")
	if slices.Contains(data.Refused, adminPasswordKey) {
		finding = fault.LockedOutOfLDAP.On(node).Mark(finding)
	}

	// A separate directory has passwords of its own, so those of the node may well be the right ones.
	for _, state := range states {
		if separation, isSeparate := state.separationOf(data.Master); isSeparate {
			finding.MayBeConsequence = true
			return finding.CausedBy(csnCheck.Ref(data.Master)).WithRemedy(state.separationRemedy(separation))
		}
	}

	servers := listLDAPServers(scope.Topology)
	if !slices.Contains(data.Refused, replicationPasswordKey) || len(servers) < 2 {
		return finding.WithRemedy(passwordsRemedy(scope, result.Target, data.Refused))
	}

	finding.Marks.Add(mark.HeadsItsEffects)
	for _, server := range servers {
		finding = fault.RefusedReplication.On(server.Name).Mark(finding)
	}

	others := cluster.Difference(data.Refused, []string{replicationPasswordKey})
	return finding.WithRemedy(passwordsRemedy(scope, result.Target, others).Then(replicationPasswordRemedy(scope, cluster.NodeNames(servers))))
}

// mostImportantAccount returns the most important service account whose password is stored under one of the given
// configuration keys. If no account matches, it returns a generic account, which describes the effect of a wrong
// password in general terms.
func mostImportantAccount(passwordKeys []string) serviceAccount {
	for _, account := range serviceAccounts {
		if slices.Contains(passwordKeys, account.passwordKey) {
			return account
		}
	}
	return serviceAccount{impact: "the node's services cannot log in"}
}
