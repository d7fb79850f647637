package repository

// This file judges a node against the channel that the user has stated.

import (
	"errors"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

var channelSetting = &checks.Setting[string]{
	Key:  "channel",
	Flag: "channel",
	Doc: "Expect Carbonio's packages from the channel `CHANNEL`, which is rc or release. Any other channel then fails. " +
		"By default, RC causes a warning.",
	Unit:    "rc or release",
	Sample:  channelRelease,
	Sources: []platform.Source{platform.SourceManualScenarioHA},
	Check:   validateChannel,
}

func validateChannel(channel string) error {
	if channel != "" && channel != channelRC && channel != channelRelease {
		return errors.New("expected rc or release")
	}
	return nil
}

// judgeExpectedChannel returns the findings on whether the node installs from the expected channel. The findings of the
// checks "repository.file" and "repository.syntax" are given in fileFindings.
func (n nodeSources) judgeExpectedChannel(fileFindings []checks.Finding) []checks.Finding {
	if len(n.carbonioEntries) > 0 {
		return xslices.Map(n.carbonioEntries, n.compareWithExpectedChannel)
	}

	causes := n.findMissingRepositoryCauses(fileFindings)
	switch {
	case n.CarbonioMirror != "":
		return []checks.Finding{n.skipUnnamedChannel(n.CarbonioMirror)}
	case !n.channel.expectsRC() || len(causes) == 0:
		return []checks.Finding{n.noCarbonioEntryFinding(channelCheck)}
	}

	// The cause's remedy is repeated for a run of this check alone.
	cause := fileFindings[slices.IndexFunc(fileFindings, func(f checks.Finding) bool { return f.Check.Ref(f.Target) == causes[0] })]
	failure := channelCheck.Fail(n, n.standardPath,
		"the node has no usable Carbonio repository, so Ansible would install the RELEASE channel instead of RC").
		CausedBy(causes...).
		WithRemedy(withoutAutomation(cause.Remedy))
	return []checks.Finding{withChannelHeadline(failure, channelRC)}
}

// compareWithExpectedChannel returns the finding on one Carbonio entry.
func (n nodeSources) compareWithExpectedChannel(entry repoEntry) checks.Finding {
	expected := n.channel.name

	if wrong := n.channel.findUnexpected(entry); wrong != "" {
		failure := channelCheck.Fail(n, entry.String(), "the Carbonio repository at %s is set to %s, but %s is expected",
			entry, describeSetChannel(wrong), channelTitle(expected)).
			Got("%s", truncateQuotedText(strings.Join(entry.URIs, " "))).
			Want("the %s channel", channelTitle(expected)).
			WithRemedy(n.expectedChannelRemedy(entry, wrong))
		failure.Marks.SetVerboseEvidence("want")
		return withChannelHeadline(failure, expected)
	}

	switch {
	case !slices.Contains(entry.channels(), expected):
		return n.skipUnnamedChannel(entry.String())

	case n.isMisplaced(entry) && !n.hasEntryInStandardFile():
		failure := channelCheck.Fail(n, entry.String(),
			"the RC repository is configured in %s, but Ansible looks for it in %s and may install RELEASE instead",
			entry.File, n.standardPath).
			WithSources(platform.SourceManualScenarioHA).
			WithRemedy(n.moveToStandardFileRemedy(entry))
		return headline.Mark(failure, "Ansible may miss the RC repository", "Ansible now finds the RC repository")
	}
	return n.passChannel(entry, expected)
}

// skipUnnamedChannel returns the finding on a mirror whose channel cannot be compared with the expected one.
func (n nodeSources) skipUnnamedChannel(target string) checks.Finding {
	skip := channelCheck.Skip(n, target,
		"the mirror's URL names no channel, so it cannot be compared with %s", channelTitle(n.channel.name))
	skip.Marks.SetOmission(mark.Omission{Name: "the channel", Reason: "a mirror's URL names none"})
	return skip
}

func (n nodeSources) hasEntryInStandardFile() bool {
	return slices.ContainsFunc(n.carbonioEntries, func(entry repoEntry) bool { return entry.File == n.standardPath })
}

// expectedChannelRemedy returns the remedy for an entry that names the channel wrong in place of the expected one.
func (n nodeSources) expectedChannelRemedy(entry repoEntry, wrong string) checks.Remedy {
	// Changing the entry would leave the node with two for the same channel.
	if slices.ContainsFunc(n.carbonioEntries, n.channel.isOnlyChannelOf) {
		return n.keepOneEntryRemedy()
	}

	// Such a word may be any part of the path, so replacing it need not give a valid URL.
	if wrong != channelRC && wrong != channelRelease {
		return checks.Fixf("Change the URL in %s to %s.", entry.File, n.carbonioURL(n.channel.name))
	}

	sentence := checks.Fixf(`Change the channel in %s from "%s" to "%s".`, entry.File, wrong, n.channel.name)
	change := n.replaceURLSegment(entry, wrong, n.channel.name)
	change.onlyBeforeInstallation = true

	// The next update of an installed node would get other versions, so a person decides.
	remedy := n.propose(sentence, change)
	if n.node.Phase == checks.Preinstall && len(n.carbonioEntries) == 1 && len(entry.URIs) == 1 {
		remedy = n.automate(sentence, change)
	}

	if n.hasEntryInStandardFile() {
		return remedy
	}
	return remedy.Then(n.moveToStandardFileRemedy(entry))
}

// isMisplaced reports whether the entry is not where the manual says that Ansible looks for it. That matters only if RC is
// expected, because Ansible's own choice is RELEASE.
func (n nodeSources) isMisplaced(entry repoEntry) bool {
	return n.channel.expectsRC() && entry.File != n.standardPath
}

// moveToStandardFileRemedy returns the remedy for a misplaced entry, or nil for any other.
func (n nodeSources) moveToStandardFileRemedy(entry repoEntry) checks.Remedy {
	if !n.isMisplaced(entry) {
		return nil
	}
	if path.Ext(entry.File) != path.Ext(n.standardPath) {
		return checks.Fixf("Replace the entry in %s with a line in %s, which has apt's one-line format.", entry.File, n.standardPath)
	}

	sentence := checks.Fixf("Move the Carbonio entry from %s to %s.", entry.File, n.standardPath)
	mayRename := !n.isCarbonioFile(n.standardPath) && !isSystemSourceFile(entry.File) &&
		n.hasOnlyEntriesOf(entry.File, repoEntry.isCarbonio) && !n.editsForeignEntry(disableFile{entry.File})
	if !mayRename {
		return sentence
	}

	rename := shell.Commandf("mv -T --backup=numbered %s %s", entry.File, n.standardPath)
	return sentence.RunHere("%s", safecmd.Wrap(shell.Commandf("test ! -e %s || %s", entry.File, rename)).ByHand(rename)).Or(sentence)
}

// attributeToUnexpectedChannels makes each failure about mixed channels a consequence of the entries that have another
// channel than the expected one. It changes the findings in place.
func attributeToUnexpectedChannels(channel platformChannel, nodes []nodeSources, findings []checks.Finding) {
	for i, finding := range findings {
		if finding.Check != mixedChannelsCheck || finding.Status != checks.Fail {
			continue
		}

		var causes []checks.FindingRef
		for _, node := range nodes {
			for _, entry := range node.carbonioEntries {
				if channel.rulesOut(entry) && (finding.Vantage == "" || finding.Vantage == node.Vantage) {
					causes = xslices.AppendMissing(causes, channelCheck.Ref(entry.String()))
				}
			}
		}
		findings[i] = finding.CausedBy(causes...)
	}
}
