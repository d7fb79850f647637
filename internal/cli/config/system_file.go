package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/machine"
)

// SystemFile is the configuration that the packages install and that the systemd timer uses. Other runs read it only if
// it says so, because scripts that were written for earlier releases must keep their results.
const SystemFile = "/etc/carbonio-check/config.yaml"

// DefaultFileVariable is the environment variable that names the configuration for a run without --config.
const DefaultFileVariable = "CARBONIO_CHECK_CONFIG"

const useByDefaultKey = "use_by_default"

var useByDefaultSetting = &checks.Setting[bool]{
	Key: useByDefaultKey,
	Doc: "If this is true in " + SystemFile + ", that file applies to runs without -c. " +
		"The packages set it on a first installation. It has no effect in other files.",
}

var (
	// settingPattern matches a line of YAML that is not blank, a comment or a document separator.
	settingPattern = lazyregexp.New(`(?m)^[ \t]*[\w"'][^#\n]*:`)
	// useByDefaultPattern captures the value of the key in a file that cannot be parsed.
	useByDefaultPattern = lazyregexp.New(`(?m)^[ \t]*` + useByDefaultKey + `[ \t]*:[ \t]*(\S*)`)
)

// AppliesByDefault reports whether the system's configuration file at path applies to a run that names none.
// If it does not, although the user may expect it to, the note gives the reason.
func AppliesByDefault(suite checks.Suite, path string) (applies bool, note string) {
	files, err := ReadFiles([]string{path})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, ""
	case errors.Is(err, fs.ErrPermission):
		return false, path + " was not used because you may not read it; run as root, or pass --no-config"
	case err != nil:
		return false, "the system's configuration was not used: " + err.Error()
	}

	isWanted, isSet := ReadUseByDefault(suite, files[0])
	if !isSet && settingPattern.Match(files[0].Content) {
		return false, fmt.Sprintf(`the settings in %s were not used; add "%s: true" to that file, or pass it with -c`,
			path, useByDefaultKey)
	}
	if !isWanted {
		return false, ""
	}

	if err := VerifyOnlyRootCanChange(path); err != nil {
		return false, path + " was not used because " + err.Error()
	}
	return true, ""
}

// ReadUseByDefault returns the value of the key, and whether the file has it. It also finds the key in an invalid
// file, so that the run reports the mistake instead of going on without the settings.
func ReadUseByDefault(suite checks.Suite, file File) (value, isSet bool) {
	if loaded, err := parseOnly(useByDefaultKey, suite, []File{file}); err == nil {
		value, isSet = loaded.Settings[useByDefaultKey].(bool)
		return value, isSet
	}

	// NUL bytes may hide the key, as in UTF-16 without a byte order mark.
	if slices.Contains(file.Content, 0) {
		return true, true
	}

	match := useByDefaultPattern.FindStringSubmatch(string(file.Content))
	return match != nil && match[1] != "false", match != nil
}

// VerifyOnlyRootCanChange returns an error if a user other than root owns, or may write to, the file or a directory
// above it. A file that nobody named must not let that user hide problems or redirect secrets.
func VerifyOnlyRootCanChange(path string) error {
	for name := path; name != filepath.Dir(name); name = filepath.Dir(name) {
		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		if machine.OwnerUID(info) != "0" {
			return fmt.Errorf("%s does not belong to root", name)
		}
	}
	return machine.VerifyProtected(path)
}
