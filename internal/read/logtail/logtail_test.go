package logtail

import (
	"bytes"
	"compress/gzip"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTailStartsAtALineAndKnowsWhetherItIsCut(t *testing.T) {
	const log = "one\ntwo\nthree\n"

	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	_, err := writer.Write([]byte(log))
	require.NoError(t, err)
	require.NoError(t, writer.Close())
	files := fstest.MapFS{"log": {Data: []byte(log)}, "log.gz": {Data: packed.Bytes()}}

	for maxBytes, want := range map[int64]string{99: log, 14: log, 13: "two\nthree\n", 10: "two\nthree\n", 9: "three\n", 3: ""} {
		for name := range files {
			tail, err := Open(t.Context(), files, "/"+name, maxBytes)
			require.NoError(t, err)

			text, err := tail.Text()
			require.NoError(t, err)
			assert.Equal(t, want, text, "%d bytes of %s", maxBytes, name)
			assert.Equal(t, want != log, tail.IsCut, "%d bytes of %s", maxBytes, name)
			tail.Close()
		}
	}
}

func TestRestOfALongLineIsNoLine(t *testing.T) {
	long := strings.Repeat("x", MaxLineBytes)
	tail, err := Open(t.Context(), fstest.MapFS{"log": {Data: []byte(long + "forged\r\nlast")}}, "log", 1<<20)
	require.NoError(t, err)
	defer tail.Close()

	var lines []string
	require.NoError(t, tail.Scan(t.Context(), func(line string) { lines = append(lines, line) }))
	assert.Equal(t, []string{long, "last"}, lines)
}

func TestPipeIsNotOpened(t *testing.T) {
	_, err := Open(t.Context(), fstest.MapFS{"log": {Mode: fs.ModeNamedPipe}}, "log", 1)
	require.ErrorIs(t, err, ErrNotRegular)
}

func loadZone(t *testing.T, name string) *time.Location {
	t.Helper()
	zone, err := time.LoadLocation(name)
	require.NoError(t, err)
	return zone
}

func stampIn(zone *time.Location, at time.Time) Stamp {
	return Stamp{Time: at.UTC().Add(offsetOf(at.In(zone)))}
}

func TestLinesAreDatedWhateverTheZones(t *testing.T) {
	springChange := time.Date(2026, 3, 29, 1, 0, 0, 0, time.UTC)
	autumnChange := time.Date(2026, 10, 25, 1, 0, 0, 0, time.UTC)
	summerDay := time.Date(2026, 7, 1, 0, 0, 0, 0, time.UTC)

	for name, test := range map[string]struct {
		change              time.Time
		before, after, node string
	}{
		"the node has moved west":         {summerDay, "UTC", "UTC", "America/New_York"},
		"the node has moved east":         {summerDay, "UTC", "UTC", "Europe/Rome"},
		"half an hour":                    {summerDay, "Asia/Kolkata", "Asia/Kolkata", "Asia/Karachi"},
		"a quarter of an hour":            {summerDay, "Asia/Kathmandu", "Asia/Kathmandu", "Asia/Kolkata"},
		"the date line":                   {summerDay, "Pacific/Kiritimati", "Pacific/Kiritimati", "Pacific/Honolulu"},
		"the writer restarts in the west": {summerDay, "Asia/Kolkata", "America/New_York", "America/New_York"},
		"summer time starts":              {springChange, "Europe/Rome", "Europe/Rome", "Europe/Rome"},
		"summer time ends":                {autumnChange, "Europe/Rome", "Europe/Rome", "Europe/Rome"},
		"only the writer's summer ends":   {autumnChange, "Europe/Rome", "Europe/Rome", "UTC"},
	} {
		before, after := loadZone(t, test.before), loadZone(t, test.after)

		for _, sinceChange := range []time.Duration{20 * time.Minute, 50 * time.Minute, 3 * time.Hour} {
			var stamps []Stamp
			var want []time.Time
			for at := test.change.Add(-3*time.Hour - time.Minute); at.Before(test.change.Add(sinceChange)); at = at.Add(4 * time.Minute) {
				zone := after
				if at.Before(test.change) {
					zone = before
				}
				stamps = append(stamps, stampIn(zone, at))
				want = append(want, at)
			}

			clock := Clock{LastLine: stamps[len(stamps)-1], Modified: want[len(want)-1].Add(time.Second), Local: loadZone(t, test.node)}
			assert.Equal(t, want, clock.Date(stamps), "%s, %s ago", name, sinceChange)
		}
	}
}

func TestUnusualStamps(t *testing.T) {
	const undated = 9999
	modified := time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)

	// The times are minutes after the file was modified.
	for name, test := range map[string]struct{ stamps, want []int }{
		"a pause of one hour":         {[]int{-121, -61, -1}, []int{-121, -61, -1}},
		"a delayed line":              {[]int{-4, -3, -300, -1}, []int{-4, -3, -300, -1}},
		"the clock was ahead":         {[]int{-9, -8, 200, 201, -2, -1}, []int{-9, -8, undated, undated, -2, -1}},
		"the file was touched":        {[]int{-91, -90}, []int{-91, -90}},
		"no zone explains the future": {[]int{-1, 90}, []int{undated, undated}},
	} {
		var stamps []Stamp
		for _, minutes := range test.stamps {
			stamps = append(stamps, Stamp{Time: modified.Add(time.Duration(minutes) * time.Minute)})
		}

		var got []int
		for _, at := range (Clock{LastLine: stamps[len(stamps)-1], Modified: modified, Local: time.UTC}).Date(stamps) {
			if at.IsZero() {
				got = append(got, undated)
			} else {
				got = append(got, int(at.Sub(modified).Minutes()))
			}
		}
		assert.Equal(t, test.want, got, name)
	}
}
