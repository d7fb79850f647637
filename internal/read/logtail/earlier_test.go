package logtail

import (
	"encoding/binary"
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const lineBytes = 100

// linesBetween returns a file with a line of lineBytes for each second, which names its age in seconds.
func linesBetween(end time.Time, oldest, newest int) *fstest.MapFile {
	file := &fstest.MapFile{}
	for age := oldest; age > newest; age-- {
		file.ModTime = end.Add(-time.Duration(age) * time.Second)
		file.Data = fmt.Appendf(file.Data, "%s %79d\n", file.ModTime.Format(time.DateTime), age)
	}
	return file
}

func TestLinesBeforeTheEndAreReadOnceAndInOrder(t *testing.T) {
	// The summer time has begun four hours ago.
	end := time.Date(2026, time.March, 29, 7, 0, 0, 0, loadZone(t, "Europe/Rome"))
	lines := func(oldest, newest int) *fstest.MapFile { return linesBetween(end, oldest, newest) }

	damaged := packed(lines(30_000, 20_000))
	clear(damaged.Data[10:40])
	huge := packed(lines(30_000, 20_000))
	huge.Data = binary.LittleEndian.AppendUint32(append(huge.Data, make([]byte, 1<<20)...), 100<<20)
	truncated := packed(lines(30_000, 20_000))
	truncated.Data[len(truncated.Data)-1] = 0xff
	omissions := map[string]Omission{"too large to unpack": TooLarge, "truncated": Unreadable}

	for name, test := range map[string]struct {
		files          fstest.MapFS
		maxLines, want int
		isCut          bool
	}{
		"one file":              {fstest.MapFS{"log": lines(30_000, 0)}, 99_000, 30_000, false},
		"another zone":          {fstest.MapFS{"log": linesBetween(end.UTC(), 30_000, 0)}, 99_000, 30_000, false},
		"older than the period": {fstest.MapFS{"log": lines(40_000, 0)}, 38_000, 36_000, false},
		"over the limit":        {fstest.MapFS{"log": lines(30_000, 0)}, 25_000, 25_000, true},
		"just rotated":          {fstest.MapFS{"log": lines(9, 0), "log.1.gz": packed(lines(30_000, 9))}, 99_000, 30_000, false},
		"three files": {
			fstest.MapFS{"log": lines(15_000, 0), "log.1": lines(20_000, 15_000), "log.2.gz": packed(lines(30_000, 20_000))}, 99_000, 30_000, false,
		},
		"cut in a packed file": {fstest.MapFS{"log": lines(20_000, 0), "log.1.gz": packed(lines(30_000, 20_000))}, 25_000, 25_000, true},
		"damaged":              {fstest.MapFS{"log": lines(20_000, 0), "log.1.gz": damaged}, 99_000, 20_000, true},
		"too large to unpack":  {fstest.MapFS{"log": lines(20_000, 0), "log.1.gz": huge}, 99_000, 20_000, true},
		"truncated":            {fstest.MapFS{"log": lines(20_000, 0), "log.1.gz": truncated}, 99_000, 20_000, true},
	} {
		query := Query{Path: "/log", Now: end, Period: 10 * time.Hour, MaxBytes: int64(test.maxLines * lineBytes), CutStamp: NewStampCutter(time.DateTime)}

		next, wrong := test.want, 0
		coverage, err := Read(t.Context(), test.files, query, func(line Line) {
			if strings.TrimSpace(line.Rest) != strconv.Itoa(next) || end.Sub(line.At) != time.Duration(next)*time.Second {
				wrong++
			}
			next--
		})
		require.NoError(t, err, name)
		assert.Zero(t, next, name)
		assert.Zero(t, wrong, name)
		assert.Equal(t, Coverage{end.Add(-time.Duration(test.want) * time.Second).UTC(), test.isCut, omissions[name]}, coverage, name)
	}
}

// docs/reference/limits.md states this size.
func TestCompressedFileIsOpenedUpToItsLimit(t *testing.T) {
	const limit = 64 << 20

	for size, want := range map[int]Omission{limit: "", limit + 1: TooLarge} {
		older := linesBetween(now, 20, 10)
		padding := strings.Repeat("\n", size-len(older.Data))
		older.Data = append([]byte(padding), older.Data...)
		files := fstest.MapFS{"log": linesBetween(now, 10, 0), "log.1.gz": packed(older)}

		// The simulated clock keeps a busy machine from reaching maxUnpackTime.
		synctest.Test(t, func(t *testing.T) {
			log, err := OpenEnd(t.Context(), files, Query{Path: "/log", Now: now, Period: time.Hour, MaxBytes: 16 << 20}, 1<<20)
			require.NoError(t, err)
			defer log.Close()

			assert.Equal(t, want, log.omission, "%d bytes", size)
		})
	}
}

// docs/reference/limits.md states this size, which only a query for a whole day's mail log can reach.
func TestStreamIsSkippedUpToItsLimit(t *testing.T) {
	const limit = 512 << 20

	for size, want := range map[int64]error{limit - 1: nil, limit: errTooLarge} {
		_, _, err := readLastBytes(t.Context(), io.LimitReader(endlessStream{}, size), 1<<20)
		assert.ErrorIs(t, err, want, "%d bytes", size)
	}
}

type endlessStream struct{}

func (endlessStream) Read(buffer []byte) (int, error) { return len(buffer), nil }
