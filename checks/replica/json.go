package replica

import (
	"fmt"
	"strconv"
	"strings"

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
