package directory

// This file holds the fixes for passwords that LDAP rejects. Each ends with the programs that keep a copy.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// These are the places where an administrator finds the correct passwords.
const (
	lookUpOnMaster    = "the master where they were last changed"
	lookUpOnOtherNode = "a node where this check passes"
)

// zmldappasswdOptions maps the key of each password to the option with which zmldappasswd sets it.
// Source: ldappasswd.pl in carbonio-core-utils.
var zmldappasswdOptions = map[string]shell.Command{
	adminPasswordKey:        {},
	replicationPasswordKey:  shell.Commandf("-l"),
	"ldap_postfix_password": shell.Commandf("-p"),
	"ldap_amavis_password":  shell.Commandf("-a"),
	"ldap_nginx_password":   shell.Commandf("-n"),
}

// passwordsRemedy returns the fix for the rejected passwords of one node, or nil if there are none.
func passwordsRemedy(scope checks.Scope, target checks.Target[passwordParams], keys []string) checks.Remedy {
	load := apply.On(scope, target.Name).Plan(apply.Named(keys...)...).LimitedTo(target.Ask.Components)

	switch isOnlyMaster := slices.Equal(cluster.NodeNames(target.Ask.Masters), []string{target.Name}); {
	case len(keys) == 0:
		return nil
	case isOnlyMaster && scope.IsSingleServer():
		return resetPasswordsRemedy(keys, load)
	case isOnlyMaster && len(scope.Topology.Nodes) == 1:
		// A rejected password also keeps the discovery from reading LDAP's list of nodes.
		return resetPasswordsRemedy(keys, load).
			Then(checks.Fixf("If other nodes do use it, copy the passwords from one on which this check passes instead."))
	case isOnlyMaster:
		return setPasswordsRemedy(lookUpOnOtherNode, keys, load)
	}
	return setPasswordsRemedy(lookUpOnMaster, keys, load)
}

// resetPasswordsRemedy returns the fix for a single server, which has no second copy of its passwords. It is a comment,
// because a node that the run does not know would be locked out.
func resetPasswordsRemedy(keys []string, load apply.Plan) checks.Remedy {
	var commands []shell.Command
	for _, key := range keys {
		if option, isKnown := zmldappasswdOptions[key]; isKnown {
			storedPassword := shell.Commandf(`"$(zmlocalconfig -s -m nokey %s)"`, key)
			commands = append(commands, fix.AsZextras("%s", shell.Join(" ", shell.Commandf("zmldappasswd"), option, storedPassword)))
		}
	}
	return load.Commented(shell.Sentencef("If no other node uses this LDAP server, give LDAP and the programs the passwords that this server has stored."),
		commands...)
}

// setPasswordsRemedy returns the steps that set the passwords in a node's local configuration. The commands are one chain,
// because a prompt would read any that were pasted after it as the password.
func setPasswordsRemedy(place string, keys []string, load apply.Plan) checks.Remedy {
	show := checks.Fixf("Look up the correct passwords on %s:\n%s", place, fix.AsZextras("zmlocalconfig -s %s", keys))

	store := fix.AsZextras("%s &&\n  %s", backUpLocalConfigCommand, shell.Join(" &&\n  ", xslices.Map(keys, storePasswordScript)...))
	return show.Then(load.Remedy(shell.Sentencef("Enter the passwords when prompted, and the programs then load them."), store))
}

var backUpLocalConfigCommand = safecmd.Backup("/opt/zextras/conf/localconfig.xml")

// promptScript returns the commands that read a password into the variable "new".
func promptScript(key string) shell.Command {
	return shell.Commandf(`read -rsp "%s: " new && echo`, key)
}

func storePasswordScript(key string) shell.Command {
	return shell.Commandf("%s &&\n"+`  zmlocalconfig -f -e "%s=${new:?}"`, promptScript(key), key)
}

// replicationPasswordRemedy returns the steps that give all LDAP servers the same replication password. Each master sets
// it in its own directory, because a change may no longer replicate.
func replicationPasswordRemedy(scope checks.Scope, servers []string) checks.Remedy {
	remedy := checks.Fixf("Enter the same replication password on every LDAP server: the one that was set last, or else a new one " +
		"of letters and digits.")
	for _, server := range servers {
		set := storePasswordScript(replicationPasswordKey)
		if scope.Node(server).Has(platform.ComponentDirectory) {
			set = shell.Commandf("%s &&\n"+`  zmldappasswd -l "${new:?}"`, promptScript(replicationPasswordKey))
		}
		remedy = remedy.RunOn(server, "%s", safecmd.Wrap(fix.AsZextras("%s &&\n  %s", backUpLocalConfigCommand, set)))
	}
	return remedy.Then(agreementPasswordsRemedy(servers...))
}

// agreementPasswordsRemedy returns the step that copies the stored replication password into the servers' agreements.
// zmldappasswd does not do that on a master, because it looks only at database 2, which is the access log there.
func agreementPasswordsRemedy(servers ...string) checks.Remedy {
	// The subshell keeps the passwords out of the terminal's own variables. slapd may forget that it is one of several masters
	// when its agreements are replaced, so that setting is written again.
	command := shell.Commandf(`(root=$(%s) &&
new=$(%s) &&
login='%s' &&
/opt/zextras/common/bin/ldapsearch $login -y <(echo -n "$root") -LLL -o ldif-wrap=no -b cn=config 'olcSyncrepl=*' olcSyncrepl olcMirrorMode |
new=${new:?} perl -p -e 's/(zmreplica.*credentials=)("[^"]*"|\S+)/$1"$ENV{new}"/;' \
  -e 's/^dn:.*/$&\nchangetype: modify\nreplace: olcSyncrepl/;' \
  -e 's/^(olcM\w+):/-\nreplace: $1\n$&/' |
/opt/zextras/common/bin/ldapmodify $login -y <(echo -n "$root"))`,
		fix.AsZextras("zmlocalconfig -s -m nokey ldap_root_password"),
		fix.AsZextras("zmlocalconfig -s -m nokey %s", replicationPasswordKey),
		socketLoginOptions)

	remedy := checks.Fixf("Copy the stored replication password into the server's agreements (credentials in olcSyncrepl). " +
		"They reconnect within a minute, without a restart.")
	for _, server := range servers {
		remedy = remedy.RunOn(server, "%s", command)
	}
	return remedy
}
