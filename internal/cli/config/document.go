package config

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// A document holds the settings that have been read so far from one YAML document of a configuration file.
type document struct {
	schema schema
	// path is the file that contains the document.
	path     string
	settings checks.Settings
	// notes holds, by key, a warning about a value that was accepted but may be a mistake.
	notes map[string]string
}

func newDocument(schema schema, path string) document {
	return document{schema: schema, path: path, settings: checks.Settings{}, notes: map[string]string{}}
}

// isNull reports whether the YAML node is empty, as it is after a key without a value.
func isNull(node *platform.YAMLNode) bool { return node.ShortTag() == "!!null" }

// readSection reads the YAML mapping of a section, such as "policy". The top level is the section "".
func (d document) readSection(section string, node *platform.YAMLNode) error {
	if !platform.IsYAMLMapping(node) {
		if isNull(node) {
			return nil
		}
		return fmt.Errorf("%s:%d: expected keys and values%s, each as \"key: value\"",
			d.path, node.Line, sectionPhraseForError(section))
	}

	dropRetiredKeys(section, node)

	isGiven := map[string]bool{}
	for i := 0; i+1 < len(node.Content); i += 2 {
		key, value := node.Content[i], node.Content[i+1]
		dottedKey := strings.TrimPrefix(section+"."+key.Value, ".")
		setting := d.schema.settingsByKey[dottedKey]

		var err error
		switch {
		case d.schema.ignores(dottedKey):
		case isGiven[dottedKey]:
			err = d.duplicateKeyError(section, key)
		case setting != nil && isNull(value):
			// A key without a value leaves the setting at its default.
		case setting != nil:
			err = d.readSetting(setting, value)
		case d.schema.isSection(dottedKey):
			err = d.readSection(dottedKey, value)
		default:
			err = d.unknownKeyError(section, key)
		}
		if err != nil {
			return err
		}

		isGiven[dottedKey] = true
	}
	return nil
}

// readSetting decodes and validates the value of a setting, and stores it in the document.
func (d document) readSetting(setting checks.AnySetting, node *platform.YAMLNode) error {
	dropRetiredKeys(setting.Name(), node)

	spec := specForSetting(setting)
	node, err := d.normalize(spec, node)
	if err != nil {
		return err
	}

	var decodeErr error
	value, err := setting.Decode(func(into any) error {
		decodeErr = platform.DecodeYAML(node, into)
		return decodeErr
	})
	if outOfRange, ok := errors.AsType[checks.OutOfRangeError](err); ok {
		d.notes[setting.Name()] = fmt.Sprintf("%s:%d: %v, so %s is used",
			d.path, node.Line, err, checks.FormatSetting(outOfRange.Counts))
		value, err = outOfRange.Counts, nil
	}
	if decodeErr != nil {
		return d.decodingError(spec, node, decodeErr)
	}
	if err != nil {
		return fmt.Errorf("%s:%d: %w", d.path, lineOfError(node, err), err)
	}

	if value, err = d.resolveCheckNames(value, node.Line); err != nil {
		return err
	}

	d.settings[setting.Name()], err = resolvePaths(filepath.Dir(d.path), value)
	return err
}

// resolveCheckNames returns the value of a setting, which starts at line, with the current names of the skipped checks.
// It returns an error if the value names a check that does not exist.
func (d document) resolveCheckNames(value any, line int) (any, error) {
	switch entries := value.(type) {
	case []checks.Waiver:
		for _, waiver := range entries {
			if err := d.validateCheckID(waiver.Check); err != nil {
				return nil, fmt.Errorf("%s:%d: the waiver refers to %w", d.path, waiver.Line, err)
			}
		}
	case []skipEntry:
		resolved, err := resolveSkipEntries(d.schema.suite, entries)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: skip: %w", d.path, line, err)
		}
		return resolved, nil
	}
	return value, nil
}

func (d document) validateCheckID(id string) error {
	checkIDs := xslices.Map(d.schema.suite.Checks(), func(check *checks.Check) string { return check.ID })
	if !slices.Contains(checkIDs, id) {
		return fmt.Errorf("an unknown check %q%s", id, didYouMean(id, checkIDs))
	}
	return nil
}
