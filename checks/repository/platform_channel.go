package repository

// All nodes must install from the same place. So a remedy that adds, enables or keeps a Carbonio entry takes the channel
// from the whole platform, and never from its own node alone.

import (
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/x/xslices"
)

// A platformChannel is the channel that a node gets if it has none, or several.
type platformChannel struct {
	// name is channelRelease or channelRC.
	name string
	// isExpected is set if the user has stated the channel.
	isExpected bool
	// isDefault is set if no entry on any node points to a channel.
	isDefault bool
	// nodeWithOwnURL is a node whose URL is not one that the manual gives, such as a mirror's. No remedy can write that.
	nodeWithOwnURL string
	// doubt is the reason why a person must confirm the channel, as a clause. It is empty if there is none.
	doubt shell.Command
	// isAwaited is set if some node does not have exactly one channel, and so gets this one from its remedy.
	isAwaited bool
	// isShared is set if the platform has several nodes.
	isShared bool
}

// choosePlatformChannel returns the channel that the user has stated, or else that of the nodes that have exactly one.
// Without such nodes, it follows the entries that are disabled or broken. Wherever that leaves a choice, it takes RELEASE.
func choosePlatformChannel(scope checks.Scope, nodes []nodeSources) platformChannel {
	chosen := platformChannel{name: channelRelease, isShared: len(scope.Topology.Nodes) > 1 || len(nodes) > 1}
	if expected := channelSetting.Value(scope); expected != "" {
		chosen.name = expected
		chosen.isExpected = true
	}

	var inUse, mentioned []string
	for _, node := range nodes {
		channels := documentedChannels(node.carbonioEntries)

		switch {
		case slices.ContainsFunc(node.carbonioEntries, chosen.rulesOut):
			// Such a node is no example for the others.
		case node.CarbonioMirror != "", slices.Equal(channels, []string{channelUnnamed}):
			chosen.nodeWithOwnURL = node.Vantage
		case len(channels) == 1:
			inUse = append(inUse, channels[0])
		case node.isFullyObserved() && node.isUbuntuOrRHEL():
			chosen.isAwaited = true
			mentioned = append(mentioned, documentedChannels(xslices.Filter(node.entries, repoEntry.isCarbonio))...)
			for _, file := range node.Files {
				mentioned = append(mentioned, documentedChannels(file.commentedEntries())...)
			}
		}
	}
	if chosen.isExpected {
		return chosen
	}

	inUse = xslices.SortedUnique(inUse)
	mentioned = xslices.SortedUnique(xslices.Filter(mentioned, func(channel string) bool { return channel != channelUnnamed }))

	switch {
	case len(inUse) > 1:
		chosen.doubt = shell.Sentencef("the other nodes use both RC and RELEASE")
	case len(inUse) == 1:
		chosen.name = inUse[0]
	case slices.Equal(mentioned, []string{channelRC}):
		chosen.name = channelRC
		fallthrough
	case slices.Contains(mentioned, channelRC):
		chosen.doubt = shell.Sentencef("an existing entry names the RC channel")
	default:
		chosen.isDefault = len(mentioned) == 0
	}

	if chosen.isShared && chosen.doubt == (shell.Command{}) && isAnyNodeUnseen(scope, nodes) {
		chosen.doubt = shell.Sentencef("not all nodes were checked")
	}
	return chosen
}

// isAnyNodeUnseen reports whether a Carbonio node may have entries that were not recorded. That includes the nodes that
// --limit has left out, and all other nodes if only one was checked.
func isAnyNodeUnseen(scope checks.Scope, nodes []nodeSources) bool {
	isSeen := map[string]bool{}
	for _, node := range nodes {
		isSeen[strings.ToLower(node.Vantage)] = node.isFullyObserved()
	}

	for _, node := range scope.Topology.Nodes {
		if len(node.Components) > 0 && !isSeen[strings.ToLower(node.Name)] {
			return true
		}
	}
	return false
}

// documentedChannels returns the distinct channels of the entries, sorted. An entry whose URL is not one that the manual
// gives counts as channelUnnamed. The playbooks compare whole URLs, so that includes plain HTTP.
func documentedChannels(entries []repoEntry) []string {
	var channels []string
	for _, entry := range entries {
		if len(entry.URIs) == 0 {
			// The parser gives up at a syntax error.
			entry.URIs = urlInTextPattern.FindAllString(entry.Raw, -1)
		}
		hasOwnURL := entry.isForeign() || slices.ContainsFunc(entry.URIs, func(uri string) bool { return strings.HasPrefix(uri, "http://") })

		for _, channel := range entry.channels() {
			if hasOwnURL || channel != channelRelease && channel != channelRC {
				channel = channelUnnamed
			}
			channels = append(channels, channel)
		}
	}
	return xslices.SortedUnique(channels)
}

// expectsRC reports whether the user has stated RC, which is lost if Ansible finds no repository and adds its own.
func (c platformChannel) expectsRC() bool { return c.isExpected && c.name == channelRC }

// findUnexpected returns a channel that the entry names although the user has stated another one, or "".
func (c platformChannel) findUnexpected(entry repoEntry) string {
	for _, channel := range entry.channels() {
		if c.isExpected && channel != "" && channel != c.name {
			return channel
		}
	}
	return ""
}

// rulesOut reports whether the entry names another channel than the user has stated.
func (c platformChannel) rulesOut(entry repoEntry) bool { return c.findUnexpected(entry) != "" }

// isOnlyChannelOf reports whether all URLs of the entry name this channel.
func (c platformChannel) isOnlyChannelOf(entry repoEntry) bool {
	return slices.Equal(entry.channels(), []string{c.name})
}

// fits reports whether enabling the entry would bring its node into line with the others.
func (c platformChannel) fits(entry repoEntry) bool {
	if c.rulesOut(entry) {
		return false
	}

	channels := documentedChannels([]repoEntry{entry})
	if c.nodeWithOwnURL != "" {
		return slices.Equal(channels, []string{channelUnnamed})
	}
	return c.isDefault || len(channels) == 0 || slices.Equal(channels, []string{c.name})
}

// describe returns the words for the repository that a remedy adds, up to the end of the sentence.
func (c platformChannel) describe() shell.Command {
	repository := shell.Sentencef("the Carbonio repository with the %s channel", strings.ToUpper(c.name))

	switch {
	case c.doubt != shell.Command{} && c.isShared:
		return shell.Sentencef("%s. Before you do, confirm that this is the right channel for all nodes, because %s.", repository, c.doubt)
	case c.doubt != shell.Command{}:
		return shell.Sentencef("%s. Before you do, confirm that this is the right channel, because %s.", repository, c.doubt)
	case c.name == channelRC && c.isShared && !c.isExpected:
		return shell.Sentencef("%s, which the other nodes use.", repository)
	}
	return shell.Sentencef("%s.", repository)
}

// copyEntryRemedy returns the remedy for a node that must get the URL of nodeWithOwnURL.
func (c platformChannel) copyEntryRemedy() checks.Remedy {
	return checks.Fixf("Add the Carbonio repository with the URL that all nodes should use. %s uses a mirror or another "+
		"custom URL. If that URL is the right one, copy the entry and the key from that node.", c.nodeWithOwnURL)
}
