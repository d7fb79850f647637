// Package managed finds the configuration files that say that another tool manages them. That tool would undo an edit,
// so the runner turns a fix for such a file into advice.
package managed

import (
	"slices"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform/text"
)

// UnknownTool stands for a tool that the file does not name, or that is not in the list of known tools.
const UnknownTool = "another tool"

// knownTools are the only names that an observation takes from a comment, because people note passwords in comments.
var knownTools = []string{
	"Puppet", "Ansible", "Salt", "Chef", "CFEngine", "Rudder", "Juju", "authselect", "NetworkManager", "systemd-resolved",
	"resolvconf", "subscription-manager",
}

// The patterns match text in lower case.
const (
	toolPattern = `(?:puppet|ansible|salt(?:stack)?|chef|cfengine|rudder|juju|authselect|networkmanager)`
	verbPattern = `(?:managed|maintained|controlled|generated|deployed|provisioned|distributed)`
)

var (
	// namedClaimPattern matches "managed by Puppet", "Ansible managed" and "under Chef control".
	namedClaimPattern = lazyregexp.New(verbPattern + `\b.{0,60}\b(?:by|with|via|using|through|from|in) (?:the )?` + toolPattern + `\b` +
		`|\b` + toolPattern + `[ _-]` + verbPattern + `|under (?:the control of ` + toolPattern + `|` + toolPattern + `(?:'s)? control)`)

	// unnamedClaimPattern matches what any tool writes into its files.
	unnamedClaimPattern = lazyregexp.New(`(?:do not|don't|never) (?:manually |hand[ -])?(?:edit|modify|change this file)` +
		`|will (?:be|get) (?:automatically )?(?:over-?written|lost|reverted)` +
		`|auto-?generated|automatically generated|generated automatically` +
		`|file (?:is )?(?:centrally )?(?:managed|maintained|controlled) by`)

	denialPattern = lazyregexp.New(`\b(?:not|no longer|formerly|previously|used to be) (?:` + toolPattern + `[ _-])?` + verbPattern)

	// partPattern matches a comment that is about some lines only, such as the marker of Ansible's module blockinfile.
	partPattern = lazyregexp.New(`^\W*(?:\w+-)?(?:begin|end|start)\b|\b(?:begin|end|start)\W*$` +
		`|\b(?:block|section|between|(?:this|next|following) (?:lines?|entry|entries)|(?:lines?|entries|contents?) below)\b`)

	// toleratedToolPattern matches the tools whose files a fix may edit. Other fixes stop cloud-init and Proxmox from
	// rewriting /etc/hosts, and Debian's pam-auth-update keeps local changes.
	toleratedToolPattern = lazyregexp.New(`cloud-init|manage_etc_hosts|proxmox|pam-auth-update`)
)

// maxScannedBytes limits the search, because a hosts file that blocks advertising has megabytes.
const maxScannedBytes = 64 << 10

// FindManager returns the tool that manages a file according to the file's comments, or "" if they name none.
// A comment counts if it stands before the first entry, or speaks of "this file".
func FindManager(content string) string {
	for i, lines := range commentsBetweenEntries(content[:min(len(content), maxScannedBytes)]) {
		mayBeClaim := func(comment string) bool {
			return (i == 0 || strings.Contains(comment, "this file")) &&
				(findToolName(comment) != UnknownTool || unnamedClaimPattern.MatchString(comment))
		}

		// Few comments get past this test. Matching all lines of a stock system's files would take 15 ms.
		if !mayBeClaim(joinComment(lines)) {
			continue
		}

		comment := joinComment(slices.DeleteFunc(lines, isDenialOrAboutAPart))
		if mayBeClaim(comment) && isClaim(comment) {
			return findToolName(comment)
		}
	}
	return ""
}

func isClaim(comment string) bool {
	return namedClaimPattern.MatchString(comment) ||
		unnamedClaimPattern.MatchString(comment) && !toleratedToolPattern.MatchString(comment)
}

func isDenialOrAboutAPart(line string) bool {
	return denialPattern.MatchString(line) || partPattern.MatchString(line)
}

const commentMarks = "#;!%/"

// commentsBetweenEntries returns each run of comment lines, in lower case. The first element is the header, which may be
// empty.
func commentsBetweenEntries(content string) [][]string {
	var comments [][]string
	var lines []string
	for line := range strings.Lines(strings.ToLower(text.ReplaceOddCharacters(content))) {
		line = strings.TrimSpace(line)
		isComment := strings.HasPrefix(line, "//") || line != "" && line[0] != '/' && strings.Contains(commentMarks, line[:1])

		switch {
		case isComment:
			lines = append(lines, line)
		case line != "" && (len(lines) > 0 || len(comments) == 0):
			comments, lines = append(comments, lines), nil
		}
	}
	return append(comments, lines)
}

// joinComment returns the words of comment lines as one line.
func joinComment(lines []string) string {
	var words []string
	for _, line := range lines {
		words = slices.AppendSeq(words, strings.FieldsSeq(strings.Trim(line, commentMarks)))
	}
	return strings.Join(words, " ")
}

func findToolName(comment string) string {
	isNamed := func(tool string) bool { return strings.Contains(comment, strings.ToLower(tool)) }
	if i := slices.IndexFunc(knownTools, isNamed); i >= 0 {
		return knownTools[i]
	}
	return UnknownTool
}
