package terminal

import (
	"io"

	"github.com/charmbracelet/lipgloss"
	"github.com/muesli/termenv"
)

// A Style is the appearance of text on a terminal with colours.
// Styles use only the sixteen ANSI colours, which follow the terminal's theme.
type Style int

// The styles. StyleNormal uses the terminal's default colour, and is meant for most text.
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

// ansiStyles renders each style with ANSI escape sequences, wherever the program runs.
// Terminal.Color decides whether they are used, so the library must not detect that by itself.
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
