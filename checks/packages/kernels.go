package packages

import "carbonio-check/checks"

// RemoveOldKernelsRemedy makes room in /boot. Both package managers keep the kernel that runs.
func RemoveOldKernelsRemedy(os checks.OS) checks.Remedy {
	if os.Family() == "rhel" {
		return checks.RunHere("dnf remove --oldinstallonly     # old kernels; it asks first")
	}
	return checks.RunHere("apt-get autoremove     # old kernels; read what else it lists before you agree\ndpkg --configure -a")
}
