package history

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"slices"
	"time"

	"carbonio-check/internal/model/growth"
	"carbonio-check/internal/x/safepath"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
)

// maxDecompressedRunBytes limits how much of a run file is read after decompression.
const maxDecompressedRunBytes = 64 << 20

// An unknownVersionError is the error for an intact run file in a format that this release does not know.
type unknownVersionError struct{ error }

func isUnknownVersion(err error) bool {
	_, ok := errors.AsType[unknownVersionError](err)
	return ok
}

// ReadLatestSummary returns the newest full run in dir, or else the newest run, without its problems and measurements.
// It returns the zero Run if there is none. It skips damaged files, and returns a message about each of them.
func ReadLatestSummary(dir string) (latest Run, damaged []string, err error) {
	opened, err := safepath.OpenDir(dir)
	if err != nil {
		return Run{}, nil, ignoreMissingDir(err)
	}
	defer opened.Close()

	files, err := listRunFiles(opened)
	for _, file := range slices.Backward(files) {
		run, err := readRunFile(opened, file, decodeRunSummary)
		switch {
		case err != nil:
			damaged = append(damaged, err.Error())
		case run.IsFull():
			return run, damaged, nil
		case latest.Started.IsZero():
			latest = run
		}
	}
	return latest, damaged, err
}

// ReadRuns returns the runs in dir, the oldest first. It works even while another process has the store open.
// It skips damaged files, and returns a message about each of them.
//
// Problems and measurements are loaded only for the runs that readInFull selects, because for 400 runs of 70 nodes
// the measurements would take 470 MB.
func ReadRuns(dir string, readInFull RunFilter) (runs []Run, damaged []string, err error) {
	return readRuns(dir, math.MaxInt, func(summaries []Run) []bool {
		isSelected := make([]bool, len(summaries))
		for i := range summaries {
			isSelected[i] = readInFull(len(summaries)-1-i, len(summaries))
		}
		return isSelected
	})
}

// ReadDays is like [ReadRuns], but readInFull selects among the days, each of which has one run that stands for it.
// Frequent runs therefore do not shorten the trends. These runs are always read in full: the newest, those of the days
// that a forecast of free space needs, and all runs of a history that fits into a sparkline.
// If readInFull is nil, only those are, and older runs may be left out.
func ReadDays(dir string, readInFull RunFilter) (runs []Run, damaged []string, err error) {
	maxFiles := math.MaxInt
	if readInFull == nil {
		maxFiles = maxStoredRuns + maxStoredTurns + growth.MaxDays + 1
	}

	return readRuns(dir, maxFiles, func(summaries []Run) []bool {
		if len(summaries) <= maxStripMarks {
			return slices.Repeat([]bool{true}, len(summaries))
		}

		isSelected := make([]bool, len(summaries))
		daily := findDailyRuns(summaries)
		for day, i := range daily {
			newer := len(daily) - 1 - day
			isSelected[i] = newer <= growth.MaxDays || readInFull != nil && readInFull(newer, len(daily))
		}
		isSelected[len(summaries)-1] = true
		return isSelected
	})
}

// readRuns returns the runs of the newest maxFiles files in dir.
// The function selectRuns reports for each summary whether to read the whole run.
func readRuns(dir string, maxFiles int, selectRuns func(summaries []Run) []bool) (runs []Run, damaged []string, err error) {
	opened, err := safepath.OpenDir(dir)
	if err != nil {
		return nil, nil, ignoreMissingDir(err)
	}
	defer opened.Close()

	files, err := listRunFiles(opened)
	summaries, files, damaged := readSummaries(opened, files[max(0, len(files)-maxFiles):])

	// This map interns the names in the measurements.
	// Most are the same in all runs, so each is kept in memory only once.
	names := map[string]string{}
	intern := func(name string) string {
		if _, isKnown := names[name]; !isKnown {
			names[name] = name
		}
		return names[name]
	}

	for i, isSelected := range selectRuns(summaries) {
		if !isSelected {
			runs = append(runs, summaries[i])
			continue
		}

		run, err := readRunFile(opened, files[i], decodeFullRun)
		if err != nil {
			damaged = append(damaged, err.Error())
			continue
		}

		for k, m := range run.Measured {
			run.Measured[k] = Measurement{intern(m.Metric), intern(m.Target), intern(m.Vantage), m.Value}
		}
		runs = append(runs, run)
	}
	return runs, damaged, err
}

// readSummaries returns the summaries and the names of the readable run files, and a message about each damaged one.
func readSummaries(dir *safepath.Dir, names []string) (summaries []Run, readable, damaged []string) {
	for _, name := range names {
		summary, err := readRunFile(dir, name, decodeRunSummary)
		switch {
		case err == nil:
			summaries = append(summaries, summary)
			readable = append(readable, name)
		case !errors.Is(err, fs.ErrNotExist): // Another process may have just pruned the store.
			damaged = append(damaged, err.Error())
		}
	}
	return summaries, readable, damaged
}

// ignoreMissingDir returns nil for the error of a store that no run has created yet, and otherwise err.
func ignoreMissingDir(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// A RunFilter reports whether to select one of the stored runs. The parameter newer is the number of runs that are
// newer than this run, and total is the number of all stored runs.
type RunFilter func(newer, total int) bool

// NewestRuns is the [RunFilter] that selects as many of the newest runs as a sparkline has points.
func NewestRuns(newer, _ int) bool { return newer < maxStripMarks }

// EvenlySpacedRuns is the [RunFilter] that selects up to 60 runs, including the newest, spread over the whole history.
func EvenlySpacedRuns(newer, total int) bool {
	stride := 1 + (total-1)/(2*maxStripMarks)
	return newer%stride == 0
}

// readRunFile decompresses a run file, and decodes it with decodeRunSummary or decodeFullRun.
func readRunFile(dir *safepath.Dir, name string, decode func(io.Reader) (Run, error)) (Run, error) {
	file, err := openRegularFile(dir, name, os.O_RDONLY)
	if err != nil {
		return Run{}, err
	}
	defer file.Close()

	var run Run
	decompressor, err := gzip.NewReader(file)
	if err == nil {
		run, err = decode(io.LimitReader(decompressor, maxDecompressedRunBytes))
	}

	switch {
	case isUnknownVersion(err):
		return Run{}, fmt.Errorf("%s: %w", dir.Path(name), err)
	case err != nil:
		return Run{}, fmt.Errorf("%s is damaged: %w", dir.Path(name), err)
	}

	run.Verdict = runner.Verdict(terminal.SanitizeLine(string(run.Verdict)))
	return run, nil
}

// decodeRunSummary decodes only the start of a run. Every version writes the summary before the long lists.
func decodeRunSummary(input io.Reader) (Run, error) {
	var run Run
	destinations := map[string]any{
		"schema":   &run.Schema,
		"started":  &run.Started,
		"nodes":    &run.Nodes,
		"machine":  &run.Machine,
		"targets":  &run.Targets,
		"verdict":  &run.Verdict,
		"summary":  &run.Summary,
		"vanished": &run.Vanished,
		"found":    &run.Found,

		"only_outages": &run.OnlyOutages,
		"all_checks":   &run.AllChecks,
		"simulated":    &run.Simulated,
	}

	decoder := json.NewDecoder(input)
	if _, err := decoder.Token(); err != nil { // Skip the opening brace of the JSON object.
		return run, err
	}

	for {
		token, err := decoder.Token()
		if err != nil || token == "problems" || token == json.Delim('}') {
			return run, err
		}

		key, _ := token.(string)
		destination, isWanted := destinations[key]
		if !isWanted {
			destination = new(json.RawMessage)
		}
		if err := decoder.Decode(destination); err != nil {
			return run, err
		}
	}
}

// decodeFullRun decodes a whole run in any released format.
func decodeFullRun(input io.Reader) (Run, error) {
	content, err := io.ReadAll(input) // Reading to the end makes gzip verify its checksum.
	if err != nil {
		return Run{}, err
	}

	summary, err := decodeRunSummary(bytes.NewReader(content))
	if err != nil {
		return summary, err
	}

	version, err := platform.ParseSchemaVersion(summary.Schema, Schema)
	if version != 1 {
		return summary, unknownVersionError{err}
	}
	return decodeRunV1(content)
}

// decodeRunV1 decodes version 1 of the run format, which carbonio-check 0.2.0 and later write. Files from 0.2.0 lack
// the key "told" (the last run shown to the user), because that release showed the changes of every run.
func decodeRunV1(content []byte) (Run, error) {
	var stored struct {
		Run
		Told *time.Time `json:"told"`
	}
	err := json.Unmarshal(content, &stored)

	run := stored.Run
	run.Told = *cmp.Or(stored.Told, &run.Started)
	run.convertStoredOverload()
	for source, nodes := range run.NodeLists {
		run.NodeLists[source] = xslices.Map(nodes, terminal.SanitizeLine)
	}
	for i := range run.Problems {
		problem := &run.Problems[i]
		problem.Result = problem.UpgradeStored()
		problem.Past = terminal.SanitizeLine(problem.Past)

		// Releases up to 0.5.0 took a problem for flapping over ten days. If it is present, the user knows that.
		if problem.Course.Turned.IsZero() && problem.isOpen() {
			problem.Flapping = false
		}
	}

	run.recoverSightings()
	return run, err
}
