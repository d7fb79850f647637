package sizing

import (
	"cmp"
	"math"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/stage"
	"carbonio-check/platform"
)

// The floors, in GB. They are this project's own, because Zextras publishes only recommended sizes.
const (
	MemoryGB = 4
	// ZextrasFreeGB must be free for /opt/zextras, and SystemFreeGB for each of /usr and /var.
	ZextrasFreeGB = 5
	SystemFreeGB  = 3

	MailstoreMemoryGB = 6
	MailstoreDiskGB   = 30
	// MailDiskGB is the size of a mailstore's /opt below which it gets a warning.
	MailDiskGB = 20
)

// A Floor applies the floors to one node. The zero value demands nothing.
type Floor struct {
	// Mailstore names what makes the node a mailstore, such as "a single server". It is empty for other nodes.
	Mailstore string

	maxMemoryGB, maxDiskGB float64
}

// floorFor returns the node's floor. It ends with the installation of the packages, which use up the space that it
// demands. If the user has set policy.profiles, it does not exceed the given profile, or any profile if that has no size.
func floorFor(scope checks.Scope, node string, profile platform.Profile) Floor {
	vantage := scope.Vantage(node)
	if vantage.Phase != checks.Preinstall || vantage.Stage == stage.Unfinished || vantage.Stage == stage.Running {
		return Floor{}
	}

	floor := Floor{maxMemoryGB: math.Inf(1), maxDiskGB: math.Inf(1)}
	if hasOwnProfiles(scope) {
		floor.maxMemoryGB = cmp.Or(profile.MemoryGB, smallestOwnSize(scope, func(p platform.Profile) float64 { return p.MemoryGB }))
		floor.maxDiskGB = cmp.Or(profile.DiskGB, smallestOwnSize(scope, func(p platform.Profile) float64 { return p.DiskGB }))
	}

	switch {
	case soleserver.IsAlone(scope):
		floor.Mailstore = "a single server"
	case scope.Node(node).Has(platform.ComponentMailstore):
		floor.Mailstore = "a mailstore"
	case soleserver.MayBe(scope, node):
		floor.Mailstore = "a possible mailstore"
	}
	return floor
}

// smallestOwnSize returns the least size that the user's profiles state, or 0 if they state none.
func smallestOwnSize(scope checks.Scope, sizeOf func(platform.Profile) float64) float64 {
	var smallest float64
	for _, profile := range checks.SizingProfilesSetting.Value(scope) {
		if size := sizeOf(profile); size > 0 {
			smallest = min(size, cmp.Or(smallest, size))
		}
	}
	return smallest
}

// Applies reports whether the node is still waiting for Carbonio's packages, and has any floor.
func (f Floor) Applies() bool { return f != Floor{} }

// Memory returns how much of a floor for memory the node must have.
func (f Floor) Memory(gigabytes float64) float64 { return min(gigabytes, f.maxMemoryGB) }

// Disk returns how much of a floor for a disk's size the node must have.
func (f Floor) Disk(gigabytes float64) float64 { return min(gigabytes, f.maxDiskGB) }

// Free returns how much of a floor for free space the node must have. That is at most half of the profile's disk,
// because the operating system already uses a part of it.
func (f Floor) Free(gigabytes float64) float64 { return min(gigabytes, f.maxDiskGB/2) }

// Describe returns a clause such as "carbonio-check's own minimum for a mailstore is 6 GB".
func (f Floor) Describe(subject string, gigabytes float64) checks.Text {
	if slices.Contains([]float64{f.maxMemoryGB, f.maxDiskGB, f.Free(f.maxDiskGB)}, gigabytes) {
		return checks.Textf("carbonio-check's own minimum for %s is %g GB with your policy.profiles", subject, gigabytes)
	}
	return checks.Textf("carbonio-check's own minimum for %s is %g GB", subject, gigabytes)
}
