package checks

import (
	"fmt"

	"carbonio-check/platform"
)

// SizingProfilesSetting is the setting for the minimum hardware of each kind of node.
// The modules "system" and "storage" both use it.
var SizingProfilesSetting = &Setting[[]platform.Profile]{
	Key:     "policy.profiles",
	Default: platform.DefaultSizingProfiles,
	Doc: "The minimum size of a node that has any of the listed components (Ansible groups). An entry without " +
		"components applies to a single server. This list replaces the built-in one, whose single server is that of " +
		"Advanced in 2025. Without this setting, any other single server needs 4 CPUs, 16 GB of memory and 50 GB of disk, " +
		"as Community Edition does.",
	Sources: []platform.Source{
		platform.SourceManualSingleServer.WithDetail("2024-2025"),
		platform.SourceManualMultiServer.WithDetail("2023-11"),
		platform.SourceManualRequirements,
	},
	Sample: "- {name: mailstore, components: [applicationServers], cpus: 8, memory_gb: 32, disk_gb: 50}",
	Check:  validateSizingProfiles,
}

func validateSizingProfiles(profiles []platform.Profile) error {
	for _, profile := range profiles {
		// Test for the valid range rather than the invalid one, so that NaN is rejected too.
		validMemory := profile.MemoryGB >= 0 && profile.MemoryGB <= 1e6
		validDisk := profile.DiskGB >= 0 && profile.DiskGB <= 1e9
		if profile.CPUs < 0 || !validMemory || !validDisk {
			return fmt.Errorf("profile %q: sizes cannot be negative", profile.Name)
		}
	}
	return nil
}

// LoginSetting returns a setting for an optional login. Its default is the zero value.
func LoginSetting(key, doc, sample string, sources ...platform.Source) *Setting[platform.Login] {
	return newOptionalSetting(key, doc, sample, sources, platform.Login.Validate)
}

// SecretSetting returns a setting for an optional reference to a secret. Its default is the zero value.
func SecretSetting(key, doc, sample string, sources ...platform.Source) *Setting[platform.SecretRef] {
	return newOptionalSetting(key, doc, sample, sources, platform.SecretRef.Validate)
}

// newOptionalSetting returns a setting that accepts the zero value, and validates any other.
func newOptionalSetting[T comparable](
	key, doc, sample string, sources []platform.Source, validate func(T) error,
) *Setting[T] {
	return &Setting[T]{
		Key:     key,
		Doc:     doc,
		Sample:  sample,
		Sources: sources,
		Check: func(value T) error {
			var zero T
			if value == zero {
				return nil
			}
			return validate(value)
		},
	}
}
