package logtail

import (
	"strings"
	"time"
)

// A StampCutter splits a line into its time and the rest. now helps to complete a time without a year.
type StampCutter func(text string, now time.Time) (stamp Stamp, rest string, ok bool)

// NewStampCutter returns the cutter for a time that has no zone and a fixed width, such as "2006/01/02 15:04:05".
func NewStampCutter(layout string) StampCutter {
	return func(text string, _ time.Time) (Stamp, string, bool) {
		width := min(len(layout), len(text))
		wall, err := time.Parse(layout, text[:width])
		return Stamp{Time: wall}, text[width:], err == nil
	}
}

// CutSyslogStamp splits a line of rsyslog into its time and the rest. The rsyslog of Ubuntu 24.04 writes times as in
// RFC 3339. Older versions of Ubuntu, and RHEL, write the local time without a zone and a year.
func CutSyslogStamp(text string, now time.Time) (stamp Stamp, rest string, ok bool) {
	if len(text) <= len(time.Stamp) {
		return Stamp{}, "", false
	}
	if text[0] >= '0' && text[0] <= '9' {
		word, rest, _ := strings.Cut(text, " ")
		at, err := time.Parse(time.RFC3339, word)
		return Stamp{Time: at, HasZone: true}, rest, err == nil
	}

	// The year is the latest that is possible in any zone.
	wall, err := time.Parse(time.Stamp, text[:len(time.Stamp)])
	latest := now.UTC().Add(48 * time.Hour)
	year := latest.Year()
	if wall.AddDate(year, 0, 0).After(latest) {
		year--
	}
	return Stamp{Time: wall.AddDate(year, 0, 0)}, text[len(time.Stamp)+1:], err == nil
}
