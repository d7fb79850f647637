package timeouts

import (
	"maps"
	"slices"
)

// BestReplies holds the best reply of each program of one machine, by its unit.
type BestReplies map[string]Reply

// Add takes a reply into account, unless its unit is unknown.
func (r BestReplies) Add(unit string, reply Reply) {
	if unit != "" {
		r[unit] = max(r[unit], reply)
	}
}

// IsFrozen reports whether a program has kept its clients waiting and answered none, while another program has answered.
// If none has, the machine's load may have held up our own probes.
func (r BestReplies) IsFrozen(unit string) bool {
	return r[unit] == AcceptedInVain && slices.Contains(slices.Collect(maps.Values(r)), Answered)
}
