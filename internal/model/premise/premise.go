// Package premise describes the facts about a platform against which checks are judged, such as its mail domain.
// Reports show each with its origin, so that the administrator can correct a wrong guess.
package premise

// A Name says what a premise is about. Reports store its value.
type Name string

// The names, in the order in which reports show them.
const (
	MailDomain    Name = "mail domain"
	PublicName    Name = "public name"
	PublicAddress Name = "public address"
)

// Names lists all names, in the order in which reports show them.
var Names = []Name{MailDomain, PublicName, PublicAddress}

// A Premise is a fact that a judge took for granted.
type Premise struct {
	Name Name `json:"name"`
	// Value is empty if the fact is not known.
	Value string `json:"value,omitempty"`
	// Origin is where Value comes from, such as "the inventory" or "the hostname".
	Origin string `json:"origin,omitempty"`
	// IsInferred is set if nobody stated Value, so that it may be wrong.
	IsInferred bool `json:"inferred,omitempty"`
}
