package repository

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform/text"
)

// A managerConfigReport describes the problems in a package manager's general configuration and pins, apart from its
// source files. The content of these files is not recorded, because it may include proxy passwords.
type managerConfigReport struct {
	Errors []configError `json:"errors,omitempty"`
	// Flawed lists the configuration files that have an invisible character or a wrong encoding.
	Flawed []sourceFile `json:"flawed,omitempty"`
	// Warnings holds dnf's messages about the parts of its configuration that it ignores.
	Warnings []string `json:"ignored,omitempty"`
	// DeniedPaths lists the configuration files that apt may not read as the current user.
	DeniedPaths []string `json:"denied,omitempty"`
	// QueryErr is set if configuration files exist but the package manager could not be run to validate them.
	QueryErr checks.ProbeError `json:"unasked,omitzero"`
}

// A configError is an error in the configuration that makes the package manager exit.
type configError struct {
	Message string               `json:"words"`
	Path    string               `json:"path,omitempty"`
	Flaw    text.EncodingProblem `json:"flaw,omitzero"`
	// LacksSemicolon is set if a line in apt's configuration does not end with a semicolon.
	LacksSemicolon bool `json:"unended,omitempty"`
}

const (
	aptConfPath        = "/etc/apt/apt.conf"
	aptPreferencesPath = "/etc/apt/preferences"

	// AptListsCommand makes apt read its configuration and all source lists.
	// It fetches nothing, writes nothing and needs no privileges.
	AptListsCommand = "exec apt-get update --print-uris 2>&1"

	// AptPinsCommand makes apt read its pins (package priorities), which "apt-get update" does not do.
	// The command hides all packages from apt, so it is fast and writes no cache.
	// The command also clears the setting APT::Default-Release, because apt would not find that release without
	// packages.
	AptPinsCommand = "exec apt-cache policy -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::Etc::sourcelist=/dev/null " +
		"-o Dir::Etc::sourceparts=/dev/null -o Dir::State::status=/dev/null -o APT::Default-Release= 2>&1"

	// missingSemicolonRegexp matches an option in apt.conf that lacks its semicolon. It is also a [substitution]'s pattern.
	missingSemicolonRegexp = `^(\s*[A-Za-z]\S*\s+"[^"\n]*")\s*$`
)

var (
	configPathPattern       = lazyregexp.New(`/etc/dnf/dnf\.conf|/etc/apt/(?:apt\.conf|preferences)(?:\.d(?:/[\w.-]+)?)?`)
	missingSemicolonPattern = lazyregexp.New("(?m)" + missingSemicolonRegexp)

	// privilegeOrResourceErrorPattern matches errors about privileges, locks and resources, which do not indicate a
	// mistake in the configuration files.
	privilegeOrResourceErrorPattern = lazyregexp.New(
		`Permission denied|Operation not permitted|Read-only file system|Could not (get|open) lock|` +
			`Cannot allocate memory|Too many open files|Resource temporarily unavailable`)
)

// mayHaveAptConfig reports whether the given configuration file of apt exists, or the directory FILE.d holds any files.
// It also returns true if that directory cannot be listed.
func mayHaveAptConfig(host checks.Host, file string) bool {
	parts, listErr := listDir(host, file+".d")

	// The error is ignored. The same error also makes the listing of the .d directory fail, so the result is true.
	exists, _ := host.Exists(file)
	return exists || len(parts) > 0 || listErr != nil
}

// runApt runs an apt command and returns apt's output and its distinct error messages.
// A mistake in apt's files appears in messages, not in err. err is set only if apt could not validate the files at all,
// for example for lack of privileges.
func (r *managerConfigReport) runApt(
	ctx context.Context, host checks.Host, command string,
) (output string, messages []string, err error) {
	output, err = host.Run(ctx, "sh", "-c", command)

	for line := range strings.Lines(output) {
		message, isError := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "E: ")
		message = redactMessage(message)

		if file := configPathPattern.FindString(message); file != "" && strings.Contains(message, "Permission denied") {
			r.DeniedPaths = appendUniqueCapped(r.DeniedPaths, file)
		}

		// This message of apt is only a summary. It follows the error that names the real cause.
		isSummary := message == "The list of sources could not be read."
		if !isError || isSummary {
			continue
		}
		if privilegeOrResourceErrorPattern.MatchString(message) {
			return "", nil, errors.New(message)
		}
		messages = appendUniqueCapped(messages, message)
	}

	if _, exited := errors.AsType[*checks.ExitError](err); exited && len(messages) > 0 {
		err = nil
	}
	return output, messages, err
}

// appendUniqueCapped appends item, unless items already contains it or has reached maxRecordedProblems.
func appendUniqueCapped[T comparable](items []T, item T) []T {
	if len(items) == maxRecordedProblems || slices.Contains(items, item) {
		return items
	}
	return append(items, item)
}

// queryAptPins records the errors that apt finds in its pins, if there are any pins.
func (r *managerConfigReport) queryAptPins(ctx context.Context, host checks.Host) {
	if !mayHaveAptConfig(host, aptPreferencesPath) {
		return
	}

	_, messages, err := r.runApt(ctx, host, AptPinsCommand)
	if err != nil {
		r.QueryErr = checks.ClassifyError(err)
	}

	for _, message := range messages {
		file := configPathPattern.FindString(message)
		if strings.HasPrefix(message, "No priority") {
			file = findPinWithoutPriority(host)
		}
		r.recordError(host, file, message)
	}
}

var (
	pinFieldPattern    = lazyregexp.New(`(?im)^Pin:`)
	pinPriorityPattern = lazyregexp.New(`(?im)^Pin-Priority[ \t]*:[ \t]*[+-]?0*[1-9]`)
)

// findPinWithoutPriority returns the first readable file in which a pin has no priority, or "".
// apt's own error message does not name the file.
func findPinWithoutPriority(host checks.Host) string {
	for _, file := range listAptConfigFiles(host, aptPreferencesPath, ".pref") {
		content, _ := host.ReadFile(file)
		if len(pinFieldPattern.FindAllString(content, -1)) > len(pinPriorityPattern.FindAllString(content, -1)) {
			return file
		}
	}
	return ""
}

// recordError records an error message, and searches the file for a cause that the message does not name.
func (r *managerConfigReport) recordError(host checks.Host, file, message string) {
	configErr := configError{Message: truncateQuotedText(message), Path: file}
	if content, err := host.ReadFile(file); err == nil {
		configErr.Flaw = findConfigEncodingFlaw(content)
		configErr.LacksSemicolon = strings.HasPrefix(file, aptConfPath) && missingSemicolonPattern.MatchString(content)
	}
	r.Errors = appendUniqueCapped(r.Errors, configErr)
}

// recordAptEncodingFlaws records the configuration files that apt may misread without an error.
// For example, apt accepts an option with a byte order mark before its name, but that option then has no effect.
func (r *managerConfigReport) recordAptEncodingFlaws(host checks.Host) {
	files := slices.Concat(
		listAptConfigFiles(host, aptConfPath, ".conf"),
		listAptConfigFiles(host, aptPreferencesPath, ".pref"),
	)

	for _, file := range files {
		// The error is ignored, because apt itself reports the files that it may not read.
		content, _ := host.ReadFile(file)
		if flaw := findConfigEncodingFlaw(content); flaw != (text.EncodingProblem{}) {
			r.Flawed = appendUniqueCapped(r.Flawed, sourceFile{Path: file, Flaw: flaw})
		}
	}
}

// listAptConfigFiles returns mainFile and the files in its .d directory that apt reads.
// Those have a valid name and either no extension or the given one (apt.conf(5)).
func listAptConfigFiles(host checks.Host, mainFile, extension string) []string {
	parts, _ := listDir(host, mainFile+".d")
	parts = xslices.Filter(parts, func(part string) bool {
		return aptFileNamePattern.MatchString(path.Base(part)) && (path.Ext(part) == "" || path.Ext(part) == extension)
	})
	return append([]string{mainFile}, parts...)
}
