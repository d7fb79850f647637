package access

import (
	"maps"
	"slices"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/amount"
	"carbonio-check/internal/userservice"
)

// maxLoginAge is the age up to which a login shows that mail clients work. A running client connects far more often.
const maxLoginAge = time.Hour

// judgeLogins returns a finding on the last login in the logs of each node. None of them is a problem.
func judgeLogins(observations checks.Observations) []checks.Finding {
	doubt := findDoubt(observations)

	var findings []checks.Finding
	for result := range loginsProbe.Results(observations) {
		data, _ := result.Data()
		protocol, at := data.lastSuccess()
		age := max(result.At.Sub(at), 0)

		if at.IsZero() || age > maxLoginAge || !result.Proof().IsComplete() {
			finding := clientsCheck.Skip(result, result.Target.Name, "the logs show no login of a mail client in the last hour")
			effect := userservice.MailClients.NotSeen("no login in the last hour; log in with a mail client, and run the check again")
			if data.IsDenied {
				finding = clientsCheck.Skip(result, result.Target.Name, "the logs with the logins of mail clients need root")
				effect = userservice.MailClients.NotSeen("the logs cannot be read; run the check as root")
			}
			findings = append(findings, finding.Shows(effect))
			continue
		}

		effect := userservice.MailClients.Works(at, "last %s login %s ago", protocol, amount.Age(age))
		if doubt != "" {
			effect = userservice.MailClients.NotSeen("%s", doubt)
		}
		findings = append(findings,
			clientsCheck.Pass(result, result.Target.Name, "a mail client has logged in within the last hour").Shows(effect))
	}
	return findings
}

func (d loginsData) lastSuccess() (protocol clientProtocol, at time.Time) {
	for _, candidate := range slices.Sorted(maps.Keys(d.ByProtocol)) {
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
			if result.At.Sub(times.ServerError) > maxLoginAge {
				times.ServerError = time.Time{}
			}
			latest[protocol] = latest[protocol].merge(times)
		}
	}

	for _, protocol := range []clientProtocol{imap, submission} {
		switch times := latest[protocol]; {
		case !isProbed[protocol]:
			return string(protocol) + " runs on another node; use fleet"
		case !isOffered[protocol]:
			return string(protocol) + " does not offer TLS and a login to this check; try it with a mail client"
		case !times.ServerError.IsZero() && !times.ServerError.Before(times.Success):
			return "the last " + string(protocol) + " login met a server error; try it with a mail client"
		}
	}
	return ""
}
