package config

import (
	"os"
	"slices"

	"carbonio-check/internal/lazyregexp"
)

// SystemFile is the configuration that the packages install and that the systemd timer uses. Other runs read it only on
// request, because scripts that were written for earlier releases must keep their results.
const SystemFile = "/etc/carbonio-check/config.yaml"

// DefaultFileVariable is the environment variable that names the configuration for a run without --config.
const DefaultFileVariable = "CARBONIO_CHECK_CONFIG"

// settingPattern matches a line of YAML that is not blank, a comment or a document separator.
var settingPattern = lazyregexp.New(`(?m)^[ \t]*[\w"'][^#\n]*:`)

// HasUnusedSettings reports whether the file at path has settings, and is none of the files in usedPaths.
// It returns false if the file cannot be read.
func HasUnusedSettings(path string, usedPaths []string) bool {
	info, err := os.Stat(path)
	if err != nil {
		return false
	}

	isSameFile := func(usedPath string) bool {
		usedInfo, err := os.Stat(usedPath)
		return err == nil && os.SameFile(info, usedInfo)
	}
	if slices.ContainsFunc(usedPaths, isSameFile) {
		return false
	}

	files, err := ReadFiles([]string{path})
	return err == nil && settingPattern.Match(files[0].Content)
}
