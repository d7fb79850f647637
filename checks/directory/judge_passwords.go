package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
)

// judgePasswords checks that a master accepted all of a node's LDAP passwords.
func judgePasswords(result checks.ProbeResult[passwordParams, passwordData]) checks.Finding {
	node := result.Target.Name
	data, ok := result.Data()
	if !ok {
		finding := passwordsCheck.UnknownFromProbe(result, node)
		for _, master := range cluster.NodeNames(result.Target.Ask.Masters) {
			finding = finding.CausedBy(
				reachableCheck.Ref(master), checks.PortRef(master, ldapPort, "tcp"), checks.PingRef(master))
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
	return verdict(result, node,
		"LDAP rejects the %s stored on %s, so %s", strings.Join(data.Refused, ", "), node, account.impact).
		Got("invalid credentials (error 49) from %s", data.Master).
		Want("a successful login").
		WithRemedy(setPasswordsRemedy(data.Refused...))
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

// setPasswordsRemedy returns the steps that set the passwords in a node's local configuration. The command that prompts
// for the passwords comes last, and is one loop. If the user pasted more commands after a prompt, the prompt would read
// them as the password.
func setPasswordsRemedy(passwordKeys ...string) checks.Remedy {
	showPasswords := checks.Fixf("Look up the correct passwords on the master where they were last changed:\n%s",
		fix.AsZextras("zmlocalconfig -s %s", passwordKeys))
	setPasswords := checks.Fixf("Enter the passwords when prompted, and then restart Carbonio on the node.").
		RunHere("%s", fix.AsZextras(
			`for key in %s; do read -rsp "$key: " new && test -n "$new" && zmlocalconfig -f -e "$key=$new"; echo; done`,
			passwordKeys))
	return showPasswords.Then(setPasswords)
}
