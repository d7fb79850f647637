package packages

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
)

// RemoveOldKernelsRemedy returns the remedy for a full /boot. Both apt and dnf keep the running kernel.
func RemoveOldKernelsRemedy(os checks.OS) checks.Remedy {
	if os.Family() == "rhel" {
		return checks.Fixf("Remove the old kernels, unless you need one as a fallback. dnf prompts for confirmation first.").
			RunHere("dnf remove --oldinstallonly")
	}

	// Only the kernels are taken from what "apt-get autoremove" would remove. The other packages may be in use, such as a
	// database server that was installed as a dependency. The pattern ?garbage cannot select them, because it matches
	// nothing in "apt-get remove" (seen with apt 2.6).
	return checks.Fixf("Remove the old kernels, unless you need one as a fallback. Review apt's list before you confirm.").
		RunHere("apt-get remove $(apt-get -s autoremove | awk '/^Remv linux-/ {print $2}') &&\ndpkg --configure -a")
}

// FinishInstallationRemedy is the remedy for the packages that [Manager.Incomplete] returns.
var FinishInstallationRemedy = checks.Fixf("Finish the interrupted installation. Review the list of changes before you confirm.").
	RunHere("%s", shell.PerOS(
		shell.Commandf("dpkg --configure -a\napt-get -f install"),
		shell.Commandf("dnf check --duplicates\ndnf remove --duplicates")))

// ReleaseRemedy returns the remedy that lets an upgrade include the packages that [Manager.Held] has returned.
func ReleaseRemedy(held []Package) checks.Remedy {
	namesHeldBy := func(by string) []string {
		return xslices.Map(xslices.Filter(held, func(p Package) bool { return p.HeldBy == by }), packageName)
	}

	var remedy checks.Remedy
	if names := namesHeldBy(""); len(names) > 0 {
		remedy = checks.Fixf("If these packages no longer need to be held, remove the hold just before the upgrade. "+
			"The upgrade will then replace them.").
			RunHere("apt-mark unhold %s", names)
	}
	if names := namesHeldBy(HeldByVersionLock); len(names) > 0 {
		remedy = remedy.Then(
			checks.Fixf("If these packages no longer need to be locked, unlock them just before the upgrade. The "+
				"upgrade will then replace them.").
				RunHere("dnf versionlock delete %s", names))
	}

	// A pattern in such an option may be meant for other packages too, so a person must edit it.
	var filters []hold
	for _, p := range held {
		if filter := (hold{p.HeldBy, p.HeldIn}); p.HeldBy != "" && p.HeldBy != HeldByVersionLock && !slices.Contains(filters, filter) {
			filters = append(filters, filter)
			remedy = remedy.Then(checks.Fixf(
				"Just before the upgrade, change the option %s in %s so that dnf no longer excludes "+
					"these packages.", p.HeldBy, p.HeldIn))
		}
	}
	return remedy
}
