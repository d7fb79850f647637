package repository

import (
	"cmp"
	"encoding/hex"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/platform/text"
)

// aptLists reads the files of apt in its order, as apt does: pkgSourceList::ReadMainList
// in https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/sourcelist.cc. An entry
// with a problem is the first of its file that stops apt; those behind it are read
// all the same, for what they are meant to be.
func aptLists(files []source) []entry {
	files = slices.Clone(files)
	slices.SortStableFunc(files, func(a, b source) int {
		return cmp.Or(cmp.Compare(path.Dir(a.Path), path.Dir(b.Path)), cmp.Compare(a.Path, b.Path))
	})
	var out []entry
	archives := map[string]options{}
	for _, f := range files {
		entries := parse(f.Path, f.Text)
		stopped := false
		for i := range entries {
			if e := &entries[i]; !stopped {
				e.conflict(archives)
				stopped = e.Problem != ""
			}
		}
		out = append(out, entries...)
	}
	return out
}

// parseList reads one-line entries: sources.list(5).
func parseList(content string) []entry {
	var out []entry
	for i, l := range strings.Split(content, "\n") {
		l, _, _ = strings.Cut(l, "\x00")
		if l = strings.Trim(uncommented(l), " \t\r"); l != "" && len(out) <= maxEntries {
			e := listEntry(l)
			e.Line, e.Raw = i+1, l
			out = append(out, e)
		}
	}
	return out
}

// uncommented cuts a comment off a line. In the options, a # is none.
func uncommented(l string) string {
	open := 0
	for i := range len(l) {
		switch l[i] {
		case '[':
			open++
		case ']':
			open--
		case '#':
			if open <= 0 {
				return l[:i]
			}
		}
	}
	return l
}

// listEntry reads one line as Type::ParseLine does.
func listEntry(line string) entry {
	i := strings.IndexAny(line, " \t\v")
	if i < 0 {
		i = len(line)
	}
	kind := line[:i]
	switch {
	case strings.HasPrefix(kind, text.Mark):
		return entry{Problem: byteOrderMark}
	case kind == line || kind != "deb" && kind != "deb-src":
		return entry{Problem: unknownType, Word: kind}
	}
	w := &scanner{text: line, at: i}
	w.skip()
	given := options{}
	if w.next('[') {
		if p, word := given.read(w); p != "" {
			return entry{Problem: p, Word: word}
		}
	}
	e := entry{Source: kind == "deb-src", options: given}
	uri, ok := w.word()
	if !ok {
		return entry{Problem: tooFewWords}
	}
	e.URIs = []string{uri}
	dist, ok := w.word()
	if !ok {
		return entry{Problem: tooFewWords}
	}
	e.Suites = []string{dist}
	for word, ok := w.word(); ok; word, ok = w.word() {
		e.Components = append(e.Components, word)
	}
	e.Problem, e.Word = e.malformed()
	return e
}

// options are those of an entry, by their names in a one-line entry: "arch", "arch+",
// "signed-by".
type options map[string]string

// read reads options up to the closing bracket.
func (o options) read(w *scanner) (problem, string) {
	for !w.next(']') {
		word, ok := w.word()
		if !ok {
			return unclosedOptions, ""
		}
		if strings.HasSuffix(word, "]") { // the last one may touch the bracket
			word = word[:len(word)-1]
			for w.at == len(w.text) || w.text[w.at] != ']' {
				w.at--
			}
		}
		key, value, _ := strings.Cut(word, "=")
		switch {
		case key == "" || value == "":
			if !strings.Contains(w.text, "]") {
				return unclosedOptions, ""
			}
			if slices.ContainsFunc(slices.Collect(maps.Values(o)), func(s string) bool { return strings.Contains(s, "]") }) {
				return touchingBracket, ""
			}
			return badOption, word
		}
		o[key] = value
	}
	return "", ""
}

// A scanner takes words off a line as apt's ParseQuoteWord does: in quotes and in
// brackets a blank does not end one, and %20 is a blank.
type scanner struct {
	text string
	at   int
}

func (w *scanner) skip() {
	for w.at < len(w.text) && blank(w.text[w.at]) {
		w.at++
	}
}

// next takes a character, and the blanks behind it, if it is the next one.
func (w *scanner) next(c byte) bool {
	if w.at == len(w.text) || w.text[w.at] != c {
		return false
	}
	w.at++
	w.skip()
	return true
}

func (w *scanner) word() (string, bool) {
	end := w.at
	for ; end < len(w.text) && !blank(w.text[end]); end++ {
		if closing, ok := map[byte]string{'"': `"`, '[': "]"}[w.text[end]]; ok {
			i := strings.Index(w.text[end+1:], closing)
			if i < 0 {
				return "", false
			}
			end += 1 + i
		}
	}
	if end == w.at {
		return "", false
	}
	word := escaped.ReplaceAllStringFunc(strings.ReplaceAll(w.text[w.at:end], `"`, ""), func(s string) string {
		n, _ := hex.DecodeString(s[1:])
		return string(n)
	})
	w.at = end
	w.skip()
	return word, true
}

var escaped = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// blank is isspace(3) in the C locale.
func blank(c byte) bool { return text.IsBlank(rune(c)) }

// malformed is what is wrong with the words of an entry.
func (e entry) malformed() (problem, string) {
	if len(e.URIs) == 0 {
		return noURL, ""
	}
	if len(e.Suites) == 0 {
		return noSuite, ""
	}
	if !strings.Contains(e.URIs[0], ":") {
		return notURL, e.URIs[0]
	}
	for _, s := range e.Suites {
		switch exact := strings.HasSuffix(s, "/"); {
		case exact && len(e.Components) > 0:
			return pathWithComponent, s
		case !exact && len(e.Components) == 0:
			return noComponent, ""
		}
	}
	for _, u := range e.URIs {
		if !strings.Contains(u, ":") {
			return notURL, u
		}
	}
	return "", ""
}

// parseSources reads deb822 stanzas as apt's pkgTagFile does: a comment is a whole
// line, and a line without a colon becomes part of the name of the next field.
func parseSources(content string) []entry {
	var kept strings.Builder
	var numbers []int // of the lines that are kept
	for i, l := range strings.Split(content, "\n") {
		if !strings.HasPrefix(l, "#") {
			kept.WriteString(l + "\n")
			numbers = append(numbers, i+1)
		}
	}
	var out []entry
	line := 0 // of those that are kept
	for rest := kept.String() + "\n"; text.Trim(rest) != "" && len(out) <= maxEntries; {
		fields, behind, ok := stanza(rest)
		content := rest[:len(rest)-len(behind)]
		begin := strings.IndexFunc(content, func(r rune) bool { return !text.IsBlank(r) })
		if len(fields) > 0 || !ok {
			e := entry{Problem: notField}
			if ok {
				e = stanzaEntry(fields)
			}
			e.Line = numbers[line+strings.Count(content[:max(begin, 0)], "\n")]
			e.Raw, _, _ = strings.Cut(content[max(begin, 0):], "\n")
			out = append(out, e)
		}
		line += strings.Count(content, "\n")
		rest = behind
	}
	return out
}

// stanza reads the fields up to a blank line: pkgTagSection::Scan. It is not ok where
// the text has a line without a colon and no field behind it.
func stanza(content string) (fields map[string]string, rest string, ok bool) {
	fields = map[string]string{}
	name, start := "", 0
	keep := func(end int) {
		if start > 0 {
			fields[strings.ToLower(name)] = text.Trim(content[start:end])
		}
	}
	for at := 0; at < len(content); at++ {
		if !blank(content[at]) {
			keep(at)
			colon := strings.IndexByte(content[at:], ':')
			if colon < 0 {
				return fields, "", false
			}
			name = text.Trim(content[at : at+colon])
			for at += colon + 1; at < len(content) && blank(content[at]); at++ {
				if content[at] == '\n' && !strings.HasPrefix(content[at+1:], " ") {
					break
				}
			}
			start = at
		}
		end := strings.IndexByte(content[min(at, len(content)):], '\n')
		if end < 0 {
			return fields, "", false
		}
		for at += end; strings.HasPrefix(content[at+1:], "\r"); at++ {
		}
		if strings.HasPrefix(content[at+1:], "\n") {
			keep(at)
			return fields, strings.TrimLeft(content[at:], "\r\n"), true
		}
	}
	return fields, "", false
}

// stanzaEntry takes from the fields what Type::ParseStanza does.
func stanzaEntry(fields map[string]string) entry {
	e := entry{options: options{}, Source: true}
	types, ok := fields["types"]
	if !ok {
		return entry{Problem: noTypes}
	}
	for _, t := range text.Fields(types) {
		if t != "deb" && t != "deb-src" {
			return entry{Problem: unknownType, Word: t}
		}
		e.Source = e.Source && t == "deb-src"
	}
	e.URIs, e.Suites, e.Components = text.Fields(fields["uris"]), text.Fields(fields["suites"]), text.Fields(fields["components"])
	for name, option := range map[string]string{"architectures": "arch", "architectures-add": "arch+", "architectures-remove": "arch-"} {
		if v, ok := fields[name]; ok {
			e.options[option] = strings.Join(text.Fields(v), ",")
		}
	}
	for _, option := range []string{"trusted", "signed-by", "check-valid-until", "valid-until-min", "valid-until-max", "check-date", "date-max-future"} {
		if v, ok := fields[option]; ok {
			e.options[option] = v
		}
	}
	if e.Disabled = aptBool(fields["enabled"]) == "no" || types == ""; !e.Disabled {
		e.Problem, e.Word = e.malformed()
	}
	return e
}

// aptBool is what apt takes a word for: "yes", "no", or neither, "" (StringToBool).
func aptBool(word string) string {
	switch w := strings.ToLower(word); {
	case slices.Contains([]string{"no", "false", "without", "off", "disable"}, w), zero.MatchString(w):
		return "no"
	case slices.Contains([]string{"yes", "true", "with", "on", "enable"}, w), one.MatchString(w):
		return "yes"
	}
	return ""
}

var (
	zero = regexp.MustCompile(`^[+-]?(0x)?0+$`)
	one  = regexp.MustCompile(`^\+?(0x)?0*1$`)
)

// arches are those that apt asks an archive for; nil where the entry does not say, and
// they are the system's own.
func (o options) arches() []string {
	base, given := o["arch"]
	plus, minus := o["arch+"], o["arch-"]
	if !given && plus+minus == "" {
		return nil
	}
	if !given {
		base = "amd64"
	}
	all := words(base + "," + plus)
	return slices.DeleteFunc(all, func(a string) bool { return slices.Contains(words(minus), a) })
}

// conflict finds what cannot be said twice of one archive, and remembers what the
// entry says: debSLTypeDebian::CreateItemInternal in
// https://salsa.debian.org/apt-team/apt/-/blob/main/apt-pkg/deb/debmetaindex.cc. An
// archive is a URL, whatever its scheme and login, and a suite. apt 2.0 to 2.8 take an entry
// without a key and then one with it, and refuse the other order.
func (e *entry) conflict(archives map[string]options) {
	if e.Problem != "" || e.Disabled {
		return
	}
	mine := e.ofArchive()
	if signedBy := e.options["signed-by"]; signedBy != "" && mine["signed-by"] == "" {
		e.Problem, e.Word = badSignedBy, signedBy
		return
	}
	for _, a := range e.archives() {
		before, known := archives[a]
		if !known {
			archives[a] = maps.Clone(mine)
			archives[a]["first"] = e.String()
			continue
		}
		if before["signed-by"] == "" && mine["signed-by"] != "" {
			e.Rival = before["first"]
		}
		for _, o := range slices.Sorted(maps.Keys(mine)) {
			switch first := before[o]; {
			case first == mine[o]:
			case first == "" && (o == "signed-by" || strings.Contains(o, "-max") || strings.HasSuffix(o, "-min")):
				before[o] = mine[o] // said for the first time
			default:
				e.Problem, e.Word, e.Rival = conflicting, o, before["first"]
				return
			}
		}
	}
}

// ofArchive are the options that hold for the whole archive, in the form in which apt compares them.
func (e *entry) ofArchive() options {
	mine := options{"signed-by": normalized(e.options["signed-by"])}
	for _, o := range []string{"allow-insecure", "allow-weak", "allow-downgrade-to-insecure"} {
		mine[o] = strings.TrimPrefix(aptBool(e.options[o]), "no")
	}
	for _, o := range []string{"trusted", "check-valid-until", "check-date"} {
		mine[o] = ""
		if v, ok := e.options[o]; ok {
			mine[o] = cmp.Or(aptBool(v), "no")
		}
	}
	for _, o := range []string{"valid-until-max", "valid-until-min", "date-max-future"} {
		mine[o] = strings.TrimLeft(digits.FindString(e.options[o]), "0")
	}
	return mine
}

var digits = regexp.MustCompile(`^\d*`)

// maxArchives bounds what one entry may name: URLs times suites. A real one names a few.
const maxArchives = 100

// archives are the archives of an entry, as apt tells them apart.
func (e entry) archives() []string {
	var out []string
	for _, uri := range e.URIs {
		for _, s := range e.Suites {
			if len(out) == maxArchives {
				return out
			}
			if !strings.HasSuffix(s, "/") {
				s = "dists/" + s + "/"
			}
			out = append(out, placeOf(strings.TrimSuffix(uri, "/")+"/"+strings.TrimPrefix(s, "/")))
		}
	}
	return out
}

// placeOf is a URL without its scheme and login.
func placeOf(uri string) string {
	if plain, err := url.PathUnescape(uri); err == nil { // apt encodes what it would fetch
		uri = plain
	}
	_, place, _ := strings.Cut(strings.ReplaceAll(uri, "$(ARCH)", "amd64"), ":")
	if host, ok := strings.CutPrefix(place, "//"); ok {
		name, rest, _ := strings.Cut(host, "/")
		place = name[strings.LastIndex(name, "@")+1:] + "/" + rest
	}
	return place
}

// normalized is a signed-by as apt compares it (NormalizeSignedBy): a key, or paths and
// fingerprints; empty where it is none of them.
func normalized(signedBy string) string {
	if strings.Contains(signedBy, armour) {
		return embeddedKey(signedBy)
	}
	all := keys(signedBy)
	for i, k := range all {
		if strings.HasPrefix(k, "/") {
			continue
		}
		if all[i] = strings.ToUpper(k); !fingerprint.MatchString(all[i]) {
			return ""
		}
	}
	return strings.Join(all, ",")
}

var fingerprint = regexp.MustCompile(`^[0-9A-F]{40}!?$`)

// keys are the paths and fingerprints of a signed-by; a key in the list itself is embedded.
func keys(signedBy string) []string {
	if strings.Contains(signedBy, armour) {
		return []string{embedded}
	}
	return strings.FieldsFunc(signedBy, func(r rune) bool { return r == ',' || text.IsBlank(r) })
}

// embeddedKey is a key in a stanza, without what keeps its lines in there.
func embeddedKey(signedBy string) string {
	lines := strings.Split(signedBy, "\n")
	for i, l := range lines {
		if lines[i] = text.Trim(l); lines[i] == "." {
			lines[i] = ""
		}
	}
	return strings.Join(lines, "\n")
}

// embedded marks a key that is written into the stanza itself.
const embedded = "in the file itself"
