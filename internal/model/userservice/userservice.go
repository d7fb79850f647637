// Package userservice names the four things that people do with a platform, and what a finding shows about each of them.
// Judges attach an [Effect] to a finding, and the package availability concludes the state of each service from those.
package userservice

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"carbonio-check/platform"
)

// A Service is something that people do with the platform. The values are the names in JSON and in metrics.
type Service string

// The services.
const (
	IncomingMail Service = "incoming-mail"
	OutgoingMail Service = "outgoing-mail"
	Webmail      Service = "webmail"
	MailClients  Service = "mail-clients" // IMAP and submission
)

// All lists the services in the order in which reports show them.
var All = []Service{IncomingMail, OutgoingMail, Webmail, MailClients}

// Title returns the service's name in words, such as "incoming mail".
func (s Service) Title() string { return strings.ReplaceAll(string(s), "-", " ") }

// A State says whether a service works.
type State string

// The states.
const (
	Works    State = "works"    // there is positive evidence, and nothing that the service needs has failed
	Degraded State = "degraded" // some users are affected, or a spare is lost; see [Impact]
	Broken   State = "broken"   // users cannot use the service
	NotSeen  State = "not-seen" // there is no evidence either way
)

// States lists the states from best to worst.
var States = []State{Works, NotSeen, Degraded, Broken}

// IsWorseThan reports whether the state comes after the other in [States].
func (s State) IsWorseThan(other State) bool {
	return slices.Index(States, s) > slices.Index(States, other)
}

// An Impact tells the two meanings of Degraded apart. The values are those in JSON.
type Impact string

// The impacts.
const (
	OnUsers      Impact = "users"      // the service fails for some users, or may do so
	OnRedundancy Impact = "redundancy" // users notice nothing, because another node serves them
)

// An Effect is what one finding shows about one service.
type Effect struct {
	Service Service
	State   State
	// Evidence is a few words in lower case, such as "last delivery 2 minutes ago". It reaches monitoring systems, so it
	// never quotes a server or a log, and names no person.
	Evidence string
	// At is the time of a success. Reports show the latest one.
	At time.Time
	// IsFirstHand is set if the evidence comes from a test account. Reports prefer it to other evidence of the same state.
	IsFirstHand bool
	// Role and Node are set if the effect is limited to one of several nodes that can replace each other.
	Role platform.Component
	Node string
	// TurnsClientsAway is set if the node refuses the service in a way that makes its clients try another node.
	TurnsClientsAway bool
	// IfConfirmed is set if every attempt through the node has failed, but that alone proves too little. If one of the finding's
	// possible causes has failed too, the service is broken there, and this is the evidence.
	IfConfirmed string
	// Impact is set by the diagnosis if the state is Degraded.
	Impact Impact
}

// HarmsUsers reports whether the service fails for some or all of its users. A lost standby harms nobody.
func (e Effect) HarmsUsers() bool {
	return e.State == Broken || e.State == Degraded && e.Impact != OnRedundancy
}

// Works returns the effect that the service was seen to work at the given time.
func (s Service) Works(at time.Time, format string, args ...any) Effect {
	return Effect{Service: s, State: Works, Evidence: fmt.Sprintf(format, args...), At: at}
}

// Degraded returns the effect that the service fails for some of its users or destinations. The diagnosis makes a
// warning with this effect a failure.
func (s Service) Degraded(format string, args ...any) Effect {
	return Effect{Service: s, State: Degraded, Evidence: fmt.Sprintf(format, args...)}
}

// Broken returns the effect that the service fails. Only a failure may have this effect.
func (s Service) Broken(format string, args ...any) Effect {
	return Effect{Service: s, State: Broken, Evidence: fmt.Sprintf(format, args...)}
}

// NotSeen returns the effect that a finding has no evidence. The text gives the reason, and how to get evidence.
// On a warning, a failure or an unknown, it also rules out Works.
func (s Service) NotSeen(format string, args ...any) Effect {
	return Effect{Service: s, State: NotSeen, Evidence: fmt.Sprintf(format, args...)}
}

// Through returns the effect, limited to one node in one role. A service that is broken through one proxy is broken for
// the platform only if it is broken through all proxies, and is degraded otherwise.
func (e Effect) Through(role platform.Component, node string) Effect {
	e.Role = role
	e.Node = node
	return e
}

// AtFirstHand returns the effect as evidence of a test account.
func (e Effect) AtFirstHand() Effect {
	e.IsFirstHand = true
	return e
}

// MayBeAffectedBy returns the effect of a problem that does not prove a fault of the service, but rules out Works.
func (s Service) MayBeAffectedBy(format string, args ...any) Effect {
	return s.NotSeen("%s", AsDoubt(fmt.Sprintf(format, args...)))
}

// InDoubt returns the effect of a problem as that of [Service.MayBeAffectedBy].
func (e Effect) InDoubt() Effect {
	if e.State.IsWorseThan(NotSeen) {
		e.State, e.Evidence = NotSeen, AsDoubt(e.Evidence)
	}
	return e
}

// AsDoubt returns the evidence of [Service.MayBeAffectedBy] for a problem.
func AsDoubt(problem string) string { return problem + ", which may affect it" }

// OnPublicPort returns the service that people reach on a TCP port. It returns false for any other port.
func OnPublicPort(port int) (Service, bool) {
	switch port {
	case 25:
		return IncomingMail, true
	case 443:
		return Webmail, true
	case 143, 993, 465, 587:
		return MailClients, true
	}
	return "", false
}
