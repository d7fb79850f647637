package platform

import "time"

// Duration is a time.Duration that JSON and YAML encode as a string such as "500ms".
type Duration time.Duration

// String returns the duration in Go's notation, such as "500ms".
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText encodes the duration as a string such as "500ms".
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText decodes a string such as "500ms".
func (d *Duration) UnmarshalText(encoded []byte) error {
	duration, err := time.ParseDuration(string(encoded))
	*d = Duration(duration)
	return err
}
