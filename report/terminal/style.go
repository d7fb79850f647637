package terminal

import "charm.land/lipgloss/v2"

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
	colorGreen   lipgloss.ANSIColor = 28
	colorCyan    lipgloss.ANSIColor = 30
	colorYellow  lipgloss.ANSIColor = 130
	colorRed     lipgloss.ANSIColor = 160
	colorMagenta lipgloss.ANSIColor = 163
)

// ansiStyles maps each Style to a lipgloss style, which always emits ANSI escape sequences.
// The field Terminal.Color decides whether they are used.
var ansiStyles = map[Style]lipgloss.Style{
	StyleBold:    lipgloss.NewStyle().Bold(true),
	StyleDim:     lipgloss.NewStyle().Faint(true),
	StyleGreen:   lipgloss.NewStyle().Foreground(colorGreen).Bold(true),
	StyleYellow:  lipgloss.NewStyle().Foreground(colorYellow).Bold(true),
	StyleRed:     lipgloss.NewStyle().Foreground(colorRed).Bold(true),
	StyleMagenta: lipgloss.NewStyle().Foreground(colorMagenta).Bold(true),
	StyleCyan:    lipgloss.NewStyle().Foreground(colorCyan),
}
