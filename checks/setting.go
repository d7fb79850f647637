package checks

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"carbonio-check/internal/x/xtime"
	"carbonio-check/platform"
)

// Settings holds the values that a user has set, by the name of their [Setting].
type Settings map[string]any

// A Setting is a value that a user can change, such as a threshold that no manual states, a login or a
// command-line flag. The documentation of the configuration is generated from the settings.
type Setting[T any] struct {
	// Key is the setting's path in the configuration file: "policy.ping_rtt", "s3".
	// It is empty if the setting exists only as a command-line flag.
	Key string
	// Flag is the name of the setting's command-line flag. Only bool and string settings can have one.
	Flag    string
	Default T
	// Doc describes the setting in a sentence or two.
	Doc string
	// Unit is the unit of the value, for the documentation.
	Unit    string
	Sources []platform.Source
	// Within holds the allowed range, which every number and duration must have; see [Between].
	Within Bounds[T]
	// Check validates a value further. It may be nil.
	Check func(T) error
	// Sample is an example value in YAML. The documentation shows it if the default is empty, as for a login.
	Sample string
}

// AnySetting is a [Setting] of any type. Only *Setting implements it.
type AnySetting interface {
	// Name returns the key, or "--flag" for a setting without a key.
	Name() string
	// About returns the setting's documentation.
	About() SettingInfo
	// Decode reads a value with the given strict YAML or JSON decoder, and validates it.
	Decode(decode func(into any) error) (any, error)
	// Given reports whether the user has set a value other than the default.
	Given(Scope) bool

	validate() error
}

// SettingInfo is the documentation of a [Setting].
type SettingInfo struct {
	Key, Flag, Doc, Unit, Bounds, Sample string
	Default                              any
	Sources                              []platform.Source
}

// Value returns the user's value of the setting, or else its default.
func (s *Setting[T]) Value(scope Scope) T {
	if value, ok := scope.Settings[s.Name()].(T); ok {
		return value
	}
	return s.Default
}

// Set stores a value for this setting. It is for tests and for code that builds a [Scope].
func (s *Setting[T]) Set(settings Settings, value T) { settings[s.Name()] = value }

// Name returns the key, or "--flag" for a setting without a key.
func (s *Setting[T]) Name() string {
	if s.Key == "" {
		return "--" + s.Flag
	}
	return s.Key
}

// About returns the setting's documentation.
func (s *Setting[T]) About() SettingInfo {
	return SettingInfo{
		Key:     s.Key,
		Flag:    s.Flag,
		Doc:     s.Doc,
		Unit:    s.Unit,
		Bounds:  s.Within.description,
		Sample:  s.Sample,
		Default: s.Default,
		Sources: s.Sources,
	}
}

// Decode reads a value with the given decoder, and returns it if it is valid.
func (s *Setting[T]) Decode(decode func(into any) error) (any, error) {
	// Start from the zero value, because decoding into a copy of the default would overwrite the default's slices.
	var value T
	if err := decode(&value); err != nil {
		return nil, err
	}

	for _, validate := range []func(T) error{s.Within.validate, s.Check} {
		if validate == nil {
			continue
		}
		if err := validate(value); err != nil {
			return nil, fmt.Errorf("%s: %w", s.Key, err)
		}
	}
	return value, nil
}

// Given reports whether the user has set a value other than the default.
func (s *Setting[T]) Given(scope Scope) bool {
	valueJSON, valueErr := json.Marshal(s.Value(scope))
	defaultJSON, defaultErr := json.Marshal(s.Default)
	return valueErr == nil && defaultErr == nil && !bytes.Equal(valueJSON, defaultJSON)
}

// validate returns an error if the setting is a number without bounds, or its default is out of bounds.
func (s *Setting[T]) validate() error {
	if s.Within.validate != nil {
		if err := s.Within.validate(s.Default); err != nil {
			return fmt.Errorf("has an invalid default: %w", err)
		}
		return nil
	}

	switch reflect.ValueOf(s.Default).Kind() {
	case reflect.Int, reflect.Int64, reflect.Float64:
		return errors.New("is a number without bounds; add Within: checks.Between(low, high)")
	}
	return nil
}

// numericSettingType is the constraint for the types that can have [Bounds].
type numericSettingType interface {
	~int | ~int64 | ~float64
}

// Bounds is the allowed range of a setting.
type Bounds[T any] struct {
	description string
	validate    func(T) error
}

// Between returns bounds that include both ends. NaN is out of bounds.
func Between[T numericSettingType](low, high T) Bounds[T] {
	description := FormatSetting(low) + " to " + FormatSetting(high)
	return Bounds[T]{description, func(value T) error {
		if value >= low && value <= high {
			return nil
		}
		return fmt.Errorf("%s is out of range (%s)", FormatSetting(value), description)
	}}
}

// Clamped returns bounds under which a value that is too low or too high is replaced by the nearest bound, and not
// rejected; see [OutOfRangeError]. Negative values and NaN are still rejected. Use Clamped for settings that had no
// bounds in release 0.1.0, where users gave extreme values to turn a warning on or off.
func Clamped[T numericSettingType](low, high T) Bounds[T] {
	strict := Between(low, high)
	return Bounds[T]{strict.description, func(value T) error {
		err := strict.validate(value)
		if err != nil && value >= 0 {
			return OutOfRangeError{err, min(max(value, low), high)}
		}
		return err
	}}
}

// An OutOfRangeError reports a value outside [Clamped] bounds.
// The caller should warn, and use the nearest bound, which is in the field Counts.
type OutOfRangeError struct {
	error
	// Counts is the nearest bound, which applies instead of the value.
	Counts any
}

// FormatSetting returns a value as a person would write it in the configuration: 1000000 and 90d, where Go would
// print 1e+06 and 2160h0m0s.
func FormatSetting(value any) string {
	const day = platform.Duration(24 * time.Hour)

	switch value := value.(type) {
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case platform.Duration:
		if value > day && value%day == 0 {
			return fmt.Sprintf("%dd", value/day)
		}
		return xtime.Format(time.Duration(value))
	}
	return fmt.Sprint(value)
}
