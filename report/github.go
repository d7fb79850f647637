package report

import (
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
)

// annotations is how many of each kind GitHub shows of one step; the rest vanishes
// without a word (https://github.com/orgs/community/discussions/68471).
const annotations = 10

// GitHub writes the report as workflow commands, which a run of GitHub Actions shows as
// annotations: an error for each cause, a warning for what will hurt or was not seen.
func GitHub(w io.Writer, r Report) error {
	var errs, warnings []string
	words := newWording(r)
	for _, s := range sections {
		for _, e := range fold(r.Findings, s.status, s.belongs) {
			remarks := condensed(e.remarks)
			text := words.located(remarks[0], mostNames)
			if n := len(remarks); n > 1 {
				text += fmt.Sprintf("\nand %d more", n-1)
			}
			if fix := words.fix(e.findings()); len(e.causes) == 0 && fix != "" {
				text += "\nfix:\n" + fix
			}
			line := " title=" + property.Replace(e.remarks[0].check) + "::" + message.Replace(text)
			if s.status == checks.Fail {
				errs = append(errs, "::error"+line)
			} else {
				warnings = append(warnings, "::warning"+line)
			}
		}
	}
	_, err := fmt.Fprintf(w, "%s%s::notice title=carbonio-check::%s\n", shown(errs, "::error"), shown(warnings, "::warning"), message.Replace(headline(r)+extent(r)+": "+counts(r)))
	return err
}

// shown are the lines that GitHub shows, of which the last counts those that it does not.
func shown(lines []string, command string) string {
	if len(lines) > annotations {
		more := len(lines) - annotations + 1
		lines = append(lines[:annotations-1:annotations-1], fmt.Sprintf("%s title=carbonio-check::and %d more: the log has all", command, more))
	}
	return strings.Join(append(lines, ""), "\n")
}

// The escapes of actions/toolkit, packages/core/src/command.ts.
var (
	message  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	property = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)
