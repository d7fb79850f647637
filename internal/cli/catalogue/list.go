package catalogue

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/report/terminal"
)

// A List holds the checks that the command list shows.
type List struct {
	// Checks are in the order of the suite.
	Checks []*checks.Check
	// SkipReasons holds the reason for each check that does not apply here.
	SkipReasons map[*checks.Check]string
}

// WriteLines writes one line for each check, with its ID, its title and any reason to skip it. Scripts read this form.
func (l List) WriteLines(w io.Writer) {
	for _, check := range l.Checks {
		remark := ""
		if !l.applies(check) {
			remark = " (skipped here: " + terminal.SanitizeLine(l.SkipReasons[check]) + ")"
		}
		fmt.Fprintf(w, "%-26s %s%s\n", check.ID, check.Title, remark)
	}
}

// WriteOverview writes one line for each subject that applies here, with as many of its checks as fit.
func (l List) WriteOverview(w io.Writer, term terminal.Terminal) {
	canvas := terminal.NewCanvas(term)
	applicable := xslices.Filter(l.Checks, l.applies)

	var subjects []string
	namesBySubject := map[string][]string{}
	for _, check := range applicable {
		subject, name, _ := strings.Cut(check.ID, ".")
		subjects = append(subjects, subject)
		namesBySubject[subject] = append(namesBySubject[subject], name)
	}

	for _, subject := range slices.Compact(subjects) {
		label := fmt.Sprintf("%-13s ", subject)
		canvas.WriteLine(0,
			terminal.Span{Text: label, Style: terminal.StyleBold},
			terminal.Span{Text: joinWithin(namesBySubject[subject], canvas.Width()-len(label))})
	}

	canvas.WriteNewline()
	for _, line := range []string{
		fmt.Sprintf("Checks that apply here: %d. Skipped here: %d.", len(applicable), len(l.Checks)-len(applicable)),
		"To see titles, and why a check is skipped: carbonio-check list SUBJECT",
		"To see every check: carbonio-check list | less",
	} {
		canvas.WriteParagraph(0, 2, terminal.Span{Text: line})
	}
	fmt.Fprintf(w, "%s", canvas.Bytes())
}

// joinWithin returns as many of the names as fit into width, but at least one, and counts the others.
func joinWithin(names []string, width int) string {
	text := strings.Join(names, ", ")
	for shown := len(names) - 1; len(text) > width && shown > 0; shown-- {
		text = fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return text
}

// WriteTitles writes the ID and the wrapped title of each check. The skipped checks come last, grouped by reason.
func (l List) WriteTitles(w io.Writer, term terminal.Terminal) {
	titleColumn := 0
	reasons := []string{""}
	for _, check := range l.Checks {
		titleColumn = max(titleColumn, len(check.ID)+2)
		if reason := l.SkipReasons[check]; !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}

	canvas := terminal.NewCanvas(term)
	for _, reason := range reasons {
		if canvas.LineCount() > 0 {
			canvas.WriteNewline()
		}
		if reason != "" {
			canvas.WriteParagraph(0, 2, terminal.Span{Text: "Skipped here: " + terminal.SanitizeLine(reason)})
		}

		for _, check := range l.Checks {
			if l.SkipReasons[check] == reason {
				canvas.WriteParagraph(0, titleColumn,
					terminal.Span{Text: check.ID, Style: terminal.StyleBold},
					terminal.Span{Text: strings.Repeat(" ", titleColumn-len(check.ID)) + check.Title})
			}
		}
	}
	fmt.Fprintf(w, "%s", canvas.Bytes())
}

func (l List) applies(check *checks.Check) bool { return l.SkipReasons[check] == "" }
