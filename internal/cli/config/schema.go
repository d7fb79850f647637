package config

import (
	"reflect"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// localSettings are the settings that concern only the machine on which the command was started.
var localSettings = []checks.AnySetting{
	useByDefaultSetting, mailSetting, webhookSetting, heartbeatSetting, recheckSetting,
}

// AllSettings returns the settings of the modules, and those of the program itself.
func AllSettings(suite checks.Suite) []checks.AnySetting {
	return slices.Concat(suite.Settings(), []checks.AnySetting{skipSetting}, localSettings)
}

// A schema lists the keys that a configuration may contain.
type schema struct {
	suite checks.Suite
	// settingsByKey holds each setting under its dotted key, such as "policy.mtu".
	settingsByKey map[string]checks.AnySetting
	// onlyKey is the only top-level key to read. If it is empty, all are read.
	onlyKey string
}

func newSchema(suite checks.Suite) schema {
	settingsByKey := map[string]checks.AnySetting{}
	for _, setting := range AllSettings(suite) {
		if key := setting.About().Key; key != "" {
			settingsByKey[key] = setting
		}
	}
	return schema{suite: suite, settingsByKey: settingsByKey}
}

// ignores reports whether the dotted key is not to be read.
func (s schema) ignores(key string) bool {
	topLevelKey, _, _ := strings.Cut(key, ".")
	return s.onlyKey != "" && topLevelKey != s.onlyKey
}

// isSection reports whether the dotted key, such as "policy", has settings below it.
func (s schema) isSection(key string) bool {
	for settingKey := range s.settingsByKey {
		if strings.HasPrefix(settingKey, key+".") {
			return true
		}
	}
	return false
}

// sectionsByKey returns, for each key without its section, such as "mtu", the set of sections in which the key is
// valid.
// The top level is the section "".
func (s schema) sectionsByKey() map[string]map[string]bool {
	sections := map[string]map[string]bool{}
	add := func(key, section string) {
		if sections[key] == nil {
			sections[key] = map[string]bool{}
		}
		sections[key][section] = true
	}

	for dottedKey, setting := range s.settingsByKey {
		parts := strings.Split(dottedKey, ".")
		for i, key := range parts {
			add(key, strings.Join(parts[:i], "."))
		}

		fieldKeys, _ := specForSetting(setting).structFieldSpecs()
		for _, key := range fieldKeys {
			add(key, dottedKey)
		}
	}
	return sections
}

// A valueSpec describes the value that is expected at one place in the configuration.
type valueSpec struct {
	// Type is the Go type into which the value is decoded.
	reflect.Type
	// key is the dotted key of the value, such as "s3.secret_key".
	key  string
	unit string
	// isListEntry is set for an entry of a list, whose key may be on another line than the value.
	isListEntry bool
}

func specForSetting(setting checks.AnySetting) valueSpec {
	info := setting.About()
	return valueSpec{Type: reflect.TypeOf(info.Default), key: info.Key, unit: info.Unit}
}

// decodesIntoType reports whether the value that spec describes is decoded into a T.
func decodesIntoType[T any](spec valueSpec) bool { return spec.Type == reflect.TypeFor[T]() }

// structFieldSpecs returns the YAML keys of a struct, or of the entries of a list of structs, in their declared order,
// and the spec for each key. It returns nil for any other type.
func (s valueSpec) structFieldSpecs() (keys []string, specs map[string]valueSpec) {
	if s.Kind() == reflect.Slice {
		s.Type = s.Elem()
	}
	if s.Kind() != reflect.Struct {
		return nil, nil
	}

	specs = map[string]valueSpec{}
	for field := range s.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if key == "" || key == "-" {
			continue
		}

		keys = append(keys, key)
		specs[key] = valueSpec{Type: field.Type, key: s.key + "." + key}
	}
	return keys, specs
}

// expectedForm returns the description of a valid value, for an error message.
func (s valueSpec) expectedForm() string {
	unit := ""
	if s.unit != "" {
		unit = " (" + s.unit + ")"
	}
	fieldKeys, _ := s.structFieldSpecs()

	switch {
	case decodesIntoType[platform.SecretRef](s) && strings.HasPrefix(s.key, notifySection+"."):
		return "{file: PATH}, because the configuration must not contain the secret itself"
	case decodesIntoType[platform.SecretRef](s):
		return "{env: NAME} or {file: PATH}, because the configuration must not contain the secret itself"
	case decodesIntoType[platform.Duration](s):
		return "a duration with its unit, such as 500ms, 30s, 5m, 36h or 2d"
	case s.Kind() == reflect.Slice:
		return `a list, either as [one, two] or with each entry on a line that begins with "- "`
	case len(fieldKeys) > 0:
		return "the keys " + strings.Join(fieldKeys, ", ")
	case decodesIntoType[int](s):
		return "a whole number, such as 1500" + unit
	case decodesIntoType[float64](s):
		return "a number, such as 10 or 2.5" + unit
	case decodesIntoType[bool](s):
		return "true or false"
	}
	return "a single value, in quotes if it begins with [ or { or contains a colon"
}
