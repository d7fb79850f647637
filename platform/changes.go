package platform

import (
	"slices"

	"carbonio-check/internal/model/checklist"
)

// ReleaseChanges lists the changes of one Carbonio release that a check can detect or that require an
// administrator to act. Each release declares its changes in its own file, release_YY_M.go.
type ReleaseChanges struct {
	Release Release

	// Ubuntu and RHEL list all supported versions, for RHEL only the major ones.
	// They are nil if the release supports the same systems as the previous one.
	Ubuntu, RHEL []string

	Gates    []Gate
	Steps    []UpgradeStep
	Packages []AddedPackage

	// KeptStores lists all types of connectors and volumes that the release supports or migrates by itself, as
	// "carbonio core listBuckets" spells them. It is nil if the release drops no type.
	KeptStores []string
}

// A Gate is a precondition that Carbonio's playbooks test. If it fails, they stop before changing anything.
type Gate int

// These are the preconditions that Carbonio's playbooks test only from a certain release on.
const (
	// GateChatsGroup requires the inventory group [workStreamServers].
	// That group must have a host if the group [videoServers] has one.
	GateChatsGroup Gate = iota
	// GateOneLocalhost requires that exactly one line of /etc/hosts contains the word localhost.
	GateOneLocalhost
	// GateLowerCaseNames requires host names in lower case whose last label is two or more letters.
	GateLowerCaseNames
	// GateExactHostname requires that "hostname -f" prints exactly the name that the inventory uses.
	GateExactHostname
	// GateSingleServerGroups requires that a single server is neither a directory replica nor a syslog server.
	GateSingleServerGroups
	// GateOneRepository requires that all nodes use exactly one URL, the same one, for Carbonio's repository.
	GateOneRepository
	// GateValidLicence requires an active licence that covers the release.
	GateValidLicence
)

// An UpgradeStep is a manual task that one Carbonio release introduces. Every upgrade to or past that release requires
// the task, regardless of the state of the platform.
type UpgradeStep struct {
	Name string

	// With limits the upgrade step to platforms that have this component.
	// If it is empty, the step applies to every platform.
	With Component

	// Commercial is true if the step does not apply to the Community Edition.
	Commercial bool

	// Says is the message that explains the change to the administrator.
	Says string

	// Run is a command to paste on each node that the upgrade step applies to, and Advice is an instruction in prose.
	// Exactly one of the two is set.
	Run, Advice string

	// Checklist says when the step is due, and whether it is dangerous.
	Checklist checklist.Item

	Source Source
}

// An AddedPackage is a package that the playbooks of the commercial edition install from some release on.
// An upgrade with apt or dnf alone does not install it.
type AddedPackage struct {
	Name string

	// With is the component that a platform must have to need the package.
	With Component

	// On lists the components that can host the package, in order of preference.
	// The package belongs on the first component that the platform has.
	On []Component

	// Each is true if the package must be installed on every node of the component chosen from the field On. If Each is
	// false, one node of that component is enough.
	Each bool

	// Until is the first release that no longer has the package. It is zero if no such release is known.
	Until Release
}

var (
	// Releases lists the changes of every release that carbonio-check knows, oldest first.
	Releases []ReleaseChanges

	// Newest is the latest known release. A later release gets the same rules, except where newer software may replace them.
	Newest Release
)

// registerRelease adds a release to Releases, updates Newest and returns the release number.
// Adding a release therefore takes nothing but a new file.
func registerRelease(changes ReleaseChanges) Release {
	Releases = append(Releases, changes)
	slices.SortFunc(Releases, func(a, b ReleaseChanges) int { return a.Release.Compare(b.Release) })

	Newest = Releases[len(Releases)-1].Release.Series()
	return changes.Release
}

// ChangesSince returns the changes of the releases after from, up to and including r.
func (r Release) ChangesSince(from Release) []ReleaseChanges {
	return slices.DeleteFunc(slices.Clone(Releases), func(changes ReleaseChanges) bool {
		return !from.Before(changes.Release) || r.Before(changes.Release)
	})
}

// Requires reports whether the playbooks of release r test the given precondition.
// Once a release introduces a precondition, all later releases have it too.
func (r Release) Requires(gate Gate) bool {
	return slices.ContainsFunc(Releases, func(changes ReleaseChanges) bool {
		return !r.Before(changes.Release) && slices.Contains(changes.Gates, gate)
	})
}

// SupportedSystems returns the Ubuntu versions and the major RHEL versions that release r supports.
// If r is older than every known release, it returns those of the oldest.
func (r Release) SupportedSystems() (ubuntu, rhel []string) {
	for i, changes := range Releases {
		if i == 0 || changes.Ubuntu != nil && !r.Before(changes.Release) {
			ubuntu, rhel = changes.Ubuntu, changes.RHEL
		}
	}
	return ubuntu, rhel
}
