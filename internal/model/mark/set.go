package mark

import (
	"slices"
	"time"
)

// A Set holds the marks of one finding. A change leaves the copies of the finding as they are.
//
// It is one pointer, because a large platform has millions of findings, and few of them have a mark.
type Set struct{ shared *content }

type content struct {
	faults   []Fault
	traits   []Trait
	obstacle *Obstacle
	subject  string
	layout   *Layout
	omission *Omission
	reminder *Reminder
	guess    *Guess
	reserve  *Reserve
	revision *Revision
	hidden   *Hidden
	contact  *Contact
	public   *PublicCertificate
	headline Headline
	reading  any

	prerequisites   []string
	decidingChecks  []string
	verboseEvidence []string
	plainMessage    string
	caveat          string
	certificate     string
	inventory       string
	usedUnit        string
	closedPorts     []int
	lostSpares      []Spare
	crashLines      map[string][]string
	uptimes         map[string]time.Duration

	occupiedBytes, diskBytes uint64

	failures, successes Attempts
}

func (s Set) read() content {
	if s.shared == nil {
		return content{}
	}
	return *s.shared
}

// detach gives the set a content of its own, and returns it for modification.
func (s *Set) detach() *content {
	s.shared = new(s.read())
	return s.shared
}

// Faults returns what the finding shows to be wrong, whichever check has found it; see the package fault.
func (s Set) Faults() []Fault { return s.read().faults }

// AddFault adds a fault.
func (s *Set) AddFault(fault Fault) {
	c := s.detach()
	c.faults = append(slices.Clip(c.faults), fault)
}

// Traits returns the finding's traits.
func (s Set) Traits() []Trait { return s.read().traits }

// Add adds a trait.
func (s *Set) Add(trait Trait) {
	c := s.detach()
	c.traits = append(slices.Clip(c.traits), trait)
}

// Remove removes a trait.
func (s *Set) Remove(trait Trait) {
	c := s.detach()
	c.traits = slices.DeleteFunc(slices.Clone(c.traits), func(other Trait) bool { return other == trait })
}

// Has reports whether the finding has the trait.
func (s Set) Has(trait Trait) bool { return slices.Contains(s.Traits(), trait) }

// Obstacle returns nil unless the finding stands in place of a promise of redundancy.
func (s Set) Obstacle() *Obstacle { return s.read().obstacle }

// SetObstacle sets the obstacle, or removes it if it is nil.
func (s *Set) SetObstacle(obstacle *Obstacle) { s.detach().obstacle = obstacle }

// Layout returns nil unless the finding shows something about the members of a role.
func (s Set) Layout() *Layout { return s.read().layout }

// SetLayout sets what the finding shows about the members of a role.
func (s *Set) SetLayout(layout Layout) { s.detach().layout = &layout }

// Omission returns nil unless the finding has left something unchecked that belongs beside the verdict.
func (s Set) Omission() *Omission { return s.read().omission }

// SetOmission sets what the finding has left unchecked.
func (s *Set) SetOmission(omission Omission) { s.detach().omission = &omission }

// Reminder returns nil unless the finding leaves something for the reader to check.
func (s Set) Reminder() *Reminder { return s.read().reminder }

// SetReminder sets what is left to check.
func (s *Set) SetReminder(reminder Reminder) { s.detach().reminder = &reminder }

// DecidingChecks returns nil unless the finding's check may fail in a run that has these checks too.
func (s Set) DecidingChecks() []string { return s.read().decidingChecks }

// SetDecidingChecks sets the IDs of those checks.
func (s *Set) SetDecidingChecks(checkIDs ...string) { s.detach().decidingChecks = checkIDs }

// Guess returns nil unless the finding's status depends on nodes or roles that the user has not stated.
func (s Set) Guess() *Guess { return s.read().guess }

// SetGuess sets how the status depends on them.
func (s *Set) SetGuess(guess Guess) { s.detach().guess = &guess }

// Caveat returns a condition under which the finding holds and that must stand below the verdict, or "".
func (s Set) Caveat() string { return s.read().caveat }

// SetCaveat sets the value of [Set.Caveat].
func (s *Set) SetCaveat(caveat string) { s.detach().caveat = caveat }

// ClosedPorts returns nil unless the finding is about a firewall that would keep mail or webmail from a new server.
func (s Set) ClosedPorts() []int { return s.read().closedPorts }

// SetClosedPorts sets the ports that the firewall closes.
func (s *Set) SetClosedPorts(ports []int) { s.detach().closedPorts = ports }

// ExampleInventory returns "" unless the finding's fix needs the roles of the nodes that the user has listed.
func (s Set) ExampleInventory() string { return s.read().inventory }

// SetExampleInventory sets the lines of an inventory with those nodes. A report shows them once.
func (s *Set) SetExampleInventory(lines string) { s.detach().inventory = lines }

// Reserve returns nil unless the finding is a warning about free space.
func (s Set) Reserve() *Reserve { return s.read().reserve }

// SetReserve sets the free space that the finding warns about.
func (s *Set) SetReserve(reserve Reserve) { s.detach().reserve = &reserve }

// UsedUnit returns the unit whose program has just served the test of a pass, on the probing node, or "".
func (s Set) UsedUnit() string { return s.read().usedUnit }

// SetUsedUnit records that unit. It records nothing for a program without one.
func (s *Set) SetUsedUnit(unit string) {
	if unit != "" {
		s.detach().usedUnit = unit
	}
}

// Revision returns nil unless the findings of other modules may replace this one.
func (s Set) Revision() *Revision { return s.read().revision }

// SetRevision sets what replaces the finding, and when.
func (s *Set) SetRevision(revision Revision) { s.detach().revision = &revision }

// CrashLines returns, by unit, the errors with which programs of the probing node have just crashed.
func (s Set) CrashLines() map[string][]string { return s.read().crashLines }

// SetCrashLines sets those errors.
func (s *Set) SetCrashLines(lines map[string][]string) { s.detach().crashLines = lines }

// Headline returns the zero value unless the finding has a more specific headline than its check.
func (s Set) Headline() Headline { return s.read().headline }

// SetHeadline sets the finding's own headline.
func (s *Set) SetHeadline(headline Headline) { s.detach().headline = headline }

// PlainMessage returns "" unless the finding has a more specific message than usual for the same problem.
func (s Set) PlainMessage() string { return s.read().plainMessage }

// SetPlainMessage sets the usual message, without its amounts. It takes the place of the finding's message in the
// fingerprint, so that the problem does not count as changed.
func (s *Set) SetPlainMessage(message string) { s.detach().plainMessage = message }

// Certificate returns "" unless the finding is about a flaw that all copies of a certificate have.
func (s Set) Certificate() string { return s.read().certificate }

// SetCertificate sets the fingerprint of that certificate.
func (s *Set) SetCertificate(fingerprint string) { s.detach().certificate = fingerprint }

// PublicCertificate returns nil unless the finding has seen whose certificate the visitors of the public name get.
func (s Set) PublicCertificate() *PublicCertificate { return s.read().public }

// SetPublicCertificate sets what they get.
func (s *Set) SetPublicCertificate(public PublicCertificate) { s.detach().public = &public }

// Subject returns the subject under which the screen counts the finding, or "" for that of its check.
func (s Set) Subject() string { return s.read().subject }

// SetSubject sets the subject of a finding whose check has a promised ID that names another.
func (s *Set) SetSubject(subject string) { s.detach().subject = subject }

// Prerequisites returns nil unless the finding names the next step of an installation. It then lists the subjects and
// checks whose failures on the same node would make that step fail.
func (s Set) Prerequisites() []string { return s.read().prerequisites }

// SetPrerequisites sets the subjects and checks that must be fixed before the finding, without being its cause.
func (s *Set) SetPrerequisites(names []string) { s.detach().prerequisites = names }

// OccupiedBytes returns zero unless the finding is about something that takes up disk space.
func (s Set) OccupiedBytes() uint64 { return s.read().occupiedBytes }

// SetOccupiedBytes sets the space that the finding's fix would free.
func (s *Set) SetOccupiedBytes(bytes uint64) { s.detach().occupiedBytes = bytes }

// DiskBytes returns zero unless the finding is about a file system that a known cause may have filled.
func (s Set) DiskBytes() uint64 { return s.read().diskBytes }

// SetDiskBytes sets the size of that file system.
func (s *Set) SetDiskBytes(bytes uint64) { s.detach().diskBytes = bytes }

// Reading returns nil unless the finding has a value for its subject's line of facts; see the package summary.
func (s Set) Reading() any { return s.read().reading }

// SetReading sets that value. Only the finding's module knows its type.
func (s *Set) SetReading(value any) { s.detach().reading = value }

// VerboseEvidence returns the keys of the evidence that few readers need, such as positions in a log.
func (s Set) VerboseEvidence() []string { return s.read().verboseEvidence }

// SetVerboseEvidence sets those keys. The terminal shows their evidence only with --verbose.
func (s *Set) SetVerboseEvidence(keys ...string) { s.detach().verboseEvidence = keys }
