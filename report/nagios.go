package report

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// worstCauses is how many of them a monitor's one line names.
const worstCauses = 5

// mostText is how many bytes of text such a line has: with all the rest it must be shorter than
// 4,096, of which Consul keeps only the end.
const mostText = 3000

// Nagios writes one line for Nagios and Icinga: the state, the worst causes, and
// performance data after a bar. Evidence stays out: monitors are read by many.
func Nagios(w io.Writer, r Report) error {
	text := strings.Join(append([]string{headline(r) + ": " + counts(r)}, newWording(r).gravest(r.Findings)...), "; ")
	s := r.Summary
	_, err := fmt.Fprintf(w, "%s - %s | causes=%d;;0 failed=%d warnings=%d unknown=%d passed=%d time=%.3fs\n",
		[...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[r.NagiosCode()], plain(text),
		s.Causes, s.Fail, s.Warn, s.Unknown, s.Pass, max(r.Run.Duration, 0).Seconds())
	return err
}

// NagiosError is the line of a run that was not possible.
func NagiosError(err error) string { return "UNKNOWN - " + plain(line(err.Error())) }

// gravest are the worst causes among these findings.
func (w wording) gravest(findings []Result) []string {
	var out []string
	for _, s := range sections {
		for _, e := range fold(findings, s.status, s.belongs) {
			out = append(out, e.remarks[0].check+" "+w.located(condensed(e.remarks)[0], 1))
		}
	}
	return out[:min(len(out), worstCauses)]
}

// plain is a text that a monitor takes as it is: after a bar would be performance data, and
// a backslash with an n would break the line.
func plain(text string) string {
	text = strings.NewReplacer("|", "/", `\n`, `\ n`).Replace(text)
	if len(text) <= mostText {
		return text
	}
	cut := mostText
	for !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}

// The exit status of Nagios' plugins.
const (
	nagiosOK = iota
	nagiosWarning
	nagiosCritical
	NagiosUnknown
)

// NagiosCode is the exit status for Nagios.
func (r Report) NagiosCode() int {
	switch {
	case r.Summary.Fail > 0:
		return nagiosCritical
	case r.ExitCode() != 0 && r.ExitCode() != 4:
		return NagiosUnknown
	case r.Summary.Warn > 0:
		return nagiosWarning
	}
	return nagiosOK
}
