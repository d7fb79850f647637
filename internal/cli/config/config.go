// Package config reads the YAML configuration files that are given with --config.
//
// The package has no schema of its own. Every key belongs to a checks.Setting that a module declares, and the Go
// type of that setting decides which values are valid. A file is read in three steps:
//
//  1. document.go walks the mappings of each YAML document down to the settings, and rejects unknown keys.
//  2. normalize.go rewrites unambiguous spellings ("2 days", a single word instead of a list) into the form that
//     the YAML library decodes, and explains any other mismatch in the administrator's terms.
//  3. [Parse] merges the documents, so that later ones override earlier ones.
//
// An error names the file and the line. It never repeats a mistyped value, which may be a misplaced secret.
package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// maxFileBytes limits the size of a configuration file.
const maxFileBytes = 1 << 20

// Config is the merged result of all configuration files.
type Config struct {
	// Settings holds the values that the user set. All other settings have their defaults.
	Settings checks.Settings
	// Notes are warnings about values that were accepted but may not be what the user meant.
	Notes []string
}

// Scope returns a scope that holds only the configuration, from which settings can be read.
func (c Config) Scope() checks.Scope {
	return checks.Scope{Settings: c.Settings, Notes: c.Notes}
}

// ApplyTo replaces the settings and notes of scope with those of the configuration.
func (c Config) ApplyTo(scope *checks.Scope) {
	scope.Settings = c.Settings
	scope.Notes = c.Notes
}

// A File is a configuration file that has been read but not parsed. The fleet command sends it to the nodes.
type File struct {
	Path string `json:"file"`
	// Content is a byte slice so that JSON encodes it in base64. Ansible would evaluate a {{ in plain text.
	Content []byte `json:"text"`
	// Unprotected describes how other users could have changed the file on the machine where it was read.
	// It is empty if they could not.
	Unprotected string `json:"unprotected,omitempty"`
}

// Load reads and parses the configuration files at paths.
func Load(suite checks.Suite, paths ...string) (Config, error) {
	files, err := ReadFiles(paths)
	if err != nil {
		return Config{}, err
	}
	return Parse(suite, files)
}

// ReadFiles returns the files at paths without parsing them. It skips empty paths.
func ReadFiles(paths []string) ([]File, error) {
	var files []File
	for _, path := range paths {
		if path == "" {
			continue
		}

		content, err := text.ReadFile(path, maxFileBytes)
		if err != nil {
			return nil, err
		}

		file := File{Path: path, Content: []byte(text.DecodeToUTF8(content))}
		if err := machine.VerifyProtected(path); err != nil {
			file.Unprotected = err.Error()
		}
		files = append(files, file)
	}
	return files, nil
}

// Parse returns the configuration that the files define. If several files, or several YAML documents in one file,
// set the same key, the last one wins.
func Parse(suite checks.Suite, files []File) (Config, error) {
	schema := newSchema(suite)
	merged := Config{Settings: checks.Settings{}}
	valueNotes := map[string]string{}

	for _, file := range files {
		documents, err := parseDocuments(schema, file)
		if err != nil {
			err = explainInvisibleCharacters(schema, file, err)
			if len(documents) == 0 {
				return Config{}, err
			}

			// An error after the first document is only a note, because releases up to 0.2.0 ignored that part.
			merged.addNote("the configuration does not count from its document %d (after ---) on: %v",
				len(documents)+1, err)
		}

		for i, doc := range documents {
			merged.override(doc, i == 0)

			// A note about a value is dropped when a later document replaces the value.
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

// override adds the settings of a later document to c, and notes the keys whose values it changes.
func (c *Config) override(doc document, isFirstInFile bool) {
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
	c.addNote("%s replaces what an earlier %s of the configuration says: %s",
		doc.path, earlier, strings.Join(changedKeys, ", "))
}

// parseDocuments returns the YAML documents of a file. On an error it returns the documents before the invalid one.
func parseDocuments(schema schema, file File) ([]document, error) {
	yamlDocuments, syntaxErr := platform.ParseYAMLDocuments(file.Path, string(file.Content))

	var documents []document
	for _, yamlDocument := range yamlDocuments {
		doc := newDocument(schema, file.Path)
		if err := doc.readSection("", yamlDocument.Root); err != nil {
			return documents, err
		}

		site.Distrust(doc.settings, file.Unprotected)
		documents = append(documents, doc)
	}
	return documents, syntaxErr
}

// explainInvisibleCharacters returns an error that names the invisible or look-alike character that caused
// parseErr. If there is no such character, it returns parseErr.
func explainInvisibleCharacters(schema schema, file File, parseErr error) error {
	return text.ExplainParseError(file.Path, string(file.Content), parseErr, func(cleaned string) error {
		_, err := parseDocuments(schema, File{Path: file.Path, Content: []byte(cleaned)})
		return err
	})
}
