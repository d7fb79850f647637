package config

import (
	"path/filepath"
	"reflect"
	"slices"

	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// resolvePaths returns the value of a setting with its relative paths made absolute. They start at configDir, the
// directory of the configuration file.
func resolvePaths(configDir string, value any) (any, error) {
	changeable := reflect.New(reflect.TypeOf(value))
	changeable.Elem().Set(reflect.ValueOf(value))
	setting := changeable.Interface()

	for _, path := range slices.Concat(secrets.FindFilePaths(setting), findCertificatePaths(setting)) {
		if *path == "" || filepath.IsAbs(*path) {
			continue
		}

		var err error
		if *path, err = filepath.Abs(filepath.Join(configDir, *path)); err != nil {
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
