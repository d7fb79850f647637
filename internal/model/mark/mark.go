// Package mark defines what a judge can state about a finding beyond the fields of checks.Finding. A new fact
// that a pass of the diagnosis or another module needs belongs here, and never in an alias, a target or the evidence.
package mark

import "carbonio-check/platform"

// A Kind names a class of faults. The package fault declares the values.
type Kind string

// A Fault is a fault of one kind on one node.
type Fault struct {
	Kind Kind
	Node string
	// Part is the port, the unit or the other node that the fault concerns, if its kind has one.
	Part string
}

// A Trait is a property that a finding has or lacks.
type Trait string

const (
	// NotApplicable marks a skip whose check is for another phase, role or system, or for an inventory that the run
	// does not have. Nothing is left open by it.
	NotApplicable Trait = "not applicable"
	// LacksSetting marks a skip whose check wants a setting that the user has not given.
	LacksSetting Trait = "lacks a setting"
	// EndsOtherUse marks a finding whose fix frees a machine for Carbonio, such as by stopping a web server. No other
	// change is offered for a machine that has another use.
	EndsOtherUse Trait = "ends another use"
	// DeferredOutgoingMail marks the queue of an MTA that has deferred mail for the Internet, and has sent none since.
	DeferredOutgoingMail Trait = "has deferred outgoing mail"
	// NoLoginSucceeds marks the logins of each node if some have failed, and no node has logged a success since the first of them.
	NoLoginSucceeds Trait = "no login succeeds"
	// HasWaitingMail marks the finding of an MTA that has deferred mail because of a fault of the platform.
	HasWaitingMail Trait = "has waiting mail"
	// ForbidsFlush marks a sign of spam or of throttling. To retry all waiting mail at once would make either worse.
	ForbidsFlush Trait = "forbids a flush"
	// HeadsItsEffects marks a warning about an observed cause. The problems that name it join its entry, and keep their statuses.
	HeadsItsEffects Trait = "heads its effects"
	// OutOfService marks a warning whose target does not work at present, but may recover by itself. It passes its causes on to
	// the problems that name it.
	OutOfService Trait = "out of service"
	// RefusesWebmail marks a failure because of which an MTA refuses the mail of webmail.
	RefusesWebmail Trait = "refuses mail from webmail"
	// HasLostItsPort marks the failure of a unit whose port another program holds. A response there shows nothing about the unit.
	HasLostItsPort Trait = "has lost its port"
	// NeedsStart marks the problem of a unit that should run, and that nothing will start once its cause is corrected. A
	// masked or disabled unit never has it.
	NeedsStart Trait = "needs a start"
	// NeedsOwnFix is like NeedsStart for a program that only its own fix can start, such as a PostgreSQL without Patroni.
	NeedsOwnFix Trait = "needs its own fix"
	// FixStartsUnits marks a cause whose own fix starts its units.
	FixStartsUnits Trait = "has a fix that starts its units"
	// NeedsPostfixReload marks a failure that outlasts its cause in some of Postfix's processes.
	NeedsPostfixReload Trait = "needs a reload of Postfix"
	// NeedsAmavisRestart marks a failure that outlasts its cause in the connections that amavis keeps open to Postfix.
	NeedsAmavisRestart Trait = "needs a restart of amavis"
	// TakesConnections marks the failure of a port that is open, so that a balancer goes on sending clients to it.
	TakesConnections Trait = "takes connections"
	// SuspectsFirewall marks the failure of a port, or a group of them, that blames a firewall which no probe has seen. That
	// is true only if the port's program was working, which the diagnosis decides.
	SuspectsFirewall Trait = "suspects a firewall"
	// ListedAsUp marks the skip for a member that gives this machine no answer, while the other members vouch for it.
	ListedAsUp Trait = "listed as up"
	// HasStandby marks a failed health check in Consul whose work another node does.
	HasStandby Trait = "has a standby"
	// OfServedCertificate marks a problem whose effects hold only if users get the node's own certificate.
	OfServedCertificate Trait = "of a served certificate"
	// OfServedNames marks a problem of the names in the certificate that a proxy presents.
	OfServedNames Trait = "of the served names"
	// InTransition marks the unknown state of a unit that is starting or stopping. It explains failures as if it were one.
	InTransition Trait = "in transition"
	// JustStarted marks a transition that is over, except that Consul may not have noticed. It is reported only if so.
	JustStarted Trait = "just started"
	// TooBusy marks an unknown result whose probe has timed out while the timers of its node were late.
	TooBusy Trait = "too busy"
	// OnlyShowsResult marks the problem of a test that does what a user does. It knows no cause, so any failure that harms
	// the same service may be that.
	OnlyShowsResult Trait = "only shows the result"
	// GuessesServices marks such a problem if it cannot tell which services are affected, as with late mail. Its cause can.
	GuessesServices Trait = "guesses the services"
	// SparesClusters marks a warning about the loss of a node that would stop an MTA's or a proxy's service, but no cluster.
	SparesClusters Trait = "spares the clusters"
	// FailsEveryRole marks a failure that stands whatever roles the node has, although its check is meant for only some.
	FailsEveryRole Trait = "fails every role"
	// AsksForNewHostname marks a problem whose fix leaves it to the administrator to correct the machine's name.
	AsksForNewHostname Trait = "asks for a new hostname"
	// StopsAnsibleInstallation marks a problem at which Carbonio's playbook fails, but a manual installation does not.
	StopsAnsibleInstallation Trait = "stops an installation with Ansible"
	// StopsManualInstallation marks a problem that Carbonio's playbook corrects by itself.
	StopsManualInstallation Trait = "stops a manual installation"
	// HasRequestedEvidence marks a pass whose evidence the user has asked for with a flag, such as the hops of --trace.
	HasRequestedEvidence Trait = "has requested evidence"
	// NoCandidate marks the finding on a machine that cannot run Carbonio and is probably not meant to, such as the laptop
	// or the container in which somebody tries this program.
	NoCandidate Trait = "is no candidate"
	// AboutWaiver marks a warning that is about a waiver, and not about the check under which it is reported.
	AboutWaiver Trait = "about a waiver"
)

// A PublicCertificate is what a request to the public name has got.
type PublicCertificate struct {
	// IsOwn is set for the certificate of a proxy. Any other comes from a balancer that ends TLS.
	IsOwn bool
	// IsGood is set if that other certificate is current, and valid for the public name.
	IsGood bool
	// IsOwnForIMAP is set if IMAP at the public name still has the proxy's certificate.
	IsOwnForIMAP bool
}

// An Omission is something that a finding has left unchecked, although it may keep the node from serving users.
type Omission struct {
	// Name is a noun phrase, and Reason is a clause.
	Name, Reason string
}

// A Reminder is like an [Omission], but is usual on a healthy platform, so alerts and --changes leave it out.
type Reminder struct {
	// Name is a noun phrase. Reason is a few words, and Hint says how to check it.
	Name, Reason, Hint string
}

// An Obstacle names the failure that refutes a promise of redundancy.
type Obstacle struct {
	Check, Target string
	// IsReportedHere is set if the finding is a warning about the obstacle, because the run may lack the obstacle's
	// check. Otherwise the finding is a withdrawn promise.
	IsReportedHere bool
}

// A Revision is the finding that replaces a problem if another module finds what the problem's own judge cannot see. It has
// one of the two conditions.
type Revision struct {
	// IfWorking is a unit that must work in its cluster, or else have served a test. The problem rests only on its past, such as
	// a count of restarts.
	IfWorking string
	// IfStopped is the ID of a check with which the same node must have found a cluster stopped.
	IfStopped string
	// Finding is a checks.Finding. That package imports this one.
	Finding any
}

// A Guess marks a problem that exists only if the platform has nodes or roles that the user has not stated. The diagnosis
// makes such a failure unknown.
type Guess struct {
	// Roles are those that have the problem. If there are none, it depends on which hosts are nodes.
	Roles []platform.Component
	// IsOfLoneServer is set if the problem exists only if none of the other hosts is a node.
	IsOfLoneServer bool
	// SilentHosts do not respond, and so are probably no nodes.
	SilentHosts []string
}
