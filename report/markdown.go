package report

import (
	"fmt"
	"io"
	"strings"

	"carbonio-check/checks"
)

// Markdown writes the report for a ticket or a merge request: the verdict, then each
// cause with what was seen and its fix, ready to paste.
func Markdown(w io.Writer, r Report) error {
	m := markdown{wording: newWording(r)}
	fmt.Fprintf(&m.out, "**%s**%s: %s\n\ncarbonio-check %s", headline(r), escape(extent(r)), counts(r), escape(r.Run.Tool))
	for _, fact := range facts(r) {
		m.out.WriteString(" · " + escape(fact))
	}
	m.out.WriteString("\n")
	for _, s := range sections {
		m.section(s.title, fold(r.Findings, s.status, s.belongs))
	}
	m.waived(r.Findings)
	_, err := io.WriteString(w, m.out.String())
	return err
}

type markdown struct {
	out strings.Builder
	wording
}

func (m *markdown) section(title string, entries []*entry) {
	if len(entries) == 0 {
		return
	}
	fmt.Fprintf(&m.out, "\n## %s\n", title)
	for _, e := range entries {
		fmt.Fprintf(&m.out, "\n### %s\n\n", e.remarks[0].check)
		for i, r := range e.remarks {
			if i == mostRemarks {
				fmt.Fprintf(&m.out, "- and %d more\n", len(e.remarks)-i)
				break
			}
			fmt.Fprintf(&m.out, "- %s\n", escape(m.located(r, mostNames)))
		}
		for _, row := range evidence(e.facts(), checks.Fail) {
			m.block(row.label, row.text)
		}
		if len(e.causes) > 0 {
			fmt.Fprintf(&m.out, "\nCause: %s\n", escape(strings.Join(e.causes, ", ")))
		} else {
			m.block("fix", m.fix(e.findings()))
		}
	}
}

// block is a text as it is. Its fence is longer than any run of backticks in it.
func (m *markdown) block(label, text string) {
	if text == "" {
		return
	}
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(&m.out, "\n%s:\n\n%s\n%s\n%s\n", label, fence, text, fence)
}

// escape keeps a text from being markup: CommonMark takes a backslash before any mark.
func escape(text string) string {
	return markup.Replace(text)
}

var markup = strings.NewReplacer(`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "<", `\<`, ">", `\>`, "[", `\[`, "]", `\]`, "|", `\|`, "#", `\#`, "&", `\&`, "~", `\~`, "@", `\@`, "!", `\!`)
