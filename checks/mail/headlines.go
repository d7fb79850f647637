package mail

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/userservice"
)

// withHeadline returns the finding with a headline that names the fault, or else says which mail the problem harms, if it harms any.
func (p mailProblem) withHeadline(finding checks.Finding) checks.Finding {
	// A warning may concern only a part of the mail, or a fault that has been repaired.
	if p.summary != "" && p.isFailure() {
		return headline.Mark(finding, p.summary, "mail is delivered again")
	}

	if p.isOfOneProvider {
		return headline.Mark(finding, "one provider takes no mail", "that provider takes mail again")
	}

	// The worst effect decides.
	for _, state := range []userservice.State{userservice.Broken, userservice.Degraded} {
		harms := func(service userservice.Service) bool {
			return slices.ContainsFunc(p.effects, func(e userservice.Effect) bool { return e.Service == service && e.State == state })
		}

		var mail string
		switch {
		case harms(userservice.IncomingMail) && harms(userservice.OutgoingMail):
			mail = "mail"
		case harms(userservice.IncomingMail):
			mail = "incoming mail"
		case harms(userservice.OutgoingMail):
			mail = "outgoing mail"
		case harms(userservice.MailClients):
			mail = "mail from clients"
		default:
			continue
		}

		if state == userservice.Broken {
			return headline.Mark(finding, mail+" is not delivered", mail+" is delivered again")
		}
		return headline.Mark(finding, "some "+mail+" fails or waits", mail+" is delivered again")
	}
	return finding
}
