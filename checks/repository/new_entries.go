package repository

// This file keeps a fix from adding a repository that somebody has added in another file since the check. If the two
// entries name different keyrings, apt rejects all source lists.

import (
	"net/url"
	"path"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

const aptConfigDir = "/etc/apt"

// A newEntryGuard finds a repository's server in the source files of apt that did not name it during the check.
// The zero value guards nothing.
type newEntryGuard struct {
	server string
	// knownFiles holds the base names of the files that are not searched.
	knownFiles []string
}

// guardAgainstNewEntries returns the guard for adding a line to a file. That file has a guard of its own.
func (n nodeSources) guardAgainstNewEntries(file, line string) newEntryGuard {
	uris := parseAptListLine(line).URIs
	if len(uris) == 0 {
		return newEntryGuard{}
	}
	address, err := url.Parse(uris[0])
	if err != nil {
		return newEntryGuard{}
	}

	known := []string{path.Base(file)}
	for _, observed := range n.Files {
		if strings.Contains(observed.Text, address.Host) {
			known = append(known, path.Base(observed.Path))
		}
	}
	return newEntryGuard{server: address.Host, knownFiles: xslices.SortedUnique(known)}
}

func (g newEntryGuard) pattern() string { return "^[^#]*" + regexp.QuoteMeta(g.server) }

// command returns the command that fails if the guard finds an entry, and prints its file.
func (g newEntryGuard) command() shell.Command {
	if g.server == "" {
		return shell.Command{}
	}

	exclusions := xslices.Map(g.knownFiles, func(name string) shell.Command { return shell.Commandf("--exclude=%s", name) })
	hasNoEntry := shell.Commandf("! grep -Rls --include='*.list' --include='*.sources' %s %s %s",
		shell.Join(" ", exclusions...), shell.Quote(g.pattern()), aptConfigDir)
	return safecmd.Require(hasNoEntry, "another file has got the repository since the check")
}

// tasks returns the same test as a task.
func (g newEntryGuard) tasks() []checks.Task {
	if g.server == "" {
		return nil
	}

	return []checks.Task{{
		Name:   "Stop if another file has got the repository since the check",
		Module: "ansible.builtin.find",
		Args: map[string]checks.TaskValue{
			"paths":    checks.TaskText(aptConfigDir),
			"recurse":  checks.TaskFlag(true),
			"follow":   checks.TaskFlag(true),
			"patterns": checks.TaskList{"*.list", "*.sources"},
			"excludes": checks.TaskList(g.knownFiles),
			"contains": checks.TaskText(g.pattern()),
		},
		Keywords: map[string]checks.TaskValue{
			"register":    checks.TaskText("new_entries"),
			"failed_when": checks.TaskExpression("new_entries.matched > 0"),
		},
	}}
}
