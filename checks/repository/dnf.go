package repository

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

// A section is one of a .repo file, its options in order of the file.
type section struct {
	id      string
	line    int
	raw     string
	options map[string]string
}

// ini reads a .repo file as libdnf does:
// https://github.com/rpm-software-management/libdnf/blob/dnf-4-master/libdnf/utils/iniparser/iniparser.cpp.
// At a line that it does not understand, dnf leaves out the whole file.
func ini(file string) (out []section, bad problem, line int) {
	current, known := 0, map[string]int{}
	name, value := "", []string(nil) // of the option that an indented line continues
	end := func() {
		if name != "" {
			out[current].options[name] = strings.Join(value, "\n")
		}
		name, value = "", nil
	}
	defer func() { end() }()
	for i, l := range strings.Split(text.CutMark(file), "\n") {
		line = i + 1
		content := strings.Trim(l, " \t\r")
		switch {
		case l == "" || l[0] == '#' || l[0] == ';':
			end()
		case content == "":
		case content[0] == '[':
			end()
			id, problem := sectionOf(content)
			if problem != "" {
				return out, problem, line
			}
			if at, twice := known[id]; twice { // more of the same
				current = at
			} else if len(out) <= maxEntries {
				current, known[id] = len(out), len(out)
				out = append(out, section{id, line, content, map[string]string{}})
			}
		case len(out) == 0:
			return out, noSection, line
		case l[0] != content[0] && name == "":
			return out, strayIndent, line
		case l[0] != content[0]:
			value = append(value, content)
		default:
			end()
			key, v, ok := strings.Cut(content, "=")
			if !ok || key == "" {
				return out, notOption, line
			}
			name, value = strings.TrimRight(key, " \t"), []string{strings.Trim(v, " \t\r")}
		}
	}
	return out, "", 0
}

// sectionOf is the name in a line "[name]". dnf overlooks one character behind it.
func sectionOf(line string) (string, problem) {
	id, rest, closed := strings.Cut(line[1:], "]")
	behind := strings.TrimLeft(rest[:max(len(rest)-1, 0)], " \t\r")
	switch {
	case !closed:
		return "", unclosedSection
	case id == "":
		return "", emptySection
	case behind != "" && behind[0] != '#' && behind[0] != ';':
		return "", textBehindSection
	}
	return id, ""
}

// parseRepo reads the repositories of a .repo file: dnf.conf(5).
func parseRepo(content string) []entry {
	sections, bad, at := ini(content)
	var out []entry
	for _, s := range sections {
		e := entry{ID: s.id, Line: s.line, Raw: s.raw, options: options{}}
		for name, value := range s.options {
			e.options[name] = unquoted(value)
		}
		if strings.Trim(s.id, idCharacters) != "" {
			e.Problem, e.Word = badSection, s.id
		}
		if s.id != "main" {
			out = append(out, e.dnf())
		}
	}
	if bad == "" {
		return out
	}
	if len(out) == 0 {
		out = []entry{{}}
	}
	raw := strings.TrimRight(strings.Split(content, "\n")[at-1], "\r")
	for i := range out {
		out[i].Line, out[i].Raw, out[i].Problem = at, raw, bad
	}
	return out
}

// dnf takes from the options what dnf does.
func (e entry) dnf() entry {
	e.URIs = words(strings.Join([]string{e.options["baseurl"], e.options["mirrorlist"], e.options["metalink"]}, " "))
	for i, u := range e.URIs {
		if strings.HasPrefix(u, "/") {
			e.URIs[i] = "file://" + u
		}
	}
	e.Keys = words(e.options["gpgkey"])
	e.Disabled = dnfBool(e.options["enabled"]) == "no"
	e.Unsigned = dnfBool(e.options["gpgcheck"]) != "yes" && dnfBool(e.options["repo_gpgcheck"]) != "yes"
	if e.Problem == "" && !e.Disabled && len(e.URIs) == 0 {
		e.Problem = noBaseURL
	}
	return e
}

// dnfBool is what dnf takes a word for: "yes", "no", or neither, "", and it keeps what
// holds without the option.
func dnfBool(word string) string {
	switch w := strings.ToLower(word); {
	case slices.Contains([]string{"1", "yes", "true", "on"}, w):
		return "yes"
	case slices.Contains([]string{"0", "no", "false", "off"}, w):
		return "no"
	}
	return ""
}

// repos reads the .repo files in dnf's order: of two repositories with one ID, the
// first is the one that counts.
func repos(files []source) []entry {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b source) int {
		return cmp.Or(cmp.Compare(slices.Index(dnfDirs, path.Dir(a.Path)), slices.Index(dnfDirs, path.Dir(b.Path))),
			cmp.Compare(strings.TrimSuffix(a.Path, ".repo"), strings.TrimSuffix(b.Path, ".repo")))
	})
	var out []entry
	known := map[string]string{}
	for _, f := range files {
		for _, e := range parse(f.Path, f.Text) {
			if first, twice := known[e.ID]; twice && e.Problem == "" {
				e.Problem, e.Word = listedTwice, first
			} else if e.Problem == "" {
				known[e.ID] = e.String()
			}
			out = append(out, e)
		}
	}
	return out
}

const idCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:"

// unquoted takes off the quotes around a value, as libdnf does.
func unquoted(value string) string {
	if n := len(value); n > 1 && value[0] == value[n-1] && (value[0] == '"' || value[0] == '\'') {
		return value[1 : n-1]
	}
	return value
}
