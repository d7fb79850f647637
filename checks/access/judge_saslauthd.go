package access

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/platform"
)

func saslauthdTarget(node string) string { return checks.ServiceTarget("saslauthd", node) }

func judgeSaslauthd(scope checks.Scope, observations checks.Observations) []checks.Finding {
	starting := findStartingUnits(observations)
	isLoginOff := findMTAsWithoutLogin(observations)

	var findings []checks.Finding
	for result := range saslauthdProbe.Results(observations) {
		data, _ := result.Data()
		node := result.Vantage
		target := saslauthdTarget(node)

		var finding checks.Finding
		switch {
		case !result.Proof().IsComplete():
			finding = clientsCheck.UnknownFromProbe(result, target)
		case data.State == peer.Open:
			finding = clientsCheck.Pass(result, target, "%s is responding", target)
			finding.Marks.SetUsedUnit(programs.Saslauthd.Unit)
		case data.Socket == "", isLoginOff[node]:
			finding = clientsCheck.Skip(result, target, "Postfix is not configured for logins through saslauthd")
		case slices.Contains(starting[node], programs.Saslauthd.Unit):
			finding = clientsCheck.Skip(result, target, "saslauthd is still starting")
		default:
			finding = failForSaslauthd(scope, result)
		}
		findings = append(findings, finding)
	}
	return findings
}

// findMTAsWithoutLogin returns the MTAs on which a setting withholds the login, and no port offers one.
func findMTAsWithoutLogin(observations checks.Observations) map[string]bool {
	isSwitchedOff := func(port portOffer) bool { return port.SwitchedOffBy != "" }

	mtas := map[string]bool{}
	for result := range offersProbe.Results(observations) {
		if data, _ := result.Data(); result.Target.Ask.Protocol == logins.Submission {
			mtas[result.Vantage] = slices.ContainsFunc(data.Ports, isSwitchedOff) && !slices.ContainsFunc(data.Ports, portOffer.isComplete)
		}
	}
	return mtas
}

func failForSaslauthd(scope checks.Scope, result checks.LocalResult[saslauthdData]) checks.Finding {
	data, _ := result.Data()
	node := result.Vantage

	problem := data.String()
	remedy := programs.Saslauthd.RestartRemedy(scope.Vantage(node).OS)
	switch {
	case data.IsForbidden:
		problem = "has a socket that Postfix may not use"
		remedy = checks.Fixf("Let the user postfix write to the socket, and enter every directory above it.").
			InspectHere("namei -l %s", data.Socket)
	case data.State == peer.Refused && data.Socket != defaultSASLSocket:
		problem = "is not listening at the path that Postfix uses"
		remedy = checks.Fixf("Compare saslauthd_path with the socket of saslauthd, and correct it. Restart saslauthd only if it has none.").
			InspectHere("grep saslauthd_path %s", saslConfigPath).
			InspectHere("ss -lxp | grep saslauthd")
	}

	finding := clientsCheck.Fail(result, saslauthdTarget(node), "mail clients cannot log in to send mail because saslauthd %s", problem).
		WithEvidence("socket", "%s", data.Socket).
		WithRemedy(remedy).
		CausedBy(programs.Saslauthd.Ref(node)).
		Shows(userservice.MailClients.Broken("Postfix cannot use the login service for sending mail").Through(platform.ComponentMTA, node))
	finding = headline.Mark(finding, "logins for sending mail fail", "logins for sending mail work again")
	if data.Contact.HasTimedOut() {
		// All processes of saslauthd may be waiting for a mailbox.
		finding = finding.CausedBy(mailboxAddresses(scope, mailboxLoginPort)...)
	}
	finding.Units = []string{programs.Saslauthd.Unit}
	return finding
}
