package replica

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
)

// lenientInt is an integer that Carbonio may write as a JSON number or as a string.
type lenientInt int64

// UnmarshalJSON decodes the integer. It leaves the value unchanged for null and for an empty string.
func (n *lenientInt) UnmarshalJSON(raw []byte) error {
	text := strings.Trim(string(raw), `"`)
	if text == "null" || text == "" {
		return nil
	}

	value, err := strconv.ParseInt(text, 10, 64)
	*n = lenientInt(value)
	return err
}

// lenientBool is a flag that Carbonio may write as a JSON boolean or as a string.
type lenientBool bool

// UnmarshalJSON decodes the flag. It treats null as false.
func (b *lenientBool) UnmarshalJSON(raw []byte) error {
	switch strings.ToLower(strings.Trim(string(raw), `"`)) {
	case "true":
		*b = true
	case "false", "null":
		*b = false
	default:
		return fmt.Errorf("%s is neither true nor false", checks.TruncateErrorDetail(string(raw)))
	}
	return nil
}

// licenceQuantity is a number in a licence, which Carbonio writes as 99, "99" or "unlimited".
type licenceQuantity int

// UnmarshalJSON decodes the quantity. Anything that is not a number becomes 0.
func (q *licenceQuantity) UnmarshalJSON(raw []byte) error {
	value, _ := strconv.Atoi(strings.Trim(string(raw), `"`))
	*q = licenceQuantity(value)
	return nil
}

// licenceDate is a date in a licence, which Carbonio writes as a Unix time in milliseconds or as text.
type licenceDate time.Time

// UnmarshalJSON decodes the date. The end of a perpetual licence is empty, null or 0, and gives the zero time.
func (d *licenceDate) UnmarshalJSON(raw []byte) error {
	text := strings.Trim(string(raw), `"`)
	if text == "" || text == "0" || text == "null" {
		return nil
	}

	if millis, err := strconv.ParseInt(text, 10, 64); err == nil && millis > 0 {
		*d = licenceDate(time.UnixMilli(millis).UTC())
		return nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if date, err := time.Parse(layout, text); err == nil {
			*d = licenceDate(date)
			return nil
		}
	}
	return fmt.Errorf("%q is no date that is known", checks.TruncateErrorDetail(text))
}
