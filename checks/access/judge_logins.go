package access

import (
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/words/amount"
	"carbonio-check/platform"
)

// minLoginErrors is the number of logins in a row that must have met a server error for a warning.
const minLoginErrors = 3

type loginsResult = checks.ProbeResult[[]platform.Component, loginsData]

// judgeLogins returns a finding on the last logins in the logs of each node. The lack of a login is no problem.
func judgeLogins(scope checks.Scope, observations checks.Observations) []checks.Finding {
	doubt := findDoubt(observations)
	isOff := isIMAPOffByDefault(observations)
	isMailboxStarting := findStartingUnits(observations).hasMailbox(scope)

	var findings []checks.Finding
	for result := range loginsProbe.Results(observations) {
		data, _ := result.Data()
		failing := slices.IndexFunc(clientProtocols, func(protocol clientProtocol) bool {
			times := data.ByProtocol[protocol]
			return times.endsInError() && times.RecentErrors >= minLoginErrors
		})

		if failing >= 0 && !isMailboxStarting {
			findings = append(findings, warnOfLoginErrors(scope, result, clientProtocols[failing]))
		} else {
			findings = append(findings, judgeLastLogin(result, doubt, isOff))
		}
	}
	return findings
}

func warnOfLoginErrors(scope checks.Scope, result loginsResult, protocol clientProtocol) checks.Finding {
	data, _ := result.Data()
	node := result.Vantage
	count := data.ByProtocol[protocol].RecentErrors

	finding := clientsCheck.Warn(result, result.Target.Name, "the last %d IMAP logins failed because nginx could not reach a mailstore", count).
		WithRemedy(checks.Fixf("Look in nginx's error log for the server that it could not reach.").
			InspectHere("grep -E 'error|crit' %s | tail -n 5", nginxLogPath)).
		CausedBy(mailboxAddresses(scope, routeLookupPort, mailboxIMAPPort, mailboxIMAPSPort)...).
		CausedBy(clientsCheck.Ref(routesTarget(node)))
	if protocol == submission {
		finding = clientsCheck.Warn(result, result.Target.Name, "the last %d submission logins failed because Postfix could not reach saslauthd", count).
			WithRemedy(checks.Fixf("Check that saslauthd is running, and that the user postfix may use its socket.").
				InspectHere("grep 'cannot connect to saslauthd' /var/log/carbonio.log | tail -n 1")).
			CausedBy(checks.UnitRef(saslauthdUnit, node), clientsCheck.Ref(saslauthdTarget(node)))
	}

	finding.MayBeConsequence = true
	return finding.Shows(userservice.MailClients.NotSeen("the last %s logins met a server error; try it with a mail client", protocol))
}

func judgeLastLogin(result loginsResult, doubt string, isIMAPOff bool) checks.Finding {
	data, _ := result.Data()
	target := result.Target.Name
	protocol, at := data.lastSuccess()

	var effect userservice.Effect
	switch {
	case !result.Proof().IsComplete():
		return clientsCheck.UnknownFromProbe(result, target)
	case isIMAPOff:
		effect = userservice.MailClients.NotSeen("IMAP is switched off in the default class of service")
	case at.IsZero():
		effect = userservice.MailClients.NotSeen("no login in the last hour; log in with a mail client, and run the check again")
	case doubt != "":
		effect = userservice.MailClients.NotSeen("%s", doubt)
	default:
		effect = userservice.MailClients.Works(at, "last %s login %s ago", protocol, amount.Age(max(result.At.Sub(at), 0)))
	}

	if at.IsZero() {
		return clientsCheck.Skip(result, target, "the logs show no login of a mail client in the last hour").Shows(effect)
	}
	return clientsCheck.Pass(result, target, "a mail client has logged in within the last hour").Shows(effect)
}

func isIMAPOffByDefault(observations checks.Observations) bool {
	for result := range offersProbe.Results(observations) {
		if data, _ := result.Data(); data.IsOffByDefault {
			return true
		}
	}
	return false
}

func (d loginsData) lastSuccess() (protocol clientProtocol, at time.Time) {
	for _, candidate := range clientProtocols {
		if success := d.ByProtocol[candidate].Success; success.After(at) {
			protocol = candidate
			at = success
		}
	}
	return protocol, at
}

// findDoubt returns why a login does not show that mail clients work now, or "" if it does.
// IMAP and submission may run on other nodes than the one that has logged it.
func findDoubt(observations checks.Observations) string {
	isProbed := map[clientProtocol]bool{}
	isOffered := map[clientProtocol]bool{}
	for result := range offersProbe.Results(observations) {
		data, _ := result.Data()
		protocol := result.Target.Ask.Protocol
		isProbed[protocol] = true
		isOffered[protocol] = isOffered[protocol] || slices.ContainsFunc(data.Ports, portOffer.isComplete)
	}

	latest := map[clientProtocol]loginTimes{}
	for result := range loginsProbe.Results(observations) {
		data, _ := result.Data()
		for protocol, times := range data.ByProtocol {
			latest[protocol] = latest[protocol].merge(times)
		}
	}

	for _, protocol := range clientProtocols {
		switch {
		case !isProbed[protocol]:
			return string(protocol) + " runs on another node; use fleet"
		case !isOffered[protocol]:
			return string(protocol) + " does not offer TLS and a login to this check; try it with a mail client"
		case latest[protocol].endsInError():
			return "the last " + string(protocol) + " login met a server error; try it with a mail client"
		}
	}
	return ""
}
