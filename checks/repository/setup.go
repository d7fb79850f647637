package repository

import (
	"context"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A setup is what a package manager says of the files beside its lists: its configuration, and
// its pins. Of the files themselves nothing is kept: they hold the passwords of proxies.
type setup struct {
	Errors []complaint `json:"errors,omitempty"`
	Flawed []source    `json:"flawed,omitempty"`
	// Ignored is what dnf reports, and goes on without.
	Ignored []string `json:"ignored,omitempty"`
	// Denied are the files that it may not read for this user.
	Denied []string `json:"denied,omitempty"`
	// Unasked is why it did not judge the files that there are.
	Unasked checks.ProbeError `json:"unasked,omitzero"`
}

// A complaint is an error with which a package manager ends.
type complaint struct {
	Words string    `json:"words"`
	Path  string    `json:"path,omitempty"`
	Flaw  text.Flaw `json:"flaw,omitzero"`
	// Unended: a line of apt.conf lacks its semicolon.
	Unended bool `json:"unended,omitempty"`
}

const (
	aptConf = "/etc/apt/apt.conf"
	aptPins = "/etc/apt/preferences"

	// AptLists makes apt read its configuration and all lists. It fetches and writes nothing, and
	// needs no privilege.
	AptLists = "exec apt-get update --print-uris 2>&1"
	// AptPins makes it read its pins, which update does not. Without packages that takes no time,
	// and no cache is written; but there is no default release either.
	AptPins = "exec apt-cache policy -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::Etc::sourcelist=/dev/null " +
		"-o Dir::Etc::sourceparts=/dev/null -o Dir::State::status=/dev/null -o APT::Default-Release= 2>&1"

	// unendedOption is for sed -E too.
	unendedOption = `^(\s*[[:alpha:]]\S*\s+"[^"]*")\s*$`
)

var (
	setupFile = regexp.MustCompile(`/etc/dnf/dnf\.conf|/etc/apt/(?:apt\.conf|preferences)(?:\.d(?:/[\w.-]+)?)?`)
	unended   = regexp.MustCompile("(?m)" + unendedOption)
	// hindered are the errors that come of who asks, and when: they say nothing of the files.
	hindered = regexp.MustCompile(`Permission denied|Operation not permitted|Read-only file system|Could not (get|open) lock|` +
		`Cannot allocate memory|Too many open files|Resource temporarily unavailable`)
)

// configured says whether there is a file of apt, or may be a part of it in its folder.
func configured(host checks.Host, file string) bool {
	parts, err := list(host, file+".d")
	exists, _ := host.Exists(file) // then the folder cannot be listed either
	return exists || len(parts) > 0 || err != nil
}

// run runs apt, and returns each of its errors once. err is why it has not judged.
func (s *setup) run(ctx context.Context, host checks.Host, command string) (out string, errs []string, err error) {
	out, err = host.Run(ctx, "sh", "-c", command)
	for line := range strings.Lines(out) {
		words, isError := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "E: ")
		words = platform.Redact(words)
		if p := setupFile.FindString(words); p != "" && strings.Contains(words, "Permission denied") {
			s.Denied = once(s.Denied, p)
		}
		switch {
		case !isError, words == "The list of sources could not be read.": // it follows the cause
		case hindered.MatchString(words):
			return "", nil, errors.New(words)
		default:
			errs = once(errs, words)
		}
	}
	if _, exited := errors.AsType[*checks.ExitError](err); exited && len(errs) > 0 {
		err = nil
	}
	return out, errs, err
}

// once adds what is not there yet, within bounds.
func once[T comparable](all []T, one T) []T {
	if len(all) == maxRefused || slices.Contains(all, one) {
		return all
	}
	return append(all, one)
}

// askPins asks apt about its pins, if there are any.
func (s *setup) askPins(ctx context.Context, host checks.Host) {
	if !configured(host, aptPins) {
		return
	}
	_, errs, err := s.run(ctx, host, AptPins)
	if err != nil {
		s.Unasked = checks.ClassifyError(err)
	}
	for _, words := range errs {
		file := setupFile.FindString(words)
		if strings.HasPrefix(words, "No priority") {
			file = withoutPriority(host)
		}
		s.complain(host, file, words)
	}
}

var (
	pin      = regexp.MustCompile(`(?im)^Pin:`)
	priority = regexp.MustCompile(`(?im)^Pin-Priority[ \t]*:[ \t]*[+-]?0*[1-9]`)
)

// withoutPriority is the file in which a pin has no priority: apt does not name it.
func withoutPriority(host checks.Host) string {
	for _, file := range partsOf(host, aptPins, ".pref") {
		content, _ := host.ReadFile(file) // what cannot be read is not named
		if len(pin.FindAllString(content, -1)) > len(priority.FindAllString(content, -1)) {
			return file
		}
	}
	return ""
}

// complain notes an error, and the cause that its words do not name.
func (s *setup) complain(host checks.Host, file, words string) {
	c := complaint{Words: clip(words), Path: file}
	if content, err := host.ReadFile(file); err == nil {
		c.Flaw = setupFlaw(content)
		c.Unended = strings.HasPrefix(file, aptConf) && unended.MatchString(content)
	}
	s.Errors = once(s.Errors, c)
}

// findFlaws finds the files that apt may take without an error, and not as they are meant: an
// option with a mark before its name is one that nothing reads.
func (s *setup) findFlaws(host checks.Host) {
	for _, file := range slices.Concat(partsOf(host, aptConf, ".conf"), partsOf(host, aptPins, ".pref")) {
		content, _ := host.ReadFile(file) // apt says what may not be read
		if flaw := setupFlaw(content); flaw != (text.Flaw{}) {
			s.Flawed = once(s.Flawed, source{Path: file, Flaw: flaw})
		}
	}
}

// partsOf are a file of apt, and those of its folder that apt reads: apt.conf(5).
func partsOf(host checks.Host, file, ext string) []string {
	parts, _ := list(host, file+".d")
	return append([]string{file}, slices.DeleteFunc(parts, func(p string) bool {
		return !aptName.MatchString(path.Base(p)) || path.Ext(p) != "" && path.Ext(p) != ext
	})...)
}

var (
	// free is where any character may be meant: in quotes and comments.
	free    = regexp.MustCompile(`"[^"\n]*"|(#|//|(?m:^;)|Explanation:)[^\r\n]*|/\*(?s:.*?)\*/`)
	visible = regexp.MustCompile(`[^\n]`)
)

func setupFlaw(content string) text.Flaw {
	flaw, found := text.Encoding(content)
	if !found {
		flaw, _ = text.Find(free.ReplaceAllStringFunc(content, func(s string) string { return visible.ReplaceAllString(s, " ") }))
	}
	return flaw
}
