package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"carbonio-check/checks"
	"carbonio-check/platform/text"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
	"carbonio-check/s3bench"
)

// maxDiffed bounds a file to compare, in bytes: a report of a large platform is
// a few megabytes.
const maxDiffed = 64 << 20

func newDiff(suite checks.Suite) *cobra.Command {
	f := newFlags(suite)
	cmd := &cobra.Command{
		Use:   "diff OLD NEW",
		Short: "Show what changed between two reports, observation files or benchmarks",
		Long: `Compare two files that carbonio-check wrote: reports or benchmarks (-o json), or
observations. Of reports and observations, show what is new, what has changed and what
is fixed, and nothing where nothing has; of benchmarks each number, and whether the
change is more than noise. Observations are judged with the thresholds given here.

Exit status: 0 nothing got worse, 1 something got worse, 2 could not compare.`,
		Example: "  carbonio-check diff before.json after.json",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, files []string) error {
			older, err := f.diffed(files[0])
			if err != nil {
				return err
			}
			newer, err := f.diffed(files[1])
			if err != nil {
				return err
			}
			worse := false
			switch w := out(cmd); {
			case older.bench != nil && newer.bench != nil:
				worse, err = s3bench.Diff(w, [2]string(files), older.bench, newer.bench)
			case older.bench != nil || newer.bench != nil:
				err = fmt.Errorf("only one of %s and %s is a benchmark: they cannot be compared", files[0], files[1])
			default:
				worse, err = report.Diff(w, older.report, newer.report, terminal.Of(w))
			}
			if err == nil && worse {
				err = exit(exitBelow)
			}
			return err
		},
	}
	f.forScope(cmd)
	return cmd
}

// A diffed is a file to compare: a report, or the text of a benchmark.
type diffed struct {
	report report.Report
	bench  []byte
}

func (f *flags) diffed(file string) (diffed, error) {
	b, err := readRegular(file, maxDiffed)
	if err != nil {
		return diffed{}, err
	}
	if len(bytes.TrimSpace(b)) == 0 {
		return diffed{}, fmt.Errorf("%s is empty", file)
	}
	var v struct {
		Schema string `json:"schema"`
	}
	if err := json.NewDecoder(bytes.NewReader(b)).Decode(&v); err != nil {
		if !bytes.Contains(b, []byte(path.Dir(runner.Schema))) {
			return diffed{}, notJSON(file, string(b), err)
		}
		v.Schema = runner.Schema // behind a login banner, which judge passes over too
	}
	switch path.Dir(v.Schema) { // whoever reads it looks at the version
	case path.Dir(s3bench.Schema):
		return diffed{bench: b}, oneBenchmark(file, b)
	case path.Dir(report.Schema):
		r, err := report.Read(file, b)
		if err != nil {
			err = fmt.Errorf("%s: %w", file, runner.Altered(cmp.Or(errors.Unwrap(err), err)))
		}
		return diffed{report: r}, err
	case path.Dir(runner.Schema):
		record, err := f.read(nil, []string{file})
		return diffed{report: f.judged(record)}, err
	}
	return diffed{}, fmt.Errorf("%s: schema %q: want %s, %s or %s", file, v.Schema, report.Schema, runner.Schema, s3bench.Schema)
}

// notJSON says where a file stops being JSON, and names what an editor does not show there.
func notJSON(file, content string, err error) error {
	if flaw, found := text.Encoding(content); found {
		return flaw.In(file)
	}
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at := min(max(int(syntax.Offset)-1, 0), len(content))
		line := strings.Count(content[:at], "\n") + 1
		if flaw, _ := text.InLine(line, content[at:]); flaw.Column == 1 {
			flaw.Column += utf8.RuneCountInString(content[strings.LastIndex(content[:at], "\n")+1 : at])
			return flaw.In(file)
		}
		file = fmt.Sprintf("%s:%d", file, line)
	}
	return fmt.Errorf("%s: not the JSON of a report, of observations or of a benchmark: %w", file, err)
}

// oneBenchmark refuses a file that was edited, or appended to: only its oldest would be compared.
func oneBenchmark(file string, b []byte) error {
	if _, err := s3bench.Read(b); err != nil {
		return fmt.Errorf("%s: %w", file, runner.Altered(err))
	}
	d := json.NewDecoder(bytes.NewReader(b))
	var first, second struct{}
	if d.Decode(&first) == nil && d.Decode(&second) == nil {
		return fmt.Errorf("%s holds more than one benchmark: give each a file of its own", file)
	}
	return nil
}
