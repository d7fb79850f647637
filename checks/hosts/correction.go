package hosts

// This file has the types with which a check says what should change in /etc/hosts. No check writes a command for that
// file; see plan.go.

import (
	"net/netip"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// A hostsEntry is a line that gives a name an address. Its first name is the full one.
type hostsEntry struct {
	address netip.Addr
	names   []string
}

// String returns the line. It has a placeholder if the address is unknown.
func (e hostsEntry) String() string {
	address := addressPlaceholder
	if e.address.IsValid() {
		address = e.address.String()
	}
	return address + " " + strings.Join(e.names, " ")
}

// A correction is what one finding needs.
type correction struct {
	// advice tells a person what to do. It stays the finding's remedy unless the edits become part of the node's fix.
	advice checks.Remedy
	// edits is empty if a person must decide.
	edits []edit
	// renamesMachine is set if the machine must get the node's name together with the edits.
	renamesMachine bool
}

// An edit changes one line of /etc/hosts, or appends one.
type edit struct {
	// line is zero if the entry is appended.
	line platform.HostsLine
	// entry has no names if the line is commented out.
	entry hostsEntry
	// movesComment is set if the entry stays, and its comment goes to a line of its own.
	movesComment bool
	// isHarmless is set if no name that resolves now gets another address, so that a running Carbonio cannot notice.
	isHarmless bool
}

func (e edit) isAddition() bool { return e.line.Line == 0 }

// isSwap reports whether the edit puts the address of a reversed line first, without choosing another one.
func (e edit) isSwap() bool {
	return e.line.Problem == platform.HostsProblemReversed && e.line.Address == e.entry.address
}

// subjects returns what another edit could conflict with: the line's entry, and the names whose addresses change.
func (e edit) subjects() []string {
	var subjects []string
	if !e.isAddition() {
		subjects = append(subjects, entryText(e.line.Raw))
	}
	if e.movesComment {
		return subjects
	}

	keepsAddress := e.line.IsUsedByResolver() && e.line.Address == e.entry.address
	for _, name := range slices.Concat(e.line.Names, e.entry.names) {
		if !keepsAddress || slices.Contains(e.line.Names, name) != slices.Contains(e.entry.names, name) {
			subjects = append(subjects, strings.ToLower(name))
		}
	}
	return subjects
}

// then returns the correction that consists of c and the others.
func (c correction) then(others ...correction) correction {
	for _, other := range others {
		c.advice = c.advice.Then(other.advice)
		c.edits = slices.Concat(c.edits, other.edits)
		c.renamesMachine = c.renamesMachine || other.renamesMachine
	}
	return c
}

// advise returns a correction that is left to a person.
func advise(advice checks.Remedy) correction { return correction{advice: advice} }

// withCorrection returns the finding with the correction's advice as its remedy, and records the correction if a fix is
// being planned.
func (f nodeHostsFile) withCorrection(finding checks.Finding, c correction) checks.Finding {
	c = f.unlessRisky(c)
	if f.corrections != nil {
		f.corrections[fault.RefOf(&finding)] = c
	}
	return finding.WithRemedy(c.advice)
}

// dropCorrection leaves a finding to a person after all.
func (f nodeHostsFile) dropCorrection(finding checks.Finding) {
	delete(f.corrections, fault.RefOf(&finding))
}

// plainEntryPattern matches text in which neither the shell, nor sed, nor Python's replacement finds a special character.
var plainEntryPattern = lazyregexp.New(`^[A-Za-z0-9.:_][A-Za-z0-9.:_ -]*$`)

// isPlainEntry reports whether the text of an entry is short and plain enough for a command.
func isPlainEntry(entry string) bool {
	return len(entry) <= maxQuotedTextBytes && plainEntryPattern.MatchString(entry)
}

// entryText returns a line without its comment, and with single spaces between the fields.
func entryText(line string) string {
	entry, _, _ := strings.Cut(line, "#")
	return strings.Join(text.Fields(entry), " ")
}

// manualEditRemedy returns the advice to correct line in an editor. It quotes the line only if that is safe to paste.
func manualEditRemedy(line platform.HostsLine) checks.Remedy {
	if !isPlainEntry(entryText(line.Raw)) {
		return checks.Fixf("Correct the faulty line in /etc/hosts with an editor.")
	}
	return checks.Fixf("Edit /etc/hosts, and correct the line \"%s\".", entryText(line.Raw))
}

// replaceLine returns the correction that replaces line with entry, and keeps its comment.
func replaceLine(line platform.HostsLine, entry hostsEntry) correction {
	if !isPlainEntry(entry.String()) {
		return advise(manualEditRemedy(line))
	}
	return correction{
		advice: checks.Fixf("In /etc/hosts, change the line for %s to \"%s\".", entry.names[0], entry),
		edits:  []edit{{line: line, entry: entry}},
	}
}

// commentOut returns the correction that comments out the lines.
func commentOut(advice checks.Remedy, lines ...platform.HostsLine) correction {
	c := advise(advice)
	for _, line := range lines {
		c.edits = append(c.edits, edit{line: line})
	}
	return c
}

// removeNames returns the edit that removes the matching names from a line, or comments it out if none is left.
func removeNames(line platform.HostsLine, matches func(name string) bool) edit {
	return edit{line: line, entry: hostsEntry{line.Address, slices.DeleteFunc(slices.Clone(line.Names), matches)}}
}
