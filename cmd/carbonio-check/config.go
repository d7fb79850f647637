package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/machine"
	"carbonio-check/platform"
	"carbonio-check/platform/text"
)

// maxConfig bounds a configuration file, in bytes.
const maxConfig = 1 << 20

// A configFile is one file of the configuration, and its text.
type configFile struct {
	File string `json:"file"`
	Text []byte `json:"text"` // base64 on its way to the nodes: Ansible would evaluate a {{ in it
	// Unprotected is how others could have changed it, on the machine where it was read.
	Unprotected string `json:"unprotected,omitempty"`
}

// readConfig reads what the user set, in one file or several.
func readConfig(suite checks.Suite, files ...string) (checks.Settings, error) {
	texts, err := readConfigFiles(files)
	if err != nil {
		return nil, err
	}
	return parseConfig(suite, texts)
}

func readConfigFiles(files []string) ([]configFile, error) {
	var out []configFile
	for _, file := range files {
		if file == "" {
			continue
		}
		b, err := readRegular(file, maxConfig)
		if err != nil {
			return nil, err
		}
		read := configFile{File: file, Text: b}
		if err := machine.Protected(file); err != nil {
			read.Unprotected = err.Error()
		}
		out = append(out, read)
	}
	return out, nil
}

// parseConfig reads settings: each part is one of some subject. An unknown key is an error
// that names its line. Of two files with the same key the later one counts, and so it
// is with the documents of one file.
func parseConfig(suite checks.Suite, files []configFile) (checks.Settings, error) {
	c := config{suite: suite, settings: map[string]checks.AnySetting{}}
	notes := map[string]string{}
	all := checks.Settings{}
	for _, s := range suite.Settings() {
		if key := s.About().Key; key != "" {
			c.settings[key] = s
		}
	}
	for _, file := range files {
		documents, err := c.documents(file)
		if err != nil {
			err = text.Explain(file.File, string(file.Text), err, func(clean string) error {
				_, err := c.documents(configFile{File: file.File, Text: []byte(clean)})
				return err
			})
			if len(documents) == 0 {
				return nil, err
			}
			// Up to 0.2.0 anything could follow the first document.
			all.Note(fmt.Sprintf("the configuration does not count from its document %d (after ---) on: %v", len(documents)+1, err))
		}
		for i, d := range documents {
			earlier := "file"
			if i > 0 {
				earlier = "file or document (---)"
			}
			if again := override(all, d.read); len(again) > 0 {
				all.Note(fmt.Sprintf("%s replaces what an earlier %s of the configuration says: %s", d.file, earlier, strings.Join(again, ", ")))
			}
			maps.DeleteFunc(notes, func(key, _ string) bool { return d.read[key] != nil })
			maps.Copy(notes, d.notes)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(notes)) {
		all.Note(notes[key])
	}
	return all, nil
}

// documents reads those of a file, up to the first that is wrong.
func (c config) documents(file configFile) ([]config, error) {
	parsed, err := platform.YAMLDocuments(file.File, string(file.Text))
	var out []config
	for _, document := range parsed {
		c.file, c.read, c.notes = file.File, checks.Settings{}, map[string]string{}
		if err := c.mapping("", document.Root); err != nil {
			return out, err
		}
		site.Distrust(c.read, file.Unprotected)
		out = append(out, c)
	}
	return out, err
}

// override adds the settings of a later file, and returns those that were others before.
func override(all, later checks.Settings) []string {
	var again []string
	for _, key := range slices.Sorted(maps.Keys(later)) {
		if before, ok := all[key]; ok && !reflect.DeepEqual(before, later[key]) {
			again = append(again, key)
		}
		all[key] = later[key]
	}
	return again
}

// config is a document of the configuration being read.
type config struct {
	suite    checks.Suite
	file     string
	settings map[string]checks.AnySetting // by key
	read     checks.Settings              // from this document
	notes    map[string]string            // by key, what counts that may not have been meant
}

// mapping reads the entries of the mapping at a key.
func (c config) mapping(at string, node *platform.YAMLNode) error {
	if !platform.IsMapping(node) {
		if node.ShortTag() == "!!null" {
			return nil
		}
		return fmt.Errorf("%s:%d: want keys and values%s, each as \"key: value\"", c.file, node.Line, in(at))
	}
	given := map[string]bool{}
	for i := 0; i+1 < len(node.Content); i += 2 {
		key, value := node.Content[i], node.Content[i+1]
		full := strings.TrimPrefix(at+"."+key.Value, ".")
		setting := c.settings[full]
		switch {
		case given[full]:
			return c.twice(at, key)
		case setting != nil && value.ShortTag() == "!!null": // a key without a value has its default
		case setting != nil:
			if err := c.value(setting, value); err != nil {
				return err
			}
		case slices.ContainsFunc(c.keys(), func(k string) bool { return strings.HasPrefix(k, full+".") }):
			if err := c.mapping(full, value); err != nil {
				return err
			}
		default:
			return c.unknown(at, key)
		}
		given[full] = true
	}
	return nil
}

func in(key string) string {
	if key == "" {
		return ""
	}
	return " in " + key
}

func (c config) keys() []string {
	out := make([]string, 0, len(c.settings))
	for k := range c.settings {
		out = append(out, k)
	}
	return out
}

func slotOf(s checks.AnySetting) slot {
	about := s.About()
	return slot{Type: reflect.TypeOf(about.Default), key: about.Key, unit: about.Unit}
}

func (c config) twice(at string, key *platform.YAMLNode) error {
	return fmt.Errorf("%s:%d: the key %q is given twice%s", c.file, key.Line, key.Value, in(at))
}

// unknown is the error for a key that nobody knows, or that is in the wrong section.
func (c config) unknown(at string, key *platform.YAMLNode) error {
	sections := c.sections()
	words := slices.Sorted(maps.Keys(sections))
	here := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !sections[w][at] })
	words = append(here, words...) // of two that are as near, the first is taken
	meant, hint := platform.Nearest(key.Value, words), nearest(key.Value, words)
	where := "below " + strings.Join(slices.Sorted(maps.Keys(sections[meant])), " or ")
	if sections[meant][""] {
		where = "at the top, without indentation"
	}
	switch {
	case meant == "" || sections[meant][at]:
	case meant == key.Value:
		hint = ": it belongs " + where
	default:
		hint += " It belongs " + where
	}
	return fmt.Errorf("%s:%d: unknown key %q%s%s", c.file, key.Line, key.Value, in(at), hint)
}

// sections are those in which each key may stand; "" is the top.
func (c config) sections() map[string]map[string]bool {
	out := map[string]map[string]bool{}
	add := func(key, section string) {
		if out[key] == nil {
			out[key] = map[string]bool{}
		}
		out[key][section] = true
	}
	for full, setting := range c.settings {
		parts := strings.Split(full, ".")
		for i, key := range parts {
			add(key, strings.Join(parts[:i], "."))
		}
		inner, _ := slotOf(setting).inner()
		for _, key := range inner {
			add(key, full)
		}
	}
	return out
}

func nearest(word string, known []string) string {
	if n := platform.Nearest(word, known); n != "" {
		return fmt.Sprintf(": did you mean %s?", n)
	}
	return ""
}

// value reads the value of a setting.
func (c config) value(s checks.AnySetting, node *platform.YAMLNode) error {
	node, err := c.fit(slotOf(s), node)
	if err != nil {
		return err
	}
	var read error
	v, err := s.Decode(func(into any) error {
		read = platform.DecodeYAML(node, into)
		return read
	})
	if out, ok := errors.AsType[checks.OutOfRangeError](err); ok {
		c.notes[s.Name()] = fmt.Sprintf("%s:%d: %v, so %s counts", c.file, node.Line, err, checks.FormatSetting(out.Counts))
		v, err = out.Counts, nil
	}
	switch {
	case read != nil:
		return c.undecoded(slotOf(s), node, read)
	case err != nil:
		return fmt.Errorf("%s:%d: %w", c.file, node.Line, err)
	}
	if waivers, ok := v.([]checks.Waiver); ok {
		if err := c.catalogued(waivers); err != nil {
			return err
		}
	}
	c.read[s.Name()], err = fromFolder(filepath.Dir(c.file), v)
	return err
}

// catalogued is an error for a waiver of a check that does not exist.
func (c config) catalogued(waivers []checks.Waiver) error {
	var known []string
	for _, check := range c.suite.Checks() {
		known = append(known, check.ID)
	}
	for _, w := range waivers {
		if !slices.Contains(known, w.Check) {
			return fmt.Errorf("%s:%d: a waiver of the unknown check %q%s", c.file, w.Line, w.Check, nearest(w.Check, known))
		}
	}
	return nil
}

// fromFolder makes the paths of a value relative to the folder of the
// configuration.
func fromFolder(folder string, v any) (any, error) {
	var err error
	absolute := func(paths ...*string) {
		for _, path := range paths {
			if *path == "" || filepath.IsAbs(*path) || err != nil {
				continue
			}
			*path, err = filepath.Abs(filepath.Join(folder, *path))
		}
	}
	switch v := v.(type) {
	case []platform.Bucket:
		for i := range v {
			absolute(&v[i].CAFile, &v[i].AccessKey.File, &v[i].SecretKey.File)
		}
		return v, err
	case platform.CertificateFiles:
		absolute(&v.Certificate, &v.Key, &v.Chain)
		return v, err
	case platform.Login:
		absolute(&v.Password.File)
		return v, err
	case platform.SecretRef:
		absolute(&v.File)
		return v, err
	}
	return v, nil
}

// undecoded is the error of a value that has words of its own, as a waiver has. Those of the
// library are about Go's types, and repeat the value.
func (c config) undecoded(s slot, node *platform.YAMLNode, err error) error {
	line, says := platform.YAMLError(err)
	if strings.Contains(says, "!!") || strings.Contains(says, " in type ") {
		says = s.key + ": a key or a value that does not belong here"
	}
	return fmt.Errorf("%s:%d: %s", c.file, cmp.Or(line, node.Line), says)
}

// readRegular reads a regular file of at most limit bytes, of which we are the reader.
func readRegular(file string, limit int) ([]byte, error) {
	content, err := text.ReadFile(file, limit)
	return []byte(text.Decode(content)), err
}
