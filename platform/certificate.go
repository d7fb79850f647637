package platform

import "errors"

// CertificateFiles holds the paths of the PEM files of a certificate that is about to be deployed.
type CertificateFiles struct {
	Certificate string `yaml:"certificate" json:"certificate"`
	Key         string `yaml:"key" json:"key,omitempty"`

	// Chain is the file with the intermediate certificates and the root certificate.
	Chain string `yaml:"chain" json:"chain,omitempty"`
}

// Validate returns an error if the path of the certificate is missing.
func (f CertificateFiles) Validate() error {
	if f.Certificate == "" {
		return errors.New("certificate is missing: expected a file path")
	}
	return nil
}
