package impact

import (
	"carbonio-check/checks"
	"carbonio-check/internal/model/userservice"
)

// A severity says what a fault makes of a member. A greater one hides the smaller ones.
type severity int

const (
	faultless severity = iota
	// doubtful means that the member may fail. It is no spare.
	doubtful
	// impaired means that the member fails for some of its clients. It is no spare.
	impaired
	// lacksLDAP becomes one of the next two; see [severity.in].
	lacksLDAP
	// failing means that the member is down but takes connections, so that its clients stay with it.
	failing
	// closed means that the member is down and turns its clients away, so that they try another one.
	closed
)

// in returns the severity as it holds for the lane. Without LDAP, Postfix refuses each recipient with a temporary error.
// Another mail server then tries the next MX, but a balancer sees only an open port.
func (s severity) in(l *lane) severity {
	switch {
	case s != lacksLDAP:
		return s
	case l.role == mta && l.service == incoming:
		return closed
	}
	return failing
}

func (s severity) isDown() bool { return s >= failing }

// A Fault is what one finding shows about one member.
type Fault struct {
	Finding *checks.Finding
	// Node is the member, and Evidence a few words such as "nginx is down". Node is "" for a cluster.
	Node, Evidence string

	// isProven is set if a check of the program itself has found the fault.
	isProven bool
	severity severity
}

// IsPartial reports whether the fault concerns only some of the member's clients.
func (f Fault) IsPartial() bool { return f.severity == impaired }

func (f Fault) isProvenDoubt() bool { return f.isProven && f.severity == doubtful }

// A member is a node in one lane. It is up if it was seen and has no fault, and unseen if neither is known.
type member struct {
	node    string
	wasSeen bool
	faults  []Fault
	// severity is the greatest of the faults.
	severity severity

	// isUnused is set if no client is configured to reach the member, or if it has no users of its own.
	isUnused bool
	// isStandby is set if clients turn to the member only while all the preferred ones turn them away.
	isStandby bool
	// cuts holds the failed connections to a member that others reach.
	cuts []cut
}

// A place is a member with its lane.
type place struct {
	*member
	lane *lane
}

// A cut is a failed connection from a member of another lane.
type cut struct {
	caller place
	fault  Fault
}

func (m *member) addFault(fault Fault) {
	m.faults = append(m.faults, fault)
	m.severity = max(m.severity, fault.severity)
}

// A lane is a role, as one service depends on it. A service needs all of its lanes.
type lane struct {
	service userservice.Service
	role    *Role
	members []*member
	byNode  map[string]*member
	// troubled holds the members that have a fault or a cut, so that taking a node away costs little on a large platform.
	troubled []*member
	// breaksService is set if the service fails without the role. Otherwise it only may be affected.
	breaksService bool
	// hasKnownRoute is set if DNS names the members. Otherwise a balancer is assumed to know them all.
	hasKnownRoute bool
}

// addFault adds the fault to its member, if the lane has that node.
func (l *lane) addFault(fault Fault) {
	if m := l.byNode[fault.Node]; m != nil {
		fault.severity = fault.severity.in(l)
		l.markTroubled(m)
		m.addFault(fault)
	}
}

func (l *lane) markTroubled(m *member) {
	if len(m.faults) == 0 && len(m.cuts) == 0 {
		l.troubled = append(l.troubled, m)
	}
}
