package secrets

import (
	"reflect"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var refType = reflect.TypeFor[platform.SecretRef]()

// Configured names all secrets of the configuration. They include those of the alerts, which are not among the settings of
// a scope, but which a custom check may print.
var Configured = checks.Input[[]platform.SecretRef]{Name: "configured secrets"}

// FindRefs returns every non-empty platform.SecretRef that the settings contain, at any depth.
func FindRefs(settings ...any) []platform.SecretRef { return findRefs(reflect.ValueOf(settings)) }

func findRefs(value reflect.Value) []platform.SecretRef {
	var refs []platform.SecretRef
	visitRefs(value, func(found reflect.Value) {
		ref, _ := reflect.TypeAssert[platform.SecretRef](found)
		refs = append(refs, ref)
	})
	return refs
}

// FindFilePaths returns the field File of each reference that [FindRefs] finds, so that the caller can change it.
// setting must be a pointer, and must hold no reference directly in a map or an interface, where it has no address.
func FindFilePaths(setting any) []*string {
	var paths []*string
	visitRefs(reflect.ValueOf(setting), func(found reflect.Value) {
		ref, _ := reflect.TypeAssert[*platform.SecretRef](found.Addr())
		paths = append(paths, &ref.File)
	})
	return paths
}

func visitRefs(value reflect.Value, visit func(ref reflect.Value)) {
	switch value.Kind() {
	case reflect.Map:
		for _, key := range value.MapKeys() {
			visitRefs(value.MapIndex(key), visit)
		}

	case reflect.Slice:
		for i := range value.Len() {
			visitRefs(value.Index(i), visit)
		}

	case reflect.Interface, reflect.Pointer:
		if !value.IsNil() {
			visitRefs(value.Elem(), visit)
		}

	case reflect.Struct:
		if value.Type() == refType && !value.IsZero() {
			visit(value)
			return
		}
		for i := range value.NumField() {
			if isSearched(value.Type().Field(i)) {
				visitRefs(value.Field(i), visit)
			}
		}
	}
}

// isSearched reports whether references are looked for in a field. An embedded struct may have exported fields even if
// its type is unexported.
func isSearched(field reflect.StructField) bool { return field.IsExported() || field.Anonymous }

// FindRefsOfProbe returns the references in the params of the probe's targets, which are the secrets that the probe
// may read on the scope's own node. It runs on another machine than that node, so the targets are listed with a host
// that has no files. The targets of a probe whose params cannot hold a reference are not listed at all.
//
// It needs reflection, because [checks.AnyProbe] offers the params only as JSON.
func FindRefsOfProbe(probe checks.AnyProbe, scope checks.Scope) []platform.SecretRef {
	listTargets := reflect.ValueOf(probe).Elem().FieldByName("Targets")
	if !canHoldRef(listTargets.Type().Out(0), nil) {
		return nil
	}

	host := checks.Host{Secret: func(platform.SecretRef) (string, error) { return "", nil }}
	results := listTargets.Call([]reflect.Value{reflect.ValueOf(scope), reflect.ValueOf(host)})

	// The error is ignored, because the node gets it too, and reports it.
	return findRefs(results[0])
}

// canHoldRef reports whether the type declares a platform.SecretRef at any depth. enclosing lists the types that led
// to it, which ends the search in a recursive type.
func canHoldRef(t reflect.Type, enclosing []reflect.Type) bool {
	if slices.Contains(enclosing, t) {
		return false
	}
	enclosing = append(enclosing, t)

	switch t.Kind() {
	case reflect.Map, reflect.Slice, reflect.Pointer:
		return canHoldRef(t.Elem(), enclosing)
	case reflect.Struct:
		return t == refType || slices.ContainsFunc(reflect.VisibleFields(t), func(field reflect.StructField) bool {
			return isSearched(field) && canHoldRef(field.Type, enclosing)
		})
	}
	return false
}
