package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"carbonio-check/checks"
	"carbonio-check/machine"
)

// SystemFile is the configuration of a run that names none.
const SystemFile = "/etc/carbonio-check/config.yaml"

// DefaultFileVariable is the environment variable that names the configuration for a run without --config.
const DefaultFileVariable = "CARBONIO_CHECK_CONFIG"

// ErrUnsafeSystemFile is wrapped by the error for a system's configuration that nothing may be taken from.
var ErrUnsafeSystemFile = errors.New("cannot use the system's configuration")

var useByDefaultSetting = &checks.Setting[bool]{
	Key:     "use_by_default",
	Default: true,
	Doc:     "If this is false in " + SystemFile + ", that file applies only to runs that name it with -c. It has no effect in other files.",
}

// LoadSystemFile returns the system's configuration at path, and whether it applies to a run that names none.
// A file that exists but is unreadable, unsafe or invalid is an error, because a run without it could pass wrongly.
func LoadSystemFile(suite checks.Suite, path string) (loaded Config, applies bool, err error) {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return Config{}, false, nil
	}

	if err := verifyOnlyRootCanChange(path); err != nil {
		return Config{}, false, fmt.Errorf("%w: %w", ErrUnsafeSystemFile, err)
	}
	if loaded, err = Load(suite, path); err != nil {
		return Config{}, false, err
	}
	return loaded, loaded.IsUsedByDefault(), nil
}

// IsUsedByDefault returns the setting use_by_default.
func (c Config) IsUsedByDefault() bool { return useByDefaultSetting.Value(c.localScope()) }

// verifyOnlyRootCanChange returns an error if a user other than root owns, or may write to, the file or a directory
// above it. A file that nobody named must not let that user hide problems or redirect secrets.
func verifyOnlyRootCanChange(path string) error {
	for name := path; name != filepath.Dir(name); name = filepath.Dir(name) {
		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		if machine.OwnerUID(info) != "0" {
			return fmt.Errorf("%s does not belong to root", name)
		}
	}
	return machine.VerifyProtected(path)
}
