package config

import (
	"path/filepath"
	"reflect"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/site"
	"carbonio-check/internal/secrets"
	"carbonio-check/platform"
)

// resolvePaths returns the value of a setting with its relative paths made absolute. They start at configDir, the
// directory of the configuration file.
func resolvePaths(configDir string, value any) (any, error) {
	changeable := copyToPointer(value)

	for _, path := range findPaths(changeable.Interface()) {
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

// NamedFiles returns the files that the configuration names: those with secrets and certificates, and the programs of the
// custom checks with their arguments, any of which may be a file.
func (c Config) NamedFiles() []string {
	var files []string
	for _, settings := range []checks.Settings{c.Settings, c.local} {
		for _, value := range settings {
			for _, path := range findPaths(copyToPointer(value).Interface()) {
				files = append(files, *path)
			}
		}
	}

	for _, entry := range CustomChecks(c.Settings) {
		files = append(files, entry.Command...)
	}
	return files
}

func copyToPointer(value any) reflect.Value {
	pointer := reflect.New(reflect.TypeOf(value))
	pointer.Elem().Set(reflect.ValueOf(value))
	return pointer
}

// findPaths returns the paths in the value of a setting, which must be given as a pointer.
func findPaths(setting any) []*string {
	paths := secrets.FindFilePaths(setting)

	// These are plain strings, and so cannot be found by their type.
	switch value := setting.(type) {
	case *[]platform.Bucket:
		for i := range *value {
			paths = append(paths, &(*value)[i].CAFile)
		}
	case *platform.CertificateFiles:
		paths = append(paths, &value.Certificate, &value.Key, &value.Chain)
	case *[]site.Entry:
		for _, entry := range *value {
			if strings.Contains(entry.Command[0], "/") { // A bare name is looked up in PATH.
				paths = append(paths, &entry.Command[0])
			}
		}
	}
	return paths
}
