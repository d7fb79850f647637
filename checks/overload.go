package checks

import (
	"reflect"
	"strings"
)

var probeErrorReflectType = reflect.TypeFor[ProbeError]()

// containsOverloadError reports whether value holds a [ProbeError] with [CodeOverloaded] at any depth.
// A probe that makes several requests records the error of each in its data, and returns no error itself.
func containsOverloadError(value reflect.Value) bool {
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return containsOverloadError(value.Elem())

	case reflect.Struct:
		if value.Type() == probeErrorReflectType {
			return ErrorCode(value.FieldByName("Code").String()) == CodeOverloaded
		}
		for field, fieldValue := range value.Fields() {
			isRecorded := field.IsExported() || field.Anonymous
			if isRecorded && field.Tag.Get("json") != "-" && containsOverloadError(fieldValue) {
				return true
			}
		}

	case reflect.Slice, reflect.Array, reflect.Map:
		for _, element := range value.Seq2() {
			if containsOverloadError(element) {
				return true
			}
		}
	}
	return false
}

// isDelay reports whether this machine's timers were late. A lack of descriptors or memory has the same stored code, but
// another cure.
func (e ProbeError) isDelay() bool {
	// In the observations of 0.7.0 and earlier, only the words show it.
	isStoredDelay := e.Words == "" || strings.HasPrefix(e.Words, "delayed by") || strings.HasPrefix(e.Words, "its own timers")
	return e.Code == CodeOverloaded && (e.TimersWereLate || isStoredDelay)
}
