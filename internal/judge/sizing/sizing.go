// Package sizing determines the minimum hardware of a node from its roles, the edition and the setting policy.profiles.
//
// One rule serves a single server, a list of names and an inventory: a node gets a warning below its profile, and fails
// below the [Floor].
package sizing

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/platform"
)

// SourceCommunity states the minimum hardware of Community Edition.
var SourceCommunity = platform.Source{
	Title:   "Carbonio Community Edition documentation, Requirements",
	Address: "https://docs.zextras.com/carbonio-ce/html/install/requirements.html",
	Detail:  "4 cores, 16 GB of memory, and 50 GB for the system and Carbonio",
}

var communityProfile = platform.Profile{Name: "Community Edition", CPUs: 4, MemoryGB: 16, DiskGB: 50}

// severalNodes is a platform to which the profiles of the roles apply, and not that of a single server.
var severalNodes = platform.Topology{Nodes: make([]platform.Node, 2)}

// A Minimum is the hardware that a node needs. A size of 0 means that there is no minimum.
type Minimum struct {
	// Profile holds the sizes below which the node gets a warning. If the roles are unknown, they are a single server's,
	// or the smallest role's for a node that the user has listed among several.
	platform.Profile
	// Floor holds the sizes below which the node fails.
	Floor Floor

	// HasUnknownRoles is set if Profile is a single server's only because the node may be one.
	HasUnknownRoles bool
	// IsCommunity is set if Profile is that of Community Edition, which also applies while the edition is unknown.
	IsCommunity bool

	isSmallestRole bool
	// advanced is the built-in profile of a single server with Advanced. It is zero if that cannot apply to the node.
	advanced platform.Profile
	// howToNameRoles is set if the roles are unknown.
	howToNameRoles checks.Remedy
}

// MinimumFor returns the hardware that the node needs.
func MinimumFor(scope checks.Scope, node string) Minimum {
	profiles := checks.SizingProfilesSetting.Value(scope)

	if soleserver.MayBe(scope, node) {
		minimum := singleServerMinimum(scope)
		minimum.HasUnknownRoles = true
		if !minimum.IsCommunity && !hasOwnProfiles(scope) {
			minimum.Name = "all components"
		}
		smallest := smallestRole(profiles, minimum.Profile)
		if soleserver.IsOneOfListed(scope, node) {
			minimum = Minimum{Profile: smallest, isSmallestRole: true}
		}

		minimum.Floor = floorFor(scope, node, smallest)
		minimum.howToNameRoles = soleserver.HowToNameRoles(scope)
		return minimum
	}

	minimum := Minimum{Profile: platform.SizingProfileFor(profiles, scope.Node(node), severalNodes)}
	if soleserver.IsAlone(scope) {
		minimum = singleServerMinimum(scope)
	}
	minimum.Floor = floorFor(scope, node, minimum.Profile)
	return minimum
}

func hasOwnProfiles(scope checks.Scope) bool {
	_, isConfigured := scope.Settings[checks.SizingProfilesSetting.Name()]
	return isConfigured
}

// singleServerMinimum returns the hardware that a single server needs. The user's profiles apply to every edition, even
// if they repeat the built-in ones.
func singleServerMinimum(scope checks.Scope) Minimum {
	oneNode := platform.Topology{Nodes: make([]platform.Node, 1)}
	profile := platform.SizingProfileFor(checks.SizingProfilesSetting.Value(scope), platform.Node{}, oneNode)

	switch {
	case hasOwnProfiles(scope):
		return Minimum{Profile: profile}
	case scope.Edition() == checks.EditionAdvanced:
		return Minimum{Profile: profile, advanced: profile}
	case scope.Edition() == checks.EditionCommunity:
		return Minimum{Profile: communityProfile, IsCommunity: true}
	}
	return Minimum{Profile: communityProfile, IsCommunity: true, advanced: profile}
}

// smallestRole returns, for each resource, the least that a single server or a node with one role needs.
// It takes the roles from the built-in profiles, because a role that the user's profiles omit has no minimum.
func smallestRole(profiles []platform.Profile, singleServer platform.Profile) platform.Profile {
	smallest := singleServer
	smallest.Name = "the smallest component"
	for _, builtIn := range platform.DefaultSizingProfiles {
		for _, component := range builtIn.Components {
			node := platform.Node{Components: []platform.Component{component}}
			role := platform.SizingProfileFor(profiles, node, severalNodes)

			smallest.CPUs = min(smallest.CPUs, role.CPUs)
			smallest.MemoryGB = min(smallest.MemoryGB, role.MemoryGB)
			smallest.DiskGB = min(smallest.DiskGB, role.DiskGB)
		}
	}
	return smallest
}

// IsForSingleServer reports whether the sizes are those of a single server, and not those of the node's own components.
func (m Minimum) IsForSingleServer() bool {
	return m.HasUnknownRoles || m.IsCommunity || m.hasAdvanced()
}

func (m Minimum) hasAdvanced() bool { return m.advanced.Name != "" }

// Describe returns a clause that states the minimum of one resource, such as "its components need 8 GB".
// The function size words that resource of a profile.
func (m Minimum) Describe(size func(platform.Profile) checks.Text) checks.Text {
	server := "a single server"
	if m.HasUnknownRoles {
		server = "a node with all components"
	}

	switch {
	case m.IsCommunity && m.hasAdvanced():
		return checks.Textf("%s needs %s for Community Edition or %s for Carbonio Advanced", server, size(m.Profile), size(m.advanced))
	case m.IsCommunity:
		return checks.Textf("%s needs %s to run Community Edition", server, size(m.Profile))
	case m.hasAdvanced():
		return checks.Textf("%s needs %s to run Carbonio Advanced", server, size(m.Profile))
	case m.HasUnknownRoles:
		return checks.Textf("%s needs %s", server, size(m.Profile))
	case m.isSmallestRole:
		return checks.Textf("the smallest component needs %s", size(m.Profile))
	}
	return checks.Textf("its components need %s", size(m.Profile))
}

// DescribeRoles returns a noun phrase for the roles whose profile lacks a size, if the minimum has none.
func (m Minimum) DescribeRoles() string {
	if m.isSmallestRole {
		return "some of the possible roles"
	}
	return "this node's components"
}

// Complete returns a finding on the node's size. If the roles are unknown, a warning says how to name them.
func (m Minimum) Complete(finding checks.Finding) checks.Finding {
	if m.HasUnknownRoles && finding.Status == checks.Warn {
		return finding.WithRemedy(finding.Remedy.Or(finding.Check.Remedy).Then(m.howToNameRoles))
	}
	return finding
}

// ForMailstore returns a problem that only a mailstore has. If the roles are unknown, it is a guess.
func (m Minimum) ForMailstore(finding checks.Finding) checks.Finding {
	if m.howToNameRoles == nil {
		return finding
	}
	return soleserver.AsGuess(finding, mark.Guess{Roles: []platform.Component{platform.ComponentMailstore}}, m.howToNameRoles)
}
