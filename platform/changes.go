package platform

import "slices"

// Changes are what a release changes, as far as a check can see it or an administrator must
// act on it. Each release has them in a file of its own, release_YY_M.go.
type Changes struct {
	Release Release
	// Ubuntu and RHEL are all supported versions, of RHEL the major ones; nil: as before.
	Ubuntu, RHEL []string
	Gates        []Gate
	Steps        []Step
	Packages     []Package
	// DroppedStores are the types of S3 connectors that must be migrated, as
	// carbonio core listBuckets names them.
	DroppedStores []string
}

// A Gate is a condition without which the playbooks stop before they change anything.
type Gate int

// The gates that not every release has.
const (
	ChatsGroup         Gate = iota // [workStreamServers] exists, and has a host if [videoServers] has one
	OneLocalhost                   // exactly one line of /etc/hosts has the word localhost
	LowerCaseNames                 // names are in lower case, and their last label is two or more letters
	ExactHostname                  // hostname -f prints the name in the inventory, letter for letter
	SingleServerGroups             // a single server is neither a directory replica nor a syslog server
	OneRepository                  // all nodes have one and the same URL of Carbonio's repository
	ValidLicence                   // the licence is active, and covers the release
)

// A Step is what an upgrade across a release leaves to the administrator, whatever the
// state of the platform.
type Step struct {
	Name       string
	With       Component // that the platform must have; empty: any platform
	Commercial bool      // not for the Community Edition
	Says       string
	// Either Run is to be pasted on each node with the component, or there is Advice.
	Run, Advice string
	Source      Source
}

// A Package is one that the playbooks of the commercial edition begin to install. An
// upgrade with apt or dnf alone leaves it out.
type Package struct {
	Name string
	With Component   // that the platform must have
	On   []Component // it goes to the first of these that has nodes
	Each bool        // to each of its nodes; else one is enough
}

var (
	// Releases are all that this tool knows, the oldest first.
	Releases []Changes
	// Newest is the last of them. A release after it changes nothing more.
	Newest Release
)

// register adds a release, so that its file is all there is to write.
func register(c Changes) Release {
	Releases = append(Releases, c)
	slices.SortFunc(Releases, func(a, b Changes) int { return a.Release.Compare(b.Release) })
	Newest = Releases[len(Releases)-1].Release.Series()
	return c.Release
}

// ChangesSince are those of the releases after from, up to and including r.
func (r Release) ChangesSince(from Release) []Changes {
	return slices.DeleteFunc(slices.Clone(Releases), func(c Changes) bool { return !from.Before(c.Release) || r.Before(c.Release) })
}

// Requires says whether the playbooks of the release have the gate.
func (r Release) Requires(g Gate) bool {
	return slices.ContainsFunc(Releases, func(c Changes) bool { return !r.Before(c.Release) && slices.Contains(c.Gates, g) })
}

// Systems lists the versions of Ubuntu, and the major ones of RHEL, that the release
// supports. One that is older than all known ones has those of the oldest.
func (r Release) Systems() (ubuntu, rhel []string) {
	for i, c := range Releases {
		if i == 0 || c.Ubuntu != nil && !r.Before(c.Release) {
			ubuntu, rhel = c.Ubuntu, c.RHEL
		}
	}
	return ubuntu, rhel
}
