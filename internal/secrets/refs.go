package secrets

import (
	"reflect"

	"carbonio-check/platform"
)

// FindRefs returns every non-empty platform.SecretRef that the settings contain, at any depth.
func FindRefs(settings any) []platform.SecretRef { return findRefs(reflect.ValueOf(settings)) }

func findRefs(value reflect.Value) []platform.SecretRef {
	var refs []platform.SecretRef

	switch value.Kind() {
	case reflect.Map:
		for _, key := range value.MapKeys() {
			refs = append(refs, findRefs(value.MapIndex(key))...)
		}

	case reflect.Slice:
		for i := range value.Len() {
			refs = append(refs, findRefs(value.Index(i))...)
		}

	case reflect.Interface, reflect.Pointer:
		if !value.IsNil() {
			return findRefs(value.Elem())
		}

	case reflect.Struct:
		if ref, ok := reflect.TypeAssert[platform.SecretRef](value); ok {
			if ref == (platform.SecretRef{}) {
				return nil
			}
			return []platform.SecretRef{ref}
		}
		for i := range value.NumField() {
			if value.Type().Field(i).IsExported() {
				refs = append(refs, findRefs(value.Field(i))...)
			}
		}
	}
	return refs
}
