package repository

// This file has the remedies that add or disable whole entries.

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/support"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// addRepository adds a repository's entry to a source file. It never writes over the content of the file.
type addRepository struct {
	path string
	// lines is the entry. For apt it is one line.
	lines []string
	// appends is set if the file has other content, such as comments.
	appends bool
	// key installs the key that the entry names. apt fails on an entry without its key, so the entry is added only if
	// that has succeeded.
	key sequence
	// guard is set for apt.
	guard newEntryGuard
}

// Writes implements [checks.FileAction].
func (a addRepository) Writes() []string { return append(a.key.Writes(), a.path) }

// Command implements [checks.Action].
func (a addRepository) Command() shell.Command {
	return a.guardedCommand().ByHand(a.key.Command(), fixtext.Editing(fixtext.Additions(a.path, a.lines...)...))
}

func (a addRepository) guardedCommand() shell.Command {
	if a.appends {
		return safecmd.Chain(
			safecmd.Require(shell.Commandf("! grep -qxF %s %s", a.lines[0], a.path), "%s already has the entry", a.path),
			a.guard.command(),
			a.key.Command(),
			// The entry starts a new line even if the file lacks its final newline.
			shell.Commandf(`printf '\n%%s\n' %s >> %s`, a.lines, a.path),
		)
	}

	return safecmd.Chain(
		safecmd.Require(shell.Commandf("test ! -s %s", a.path), "%s has been written since the check", a.path),
		a.guard.command(),
		a.key.Command(),
		shell.Commandf(`printf '%%s\n' %s > %s`, a.lines, a.path),
		permissions.SetMode(permissions.SystemFile(a.path), "644").Command(),
	)
}

// Automation implements [checks.AutomatableAction].
func (a addRepository) Automation() checks.Automation {
	write := fix.WriteFile{Path: a.path, Lines: a.lines}.Automation()
	if a.appends {
		write = fix.AddLine{Path: a.path, Line: a.lines[0]}.Automation()
		write.Preconditions = []checks.Precondition{{
			Path:         a.path,
			Pattern:      `^(?!` + regexp.QuoteMeta(a.lines[0]) + `$)[ \t]*deb[ \t].*(zextras|-pgdg)`,
			MustNotMatch: true,
			Expected:     "the file has no other entry for this repository",
		}}
	}
	write.Tasks[0].Name = "Add the repository"

	key := a.key.Automation()
	write.Tasks = slices.Concat(a.guard.tasks(), key.Tasks, write.Tasks)
	write.Edits = slices.Concat(key.Edits, write.Edits)
	write.OnlyBeforeInstallation = true
	return write
}

// addCarbonioRepository returns the action that adds the manual's entry for Carbonio, with the platform's channel.
// For dnf, the standard file must be empty or disabled by then.
func (n nodeSources) addCarbonioRepository() addRepository {
	if !n.usesApt {
		return addRepository{path: n.standardPath, lines: n.documentedEntry(n.standardPath, n.channel.name)}
	}
	return n.addAptRepository(zextras, n.standardPath, zextrasAptLineFormat, n.carbonioURL(n.channel.name))
}

// addAptRepository returns the action that adds a vendor's entry to a file. The verbs of lineFormat stand for the
// keyring, the URL and the codename.
func (n nodeSources) addAptRepository(vendor vendor, file, lineFormat, url string) addRepository {
	keyringPath, provideKey := n.provideKey(vendor)
	line := fmt.Sprintf(lineFormat, keyringPath, url, n.osRelease)

	return addRepository{
		path:    file,
		lines:   []string{line},
		guard:   n.guardAgainstNewEntries(file, line),
		appends: n.hasContent(file),
		key:     provideKey,
	}
}

// hasContent reports whether a source file was observed to exist and not to be empty.
func (n nodeSources) hasContent(file string) bool {
	return slices.ContainsFunc(n.Files, func(other sourceFile) bool { return other.Path == file && other.Text != "" })
}

// addRepositoryRemedy returns the remedy for a node that lacks a vendor's repository.
//
// On an installed node a person must decide. It may use another channel or be meant to get no updates, and the next
// update could install another build of PostgreSQL. A person must also decide if another source may be a mirror,
// or if the vendor may have no packages for this system.
func (n nodeSources) addRepositoryRemedy(repository shell.Command, action addRepository) checks.Remedy {
	if !n.isSupportedRelease() {
		return nil
	}

	sentence := n.addUnlessMirroredSentence(repository)
	if disableRivals := n.disableRivalsRemedy(action); len(disableRivals) > 0 {
		return n.withRefresh(sentence.Do(action).Then(disableRivals))
	}
	if n.node.Phase == checks.Health || len(n.PossibleMirrors) > 0 || n.support == support.Unknown {
		return n.propose(sentence, action)
	}
	return n.automate(sentence, action)
}

// disableRivalsRemedy returns the steps that disable the entries whose options would conflict with a new entry, or nil
// if there are none. A leftover entry for source packages is enough to stop apt.
func (n nodeSources) disableRivalsRemedy(action addRepository) checks.Remedy {
	if !n.usesApt {
		return nil
	}

	var remedy checks.Remedy
	added := parseAptListLine(action.lines[0])
	for _, rival := range n.entriesOfSameArchive(added) {
		if !rival.providesPackages() && !maps.Equal(rival.archiveOptions(), added.archiveOptions()) {
			sentence := checks.Fixf("If you do not need the entry at %s, disable it, because its options conflict with "+
				"those of the new entry.", rival)
			remedy = remedy.Then(sentence.Do(n.guard(n.disableEntry(rival))).Or(sentence))
		}
	}
	return remedy
}

// entriesOfSameArchive returns the valid, enabled entries for the same URL and suite as the given one.
// apt requires them all to name the same key.
func (n nodeSources) entriesOfSameArchive(entry repoEntry) []repoEntry {
	archives := entry.archiveIdentifiers()
	isSameArchive := func(archive string) bool { return slices.Contains(archives, archive) }

	return xslices.Filter(n.entries, func(other repoEntry) bool {
		return other.Problem == "" && !other.Disabled && slices.ContainsFunc(other.archiveIdentifiers(), isSameArchive)
	})
}

// addCarbonioRemedy returns the remedy for a node whose source files have no entry for Carbonio.
func (n nodeSources) addCarbonioRemedy() checks.Remedy {
	if n.CarbonioMirror != "" {
		return checks.Fixf("Keep the mirror in %s. Carbonio's playbooks recognize it only if its URL contains the word "+
			"\"zextras\".", n.CarbonioMirror)
	}
	if !n.usesApt && n.hasContent(n.standardPath) {
		return n.replaceFileRemedy(n.standardPath)
	}

	if n.channel.nodeWithOwnURL != "" {
		return n.channel.copyEntryRemedy()
	}

	action := n.addCarbonioRepository()
	remedy := n.addRepositoryRemedy(shell.Sentencef("%s%s", n.channel.describe(), keyNote(action.key)), action)
	if n.channel.doubt != (shell.Command{}) {
		return withoutAutomation(remedy)
	}
	return remedy
}

// restoreCarbonioRemedy returns the steps that follow when a remedy has disabled Carbonio's last entry.
// The argument disabledFile names the file that was renamed, if any.
func (n nodeSources) restoreCarbonioRemedy(disabledFile string) checks.Remedy {
	action := n.addCarbonioRepository()
	action.appends = action.appends && disabledFile != action.path

	var disableStandardFile checks.Remedy
	if !n.usesApt && disabledFile != action.path && n.hasContent(action.path) {
		disableStandardFile = checks.Fixf("Also disable %s, which has no usable entry.", action.path).Do(n.guard(disableFile{action.path}))
	}

	if n.channel.nodeWithOwnURL != "" && n.channel.nodeWithOwnURL != n.Vantage {
		return disableStandardFile.Then(n.channel.copyEntryRemedy())
	}

	sentence := checks.Fixf("Unless this node should use a mirror, add %s%s", n.channel.describe(), keyNote(action.key))
	return disableStandardFile.Then(sentence.Do(action), n.disableRivalsRemedy(action))
}

// replaceFileRemedy returns the remedy that disables one of Carbonio's source files, and adds the manual's entry if no
// other file has one. It is only advice if the file also configures other repositories.
func (n nodeSources) replaceFileRemedy(file string) checks.Remedy {
	if n.editsForeignEntry(disableFile{file}) {
		return foreignEntryAdvice(checks.Fixf("Correct the entry in %s.", file))
	}
	if !n.hasOnlyEntriesOf(file, repoEntry.isCarbonio) || !n.isSupportedRelease() {
		return checks.Fixf("Correct the Carbonio entry in %s. See Preliminaries > Repositories in Carbonio's documentation.", file)
	}

	remedy := checks.Fixf("Correct %s. Alternatively, rename the file to disable it. First make sure that it contains "+
		"nothing that you need, such as a mirror's address.", file).Do(disableFile{file})
	if !slices.ContainsFunc(n.carbonioEntries, func(entry repoEntry) bool { return entry.File != file }) {
		remedy = remedy.Then(n.restoreCarbonioRemedy(file))
	}
	return n.withRefresh(remedy)
}

// hasOnlyEntriesOf reports whether all recorded entries of a file belong to one vendor.
func (n nodeSources) hasOnlyEntriesOf(file string, belongsToVendor func(repoEntry) bool) bool {
	return xslices.All(n.entries, func(entry repoEntry) bool { return entry.File != file || belongsToVendor(entry) })
}

// disableEntry returns the action that disables one entry. It is refused for a stanza in a .sources file that has
// others too, because no short command finds a stanza by its content.
func (n nodeSources) disableEntry(entry repoEntry) checks.Action {
	isEntry := func(other repoEntry) bool { return other.Line == entry.Line }

	switch {
	case entry.ID != "":
		return setDNFOption{path: entry.File, repoID: entry.ID, option: "enabled", value: "0"}
	case isOneLineList(entry.File):
		return commentOutLine(entry.File, entry.Raw)
	case n.hasOnlyEntriesOf(entry.File, isEntry):
		return disableFile{entry.File}
	}
	return substitution{}
}

// resolveConflictRemedy returns the remedy that disables one of two entries that set different options for the same
// URL and suite. The later entry is given by its file and its text, and the earlier one by its location.
func (n nodeSources) resolveConflictRemedy(file, raw, earlierLocation string) checks.Remedy {
	var disableLater checks.Remedy
	later := xslices.Filter(n.entries, func(entry repoEntry) bool { return entry.File == file })
	switch {
	case isOneLineList(file):
		disableLater = n.disableOneOfTwoRemedy(file, commentOutLine(file, raw))
	case len(later) == 1:
		disableLater = n.disableOneOfTwoRemedy(file, disableFile{file})
	case n.isCarbonioFile(file):
		disableLater = n.replaceFileRemedy(file)
	}

	advice := checks.Fixf("Use the same options for the entry in %s and the entry at %s, or remove one of the "+
		"two entries.", file, earlierLocation)

	// The entry in the file that the Carbonio manual names is the one to keep.
	if file == n.standardPath {
		return n.disableEntryAtRemedy(earlierLocation).Or(disableLater).Or(advice)
	}
	return disableLater.Or(advice)
}

// disableKeylessRivalRemedy returns the remedy for an entry that follows one without a key for the same URL and suite.
func (n nodeSources) disableKeylessRivalRemedy(entry repoEntry) checks.Remedy {
	return n.disableEntryAtRemedy(entry.ConflictsWith).
		Or(checks.Fixf("Remove the entry at %s, or configure it to use the same signing key as the "+
			"other entry.", entry.ConflictsWith))
}

// disableEntryAtRemedy returns the remedy that disables the recorded entry at a location, or nil if there is none.
func (n nodeSources) disableEntryAtRemedy(location string) checks.Remedy {
	i := slices.IndexFunc(n.entries, func(entry repoEntry) bool { return entry.String() == location })
	if i < 0 {
		return nil
	}
	return n.disableOneOfTwoRemedy(n.entries[i].File, n.disableEntry(n.entries[i]))
}

func (n nodeSources) disableOneOfTwoRemedy(file string, disable checks.Action) checks.Remedy {
	return n.withRefresh(checks.Fixf("Disable the entry in %s, but only if the other entry for this repository "+
		"is correct.", file).Do(n.guard(disable)))
}

// disableRejectedRemedy returns the remedy that disables the line or file that the package manager rejects. If that
// would leave the node without Carbonio's repository, it also adds the repository as the Carbonio manual describes.
func (n nodeSources) disableRejectedRemedy(rejected rejectedSourceList) checks.Remedy {
	file := rejected.Path

	switch {
	case file == "" || rejected.Code == problemNotReadByManager:
		return nil
	case rejected.Code == problemConflictingOptions:
		return n.resolveConflictRemedy(file, rejected.Raw, rejected.ConflictsWith)
	case isOneLineList(file) && rejected.Line > 0:
		return n.commentOutRejectedRemedy(rejected)
	case n.isCarbonioFile(file):
		return n.replaceFileRemedy(file)
	case isSystemSourceFile(file):
		return checks.Fixf("Correct %s. Do not disable it, because it provides the operating system's packages.", file)
	}
	return n.propose(checks.Fixf("Correct %s. If you do not need updates from the repositories in this file, you can "+
		"rename the file instead to disable it.", file), disableFile{file})
}

// commentOutRejectedRemedy returns the remedy for a line of a .list file that cannot be repaired.
func (n nodeSources) commentOutRejectedRemedy(rejected rejectedSourceList) checks.Remedy {
	file := rejected.Path
	sentence := checks.Fixf("Correct the rejected line in %s. If you do not need updates from that repository, you can comment "+
		"out the line instead.", file)

	remedy := n.withLaterStrayLines(sentence.Do(n.guard(commentOutLine(file, rejected.Raw))), rejected)

	// A recorded line of one word may go on in the file, because apt reads a line only up to a NUL byte.
	isOneWord := len(strings.Fields(rejected.Raw)) == 1 && rejected.Code == problemUnknownType
	if isOneWord || !isListEntry(rejected.Raw) && !isWritable(rejected.Raw) {
		remedy = n.disableStrayLinesRemedy(file)
	}
	if remedy.IsRefused() && n.isCarbonioFile(file) {
		return n.replaceFileRemedy(file)
	}
	if remedy.IsRefused() {
		return sentence
	}

	if n.isCarbonioFile(file) && len(n.carbonioEntries) == 0 && n.isSupportedRelease() {
		remedy = remedy.Then(n.restoreCarbonioRemedy(""))
	}
	return n.withRefresh(remedy)
}

func (n nodeSources) disableStrayLinesRemedy(file string) checks.Remedy {
	return checks.Fixf("Comment out the lines in %s that are not repository entries.", file).Do(n.guard(commentOutStrayLines{file}))
}

// withLaterStrayLines extends the remedy for a rejected line to later lines that are no entries, such as the second half of a
// wrapped one. apt names only the first line that it rejects.
func (n nodeSources) withLaterStrayLines(remedy checks.Remedy, rejected rejectedSourceList) checks.Remedy {
	isStray := func(entry repoEntry) bool {
		return entry.File == rejected.Path && entry.Line > rejected.Line && entry.Problem == problemUnknownType
	}
	if !slices.ContainsFunc(n.entries, isStray) {
		return remedy
	}
	return remedy.Then(n.disableStrayLinesRemedy(rejected.Path))
}

// isSystemSourceFile reports whether Ubuntu keeps its own repositories in the file.
func isSystemSourceFile(file string) bool {
	return file == aptSourcesListPath || strings.HasPrefix(path.Base(file), "ubuntu")
}

// enableEntryRemedy returns the remedy that enables the file's disabled Carbonio entry if it has the platform's channel,
// or else adds a new entry.
func (n nodeSources) enableEntryRemedy(file parsedFile) checks.Remedy {
	disabled := xslices.Filter(file.entries, func(entry repoEntry) bool { return entry.Disabled })
	sentence := checks.Fixf("Enable the Carbonio entry in %s, unless it was disabled on purpose.", file.Path)

	i := slices.IndexFunc(disabled, func(entry repoEntry) bool {
		return entry.isCarbonio() && n.channel.fits(entry) && (entry.isForeign() || !n.isMisplaced(entry))
	})
	switch {
	case i < 0 && !n.usesApt:
		return n.replaceFileRemedy(file.Path)
	case i < 0:
		return withoutAutomation(n.addCarbonioRemedy())
	case disabled[i].ID != "":
		return n.propose(sentence, setDNFOption{path: file.Path, repoID: disabled[i].ID, option: "enabled", value: "1"})
	case len(disabled) > 1:
		// The command below would enable all of them.
		return n.withRefresh(sentence)
	}
	return n.propose(sentence, substitution{path: file.Path, pattern: `^[Ee]nabled:.*`, replacement: "Enabled: yes"})
}

// withoutAutomation returns the remedy with all its changes left to a person.
func withoutAutomation(remedy checks.Remedy) checks.Remedy {
	steps := slices.Clone(remedy)
	for i, step := range steps {
		if step.Automation != nil {
			steps[i].Automation = nil
			steps[i].Repeatable = false
		}
	}
	return steps
}

// keepOneEntryRemedy returns a remedy that disables all Carbonio entries but the best one.
// A playbook may apply it only if the entries are identical lines, because then there is nothing to choose.
func (n nodeSources) keepOneEntryRemedy() checks.Remedy {
	best := slices.MaxFunc(n.carbonioEntries, func(a, b repoEntry) int { return n.rankEntry(a) - n.rankEntry(b) })
	isSameLine := func(entry repoEntry) bool { return isOneLineList(entry.File) && entry.Raw == best.Raw }

	sentence := checks.Fixf("If the entry at %s is the correct one for this node, disable the other Carbonio entries.", best)
	remedy := sentence
	isHandled := map[string]bool{}
	for _, entry := range n.carbonioEntries {
		if entry.String() == best.String() || isHandled[entry.File+" "+entry.Raw] {
			continue
		}
		isHandled[entry.File+" "+entry.Raw] = true

		switch {
		case entry.isForeign(), n.editsForeignEntry(n.disableEntry(entry)):
			return sentence
		case isSameLine(entry) && entry.File == best.File:
			remedy = remedy.Automate(commentOutRepetitions{entry.File, entry.Raw})
		case isSameLine(entry):
			remedy = remedy.Automate(commentOutCopy{commentOutLine(entry.File, entry.Raw), best})
		case entry.File == best.File && isOneLineList(entry.File) && !isWritable(entry.Raw):
			// The unrecorded part of this entry may be all that tells it from the one to keep.
			return sentence
		default:
			remedy = remedy.Do(n.disableEntry(entry))
		}
	}

	if !xslices.All(n.carbonioEntries, isSameLine) {
		remedy = withoutAutomation(remedy)
	}
	return n.withRefresh(remedy.Or(sentence)).Then(n.moveToStandardFileRemedy(best))
}

// rankEntry returns a higher number for an entry that is more worth keeping.
// The platform's channel matters most, then the expected one or else RELEASE, then the right suite, then the file name
// that the manual uses.
func (n nodeSources) rankEntry(entry repoEntry) int {
	preferred := channelRelease
	if n.channel.isExpected {
		preferred = n.channel.name
	}

	rank := 0
	if n.channel.fits(entry) {
		rank += 8
	}
	if slices.Equal(entry.channels(), []string{preferred}) {
		rank += 4
	}
	if slices.Equal(entry.Suites, []string{n.osRelease}) {
		rank += 2
	}
	if entry.File == n.standardPath {
		rank++
	}
	return rank
}
