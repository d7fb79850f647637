package system

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

func isUbuntu(os checks.OS) bool { return os.ID == "ubuntu" }

// isRHEL reports whether os is RHEL or a rebuild of RHEL, such as Rocky Linux.
func isRHEL(os checks.OS) bool { return os.Family() == "rhel" }

// isOtherDistribution reports whether os is known, and is neither Ubuntu nor of the RHEL family.
func isOtherDistribution(os checks.OS) bool { return os.ID != "" && !isUbuntu(os) && !isRHEL(os) }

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

// unlessInstalled returns a chain that only prints a reason if it is pasted after Carbonio has been installed. The user and
// the directories that it changes then belong to Carbonio. coreFile is a file of carbonio-core that the node lacks.
func unlessInstalled(coreFile string, commands ...shell.Command) shell.Command {
	return safecmd.Wrap(shell.Commandf("if test -e %s; then\n  %s\nelse\n  %s\nfi",
		coreFile, safecmd.Stop("Carbonio is installed now"), shell.Join(" &&\n  ", commands...))).
		ByHand(safecmd.StopIf("Carbonio has been installed since the check"), safecmd.Chain(commands...))
}
