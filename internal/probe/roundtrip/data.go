package roundtrip

// Observations and round-trips.json store these types, so their JSON keys and the values of their constants must stay.

import (
	"time"

	"carbonio-check/checks/peer"
)

// Data is what one round trip has found.
type Data struct {
	// Attempts are in the order of the logins.
	Attempts []Attempt `json:"Attempts,omitempty"`
	// IsRefused is set if the first login was denied, after which nothing else was tried.
	IsRefused bool `json:"IsRefused,omitempty"`
	// RefusedDuring names the fault of the platform that may explain the refusal. Only a record has it.
	RefusedDuring string `json:"RefusedDuring,omitempty"`
	// IsFull is set if the account's quota has no room for the messages, so none was sent.
	IsFull bool `json:"IsFull,omitempty"`
	// SentAt is when a server may last have accepted a message of this run, or of an earlier one.
	SentAt time.Time `json:"SentAt,omitzero"`
	// Mailbox is the step that lists and removes the messages.
	Mailbox Step `json:"Mailbox,omitzero"`
}

// Refusal returns the attempt whose login was the first, and was denied. It is zero unless IsRefused is set.
func (d Data) Refusal() Attempt {
	for _, attempt := range d.Attempts {
		if d.IsRefused && attempt.Login.Outcome == Denied {
			return attempt
		}
	}
	return Attempt{}
}

// A Way is how a user or a mail server gets into the platform.
type Way string

// The ways.
const (
	Webmail    Way = "webmail"
	IMAP       Way = "IMAP"
	Submission Way = "submission"
	Port25     Way = "port 25"
)

// An Attempt is the use of one way through one node. Its steps are zero unless they were tried.
type Attempt struct {
	Way  Way    `json:"Way"`
	Node string `json:"Node"`
	// Port is the last one that was tried.
	Port int `json:"Port,omitempty"`

	Login Step `json:"Login,omitzero"`
	// Switch is set if IMAP is switched off. Releases up to 0.7.0 lack it.
	Switch Switch `json:"Switch,omitzero"`
	// FailedPath is a request of webmail's pages that has failed, although the login has not.
	FailedPath string `json:"FailedPath,omitempty"`
	// Send and Message may be those of an earlier run.
	Send    Step    `json:"Send,omitzero"`
	Message Message `json:"Message,omitzero"`
}

// IsLate reports whether the attempt's message was accepted, and has not arrived in time.
func (a Attempt) IsLate() bool { return a.Message.Folder == "" && a.Message.Waited > 0 }

// isAwaited reports whether the attempt's message was accepted, and has not been seen to arrive.
func (a Attempt) isAwaited() bool { return a.Send.Outcome == Succeeded && a.Message.Folder == "" }

// A Switch is a setting in LDAP that switches a way off.
type Switch struct {
	Owner Owner `json:"Owner"`
	// Attributes names the setting, or the two that switch off one port each. It is empty if only nginx's
	// configuration shows the switch.
	Attributes string `json:"Attributes"`
}

// An Owner is the kind of LDAP entry that has a setting.
type Owner string

// The owners.
const (
	OfAccount    Owner = "account"
	OfDefaultCOS Owner = "default class of service"
	OfMailstore  Owner = "mailstore"
	OfProxy      Owner = "proxy"
)

// A Message is a test message that a server has accepted.
type Message struct {
	// Tag ends its subject.
	Tag string `json:"Tag"`
	// Folder is empty unless it was seen to arrive.
	Folder string `json:"Folder,omitempty"`
	// Waited is how long it was looked for in vain.
	Waited time.Duration `json:"Waited,omitempty"`
	// Deferral is Postfix's reason, if the wait has ended because it had deferred all missing messages.
	Deferral string `json:"Deferral,omitempty"`
	// IsLost is set if it was in no queue at the end of the wait.
	IsLost bool `json:"IsLost,omitempty"`
}

// A Step is a login, the sending of a message, or the work in the mailbox.
type Step struct {
	At      time.Time `json:"At"`
	Outcome Outcome   `json:"Outcome"`
	// Request names the part that did not succeed, such as "RCPT". It is empty up to the server's greeting.
	Request string `json:"Request,omitempty"`
	// Reply is the server's refusal. If there is none, Contact says what became of the connection.
	Reply   string       `json:"Reply,omitempty"`
	Contact peer.Contact `json:"Contact,omitzero"`
	// Obstacle is set if the outcome is Untested.
	Obstacle Obstacle `json:"Obstacle,omitempty"`
}

// mayHaveDelivered reports whether a server has accepted a message, or has taken all of it without a reply.
func (s Step) mayHaveDelivered() bool {
	return s.Outcome == Succeeded || (s.Request == endOfDataRequest || s.Request == sendMessageRequest) && s.Reply == ""
}

// An Outcome says how a step has ended.
type Outcome string

// The outcomes.
const (
	Succeeded Outcome = "succeeded"
	// Denied is a login that was refused as for a wrong password or the account's status. Faults of servers look alike.
	Denied Outcome = "denied"
	Failed Outcome = "failed"
	// Untested means that an obstacle kept the step from showing whether the way works for users.
	Untested Outcome = "untested"
)

// An Obstacle stands in the way of a step, and need not be a fault.
type Obstacle string

// The obstacles.
const (
	SwitchedOff  Obstacle = "switched off"
	SingleSignOn Obstacle = "single sign-on"
	SecondFactor Obstacle = "second factor"
	Policy       Obstacle = "policy"
	// UnknownLogin is a reply of Advanced's login that its public login page does not explain.
	UnknownLogin Obstacle = "unknown login"
	// NoSafeLogin means that the server offers no TLS, or no login that this package knows.
	NoSafeLogin          Obstacle = "no safe login"
	UntrustedCertificate Obstacle = "untrusted certificate"
	// NoPath means that another node could not be reached. The way of its users may be open.
	NoPath Obstacle = "no path"
)

func (o Obstacle) Error() string { return string(o) }

// HasLoginError reports whether a server has failed on the login itself, and not on the way to it.
func (a Attempt) HasLoginError() bool {
	return a.Login.Outcome == Failed && a.Login.Request != "" && a.Login.Request != LoginPageRequest
}
