package output

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
	"carbonio-check/report"
	"carbonio-check/report/terminal"
)

// A RenderFunc writes a result of type R in one format.
type RenderFunc[R any] func(io.Writer, R, terminal.Terminal) error

// A Format is one way to render a result of type R, such as a report or a benchmark.
type Format[R any] struct {
	// Name selects the format on the command line: --output NAME.
	Name   string
	Render RenderFunc[R]
}

// PlainFormat returns a format whose rendering does not depend on the terminal.
func PlainFormat[R any](name string, render func(io.Writer, R) error) Format[R] {
	return Format[R]{
		Name:   name,
		Render: func(w io.Writer, result R, _ terminal.Terminal) error { return render(w, result) },
	}
}

// ReportFormats returns the formats in which a report can be written. The caller may modify the slice.
func ReportFormats() []Format[report.Report] {
	return []Format[report.Report]{
		{Name: "tty", Render: report.WriteTerminal},
		PlainFormat("json", report.WriteJSON),
		PlainFormat("junit", report.WriteJUnit),
		PlainFormat("html", report.WriteHTML),
		PlainFormat("markdown", report.WriteMarkdown),
		PlainFormat("github", report.WriteGitHub),
		PlainFormat("nagios", report.WriteNagios),
		PlainFormat("checkmk", report.WriteCheckmk),
		PlainFormat("prometheus", report.WritePrometheus),
		PlainFormat("playbook", report.WritePlaybook),
		PlainFormat("script", report.WriteScript),
	}
}

// FormatNames returns the names of the formats, in order.
func FormatNames[R any](formats []Format[R]) []string {
	return xslices.Map(formats, func(format Format[R]) string { return format.Name })
}

// findFormat returns the format with the given name, or an error that suggests a valid name.
func findFormat[R any](formats []Format[R], name string) (Format[R], error) {
	for _, format := range formats {
		if format.Name == name {
			return format, nil
		}
	}

	return Format[R]{}, explainUnknownFormat(name, FormatNames(formats))
}

// formatsByExtension holds the formats whose files do not end in their name.
var formatsByExtension = map[string]string{
	"xml": "junit", "htm": "html", "md": "markdown", "txt": "tty", "log": "tty", "prom": "prometheus", "yml": "playbook", "sh": "script",
}

func explainUnknownFormat(typed string, known []string) error {
	extension := strings.ToLower(typed[strings.LastIndex(typed, ".")+1:])
	meant := cmp.Or(formatsByExtension[extension], extension)
	isFile := strings.Contains(typed, ".")

	switch {
	case slices.Contains(known, meant) && isFile:
		return fmt.Errorf("--output %q: name the format first, as in -o %s=%s", typed, meant, typed)
	case slices.Contains(known, meant):
		return fmt.Errorf("--output %q: did you mean %s?", typed, meant)
	case slices.Contains(FormatNames(ReportFormats()), meant):
		// Only the benchmarks lack some of the report's formats.
		return fmt.Errorf("--output %q: this command has only %s; for a report with the speed, run carbonio-check s3 --benchmark -o %s",
			typed, english.List(known), meant)
	}

	if nearest := platform.NearestWord(typed, known); nearest != "" {
		return fmt.Errorf("--output %q: did you mean %s?", typed, nearest)
	}
	return fmt.Errorf("--output %q: expected one of %s", typed, strings.Join(known, ", "))
}
