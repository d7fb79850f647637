package control

import (
	"cmp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
)

type loginResult = checks.ProbeResult[loginParams, loginOutcome]

// judgeLogin returns the finding on the SSH login to one node.
// A problem that locks out every client is always a failure. Such a failure refers to the network finding that may be
// its cause.
// For a problem with this user's keys, the function keyVerdict creates the finding, as a warning or as a failure.
func judgeLogin(result loginResult, refusals rootRefusals, unknownKeys []loginParams, keyVerdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask
	port := cmp.Or(params.Port, defaultSSHPort)
	unsupported := strings.Join(params.Unsupported, ", ")
	outcome, ok := result.Data()

	switch {
	case !ok:
		return sshCheck.UnknownFromProbe(result, node).CausedBy(fault.DownNodeRefs(node)...)
	case outcome.State == loginSucceeded:
		return sshCheck.Pass(result, node, "%s can log in to %s without a password", params.User, node)
	case outcome.State == loginDoneByAnsible:
		return sshCheck.Pass(result, node, "Ansible logged in to %s using %s", node, unsupported)
	case outcome.State == loginAnsibleTimedOut:
		return sshCheck.Skip(result, node, "the login was not tested because %s did not respond to Ansible (see %s)", node, FleetNodesCheck.ID)
	case len(params.Unsupported) > 0:
		return sshCheck.Unknown(result, node,
			"could not test the login to %s because Ansible uses %s, which carbonio-check does not support", node, unsupported).
			Got("%s", outcome.Message).
			CausedBy(outcome.downNodeRefs(node)...)
	case params.Vault != "":
		return judgeLoginBesideVault(result, outcome)
	case outcome.isRedirected(), outcome.State == loginKeyRefused && params.User == rootUser:
		return keyVerdict(result, node, "%s refuses the login as root", node).
			Got("%s", outcome.Message).
			WithRemedy(refusals.remedy(node))
	}

	switch outcome.State {
	case loginNameNotFound:
		remedy := checks.Fixf("Add %s to DNS or to /etc/hosts on the control node.", params.Host).
			InspectHere("getent ahosts %s", params.Host)
		return sshCheck.Fail(result, node, "%s does not resolve on %s", params.Host, result.Vantage).
			Got("%s", outcome.Message).
			CausedBy(checks.AddressRefs(node)...).
			WithRemedy(remedy)
	case loginUnreachable:
		finding := sshCheck.Fail(result, node, "the control node cannot connect to %s over SSH", node).
			Got("%s", outcome.Message).
			CausedBy(address.Port(node, port))
		if outcome.isSilence() {
			finding = headline.MarkSilentNode(finding)
			return finding.CausedBy(fault.DownNodeRefs(node)...).WithRemedy(silentNodeRemedy(node, params))
		}

		finding.Units = []string{address.SSHUnit}
		return fault.MarkStopped(finding, node, port).WithRemedy(inspectSSHServerRemedy(node))
	case loginDisconnected:
		return sshCheck.Fail(result, node, "the SSH server on %s closed the connection", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PortRef(node, port, "tcp")).
			WithRemedy(inspectSSHServerRemedy(node))

	case loginCommandRefused:
		return keyVerdict(result, node, "%s can log in to %s, but cannot run commands there", params.User, node).
			Got("%s", outcome.Message).
			WithRemedy(restrictedLoginRemedy(node, params, outcome))
	case loginDNSUnavailable:
		return sshCheck.Unknown(result, node, "could not resolve %s because no name server responded", params.Host).
			Got("%s", outcome.Message).
			CausedBy(checks.ResolversRef(result.Vantage))
	case loginOtherError:
		return sshCheck.Unknown(result, node, "ssh failed with an unexpected error while logging in to %s", node).
			Got("%s", outcome.Message).
			CausedBy(checks.PingRef(node))
	default:
		return judgeSSHKeyProblem(result, outcome, unknownKeys, keyVerdict)
	}
}

// markContact returns the finding on a login with the reaction of the node's SSH port, if that is known.
func markContact(finding checks.Finding, result loginResult) checks.Finding {
	outcome, _ := result.Data()
	reaction := mark.Answered
	switch outcome.State {
	case "", loginAnsibleTimedOut, loginNameNotFound, loginDNSUnavailable, loginOtherError:
		return finding
	case loginUnreachable:
		reaction = reactionInError(outcome.Message)
	default: // The server has answered.
	}

	finding.Marks.SetContact(mark.Contact{Node: result.Target.Name, Port: cmp.Or(result.Target.Ask.Port, defaultSSHPort), Reaction: reaction})
	return finding
}

// judgeLoginBesideVault judges a failed login to a node whose password, user or address may stand in an encrypted file.
func judgeLoginBesideVault(result loginResult, outcome loginOutcome) checks.Finding {
	node := result.Target.Name
	finding := sshCheck.Warn(result, node, "the login to %s fails, unless the encrypted file %s has other settings for it",
		node, result.Target.Ask.Vault).
		Got("%s", outcome.Message).
		CausedBy(outcome.downNodeRefs(node)...).
		WithRemedy(checks.Fixf("Test the login with carbonio-check fleet, and give it the vault password after --."))

	finding.MayBeConsequence = true
	return finding
}

// downNodeRefs returns references to the failures that the node is down, or nil if the outcome shows that it is not.
func (o loginOutcome) downNodeRefs(node string) []checks.FindingRef {
	if !o.isSilence() {
		return nil
	}
	return fault.DownNodeRefs(node)
}

// findUnknownHostKeys returns the logins that failed because the node's host key is unknown, by control node.
func findUnknownHostKeys(observations checks.Observations) map[string][]loginParams {
	logins := map[string][]loginParams{}
	for result := range loginProbe.Results(observations) {
		params := result.Target.Ask
		isConclusive := len(params.Unsupported) == 0 && params.Vault == ""
		if outcome, _ := result.Data(); isConclusive && outcome.State == loginHostKeyUnknown {
			logins[result.Vantage] = append(logins[result.Vantage], params)
		}
	}
	return logins
}

// judgeSSHKeyProblem judges a login that failed because of the node's host key or the user's keys.
// All unknown host keys get the same fix, so that the report shows them as one problem. A changed key needs a decision
// for each node.
func judgeSSHKeyProblem(result loginResult, outcome loginOutcome, unknownKeys []loginParams, verdict verdictFunc) checks.Finding {
	node := result.Target.Name
	params := result.Target.Ask

	switch outcome.State {
	case loginHostKeyChanged:
		return verdict(result, node, "the SSH host key of %s has changed", node).
			Got("%s", outcome.Message).
			Want("the host key in known_hosts, unless the node was reinstalled").
			WithRemedy(forgetHostKeyRemedy(params).Then(acceptHostKeysRemedy(params)))
	case loginHostKeyUnknown:
		return verdict(result, node, "the SSH host key of %s is unknown, so Ansible will prompt for confirmation", node).
			WithRemedy(acceptHostKeysRemedy(unknownKeys...))

	case loginTooManyKeys:
		return verdict(result, node, "%s closed the connection because ssh offered too many keys", node).
			Got("%s", outcome.Message).
			Want("only the key for this node").
			WithRemedy(tryEachSSHKeyRemedy(params))
	case loginKeyRefused:
		return verdict(result, node, "%s does not accept any of your SSH keys for the user %s", node, params.User).
			Got("%s", outcome.Message).
			WithRemedy(refusedKeyRemedy(node, params, outcome))
	}
	return sshCheck.Unknown(result, node, "%s", checks.DefectMessage("the login to %s ended as %q", node, outcome.State))
}
