package support

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// A Level says how far a Carbonio release supports a version of an operating system.
type Level int

const (
	// None means that Carbonio has no packages for the system.
	None Level = iota
	// Beta means that Carbonio has packages, but does not recommend them yet.
	Beta
	// Full means that the release lists the system.
	Full
	// Unknown means that both the release and the system are newer than any that carbonio-check knows.
	Unknown
)

// betaRHELVersion is the version of RHEL for which the releases before 25.6 had packages as a beta.
const betaRHELVersion = "9"

// OfSystem returns how far a release supports an operating system. A rebuild of RHEL counts as RHEL, because it uses
// the same packages.
func OfSystem(release platform.Release, os checks.OS) Level {
	ubuntuVersions, rhelVersions := release.SupportedSystems()

	var version string
	var listed []string
	switch {
	case os.ID == "ubuntu":
		version, listed = os.Version, ubuntuVersions
	case os.Family() == "rhel":
		version, _, _ = strings.Cut(os.Version, ".")
		listed = rhelVersions
	default:
		return None
	}

	switch {
	case slices.Contains(listed, version):
		return Full
	case os.Family() == "rhel" && version == betaRHELVersion:
		return Beta
	case IsBeyondKnown(release) && isNewerThanAll(version, listed):
		return Unknown
	}
	return None
}

// isNewerThanAll compares versions as decimal numbers, which suits both "24.04" and "9".
func isNewerThanAll(version string, others []string) bool {
	number, err := strconv.ParseFloat(version, 64)
	return err == nil && !slices.ContainsFunc(others, func(other string) bool {
		otherNumber, _ := strconv.ParseFloat(other, 64)
		return otherNumber >= number
	})
}

// DescribeSystems returns the systems that a release lists, such as "Ubuntu Server 22.04 or 24.04, or RHEL 8 or 9".
func DescribeSystems(release platform.Release) string {
	ubuntuVersions, rhelVersions := release.SupportedSystems()
	return fmt.Sprintf("Ubuntu Server %s, or RHEL %s", strings.Join(ubuntuVersions, " or "), strings.Join(rhelVersions, " or "))
}
