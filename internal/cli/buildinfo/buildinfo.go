// Package buildinfo describes this build of the program.
package buildinfo

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"carbonio-check/ansible"
	"carbonio-check/checks"
	"carbonio-check/platform"
)

// shortCommitHashLength is the number of digits of the commit hash that a version includes.
const shortCommitHashLength = 12

// Version returns the release number, followed by the commit if that is known: "0.4.0+ba4506840123". The Makefile sets
// release at link time, so it is empty after a plain go build.
//
// With extra modules, release is that of somebody else's program, so it moves into the suffix: "0.4.0+updates.3fa2c1d0.1.2".
// The number at the start must stay ours, because the judges read from it which data the observations have.
func Version(release string, extra ...*checks.Module) string {
	number := cmp.Or(release, ansible.Version()+"-dev")
	hash, _ := sourceCommit()
	suffix := []string{hash}
	if len(extra) > 0 {
		number = ansible.Version()
		suffix = []string{extra[0].Name, checksumOfChecks(extra), release, hash}
	}

	suffix = slices.DeleteFunc(suffix, func(part string) bool { return part == "" })
	return strings.TrimSuffix(number+"+"+strings.Join(suffix, "."), "+")
}

// checksumOfChecks returns a checksum of the IDs of the modules' checks. fleet runs the program that a node has installed
// if its version is the same, so programs with different checks need different versions.
func checksumOfChecks(modules []*checks.Module) string {
	sum := crc32.NewIEEE()
	for _, module := range modules {
		for _, check := range module.Checks {
			fmt.Fprintln(sum, check.ID)
		}
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Details returns what follows the version in a bug report, and starts with a space.
// It leaves out the build time, so that the same source always gives the same binary.
func Details() string {
	_, date := sourceCommit()
	if date != "" {
		date = " from " + date
	}

	return fmt.Sprintf("%s (%s, %s/%s), supports Carbonio up to %s", date, runtime.Version(), runtime.GOOS, runtime.GOARCH, platform.Newest)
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
