package control

// This file has the fixes for a failed SSH login. None of them needs the login that failed.

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

const defaultSSHPort = 22

// hasExpiredPassword reports whether sshd demands a new password, which it does even after a login with a key.
func (o loginOutcome) hasExpiredPassword() bool {
	return strings.Contains(o.Message, "Password change required") || strings.Contains(o.Message, "password has expired")
}

// restrictedLoginRemedy returns the remedy for a node that accepts the key, but does not run the command.
func restrictedLoginRemedy(node string, params loginParams, outcome loginOutcome) checks.Remedy {
	if outcome.hasExpiredPassword() {
		return checks.Fixf("Log in manually, and change the expired password of the user %s.", params.User).
			RunHere("ssh %s", params.sshDestination())
	}
	return checks.Fixf("Remove the forced command for %s on %s, or correct that user's login shell. A forced "+
		"command is set either in ~/.ssh/authorized_keys or in the ForceCommand option of sshd.", params.User, node)
}

// refusedKeyRemedy returns the remedy for a node that accepts none of the keys for another user than root.
func refusedKeyRemedy(node string, params loginParams, outcome loginOutcome) checks.Remedy {
	// ssh-copy-id logs in with a password.
	if strings.Contains(outcome.Message, "password") || strings.Contains(outcome.Message, "keyboard-interactive") {
		return checks.Fixf("Copy your public key to %s. You will need the password of the user %s.", node, params.User).
			RunHere("ssh-copy-id %s", params.sshDestination())
	}
	return checks.Fixf("Log in to %s on its console or as another user, and add your public key to ~%s/.ssh/authorized_keys.",
		node, params.User)
}

// inspectSSHServerRemedy returns a remedy that shows the state and the log of the node's SSH server.
func inspectSSHServerRemedy(node string) checks.Remedy {
	unit := shell.PerOS(shell.Commandf("ssh"), shell.Commandf("sshd"))
	return checks.Fixf("Use the console of %s to find out why its SSH server does not accept connections from the control node.", node).
		InspectOn(node, "systemctl status %s\njournalctl -u %[1]s -n 50", unit)
}

// silentNodeRemedy returns the remedy for a node from which nothing comes back. A stopped SSH server would not explain
// that, because the node's kernel would refuse the connection.
func silentNodeRemedy(node string, params loginParams) checks.Remedy {
	return checks.Fixf("Check that %s is running, and that the control node reaches it.", node).
		InspectHere("ping -c3 %s", params.Host).
		Then(checks.Fixf("If %s is running, find the firewall that blocks SSH (port %d) from the control node.",
			node, cmp.Or(params.Port, defaultSSHPort)))
}

func acceptHostKeysRemedy(logins ...loginParams) checks.Remedy {
	commands := xslices.Map(logins, func(p loginParams) shell.Command { return shell.Commandf("ssh %s true", p.sshDestination()) })

	// The shell must read all lines first, or ssh would take the next pasted line as the answer to its prompt.
	return checks.Fixf("Log in once with ssh, and verify the fingerprint of the host key before you accept it.").
		RunHere("%s", shell.Join("; \\\n", commands...))
}

// verifyHostKeysRemedy is like [acceptHostKeysRemedy] for a control node whose ssh may accept any key without a question.
func verifyHostKeysRemedy(scope checks.Scope, nodes []string) checks.Remedy {
	var hostVars hostVarTable
	if inventory := scope.Topology.InventoryOrList(); inventory != nil {
		hostVars = newHostVarTable(inventory)
	}
	commands := xslices.Map(nodes, func(node string) shell.Command {
		return shell.Commandf("ssh -o StrictHostKeyChecking=ask %s true", ansibleConfig{}.loginParamsFor(node, hostVars).sshDestination())
	})

	return checks.Fixf("Log in once with ssh, and verify the fingerprint of the host key before you accept it. "+
		"First remove any UserKnownHostsFile=/dev/null from ansible.cfg, the inventory and ~/.ssh/config.").
		RunHere("%s", shell.Join("; \\\n", commands...))
}

func forgetHostKeyRemedy(params loginParams) checks.Remedy {
	forget := shell.Commandf("ssh-keygen -R %s", params.Host)
	if params.hasOwnPort() {
		forget = shell.Commandf("ssh-keygen -R '[%s]:%d'", params.Host, params.Port)
	}

	// ssh-keygen makes a backup too, but overwrites it with the next node's key removed.
	backup := shell.Commandf("cp -p --backup=numbered ~/.ssh/known_hosts ~/.ssh/known_hosts.before-fix.bak")
	return checks.Fixf("Remove the old host key, but only if %s was reinstalled.", params.Host).
		RunHere("%s", safecmd.Chain(backup, forget))
}

// tryEachSSHKeyRemedy returns a remedy that tries the user's SSH keys one at a time, to find a key that a node accepts.
// The remedy's ssh command ignores ~/.ssh/config. Otherwise ssh would offer every IdentityFile from that file in
// addition to the key being tried (ssh_config(5)).
func tryEachSSHKeyRemedy(params loginParams) checks.Remedy {
	port := cmp.Or(params.Port, defaultSSHPort)
	tryAll := shell.Commandf(`for key in ~/.ssh/*.pub; do
  ssh -F none -o IdentitiesOnly=yes -o BatchMode=yes -i "${key%%.pub}" -p %d %s@%s true 2>/dev/null || continue
  printf 'Host %[3]s\n  IdentitiesOnly yes\n  IdentityFile %%s\nHost *\n' "${key%%.pub}"
  break
done`, port, params.User, params.Host)

	tryOne := shell.Commandf("# ssh -F none -o IdentitiesOnly=yes -i ~/.ssh/KEY -p %d %s@%s true", port, params.User, params.Host)
	lines := fixtext.Additions("~/.ssh/config", "Host "+params.Host, "IdentitiesOnly yes", "IdentityFile ~/.ssh/KEY", "Host *")
	return checks.Fixf("Try each of your keys to find the one that %s accepts, and add the lines for it to the top of "+
		"~/.ssh/config.", params.Host).
		RunHere("%s", tryAll.ByHand(tryOne, fixtext.Editing(lines...)))
}

// sshDestination returns the arguments with which ssh and ssh-copy-id reach the node as Ansible does.
func (p loginParams) sshDestination() shell.Command {
	var port, key shell.Command
	if p.hasOwnPort() {
		port = shell.Commandf("-p %d", p.Port)
	}
	if p.Key != "" {
		key = shell.Commandf("-i %s", p.Key)
	}
	return shell.Join(" ", port, key, shell.Commandf("%s@%s", p.User, p.Host))
}

func (p loginParams) hasOwnPort() bool { return p.Port > 0 && p.Port != defaultSSHPort }
