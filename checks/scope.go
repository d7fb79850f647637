package checks

import (
	"slices"
	"strings"

	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A Scope holds everything that a judge may know apart from the observations: the platform, the nodes that ran
// probes, and the settings. It is stored in the header of an observations file and holds no secrets.
type Scope struct {
	Topology platform.Topology `json:"topology,omitzero"`
	// Release is the Carbonio release that most nodes of the platform have.
	Release platform.Release `json:"release"`
	// Upgrade is the release that the platform is to be upgraded to. It is zero if no upgrade is planned.
	Upgrade platform.Release `json:"upgrade,omitzero"`
	// IsUpgradeAssumed is set if the user has named no release for the upgrade. Upgrade is then the newest known release,
	// or in a merged run the installed one, if that is later.
	IsUpgradeAssumed bool `json:"is_upgrade_assumed,omitempty"`
	// Vantages are the nodes that ran probes, sorted by name.
	// While probes are planned, the list holds only this machine.
	Vantages []Vantage `json:"vantages"`

	// Settings holds the user's settings; read them with [Setting.Value]. They are not stored with observations,
	// so a file that was collected under lax thresholds is still judged by the current ones.
	Settings Settings `json:"-"`
	// Inputs holds the values that the command hands to modules; see [Input].
	Inputs Inputs `json:"-"`
	// Identities holds the identity of each node by lower-case name; read it with [Scope.Identity]. The runner sets it.
	Identities map[string]Identity `json:"-"`
	// Notes are remarks about the configuration that the report must show.
	Notes []string `json:"-"`
	// EveryPass keeps every finding separate. Otherwise similar findings are merged on large platforms; see [Tally].
	EveryPass bool `json:"-"`

	// isSelected reports whether the user selected a check. It is set for planning probes and for judging.
	isSelected func(checkID string) bool
}

// WithSelectedChecks returns the scope of a run in which only some checks are selected.
func (s Scope) WithSelectedChecks(isSelected func(checkID string) bool) Scope {
	s.isSelected = isSelected
	return s
}

// IsSelected reports whether the user selected a check. A probe or a judge that serves several checks uses it to skip
// the work that no selected check needs.
func (s Scope) IsSelected(checkID string) bool { return s.isSelected == nil || s.isSelected(checkID) }

// Self returns the description of the node that this program runs on. Use it only while probes are planned.
func (s Scope) Self() Vantage {
	if len(s.Vantages) == 0 {
		return Vantage{}
	}
	return s.Vantages[0]
}

// Vantage returns the description of the probing node with the given name.
// For a node that ran no probes, the result holds only that name and the platform's Carbonio release.
func (s Scope) Vantage(node string) Vantage {
	for _, vantage := range s.Vantages {
		if vantage.Node == node {
			return vantage
		}
	}
	return Vantage{Node: node, Release: s.Release}
}

// PlatformVantages returns the probing nodes that belong to the platform, which excludes Ansible's control node.
// If none belongs to the platform, it returns all probing nodes.
func (s Scope) PlatformVantages() []Vantage {
	return FilterPlatformVantages(s.Vantages, func(node string) bool {
		_, found := s.Topology.Node(node)
		return found
	})
}

// FilterPlatformVantages returns the probing nodes for which isNode returns true.
// If isNode rejects every one, it returns them all.
func FilterPlatformVantages(vantages []Vantage, isNode func(string) bool) []Vantage {
	nodes := xslices.Filter(vantages, func(vantage Vantage) bool { return isNode(vantage.Node) })
	if len(nodes) == 0 {
		return vantages
	}
	return nodes
}

// IsJoining reports whether a node is being added to a running platform: Carbonio is installed on other nodes, but
// not yet on this one. No service can be expected on such a node.
func (s Scope) IsJoining(node string) bool {
	isInstalled := func(vantage Vantage) bool { return vantage.Phase == Health }
	return s.Vantage(node).Phase == Preinstall && slices.ContainsFunc(s.Vantages, isInstalled)
}

// Node returns the platform node with the given name. If the topology lacks it, the node has no components.
func (s Scope) Node(name string) platform.Node {
	if node, found := s.Topology.Node(name); found {
		return node
	}
	return platform.Node{Name: name}
}

// A Vantage is a node that ran probes: a vantage point on the platform.
type Vantage struct {
	Node  string `json:"node"`
	Phase Phase  `json:"phase"`
	// Stage is how far the installation has come. It is empty in observations of releases up to 0.5.0. Probes and judges
	// see the phase Preinstall on a node whose stage is partial.
	Stage stage.Stage `json:"stage,omitempty"`
	// IsNamed is set on an unfinished node whose name carbonio-bootstrap has already stored. No fix may rename it.
	IsNamed bool `json:"is_named,omitempty"`
	// Release is the Carbonio release that is installed on the node, or is going to be.
	Release platform.Release `json:"release,omitzero"`
	// ReleaseFrom tells people where Release was taken from: "/opt/zextras/.version", "--release".
	// Code uses [Vantage.ReleaseOrigin] instead.
	ReleaseFrom string `json:"release_from,omitempty"`
	OS          OS     `json:"os"`
	// Edition is the edition that is installed on the node, if the node can tell.
	Edition Edition `json:"edition,omitempty"`
	// Unprivileged is set if the probes are known to have run as a user other than root.
	Unprivileged bool `json:"unprivileged,omitempty"`
	// IsImage is set if the probes have read a mounted system image (--root) instead of a running machine.
	IsImage bool `json:"is_image,omitempty"`
	// IsRemote is set if the machine has only queried clusters or a bucket, as no node. Nothing else is known about it.
	IsRemote bool `json:"is_remote,omitempty"`
	// LDAPURL is the node's ldap_url, which lists the LDAP servers that its programs try. It is empty if it is unknown.
	LDAPURL string `json:"ldap_url,omitempty"`
}

// Values of [Vantage.ReleaseFrom] for a release that is only assumed. Observations store them, so they must not change.
const (
	// ReleaseFromDefault says that the newest known Carbonio release is assumed, because the node has no version file,
	// for example before the installation. If the file exists but is unreadable, the read error is appended to this
	// text.
	ReleaseFromDefault = "the newest known"
	// ReleaseFromZooKeeperDefault is used if the node has no version file and its Kafka still needs ZooKeeper.
	ReleaseFromZooKeeperDefault = ReleaseFromDefault + " with ZooKeeper"
)

// A ReleaseOrigin says how the Carbonio release of a node was determined.
type ReleaseOrigin int

const (
	// ReleaseAssumed means that the node has no version file, so its release is a default.
	// The file comes with the package carbonio-core, which not every node has.
	ReleaseAssumed ReleaseOrigin = iota
	// ReleaseUnreadable means that the version file exists but could not be read, so the release is a default.
	ReleaseUnreadable
	// ReleaseStated means that the release was read on the node, or given by the user.
	ReleaseStated
)

// ReleaseOrigin returns how the node's Carbonio release was determined.
// Observations files store that only as text, in the field ReleaseFrom, and no other function interprets the text.
func (v Vantage) ReleaseOrigin() ReleaseOrigin {
	switch {
	case v.ReleaseFrom == "", v.ReleaseFrom == ReleaseFromDefault, v.ReleaseFrom == ReleaseFromZooKeeperDefault:
		return ReleaseAssumed
	case strings.HasPrefix(v.ReleaseFrom, ReleaseFromDefault):
		return ReleaseUnreadable
	}
	return ReleaseStated
}

// HasKnownRelease reports whether the release was read on the node or given by the user, rather than assumed.
func (v Vantage) HasKnownRelease() bool {
	return !v.Release.IsZero() && v.ReleaseOrigin() == ReleaseStated
}

// LacksVersionFile reports whether the node has no file that states its release.
func (v Vantage) LacksVersionFile() bool { return v.ReleaseOrigin() == ReleaseAssumed }

// OS identifies an operating system by the fields of /etc/os-release.
type OS struct {
	ID       string `json:"id"`               // such as "ubuntu" or "rhel"
	Version  string `json:"version"`          // such as "24.04"
	Codename string `json:"codename"`         // such as "noble"; empty on RHEL
	Like     string `json:"like,omitempty"`   // the value of ID_LIKE
	Pretty   string `json:"pretty,omitempty"` // such as "Ubuntu 24.04.1 LTS"
}

// Family returns "ubuntu" for systems that use apt, "rhel" for those that use dnf, and otherwise the ID.
func (o OS) Family() string {
	switch o.ID {
	case "ubuntu", "debian":
		return "ubuntu"
	case "rhel", "rocky", "almalinux", "centos", "ol":
		return "rhel"
	}
	return o.ID
}

// UsesZmcontrol reports whether zmcontrol, rather than systemd, starts Carbonio's mail services on this system.
func (o OS) UsesZmcontrol() bool {
	major, _, _ := strings.Cut(o.Version, ".")
	switch o.Family() {
	case "ubuntu":
		return major == "18" || major == "20" || major == "22"
	case "rhel":
		return major == "7" || major == "8"
	}
	return false
}
