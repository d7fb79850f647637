package logtail

// This file dates the lines of a log whose times have no zone.
//
// The node's setting does not show the zone of a log, because a daemon keeps the zone that it started with, or has one
// of its own. But the last line was written when the file was last modified, and each line before the next one.

import (
	"slices"
	"time"
)

const (
	// maxWriteDelay is how much older than the file's modification time its last line may be, and still show the zone.
	maxWriteDelay = 14 * time.Minute
	// maxGuessDelay replaces maxWriteDelay for a zone that only the modification time suggests. It is short, because
	// copying a file changes that time too, and some zone would then often fit by chance.
	maxGuessDelay = 90 * time.Second
	// maxLead is how much later than the file's modification time its last line may be.
	maxLead = time.Minute
	// minJump is the smallest step back in a log's times that is taken for a change of the zone or the clock.
	minJump = 10 * time.Minute
	// comparedLines is the number of later lines that must all show such a step. A single line may have been delayed.
	comparedLines = 3
)

// fractionalOffsets are the offsets from UTC, in minutes, of the zones in the tz database that are not whole hours.
var fractionalOffsets = []int{-570, -210, -150, 210, 270, 330, 345, 390, 525, 570, 630, 765, 825}

// A Stamp is the time at the start of a line.
type Stamp struct {
	// Time is the instant if HasZone is set. Otherwise it is the time on the writer's clock, labelled as UTC.
	Time    time.Time
	HasZone bool
}

// A Clock holds the evidence for the zone of a log.
type Clock struct {
	// LastLine is the stamp of the last line that has one, whoever wrote it.
	LastLine Stamp
	// Modified is the file's modification time.
	Modified time.Time
	// Local is the node's zone. It applies if there is no better evidence.
	Local *time.Location
}

// Date returns the instant of each stamp. The stamps are those of one writer, in the order of the file.
//
// The instant is zero for a line that was stamped while the clock was ahead. It is also zero for all stamps without a
// zone if no zone agrees with the evidence.
//
// A change to a zone further east looks like a pause. Unless it is the start of the node's summer time, the earlier
// lines therefore seem older than they are.
func (c Clock) Date(stamps []Stamp) []time.Time {
	times := make([]time.Time, len(stamps))
	last := -1
	for i, stamp := range stamps {
		if stamp.HasZone {
			times[i] = stamp.Time
		} else {
			last = i
		}
	}
	if last < 0 {
		return times
	}
	offset, isKnown := c.findOffset(stamps[last].Time)
	if !isKnown {
		return times
	}

	// jump is the last step back that the loop has passed.
	var jump struct {
		index             int
		size, laterOffset time.Duration
	}
	for i, next := last, last; i >= 0; i-- {
		if stamps[i].HasZone {
			continue
		}
		wall := stamps[i].Time

		// A step forward that the later step back undoes means that the lines between the two are from the future.
		if jump.size > 0 && stamps[next].Time.Sub(wall) > max(jump.size-minJump, minJump) {
			clear(times[i+1 : jump.index+1])
			offset = jump.laterOffset
			jump.size = 0
		}

		followsNode := !times[next].IsZero() && offset == c.localOffset(times[next])
		if followsNode {
			offset = c.localOffset(wall.Add(-offset))
		}

		later := latest(times[i+1 : min(i+1+comparedLines, len(times))])
		if lead := wall.Add(-offset).Sub(later); !later.IsZero() && lead >= minJump {
			jump.index, jump.size, jump.laterOffset = i, lead, offset
			offset = offsetBeforeJump(wall, times[i+1], offset, lead)
			if followsNode && offset == c.localOffset(wall.Add(-offset)) {
				jump.size = 0 // The node's summer time has ended.
			}
		}

		times[i] = wall.Add(-offset)
		next = i
	}
	return times
}

// A datedStamp is a stamp with the instant that [Clock.Date] has found for it.
type datedStamp struct {
	Stamp
	at time.Time
}

// dateEarlier returns the instant of a stamp that comes before d in the log, if the writer has kept its zone.
func (d datedStamp) dateEarlier(stamp Stamp, local *time.Location) time.Time {
	if stamp.HasZone {
		return stamp.Time
	}

	offset := d.Time.Sub(d.at)
	if d.HasZone {
		offset = offsetOf(d.Time)
	}
	if offset == offsetOf(d.at.In(local)) {
		offset = offsetOf(stamp.Time.Add(-offset).In(local)) // The node's summer time may have begun or ended.
	}

	if at := stamp.Time.Add(-offset); at.Before(d.at) {
		return at
	}
	return d.at
}

// findOffset returns the offset from UTC of the writer's last stamp without a zone.
func (c Clock) findOffset(wall time.Time) (offset time.Duration, isKnown bool) {
	local := c.localOffset(wall.Add(-c.localOffset(wall)))
	if c.Modified.IsZero() {
		return local, true
	}

	// The last line may be that of another host, in another zone. So the node's zone comes first if it fits.
	if current := c.localOffset(c.Modified); fitsOffset(wall, c.Modified, current, maxWriteDelay) {
		return current, true
	}

	candidates := []time.Duration{local}
	if c.LastLine.HasZone {
		candidates = slices.Insert(candidates, 0, offsetOf(c.LastLine.Time))
	} else if shown, found := findFittingOffset(c.LastLine.Time, c.Modified, maxGuessDelay); found {
		candidates = slices.Insert(candidates, 0, shown)
	}

	for _, candidate := range candidates {
		if wall.Add(-candidate).Sub(c.Modified) < minJump {
			return candidate, true
		}
	}
	return 0, false
}

func (c Clock) localOffset(at time.Time) time.Duration { return offsetOf(at.In(c.Local)) }

func offsetOf(at time.Time) time.Duration {
	_, seconds := at.Zone()
	return time.Duration(seconds) * time.Second
}

// offsetBeforeJump returns the offset of a line that the offset of the next line would put ahead of that line.
func offsetBeforeJump(wall, next time.Time, nextOffset, lead time.Duration) time.Duration {
	if offset, found := findFittingOffset(wall, next, maxWriteDelay); found {
		return offset
	}
	return nextOffset + lead.Truncate(time.Hour) + time.Hour
}

// findFittingOffset returns the offset of an existing zone that puts a line just before the given instant.
func findFittingOffset(wall, writtenBy time.Time, maxDelay time.Duration) (offset time.Duration, found bool) {
	const westmost, eastmost = -12 * time.Hour, 14 * time.Hour

	for offset := westmost; offset <= eastmost; offset += 15 * time.Minute {
		exists := offset%time.Hour == 0 || slices.Contains(fractionalOffsets, int(offset.Minutes()))
		if exists && fitsOffset(wall, writtenBy, offset, maxDelay) {
			return offset, true
		}
	}
	return 0, false
}

func fitsOffset(wall, writtenBy time.Time, offset, maxDelay time.Duration) bool {
	delay := writtenBy.Sub(wall.Add(-offset))
	return -maxLead <= delay && delay < maxDelay
}

// latest returns the latest of the times, or zero if there are none.
func latest(times []time.Time) time.Time {
	if len(times) == 0 {
		return time.Time{}
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
