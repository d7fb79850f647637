// Package buildinfo describes this build of the program. Its functions take the release number that the Makefile
// sets at link time, which is empty after a plain go build.
package buildinfo

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"

	"carbonio-check/ansible"
	"carbonio-check/platform"
)

// shortCommitHashLength is the number of digits of the commit hash that a version includes.
const shortCommitHashLength = 12

// Version returns the release number, followed by the commit if that is known: "0.4.0+ba4506840123".
func Version(release string) string {
	number := cmp.Or(release, ansible.Version()+"-dev")
	if hash, _ := sourceCommit(); hash != "" {
		return number + "+" + hash
	}
	return number
}

// VersionLine returns the version with the other details that a bug report should include.
// It leaves out the build time, so that the same source always gives the same binary.
func VersionLine(release string) string {
	_, date := sourceCommit()
	if date != "" {
		date = " from " + date
	}

	return fmt.Sprintf("%s%s (%s, %s/%s), supports Carbonio up to %s",
		Version(release), date, runtime.Version(), runtime.GOOS, runtime.GOARCH, platform.Newest)
}

// sourceCommit returns the short hash and the date of the commit from which the program was built.
// Both are empty if the build did not record them.
func sourceCommit() (hash, date string) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", ""
	}

	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision" && len(setting.Value) >= shortCommitHashLength:
			hash = setting.Value[:shortCommitHashLength]
		case setting.Key == "vcs.time" && len(setting.Value) >= len(time.DateOnly):
			date = setting.Value[:len(time.DateOnly)]
		}
	}
	return hash, date
}
