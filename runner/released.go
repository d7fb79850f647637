package runner

// This file lets the Reader read the observations files of earlier releases.

import (
	"encoding/json"
	"fmt"
	"slices"
)

// fileUpgradeBySchema maps each old file format, named by its schema, to the function that converts one node's lines to
// the next released format. When the format changes, add a new function and leave the existing ones unchanged. Format
// version 2 was never released.
var fileUpgradeBySchema = map[string]func(lines [][]byte) [][]byte{
	"carbonio-check/observations/v1": upgradeFromV1,
}

// offPlatformModuleNames names the modules that also run outside the platform (see [checks.Module.RunsAnywhere]).
// Observations files do not record that property, and they are read and merged without access to the modules.
// TestOffPlatformModuleNamesMatchTheModules keeps the list in step with the modules.
var offPlatformModuleNames = []string{"inventory", "control"}

// readFormatVersion returns the schema that a header line declares, or "" if the line is unreadable.
func readFormatVersion(headerLine []byte) string {
	var header struct{ Schema string }
	_ = json.Unmarshal(headerLine, &header)
	return header.Schema
}

// upgradeLinesToCurrentSchema returns one node's lines from an earlier release, converted to the current schema.
func upgradeLinesToCurrentSchema(lines [][]byte) [][]byte {
	for {
		upgrade := fileUpgradeBySchema[readFormatVersion(lines[0])]
		if upgrade == nil {
			return lines
		}
		lines = upgrade(lines)
	}
}

// isOlderThan reports whether the run was made by a release of carbonio-check before the given one, such as "0.2".
// It returns false if either version cannot be parsed.
func (r RunInfo) isOlderThan(release string) bool {
	var version, limit [2]int
	_, versionErr := fmt.Sscanf(r.Tool, "%d.%d", &version[0], &version[1])
	_, limitErr := fmt.Sscanf(release, "%d.%d", &limit[0], &limit[1])
	return versionErr == nil && limitErr == nil && slices.Compare(version[:], limit[:]) < 0
}

// keepsItsVerdicts reports whether checks that were added after the run's release are skipped for it, instead of being
// unknown. A gate that judges such observations must not turn from ready to undetermined. Observations of releases before
// 0.3.0 have been undetermined since that release.
func (r RunInfo) keepsItsVerdicts() bool {
	var major, minor int
	_, err := fmt.Sscanf(r.Tool, "%d.%d", &major, &minor)
	return err == nil && !r.isOlderThan("0.3.0")
}

// A jsonObject is a decoded JSON object. The code that converts old file formats uses it instead of the modules' own
// types, because those types may change.
type jsonObject map[string]any

// asObject returns a decoded JSON value as an object, or nil if it is something else.
func asObject(value any) jsonObject {
	object, _ := value.(map[string]any)
	return object
}

// asString returns a decoded JSON value as a string, or "" if it is something else.
func asString(value any) string {
	text, _ := value.(string)
	return text
}

// asInt returns a decoded json.Number as an integer, or 0 if the value is something else.
func asInt(value any) int64 {
	number, _ := value.(json.Number)
	integer, _ := number.Int64()
	return integer
}

// forEachObject calls visit for each object in the array under key.
func (o jsonObject) forEachObject(key string, visit func(jsonObject)) {
	elements, _ := o[key].([]any)
	for _, element := range elements {
		if object := asObject(element); object != nil {
			visit(object)
		}
	}
}

func (o jsonObject) deleteKeys(keys ...string) {
	for _, key := range keys {
		delete(o, key)
	}
}

// isZeroJSON reports whether a decoded JSON value is the encoding of a Go zero value.
func isZeroJSON(value any) bool {
	switch value := value.(type) {
	case map[string]any:
		for _, field := range value {
			if !isZeroJSON(field) {
				return false
			}
		}
		return true
	case []any:
		return len(value) == 0
	case json.Number:
		return value == "0"
	}
	return value == nil || value == "" || value == false
}
