package repository

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// The commands in this file find a line by its content and not by its number, because another remedy may have moved
// the lines, or the same command may have run before. A function returns "" if its command would not be safe to paste.

// A shellSafeText is a part of a shell command that this package has built or escaped itself, so it is inserted without
// validation.
type shellSafeText string

// A singleQuotedAptLine is a one-line apt entry that is inserted between single quotes in a shell command.
type singleQuotedAptLine string

// These are the characters from a file that are safe to paste into a shell, unquoted or between single quotes.
const (
	shellSafeWordCharacters   = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._:-"
	shellSafeQuotedCharacters = shellSafeWordCharacters + " []=,+@~"
)

// formatSafeCommand is like fmt.Sprintf, but returns "" if a string argument is redacted or is not safe to paste into a
// shell. A finding with an empty remedy shows the general remedy from the catalogue.
func formatSafeCommand(format string, args ...any) string {
	for _, arg := range args {
		var value, allowed string
		switch arg := arg.(type) {
		case string:
			value, allowed = arg, shellSafeWordCharacters
		case singleQuotedAptLine:
			value, allowed = string(arg), shellSafeQuotedCharacters
		}

		if strings.Trim(value, allowed) != "" || strings.Contains(value, platform.RedactionMarker) {
			return ""
		}
	}
	return fmt.Sprintf(format, args...)
}

// sedLiteral returns a regular expression for sed that matches s. It is safe between single quotes and with "|" as the
// delimiter. The parts of s that were redacted or truncated match any text.
func sedLiteral(s string) string {
	// Text that resembles a shell script is written entirely in hexadecimal, so that nobody mistakes it for a command.
	resemblesScript := strings.ContainsAny(s, "`;|\n")

	var pattern strings.Builder
	for _, r := range strings.ReplaceAll(s, platform.RedactionMarker, omissionMark) {
		switch {
		case r == '…', r == utf8.RuneError:
			pattern.WriteString(".*")
		case strings.ContainsRune(`[*.^$\`, r):
			pattern.WriteString(`\` + string(r))
		case r == ']', !resemblesScript && strings.ContainsRune(shellSafeQuotedCharacters+`<>"()`, r):
			pattern.WriteRune(r)
		default:
			for _, b := range []byte(string(r)) {
				fmt.Fprintf(&pattern, `\x%02x`, b)
			}
		}
	}
	return pattern.String()
}

// sedLineAddress returns a sed address that selects a one-line entry, with or without a trailing comment.
func sedLineAddress(raw string) shellSafeText {
	return shellSafeText(`\|^\s*` + sedLiteral(truncateQuotedText(raw)) + `\s*\(#.*\)\?$|`)
}

// sedCommand returns a command that edits file in place, if the file still exists. format gives sed's arguments.
func sedCommand(file, format string, args ...any) string {
	sedArguments := formatSafeCommand(format, args...)
	if sedArguments == "" {
		return ""
	}
	return formatSafeCommand("[ ! -e %s ] || sed -i %s %[1]s", file, shellSafeText(sedArguments))
}

// commentOutCommand returns a command that turns the line raw of the file into a comment.
// raw may contain redacted words, and the command matches any text in their place. The function returns "" if so much
// of an entry is redacted that the command could match other lines too.
func commentOutCommand(file, raw string) string {
	isEntry := isListEntry(raw)
	hasOmissions := strings.Contains(raw, omissionMark) && len(raw) < maxQuoteBytes

	switch {
	case hasOmissions && !isEntry:
		// The command comments out every line that is not an entry, a comment or blank. apt rejects all of those.
		return sedCommand(file, `-E '/^\s*(deb(-src)?\s|#|$)/!s/^/# /'`)
	case hasOmissions && (strings.HasSuffix(raw, omissionMark) || !strings.Contains(raw, "://")):
		return ""
	}
	return sedCommand(file, "'%ss/^/# /'", sedLineAddress(raw))
}

// commentOutDuplicatesCommand returns a command that turns every occurrence of the given line but the first into a
// comment.
func commentOutDuplicatesCommand(file, raw string) string {
	return sedCommand(file, "'0,%sb; %[1]ss/^/# /'", sedLineAddress(raw))
}

// replaceLineCommand returns a command that replaces the given line of the file with newLine.
func replaceLineCommand(file, raw, newLine string) string {
	return sedCommand(file, "'%sc %s'", sedLineAddress(raw), singleQuotedAptLine(newLine))
}

// replaceWordCommand returns a command that replaces a whole word, such as a URL.
func replaceWordCommand(file, oldWord, newWord string) string {
	return sedCommand(file,
		`'s|\([[:space:]=:,"]\)%s\([[:space:],"].*\)\?$|\1%s\2|'`, shellSafeText(sedLiteral(oldWord)), newWord)
}

// rewriteEntryCommand returns a command that replaces a one-line entry with a copy that the function modify has
// changed.
// It returns "" for any other format, and if a part of the entry is redacted or not safe to paste.
func rewriteEntryCommand(entry repoEntry, modify func(*repoEntry)) string {
	if !isOneLineList(entry.File) || len(entry.URIs) != 1 {
		return ""
	}

	entry.options = maps.Clone(entry.options)
	modify(&entry)

	fields := []string{"deb"}
	if len(entry.options) > 0 {
		options := xslices.Map(slices.Sorted(maps.Keys(entry.options)), func(name string) string {
			return name + "=" + entry.options[name]
		})
		fields = append(fields, "["+strings.Join(options, " ")+"]")
	}
	fields = slices.Concat(fields, entry.URIs, entry.Suites, entry.Components)

	return replaceLineCommand(entry.File, entry.Raw, strings.Join(fields, " "))
}

// limitToAMD64 changes an entry's options to select amd64, the only architecture for which Carbonio has packages.
// An entry without such options is left alone, because it already uses the system's architecture.
func limitToAMD64(entry *repoEntry) {
	if entry.Arches == nil {
		return
	}

	delete(entry.options, "arch+")
	delete(entry.options, "arch-")
	entry.options["arch"] = "amd64"
}

// disableFileCommand returns a command that renames a file so that the package manager ignores it.
// A file that was disabled earlier is kept as a numbered backup.
func disableFileCommand(file string) string {
	return formatSafeCommand("[ ! -e %s ] || mv --backup=numbered %[1]s %[1]s.disabled", file)
}

// removeEncodingFlawCommand returns a command that removes an invisible character or an encoding problem from a file.
// The command edits all lines of the file, which is safe because no line needs such a character.
func removeEncodingFlawCommand(file string, flaw text.EncodingProblem) string {
	command := flaw.FixCommand(file)
	if command == "" {
		return ""
	}
	return formatSafeCommand("[ ! -e %s ] || %s", file, shellSafeText(command))
}

// downloadKeyCommand returns a command that downloads a key to file, and converts it if binary is set.
// The old file is replaced only if a valid key has arrived.
func downloadKeyCommand(url, file string, binary bool) string {
	var convert shellSafeText
	if binary {
		convert = " | gpg --dearmor"
	}

	return formatSafeCommand(
		"wget -O- -T 20 -t 2 \"%s\"%s > %s.new &&\ngpg --show-keys %[3]s.new && chmod 644 %[3]s.new && mv %[3]s.new %[3]s",
		shellSafeText(url), convert, file)
}

// commandIfNoRepoEntry returns a command that runs commands only if file still has no repository entry.
func commandIfNoRepoEntry(file, commands string) string {
	if commands == "" {
		return ""
	}
	return fmt.Sprintf("grep -qsE '^(deb |baseurl)' %s || (%s)", file, commands)
}

// manualRemedy returns a remedy that a person must approve, because it discards configuration or chooses a source.
func (s packageSystem) manualRemedy(command string) checks.Remedy {
	return s.withPackageListRefresh(checks.RunHere(command))
}

// automaticRemedy returns a remedy that runs command, and marks the remedy as safe for an Ansible playbook to apply. It
// is meant for a change to the given files that needs no decision by a person.
func (s packageSystem) automaticRemedy(command string, files ...string) checks.Remedy {
	if !checks.IsShellSafe(files...) {
		return s.manualRemedy(command)
	}
	return s.withPackageListRefresh(checks.RunHere(command).Automatable("cat " + strings.Join(files, " ")))
}

// withPackageListRefresh returns the remedy followed by a refresh of the package lists, or nil for an empty remedy.
// The refresh is not marked for automatic use in a playbook, because the refresh fails as long as any other source list
// is wrong.
func (s packageSystem) withPackageListRefresh(remedy checks.Remedy) checks.Remedy {
	if remedy == nil {
		return nil
	}
	return remedy.Then(checks.RunHere(s.refreshCommand).Repeatable())
}

// remedyOrFallback returns preferred, or fallback if preferred is empty.
func remedyOrFallback(preferred, fallback checks.Remedy) checks.Remedy {
	if preferred == nil {
		return fallback
	}
	return preferred
}
