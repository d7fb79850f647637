package checks

import (
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// A Text is a sentence that keeps what it is made of. So a reader knows which of its words
// are amounts, and which the name of a target, and need not guess.
type Text struct {
	format string
	args   []any
}

// Textf makes a text, as [fmt.Sprintf] does. A number, a duration, a time and an [Amount] are
// amounts: what differs from one night to the next without anything having changed. A number
// that is a name, such as a port or the status of HTTP, is given as a string.
func Textf(format string, args ...any) Text {
	if false {
		_ = fmt.Sprintf(format, args...) // never runs; it makes go vet check the formats of all callers
	}
	return Text{format, args}
}

// An Amount is a quantity in words: "3.2 GB".
type Amount string

// String is the sentence.
func (t Text) String() string { return fmt.Sprintf(t.format, t.args...) }

// WithoutAmounts is the sentence without its amounts: the same in every run in which nothing else has
// changed.
func (t Text) WithoutAmounts() string {
	return t.with(func(arg any) any {
		if isAmount(arg) {
			return word("#")
		}
		return arg
	}).String()
}

// WithoutValues is the sentence without any of its values: what is the same where the same is wrong with
// another thing. One that is nothing but values keeps all but its amounts.
func (t Text) WithoutValues() string {
	if form := t.with(func(any) any { return word(Placeholder) }).String(); strings.ContainsFunc(form, unicode.IsLetter) {
		return form
	}
	return t.WithoutAmounts()
}

// Placeholder stands in a text for what differs between those that are alike.
const Placeholder = "…"

// WithoutName is the sentence with a gap in place of a name: what is said of several targets alike.
func (t Text) WithoutName(name string) string {
	return t.with(func(arg any) any {
		switch arg.(type) {
		case string, fmt.Stringer, error:
			if !isAmount(arg) && len(name) > 2 { // a shorter one would be found within words
				return word(strings.ReplaceAll(fmt.Sprint(arg), name, Placeholder))
			}
		}
		return arg
	}).String()
}

// with is the text with other arguments, also in the texts that it holds.
func (t Text) with(other func(arg any) any) Text {
	args := make([]any, len(t.args))
	for i, arg := range t.args {
		switch arg := arg.(type) {
		case Text:
			args[i] = arg.with(other)
		case TextLines:
			args[i] = JoinTexts(arg, "\n").with(other)
		default:
			args[i] = other(arg)
		}
	}
	return Text{t.format, args}
}

// TextLines are texts below each other.
type TextLines []Text

// String is a line for each.
func (l TextLines) String() string { return JoinTexts(l, "\n").String() }

// JoinTexts is the texts in one, with a separator between them.
func JoinTexts(texts []Text, separator string) Text {
	args := make([]any, len(texts))
	for i, text := range texts {
		args[i] = text
	}
	return Text{strings.Join(slices.Repeat([]string{"%s"}, len(texts)), separator), args}
}

// word is printed as it is, whatever the verb asks for.
type word string

func (w word) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, string(w)) }

func isAmount(arg any) bool {
	_, words := arg.(Amount)
	_, at := arg.(time.Time)
	kind := reflect.ValueOf(arg).Kind()
	return words || at || kind >= reflect.Int && kind <= reflect.Float64
}

// FormatNumber is a number as people write it, never with an exponent: with so many digits, or all of
// those before the point, and at most three behind it.
func FormatNumber(v float64, digits int) string {
	decimals := 3
	if v != 0 {
		decimals = min(max(digits-1-int(math.Floor(math.Log10(math.Abs(v)))), 0), decimals)
	}
	scale := math.Pow10(decimals)
	return strconv.FormatFloat(math.Round(v*scale)/scale+0, 'f', -1, 64) // +0 takes the sign off a zero
}
