package amount

import (
	"fmt"
	"math"
	"strconv"

	"carbonio-check/internal/words/english"
)

// A Size is a number of bytes in decimal units, in which disks and networks are sold. It has three significant digits:
// "512 bytes", "12.4 GB".
type Size float64

func (s Size) String() string {
	// A value from 999.5 upward would be rounded to 1000.
	if math.Abs(float64(s)) < 999.5 {
		return english.Count(int(math.Round(float64(s))), "byte")
	}

	units := []string{"kB", "MB", "GB", "TB"}
	value := float64(s) / 1000
	for math.Abs(value) >= 999.5 && len(units) > 1 {
		value /= 1000
		units = units[1:]
	}

	scale := 1.0
	for scale < 100 && math.Abs(value)*scale < 100 {
		scale *= 10
	}
	return strconv.FormatFloat(math.Round(value*scale)/scale, 'f', -1, 64) + " " + units[0]
}

// A BinarySize is a number of bytes in binary units, in which memory, PostgreSQL's WAL and S3 objects are counted:
// "512 bytes", "64 KiB", "1.5 GiB".
type BinarySize int64

func (s BinarySize) String() string {
	if s < 1024 {
		return english.Count(int(s), "byte")
	}

	units := []string{"KiB", "MiB", "GiB", "TiB"}
	value := float64(s) / 1024
	for value >= 1024 && len(units) > 1 {
		value /= 1024
		units = units[1:]
	}

	if value == math.Trunc(value) {
		return fmt.Sprintf("%.0f %s", value, units[0])
	}
	return fmt.Sprintf("%.1f %s", value, units[0])
}
