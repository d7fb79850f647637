package carbonio

import (
	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

const versionPath = "/opt/zextras/.version"

var versionPattern = lazyregexp.New(`^\d+\.\d+(\.\d+)?`)

// installedVersion returns the node's Carbonio release, such as "26.9.0", or "" if it cannot be read.
func installedVersion(host checks.Host) string {
	if host.Files == nil {
		return ""
	}

	content, _ := host.ReadFile(versionPath) // Every caller can do without the version.
	return versionPattern.FindString(content)
}
