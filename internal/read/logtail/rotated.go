package logtail

// This file finds and opens the files into which a log was rotated.

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/x/lazyregexp"
)

const (
	// maxRotatedFiles limits the open files of a log that is rotated very often.
	maxRotatedFiles = 100
	// maxUnpackTime limits the time for opening the rotated files. A compressed one must be unpacked to reach its end.
	maxUnpackTime = 5 * time.Second
	// A compressed file is left out if its text exceeds both alwaysUnpackedBytes, and so many times [Query.MaxBytes].
	unpackedPerByteRead = 2
	alwaysUnpackedBytes = 64 << 20
)

// rotatedSuffixPattern captures the number or the date, and the compressor's extension, in the name of a rotated file.
// Examples are mail.log.2.gz, carbonio.log-20260101.gz and mailbox.log.2026-01-01.
var rotatedSuffixPattern = lazyregexp.New(`^[-.](\d+(?:[-_.]\d+)*)(\.(?:gz|bz2|xz|lzma|lz4|lzo|zst|zip|Z))?$`)

// An Omission is the reason why a rotated file with lines of the period was not read. The values are stored.
type Omission string

// The omissions.
const (
	TooLarge   Omission = "too large"
	Unreadable Omission = "unreadable"
)

// Describe returns the omission as a clause.
func (o Omission) Describe() string {
	if o == TooLarge {
		return "the rotated file is too large to unpack"
	}
	return "the rotated file could not be read"
}

type rotatedFile struct {
	path string
	// serial is the number or the date in the name.
	serial    string
	extension string
	modified  time.Time
}

// OpenEnd opens the last endBytes of the files that may have lines of the period. The caller must close the log.
// A rotated file that cannot be read only shortens the period.
func OpenEnd(ctx context.Context, files fs.FS, query Query, endBytes int64) (*Log, error) {
	log := &Log{query: query, files: files}
	endBytes = min(endBytes, query.MaxBytes)

	var rotated []rotatedFile
	if dir, isDir := strings.CutSuffix(query.Path, "/"); !isDir {
		rotated = listRotatedFiles(files, query.Path)
	} else if rotated = listDirectory(files, dir); len(rotated) > 0 {
		query.Path, rotated = rotated[0].path, rotated[1:]
	}

	// The file is missing for a moment during a rotation, and with "nocreate" until the next line is written.
	current, err := Open(ctx, files, query.Path, endBytes)
	switch {
	case err == nil:
		log.prepend(current)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}

	log.older = rotated
	log.openRotatedFiles(ctx, endBytes)
	if len(log.tails) == 0 {
		return nil, err
	}
	return log, nil
}

func (l *Log) prepend(tail *Tail) {
	l.tails = slices.Insert(l.tails, 0, tail)
	l.isCut = tail.IsCut
}

func (l *Log) endSize() (size int64) {
	for _, tail := range l.tails {
		size += tail.Size()
	}
	return size
}

func (l *Log) openRotatedFiles(ctx context.Context, endBytes int64) {
	timeout := maxUnpackTime
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/3)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for !l.isCut {
		older, found := l.openOlder()
		if !found {
			return
		}

		tail, err := newTail(ctx, older.file, older.info, endBytes-l.endSize())
		if err != nil {
			l.omit(err)
			return
		}
		l.prepend(tail)
	}
}

// omit ends the log at a rotated file that could not be read because of err.
func (l *Log) omit(err error) {
	l.isCut = true
	l.omission = Unreadable
	if errors.Is(err, errTooLarge) {
		l.omission = TooLarge
	}
}

// openOlder opens the next rotated file that may have lines of the period. If there is none, it records why.
func (l *Log) openOlder() (_ span, found bool) {
	if len(l.older) == 0 {
		return span{}, false
	}
	file := l.older[0]
	l.older = l.older[1:]

	if l.query.Period == 0 || file.modified.Before(l.query.since()) {
		l.isWhole = true
		return span{}, false
	}

	if l.opened++; l.opened > maxRotatedFiles {
		l.isCut = true
		return span{}, false
	}
	if file.extension != "" && file.extension != ".gz" {
		l.omit(errors.ErrUnsupported)
		return span{}, false
	}

	whole, err := openSpan(l.files, file.path, max(unpackedPerByteRead*l.query.MaxBytes, alwaysUnpackedBytes))
	if err != nil {
		l.omit(err)
	}
	return whole, err == nil
}

// listRotatedFiles returns the rotated files of a log, from the newest to the oldest.
func listRotatedFiles(files fs.FS, logPath string) []rotatedFile {
	dir, name := path.Split(logPath)
	entries, _ := fs.ReadDir(files, path.Clean(strings.TrimPrefix(dir, "/"))) // The current file is useful alone.

	var rotated []rotatedFile
	for _, entry := range entries {
		suffix, isOfLog := strings.CutPrefix(entry.Name(), name)
		match := rotatedSuffixPattern.FindStringSubmatch(suffix)
		if !isOfLog || match == nil {
			continue
		}

		// While a file is being compressed, it exists twice. The entries are sorted, so the complete one comes first.
		file := rotatedFile{path: dir + entry.Name(), serial: match[1], extension: match[2]}
		isCopy := len(rotated) > 0 && rotated[len(rotated)-1].serial == file.serial
		if info, err := entry.Info(); err == nil && !isCopy {
			file.modified = info.ModTime()
			rotated = append(rotated, file)
		}
	}

	slices.SortStableFunc(rotated, compareAge)
	return rotated
}

// listDirectory returns the files of a directory, from the newest to the oldest.
func listDirectory(files fs.FS, dir string) []rotatedFile {
	entries, _ := fs.ReadDir(files, strings.TrimPrefix(dir, "/")) // Opening the directory as a file then fails too.

	var listed []rotatedFile
	for _, entry := range slices.Backward(entries) {
		if info, err := entry.Info(); err == nil {
			listed = append(listed, rotatedFile{path: path.Join(dir, entry.Name()), modified: info.ModTime()})
		}
	}
	slices.SortStableFunc(listed, func(a, b rotatedFile) int { return b.modified.Compare(a.modified) })
	return listed
}

// compareAge puts the newer file first. The names decide if they can, because copying a file changes its time.
func compareAge(a, b rotatedFile) int {
	const maxNumberLength = 3

	switch {
	case len(a.serial) <= maxNumberLength && len(b.serial) <= maxNumberLength:
		return cmp.Or(len(a.serial)-len(b.serial), strings.Compare(a.serial, b.serial))
	case len(a.serial) == len(b.serial):
		return strings.Compare(b.serial, a.serial)
	}
	return b.modified.Compare(a.modified)
}
