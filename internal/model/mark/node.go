package mark

import "time"

// This file has the marks from which the diagnosis concludes the state of a whole node.

// NodeState marks the group that reports such a state.
const NodeState Trait = "is the state of a node"

// A Reaction is what became of an attempt to use a TCP port of a node.
type Reaction string

// The reactions.
const (
	Answered Reaction = "answered" // a program has reacted, if only by closing the connection
	Accepted Reaction = "accepted" // the kernel has accepted the connection, and no response was awaited
	Mute     Reaction = "mute"     // the kernel has accepted the connection, and no response came
	Refused  Reaction = "refused"  // nothing listens, or a firewall has sent a reset
	Dropped  Reaction = "dropped"  // the attempt has timed out, or has ended with an ICMP error
)

// A Contact is the attempt on which a finding rests.
type Contact struct {
	Node     string
	Port     int
	Reaction Reaction
}

// Contact returns nil unless the finding rests on one attempt to use a port.
func (s Set) Contact() *Contact { return s.read().contact }

// SetContact sets that attempt.
func (s *Set) SetContact(contact Contact) { s.detach().contact = &contact }

// Uptimes returns, by unit, for how long the active units of the probing node have been so. One finding of a node has them.
func (s Set) Uptimes() map[string]time.Duration { return s.read().uptimes }

// SetUptimes sets those durations.
func (s *Set) SetUptimes(uptimes map[string]time.Duration) { s.detach().uptimes = uptimes }
