package repository

import (
	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
)

// withChannels adds the node's channels, unless an unread file may hold another one.
func (n nodeSources) withChannels(finding checks.Finding) checks.Finding {
	if n.incompleteReason != "" {
		return finding
	}
	return summary.With(finding, n.channelsInUse())
}

// summarize returns a line such as "RELEASE channel".
func summarize(subject summary.Subject) string {
	line := summary.Read[[]string](subject, mixedChannelsCheck).Common(describeChannels)

	expected := channelSetting.Value(subject.Scope)
	if expected != "" && line != "" && subject.HasProblem(channelCheck) && line != describeChannels([]string{expected}) {
		return line + ", but " + channelTitle(expected) + " is expected"
	}
	return line
}

func describeChannels(channels []string) string {
	if len(channels) == 0 {
		return "no channel"
	}

	names := xslices.Map(channels, channelTitle)
	return listInSentence(names) + english.ByCount(len(names), " channel", " channels")
}
