// Package help lays out the help of commands, wrapped to the width of the terminal.
package help

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"carbonio-check/report/terminal"
)

// maxWidth limits the width of a page in columns, because longer lines are hard to read.
const maxWidth = 100

// A Page collects the text of one help page. Call [Page.Flush] to write it.
type Page struct {
	canvas *terminal.Canvas
	output io.Writer
}

// NewPage returns an empty page for the terminal to which w writes.
func NewPage(w io.Writer) *Page {
	screen := terminal.Detect(w)
	screen.Width = min(screen.Width, maxWidth)
	return &Page{canvas: terminal.NewCanvas(screen), output: w}
}

// Flush writes the page.
func (p *Page) Flush() error {
	_, err := p.output.Write(p.canvas.Bytes())
	return err
}

// BlankLine adds an empty line.
func (p *Page) BlankLine() { p.canvas.WriteNewline() }

// Prose adds paragraphs that are separated by empty lines. A paragraph that is indented is an example, and keeps
// its line breaks.
func (p *Page) Prose(text string) {
	for i, paragraph := range strings.Split(text, "\n\n") {
		if i > 0 {
			p.BlankLine()
		}

		if IsExample(paragraph) {
			for line := range strings.SplitSeq(paragraph, "\n") {
				p.canvas.WriteLine(0, terminal.Span{Text: line})
			}
		} else {
			p.canvas.WriteParagraph(0, 0, terminal.Span{Text: strings.Join(strings.Fields(paragraph), " ")})
		}
	}
}

// IsExample reports whether a paragraph of a help text is shown as it is, without wrapping.
func IsExample(paragraph string) bool {
	return strings.HasPrefix(paragraph, " ") || strings.HasPrefix(paragraph, "\t")
}

// A Row is a named item of a table, such as a command or a flag.
type Row struct{ Name, Text string }

// A Table is a heading with its rows.
type Table struct {
	Heading string
	Rows    []Row
}

const rowIndent, columnGap = 2, 2

// Table adds a heading and the rows in two columns. It adds nothing if there are no rows.
func (p *Page) Table(heading string, rows []Row) { p.Tables([]Table{{heading, rows}}) }

// Tables adds several tables whose columns are aligned with each other.
func (p *Page) Tables(tables []Table) {
	textColumn := rowIndent
	for _, table := range tables {
		for _, row := range table.Rows {
			if row.Name != "" {
				textColumn = max(textColumn, rowIndent+p.canvas.TextWidth(row.Name)+columnGap)
			}
		}
	}

	for _, table := range tables {
		if len(table.Rows) > 0 {
			p.heading(table.Heading)
			p.rows(table.Rows, min(textColumn, p.canvas.Width()*2/5))
		}
	}
}

func (p *Page) rows(rows []Row, textColumn int) {
	for _, row := range rows {
		padding := textColumn - rowIndent - p.canvas.TextWidth(row.Name)
		if row.Name != "" {
			padding = max(padding, columnGap)
		}

		name := terminal.Span{Text: strings.TrimLeft(row.Name, " "), Whole: true}
		nameIndent := rowIndent + len(row.Name) - len(name.Text)
		p.canvas.WriteParagraph(nameIndent, textColumn, name, terminal.Span{Text: strings.Repeat(" ", padding) + row.Text})
	}
}

func (p *Page) heading(text string) {
	p.BlankLine()
	p.canvas.WriteParagraph(0, 0, terminal.Span{Text: text + ":", Style: terminal.StyleBold})
}

// Introduction adds the description, the syntax and the examples of a command.
func (p *Page) Introduction(description, syntax, examples string) {
	p.Prose(strings.TrimSpace(description))

	p.heading("Usage")
	p.canvas.WriteParagraph(2, 4, terminal.Span{Text: syntax})
	if examples != "" {
		p.heading("Examples")
		p.Prose(examples)
	}
}

// Command adds the introduction, the flags and the subcommands of a command.
func (p *Page) Command(cmd *cobra.Command) {
	p.Introduction(cmp.Or(cmd.Long, AsSentence(cmd.Short)), cmd.UseLine(), cmd.Example)
	p.flags(cmd)

	// The overview lists the commands of the root.
	if !cmd.HasParent() {
		return
	}

	var subcommands []Row
	for _, subcommand := range cmd.Commands() {
		if !subcommand.Hidden {
			subcommands = append(subcommands, Row{Name: subcommand.Name(), Text: subcommand.Short})
		}
	}
	p.Table("Commands", subcommands)
}
