package directory

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

type passwordsResult = checks.ProbeResult[passwordParams, passwordData]

// These are the places where an administrator finds the correct passwords.
const (
	lookUpOnMaster    = "the master where they were last changed"
	lookUpOnOtherNode = "a node where this check passes"
)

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

	switch isOnlyMaster := slices.Equal(cluster.NodeNames(result.Target.Ask.Masters), []string{node}); {
	case isOnlyMaster && scope.IsSingleServer():
		return finding.WithRemedy(resetPasswordsAdvice(data.Refused))
	case isOnlyMaster && len(scope.Topology.Nodes) == 1:
		// A rejected password also keeps the discovery from reading LDAP's list of nodes.
		return finding.WithRemedy(resetPasswordsAdvice(data.Refused).
			Then(checks.Fixf("If other nodes do use it, copy the passwords from one on which this check passes instead.")))
	case isOnlyMaster:
		return finding.WithRemedy(setPasswordsRemedy(lookUpOnOtherNode, data.Refused...))
	}
	return finding.WithRemedy(setPasswordsRemedy(lookUpOnMaster, data.Refused...))
}

// zmldappasswdOptions maps the key of each password to the option with which zmldappasswd sets it.
// Source: ldappasswd.pl in carbonio-core-utils.
var zmldappasswdOptions = map[string]shell.Command{
	adminPasswordKey:            {},
	"ldap_replication_password": shell.Commandf("-l"),
	"ldap_postfix_password":     shell.Commandf("-p"),
	"ldap_amavis_password":      shell.Commandf("-a"),
	"ldap_nginx_password":       shell.Commandf("-n"),
}

// resetPasswordsAdvice returns the advice for a single server, which has no second copy of its passwords. It has no
// command to paste, because a node that the run does not know would be locked out.
func resetPasswordsAdvice(passwordKeys []string) checks.Remedy {
	var commands []shell.Command
	for _, key := range passwordKeys {
		if option, isKnown := zmldappasswdOptions[key]; isKnown {
			storedPassword := shell.Commandf(`"$(zmlocalconfig -s -m nokey %s)"`, key)
			commands = append(commands, fix.AsZextras("%s", shell.Join(" ", shell.Commandf("zmldappasswd"), option, storedPassword)))
		}
	}
	return checks.Fixf("If no other node uses this LDAP server, give LDAP the passwords that this server has stored, and "+
		"then restart Carbonio:\n%s", shell.Lines(commands...))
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
func setPasswordsRemedy(place string, passwordKeys ...string) checks.Remedy {
	showPasswords := checks.Fixf("Look up the correct passwords on %s:\n%s", place,
		fix.AsZextras("zmlocalconfig -s %s", passwordKeys))

	backup := safecmd.Backup("/opt/zextras/conf/localconfig.xml")
	loop := shell.Commandf(`for key in %s; do
    read -rsp "$key: " new && test -n "$new" &&
    zmlocalconfig -f -e "$key=$new"; echo
  done`, passwordKeys)
	oneByOne := xslices.Map(passwordKeys, func(key string) shell.Command {
		return shell.Commandf(`read -rsp "%s: " new && echo &&`+"\n"+`  zmlocalconfig -f -e "%[1]s=${new:?}"`, key)
	})

	setPasswords := checks.Fixf("Enter the passwords when prompted, and then restart Carbonio. The old passwords are "+
		"kept in a copy of localconfig.xml.").
		RunHere("%s", safecmd.Wrap(fix.AsZextras("%s &&\n  %s", backup, loop.ByHand(oneByOne...))))
	return showPasswords.Then(setPasswords)
}
