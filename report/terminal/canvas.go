// Package terminal lays out text for a terminal, and makes untrusted text safe to display.
//
// [Detect] finds out the width, colours and character set of the output. A [Canvas] then wraps styled [Span]
// values to that width. The canvas does not sanitize its input, so pass any text from a file or a server through
// [SanitizeLine] or [SanitizeText] first.
package terminal

import (
	"bytes"
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

// A Span is a piece of text in one style.
// In a paragraph, the spaces before a word are kept unless the line breaks there. Trailing spaces are dropped.
type Span struct {
	Text  string
	Style Style
	Whole bool // the text is wrapped as if it were a single word
}

// minWidth is the smallest number of columns that a Canvas uses. Narrower text is unreadable.
const minWidth = 32

// A Canvas collects text and wraps it to a fixed width.
type Canvas struct {
	buffer    bytes.Buffer
	width     int
	useColor  bool
	asciiOnly bool
}

// NewCanvas returns an empty canvas for the terminal.
func NewCanvas(term Terminal) *Canvas {
	width := term.Width
	if width <= 0 {
		width = DefaultWidth
	}
	return &Canvas{width: max(width, minWidth), useColor: term.Color, asciiOnly: term.ASCII}
}

// Bytes returns everything that has been written.
func (c *Canvas) Bytes() []byte { return c.buffer.Bytes() }

// LineCount returns the number of lines that have been written.
func (c *Canvas) LineCount() int { return bytes.Count(c.buffer.Bytes(), []byte{'\n'}) }

// RowCount returns how many rows the text fills on a terminal with the given number of columns.
// That can exceed LineCount, because the terminal wraps long lines such as commands.
func (c *Canvas) RowCount(columns int) int {
	return strings.Count(ansi.Hardwrap(c.buffer.String(), columns, true), "\n")
}

// Width returns the number of columns to which paragraphs are wrapped.
func (c *Canvas) Width() int { return c.width }

// TextWidth returns how many columns the text takes on this canvas.
func (c *Canvas) TextWidth(text string) int { return ansi.StringWidth(c.transliterate(text)) }

// WriteNewline ends the current line. If it is called after a finished paragraph, the result is an empty line.
func (c *Canvas) WriteNewline() { c.buffer.WriteByte('\n') }

// WriteLine writes the spans as one indented line, however long it is.
func (c *Canvas) WriteLine(indent int, spans ...Span) {
	c.writeSpaces(indent)
	c.writeSpans(spans)
	c.WriteNewline()
}

// WriteParagraph writes the spans wrapped to the canvas's width. The first line starts at column firstIndent,
// and the others at hangingIndent. Lines break only between [Words], so that a path, an address or a quoted value can
// be copied. A word that is longer than a line is left to the terminal.
func (c *Canvas) WriteParagraph(firstIndent, hangingIndent int, spans ...Span) {
	c.writeSpaces(firstIndent)
	column := firstIndent
	isAtStart := true

	for _, span := range spans {
		pending := "" // the text of the current span that still has to be written to the current line
		for spaces, word := range splitWords(c.transliterate(span.Text), span.Whole) {
			wordWidth := ansi.StringWidth(word)

			if column+spaces+wordWidth > c.width {
				spaces = 0
				if !isAtStart {
					c.writeStyled(pending, span.Style)
					c.WriteNewline()
					c.writeSpaces(hangingIndent)
					pending = ""
					column = hangingIndent
				}
			}

			pending += strings.Repeat(" ", spaces) + word
			column += spaces + wordWidth
			isAtStart = false
		}
		c.writeStyled(pending, span.Style)
	}
	c.WriteNewline()
}

// firstWord returns the text up to its first space outside double quotes and backticks.
func firstWord(text string) string {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case ' ':
			return text[:i]
		case '"', '`':
			if length := strings.IndexByte(text[i+1:], text[i]); length >= 0 {
				i += length + 1
			}
		}
	}
	return text
}

// splitWords yields each word of the text with the number of spaces before it.
// If asOneWord is set, everything after the leading spaces counts as one word.
func splitWords(text string, asOneWord bool) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for {
			word := strings.TrimLeft(text, " ")
			spaces := len(text) - len(word)
			if word == "" {
				return
			}

			if !asOneWord {
				word = firstWord(word)
			}
			if !yield(spaces, word) {
				return
			}
			text = text[spaces+len(word):]
		}
	}
}

// gridGutter is the number of spaces between the columns of a grid.
const gridGutter = 4

// WriteGrid writes the cells row by row, in as many aligned columns as fit.
func (c *Canvas) WriteGrid(indent int, cells [][]Span) {
	columns := len(cells)
	for columns > 1 && indent+c.gridWidth(cells, columns) > c.width {
		columns--
	}

	if columns == 1 {
		for _, cell := range cells {
			c.WriteParagraph(indent, indent+2, cell...)
		}
		return
	}

	widths := c.columnWidths(cells, columns)
	for i, cell := range cells {
		column := i % columns
		if column == 0 {
			c.writeSpaces(indent)
		}
		c.writeSpans(cell)

		if column == columns-1 || i == len(cells)-1 {
			c.WriteNewline()
		} else {
			c.writeSpaces(widths[column] - c.cellWidth(cell) + gridGutter)
		}
	}
}

// gridWidth returns the total width of the cells when they are arranged in the given number of columns.
func (c *Canvas) gridWidth(cells [][]Span, columns int) int {
	total := gridGutter * (columns - 1)
	for _, width := range c.columnWidths(cells, columns) {
		total += width
	}
	return total
}

// columnWidths returns the width of the widest cell in each column.
func (c *Canvas) columnWidths(cells [][]Span, columns int) []int {
	widths := make([]int, columns)
	for i, cell := range cells {
		widths[i%columns] = max(widths[i%columns], c.cellWidth(cell))
	}
	return widths
}

func (c *Canvas) cellWidth(cell []Span) int {
	width := 0
	for _, span := range cell {
		width += c.TextWidth(span.Text)
	}
	return width
}

func (c *Canvas) writeSpaces(count int) { c.buffer.WriteString(strings.Repeat(" ", count)) }

// writeSpans writes the spans without wrapping them.
func (c *Canvas) writeSpans(spans []Span) {
	for _, span := range spans {
		c.writeStyled(c.transliterate(span.Text), span.Style)
	}
}

func (c *Canvas) writeStyled(text string, style Style) {
	if c.useColor && style != StyleNormal && text != "" {
		text = ansiStyles[style].Render(text)
	}
	c.buffer.WriteString(text)
}

// transliterate returns the text unchanged, unless the terminal shows only ASCII.
// Then it spells out the symbols that carbonio-check uses, and replaces any other non-ASCII character by "?".
func (c *Canvas) transliterate(text string) string {
	if !c.asciiOnly || isPrintableASCII(text, ' ') {
		return text
	}

	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return '?'
		}
		return r
	}, symbolToASCIIReplacer.Replace(text))
}

// symbolToASCIIReplacer replaces the symbols in carbonio-check's own output by ASCII equivalents.
var symbolToASCIIReplacer = strings.NewReplacer(
	"±", "+-", "✓", "+", "✗", "x", "–", "-", "—", "-", "…", "...", "×", "x", "→", "->", "≤", "<=", "≥", ">=",
	"◌", "o", "·", "|", "‘", "'", "’", "'", "“", `"`, "”", `"`,
)
