package hosts

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// The commands in this file find a line by its content, not by its number, because another remedy may have moved the
// lines by the time they run. They do nothing if the line is gone. A line that is not safe inside a command gets
// advice for a manual edit instead.

// sedSafePattern matches text in which neither the shell nor sed finds a special character.
var sedSafePattern = regexp.MustCompile(`^[A-Za-z0-9.:_ -]+$`)

// isLineSafeForShell reports whether a hosts line is short and safe for the shell and sed.
// It returns false if the line starts with the placeholder for an unknown address.
func isLineSafeForShell(line string) bool {
	return len(line) <= maxQuotedTextBytes && sedSafePattern.MatchString(line) && !strings.HasPrefix(line, addressPlaceholder)
}

// editFileRemedy returns a remedy that runs commands to change the file at path. A playbook may run it.
func editFileRemedy(path, commands string) checks.Remedy {
	return checks.RunHere(commands).Automatable("cat " + path)
}

func fixEncodingRemedy(path string, flaw text.EncodingProblem) checks.Remedy {
	return editFileRemedy(path, flaw.FixCommand(path))
}

// markRemedyManual returns the same remedy, marked so that only a person runs it and no playbook does.
func markRemedyManual(remedy checks.Remedy) checks.Remedy { return remedy.Automatable("") }

// lineTextWithoutComment returns the line without its comment, and with single spaces between the fields.
func lineTextWithoutComment(line platform.HostsLine) string {
	entry, _, _ := strings.Cut(line.Raw, "#")
	return strings.Join(text.Fields(entry), " ")
}

// manualEditRemedy returns the advice to correct line in an editor. It quotes the line only if that is safe to paste.
func manualEditRemedy(line platform.HostsLine) checks.Remedy {
	if !isLineSafeForShell(lineTextWithoutComment(line)) {
		return checks.Advise("correct this line of " + hostsPath + " in an editor")
	}
	return checks.Advise("correct this line of " + hostsPath + " in an editor: " + lineTextWithoutComment(line))
}

// sedRemedy returns a remedy that runs the given sed script on /etc/hosts. The script must have been built from the
// given line. If that line's text is not safe inside a shell command, the remedy is advice to edit the line by hand.
func sedRemedy(line platform.HostsLine, script string) checks.Remedy {
	if !isLineSafeForShell(lineTextWithoutComment(line)) {
		return manualEditRemedy(line)
	}
	return editFileRemedy(hostsPath, "sed -i -E '"+script+"' "+hostsPath)
}

// sedRegexpForLine returns a regular expression that finds the given line in /etc/hosts. The match ends at the "#" of a
// trailing comment, or at the end of the line. The first capture group holds any trailing white space and the "#".
func sedRegexpForLine(line platform.HostsLine) string {
	return `^\s*` + strings.ReplaceAll(regexp.QuoteMeta(lineTextWithoutComment(line)), " ", `\s+`) + `(\s*(#|$))`
}

func replaceLineRemedy(line platform.HostsLine, replacement string) checks.Remedy {
	if !isLineSafeForShell(replacement) {
		return manualEditRemedy(line)
	}
	return sedRemedy(line, "s/"+sedRegexpForLine(line)+"/"+replacement+`\1/`)
}

func commentOutRemedy(line platform.HostsLine) checks.Remedy {
	return sedRemedy(line, "s/"+sedRegexpForLine(line)+"/# &/")
}

// removeNamesScript returns a sed script that removes the given names from /etc/hosts. The script edits every line that
// has the same address as the given line, and deletes a line that has no name left. It finds lines by address alone, so
// it still works after another edit has changed their names.
func removeNamesScript(line platform.HostsLine, names ...string) string {
	address, _, _ := strings.Cut(lineTextWithoutComment(line), " ")

	var substitutions strings.Builder
	for _, name := range names {
		fmt.Fprintf(&substitutions, `s/\s%s(\s|$)/\1/g; `, regexp.QuoteMeta(name))
	}
	return fmt.Sprintf(`/^\s*%s\s/{%s/^\s*\S+\s*(#|$)/d}`, regexp.QuoteMeta(address), &substitutions)
}

// shellGuardUnlessListed returns a shell prefix that runs the following command only if name is not in /etc/hosts.
func shellGuardUnlessListed(name string) string {
	return `grep -qP "^[^#]*\s\Q` + name + `\E(\s|$)" ` + hostsPath + " || "
}

// appendLineRemedy returns a remedy that adds a line for name. It works even if /etc/hosts is missing or lacks its
// final newline.
func appendLineRemedy(address netip.Addr, name string) checks.Remedy {
	line := formatHostsLine(address, name)
	if !isLineSafeForShell(line) {
		return checks.Advise("add a line to " + hostsPath + ": the address of " + name +
			" (ip -br -4 address there), its full name, its short name")
	}
	return editFileRemedy(hostsPath, shellGuardUnlessListed(name)+`printf '\n%s\n' '`+line+"' >> "+hostsPath)
}

// appendLinesRemedy returns a remedy that adds lines to /etc/hosts. The file must not be empty. Every line must satisfy
// isLineSafeForShell.
func appendLinesRemedy(lines []string) checks.Remedy {
	if len(lines) == 0 {
		return nil
	}

	function := "add_host() { " + shellGuardUnlessListed("$2") + `sed -i "\$a $*" ` + hostsPath + "; }"
	return editFileRemedy(hostsPath, strings.Join(append([]string{function}, lines...), "\nadd_host "))
}
