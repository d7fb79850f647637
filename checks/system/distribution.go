package system

import (
	"strings"

	"carbonio-check/checks"
)

func isUbuntu(os checks.OS) bool { return os.ID == "ubuntu" }

// isRHEL reports whether os is RHEL or a rebuild of RHEL, such as Rocky Linux.
func isRHEL(os checks.OS) bool { return os.Family() == "rhel" }

// chooseByDistribution returns the argument rhel on the RHEL family, and the argument ubuntu on any other system.
func chooseByDistribution(os checks.OS, ubuntu, rhel string) string {
	if isRHEL(os) {
		return rhel
	}
	return ubuntu
}

// majorVersion returns the version up to its first dot: "9" for RHEL 9.4.
func majorVersion(os checks.OS) string {
	major, _, _ := strings.Cut(os.Version, ".")
	return major
}

// preinstallOnlyRemedy returns a remedy that runs command only if no Carbonio package is installed.
// After the installation, the user, directories or processes that the command removes belong to Carbonio.
func preinstallOnlyRemedy(os checks.OS, command string) checks.Remedy {
	grepPackages := chooseByDistribution(os, `dpkg -l | grep -P '^[ih]\S+ +`, `rpm -qa | grep -P '^`)
	guard := grepPackages + "(carbonio-(?!check)|service-discover)' ||     # unless Carbonio is installed by now\n  "
	return checks.RunHere(guard + command)
}
