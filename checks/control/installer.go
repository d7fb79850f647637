package control

import (
	"maps"
	"slices"

	"carbonio-check/platform"
)

const anyVersion = "*"

// checksValues says whether it is an installer that checks the values of the inventory.
func (c collection) checksValues() bool {
	r, err := platform.ParseRelease(c.Version)
	return c.Name == carbonio+"install" && err == nil && r.Requires(platform.LowerCaseNames)
}

// allNeeds adds what the installer uses whatever it declares: 26.6.0 leaves out
// ansible.utils, and a copy of its repository has no manifest.
func (c collection) allNeeds() map[string]string {
	if !c.checksValues() {
		return c.Needs
	}
	all := map[string]string{"ansible.utils": anyVersion, namespace + ".sps_ansible_addons": anyVersion}
	maps.Copy(all, c.Needs)
	return all
}

// installerNeedsNetaddr says whether the playbook that is run next stops without netaddr in a
// virtual environment. Elsewhere it installs it.
func (v view) installerNeedsNetaddr() bool {
	c, _ := v.used(carbonio + "install")
	return c.checksValues() && slices.Contains(v.needed(), c.Name)
}
