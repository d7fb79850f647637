package output

import (
	"fmt"
	"io"
	"strings"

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

	names := FormatNames(formats)
	if suggestion := platform.NearestWord(name, names); suggestion != "" {
		return Format[R]{}, fmt.Errorf("--output %q: did you mean %s?", name, suggestion)
	}
	return Format[R]{}, fmt.Errorf("--output %q: expected one of %s", name, strings.Join(names, ", "))
}
