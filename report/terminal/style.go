package terminal

import (
	"io"

	"github.com/charmbracelet/lipgloss"
	"github.com/muesli/termenv"
)

// A Style is the appearance of text on a terminal with colours.
// Styles use only the sixteen ANSI colours, which follow the terminal's theme.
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

// ansiStyles maps each Style to a lipgloss style that always emits ANSI escape sequences.
// The field Terminal.Color decides whether colours are used, so lipgloss must not detect colour support by itself.
var ansiStyles = func() map[Style]lipgloss.Style {
	renderer := lipgloss.NewRenderer(io.Discard)
	renderer.SetColorProfile(termenv.ANSI)
	colored := func(ansiColor string) lipgloss.Style {
		return renderer.NewStyle().Foreground(lipgloss.Color(ansiColor))
	}

	return map[Style]lipgloss.Style{
		StyleBold:    renderer.NewStyle().Bold(true),
		StyleDim:     renderer.NewStyle().Faint(true),
		StyleGreen:   colored("2").Bold(true),
		StyleYellow:  colored("3").Bold(true),
		StyleRed:     colored("1").Bold(true),
		StyleMagenta: colored("5").Bold(true),
		StyleCyan:    colored("6"),
	}
}()
