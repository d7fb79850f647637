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

	"carbonio-check/internal/words/english"
	"carbonio-check/internal/words/multiline"
)

// A Text is a message that keeps its format and arguments apart until it is shown. Reports can therefore compare
// messages without their amounts, and merge messages that differ only in the name of the target.
type Text struct {
	format string
	args   []any
}

// Textf returns a Text that prints like [fmt.Sprintf].
//
// Numbers, durations, times and values of type [Amount] count as amounts: they may differ between two runs
// without making the finding a new one. Pass a number that identifies something, such as a port or an HTTP status,
// as a string.
func Textf(format string, args ...any) Text {
	if false {
		// This call never runs. It makes go vet check the format strings of all callers.
		_ = fmt.Sprintf(format, args...)
	}
	return Text{format, args}
}

// An Amount is a formatted quantity, such as "3.2 GB". See [Textf].
type Amount string

// CountOf returns a number with its noun, such as "3 messages".
func CountOf(n int, noun string) Amount { return Amount(english.Count(n, noun)) }

// MessagePlaceholder replaces the values that differ between similar messages.
const MessagePlaceholder = "…"

// String returns the formatted message.
func (t Text) String() string { return fmt.Sprintf(t.format, t.args...) }

// WithoutAmounts returns the message with "#" for each number, duration, time or [Amount].
// The result stays the same from run to run as long as nothing but the amounts changes.
func (t Text) WithoutAmounts() string {
	return t.mapArgs(func(arg any) any {
		if isQuantityArg(arg) {
			return verbIgnoringString("#")
		}
		return arg
	}).String()
}

// WithoutValues returns the message with a [MessagePlaceholder] in place of each argument. The same fault then has the
// same text on all targets. If the result would contain no letters, the method returns [Text.WithoutAmounts] instead.
func (t Text) WithoutValues() string {
	template := t.mapArgs(func(any) any { return verbIgnoringString(MessagePlaceholder) }).String()
	if strings.ContainsFunc(template, unicode.IsLetter) {
		return template
	}
	return t.WithoutAmounts()
}

// WithoutName returns the message with a [MessagePlaceholder] wherever an argument contains the name.
// Names of one or two characters are not replaced, because they would also match inside other words.
func (t Text) WithoutName(name string) string {
	return t.mapArgs(func(arg any) any {
		switch arg.(type) {
		case string, fmt.Stringer, error:
			if !isQuantityArg(arg) && len(name) > 2 {
				return verbIgnoringString(strings.ReplaceAll(fmt.Sprint(arg), name, MessagePlaceholder))
			}
		}
		return arg
	}).String()
}

// WithFoldedValues returns the message with a space for each line break in an argument. The line breaks of the format
// stay, and so do those between the items of [TextLines].
func (t Text) WithFoldedValues() string {
	return t.mapArgs(func(arg any) any {
		switch arg.(type) {
		case multiline.Text, multiline.Amount:
			return arg
		case int:
			return arg // It may be the width in "%*s".
		}
		return foldedValue{arg}
	}).String()
}

// A foldedValue prints like its value, but on one line.
type foldedValue struct{ value any }

func (v foldedValue) Format(state fmt.State, verb rune) {
	_, _ = io.WriteString(state, multiline.Fold(fmt.Sprintf(fmt.FormatString(state, verb), v.value)))
}

// mapArgs returns the text with each argument converted, including the arguments of nested texts.
func (t Text) mapArgs(convert func(arg any) any) Text {
	args := make([]any, len(t.args))
	for i, arg := range t.args {
		switch arg := arg.(type) {
		case Text:
			args[i] = arg.mapArgs(convert)
		case TextLines:
			args[i] = JoinTexts(arg, "\n").mapArgs(convert)
		default:
			args[i] = convert(arg)
		}
	}
	return Text{t.format, args}
}

// TextLines is a list of texts that prints with one text a line.
type TextLines []Text

// String returns the texts, separated by newlines.
func (l TextLines) String() string { return JoinTexts(l, "\n").String() }

// JoinTexts returns the texts as one, with a separator between them.
func JoinTexts(texts []Text, separator string) Text {
	args := make([]any, len(texts))
	for i, text := range texts {
		args[i] = text
	}
	return Text{strings.Join(slices.Repeat([]string{"%s"}, len(texts)), separator), args}
}

// A verbIgnoringString prints unchanged under any formatting verb, so it can replace an argument of any type.
type verbIgnoringString string

func (s verbIgnoringString) Format(state fmt.State, _ rune) { _, _ = io.WriteString(state, string(s)) }

func isQuantityArg(arg any) bool {
	switch arg.(type) {
	case Amount, multiline.Amount, time.Time:
		return true
	}

	kind := reflect.ValueOf(arg).Kind()
	return kind >= reflect.Int && kind <= reflect.Float64
}

// FormatNumber returns value with the given number of significant digits and without an exponent.
// It keeps all digits before the decimal point, and at most three after it.
func FormatNumber(value float64, significantDigits int) string {
	const maxDecimals = 3

	decimals := maxDecimals
	if value != 0 {
		magnitude := int(math.Floor(math.Log10(math.Abs(value))))
		decimals = min(max(significantDigits-1-magnitude, 0), maxDecimals)
	}

	scale := math.Pow10(decimals)
	rounded := math.Round(value*scale)/scale + 0 // adding 0 turns a negative zero into a positive one
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
