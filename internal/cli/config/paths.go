package config

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// resolvePaths returns the value of a setting with its relative paths made absolute. They start at configDir, the
// directory of the configuration file.
func resolvePaths(configDir string, value any) (any, error) {
	// Configurations for the releases up to 0.6.0 may rely on the current directory for these passwords.
	_, mayUseCurrentDir := value.(testaccount.Mailbox)

	changeable := reflect.New(reflect.TypeOf(value))
	changeable.Elem().Set(reflect.ValueOf(value))
	setting := changeable.Interface()

	for _, path := range slices.Concat(secrets.FindFilePaths(setting), findCertificatePaths(setting)) {
		if *path == "" || filepath.IsAbs(*path) {
			continue
		}

		resolved := filepath.Join(configDir, *path)
		if mayUseCurrentDir && !fileExists(resolved) && fileExists(*path) {
			resolved = *path
		}

		var err error
		if *path, err = filepath.Abs(resolved); err != nil {
			return nil, err
		}
	}
	return changeable.Elem().Interface(), nil
}

// findCertificatePaths returns the paths of a setting that are plain strings, and so cannot be found by their type.
func findCertificatePaths(setting any) []*string {
	var paths []*string
	switch value := setting.(type) {
	case *[]platform.Bucket:
		for i := range *value {
			paths = append(paths, &(*value)[i].CAFile)
		}
	case *platform.CertificateFiles:
		paths = append(paths, &value.Certificate, &value.Key, &value.Chain)
	}
	return paths
}

func fileExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
