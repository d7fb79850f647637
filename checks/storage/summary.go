package storage

import (
	"fmt"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/amount"
	"carbonio-check/platform"
)

// A freeSpace is the room on one file system.
type freeSpace struct {
	point       string
	free, total amount.Size
	// holdsCarbonio is set for the file system on which /opt/zextras lies, or will lie.
	holdsCarbonio bool
	holdsOpt      bool
	isOnMailstore bool
	// largeHome is the size of a large /home beside this file system, if this is the root.
	largeHome amount.Size
}

// withFreeSpace adds the file system's room to its finding of storage.space.
func withFreeSpace(
	scope checks.Scope, finding checks.Finding, result filesystemResult, layout mountLayoutData, ofNode []filesystemResult,
) checks.Finding {
	usage, _ := result.Data()
	if finding.Check != freeSpaceCheck || usage.Total == 0 || usage.isUnreadable() {
		return finding
	}

	device := layout.zextrasDevice()
	space := freeSpace{
		point:         result.Target.Name,
		free:          amount.Size(usage.Free),
		total:         amount.Size(usage.Total),
		holdsCarbonio: device != "" && device == result.Target.Ask.Device,
		holdsOpt:      layout.OptMount.Device == result.Target.Ask.Device,
		isOnMailstore: scope.Node(result.Vantage).Has(platform.ComponentMailstore),
	}
	if layout.RootMount.Device == result.Target.Ask.Device {
		space.largeHome = amount.Size(layout.largeHomeBytes(ofNode))
	}
	return summary.With(finding, space)
}

// summarize returns a line such as "/opt is on /, with 99.9 GB of 107 GB free", and adds the fullest other file system.
func summarize(subject summary.Subject) string {
	all := summary.Read[freeSpace](subject, freeSpaceCheck)

	// On a platform, the /opt that matters is the one with the mail.
	hasMailstore := slices.ContainsFunc(all.Values(), func(space freeSpace) bool { return space.isOnMailstore })
	isOpt := func(space freeSpace) bool { return space.holdsCarbonio && (space.isOnMailstore || !hasMailstore) }
	isOther := func(space freeSpace) bool { return !isOpt(space) }

	// A small /opt is the worst one even while it is empty.
	opt := all.Only(isOpt).Worst(func(space freeSpace) float64 { return summary.Lowest(space.free) }, freeSpace.describeOpt)
	other := all.Only(isOther).Worst(freeSpace.usedShare, freeSpace.describe)
	if opt == "" || other == "" {
		return opt + other
	}
	return opt + "; " + other
}

func (s freeSpace) usedShare() float64 { return float64(1 - s.free/s.total) }

func (s freeSpace) describe() string {
	return fmt.Sprintf("%s has %s of %s free", s.point, s.free, s.total)
}

func (s freeSpace) describeOpt() string {
	place := "/opt/zextras is on " + s.point
	switch {
	case isWithin(s.point, optDir):
		place = s.point + " is a separate mount"
	case s.holdsOpt:
		place = "/opt is on " + s.point
	}

	line := fmt.Sprintf("%s, with %s of %s free", place, s.free, s.total)
	if s.largeHome > 0 {
		line += fmt.Sprintf("; /home has %s, which Carbonio will not use", s.largeHome)
	}
	return line
}
