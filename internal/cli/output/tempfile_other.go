//go:build !linux

package output

import "os"

// createTempFile creates a hidden file beside path. Only Linux can create a file without a name.
func createTempFile(path string) (*os.File, string, error) { return createNamedTempFile(path) }

// linkTempFile returns the name of the temporary file, which always has one on this system.
func linkTempFile(file *os.File, _ string) (string, error) { return file.Name(), nil }
