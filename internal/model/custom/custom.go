// Package custom names the administrator's own checks, which the setting "site" lists.
//
// All of them are targets of the one check [CheckID], because a suite is assembled before any configuration is read, and
// because JUnit names rely on that. On the command line, in skip and in waivers, each has an ID of its own, such as "site.relay".
package custom

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	// Subject is the module of the custom checks.
	Subject = "site"
	// CheckID is the check that has all their findings.
	CheckID = "site.command"
	// NodesTargetPrefix precedes the name in the target of a finding about the nodes that a custom check lists.
	NodesTargetPrefix = "nodes of "
)

// namePattern matches a single word.
// Colons are excluded because a finding's target uses a colon as the separator after a node name.
var namePattern = lazyregexp.New(`^\w[\w.-]{0,63}$`)

// IsValidName reports whether a custom check can have the name. Such a name is neither markup nor a mention.
func IsValidName(name string) bool { return namePattern.MatchString(name) }

// ID returns the ID of the custom check with the given name.
func ID(name string) string { return Subject + "." + name }

// NameOf returns the name in the ID of a custom check.
func NameOf(id string) string { return strings.TrimPrefix(id, Subject+".") }

// IsID reports whether id can be that of one custom check. Only the configuration tells whether that check exists.
func IsID(id string) bool {
	name, hasPrefix := strings.CutPrefix(id, Subject+".")
	return hasPrefix && id != CheckID && IsValidName(name)
}

// IsAmong reports whether a list of subjects and checks includes the custom check with the given ID.
func IsAmong(names []string, id string) bool {
	return slices.Contains(names, id) || slices.Contains(names, CheckID) || slices.Contains(names, Subject)
}

// NameIn returns the name of the custom check that a finding is about, or "" if it is about none.
func NameIn(checkID, target string) string {
	name := strings.TrimPrefix(target, NodesTargetPrefix)
	if checkID != CheckID || !IsValidName(name) {
		return ""
	}
	return name
}

// maxNameInHeadline leaves room for the rest of a headline.
const maxNameInHeadline = 28

// Label returns what a headline calls a custom check, such as "custom check relay".
func Label(name string) string {
	const ellipsis = "..."
	if len(name) > maxNameInHeadline {
		name = name[:maxNameInHeadline-len(ellipsis)] + ellipsis
	}
	return "custom check " + name
}
