package mail

// This file says which of the services that people use a fault stops.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// mailServices is a set of the services that depend on Postfix.
type mailServices []userservice.Service

var (
	incomingMail = mailServices{userservice.IncomingMail}
	outgoingMail = mailServices{userservice.OutgoingMail}
	allMail      = mailServices{userservice.IncomingMail, userservice.OutgoingMail}
	// allSessions holds the services that need Postfix to accept a message. Mail clients submit theirs to it.
	allSessions = mailServices{userservice.IncomingMail, userservice.OutgoingMail, userservice.MailClients}
)

// brokenAt returns the effects that no such mail passes through an MTA.
func (s mailServices) brokenAt(mta, evidence string) []userservice.Effect {
	return xslices.Map(s, func(service userservice.Service) userservice.Effect {
		return service.Broken("%s", evidence).Through(platform.ComponentMTA, mta)
	})
}

// refusedAt is like brokenAt for an MTA that refuses with a temporary error, after which a mail server tries the next MX.
func (s mailServices) refusedAt(mta, evidence string) []userservice.Effect {
	effects := s.brokenAt(mta, evidence)
	for i := range effects {
		effects[i].TurnsClientsAway = effects[i].Service == userservice.IncomingMail
	}
	return effects
}

// degraded returns the effects that a part of such mail fails.
func (s mailServices) degraded(evidence string) []userservice.Effect {
	return xslices.Map(s, func(service userservice.Service) userservice.Effect { return service.Degraded("%s", evidence) })
}

// notSeenAt returns the effects that an MTA gives no evidence for such mail.
func (s mailServices) notSeenAt(mta, reason string) []userservice.Effect {
	return xslices.Map(s, func(service userservice.Service) userservice.Effect {
		return service.NotSeen("%s", reason).Through(platform.ComponentMTA, mta)
	})
}

// These are the ports on which Carbonio's amavis takes the mail of outsiders and of users.
const (
	foreignFilterPort     = 10024
	originatingFilterPort = 10026
)

// usersFilterPorts are the ports that only the mail of users passes: those of amavis before and after signing, and those
// of the signing itself.
var usersFilterPorts = []int{originatingFilterPort, 10032, delivery.SigningPort, 8465}

// servicesOfFilter returns whose mail passes a filter, judging by its port.
// Without the port for users, amavis takes all mail on the other one.
func servicesOfFilter(port int, hasOriginatingFilter bool) mailServices {
	switch {
	case slices.Contains(usersFilterPorts, port):
		return outgoingMail
	case port == foreignFilterPort && hasOriginatingFilter:
		return incomingMail
	}
	return allMail
}

// mailstoreEffects returns the effects of a mailstore that accepts no mail, when so many of them fail.
func mailstoreEffects(scope checks.Scope, mta, mailstore string, failing int) []userservice.Effect {
	if failing < len(scope.Topology.NodesWith(platform.ComponentMailstore)) {
		effect := userservice.IncomingMail.Degraded("a mailstore accepts no mail")
		return []userservice.Effect{effect.Through(platform.ComponentMailstore, mailstore)}
	}
	return incomingMail.brokenAt(mta, "the mailstore accepts no mail")
}

// deliveryBrokenAt returns the effect that the users of a mailstore receive no mail.
func deliveryBrokenAt(mailstore, evidence string) userservice.Effect {
	return userservice.IncomingMail.Broken("%s", evidence).Through(platform.ComponentMailstore, mailstore)
}

// webmailBrokenAt returns the effect that webmail fails for the users of a mailstore.
func webmailBrokenAt(mailstore, evidence string) userservice.Effect {
	return userservice.Webmail.Broken("%s", evidence).Through(platform.ComponentMailstore, mailstore)
}

// webmailCannotSend returns the effects that the users of a mailstore can send mail only with a mail client.
func webmailCannotSend(mailstore, evidence string) []userservice.Effect {
	return []userservice.Effect{
		webmailBrokenAt(mailstore, evidence),
		userservice.OutgoingMail.Degraded("webmail on %s cannot send", mailstore),
	}
}
