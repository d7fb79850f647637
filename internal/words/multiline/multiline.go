// Package multiline tells our own line breaks from those in the text of a file or a server.
//
// A report folds each value in a finding's evidence into one line, because a line of its own could pass for a command of
// a fix. Only the types of this package keep their lines.
package multiline

import (
	"strings"

	"carbonio-check/internal/x/xslices"
)

// Text is a list with one item a line.
type Text string

// An Amount is a [Text] that may differ between two runs without making the finding a new one, like a checks.Amount.
type Amount Text

// Join returns the items, each on exactly one line.
func Join(items []string) Text { return Text(strings.Join(xslices.Map(items, Fold), "\n")) }

var lineBreaks = strings.NewReplacer("\r\n", " ", "\n", " ")

// Fold returns the text with a space for each line break.
func Fold(text string) string { return lineBreaks.Replace(text) }
