package terminal

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/x/ansi"
	"github.com/lucasb-eyer/go-colorful"
	"github.com/stretchr/testify/require"
)

func TestParagraphBreaksBetweenWords(t *testing.T) {
	canvas := NewCanvas(Terminal{Width: 32})
	canvas.WriteParagraph(2, 4, Span{Text: "✗", Style: StyleRed}, Span{Text: " one two three four five six seven"},
		Span{Text: "  not broken here", Whole: true})
	canvas.WriteParagraph(0, 2, Span{Text: strings.Repeat("x", 40)})

	require.Equal(t, "  ✗ one two three four five six\n    seven  not broken here\n"+strings.Repeat("x", 40)+"\n",
		string(canvas.Bytes()))
	require.Equal(t, 3, canvas.LineCount())
	require.Equal(t, 32, canvas.Width())
}

func TestAQuotedValueIsOneWord(t *testing.T) {
	var words []string
	for _, word := range splitWords("set (\"a b\"), `c d` or 5\" more", false) {
		words = append(words, word)
	}
	require.Equal(t, []string{"set", `("a b"),`, "`c d`", "or", `5"`, "more"}, words)
}

// WCAG 2 asks for a contrast of at least 3 to 1 for bold text and symbols.
func TestColoursAreReadableOnWhiteAndBlack(t *testing.T) {
	for _, color := range []lipgloss.ANSIColor{colorGreen, colorCyan, colorYellow, colorRed, colorMagenta} {
		rgb, _ := colorful.MakeColor(color)
		_, luminance, _ := rgb.Xyz()
		require.Greater(t, 1.05/(luminance+0.05), 3.5, "colour %d on white", color)
		require.Greater(t, (luminance+0.05)/0.05, 3.5, "colour %d on black", color)
	}
}

func TestALineIsNeverBroken(t *testing.T) {
	c := NewCanvas(Terminal{Width: 32})
	c.WriteLine(2, Span{Text: "fix"}, Span{Text: "   " + strings.Repeat("command ", 10)})
	c.WriteNewline()
	require.Equal(t, "  fix   "+strings.Repeat("command ", 10)+"\n\n", string(c.Bytes()))
}

func TestGridTakesAsManyColumnsAsFit(t *testing.T) {
	cells := [][]Span{{{Text: "one"}}, {{Text: "three"}}, {{Text: "five"}}, {{Text: "seven"}}}

	tests := map[int]string{
		80: "  one    three    five    seven\n",
		32: "  one    three    five    seven\n",
	}

	for width, want := range tests {
		c := NewCanvas(Terminal{Width: width})
		c.WriteGrid(2, cells)
		require.Equal(t, want, string(c.Bytes()))
	}

	canvas := NewCanvas(Terminal{Width: 32})
	canvas.WriteGrid(2, [][]Span{{{Text: strings.Repeat("x", 14)}}, {{Text: strings.Repeat("y", 14)}}})
	require.Equal(t, "  "+strings.Repeat("x", 14)+"\n  "+strings.Repeat("y", 14)+"\n", string(canvas.Bytes()),
		"one column when two do not fit")

	canvas = NewCanvas(Terminal{Width: 40})
	canvas.WriteGrid(2, append(cells, []Span{{Text: strings.Repeat("z", 12)}}))
	require.Equal(t, 2, canvas.LineCount())
}

// Colours add only escape sequences, and those do not depend on the environment.
func TestColours(t *testing.T) {
	plain, colored := NewCanvas(Terminal{}), NewCanvas(Terminal{Color: true})
	for _, c := range []*Canvas{plain, colored} {
		for s := StyleNormal; s <= StyleCyan; s++ {
			c.WriteParagraph(0, 0, Span{Text: "text", Style: s})
		}
	}

	require.NotEqual(t, string(plain.Bytes()), string(colored.Bytes()))
	require.Equal(t, string(plain.Bytes()), ansi.Strip(string(colored.Bytes())))
	require.Equal(t, 7, strings.Count(string(colored.Bytes()), "\x1b[m"), "every style except the normal one is reset")
}

func TestASCII(t *testing.T) {
	c := NewCanvas(Terminal{ASCII: true})
	c.WriteParagraph(0, 0, Span{Text: "✓ ✗ – … × ± ≥ “quoted” 東京"})
	require.Equal(t, "+ x - ... x +- >= \"quoted\" ??\n", string(c.Bytes()))
	require.Equal(t, 3, c.TextWidth("…"))
}

func TestDetect(t *testing.T) {
	t.Setenv("LC_ALL", "")
	t.Setenv("LC_CTYPE", "")
	t.Setenv("LANG", "")
	t.Setenv("COLUMNS", "")
	require.Equal(t, Terminal{Width: DefaultWidth}, Detect(&bytes.Buffer{}), "without a locale it is UTF-8")

	t.Setenv("LANG", "C")
	t.Setenv("COLUMNS", "132")
	require.Equal(t, Terminal{Width: 132, ASCII: true}, Detect(&bytes.Buffer{}))

	t.Setenv("LC_ALL", "de_DE.UTF-8")
	require.False(t, Detect(&bytes.Buffer{}).ASCII)

	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	defer w.Close()
	require.False(t, Detect(w).Color, "a pipe shows no colours")
	require.Equal(t, 132, DetectWidth(w))

	t.Setenv("COLUMNS", "wide")
	require.Equal(t, DefaultWidth, DetectWidth(w))

	_, live := AsLiveTerminal(w)
	require.False(t, live)

	_, live = AsLiveTerminal(&bytes.Buffer{})
	require.False(t, live)
}
