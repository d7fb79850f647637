package config

import (
	"carbonio-check/platform"
)

// NamedFiles returns the files that the configuration names: those with secrets and certificates, and the programs of the
// custom checks with their arguments, any of which may be a file.
func (c Config) NamedFiles() []string {
	var paths []string
	for _, ref := range c.AllSecretRefs() {
		paths = append(paths, ref.File)
	}
	for _, entry := range CustomChecks(c.Settings) {
		paths = append(paths, entry.Command...)
	}
	for _, value := range c.Settings {
		switch value := value.(type) {
		case []platform.Bucket:
			for _, bucket := range value {
				paths = append(paths, bucket.CAFile)
			}
		case platform.CertificateFiles:
			paths = append(paths, value.Certificate, value.Key, value.Chain)
		}
	}
	return paths
}
