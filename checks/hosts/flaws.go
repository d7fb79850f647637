package hosts

import (
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// runOn is a comment that takes the next line with it: a carriage return ends no line.
var runOn = regexp.MustCompile(`#[^\n]*\r[ \t]*\d`)

// lostFlaw finds what hides lines from the system, and is not in the text that is kept.
func lostFlaw(file string) text.Flaw {
	if flaw, _ := text.Encoding(file); flaw.Encoding != "" {
		return flaw
	}
	at := runOn.FindStringIndex(file)
	if at == nil {
		return text.Flaw{}
	}
	begin := strings.LastIndex(file[:at[0]], "\n") + 1
	flaw, _ := text.InLine(strings.Count(file[:begin], "\n")+1, file[begin:at[1]])
	return flaw
}

// asItLooks are the words that a person reads in a line.
func asItLooks(l platform.HostsLine) []string {
	line, _, _ := strings.Cut(l.Raw, "#")
	return text.Fields(text.Clean(text.Newlines(text.Unreplaced(line))))
}

func flawOf(l platform.HostsLine) (text.Flaw, bool) {
	line, _, _ := strings.Cut(l.Raw, "#")
	return text.InLine(l.Line, text.Unreplaced(line))
}

// hiding is the flaw because of which the system does not find a name, if there is one.
func (v view) hiding(name string) text.Flaw {
	for _, l := range v.spoilt[name] {
		if flaw, found := flawOf(l); found {
			return flaw
		}
	}
	return v.Flaw
}

// flawedLine judges a bad line in which something cannot be seen.
func (v view) flawedLine(l platform.HostsLine) (checks.Finding, bool) {
	flaw, found := flawOf(l)
	if !found {
		return checks.Finding{}, false
	}
	serious := slices.ContainsFunc(asItLooks(l), func(name string) bool {
		return v.isNode(name) || name == "localhost" && len(v.lookup(name)) == 0
	})
	return say(syntax, serious)(v, at(l), "%s", flaw.Misleads(hostsFile, "the system")).
		Got("%s", shown(l)).WithRemedy(unflaw(hostsFile, flaw)), true
}
