package repository

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
	"carbonio-check/internal/x/xslices"
)

// allNodesTarget is the target of a finding about all nodes together.
const allNodesTarget = "all nodes"

// judgeChannels returns the findings of the check "repository.channel". The argument holds those on the node's files.
func (n nodeSources) judgeChannels(fileFindings []checks.Finding) []checks.Finding {
	if n.channel.isExpected {
		return n.judgeExpectedChannel(fileFindings)
	}
	return judgeEachOrFallback(n.carbonioEntries, n.judgeChannel, n.noCarbonioEntryFinding(channelCheck))
}

// judgeChannel returns the finding on whether a Carbonio entry uses the release channel, if the user has stated none.
func (n nodeSources) judgeChannel(entry repoEntry) checks.Finding {
	urls := truncateQuotedText(strings.Join(entry.URIs, " "))
	channels := entry.channels()
	unknownChannels := xslices.Filter(channels, func(channel string) bool {
		return channel != channelRelease && channel != channelRC && channel != ""
	})

	switch {
	case slices.Contains(channels, channelRC):
		finding := channelCheck.Warn(n, entry.String(),
			"the Carbonio repository at %s is set to the RC channel, which is not suitable for production", entry).
			Got("%s", urls).
			Want("the RELEASE channel").
			WithRemedy(n.leaveRCRemedy(entry))
		finding.Marks.SetVerboseEvidence("seen", "want") // The message has the channel, and the fix shows the URL.
		return withChannelHeadline(finding, channelRelease)

	case len(unknownChannels) > 0:
		finding := channelCheck.Warn(n, entry.String(), "the Carbonio repository at %s is set to %s instead of RELEASE",
			entry, describeSetChannel(unknownChannels[0])).
			Got("%s", urls).
			Want("the RELEASE channel")
		return withChannelHeadline(finding, channelRelease)

	case slices.Contains(channels, channelRelease):
		return n.passChannel(entry, channelRelease)
	}
	return channelCheck.Skip(n, entry.String(), "the repository URL does not include a channel").Got("%s", urls)
}

// passChannel returns the pass for an entry with the right channel. It speaks for the node only if that has no other.
func (n nodeSources) passChannel(entry repoEntry, channel string) checks.Finding {
	if len(n.channelsInUse()) > 1 {
		return channelCheck.Pass(n, entry.String(), "the entry at %s is set to the %s channel", entry, channelTitle(channel))
	}
	return channelCheck.Pass(n, entry.String(), "the node uses the %s channel", channelTitle(channel))
}

// withChannelHeadline returns the finding with a headline that names the right channel.
func withChannelHeadline(finding checks.Finding, channel string) checks.Finding {
	return headline.Mark(finding, "packages are not from "+channelTitle(channel), "packages now come from "+channelTitle(channel))
}

// leaveRCRemedy returns the remedy that changes an entry from the RC channel to RELEASE. It has no command while another
// remedy gives RC to a node, because the two together would mix the channels.
func (n nodeSources) leaveRCRemedy(entry repoEntry) checks.Remedy {
	if n.channel.name == channelRC && n.channel.isAwaited {
		return checks.Fixf("If you want RC, state that with --channel rc. Otherwise, change the channel from \"rc\" to " +
			"\"release\" on all nodes, once each has one Carbonio entry.")
	}

	sentence := checks.Fixf("If you want RC, state that with --channel rc. Otherwise, change the channel in %s from \"rc\" to "+
		"\"release\". Installed packages keep their versions.", entry.File)
	if n.channel.isShared {
		sentence = checks.Fixf("If you want RC, state that with --channel rc. Otherwise, change the channel in %s from \"rc\" to "+
			"\"release\". All nodes must use the same channel. Installed packages keep their versions.", entry.File)
	}
	return n.propose(sentence, n.replaceURLSegment(entry, channelRC, channelRelease))
}

// channelsInUse returns the distinct channels of the node's Carbonio entries, sorted.
func (n nodeSources) channelsInUse() []string {
	var channels []string
	for _, entry := range n.carbonioEntries {
		for _, channel := range entry.channels() {
			channels = append(channels, cmp.Or(truncateQuotedText(channel), channelUnnamed))
		}
	}
	return xslices.SortedUnique(channels)
}

// mixedChannelsVerdict returns the check's Warn or Fail method, for reporting that several release channels are in use.
// It returns Warn if a repository's URL names no channel, because that repository may be a mirror of a channel that is
// in use anyway.
func mixedChannelsVerdict(channels []string) func(b checks.Basis, target, format string, args ...any) checks.Finding {
	if slices.Contains(channels, channelUnnamed) {
		return mixedChannelsCheck.Warn
	}
	return mixedChannelsCheck.Fail
}

// judgeMixedEntries returns the finding on whether one node has several channels, several suites or a duplicate entry.
func (n nodeSources) judgeMixedEntries() checks.Finding {
	const maxEvidenceLines = 6

	if len(n.carbonioEntries) == 0 {
		return n.noCarbonioEntryFinding(mixedChannelsCheck)
	}

	var evidence []string
	var wrongSuiteRefs []checks.FindingRef
	suites := map[string]bool{}
	repositories := map[string]bool{}
	for _, entry := range n.carbonioEntries {
		repository := strings.Join(slices.Concat(entry.URIs, entry.Suites), " ")
		repositories[repository] = true
		evidence = append(evidence, truncateQuotedText(repository)+" at "+entry.String())

		for _, suite := range entry.releaseSuites("") {
			suites[suite] = true
			if suite != n.osRelease {
				wrongSuiteRefs = append(wrongSuiteRefs, osSuiteCheck.Ref(entry.String()))
			}
		}
	}

	channels := n.channelsInUse()
	var finding checks.Finding
	switch {
	case len(channels) > 1:
		finding = mixedChannelsVerdict(channels)(n, n.Vantage,
			"the node uses %d Carbonio channels (%s)", len(channels), listInSentence(channels))
	case len(suites) > 1:
		finding = mixedChannelsCheck.Fail(n, n.Vantage, "the node uses Carbonio repositories for %d suites", len(suites)).
			CausedBy(wrongSuiteRefs...)
	case len(repositories) < len(n.carbonioEntries):
		finding = mixedChannelsCheck.Warn(n, n.Vantage,
			"the same repository is configured more than once, so the package manager prints a warning at every update")
		finding = headline.Mark(finding, "a repository is listed twice", "the repository is now listed once")
	case n.incompleteReason != "":
		return mixedChannelsCheck.Unknown(n, n.Vantage,
			"the files that were read use the %s channel, but another channel cannot be ruled out because %s", listNames(channels), n.incompleteReason)
	default:
		return mixedChannelsCheck.Pass(n, n.Vantage, "the node uses only one channel (%s)", listNames(channels))
	}

	return finding.
		Got("%s", multiline.Join(evidence[:min(len(evidence), maxEvidenceLines)])).
		Want("one entry").
		WithRemedy(n.keepOneEntryRemedy())
}

// compareChannels returns the finding on whether all nodes use the same channel, or nil if there is nothing to compare.
// The result cannot be a pass while any node was not fully observed, because that node may use another channel.
func compareChannels(scope checks.Scope, channel platformChannel, nodes []nodeSources) []checks.Finding {
	expected, unreachableRefs := expectedNodeNames(scope)
	unobserved := xslices.Filter(expected, func(name string) bool {
		return !slices.ContainsFunc(nodes, func(n nodeSources) bool { return n.Vantage == name && n.isFullyObserved() })
	})

	var allChannels []string
	nodesWithChannel := 0
	nodesByChannel := map[string][]string{}
	for _, node := range nodes {
		if channels := node.channelsInUse(); len(channels) > 0 {
			nodesWithChannel++
			allChannels = append(allChannels, channels...)

			label := listInSentence(channels)
			nodesByChannel[label] = append(nodesByChannel[label], node.Vantage)
		}
	}
	if len(expected) < 2 || nodesWithChannel < 2 && len(unobserved) == 0 {
		return nil
	}

	labels := slices.Sorted(maps.Keys(nodesByChannel))
	basis := checks.Combine(nodes...).PlatformWide()

	var finding checks.Finding
	switch {
	case len(scope.Vantages) < 2:
		finding = mixedChannelsCheck.Skip(checks.Unobserved(""), allNodesTarget,
			"only one node was checked, so there is nothing to compare")

	case nodesWithChannel < 2:
		finding = mixedChannelsCheck.Unknown(basis, allNodesTarget, "could not check the channel of every node").
			WithEvidence("unseen", "%s", listNames(unobserved)).
			CausedBy(unreachableRefs...)

	case len(labels) == 1 && len(unobserved) > 0:
		finding = mixedChannelsCheck.Unknown(basis, allNodesTarget,
			"%d nodes use the same %s (%s), but the other nodes could not be checked", nodesWithChannel, channelNoun(labels[0]), labels[0]).
			WithEvidence("unseen", "%s", listNames(unobserved)).
			CausedBy(unreachableRefs...)

	case len(labels) == 1:
		finding = mixedChannelsCheck.Pass(basis, allNodesTarget,
			"%s %s use the same %s (%s)",
			checks.Amount(english.All(nodesWithChannel)), pernode.Qualify(scope, "nodes"), channelNoun(labels[0]), labels[0])

	default:
		finding = judgeDifferentChannels(basis, channel, nodesByChannel, allChannels)
	}
	return []checks.Finding{finding}
}

// channelNoun returns "channel" or "channels", to go with a label that lists the channels of a node.
func channelNoun(label string) string {
	if strings.Contains(label, " and ") {
		return "channels"
	}
	return "channel"
}

// expectedNodeNames returns the names of the nodes that ran probes, followed by the inventory's other Carbonio nodes,
// unless --limit has left them out.
// For each node that ran no probes it also returns the finding of the ping check, which may explain why.
func expectedNodeNames(scope checks.Scope) (names []string, unreachableRefs []checks.FindingRef) {
	vantages := xslices.Map(scope.Vantages, func(vantage checks.Vantage) string { return vantage.Node })

	names = slices.Clone(vantages)
	for _, node := range scope.Topology.Nodes {
		if len(node.Components) > 0 && !slices.Contains(vantages, node.Name) && !pernode.IsExcluded(scope, node.Name) {
			names = append(names, node.Name)
			unreachableRefs = append(unreachableRefs, address.SSH(node.Name), checks.HostsEntryRef(node.Name), fault.Ref(checkid.ControlSSH, node.Name))
		}
	}
	return names, unreachableRefs
}

// judgeDifferentChannels returns the finding that names the nodes whose channels differ from the expected one, or else from
// those of the majority.
func judgeDifferentChannels(
	basis checks.Basis, channel platformChannel, nodesByChannel map[string][]string, channels []string,
) checks.Finding {
	labels := slices.Sorted(maps.Keys(nodesByChannel))
	slices.SortStableFunc(labels, func(a, b string) int {
		return cmp.Compare(len(nodesByChannel[b]), len(nodesByChannel[a]))
	})

	var remedy checks.Remedy
	if channel.isExpected {
		remedy = checks.Fixf("Keep one Carbonio entry on each node, and use the same URL with the %s channel on all nodes.",
			channelTitle(channel.name))
		if i := slices.Index(labels, channel.name); i > 0 {
			labels = slices.Concat(labels[i:i+1], labels[:i], labels[i+1:])
		}
	}

	evidence := xslices.Map(labels, func(label string) string {
		return "the " + label + " " + channelNoun(label) + " on " + listNames(nodesByChannel[label])
	})
	outliers := xslices.Map(labels[1:], func(label string) string {
		nodes := nodesByChannel[label]
		return fmt.Sprintf("%s %s Carbonio's %s %s",
			listInSentence(nodes), english.ByCount(len(nodes), "uses", "use"), label, channelNoun(label))
	})

	return mixedChannelsVerdict(channels)(basis, allNodesTarget,
		"%s, while the rest of the platform uses the %s %s", english.List(outliers), labels[0], channelNoun(labels[0])).
		Got("%s", multiline.Join(evidence)).
		Want("the same channel on all nodes").
		WithRemedy(remedy)
}
