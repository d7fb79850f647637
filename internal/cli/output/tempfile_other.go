//go:build !linux

package output

// createTempFile creates a hidden file beside the final path. Only Linux can create a file without a name.
func (f *outputFile) createTempFile() error { return f.createNamedTempFile() }

// linkTempFile does nothing, because the temporary file always has a name on this system.
func (f *outputFile) linkTempFile() error { return nil }
