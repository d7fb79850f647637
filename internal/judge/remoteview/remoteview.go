// Package remoteview has the findings that the judges of all clusters share in a remote run; see the package remote.
//
// The path from the probing machine is no part of the cluster. So the cluster's own answer decides who is up, once
// it is newer than our attempt; see [checks.SecondLook]. A cluster that gives no answer is unknown, not broken.
package remoteview

import (
	"fmt"
	"net"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/remote"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// GroupTarget is the target of the finding that says why a cluster cannot be read.
const GroupTarget = "servers"

// DoesNotResolve is the problem of a member without an address.
const DoesNotResolve = "does not resolve"

// A Silence is the reason why this machine has no answer from one member.
type Silence struct {
	Node string
	// Problem follows the member's name, such as "refuses connections on port 9092".
	Problem string
	// HasAnswered is set if the server has answered, but not with what the probe needs. It is then neither down nor out of reach.
	HasAnswered bool

	port    int
	contact peer.Contact
}

// NewSilence returns the silence of a member whose port has given no usable answer.
func NewSilence(node string, port int, contact peer.Contact) Silence {
	return Silence{
		Node:        node,
		Problem:     fmt.Sprintf("%s on port %d", contact, port),
		HasAnswered: contact.State == peer.Open || contact.State == peer.WrongProtocol,
		port:        port,
		contact:     contact,
	}
}

// Mark returns the member's finding with what became of the connection, which shows the state of its node.
func (s Silence) Mark(finding checks.Finding) checks.Finding {
	switch {
	case s.Problem == DoesNotResolve:
		return finding
	case s.HasAnswered:
		return fault.MarkAnswered(finding, s.Node, s.port)
	}
	return fault.MarkContact(finding, s.Node, s.port, s.contact)
}

// String returns the member and its problem. It names the port only once.
func (s Silence) String() string {
	host, port, _ := net.SplitHostPort(s.Node) // After an error, the port is empty.
	if port != "" && strings.Contains(s.Problem, "port "+port) {
		return host + " " + s.Problem
	}
	return s.Node + " " + s.Problem
}

// OutOfReach returns the skip for a member that its cluster lists as up, although this machine has no answer from it.
// The report shows one note for the member, however many checks skip it.
func OutOfReach(check *checks.Check, basis checks.Basis, of remote.Cluster, silence Silence) checks.Finding {
	finding := check.Skip(basis, silence.Node, "from this machine, %s", silence)
	finding.Notes = []string{fmt.Sprintf("from this machine, %s, but %s lists it as up", silence, of.Program)}
	finding.Marks.Add(mark.ListedAsUp)
	return finding
}

// JudgeListed returns the finding for a silent member that its cluster lists as up. hasNewSign says whether the cluster has
// given a sign of the member that is newer than our attempt. Even then, a server that the user has typed is unknown.
func JudgeListed(
	scope checks.Scope, check *checks.Check, basis checks.Basis, of remote.Cluster, silence Silence, hasNewSign bool,
) checks.Finding {
	switch {
	case !hasNewSign:
		return silence.Mark(check.Unknown(basis, silence.Node, "%s, and %s's list may be out of date", silence, of.Program).
			Want("a response, or a sign of the member that is newer than our attempt").
			WithRemedy(checks.Fixf("Find out whether %s runs on %s, and repeat the check.", of.Program, silence.Node)))
	case remote.IsTyped(scope.Node(silence.Node)):
		finding := check.Unknown(basis, silence.Node, "from this machine, %s, although %s has heard from it since", silence, of.Program).
			Want("a response from each server in --servers").
			WithRemedy(checks.Fixf("Check the name, the port and the path from this machine. If this machine is not meant to reach " +
				"that server, leave it out of --servers."))
		finding.Marks.Add(mark.ListedAsUp)
		return finding
	}
	return OutOfReach(check, basis, of, silence)
}

// NoAnswer returns the cause to pass to [Unreadable] if no member has given a usable answer. There must be at least one
// silence. A module that recognizes what has answered replaces the fix.
func NoAnswer(check *checks.Check, basis checks.Basis, of remote.Cluster, silences []Silence) checks.Finding {
	answered := slices.IndexFunc(silences, func(silence Silence) bool { return silence.HasAnswered })

	finding := check.Unknown(basis, GroupTarget, "the state of %s is unknown, because %s", cluster.DisplayName(of.Subject), silences[max(answered, 0)]).
		Got("%s", describeSilences(silences)).
		Want("a response from %s, which is usually on port %d", of.PortName, of.DefaultPort)
	if answered >= 0 {
		return finding.WithRemedy(checks.Fixf("Name the port of %s with --servers HOST:PORT.", of.PortName))
	}

	if len(silences) > 1 {
		finding.Message = checks.Textf("%s, and no other server responds", finding.Message)
	}
	return finding.WithRemedy(checks.Fixf("Check the names and the port, which --servers HOST:PORT can change. If they are right, either " +
		"the servers are down or this machine cannot reach them; run the check on one of the servers to find out."))
}

// describeSilences returns the members and their problems. It does not repeat a problem that all of them have.
func describeSilences(silences []Silence) string {
	first, others := silences[0], silences[1:]
	if len(others) > 0 && xslices.All(others, func(other Silence) bool { return other.Problem == first.Problem }) {
		return first.String() + "; likewise " + english.List(xslices.Map(others, func(other Silence) string { return other.Node }))
	}
	return strings.Join(xslices.Map(silences, Silence.String), "; ")
}

// Unreadable returns an unknown finding on the target for each check, all in the one entry of their cause.
func Unreadable(scope checks.Scope, cause checks.Finding, target string, all []*checks.Check) []checks.Finding {
	return GroupUnknown(scope, cause, xslices.Map(all, func(check *checks.Check) checks.Finding {
		return check.Unknown(checks.Inferred(cause.Vantage), target, "%s", cause.Message)
	}))
}

// GroupUnknown returns the findings with the unknown ones in the one entry of their cause, which is an unknown finding on
// [GroupTarget] that says what is needed. If the cause's check is not selected, a member's check reports it.
func GroupUnknown(scope checks.Scope, cause checks.Finding, findings []checks.Finding) []checks.Finding {
	isMember := func(finding checks.Finding) bool {
		return finding.Status == checks.Unknown && scope.IsSelected(finding.Check.ID) && finding.Check.NeedsNode == ""
	}
	first := slices.IndexFunc(findings, isMember)
	if first < 0 {
		return findings
	}

	if !scope.IsSelected(cause.Check.ID) {
		cause.Check = findings[first].Check
	}
	group := cause.AsGroup()

	members := xslices.Map(findings, func(finding checks.Finding) checks.Finding {
		if isMember(finding) {
			return finding.InGroup(group)
		}
		return finding
	})
	return append(members, group)
}

// NotChecked returns the finding with an item for the line "not checked" below the verdict. The name is a short noun
// phrase. Items with the same reason are listed together.
func NotChecked(finding checks.Finding, name, reason string) checks.Finding {
	finding.Marks.SetReminder(mark.Reminder{Name: name, Reason: reason})
	return finding
}

// OnlyOnNode is the reason for [NotChecked] if something needs the node itself.
const OnlyOnNode = "only on the node"
