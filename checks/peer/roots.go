package peer

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"

	"carbonio-check/checks"
)

const (
	// carbonioCADir holds every CA that Carbonio trusts, including its own (source: zmcertmgr in carbonio-core-utils).
	carbonioCADir = "opt/zextras/conf/ca"
	// maxCAFiles limits how many files of carbonioCADir are read.
	maxCAFiles = 64
)

// SystemRoots returns the CAs that the operating system trusts. The pool is empty if they cannot be loaded.
func SystemRoots() *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		return x509.NewCertPool()
	}
	return roots
}

// TrustedRoots returns the CAs that the operating system or Carbonio trusts, and the number of Carbonio's CA files
// that held a certificate.
func TrustedRoots(host checks.Host) (roots *x509.CertPool, carbonioFiles int) {
	roots = SystemRoots()
	for _, content := range readCarbonioCAs(host) {
		if roots.AppendCertsFromPEM([]byte(content)) {
			carbonioFiles++
		}
	}
	return roots, carbonioFiles
}

// SelfSignedRoots is like [TrustedRoots], but leaves out Carbonio's intermediate certificates. "zmcertmgr installCA"
// stores the intermediates of a commercial certificate beside the roots, so Carbonio's nodes trust them, but other
// clients do not have them.
func SelfSignedRoots(host checks.Host) *x509.CertPool {
	roots := SystemRoots()
	for _, content := range readCarbonioCAs(host) {
		certificates, _ := ParseCertificates(content) // a malformed certificate is simply not trusted
		for _, certificate := range certificates {
			if IsSelfSigned(certificate) {
				roots.AddCert(certificate)
			}
		}
	}
	return roots
}

// readCarbonioCAs returns the content of each readable file in Carbonio's CA directory.
func readCarbonioCAs(host checks.Host) []string {
	if host.Files == nil {
		return nil
	}

	var contents []string
	files, _ := host.Glob(carbonioCADir + "/*") // a CA that we may not read is simply not trusted
	for _, file := range files[:min(len(files), maxCAFiles)] {
		if content, err := host.ReadFile(file); err == nil {
			contents = append(contents, content)
		}
	}
	return contents
}

// IsSelfSigned reports whether a certificate names itself as its issuer.
func IsSelfSigned(certificate *x509.Certificate) bool {
	return bytes.Equal(certificate.RawIssuer, certificate.RawSubject)
}

// ParseCertificates returns the well-formed certificates in a PEM text, and the error of the last malformed one.
func ParseCertificates(text string) ([]*x509.Certificate, error) {
	var certificates []*x509.Certificate
	var lastErr error
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}

		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			lastErr = err
			continue
		}
		certificates = append(certificates, certificate)
	}
	return certificates, lastErr
}
