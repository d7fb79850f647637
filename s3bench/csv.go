package s3bench

import (
	"encoding/csv"
	"io"
	"slices"
	"strconv"
	"time"
)

// WriteCSV writes a result with one row for each step. The first columns match those of
// github.com/zextras/s3-benchmark, the tool that the Carbonio manual uses: the origin of the measurement,
// the object size, the thread count, the rate, and two sets of eight latencies.
func WriteCSV(w io.Writer, result Result) error {
	writer := csv.NewWriter(w)
	if err := writer.Write(csvHeader()); err != nil {
		return err
	}

	for _, step := range result.Steps {
		if err := writer.Write(csvRow(result, step)); err != nil {
			return err
		}
	}

	writer.Flush()
	return writer.Error()
}

// WriteCSVWithoutResult writes one row that has only the column "ended", with the message.
func WriteCSVWithoutResult(w io.Writer, message string) error {
	header := csvHeader()
	row := make([]string, len(header))
	row[slices.Index(header, "ended")] = escapeSpreadsheetFormula(message)

	return csv.NewWriter(w).WriteAll([][]string{header, row})
}

// csvHeader returns the column names of the CSV report.
func csvHeader() []string {
	header := []string{"node", "endpoint", "bucket", "started", "op", "size", "threads", "rate", "unit"}

	for _, latency := range []string{"ttfb", "ttlb"} {
		for _, column := range latencyColumnNames {
			header = append(header, latency+"_"+column+"_ms")
		}
	}

	return append(header,
		"requests", "bytes", "seconds", "rate_median", "rate_low", "rate_high", "ended", "throttled", "errors",
	)
}

// csvRow returns the cells for one step, in the order of csvHeader. Values that were not measured are empty.
func csvRow(result Result, step StepResult) []string {
	rateCell := func(rate float64) string {
		if !step.isMeasured() {
			return ""
		}
		return formatCSVFloat(rate)
	}

	row := []string{
		escapeSpreadsheetFormula(result.Node),
		escapeSpreadsheetFormula(result.Endpoint),
		escapeSpreadsheetFormula(result.Bucket),
		result.Started.Format(time.RFC3339),
		step.Op,
		strconv.FormatInt(step.Size, 10),
		strconv.Itoa(step.Threads),
		rateCell(step.Rate),
		step.Unit,
	}
	row = append(row, csvLatencyCells(step.TTFB)...)
	row = append(row, csvLatencyCells(step.TTLB)...)

	return append(row,
		strconv.FormatInt(step.Requests, 10),
		strconv.FormatInt(step.Bytes, 10),
		formatCSVFloat(time.Duration(step.Took).Seconds()),
		rateCell(step.Median),
		rateCell(step.Low),
		rateCell(step.High),
		step.Ended,
		strconv.FormatInt(step.Throttled, 10),
		strconv.FormatInt(step.Errors, 10),
	)
}

// csvLatencyCells returns one cell for each latency column. The cells are empty if latency is nil.
func csvLatencyCells(latency *LatencySummary) []string {
	cells := make([]string, len(latencyColumnNames))
	for i, value := range latency.columnValues() {
		cells[i] = formatCSVFloat(value)
	}
	return cells
}

func formatCSVFloat(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) }

// escapeSpreadsheetFormula returns the cell with a leading apostrophe if a spreadsheet would evaluate it as a formula.
func escapeSpreadsheetFormula(cell string) string {
	if cell != "" && (cell[0] == '=' || cell[0] == '+' || cell[0] == '-' || cell[0] == '@') {
		return "'" + cell
	}
	return cell
}
