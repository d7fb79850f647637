package control

import (
	"cmp"
	"fmt"
	"strings"

	"carbonio-check/checks"
)

type loginResult = checks.ProbeResult[loginParams, loginOutcome]

// judgeLogin returns the finding on the SSH login to one node.
// A problem that locks out every client is always a failure. Such a failure refers to the network finding that may be
// its cause.
// For a problem with this user's keys, the function keyVerdict creates the finding, as a warning or as a failure.
func judgeLogin(result loginResult, keyVerdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask
	port := cmp.Or(params.Port, 22)
	unsupported := strings.Join(params.Unsupported, ", ")
	outcome, ok := result.Data()

	switch {
	case !ok:
		return sshCheck.UnknownFromProbe(result, node)
	case outcome.State == loginSucceeded:
		return sshCheck.Pass(result, node, "%s can log in to %s without a password", params.User, node)
	case outcome.State == loginDoneByAnsible:
		return sshCheck.Pass(result, node, "Ansible has logged in to %s, with %s", node, unsupported)
	case outcome.State == loginAnsibleTimedOut:
		return sshCheck.Skip(result, node, "not tried: %s did not answer Ansible (%s)", node, FleetNodesCheck.ID)
	case len(params.Unsupported) > 0:
		return sshCheck.Unknown(result, node,
			"Ansible logs in to %s with %s, which carbonio-check does not use", node, unsupported).
			Got("%s", outcome.Message)
	}

	switch outcome.State {
	case loginNameNotFound:
		command := "getent ahosts " + params.Host + "   # nothing: it needs a line in /etc/hosts, or a record in DNS"
		return sshCheck.Fail(result, node, "%s does not resolve on %s", params.Host, result.Vantage).
			Got("%s", outcome.Message).
			CausedBy(checks.AddressRefs(node)...).
			WithRemedy(checks.RunHere(command).Repeatable(), params.Host)
	case loginUnreachable:
		return sshCheck.Fail(result, node, "there is no SSH connection to %s", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PortRef(node, port, "tcp"), checks.PingRef(node)).
			WithRemedy(checks.RunOn(node, sshServerStatusCommand).Repeatable())
	case loginDisconnected:
		return sshCheck.Fail(result, node, "the SSH server of %s ends the connection", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PortRef(node, port, "tcp")).
			WithRemedy(checks.RunOn(node, sshServerStatusCommand).Repeatable())

	case loginCommandRefused:
		return keyVerdict(result, node, "%s can log in to %s, but not run commands there", params.User, node).
			Got("%s", outcome.Message).
			WithRemedy(checks.RunOn(node, allowRootKeyLoginCommand))
	case loginDNSUnavailable:
		return sshCheck.Unknown(result, node, "no name server responds for %s", params.Host).
			Got("%s", outcome.Message).
			CausedBy(checks.ResolversRef(result.Vantage))
	case loginOtherError:
		return sshCheck.Unknown(result, node, "ssh could not be used to log in to %s", node).Got("%s", outcome.Message)
	default:
		return judgeSSHKeyProblem(result, outcome, keyVerdict)
	}
}

// sshServerStatusCommand shows the state and the log of the SSH server, whose unit is called either ssh or sshd.
const sshServerStatusCommand = "systemctl status ssh sshd; journalctl -u ssh -u sshd -n 50"

// allowRootKeyLoginCommand removes the forced command that cloud-init adds to root's key to prevent logins as root.
const allowRootKeyLoginCommand = `sed -i 's/^no-port-forwarding.*exit 142" //' /root/.ssh/authorized_keys`

// tryEachSSHKeyRemedy returns a remedy that tries the user's SSH keys one at a time, to find a key that a node accepts.
// The remedy's ssh command ignores ~/.ssh/config. Otherwise ssh would offer every IdentityFile from that file in
// addition to the key being tried (ssh_config(5)).
func tryEachSSHKeyRemedy(params loginParams) checks.Remedy {
	tryKey := fmt.Sprintf(`ssh -F none -o IdentitiesOnly=yes -o BatchMode=yes -i "${key%%.pub}" -p %d %s@%s true`,
		cmp.Or(params.Port, 22), params.User, params.Host)
	loop := `for key in ~/.ssh/*.pub; do ` + tryKey + ` 2>/dev/null && printf 'Host ` + params.Host +
		`\n  IdentitiesOnly yes\n  IdentityFile %s\nHost *\n' "${key%.pub}" && break; done`

	return checks.RunHere(loop).Then(checks.Advise("put the lines that this prints at the top of ~/.ssh/config"))
}

// judgeSSHKeyProblem judges a login that failed because of the node's host key or the user's keys.
func judgeSSHKeyProblem(result loginResult, outcome loginOutcome, verdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask

	var options string
	knownHostsName := params.Host
	if params.Port > 0 && params.Port != 22 {
		options = fmt.Sprintf("-p %d ", params.Port)
		knownHostsName = fmt.Sprintf("'[%s]:%d'", params.Host, params.Port)
	}
	if params.Key != "" {
		options += "-i " + params.Key + " "
	}

	untrusted := []string{params.Host, params.User, cmp.Or(params.Key, "none")}
	acceptHostKey := fmt.Sprintf("ssh %s%s@%s true", options, params.User, params.Host) +
		"   # compare the fingerprint before you answer yes"

	switch outcome.State {
	case loginHostKeyChanged:
		commands := "ssh-keygen -R " + knownHostsName + "   # only if the node was installed again\n" + acceptHostKey
		return verdict(result, node, "%s presents a changed host key", node).
			Got("%s", outcome.Message).
			Want("the key in known_hosts, unless the node was installed again").
			WithRemedy(checks.RunHere(commands), untrusted...)
	case loginHostKeyUnknown:
		return verdict(result, node, "the host key of %s is not known: Ansible asks whether to accept it", node).
			Got("%s", outcome.Message).
			WithRemedy(checks.RunHere(acceptHostKey), untrusted...)

	case loginTooManyKeys:
		return verdict(result, node, "ssh offers %s more keys than it allows attempts", node).
			Got("%s", outcome.Message).
			Want("only the key for this node").
			WithRemedy(tryEachSSHKeyRemedy(params), untrusted...)
	case loginKeyRefused:
		command := fmt.Sprintf("ssh-copy-id %s%s@%s", options, params.User, params.Host)
		return verdict(result, node, "%s accepts no SSH key for %s", node, params.User).
			Got("%s", outcome.Message).
			WithRemedy(checks.RunHere(command), untrusted...)
	}
	return sshCheck.Unknown(result, node, "%s", checks.DefectMessage("the login to %s ended as %q", node, outcome.State))
}
