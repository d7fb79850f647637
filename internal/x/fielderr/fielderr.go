// Package fielderr lets the validation of a setting name the field that is wrong, so that the configuration's reader
// can report that field's line.
package fielderr

// An Error is a mistake in one field of a setting.
type Error struct {
	// Key is the field's key in YAML.
	Key string
	Err error
}

func (e Error) Error() string { return e.Key + ": " + e.Err.Error() }

func (e Error) Unwrap() error { return e.Err }

// Wrap returns err as a mistake in the field with the given key. It returns nil if err is nil.
func Wrap(key string, err error) error {
	if err == nil {
		return nil
	}
	return Error{Key: key, Err: err}
}
