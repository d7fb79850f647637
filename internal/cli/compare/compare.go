// Package compare implements carbonio-check diff. It recognises the kind of each file by its schema field,
// judges observations into a report, and leaves the comparison itself to the packages report and s3bench.
package compare

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"carbonio-check/internal/cli/app"
	"carbonio-check/internal/cli/output"
	"carbonio-check/internal/cli/records"
	"carbonio-check/internal/cli/reporting"
	"carbonio-check/platform/text"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
	"carbonio-check/runner"
	"carbonio-check/s3bench"
)

// maxComparedFileBytes limits the size of a file to compare. The report of a large platform has a few megabytes.
const maxComparedFileBytes = 64 << 20

// A comparedFile is the content of a file to compare: either a report or a benchmark.
type comparedFile struct {
	report report.Report
	// benchmark is the JSON of a benchmark result. It is nil for a report.
	benchmark []byte
	// wasJudged is set if the file has observations, whose report depends on the configuration.
	wasJudged bool
}

// Files writes the differences between two reports, observation files, bundles or benchmarks to standard output,
// and reports whether anything got worse. Observations are judged with opts.
func Files(env app.Env, oldPath, newPath string, opts records.ReadOptions) (gotWorse bool, err error) {
	older, err := loadComparedFile(env, oldPath, opts)
	if err != nil {
		return false, err
	}
	newer, err := loadComparedFile(env, newPath, opts)
	if err != nil {
		return false, err
	}

	if older.wasJudged || newer.wasJudged {
		env.Warn(env.ConfigNotes...)
	}

	switch {
	case older.benchmark != nil && newer.benchmark != nil:
		return s3bench.WriteDiff(env.Stdout, [2]string{oldPath, newPath}, older.benchmark, newer.benchmark)
	case older.benchmark != nil || newer.benchmark != nil:
		return false, fmt.Errorf("only one of %s and %s is a benchmark, so they cannot be compared", oldPath, newPath)
	}
	return report.WriteDiff(env.Stdout, older.report, newer.report, terminal.Detect(env.Stdout))
}

func loadComparedFile(env app.Env, file string, opts records.ReadOptions) (comparedFile, error) {
	if records.IsArchive(file) {
		return judgeObservations(env, file, opts)
	}

	raw, err := text.ReadFile(file, maxComparedFileBytes)
	if err != nil {
		return comparedFile{}, err
	}
	content := []byte(text.DecodeToUTF8(raw))

	schema, err := detectSchema(file, content)
	if err != nil {
		return comparedFile{}, err
	}

	// The schema's version is ignored here, because the reader of each kind of file checks it.
	switch path.Dir(schema) {
	case path.Dir(s3bench.ResultSchema):
		return comparedFile{benchmark: content}, validateBenchmark(file, content)

	case path.Dir(report.Schema):
		stored, err := report.Read(file, content)
		if err != nil {
			return comparedFile{}, fmt.Errorf("%s: %w", file, runner.DescribeJSONError(cmp.Or(errors.Unwrap(err), err)))
		}
		return comparedFile{report: stored}, nil

	case path.Dir(report.NotRunSchema):
		return comparedFile{}, fmt.Errorf("%s holds no report, because carbonio-check could not run; "+
			"if the file had a report before, that is now %[1]s%s", file, output.PreviousSuffix)

	case path.Dir(runner.Schema):
		return judgeObservations(env, file, opts)
	}

	return comparedFile{}, fmt.Errorf("%s: unsupported schema %q: expected %s, %s or %s",
		file, schema, report.Schema, runner.Schema, s3bench.ResultSchema)
}

func judgeObservations(env app.Env, file string, opts records.ReadOptions) (comparedFile, error) {
	record, err := records.Read(env, []string{file}, opts)
	if err != nil {
		return comparedFile{}, err
	}
	return comparedFile{report: reporting.Build(env.Suite, record, opts.ConfigPaths, reporting.Options{}), wasJudged: true}, nil
}

// detectSchema returns the schema field of the first JSON value in content.
func detectSchema(file string, content []byte) (string, error) {
	if len(bytes.TrimSpace(content)) == 0 {
		return "", fmt.Errorf("%s is empty", file)
	}

	var header struct {
		Schema string `json:"schema"`
	}
	err := json.NewDecoder(bytes.NewReader(content)).Decode(&header)
	if err == nil {
		return header.Schema, nil
	}

	// An observation file may begin with a login banner instead of JSON, so search the whole content for its schema
	// name.
	if bytes.Contains(content, []byte(path.Dir(runner.Schema))) {
		return runner.Schema, nil
	}
	return "", invalidJSONError(file, string(content), err)
}

// invalidJSONError returns an error with the line at which content stops being JSON.
// If the cause is a wrong encoding or an invisible character, the error names that cause.
func invalidJSONError(file, content string, decodeErr error) error {
	location := file
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](decodeErr); ok {
		// The decoder has read the whole offending character.
		read := content[:min(int(syntaxErr.Offset), len(content))]
		_, size := utf8.DecodeLastRuneInString(read)
		offset := len(read) - size

		before := content[:offset]
		line := strings.Count(before, "\n") + 1

		if flaw, _ := text.FindEncodingProblemInLine(line, content[offset:]); flaw.Column == 1 {
			lineStart := strings.LastIndex(before, "\n") + 1
			flaw.Column += utf8.RuneCountInString(before[lineStart:])
			return flaw.AsFileError(file)
		}
		location = fmt.Sprintf("%s:%d", file, line)
	}
	return fmt.Errorf("%s: not a JSON report, observations file or benchmark: %w", location, decodeErr)
}

// validateBenchmark returns an error if a benchmark file was edited or holds several results.
// Several results are refused because only the oldest of them would be compared.
func validateBenchmark(file string, content []byte) error {
	if _, err := s3bench.ParseResult(content); err != nil {
		return fmt.Errorf("%s: %w", file, runner.DescribeJSONError(err))
	}

	decoder := json.NewDecoder(bytes.NewReader(content))
	var first, second struct{}
	if decoder.Decode(&first) == nil && decoder.Decode(&second) == nil {
		return fmt.Errorf("%s contains more than one benchmark; put each in a separate file", file)
	}
	if !json.Valid(content) {
		return fmt.Errorf("%s: unexpected data follows the benchmark", file)
	}
	return nil
}
