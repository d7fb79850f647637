package control

import (
	"maps"
	"slices"
	"strings"

	"carbonio-check/platform"
)

const anyVersion = "*"

// checksValues says whether it is one of Carbonio's that checks the values of the inventory.
func (c collection) checksValues() bool {
	r, err := platform.ParseRelease(c.Version)
	return strings.HasPrefix(c.Name, carbonio) && err == nil && r.Requires(platform.LowerCaseNames)
}

// allNeeds adds what the playbooks use whatever they declare: the installer of 26.6.0 leaves out
// ansible.utils, the upgrade of 26.3 community.general, and a copy of a repository has no manifest.
func (c collection) allNeeds() map[string]string {
	all := map[string]string{}
	if c.checksValues() {
		all["ansible.utils"], all[namespace+".sps_ansible_addons"] = anyVersion, anyVersion
	}
	if c.Name == carbonio+"upgrade" {
		all["community.general"] = anyVersion
	}
	maps.Copy(all, c.Needs)
	return all
}

// needsNetaddr says whether a playbook that is run next stops without netaddr in a virtual
// environment. Elsewhere it installs it.
func (v view) needsNetaddr() bool {
	return slices.ContainsFunc(v.needed(), func(name string) bool {
		c, _ := v.used(name)
		return c.checksValues()
	})
}
