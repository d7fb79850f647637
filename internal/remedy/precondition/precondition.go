// Package precondition has the conditions about a whole node that both the playbook and the script verify, so that
// neither changes a node that is no longer as it was checked.
package precondition

import (
	"net/netip"
	"regexp"

	"carbonio-check/checks"
	"carbonio-check/internal/model/stage"
)

const notInstalledText = "Carbonio is not installed"

// Carbonio's packages are named as packages.IsCarbonioName says.
var (
	noVersionFile = checks.Precondition{
		Path:         "/opt/zextras/.version",
		Pattern:      `\S`,
		MustNotMatch: true,
		Expected:     notInstalledText,
	}
	noBootstrap = checks.Precondition{
		Path:         "/opt/zextras/.install_history",
		Pattern:      `CONFIGURED`,
		MustNotMatch: true,
		Expected:     "carbonio-bootstrap has not been run",
	}
	noCorePackage = checks.Precondition{
		Path:         "/usr/bin/carbonio-bootstrap",
		Pattern:      `\S`,
		MustNotMatch: true,
		Expected:     notInstalledText,
	}
	noDebianPackages = checks.Precondition{
		Path:         "/var/lib/dpkg/status",
		Pattern:      `^Package: (carbonio(?!-check$)|service-discover).*\nStatus: \w+ ok (?!config-files|not-installed)`,
		MustNotMatch: true,
		Expected:     notInstalledText,
	}
)

// ListRPMPackages is the command that prints Carbonio's packages on RHEL, and carbonio-check if it is installed.
const ListRPMPackages = `rpm -qa --qf '%{NAME}\n' 'carbonio*' 'service-discover*'`

// NotInstalled returns the conditions that Carbonio has not been installed on the node since the check. It also reports
// whether [ListRPMPackages] must be run, because rpm's database is no text file.
//
// A node in a partial stage already has some of the packages or files. One whose bootstrap has begun needs no condition,
// because it gets only the tasks that suit a running node too.
func NotInstalled(node checks.Vantage) (conditions []checks.Precondition, needsRPM bool) {
	switch {
	case node.Stage == stage.Remains:
		return []checks.Precondition{noCorePackage}, false
	case node.Stage == stage.Unfinished && !node.IsNamed:
		return []checks.Precondition{noBootstrap}, false
	case node.Stage == stage.Unfinished, node.Phase != checks.Preinstall:
		return nil, false
	case node.OS.Family() == "rhel":
		return []checks.Precondition{noVersionFile}, true
	}
	return []checks.Precondition{noVersionFile, noDebianPackages}, false
}

// HasAddress returns the condition that the node still has an address.
func HasAddress(address netip.Addr) checks.Precondition {
	return checks.Precondition{
		// The kernel lists each address of the machine there, followed by its routes.
		Path:     "/proc/net/fib_trie",
		Pattern:  `-- ` + regexp.QuoteMeta(address.String()) + `\n( +/.*\n)*? +/32 host LOCAL`,
		Expected: "the node has the address " + address.String(),
	}
}
