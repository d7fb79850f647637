package control

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
)

type loginResult = checks.ProbeResult[loginParams, loginOutcome]

// judgeLogin returns the finding on the SSH login to one node.
// A problem that locks out every client is always a failure. Such a failure refers to the network finding that may be
// its cause.
// For a problem with this user's keys, the function keyVerdict creates the finding, as a warning or as a failure.
func judgeLogin(result loginResult, working workingLogin, keyVerdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask
	port := cmp.Or(params.Port, defaultSSHPort)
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
		remedy := checks.Fixf("Give %s a record in DNS, or a line in /etc/hosts of the control node.", params.Host).
			RunHere("getent ahosts %s", params.Host)
		return sshCheck.Fail(result, node, "%s does not resolve on %s", params.Host, result.Vantage).
			Got("%s", outcome.Message).
			CausedBy(checks.AddressRefs(node)...).
			WithRemedy(remedy.Repeatable())
	case loginUnreachable:
		return sshCheck.Fail(result, node, "there is no SSH connection to %s", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PortRef(node, port, "tcp"), checks.PingRef(node)).
			WithRemedy(inspectSSHServerRemedy(node))
	case loginDisconnected:
		return sshCheck.Fail(result, node, "the SSH server of %s ends the connection", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PortRef(node, port, "tcp")).
			WithRemedy(inspectSSHServerRemedy(node))

	case loginCommandRefused:
		return keyVerdict(result, node, "%s can log in to %s, but not run commands there", params.User, node).
			Got("%s", outcome.Message).
			WithRemedy(restrictedLoginRemedy(result, outcome, working))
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

// judgeSSHKeyProblem judges a login that failed because of the node's host key or the user's keys.
func judgeSSHKeyProblem(result loginResult, outcome loginOutcome, verdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask

	switch outcome.State {
	case loginHostKeyChanged:
		return verdict(result, node, "%s presents a changed host key", node).
			Got("%s", outcome.Message).
			Want("the key in known_hosts, unless the node was installed again").
			WithRemedy(forgetHostKeyRemedy(params).Then(acceptHostKeyRemedy(params)))
	case loginHostKeyUnknown:
		return verdict(result, node, "the host key of %s is not known: Ansible asks whether to accept it", node).
			Got("%s", outcome.Message).
			WithRemedy(acceptHostKeyRemedy(params))

	case loginTooManyKeys:
		return verdict(result, node, "ssh offers %s more keys than it allows attempts", node).
			Got("%s", outcome.Message).
			Want("only the key for this node").
			WithRemedy(tryEachSSHKeyRemedy(params))
	case loginKeyRefused:
		return verdict(result, node, "%s accepts no SSH key for %s", node, params.User).
			Got("%s", outcome.Message).
			WithRemedy(refusedKeyRemedy(node, params, outcome))
	}
	return sshCheck.Unknown(result, node, "%s", checks.DefectMessage("the login to %s ended as %q", node, outcome.State))
}
