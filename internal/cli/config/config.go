// Package config reads the YAML configuration files that are given with --config.
//
// Every key belongs to a checks.Setting, whose Go type decides which values are valid. The modules declare all but
// those that steer the program itself (system_file.go, skip.go, notify.go). A file is read in three steps:
//
//  1. document.go walks the mappings of each YAML document down to the settings, and rejects unknown keys.
//  2. normalize.go rewrites unambiguous spellings ("2 days", a single word instead of a list) into the form that
//     the YAML library decodes, and explains any other mismatch in the administrator's terms.
//  3. [Parse] merges the documents, so that later ones override earlier ones.
//
// The owner of a file decides which commands it may run (file.go) and which secrets it may name (secrets.go).
//
// An error names the file and the line. It never repeats a mistyped value, which may be a misplaced secret.
package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// Config is the merged result of all configuration files.
type Config struct {
	// Settings holds the values that the user set. All other settings have their defaults.
	Settings checks.Settings
	// Notes are warnings about values that were accepted but may not be what the user meant.
	Notes []string

	// local holds the values of the localSettings.
	local checks.Settings
	// untrustedOwnerByKey maps the key of a setting to the ID of the user who owns the file that set it. The map holds
	// only the settings from the files of untrusted users.
	untrustedOwnerByKey map[string]string
	// siteDistrustReason describes how other users could have changed the file that set the site commands.
	// It is empty if they could not.
	siteDistrustReason string
}

// Scope returns a checks.Scope that holds only the configuration, from which settings can be read.
func (c Config) Scope() checks.Scope {
	return checks.Scope{Settings: c.Settings, Notes: c.Notes}
}

// localScope is [Config.Scope] for the localSettings.
func (c Config) localScope() checks.Scope { return checks.Scope{Settings: c.local} }

// ApplyTo replaces the settings and notes of scope with those of the configuration, and names its secrets for masking.
func (c Config) ApplyTo(scope *checks.Scope) {
	scope.Settings = c.Settings
	scope.Notes = c.Notes
	secrets.Configured.Set(&scope.Inputs, c.AllSecretRefs())
}

// SetFromFlags replaces a setting with a value from the command line. Its paths start at the current directory, and the
// owner of the file that had set it no longer limits its secrets.
func (c Config) SetFromFlags(setting checks.AnySetting, value any) error {
	resolved, err := resolvePaths(".", value)
	if err != nil {
		return err
	}

	c.Settings[setting.Name()] = resolved
	delete(c.untrustedOwnerByKey, setting.Name())
	return nil
}

// Load reads and parses the configuration files at paths.
func Load(suite checks.Suite, paths ...string) (Config, error) {
	files, err := ReadFiles(paths)
	if err != nil {
		return Config{}, err
	}
	return Parse(suite, files)
}

// Parse returns the configuration that the files define. If several files, or several YAML documents in one file,
// set the same key, the last one wins.
//
// The localSettings are kept out of Settings, so that they cannot reach a probe, another node or an output.
func Parse(suite checks.Suite, files []File) (Config, error) {
	merged, err := parseFiles(newSchema(suite), files)
	merged.local = checks.Settings{}
	for _, setting := range localSettings {
		if value, isSet := merged.Settings[setting.Name()]; isSet {
			merged.local[setting.Name()] = value
			delete(merged.Settings, setting.Name())
		}
	}
	return merged, err
}

// CanAppend reports whether the file would load with the lines at its end, without a new warning and with all the
// settings that it has now.
func CanAppend(suite checks.Suite, file File, lines string) bool {
	before, err := parseFiles(newSchema(suite), []File{file})
	if err != nil {
		return false
	}

	file.Content = slices.Concat(file.Content, []byte(lines))
	after, err := parseFiles(newSchema(suite), []File{file})
	if err != nil || len(after.Settings) == len(before.Settings) || !slices.Equal(after.Notes, before.Notes) {
		return false
	}

	maps.DeleteFunc(after.Settings, func(key string, _ any) bool { return before.Settings[key] == nil })
	return reflect.DeepEqual(after.Settings, before.Settings)
}

// parseOnly returns the settings under one top-level key, and ignores all others.
func parseOnly(key string, suite checks.Suite, files []File) (Config, error) {
	schema := newSchema(suite)
	schema.onlyKey = key
	return parseFiles(schema, files)
}

func parseFiles(schema schema, files []File) (Config, error) {
	merged := Config{Settings: checks.Settings{}, untrustedOwnerByKey: map[string]string{}}
	valueNotes := map[string]string{}

	for _, file := range files {
		documents, err := parseDocuments(schema, file)
		if err != nil {
			return Config{}, explainInvisibleCharacters(schema, file, err)
		}

		for i, doc := range documents {
			merged.overrideWithDocument(doc, i == 0)
			merged.recordUntrustedOwner(doc, file)
			if _, isSet := doc.settings[siteSetting.Name()]; isSet {
				merged.siteDistrustReason = file.Unprotected
			}

			// If this YAML document sets a key again, drop the warning about the key's earlier value.
			maps.DeleteFunc(valueNotes, func(key, _ string) bool { return doc.settings[key] != nil })
			maps.Copy(valueNotes, doc.notes)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(valueNotes)) {
		merged.Notes = append(merged.Notes, valueNotes[key])
	}
	return merged, nil
}

func (c *Config) addNote(format string, args ...any) {
	c.Notes = append(c.Notes, fmt.Sprintf(format, args...))
}

// overrideWithDocument adds the settings of a later document to c, and notes the keys whose values it changes.
func (c *Config) overrideWithDocument(doc document, isFirstInFile bool) {
	var changedKeys []string
	for _, key := range slices.Sorted(maps.Keys(doc.settings)) {
		if previous, isSet := c.Settings[key]; isSet && !reflect.DeepEqual(previous, doc.settings[key]) {
			changedKeys = append(changedKeys, key)
		}
		c.Settings[key] = doc.settings[key]
	}
	if len(changedKeys) == 0 {
		return
	}

	earlier := "file or document (---)"
	if isFirstInFile {
		earlier = "file"
	}
	c.addNote("%s overrides these settings from an earlier configuration %s: %s",
		doc.path, earlier, strings.Join(changedKeys, ", "))
}

// recordUntrustedOwner notes the file's owner for each setting in the YAML document, if that owner is an untrusted
// user. If the owner is trusted, it removes any owner that an earlier file left for the same setting.
func (c *Config) recordUntrustedOwner(doc document, file File) {
	for key := range doc.settings {
		if file.untrustedOwner == "" {
			delete(c.untrustedOwnerByKey, key)
		} else {
			c.untrustedOwnerByKey[key] = file.untrustedOwner
		}
	}
}

// parseDocuments returns the YAML documents of a file.
func parseDocuments(schema schema, file File) ([]document, error) {
	yamlDocuments, err := platform.ParseYAMLDocuments(file.Path, quoteBracketedServers(string(file.Content)))
	if err != nil {
		return nil, err
	}

	var documents []document
	for _, yamlDocument := range yamlDocuments {
		doc := newDocument(schema, file.Path)
		if err := doc.readSection("", yamlDocument.Root); err != nil {
			return nil, err
		}

		site.Distrust(doc.settings, file.Unprotected)
		if file.IsFromSudoCaller {
			site.TrustSudoCaller(doc.settings)
		}
		documents = append(documents, doc)
	}
	return documents, nil
}

// explainInvisibleCharacters returns an error that names the invisible or look-alike character that caused
// parseErr. If there is no such character, it returns parseErr.
func explainInvisibleCharacters(schema schema, file File, parseErr error) error {
	explained := text.ExplainParseError(file.Path, string(file.Content), parseErr, func(cleaned string) error {
		_, err := parseDocuments(schema, File{Path: file.Path, Content: []byte(cleaned)})
		return err
	})

	// The command that replaces a character works only on UTF-8.
	saved, _ := text.FindWrongEncodingOrBOM(file.Raw)
	if odd, ok := errors.AsType[text.FileError](explained); ok && saved.HasNamedEncoding() && !odd.Problem.IsNotUTF8() {
		return fmt.Errorf("%s has %s; retype that line", odd.File, odd.Problem)
	}
	return explained
}
