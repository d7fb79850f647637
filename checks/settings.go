package checks

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"carbonio-check/platform"
)

// SizingProfiles is the setting of the least machine for a node, which system and
// storage judge by.
var SizingProfiles = &Setting[[]platform.Profile]{
	Key:     "policy.profiles",
	Default: platform.Profiles,
	Doc: "The minimum size of a node with any of these components (Ansible groups); without components, of a " +
		"single server. A list given here replaces the built-in one.",
	Sources: []platform.Source{platform.SingleServer.On("2024-2025"), platform.MultiServer.On("2023-11"), platform.Requirements},
	Sample:  "- {name: mailstore, components: [applicationServers], cpus: 8, memory_gb: 32, disk_gb: 50}",
	Check: func(profiles []platform.Profile) error {
		for _, p := range profiles {
			if p.CPUs < 0 || !(p.MemoryGB >= 0 && p.MemoryGB <= 1e6) || !(p.DiskGB >= 0 && p.DiskGB <= 1e9) {
				return fmt.Errorf("profile %q: sizes cannot be negative", p.Name)
			}
		}
		return nil
	},
}

// LoginSetting is the setting of a login. Without one it is its zero value.
func LoginSetting(key, doc, sample string, sources ...platform.Source) *Setting[platform.Login] {
	return &Setting[platform.Login]{
		Key:     key,
		Doc:     doc,
		Sample:  sample,
		Sources: sources,
		Check:   optional(platform.Login.Check),
	}
}

// SecretSetting is the setting of where a secret is. Without one it is its zero
// value.
func SecretSetting(key, doc, sample string, sources ...platform.Source) *Setting[platform.SecretRef] {
	return &Setting[platform.SecretRef]{
		Key:     key,
		Doc:     doc,
		Sample:  sample,
		Sources: sources,
		Check:   optional(platform.SecretRef.Check),
	}
}

// optional is a check for values that may be left out.
func optional[T comparable](check func(T) error) func(T) error {
	return func(v T) error {
		if v == *new(T) {
			return nil
		}
		return check(v)
	}
}

// FormatSetting is the value of a setting as a person writes it in the configuration: 1000000 and
// 90d, where Go prints 1e+06 and 2160h0m0s.
func FormatSetting(value any) string {
	const day = platform.Duration(24 * time.Hour)
	switch v := value.(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case platform.Duration:
		if v > day && v%day == 0 {
			return fmt.Sprintf("%dd", v/day)
		}
		return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(v.String())
	}
	return fmt.Sprint(value)
}
