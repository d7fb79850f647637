package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"carbonio-check/internal/x/fielderr"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

func (d document) duplicateKeyError(section string, key *platform.YAMLNode) error {
	return fmt.Errorf("%s:%d: the key %q appears twice%s", d.path, key.Line, key.Value, sectionPhraseForError(section))
}

// unknownKeyError returns the error for a key that does not exist, or that belongs in another section.
// The error suggests the most similar key and names the section of that key.
func (d document) unknownKeyError(section string, key *platform.YAMLNode) error {
	sectionsByKey := d.schema.sectionsByKey()
	allKeys := slices.Sorted(maps.Keys(sectionsByKey))

	// The keys of the current section come first, because the first of two equally similar keys is suggested.
	localKeys := xslices.Filter(allKeys, func(known string) bool { return sectionsByKey[known][section] })
	candidates := slices.Concat(localKeys, allKeys)
	suggestion := platform.NearestWord(key.Value, candidates)
	validSections := sectionsByKey[suggestion]

	place := "under " + strings.Join(slices.Sorted(maps.Keys(validSections)), " or ")
	if validSections[""] {
		place = "at the top level, without indentation"
	}

	hint := didYouMean(key.Value, candidates)
	if suggestion != "" && !validSections[section] {
		if suggestion == key.Value {
			hint = ": it belongs " + place
		} else {
			hint += " It belongs " + place
		}
	}
	return fmt.Errorf("%s:%d: unknown key %q%s%s", d.path, key.Line, key.Value, sectionPhraseForError(section), hint)
}

// unknownFieldError returns the error for a key that the struct described by spec does not have.
func (d document) unknownFieldError(spec valueSpec, key *platform.YAMLNode) error {
	fieldKeys, _ := spec.structFieldSpecs()
	hint := cmp.Or(didYouMean(key.Value, fieldKeys), sectionPhraseForError(spec.key)+": expected "+spec.expectedForm())
	return fmt.Errorf("%s:%d: unknown key %q%s", d.path, key.Line, key.Value, hint)
}

// wrongFormError returns the error for a value of the wrong form. The error does not repeat the value,
// which may be a misplaced secret.
func (d document) wrongFormError(spec valueSpec, node *platform.YAMLNode) error {
	return fmt.Errorf("%s:%d: %s: expected %s", d.path, node.Line, spec.key, spec.expectedForm())
}

// decodingError returns the error for a configuration value that could not be decoded. If the message in err comes from
// a type's own decoder, such as the decoder for waivers, the message is kept. A message from the YAML library is
// replaced, because such messages name Go types and quote the value.
func (d document) decodingError(spec valueSpec, node *platform.YAMLNode, err error) error {
	line, message := platform.DescribeYAMLError(err)
	if strings.Contains(message, "!!") || strings.Contains(message, " in type ") {
		message = spec.key + " contains an invalid key or value"
	}
	return fmt.Errorf("%s:%d: %s", d.path, cmp.Or(line, node.Line), message)
}

// lineOfError returns the line of the field that a validation error is about, or else the first line of the value.
func lineOfError(node *platform.YAMLNode, err error) int {
	if field, ok := errors.AsType[fielderr.Error](err); ok && platform.IsYAMLMapping(node) {
		for pair := range slices.Chunk(node.Content, 2) {
			if pair[0].Value == field.Key {
				return pair[0].Line
			}
		}
	}
	return node.Line
}

// sectionPhraseForError returns " in SECTION" for an error message, or "" for the top level.
func sectionPhraseForError(section string) string {
	if section == "" {
		return ""
	}
	return " in " + section
}

// didYouMean returns the end of an error message that suggests the candidate most similar to word.
// It returns "" if no candidate is similar.
func didYouMean(word string, candidates []string) string {
	if suggestion := platform.NearestWord(word, candidates); suggestion != "" {
		return fmt.Sprintf(": did you mean %s?", suggestion)
	}
	return ""
}
