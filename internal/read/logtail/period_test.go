package logtail

import (
	"bytes"
	"compress/gzip"
	"io/fs"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var now = time.Date(2026, 1, 2, 6, 30, 0, 0, time.UTC)

func ago(minutes int) time.Time { return now.Add(-time.Duration(minutes) * time.Minute) }

// logFile returns a file with a line of 24 bytes for each age, in minutes. The line's text is its age.
func logFile(ages ...int) *fstest.MapFile {
	file := &fstest.MapFile{ModTime: ago(1)}
	for _, age := range ages {
		file.Data = append(file.Data, ago(age).Format(time.DateTime)+" "+strconv.Itoa(1000 + age)[1:]+"\n"...)
		file.ModTime = ago(age)
	}
	return file
}

func packed(file *fstest.MapFile) *fstest.MapFile {
	var data bytes.Buffer
	writer := gzip.NewWriter(&data)
	_, _ = writer.Write(file.Data)
	_ = writer.Close()
	return &fstest.MapFile{Data: data.Bytes(), ModTime: file.ModTime}
}

func readLastHour(t *testing.T, files fs.FS, path string, maxBytes int64) (string, Coverage, error) {
	t.Helper()
	query := Query{Path: path, Now: now, Period: time.Hour, MaxBytes: maxBytes, CutStamp: NewStampCutter(time.DateTime)}

	var lines []string
	coverage, err := Read(t.Context(), files, query, func(line Line) { lines = append(lines, strings.TrimSpace(line.Rest)) })
	return strings.Join(lines, " "), coverage, err
}

func TestPeriodIsReadAcrossRotatedFiles(t *testing.T) {
	halfWritten := packed(logFile(70, 50))
	halfWritten.Data = halfWritten.Data[:20]

	copied := logFile(70, 50)
	copied.ModTime = now

	withTrace := logFile(70)
	withTrace.Data = append(withTrace.Data, "old\n"+string(logFile(9).Data)+"new\n"...)
	withTrace.ModTime = ago(9)

	for name, test := range map[string]struct {
		files         fstest.MapFS
		lines, period string
		isCut         bool
	}{
		"numbered": {
			fstest.MapFS{"log": logFile(9), "log.1": logFile(20), "log.2.gz": packed(logFile(30)), "log.10.gz": packed(logFile(70, 50))},
			"050 030 020 009", "hour", false,
		},
		"dated": {
			fstest.MapFS{"log": logFile(), "log-20260102": logFile(20), "log-20260101.gz": packed(copied)}, "050 020", "hour", false,
		},
		"by log4j":       {fstest.MapFS{"log": logFile(9), "log.2026-01-01.gz": packed(logFile(70, 50))}, "050 009", "hour", false},
		"quiet":          {fstest.MapFS{"log": logFile(), "log.1.xz": logFile(300)}, "", "hour", false},
		"new":            {fstest.MapFS{"log": logFile(9), "log.1.bak": logFile(20), "login.1": logFile(20)}, "009", "9 minutes", false},
		"not yet made":   {fstest.MapFS{"log.1": logFile(70, 9)}, "009", "hour", false},
		"being packed":   {fstest.MapFS{"log": logFile(9), "log.1": logFile(70, 50), "log.1.gz": halfWritten}, "050 009", "hour", false},
		"damaged":        {fstest.MapFS{"log": logFile(9), "log.1.gz": halfWritten, "log.2": logFile(55)}, "009", "9 minutes", true},
		"xz":             {fstest.MapFS{"log": logFile(9), "log.1.xz": logFile(20), "log.2": logFile(55)}, "009", "9 minutes", true},
		"over the limit": {fstest.MapFS{"log": logFile(4, 3, 2), "log.1": logFile(8, 7, 6, 5)}, "006 005 004 003 002", "6 minutes", true},
		"a stack trace":  {fstest.MapFS{"log": withTrace}, "009 new", "hour", false},
	} {
		lines, coverage, err := readLastHour(t, test.files, "/log", 130)
		require.NoError(t, err, name)
		assert.Equal(t, test.lines, lines, name)
		assert.Equal(t, test.period, coverage.FormatPeriod(now, time.Hour), name)
		assert.Equal(t, test.isCut, coverage.IsCut, name)
	}
}

func TestDirectoryIsOneLog(t *testing.T) {
	files := fstest.MapFS{"pg/Fri": logFile(9), "pg/Thu": logFile(70, 50), "pg/Wed": logFile(900)}
	lines, _, err := readLastHour(t, files, "/pg/", 999)
	require.NoError(t, err)
	assert.Equal(t, "050 009", lines)

	_, _, err = readLastHour(t, files, "/log", 999)
	require.ErrorIs(t, err, fs.ErrNotExist)
}

func TestCopiedLogDoesNotSeemRecent(t *testing.T) {
	for modified, want := range map[int]string{3: "", 10: "310"} {
		file := logFile(310)
		file.ModTime = ago(modified)

		lines, _, err := readLastHour(t, fstest.MapFS{"log": file}, "/log", 999)
		require.NoError(t, err)
		assert.Equal(t, want, lines, "modified %d minutes ago", modified)
	}
}

func TestEndOfALargeCompressedFile(t *testing.T) {
	log := strings.Repeat("some line\n", 450_000) + "last\n"
	tail, err := Open(t.Context(), fstest.MapFS{"log.gz": packed(&fstest.MapFile{Data: []byte(log)})}, "log.gz", 1_500_005)
	require.NoError(t, err)
	defer tail.Close()

	text, err := tail.Text()
	require.NoError(t, err)
	assert.True(t, strings.HasSuffix(log, text))
	assert.Len(t, text, 1_500_005)
}

func FuzzRead(f *testing.F) {
	f.Add(logFile(9).Data, packed(logFile(70, 50)).Data)

	f.Fuzz(func(t *testing.T, current, rotated []byte) {
		files := fstest.MapFS{"log": {Data: current, ModTime: now}, "log.1.gz": {Data: rotated, ModTime: now}}
		if _, coverage, err := readLastHour(t, files, "/log", 99); err == nil {
			assert.False(t, coverage.Start.Before(ago(60)))
		}
	})
}
