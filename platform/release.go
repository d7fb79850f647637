package platform

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// A Release is a Carbonio release number, which consists of year, month and patch, as in 25.9.2.
type Release struct{ Year, Month, Patch int }

// ParseRelease parses a release number such as "26.6" or "25.9.2".
func ParseRelease(s string) (Release, error) {
	parts := strings.Split(strings.TrimSpace(s), ".")
	if len(parts) < 2 || len(parts) > 3 {
		return Release{}, fmt.Errorf("invalid release %q: expected YEAR.MONTH, such as %s", s, Newest)
	}

	var numbers [3]int
	for i, part := range parts {
		number, err := strconv.Atoi(part)
		if err != nil || number < 0 || number > 99 {
			return Release{}, fmt.Errorf("invalid release %q: expected YEAR.MONTH, such as %s", s, Newest)
		}
		numbers[i] = number
	}

	release := Release{Year: numbers[0], Month: numbers[1], Patch: numbers[2]}
	if release.Month < 1 || release.Month > 12 {
		return Release{}, fmt.Errorf("invalid release %q: there is no month %d", s, release.Month)
	}
	return release, nil
}

// String returns the release number, such as "26.6", or "25.9.2" for a patch release.
func (r Release) String() string {
	if r.Patch == 0 {
		return fmt.Sprintf("%d.%d", r.Year, r.Month)
	}
	return fmt.Sprintf("%d.%d.%d", r.Year, r.Month, r.Patch)
}

// Compare returns -1 if r is older than other, 0 if they are equal, and +1 if r is newer.
func (r Release) Compare(other Release) int {
	return cmp.Or(
		cmp.Compare(r.Year, other.Year),
		cmp.Compare(r.Month, other.Month),
		cmp.Compare(r.Patch, other.Patch),
	)
}

// Series returns the release without its patch number. Patch releases do not change the system requirements.
func (r Release) Series() Release {
	r.Patch = 0
	return r
}

// Before reports whether r is older than other.
func (r Release) Before(other Release) bool { return r.Compare(other) < 0 }

// IsZero reports whether r is the zero value, which stands for no release.
func (r Release) IsZero() bool { return r == Release{} }

// MarshalText encodes the release as a string in JSON and YAML. The zero release becomes the empty string.
func (r Release) MarshalText() ([]byte, error) {
	if r.IsZero() {
		return nil, nil
	}
	return []byte(r.String()), nil
}

// UnmarshalText decodes a release number. The empty string yields the zero release.
func (r *Release) UnmarshalText(encoded []byte) error {
	if len(encoded) == 0 {
		*r = Release{}
		return nil
	}

	release, err := ParseRelease(string(encoded))
	*r = release
	return err
}
