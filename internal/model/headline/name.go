package headline

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/x/lazyregexp"
)

// A Name is what a headline calls a unit or a file system. The zero value stands for a name that is not valid.
type Name struct{ words string }

// Mark returns the finding with a headline that starts with the name, followed by a predicate such as "is stopped".
// It returns the finding unchanged if the name is not valid or too long, so that the check's headline applies.
func (n Name) Mark(finding checks.Finding, problem, repair string) checks.Finding {
	if n.words == "" {
		return finding
	}
	return Mark(finding, n.words+" "+problem, n.words+" "+repair)
}

var (
	unitPattern       = lazyregexp.New(`^[a-z][\w-]*(\.(target|timer|socket|mount))?$`)
	mountPointPattern = lazyregexp.New(`^(/[\w.-]+)+$`)
)

// maxFullUnitLength is the length of the longest unit name that leaves room for "is stopped" on a phone.
const maxFullUnitLength = 24

// Unit returns the name for a systemd unit. The instance of a template, as in "postgresql@16-main", is left out.
func Unit(unit string) Name {
	unit, _, _ = strings.Cut(strings.TrimSuffix(unit, ".service"), "@")

	switch name := programs.ByUnit(unit).Name; {
	case name != unit:
		return Name{name}
	case !unitPattern.MatchString(unit):
		return Name{}
	case len(unit) > maxFullUnitLength:
		return Name{strings.TrimPrefix(strings.TrimPrefix(unit, "carbonio-"), "prometheus-")}
	}
	return Name{unit}
}

// Disk returns the name for the file system at a mount point.
func Disk(mountPoint string) Name {
	switch {
	case mountPoint == "/":
		return Name{"the root disk"}
	case !mountPointPattern.MatchString(mountPoint):
		return Name{}
	}
	return Name{mountPoint}
}
