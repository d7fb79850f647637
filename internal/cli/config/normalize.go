package config

import (
	"cmp"
	"encoding"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

var (
	// singleWordPattern matches a value that is clearly one word and not a mistyped list. Such a value has no spaces,
	// commas or semicolons, and no leading dash.
	singleWordPattern = lazyregexp.New(`^[^\s\p{Z}\p{Pd},;][^\s\p{Z},;]*$`)

	// numberWithUnitPattern captures a number and the unit after it. It drops leading zeros, which would make
	// the number octal in YAML.
	numberWithUnitPattern = lazyregexp.New(`^ *0*(\d+(?:\.\d+)?) *(.*?) *$`)

	// durationPartPattern captures one number and its unit in a duration such as "1 day 30 min".
	durationPartPattern = lazyregexp.New(`([\d.]+) *([A-Za-z]+) *`)
)

// timeUnitAliases maps the names that people write for units of time to their one-letter forms.
var timeUnitAliases = map[string]string{
	"sec": "s", "second": "s", "seconds": "s",
	"min": "m", "minute": "m", "minutes": "m",
	"H": "h", "hour": "h", "hours": "h",
	"day": "d", "days": "d",
}

// freeTextKeySuffixes are the endings of the configuration keys whose values are free text, in which typographic
// characters are fine.
var freeTextKeySuffixes = []string{".reason", ".why", ".title", ".remedy"}

// normalize returns node in the form that the YAML library can decode into the type of spec.
// It only corrects values that can have a single meaning. For any other mismatch it returns an error that
// describes the expected form.
func (d document) normalize(spec valueSpec, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if node.Alias != nil && platform.IsYAMLScalar(node.Alias) {
		node = node.Alias
	}
	fieldKeys, _ := spec.structFieldSpecs()

	switch {
	case node.Alias != nil:
		// A YAML alias (*name) of a list or mapping needs no work, because the value was normalized where it is defined
		// (&name).
		return node, nil
	case isNull(node):
		return node, nil
	case spec.Kind() == reflect.Slice:
		return d.normalizeList(spec, node)
	case spec.Kind() == reflect.Struct && platform.IsYAMLMapping(node):
		return node, d.normalizeFields(spec, node)
	case len(fieldKeys) > 0 || !platform.IsYAMLScalar(node):
		return nil, d.wrongFormError(spec, node)
	}
	return d.normalizeScalar(spec, node)
}

// normalizeList normalizes each entry of a list. A single word or mapping becomes a list of one entry.
func (d document) normalizeList(spec valueSpec, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if platform.IsYAMLScalar(node) && !singleWordPattern.MatchString(node.Value) {
		return nil, d.wrongFormError(spec, node)
	}
	if !platform.IsYAMLList(node) {
		node = platform.WrapInYAMLList(node)
	}

	entrySpec := spec
	entrySpec.Type = spec.Elem()
	entrySpec.isListEntry = true

	for i, entry := range node.Content {
		normalized, err := d.normalize(entrySpec, entry)
		if err != nil {
			return nil, err
		}
		node.Content[i] = normalized
	}
	return node, nil
}

// normalizeFields normalizes the values of a mapping in place, and rejects unknown and repeated keys.
func (d document) normalizeFields(spec valueSpec, node *platform.YAMLNode) error {
	fieldKeys, fieldSpecs := spec.structFieldSpecs()
	if len(fieldKeys) == 0 {
		// A struct without YAML keys, such as a date or a release, is written as one value and decodes itself.
		return nil
	}

	isAboutSecret := decodesIntoType[platform.SecretRef](spec) || spec.key == webhookSetting.Key || spec.key == heartbeatSetting.Key
	isGiven := map[string]bool{}
	for pair := range slices.Chunk(node.Content, 2) {
		key, value := cmp.Or(pair[0].Alias, pair[0]), pair[1]
		fieldSpec, isKnown := fieldSpecs[key.Value]

		switch {
		case key.ShortTag() == "!!merge", isNull(key):
			continue
		case !isKnown && isAboutSecret && value.Value == "":
			// The user may have written the secret itself in braces, as in {hunter2}, which YAML reads as a key. The
			// error therefore must not quote the key.
			return d.wrongFormError(spec, node)
		case !isKnown:
			return d.unknownFieldError(spec, key)
		case isGiven[key.Value]:
			return d.duplicateKeyError(spec.key, key)
		}

		normalized, err := d.normalize(fieldSpec, value)
		if err != nil {
			return err
		}
		pair[1] = normalized
		isGiven[key.Value] = true
	}
	return nil
}

// normalizeScalar respells a single value and verifies that it can be decoded.
func (d document) normalizeScalar(spec valueSpec, node *platform.YAMLNode) (*platform.YAMLNode, error) {
	if respelled := canonicalSpelling(spec, node.Value); respelled != "" {
		node = &platform.YAMLNode{Kind: node.Kind, Line: node.Line, Value: respelled}
	}

	if spec.Kind() == reflect.String {
		d.noteInvisibleCharacter(spec, node)
		return node, nil
	}

	// Try to decode the value, unless its type has an UnmarshalText method and so reports its own errors later. A
	// duration has that method but is tried here anyway, because an error that shows the expected form helps more.
	decoded := reflect.New(spec.Type)
	_, decodesItself := reflect.TypeAssert[encoding.TextUnmarshaler](decoded)
	if decodesItself && !decodesIntoType[platform.Duration](spec) {
		return node, nil
	}

	if platform.DecodeYAML(node, decoded.Interface()) != nil {
		return nil, d.wrongFormError(spec, node)
	}

	// In much of Europe 1.000 means a thousand, but YAML reads it as 1.
	if decodesIntoType[int](spec) && strings.Contains(node.Value, ".") {
		d.addNote(spec, node, fmt.Sprintf("%s is read as %d", node.Value, decoded.Elem().Int()))
	}
	return node, nil
}

// noteInvisibleCharacter adds a note if a string that is not free text contains an invisible or look-alike character.
func (d document) noteInvisibleCharacter(spec valueSpec, node *platform.YAMLNode) {
	flaw, found := text.FindEncodingProblemInLine(node.Line, node.Value)
	if !found || slices.Contains(freeTextKeySuffixes, path.Ext(spec.key)) {
		return
	}

	// The remedy is a command that edits only the lines with this YAML key, so that free text elsewhere stays as it is.
	// A list entry may be on another line than its key, so the user is told to retype it instead.
	var command string
	if !spec.isListEntry {
		plainKey := spec.key[strings.LastIndex(spec.key, ".")+1:]
		command = flaw.FixCommandForKey(d.path, plainKey)
	}
	d.addNote(spec, node, flaw.Name()+" is part of the value; to fix it: "+cmp.Or(command, "retype the value"))
}

// addNote records a warning about a value that is accepted but may not be what the user meant.
func (d document) addNote(spec valueSpec, node *platform.YAMLNode, message string) {
	d.notes[spec.key] = fmt.Sprintf("%s:%d: %s: %s", d.path, node.Line, spec.key, message)
}

// canonicalSpelling returns value as the decoder spells it: "true" for "TRUE", "10" for "10%".
// It returns "" if the value is to stay as it is.
func canonicalSpelling(spec valueSpec, value string) string {
	lower := strings.ToLower(value)
	isBoolean := decodesIntoType[bool](spec) && (lower == "true" || lower == "false")

	switch {
	case isBoolean:
		return lower
	case spec.Kind() == reflect.String:
		return canonicalChoice(spec, value)
	case decodesIntoType[platform.Duration](spec) && durationPartPattern.MatchString(value):
		return durationPartPattern.ReplaceAllStringFunc(value, toGoDuration)
	case decodesIntoType[int](spec), decodesIntoType[float64](spec):
		unit, _, _ := strings.Cut(strings.Replace(spec.unit, "percent", "%", 1), " of ")
		match := numberWithUnitPattern.FindStringSubmatch(value)
		if match != nil && (match[2] == "" || match[2] == unit) {
			return match[1]
		}
	}
	return ""
}

// toGoDuration returns one part of a duration in Go's syntax. For example, "2 days" becomes 48 hours.
func toGoDuration(part string) string {
	match := durationPartPattern.FindStringSubmatch(part)
	number := match[1]
	unit := cmp.Or(timeUnitAliases[match[2]], match[2])

	if days, err := strconv.ParseFloat(number, 64); err == nil && unit == "d" {
		return fmt.Sprintf("%fh", days*24)
	}
	return number + unit
}
