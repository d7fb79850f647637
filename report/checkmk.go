package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
)

// fresh is how long Checkmk takes a report for current: a day, as the timer runs.
const fresh = 24 * time.Hour

// Checkmk writes a section of local checks, for the spool directory of the agent or for a script
// in its local directory: a service for the verdict, and one for each subject that applies, each
// with its age. One empty or malformed line would cost all local checks of the node.
func Checkmk(w io.Writer, r Report) error {
	var out strings.Builder
	out.WriteString("<<<local:sep(0)>>>\n")
	service := func(state int, name, text string) {
		fmt.Fprintf(&out, "cached(%d,%.0f) %d %q - %s\n", r.Run.Started.Add(r.Run.Duration).Unix(), fresh.Seconds(), state, name, plain(text))
	}
	service(r.NagiosCode(), "Carbonio", headline(r)+": "+counts(r))
	var subjects []string
	findings := map[string][]Result{}
	for _, f := range r.Findings {
		if f.Status == checks.Skip && f.BlockedBy == nil {
			continue // does not apply
		}
		if subject := f.Subject(); !slices.Contains(subjects, subject) {
			subjects = append(subjects, subject)
		}
		findings[f.Subject()] = append(findings[f.Subject()], f)
	}
	for _, subject := range subjects {
		state, text := newWording(r).stateOf(findings[subject])
		service(state, "Carbonio "+subject, text)
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// stateOf is the state of a subject with these findings, and why. What is only a consequence of
// other subjects does not count, but if there is nothing else, the subject was not seen.
func (w wording) stateOf(findings []Result) (state int, text string) {
	var s Summary
	for _, f := range findings {
		s.add(f)
	}
	said := w.gravest(findings)
	if s.Waived > 0 {
		said = append(said, fmt.Sprintf("%d waived", s.Waived))
	}
	if s.Pass > 0 {
		said = append(said, fmt.Sprintf("%d passed", s.Pass))
	}
	text = strings.Join(said, "; ")
	switch {
	case s.Fail > 0:
		return nagiosCritical, text
	case s.Unknown > 0:
		return NagiosUnknown, text
	case s.Warn > 0:
		return nagiosWarning, text
	case s.Pass+s.Waived > 0:
		return nagiosOK, text
	}
	return NagiosUnknown, "not checked, because of " + findings[0].BlockedBy.String()
}
