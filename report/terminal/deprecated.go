// This file keeps the names of release 0.3.0 working. Nothing in the project uses them.

package terminal

import (
	"io"
	"os"
)

// Deprecated: Use [Detect].
func Of(w io.Writer) Terminal { return Detect(w) }

// Deprecated: Use [DetectWidth].
func Width(f *os.File) int { return DetectWidth(f) }

// Deprecated: Use [AsLiveTerminal].
func Live(w io.Writer) (*os.File, bool) { return AsLiveTerminal(w) }

// Deprecated: Use [SanitizeLine].
func Line(s string) string { return SanitizeLine(s) }

// Deprecated: Use [SanitizeText].
func Text(s string) string { return SanitizeText(s) }

// Deprecated: Use [Sparkline].
func Spark(values []float64, ascii bool) string { return Sparkline(values, ascii) }

// Deprecated: Use [DefaultWidth].
const Classic = DefaultWidth

// Deprecated: Use [ErrorTrackingFile].
type Output = ErrorTrackingFile

// Deprecated: Use [Canvas.WriteParagraph].
func (c *Canvas) Flow(first, hang int, spans ...Span) { c.WriteParagraph(first, hang, spans...) }

// Deprecated: Use [Canvas.WriteLine].
func (c *Canvas) Line(first int, spans ...Span) { c.WriteLine(first, spans...) }

// Deprecated: Use [Canvas.WriteNewline].
func (c *Canvas) Blank() { c.WriteNewline() }

// Deprecated: Use [Canvas.WriteGrid].
func (c *Canvas) Grid(indent int, cells [][]Span) { c.WriteGrid(indent, cells) }

// Deprecated: Use [Canvas.LineCount].
func (c *Canvas) Lines() int { return c.LineCount() }

// Deprecated: Use [Canvas.RowCount].
func (c *Canvas) Rows(columns int) int { return c.RowCount(columns) }

// Deprecated: Use [Canvas.TextWidth].
func (c *Canvas) Measure(s string) int { return c.TextWidth(s) }

// Deprecated: Use [StyleNormal].
const Normal = StyleNormal

// Deprecated: Use [StyleBold].
const Bold = StyleBold

// Deprecated: Use [StyleDim].
const Dim = StyleDim

// Deprecated: Use [StyleGreen].
const Green = StyleGreen

// Deprecated: Use [StyleYellow].
const Yellow = StyleYellow

// Deprecated: Use [StyleRed].
const Red = StyleRed

// Deprecated: Use [StyleMagenta].
const Magenta = StyleMagenta

// Deprecated: Use [StyleCyan].
const Cyan = StyleCyan
