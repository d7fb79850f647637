package checkstest

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/member"
)

// fieldsNotSetByJudges are set by the runner, or copied from the observation.
var fieldsNotSetByJudges = []string{
	"Finding.Cause", "Finding.Original", "Finding.Waived", "Finding.Effects.Impact", "Finding.At", "Finding.Took",
}

// If this test fails for a new field, print the field in render_full.go, and run the modules' tests with -update.
func TestEveryFieldIsPrinted(t *testing.T) {
	assertEveryFieldIsPrinted(t, checks.Finding{Check: &checks.Check{}}, renderFindingInFull)
	assertEveryFieldIsPrinted(t, checks.Cluster{Check: &checks.Check{}, Together: [][]string{{"a"}}}, renderClusterInFull)
}

func assertEveryFieldIsPrinted[T any](t *testing.T, value T, render func(T) string) {
	t.Helper()
	visitFields(reflect.ValueOf(&value).Elem(), reflect.TypeFor[T]().Name(), func(name string, field reflect.Value) {
		before := render(value)
		field.Set(sampleOf(field.Type()))
		assert.NotEqual(t, before, render(value), "the recorded cases do not print %s", name)
	})
}

// samples has a value for each type that is printed as a whole.
var samples = map[reflect.Type]any{
	reflect.TypeFor[*checks.Check]():     &checks.Check{ID: "sample"},
	reflect.TypeFor[*checks.Metric]():    &checks.Metric{Name: "sample"},
	reflect.TypeFor[checks.Text]():       checks.Textf("sample"),
	reflect.TypeFor[checks.TaskValue]():  checks.TaskText("sample"),
	reflect.TypeFor[checks.FindingRef](): checks.UnitRef("sample", "node"),
	reflect.TypeFor[member.Lag]():        member.Behind(1, member.Bytes),
	reflect.TypeFor[time.Time]():         time.Unix(1, 0),
	reflect.TypeFor[shell.Command]():     shell.Commandf("sample"),
	reflect.TypeFor[netip.Addr]():        netip.IPv6Loopback(),
}

// visitFields calls visit for each exported field below value, also in lists and behind pointers, and then restores it.
func visitFields(value reflect.Value, name string, visit func(name string, field reflect.Value)) {
	original := reflect.ValueOf(value.Interface())
	defer value.Set(original)

	switch kind := value.Kind(); {
	case slices.Contains(fieldsNotSetByJudges, name):
	case samples[value.Type()] != nil:
		visit(name, value)
	case kind == reflect.Struct:
		for field, inner := range value.Fields() {
			if field.IsExported() {
				visitFields(inner, name+"."+field.Name, visit)
			}
		}
	case kind == reflect.Pointer:
		value.Set(reflect.New(value.Type().Elem()))
		visitFields(value.Elem(), name, visit)
	case kind == reflect.Slice:
		value.Set(reflect.MakeSlice(value.Type(), 1, 1))
		if measurements, ok := reflect.TypeAssert[[]checks.Measurement](value); ok {
			measurements[0].Metric = &checks.Metric{}
		}
		visitFields(value.Index(0), name, visit)
	default:
		visit(name, value)
	}
}

// sampleOf returns a value that is not zero. It panics for a type that needs an entry in samples.
func sampleOf(of reflect.Type) reflect.Value {
	if sample := samples[of]; sample != nil {
		return reflect.ValueOf(sample)
	}

	switch of.Kind() {
	case reflect.String:
		return reflect.ValueOf("sample").Convert(of)
	case reflect.Bool:
		return reflect.ValueOf(true).Convert(of)
	case reflect.Slice:
		return reflect.Append(reflect.Zero(of), sampleOf(of.Elem()))
	case reflect.Map:
		sample := reflect.MakeMap(of)
		sample.SetMapIndex(sampleOf(of.Key()), sampleOf(of.Elem()))
		return sample
	}
	return reflect.ValueOf(1).Convert(of)
}
