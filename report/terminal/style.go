package terminal

import (
	"io"

	"github.com/charmbracelet/lipgloss"
	"github.com/muesli/termenv"
)

// A Style is the appearance of text on a terminal with colours.
type Style int

// These are the available styles. StyleNormal uses the terminal's default colour, and is meant for most text.
const (
	StyleNormal Style = iota
	StyleBold
	StyleDim
	StyleGreen
	StyleYellow
	StyleRed
	StyleMagenta
	StyleCyan
)

// The colours are mid-tones of xterm's 256, which can be read on both white and black. Of the sixteen basic colours,
// yellow, green and cyan are too pale on white, and querying the background would delay every run.
const (
	colorGreen   termenv.ANSI256Color = 28
	colorCyan    termenv.ANSI256Color = 30
	colorYellow  termenv.ANSI256Color = 130
	colorRed     termenv.ANSI256Color = 160
	colorMagenta termenv.ANSI256Color = 163
)

// ansiStyles maps each Style to a lipgloss style that always emits ANSI escape sequences.
// The field Terminal.Color decides whether colours are used, so lipgloss must not detect colour support by itself.
var ansiStyles = func() map[Style]lipgloss.Style {
	renderer := lipgloss.NewRenderer(io.Discard)
	renderer.SetColorProfile(termenv.ANSI256)
	colored := func(color termenv.ANSI256Color) lipgloss.Style {
		return renderer.NewStyle().Foreground(lipgloss.ANSIColor(color))
	}

	return map[Style]lipgloss.Style{
		StyleBold:    renderer.NewStyle().Bold(true),
		StyleDim:     renderer.NewStyle().Faint(true),
		StyleGreen:   colored(colorGreen).Bold(true),
		StyleYellow:  colored(colorYellow).Bold(true),
		StyleRed:     colored(colorRed).Bold(true),
		StyleMagenta: colored(colorMagenta).Bold(true),
		StyleCyan:    colored(colorCyan),
	}
}()
