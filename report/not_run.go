package report

// This file writes, in each format, that a run has ended without a report.

import (
	"fmt"
	"html"
	"io"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/report/terminal"
)

// NotRunSchema identifies the JSON of a [NotRun]. It differs from [Schema], so that no reader takes the file for a
// report without problems.
const NotRunSchema = "carbonio-check/not-run/v1"

// A NotRun describes a run that has ended without a report. It takes the report's place in every output.
type NotRun struct {
	Tool       string // the version of carbonio-check
	Started    time.Time
	Duration   time.Duration
	ExitStatus int
	// Reason may hold foreign text, but no secret.
	Reason string
}

// String returns the one line that every format shows.
func (n NotRun) String() string {
	return "carbonio-check could not run: " + terminal.SanitizeLine(n.Reason)
}

func (n NotRun) runInfo() RunInfo {
	return RunInfo{Tool: n.Tool, Started: n.Started, Duration: n.Duration}
}

// WriteText writes the line by itself.
func (n NotRun) WriteText(w io.Writer) error {
	_, err := fmt.Fprintln(w, n)
	return err
}

// WriteJSON writes an object with the schema [NotRunSchema].
func (n NotRun) WriteJSON(w io.Writer) error {
	return writeIndentedJSON(w, struct {
		Schema  string    `json:"schema"`
		Tool    string    `json:"tool"`
		Started time.Time `json:"started"`
		Verdict string    `json:"verdict"`
		Message string    `json:"message"`
	}{NotRunSchema, n.Tool, n.Started.UTC(), "could-not-run", n.String()})
}

// WriteJUnit writes one test, which has an error.
func (n NotRun) WriteJUnit(w io.Writer) error {
	suite := newJUnitSuite(n.runInfo(), checks.Vantage{})
	suite.add(newRunErrorCase(junitRunName, n.String()))
	return sumJUnitSuites(n.runInfo(), suite).write(w)
}

// WriteHTML writes a page without style or script.
func (n NotRun) WriteHTML(w io.Writer) error {
	_, err := fmt.Fprintf(w, `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8"/>
<title>COULD NOT RUN · carbonio-check</title>
</head>
<body>
<h1>COULD NOT RUN</h1>
<p>%s</p>
</body>
</html>
`, html.EscapeString(n.String()))
	return err
}

// WriteMarkdown writes a headline and the line.
func (n NotRun) WriteMarkdown(w io.Writer) error {
	_, err := fmt.Fprintf(w, "**COULD NOT RUN**\n\n%s\n", escapeMarkdown(n.String()))
	return err
}

// WriteGitHub writes one error annotation.
func (n NotRun) WriteGitHub(w io.Writer) error {
	_, err := io.WriteString(w, annotation{programTitle, n.String()}.command("error"))
	return err
}

// WriteNagios writes a status line with the state UNKNOWN.
func (n NotRun) WriteNagios(w io.Writer) error {
	_, err := fmt.Fprintf(w, "%s - %s\n", nagiosStateNames[NagiosUnknown], escapeMonitorText(n.String()))
	return err
}

// WriteCheckmk writes the service of the verdict, with the state UNKNOWN.
func (n NotRun) WriteCheckmk(w io.Writer) error {
	_, err := io.WriteString(w, checkmkHeader+formatCheckmkService(n.runInfo(), NagiosUnknown, checkmkVerdictService, n.String()))
	return err
}

// WritePrometheus writes one unknown result, because the rules and the Zabbix template that users have copied alert on
// the status of checks, and not on the exit status. Their alerts advise to run "carbonio-check CHECK", so the check is
// named "all". The reason is a comment, because each new value of a label would start another series.
func (n NotRun) WritePrometheus(w io.Writer) error {
	var output prometheusWriter
	fmt.Fprintln(&output, "#", n)
	output.writeRunMetrics(n.runInfo(), n.ExitStatus)
	output.writeFindingCounts(Summary{Unknown: 1})
	output.writeCheckStatuses([]Result{{Check: "all", Status: checks.Unknown}})

	_, err := io.WriteString(w, output.String())
	return err
}

// WritePlaybook writes a playbook that only fails. The reason is a comment, because Ansible evaluates templates in a message.
func (n NotRun) WritePlaybook(w io.Writer) error {
	_, err := fmt.Fprintf(w, `# %s
---
- name: Fix what carbonio-check found
  hosts: localhost
  gather_facts: false

  tasks:
    - name: There are no fixes, because carbonio-check could not run
      ansible.builtin.fail:
        msg: The first line of this file has the reason.
`, n)
	return err
}

// WriteScript writes a script that only prints the line and fails.
func (n NotRun) WriteScript(w io.Writer) error {
	_, err := fmt.Fprintf(w, "#!/bin/bash\n# carbonio-check wrote this script in place of the fixes.\necho %s >&2\nexit 1\n", shell.Quote(n.String()))
	return err
}
