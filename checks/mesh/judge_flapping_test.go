package mesh

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/internal/read/journal"
)

func TestMembersThatFailTogetherAreCountedTogether(t *testing.T) {
	// An event is a time, its kind, and the member.
	tests := map[string]memberFailureCounts{
		"0s Failed b, 30s Failed a, 80s Failed c":                           {"a b c": 1},
		"0s Failed a, 600s Failed b":                                        {"a": 1, "b": 1},
		"0s Failed a, 10s Join a, 20s Failed b":                             {"a": 1, "b": 1},
		"0s Failed a, 5s Failed b, 9s Join a, 20s Failed b, 25s Failed a":   {"a b": 2},
		"0s Failed a, 5s Join new, 9s Failed b, 900s Join a, 990s Failed a": {"a b": 1, "a": 1},
	}

	for events, want := range tests {
		var entries []journal.Entry
		for event := range strings.SplitSeq(events, ", ") {
			fields := strings.Fields(event)
			offset, _ := time.ParseDuration(fields[0])
			entries = append(entries, journal.Entry{
				At:   time.Unix(0, 0).Add(offset),
				Text: "agent.client.serf.lan: serf: EventMember" + fields[1] + ": " + fields[2] + " 10.0.0.1\n",
			})
		}
		assert.Equal(t, want, countMemberFailures(entries), events)
	}
}
