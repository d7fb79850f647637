package inventory

import (
	"cmp"
	"regexp"
	"strings"

	"carbonio-check/platform"
)

var lastLabel = regexp.MustCompile(`\.[a-z]{2,}$`)

// refused says why the playbook that is run next stops at a name that is valid in DNS, and what
// it wants (zxbot.sps_ansible_addons, fqdn_check).
func (l *lint) refused(name string) (problem, want string) {
	switch low := strings.ToLower(name); {
	case !l.install && l.scope.Upgrade.IsZero(), !l.playbook().Requires(platform.LowerCaseNames):
	case !lastLabel.MatchString(low):
		return "does not end in a label of two or more letters, and the playbook stops at it", "a top-level domain of the letters a to z only"
	case name != low:
		return "has capital letters, and the playbook stops at it", low
	}
	return "", ""
}

// playbook is the release of the playbook that reads the inventory next.
func (l *lint) playbook() platform.Release { return cmp.Or(l.scope.Upgrade, l.scope.Release) }
