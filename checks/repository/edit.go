package repository

// The actions in this file edit the package manager's files. They find a line by its content and not by its number,
// because another remedy may have moved the lines, or the same command may have run before.
//
// They resemble those of package fix, which cannot serve here: the faulty line of a source list often has quotation
// marks or other stray characters, and the parts of it that may be secret were not recorded.

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A substitution replaces the first match of a pattern in each line of a file. The zero value is a refused action.
//
// Its patterns are regular expressions that mean the same to "sed -E" and to Python. They use \s only outside brackets.
type substitution struct {
	// taskName is the name of the playbook's task.
	taskName string
	path     string
	pattern  string
	// replacement refers to the groups of the pattern as \1, \2 and so on.
	replacement string
	// resultPattern matches the changed line. If it is empty, the substitution is right for any content of the file.
	resultPattern string
	// recordedText holds the lines from which the edits are shown. It is empty if they were not recorded.
	recordedText string
	// onlyBeforeInstallation keeps the script and the playbook from applying the substitution to an installed node.
	onlyBeforeInstallation bool
}

// Writes implements [checks.FileAction].
func (s substitution) Writes() []string { return []string{s.path} }

// Command implements [checks.Action].
func (s substitution) Command() shell.Command {
	if s.pattern == "" {
		return shell.Refused
	}
	return fixtext.AsEdits(sedCommand(s.path, s.sedScript()), s.recordedEdits()...)
}

func (s substitution) sedScript() string {
	return "s%" + escapeSedDelimiter(s.pattern) + "%" + escapeSedDelimiter(s.replacement) + "%"
}

// edits returns the recorded lines that the substitution changes, or else a remark.
func (s substitution) edits() []checks.Edit {
	if edits := s.recordedEdits(); len(edits) > 0 {
		return edits
	}
	return []checks.Edit{{Path: s.path, Remark: "the lines are not shown, because they may have a password"}}
}

func (s substitution) recordedEdits() []checks.Edit {
	matcher, err := regexp.Compile(s.pattern)
	if err != nil {
		return nil
	}
	template := groupReferencePattern.ReplaceAllString(s.replacement, `$${$1}`)

	var edits []checks.Edit
	for line := range strings.SplitSeq(s.recordedText, "\n") {
		if match := matcher.FindStringSubmatchIndex(line); match != nil {
			changed := line[:match[0]] + string(matcher.ExpandString(nil, template, line, match)) + line[match[1]:]
			edits = append(edits, checks.Edit{Path: s.path, Old: strings.TrimSpace(line), New: strings.TrimSpace(changed)})
		}
	}
	return edits
}

// groupReferencePattern matches a reference to a group in a replacement.
var groupReferencePattern = lazyregexp.New(`\\(\d)`)

// Automation implements [checks.AutomatableAction].
func (s substitution) Automation() checks.Automation {
	// Python would read a digit after \1 as a part of the group's number.
	replacement := groupReferencePattern.ReplaceAllString(s.replacement, `\g<$1>`)

	automation := checks.Automation{
		Tasks:    []checks.Task{fix.ReplaceTask(s.taskName, s.path, pythonPattern(s.pattern), replacement)},
		Edits:    s.edits(),
		DoneTest: safecmd.IsUnchangedBySed(s.path, s.sedScript()),

		OnlyBeforeInstallation: s.onlyBeforeInstallation,
	}
	if s.resultPattern != "" {
		automation.Preconditions = []checks.Precondition{{
			Path:     s.path,
			Pattern:  pythonPattern(s.pattern + "|" + s.resultPattern),
			Expected: "the entry is unchanged since the check, or already corrected",
		}}
	}
	return automation
}

// pythonPattern returns a pattern that stays within one line, although Ansible searches the whole file at once.
func pythonPattern(pattern string) string { return strings.ReplaceAll(pattern, `\s`, `[^\S\n]`) }

func escapeSedDelimiter(script string) string { return strings.ReplaceAll(script, "%", `\%`) }

// sedCommand returns the commands that back up a file and run a script on it, unless the script would change nothing.
func sedCommand(file, script string) shell.Command {
	return safecmd.Chain(
		shell.Commandf("script=%s", shell.Quote(script)),
		safecmd.Unless(shell.Commandf(`sed -E "$script" %s | cmp -s - %[1]s`, file),
			safecmd.Backup(file),
			shell.Commandf(`sed -E -i --follow-symlinks "$script" %s`, file)),
	).ByHand(safecmd.Edit(file, "sed -E -i --follow-symlinks %s %s", shell.Quote(script), file))
}

// textPattern returns a pattern that matches recorded text in its file.
//
// The pattern has no shell syntax. Parts that were not recorded match any text. So does everything after a character
// that could start a command, which keeps the command out of the remedy.
func textPattern(recorded string) string {
	recorded = strings.ReplaceAll(recorded, platform.RedactionMarker, omissionMark)

	var pattern strings.Builder
	for _, r := range recorded {
		switch {
		case r == '\t':
			pattern.WriteString(`\s`)
		case strings.ContainsRune(`'"<>`, r):
			pattern.WriteString(".")
		case r > unicode.MaxASCII, !unicode.IsPrint(r):
			pattern.WriteString(".*")
		case !shell.IsHarmless(string(r)):
			fmt.Fprintf(&pattern, `[\x%02x].*`, r)
			return pattern.String()
		default:
			pattern.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return pattern.String()
}

// endOfEntryPattern is one group that matches from the last word of a one-line entry to its comment, or to the end of
// its line.
const endOfEntryPattern = `(\s*(#|$))`

// linePattern returns a pattern for a line of a .list file. Its first group is [endOfEntryPattern].
func linePattern(raw string) string {
	return `^\s*` + textPattern(truncateQuotedText(raw)) + endOfEntryPattern
}

// isWritable reports whether a remedy may write the text into a file: it is harmless, and no part of it was left out.
func isWritable(text string) bool {
	return text != "" && shell.IsHarmless(text) && !strings.Contains(text, omissionMark)
}

// replaceLine returns the action that replaces a line of a .list file. It keeps the comment at the end of the line.
func replaceLine(file, raw, newLine string) substitution {
	if !isWritable(newLine) {
		return substitution{}
	}

	pattern, replacement := linePattern(raw), newLine+`\1`
	if widened := withEitherChannel(pattern); widened != pattern && channelLocationPattern.MatchString(newLine) {
		pattern = widened
		replacement = strings.Replace(newLine, channelLocationPattern.FindString(newLine), `repo.zextras.io/\1/`, 1) + `\2`
	}

	return substitution{
		taskName:      "Correct the repository's entry",
		path:          file,
		pattern:       pattern,
		replacement:   replacement,
		resultPattern: withEitherChannel(linePattern(newLine)),
		recordedText:  raw,
	}
}

// channelLocationRegexp matches the host and path of Carbonio's two channels. Its group is the channel.
const channelLocationRegexp = `repo\.zextras\.io/(rc|release)/`

var channelLocationPattern = lazyregexp.New(channelLocationRegexp)

// withEitherChannel returns a pattern that still matches a Carbonio entry after another remedy has changed its channel.
// If the pattern is for such an entry, it gains one group.
func withEitherChannel(pattern string) string {
	for _, channel := range []string{channelRC, channelRelease} {
		if location := textPattern("repo.zextras.io/" + channel + "/"); strings.Contains(pattern, location) {
			return strings.Replace(pattern, location, channelLocationRegexp, 1)
		}
	}
	return pattern
}

// replaceSuite returns the action that changes the suite in the one-line entries for the same URL and suite as entry.
func replaceSuite(entry repoEntry, suite string) substitution {
	url := entry.urlPattern()
	if url == "" || !isWritable(suite) || !isWritable(entry.Suites[0]) {
		return substitution{}
	}
	return substitution{
		taskName:      "Correct the repository's entry",
		path:          entry.File,
		pattern:       `(` + url + `\s+)` + textPattern(entry.Suites[0]) + `(\s)`,
		replacement:   `\1` + suite + `\2`,
		resultPattern: withEitherChannel(url) + `\s+` + textPattern(suite),
	}
}

// replaceKeyring returns the action that changes the option signed-by in the one-line entries for the same URL and key
// as entry.
func replaceKeyring(entry repoEntry, keyringPath string) substitution {
	url, signedBy := withEitherChannel(entry.urlPattern()), entry.options["signed-by"]
	if url == "" || !isWritable(signedBy) || !strings.Contains(entry.Raw, "signed-by="+signedBy) {
		return substitution{}
	}
	return substitution{
		taskName:      "Correct the repository's entry",
		path:          entry.File,
		pattern:       `signed-by=` + textPattern(signedBy) + `((\s|\]).*` + url + `\s)`,
		replacement:   `signed-by=` + keyringPath + `\1`,
		resultPattern: `signed-by=` + textPattern(keyringPath) + `.*` + url,
	}
}

// urlPattern returns a pattern for the host and path in a one-line entry. It leaves out the login, which was not
// recorded. It returns "" for any other format, and if the file spells the URL in an unusual way.
func (e repoEntry) urlPattern() string {
	if !isOneLineList(e.File) || len(e.URIs) != 1 {
		return ""
	}

	location := stripSchemeAndLogin(e.URIs[0])
	if !isWritable(location) || !slices.ContainsFunc(strings.Fields(e.Raw), func(word string) bool {
		return strings.HasSuffix(word, location)
	}) {
		return ""
	}
	return textPattern(location)
}

// replaceWord returns the action that replaces a whole word, such as a URL, in all lines of a file.
func replaceWord(file, oldWord, newWord string) substitution {
	if !isWritable(newWord) {
		return substitution{}
	}
	return substitution{
		taskName:      "Correct the repository's entry",
		path:          file,
		pattern:       `(\s|[=:,"])` + textPattern(oldWord) + `(\s|[,"]|$)`,
		replacement:   `\1` + newWord + `\2`,
		resultPattern: textPattern(newWord),
	}
}

// replaceURLSegment returns the action that replaces one segment in the path of an entry's URL, such as "rc".
// It is refused if the file spells the URL up to that segment differently, for example with a variable.
func (n nodeSources) replaceURLSegment(entry repoEntry, oldSegment, newSegment string) substitution {
	for _, uri := range entry.URIs {
		parent, _, isFound := strings.Cut(stripSchemeAndLogin(uri)+"/", "/"+oldSegment+"/")
		oldPath, newPath := parent+"/"+oldSegment, parent+"/"+newSegment

		if isFound && isWritable(newPath) && n.fileContains(entry.File, oldPath) {
			return substitution{
				taskName:      "Correct the repository's URL",
				path:          entry.File,
				pattern:       textPattern(oldPath) + `\b`,
				replacement:   newPath,
				resultPattern: withEitherChannel(textPattern(newPath)),
			}
		}
	}
	return substitution{}
}

// replaceField returns the action that replaces a value of a field in all stanzas of a .sources file.
func replaceField(file, field, oldValue, newValue string) substitution {
	if !isWritable(newValue) {
		return substitution{}
	}

	// apt ignores the case of a field's name, but sed and Python have no common flag for that.
	name := "^((" + field + "|" + strings.ToLower(field) + `):\s*)`
	oldWords := strings.ReplaceAll(textPattern(truncateQuotedText(oldValue)), " ", `\s+`)

	return substitution{
		taskName:      "Correct the repository's entry",
		path:          file,
		pattern:       name + oldWords + `(\s*)$`,
		replacement:   `\1` + newValue + `\3`,
		resultPattern: name + textPattern(newValue),
	}
}

// rewriteEntry returns the action that replaces a one-line entry with a copy that the function modify has changed.
// It is refused for any other format.
func rewriteEntry(entry repoEntry, modify func(*repoEntry)) substitution {
	if !isOneLineList(entry.File) || len(entry.URIs) != 1 {
		return substitution{}
	}

	entry.options = maps.Clone(entry.options)
	modify(&entry)

	fields := []string{"deb"}
	if entry.SourceOnly {
		fields = []string{"deb-src"}
	}
	if len(entry.options) > 0 {
		options := xslices.Map(slices.Sorted(maps.Keys(entry.options)), func(name string) string {
			return name + "=" + entry.options[name]
		})
		fields = append(fields, "["+strings.Join(options, " ")+"]")
	}
	fields = slices.Concat(fields, entry.URIs, entry.Suites, entry.Components)

	return replaceLine(entry.File, entry.Raw, strings.Join(fields, " "))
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

// commentOutLine returns the action that turns a line of a .list file into a comment.
// It is refused if so little of an entry was recorded that it could match other lines too.
func commentOutLine(file, raw string) substitution {
	hasOmissions := strings.Contains(raw, omissionMark) && len(raw) < maxQuoteBytes
	if hasOmissions && (strings.HasSuffix(raw, omissionMark) || !strings.Contains(raw, "://")) {
		return substitution{}
	}

	entry := textPattern(truncateQuotedText(raw))
	return substitution{
		taskName:      "Comment out the repository's entry",
		path:          file,
		pattern:       `^\s*(` + entry + `)` + endOfEntryPattern,
		replacement:   `# \1\2`,
		resultPattern: `^#\s*` + entry,
		recordedText:  raw,
	}
}

// commentOutStrayLines turns every line of a .list file into a comment that is not an entry, a comment or blank.
// apt rejects all of those.
type commentOutStrayLines struct{ path string }

// Writes implements [checks.FileAction].
func (a commentOutStrayLines) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a commentOutStrayLines) Command() shell.Command {
	return fixtext.AsEdits(sedCommand(a.path, `/^\s*(deb(-src)?\s+[^# ]|#|$)/! s/^/# /`),
		checks.Edit{Path: a.path, Remark: "put # before each line that is no deb or deb-src entry"})
}

// commentOutRepetitions turns all occurrences of a line in a .list file but one into comments.
type commentOutRepetitions struct{ path, raw string }

// Writes implements [checks.FileAction].
func (a commentOutRepetitions) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a commentOutRepetitions) Command() shell.Command {
	if !isWritable(a.raw) {
		return shell.Refused
	}
	return fixtext.AsEdits(sedCommand(a.path, a.sedScript()),
		checks.Edit{Path: a.path, Old: a.raw, New: "# " + a.raw, Remark: "keep the first of these lines as it is"})
}

func (a commentOutRepetitions) sedScript() string {
	// The empty pattern stands for the previous one.
	return `0,\%` + escapeSedDelimiter(linePattern(a.raw)) + `% b; // s/^/# /`
}

// Automation implements [checks.AutomatableAction].
func (a commentOutRepetitions) Automation() checks.Automation {
	line := pythonPattern(linePattern(a.raw))
	isRepeatedLater := line + `(?=[\s\S]*` + line + `)`

	return checks.Automation{
		Tasks:    []checks.Task{fix.ReplaceTask("Comment out a repeated entry", a.path, isRepeatedLater, `# \g<0>`)},
		Edits:    []checks.Edit{{Path: a.path, Old: a.raw, New: "# " + a.raw}},
		DoneTest: safecmd.IsUnchangedBySed(a.path, a.sedScript()),
	}
}

// commentOutCopy turns a line of a .list file into a comment, because another file has the same line.
type commentOutCopy struct {
	substitution
	original repoEntry
}

// Automation implements [checks.AutomatableAction]. An outdated playbook must not disable the last entry.
func (a commentOutCopy) Automation() checks.Automation {
	automation := a.substitution.Automation()
	automation.Preconditions = append(automation.Preconditions, checks.Precondition{
		Path:     a.original.File,
		Pattern:  pythonPattern(linePattern(a.original.Raw)),
		Expected: "the entry to keep is still in the file",
	})
	return automation
}

// disableFile renames a file so that the package manager ignores it.
type disableFile struct{ path string }

// Writes implements [checks.FileAction].
func (a disableFile) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a disableFile) Command() shell.Command { return safecmd.DisableIfPresent(a.path) }

// setDNFOption saves an option in the section of a repository.
type setDNFOption struct{ path, repoID, option, value string }

// Writes implements [checks.FileAction].
func (a setDNFOption) Writes() []string { return []string{a.path} }

// Command implements [checks.Action].
func (a setDNFOption) Command() shell.Command {
	return safecmd.Wrap(shell.Commandf("dnf config-manager --save --setopt=%s", a.repoID+"."+a.option+"="+a.value))
}

// replaceDNFKey makes a repository use Zextras' key. The file is backed up, because it is the only record of the old URL.
type replaceDNFKey struct{ repoID, path string }

// Command implements [checks.Action].
func (a replaceDNFKey) Command() shell.Command {
	setKey := setDNFOption{repoID: a.repoID, option: "gpgkey", value: zextrasDNFKeyURL}
	return safecmd.Edit(a.path, "%s", setKey.Command())
}

// Writes implements [checks.FileAction].
func (a replaceDNFKey) Writes() []string { return []string{a.path} }
