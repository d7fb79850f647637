package packages

import "carbonio-check/checks"

// RemoveOldKernelsRemedy returns the remedy for a full /boot. Both apt and dnf keep the running kernel.
func RemoveOldKernelsRemedy(os checks.OS) checks.Remedy {
	if os.Family() == "rhel" {
		return checks.RunHere("dnf remove --oldinstallonly     # old kernels; it asks first")
	}
	return checks.RunHere(
		"apt-get autoremove     # old kernels; read what else it lists before you agree\ndpkg --configure -a")
}
