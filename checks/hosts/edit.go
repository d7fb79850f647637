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

// The edits here find a line by its words, and do nothing where it is gone: by the time one is
// pasted, another may have moved the lines. What is not safe in a command is left to a person.

// harmless is what neither a shell nor sed takes for more than words.
var harmless = regexp.MustCompile(`^[A-Za-z0-9.:_ -]+$`)

// complete says whether a line may be part of a command to paste.
func complete(want string) bool {
	return len(want) <= wide && harmless.MatchString(want) && !strings.HasPrefix(want, unknown)
}

func changing(file, commands string) checks.Remedy {
	return checks.RunHere(commands).Automatable("cat " + file)
}

func unflaw(file string, flaw text.Flaw) checks.Remedy { return changing(file, flaw.Mend(file)) }

// undecided is the same remedy, for a person to paste: no playbook runs it.
func undecided(r checks.Remedy) checks.Remedy { return r.Automatable("") }

// words are those of a line, without its comment.
func words(l platform.HostsLine) string {
	content, _, _ := strings.Cut(l.Raw, "#")
	return strings.Join(text.Fields(content), " ")
}

func byHand(l platform.HostsLine) checks.Remedy {
	if !complete(words(l)) {
		return checks.Advise("correct this line of " + hostsFile + " in an editor")
	}
	return checks.Advise("correct this line of " + hostsFile + " in an editor: " + words(l))
}

// edit runs a script of sed that is made of the words of a line.
func edit(l platform.HostsLine, script string) checks.Remedy {
	if !complete(words(l)) {
		return byHand(l)
	}
	return changing(hostsFile, "sed -i -E '"+script+"' "+hostsFile)
}

// pattern matches a line up to its comment.
func pattern(l platform.HostsLine) string {
	return `^\s*` + strings.ReplaceAll(regexp.QuoteMeta(words(l)), " ", `\s+`) + `(\s*(#|$))`
}

func rewrite(l platform.HostsLine, want string) checks.Remedy {
	if !complete(want) {
		return byHand(l)
	}
	return edit(l, "s/"+pattern(l)+"/"+want+`\1/`)
}

func comment(l platform.HostsLine) checks.Remedy { return edit(l, "s/"+pattern(l)+"/# &/") }

// without is the script that takes names off the lines of an address, and deletes one that has no
// name left. It still applies after another edit has taken other names.
func without(l platform.HostsLine, names ...string) string {
	address, _, _ := strings.Cut(words(l), " ")
	var script strings.Builder
	for _, name := range names {
		fmt.Fprintf(&script, `s/\s%s(\s|$)/\1/g; `, regexp.QuoteMeta(name))
	}
	return fmt.Sprintf(`/^\s*%s\s/{%s/^\s*\S+\s*(#|$)/d}`, regexp.QuoteMeta(address), &script)
}

// unlessListed begins a command that runs only while no line has the name.
func unlessListed(name string) string {
	return `grep -qP "^[^#]*\s\Q` + name + `\E(\s|$)" ` + hostsFile + " || "
}

// add adds the line of a name. The file may be missing, or lack its last newline.
func add(a netip.Addr, name string) checks.Remedy {
	want := line(a, name)
	if !complete(want) {
		return checks.Advise("add a line to " + hostsFile + ": the address of " + name + " (ip -br -4 address there), its full name, its short name")
	}
	return changing(hostsFile, unlessListed(name)+`printf '\n%s\n' '`+want+"' >> "+hostsFile)
}

// addAll adds complete lines to a file that is not empty.
func addAll(lines []string) checks.Remedy {
	if len(lines) == 0 {
		return nil
	}
	define := "add_host() { " + unlessListed("$2") + `sed -i "\$a $*" ` + hostsFile + "; }"
	return changing(hostsFile, strings.Join(append([]string{define}, lines...), "\nadd_host "))
}
