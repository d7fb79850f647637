package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/read/searchpath"
	"carbonio-check/internal/x/xslices"
)

// fixedPluginDirs start the PATH of every plugin, so that the caller's PATH cannot replace a program of the system.
// They end with the directories in which Ubuntu and RHEL install Nagios plugins.
var fixedPluginDirs = slices.Concat(systemBinDirs, []string{"/usr/lib/nagios/plugins", "/usr/lib64/nagios/plugins"})

// commandNotFoundStatus is the exit status of a shell that cannot find a command.
const commandNotFoundStatus = 127

// A pluginSearch describes where a plugin and its interpreter are looked up, and who may own them.
type pluginSearch struct {
	// dirs is also the plugin's PATH. It holds the fixed directories, and then those of the caller's PATH that no
	// untrusted user can change.
	dirs []string
	// skipped holds the other directories of the caller's PATH.
	skipped []searchpath.Skipped
	// trustedUIDs are the users who are trusted besides root and the current user.
	trustedUIDs []string
}

func newPluginSearch(trustedUIDs []string) pluginSearch {
	inherited, skipped := searchpath.Split(func(dir string) error { return VerifyProtected(dir, trustedUIDs...) })

	dirs := slices.Clone(fixedPluginDirs)
	for _, dir := range inherited {
		if !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}

	skipped = slices.DeleteFunc(skipped, func(entry searchpath.Skipped) bool { return slices.Contains(dirs, entry.Dir) })
	return pluginSearch{dirs: dirs, skipped: skipped, trustedUIDs: trustedUIDs}
}

// findPlugin returns the path of the first file with the given name. Unlike [findExecutable], it accepts a file that
// this process may not execute. The plugin may run as another user who has that permission. Also, a script that only
// lacks chmod +x should not be reported as missing.
func (s pluginSearch) findPlugin(name string) (string, error) {
	if filepath.IsAbs(name) {
		return name, nil
	}

	for _, dir := range s.dirs {
		candidate := filepath.Join(dir, name)
		if info, err := os.Stat(candidate); err == nil && !info.IsDir() {
			return candidate, nil
		}
	}

	if entry, found := searchpath.FindProgram(s.skipped, name); found {
		return "", skippedProgramError(name, entry)
	}
	return "", fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

// findInterpreter returns the path of the program that env runs for the #! line of a script.
func (s pluginSearch) findInterpreter(name, scriptPath string) (string, error) {
	if found, err := findExecutable(name, s.dirs); err == nil {
		return found, nil
	}

	if entry, found := searchpath.FindProgram(s.skipped, name); found {
		return "", skippedProgramError("the interpreter "+name, entry)
	}
	if strings.HasSuffix(name, "\r") {
		return "", missingInterpreterError(scriptPath)
	}
	return "", fmt.Errorf("the interpreter %q of %s is missing from PATH; install it, or give its full path in the #! line",
		name, scriptPath)
}

// explainMissingCommand adds the skipped directories to the error of a script that could not find a command.
func (s pluginSearch) explainMissingCommand(err error) error {
	exitErr, ok := errors.AsType[*checks.ExitError](err)
	if !ok || exitErr.Code != commandNotFoundStatus || len(s.skipped) == 0 {
		return err
	}

	reasons := xslices.Map(s.skipped, func(entry searchpath.Skipped) string {
		return fmt.Sprintf("%s is skipped because %s", entry.Dir, entry.Reason)
	})
	exitErr.Stderr = strings.TrimSpace(fmt.Sprintf("%s (in PATH, %s)", exitErr.Stderr, strings.Join(reasons, "; ")))
	return err
}

// skippedProgramError returns the error for a program that exists only in a skipped directory of PATH.
func skippedProgramError(program string, entry searchpath.Skipped) error {
	advice := adviceToCopyFile()
	if exposed, ok := errors.AsType[*searchpath.ExposedError](entry.Reason); ok && exposed.Owner != "" {
		advice = adviceForProgramOf(exposed.Owner)
	}
	return fmt.Errorf("%s is in %s, but that directory of PATH is skipped because %w; %s",
		program, entry.Dir, entry.Reason, advice)
}
