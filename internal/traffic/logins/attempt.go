// Package logins counts the logins and the requests of webmail in the logs of a node, and decides which failures matter.
// docs/dev/logs.md explains the rules.
package logins

import (
	"cmp"
	"strings"
	"time"

	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

// A Protocol is a way in which users reach their mail. Observations store the values, so they must not change.
type Protocol string

// The last three are judged apart, because sessions go on while logins fail, and the other way round.
const (
	IMAP       Protocol = "IMAP"
	Submission Protocol = "submission"
	WebLogin   Protocol = "web"
	WebRequest Protocol = "webmail"
	WebScript  Protocol = "script" // the pages count too
)

// A Source is the log of one component, for one protocol.
type Source struct {
	Component platform.Component
	Protocol  Protocol
}

// Service returns the service that needs the protocol.
func (s Source) Service() userservice.Service {
	if s.Protocol == WebLogin || s.Protocol == WebRequest || s.Protocol == WebScript {
		return userservice.Webmail
	}
	return userservice.MailClients
}

// IsOfLogins reports whether the source's attempts are logins, and not the requests of a session.
func (s Source) IsOfLogins() bool { return s.Protocol != WebRequest && s.Protocol != WebScript }

// Key returns the source's name in [mark.Attempts].
func (s Source) Key() string { return string(s.Protocol) + " at " + string(s.Component) }

// Noun returns the name of one attempt, such as "IMAP login".
func (s Source) Noun() string {
	switch {
	case s.IsOfLogins():
		return string(s.Protocol) + " login"
	case s.Protocol == WebScript:
		return "web page request"
	}
	return string(s.Protocol) + " request"
}

// A Result says how an attempt has ended.
type Result int

// These are the results, from the most ordinary to the gravest.
const (
	Harmless Result = iota
	Succeeded
	// Excused is the refusal of an account in a state that guessing brings about, or for the lack of a second factor.
	Excused
	// Closed is the refusal of an account that is locked, or whose password has expired.
	Closed

	// These are refusals, which healthy servers have too.
	WrongPassword
	InMaintenance
	// Denied is a refusal without a reason.
	Denied
	// Unanswered is a refusal for which saslauthd has not queried a mailbox.
	Unanswered

	// Unexplained has an unknown wording, which a stranger may have provoked.
	Unexplained
	ServerError
	Unreachable
	// UnreachableByProbedPath is a failure of a connection that one of our probes makes too.
	UnreachableByProbedPath
)

// IsRefusal reports whether a server has said no, as healthy ones do too.
func (r Result) IsRefusal() bool { return r >= WrongPassword && r <= Unanswered }

// An Attempt is one login, or one request of webmail.
type Attempt struct {
	At time.Time
	// Protocol is empty for those that are not judged, such as POP3. Their successes only make a client known.
	Protocol Protocol
	// Connection is set if an attempt may have several lines.
	Connection      string
	Account, Client string
	Result          Result
	Reason          string

	// AnonymousPath is set for a request that needs no session. Its success covers only the failures of that path.
	AnonymousPath string
	// NeedsKnownClient is set for a failure that scanners provoke.
	NeedsKnownClient bool

	// These place a failure among the attempts, and among the successes, of its source.
	position, successesBefore int
}

// Person returns the account, or the client if the log names none.
func (a *Attempt) Person() string { return cmp.Or(a.Account, a.Client) }

// address returns the client without the agent of a browser.
func (a *Attempt) address() string {
	address, _, _ := strings.Cut(a.Client, " ")
	return address
}

// isByRule reports whether a server has refused the attempt as it was told to.
func (a *Attempt) isByRule() bool {
	return a.Result == Closed || a.Result.IsRefusal() && a.Result != Unanswered
}

// IsAccountName reports whether an account can have the name. Any other is a stranger's, and may provoke any error.
func IsAccountName(name string) bool {
	const maxUserLength, maxDomainLength = 64, 255

	user, domain, _ := strings.Cut(name, "@")
	return len(user) <= maxUserLength && len(domain) <= maxDomainLength && accountPattern.MatchString(name)
}

var accountPattern = lazyregexp.New(`^[\w.+'&=/-]+(?:@[\w.-]+(?:/\w\w)?)?$`)
