package peer

import (
	"cmp"
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"time"

	"carbonio-check/internal/words/errortext"
)

const (
	// maxCertificateNames limits how many of a certificate's host names and addresses are recorded.
	maxCertificateNames = 50
	// maxCertificateChainLength limits how many certificates of a presented chain are used to build a path to a root.
	maxCertificateChainLength = 10
)

// A Certificate holds the facts about the certificate that a server presented in a TLS handshake.
// They do not depend on the current time; [Certificate.Fault] judges them for a given time.
type Certificate struct {
	Subject string    `json:"subject,omitempty"`
	Issuer  string    `json:"issuer,omitempty"`
	From    time.Time `json:"from,omitzero"`
	Until   time.Time `json:"until,omitzero"`
	// Names are the host names and IP addresses among the subject alternative names.
	Names []string `json:"names,omitempty"`
	// Common is the subject's common name. libldap still accepts it if the certificate has no other name.
	Common string `json:"common,omitempty"`
	// Starting is the subject of a CA in the chain that becomes valid after the certificate itself.
	Starting string `json:"starting,omitempty"`
	// Ending is the subject of a CA in the chain that expires before the certificate itself.
	Ending string `json:"ending,omitempty"`
	// Untrusted is the reason, other than its validity dates, why the certificate is not trusted.
	Untrusted string `json:"untrusted,omitempty"`
	// Misnamed is set if the certificate does not cover the requested host name.
	Misnamed bool `json:"misnamed,omitempty"`
	// None is set if the server presented no certificate.
	None bool `json:"none,omitempty"`
}

// A CertificateFault is a reason why clients reject a certificate. The zero value means that there is none.
type CertificateFault string

// These are the reasons why clients reject a certificate, as returned by [Certificate.Fault].
const (
	Expired       CertificateFault = "expired"
	NotYetValid   CertificateFault = "not yet valid"
	NameMismatch  CertificateFault = "other name"
	UntrustedCA   CertificateFault = "untrusted"
	NoCertificate CertificateFault = "none"
)

// ExamineCertificate returns the facts about a certificate chain that a server presented for a host name. One fact is
// whether the chain leads to one of the given root CAs, regardless of the current date. The recorded validity period
// covers the CAs too, so it ends early if a CA expires before the server's certificate.
func ExamineCertificate(chain []*x509.Certificate, name string, roots *x509.CertPool) Certificate {
	if len(chain) == 0 {
		return Certificate{None: true}
	}

	leaf := chain[0]
	certificate := Certificate{
		Subject:  leaf.Subject.String(),
		Issuer:   leaf.Issuer.String(),
		Common:   leaf.Subject.CommonName,
		Names:    subjectAlternativeNames(leaf),
		Misnamed: leaf.VerifyHostname(name) != nil,
	}

	chain = chain[:min(len(chain), maxCertificateChainLength)]
	path, err := findLongestValidTrustPath(chain, roots)
	if isCertificateDateError(err) {
		path, err = findTrustPathIgnoringDates(chain, roots)
	}
	if err != nil {
		certificate.Untrusted = err.Error()
		path = chain
	}

	certificate.From, certificate.Until = chainValidityPeriod(path)
	lastToStart := slices.IndexFunc(path, func(c *x509.Certificate) bool { return c.NotBefore.Equal(certificate.From) })
	if lastToStart > 0 {
		certificate.Starting = path[lastToStart].Subject.String()
	}
	firstToExpire := slices.IndexFunc(path, func(c *x509.Certificate) bool { return c.NotAfter.Equal(certificate.Until) })
	if firstToExpire > 0 {
		certificate.Ending = path[firstToExpire].Subject.String()
	}
	return certificate
}

func subjectAlternativeNames(certificate *x509.Certificate) []string {
	names := slices.Clone(certificate.DNSNames)
	for _, ip := range certificate.IPAddresses {
		names = append(names, ip.String())
	}
	return names[:min(len(names), maxCertificateNames)]
}

// findLongestValidTrustPath returns the path from the server's certificate to a root CA. If there are several paths, it
// picks the one that expires last. It returns an error if no path is valid at any time. Each CA has its own validity
// period, so the chain is verified at the start and at the end of each certificate's period.
func findLongestValidTrustPath(chain []*x509.Certificate, roots *x509.CertPool) ([]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, intermediate := range chain[1:] {
		options.Intermediates.AddCert(intermediate)
	}

	from, until := chainValidityPeriod(chain)
	moments := []time.Time{from.Add(until.Sub(from) / 2)}
	for _, certificate := range chain {
		moments = append(moments, certificate.NotAfter, certificate.NotBefore)
	}

	var best []*x509.Certificate
	var bestUntil time.Time
	var verifyErr error
	for _, moment := range moments {
		options.CurrentTime = moment
		paths, err := chain[0].Verify(options)

		// Keep the most telling error.
		// An error about dates may only be due to the verification time that was tried, so any other error replaces it.
		if err != nil && (verifyErr == nil || !isCertificateDateError(err)) {
			verifyErr = err
		}

		for _, path := range paths {
			if _, pathUntil := chainValidityPeriod(path); pathUntil.After(bestUntil) {
				best, bestUntil = path, pathUntil
			}
		}
	}

	if best == nil {
		return nil, cmp.Or(verifyErr, errors.New("the certificate was never valid"))
	}
	return best, nil
}

// isCertificateDateError reports whether verification failed because a certificate was expired or not yet valid.
func isCertificateDateError(err error) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && invalid.Reason == x509.Expired
}

// findTrustPathIgnoringDates returns a path to a root CA even if the certificates on the path are never all valid at
// once. For example, a CA may have expired before the certificate that it signed became valid. crypto/x509 cannot skip
// the date check. The function therefore verifies copies of the certificates that never expire, and picks a
// verification time at which the root CA is valid.
func findTrustPathIgnoringDates(chain []*x509.Certificate, roots *x509.CertPool) ([]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: chain[0].NotBefore}
	copies := make([]x509.Certificate, len(chain))
	originals := map[*x509.Certificate]*x509.Certificate{}
	for i, certificate := range chain {
		copies[i] = *certificate
		copies[i].NotBefore = time.Time{}
		copies[i].NotAfter = time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)
		originals[&copies[i]] = certificate
		if !IsSelfSigned(certificate) {
			options.Intermediates.AddCert(&copies[i])
		}
	}

	paths, err := copies[0].Verify(options)
	if isCertificateDateError(err) {
		// The date error must come from the root CA, because the other certificates were made valid for ever.
		// Verify again at the last moment at which the root is valid.
		invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
		options.CurrentTime = invalid.Cert.NotAfter
		paths, err = copies[0].Verify(options)
	}
	if err != nil {
		return nil, err
	}

	path := paths[0]
	for i, certificate := range path {
		path[i] = cmp.Or(originals[certificate], certificate)
	}
	return path, nil
}

// chainValidityPeriod returns the period during which all certificates of a chain are valid.
func chainValidityPeriod(chain []*x509.Certificate) (from, until time.Time) {
	from, until = chain[0].NotBefore, chain[0].NotAfter
	for _, certificate := range chain[1:] {
		if certificate.NotBefore.After(from) {
			from = certificate.NotBefore
		}
		if certificate.NotAfter.Before(until) {
			until = certificate.NotAfter
		}
	}
	return from, until
}

// HasOnlyCommonName reports whether the given name is the certificate's common name, and it has no other names.
func (c Certificate) HasOnlyCommonName(name string) bool {
	return len(c.Names) == 0 && strings.EqualFold(c.Common, name)
}

// Fault returns the certificate's first fault at a given time. It checks the dates, then the CA, then the name.
func (c Certificate) Fault(at time.Time) CertificateFault {
	switch {
	case c.None:
		return NoCertificate
	case at.After(c.Until):
		return Expired
	case at.Before(c.From):
		return NotYetValid
	case c.Untrusted != "":
		return UntrustedCA
	case c.Misnamed:
		return NameMismatch
	}
	return ""
}

// DescribeFault returns the fault as the end of a sentence, such as "expired on 2026-03-01", or "" if there is none.
// If the date is that of a CA in the chain, it names that CA.
func (c Certificate) DescribeFault(at time.Time, name string) string {
	switch c.Fault(at) {
	case NoCertificate:
		return "is missing because the server did not send one"
	case Expired:
		return attributeToCA(c.Ending) + "expired on " + c.Until.UTC().Format(time.DateOnly)
	case NotYetValid:
		return attributeToCA(c.Starting) + "is not valid before " + c.FormatValidFrom(at)
	case UntrustedCA:
		return "is not trusted (" + errortext.Detail(strings.TrimPrefix(c.Untrusted, "x509: ")) + ")"
	case NameMismatch:
		return "is not valid for " + name
	}
	return ""
}

// attributeToCA returns the words that make a CA the subject of the fault that follows, or "" if no CA is given.
func attributeToCA(subject string) string {
	if subject == "" {
		return ""
	}
	return "has a CA in its chain (" + subject + ") that "
}

// FormatValidFrom returns the date from which the certificate is valid, with the time if that is less than a day away.
func (c Certificate) FormatValidFrom(at time.Time) string {
	if c.From.Sub(at) < 24*time.Hour {
		return c.From.UTC().Format("2006-01-02 15:04 UTC")
	}
	return c.From.UTC().Format(time.DateOnly)
}
