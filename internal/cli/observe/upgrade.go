package observe

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/upgrade"
	"carbonio-check/platform"
	"carbonio-check/runner"
)

// ExpandUpgrade returns the options and names of "all --phase upgrade --to RELEASE" if the only name is "upgrade" and
// no phase is given. The release defaults to the newest known one. Any other command line is returned unchanged.
func ExpandUpgrade(opts Options, names []string) (Options, []string) {
	if opts.Phase != "" || !slices.Equal(names, []string{upgrade.Module.Name}) {
		return opts, names
	}

	opts.Phase = checks.Upgrade
	opts.IsUpgradeAssumed = opts.UpgradeTo == ""
	opts.UpgradeTo = cmp.Or(opts.UpgradeTo, platform.Newest.String())
	return opts, []string{runner.AllChecksKeyword}
}
