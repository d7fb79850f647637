package output

// This file replaces the outputs of a run that has ended without a report. A CI server or a monitoring system would
// otherwise read the file of an earlier run, which may be green.

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/safepath"
	"carbonio-check/report"
	"carbonio-check/s3bench"
)

const (
	// PreviousSuffix is added to the name of an earlier file that is kept.
	PreviousSuffix = ".previous"
	// maxRecognisedBytes is how much of a file is read to tell whether it is ours.
	maxRecognisedBytes = 1 << 20

	verdictPattern = `((NOT )?(READY|FIT TO UPGRADE to [\d.]+)|PASSED|FAILED|UNDETERMINED|IN MAINTENANCE|NOTHING CHECKED)`
	notRunPattern  = `carbonio-check could not run: `
)

// A notRunFormat describes how a run without a report ends in one format.
type notRunFormat struct {
	// write is nil if the format has no place for a message.
	write func(report.NotRun, io.Writer) error
	// ownPattern matches what this or an earlier release has written in the format, including the output of write.
	ownPattern *lazyregexp.Regexp
	// keptPattern matches the files that diff or judge can read, which are worth keeping. It may be nil.
	keptPattern *lazyregexp.Regexp
}

var bundlePattern = lazyregexp.New(`^carbonio-check-\d{8}-\d{6}/report\.txt\x00`)

// notRunFormats holds the formats of all commands by name.
var notRunFormats = map[string]notRunFormat{
	"tty": {
		write: report.NotRun.WriteText,
		// With --brief or --changes there is no title, but each report has the verdict and then the duration.
		ownPattern: lazyregexp.New(`^` + notRunPattern + `|^S3 benchmark of bucket |(?ms:^` + verdictPattern + `[: ].*  \d+\.\d s(, interrupted)?$)`),
	},
	"json": {
		write:       report.NotRun.WriteJSON,
		ownPattern:  lazyregexp.New(`^\{\s*"schema":\s*"carbonio-check/(report|s3bench|s3bench-together|not-run)/`),
		keptPattern: lazyregexp.New(`^\{\s*"schema":\s*"carbonio-check/(report|s3bench|s3bench-together)/`),
	},
	"junit": {
		write:      report.NotRun.WriteJUnit,
		ownPattern: lazyregexp.New(`^<\?xml .*\n<testsuites name="carbonio-check" `),
	},
	"html": {
		write:      report.NotRun.WriteHTML,
		ownPattern: lazyregexp.New(`^<!doctype html>\n(.*\n){1,9}<title>.* · carbonio-check</title>`),
	},
	"markdown": {
		write:      report.NotRun.WriteMarkdown,
		ownPattern: lazyregexp.New(`^\*\*(` + verdictPattern + `|COULD NOT RUN)\*\*(?s:.*)\ncarbonio-check `),
	},
	"github": {
		write:      report.NotRun.WriteGitHub,
		ownPattern: lazyregexp.New(`^(::(error|warning) title=(?s:.*)\n)?::(notice|error) title=carbonio-check::`),
	},
	"nagios": {
		write:      report.NotRun.WriteNagios,
		ownPattern: lazyregexp.New(`^[A-Z]+ - (` + notRunPattern + `|.* \| causes=\d+;;0 failed=)`),
	},
	"checkmk": {
		write:      report.NotRun.WriteCheckmk,
		ownPattern: lazyregexp.New(`^<<<local:sep\(0\)>>>\ncached\(.*\) \d "Carbonio" - `),
	},
	"prometheus": {
		write:      report.NotRun.WritePrometheus,
		ownPattern: lazyregexp.New(`^(# .*\n)?# HELP carbonio_check_info `),
	},
	"playbook": {
		write:      report.NotRun.WritePlaybook,
		ownPattern: lazyregexp.New(`^# (Fixes for what carbonio-check |` + notRunPattern + `)`),
	},
	"script": {
		write:      report.NotRun.WriteScript,
		ownPattern: lazyregexp.New(`^#!/bin/bash\n# carbonio-check wrote this script `),
	},
	"csv": {
		write: func(notRun report.NotRun, w io.Writer) error {
			return s3bench.WriteCSVWithoutResult(w, notRun.String())
		},
		ownPattern: lazyregexp.New(`^node,endpoint,bucket,started,op,size,threads,rate,`),
	},
	"bundle": {ownPattern: bundlePattern, keptPattern: bundlePattern},
}

// WriteNotRun writes notRun in the named format. It writes nothing if there is no such format.
func WriteNotRun(w io.Writer, formatName string, notRun report.NotRun) error {
	if write := notRunFormats[formatName].write; write != nil {
		return write(notRun, w)
	}
	return nil
}

// A WatchedFile is an output file as it was before the run.
type WatchedFile struct {
	path       string
	formatName string
	// before is nil if the file did not exist.
	before os.FileInfo
}

// Watch notes the present state of the file to which the run is to write the named format.
func Watch(formatName, path string) WatchedFile {
	before, _ := os.Stat(path)
	return WatchedFile{path: path, formatName: formatName, before: before}
}

// ReplaceWith writes notRun to the file, or else removes the file. It returns an error if an earlier report stays.
//
// The command line may be mistyped, so the file must be missing, empty, or our own in this format. It must be no input,
// and nobody must have written it since [Watch].
func (f WatchedFile) ReplaceWith(notRun report.NotRun, isInput func(path string) bool) error {
	format, isKnown := notRunFormats[f.formatName]
	if !isKnown || isInput(f.path) || f.hasChanged() {
		return nil
	}

	place, err := safepath.Locate(f.path)
	if err != nil {
		return nil //nolint:nilerr // No run can have written a report there.
	}
	defer place.Close()

	earlier, isReplaceable := format.readReplaceable(place)
	if !isReplaceable {
		return nil
	}

	// The new file is opened first, because it takes its mode and group from the earlier one.
	file, err := openFile(f.path, isWorldReadable(f.formatName))
	if err == nil {
		defer file.discard()
	}

	if format.keptPattern != nil && format.keptPattern.Match(earlier) && !isInput(place.Path()+PreviousSuffix) {
		format.keepAsPrevious(place)
	}
	if err == nil && format.write != nil && format.write(notRun, file.handle) == nil && file.commit() == nil {
		return nil
	}

	if err := remove(place); err != nil && len(earlier) > 0 {
		return fmt.Errorf("%s still holds the report of an earlier run: %w", f.path, withoutPath(err))
	}
	return nil
}

// hasChanged reports whether another file has taken the path. It also compares the times, because inodes are reused.
func (f WatchedFile) hasChanged() bool {
	now, err := os.Stat(f.path)
	if err != nil {
		return false
	}
	return f.before == nil || !os.SameFile(f.before, now) || !now.ModTime().Equal(f.before.ModTime())
}

// readReplaceable returns the start of the file at place, and whether the file is missing, empty or our own.
func (f notRunFormat) readReplaceable(place *safepath.Place) (start []byte, isReplaceable bool) {
	if descriptorPathPattern.MatchString(place.Path()) {
		return nil, false
	}
	if stat, err := place.Stat(); err != nil || stat.Mode&unix.S_IFMT != unix.S_IFREG {
		return nil, errors.Is(err, fs.ErrNotExist)
	}

	file, err := place.Open(os.O_RDONLY)
	if err != nil {
		return nil, false
	}
	defer file.Close()

	if start, err = io.ReadAll(io.LimitReader(file, maxRecognisedBytes)); err != nil || len(start) == 0 {
		return nil, err == nil
	}
	if archive, err := gzip.NewReader(bytes.NewReader(start)); err == nil && f.ownPattern == bundlePattern {
		start, _ = io.ReadAll(io.LimitReader(archive, maxRecognisedBytes)) // The stream may be cut off.
	}
	return start, f.ownPattern.Match(start)
}

// keepAsPrevious renames the file at place, unless the new name is that of a link or of a foreign file. A failure is
// ignored, because the earlier report must go in any case, and a successful run would not have kept it either.
func (f notRunFormat) keepAsPrevious(place *safepath.Place) {
	previous, err := safepath.Locate(place.Path() + PreviousSuffix)
	if err != nil {
		return
	}
	defer previous.Close()

	if _, isReplaceable := f.readReplaceable(previous); !isReplaceable || previous.Path() != place.Path()+PreviousSuffix {
		return
	}
	if dir, err := place.DirForReplacing(); err == nil {
		_ = dir.Rename(place.Name(), previous.Name())
	}
}

// remove removes the file at place, if there is one.
func remove(place *safepath.Place) error {
	dir, err := place.DirForReplacing()
	if err != nil {
		return err
	}
	if err := dir.Remove(place.Name()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
