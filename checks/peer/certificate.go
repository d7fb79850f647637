package peer

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"carbonio-check/checks"
)

// maxNames bounds the names of a certificate that are kept.
const maxNames = 50

// A Certificate is what a server presented in a TLS handshake: facts, from which
// [Certificate.Fault] determines what is wrong at a given time.
type Certificate struct {
	Subject string    `json:"subject,omitempty"`
	Issuer  string    `json:"issuer,omitempty"`
	From    time.Time `json:"from,omitzero"`
	Until   time.Time `json:"until,omitzero"`
	Names   []string  `json:"names,omitempty"` // of hosts, and addresses
	// Common is the subject's common name, which libldap still takes where a
	// certificate holds no other name.
	Common string `json:"common,omitempty"`
	// Ending is the authority of its path that expires before it does.
	Ending string `json:"ending,omitempty"`
	// Untrusted is why it is not trusted, whatever the time.
	Untrusted string `json:"untrusted,omitempty"`
	// Misnamed says that it is not for the name that was asked for.
	Misnamed bool `json:"misnamed,omitempty"`
	// None: the server presented no certificate.
	None bool `json:"none,omitempty"`
}

// CertificateFault is what is wrong with a certificate.
type CertificateFault string

// The faults; the zero value is none.
const (
	Expired       CertificateFault = "expired"
	NotYetValid   CertificateFault = "not yet valid"
	NameMismatch  CertificateFault = "other name"
	UntrustedCA   CertificateFault = "untrusted"
	NoCertificate CertificateFault = "none"
)

// ExamineCertificate describes the certificate that a server showed for a name, and whether
// the roots vouch for it at any time within its dates. Its dates are those of its whole
// path: it ends with the first of its authorities.
func ExamineCertificate(chain []*x509.Certificate, name string, roots *x509.CertPool) Certificate {
	if len(chain) == 0 {
		return Certificate{None: true}
	}
	leaf := chain[0]
	c := Certificate{
		Subject: leaf.Subject.String(), Issuer: leaf.Issuer.String(), Common: leaf.Subject.CommonName,
	}
	c.Names = slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		c.Names = append(c.Names, ip.String())
	}
	c.Names = c.Names[:min(len(c.Names), maxNames)]
	c.Misnamed = leaf.VerifyHostname(name) != nil
	chain = chain[:min(len(chain), maxChain)]
	path, err := lasting(chain, roots)
	if expired(err) {
		path, err = undated(chain, roots)
	}
	if err != nil {
		c.From, c.Until = dates(chain)
		c.Untrusted = err.Error()
		return c
	}
	c.From, c.Until = dates(path)
	if i := slices.IndexFunc(path, func(p *x509.Certificate) bool { return p.NotAfter.Equal(c.Until) }); i > 0 {
		c.Ending = path[i].Subject.String()
	}
	return c
}

// maxChain bounds how many certificates of a chain are tried as parts of a path.
const maxChain = 10

// lasting is the path from a certificate to a root that lasts longest, or why nobody vouches
// for it at any time. An authority has dates of its own, so each moment is tried at which a
// certificate of the chain begins or ends.
func lasting(chain []*x509.Certificate, roots *x509.CertPool) (best []*x509.Certificate, untrusted error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	first, last := dates(chain)
	moments := []time.Time{first.Add(last.Sub(first) / 2)}
	for i, c := range chain {
		moments = append(moments, c.NotAfter, c.NotBefore)
		if i > 0 {
			options.Intermediates.AddCert(c)
		}
	}
	var until time.Time
	for _, options.CurrentTime = range moments {
		paths, err := chain[0].Verify(options)
		if err != nil && (!expired(err) || untrusted == nil) {
			untrusted = err
		}
		for _, path := range paths {
			if _, end := dates(path); end.After(until) {
				best, until = path, end
			}
		}
	}
	if best == nil {
		return nil, cmp.Or(untrusted, errors.New("it was never valid"))
	}
	return best, nil
}

func expired(err error) bool {
	invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
	return ok && invalid.Reason == x509.Expired
}

// undated is a path whose certificates are never valid all at once: an authority ended before
// what it signed began. crypto/x509 is given copies without dates, and a moment that suits the root.
func undated(chain []*x509.Certificate, roots *x509.CertPool) ([]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: chain[0].NotBefore}
	copies, originals := make([]x509.Certificate, len(chain)), map[*x509.Certificate]*x509.Certificate{}
	for i, c := range chain {
		copies[i], originals[&copies[i]] = *c, c
		copies[i].NotBefore, copies[i].NotAfter = time.Time{}, time.Date(10000, 1, 1, 0, 0, 0, 0, time.UTC)
		if !IsSelfSigned(c) {
			options.Intermediates.AddCert(&copies[i])
		}
	}
	paths, err := copies[0].Verify(options)
	if invalid, _ := errors.AsType[x509.CertificateInvalidError](err); expired(err) {
		options.CurrentTime = invalid.Cert.NotAfter
		paths, err = copies[0].Verify(options)
	}
	if err != nil {
		return nil, err
	}
	for i, c := range paths[0] {
		paths[0][i] = cmp.Or(originals[c], c)
	}
	return paths[0], nil
}

// dates are those between which all certificates are valid.
func dates(chain []*x509.Certificate) (from, until time.Time) {
	from, until = chain[0].NotBefore, chain[0].NotAfter
	for _, c := range chain[1:] {
		if c.NotBefore.After(from) {
			from = c.NotBefore
		}
		if c.NotAfter.Before(until) {
			until = c.NotAfter
		}
	}
	return from, until
}

// HasOnlyCommonName says whether the certificate holds no name but a common one, which is
// the name asked for.
func (c Certificate) HasOnlyCommonName(name string) bool {
	return len(c.Names) == 0 && strings.EqualFold(c.Common, name)
}

// Fault says what is wrong with the certificate at a time: the first of the
// dates, the authority and the name.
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

// DescribeFault say what is wrong with the certificate at a time: "expired on 2026-03-01"; empty where nothing is.
func (c Certificate) DescribeFault(at time.Time, name string) string {
	switch c.Fault(at) {
	case NoCertificate:
		return "is missing: the server presents none"
	case Expired:
		return "expired on " + c.Until.UTC().Format(time.DateOnly)
	case NotYetValid:
		return "is not valid before " + c.FormatValidFrom(at)
	case UntrustedCA:
		return "is not trusted: " + c.Untrusted
	case NameMismatch:
		return "is not for " + name
	}
	return ""
}

// FormatValidFrom is the day from which the certificate is valid, with the hour where that is near.
func (c Certificate) FormatValidFrom(at time.Time) string {
	if c.From.Sub(at) < 24*time.Hour {
		return c.From.UTC().Format("2006-01-02 15:04 UTC")
	}
	return c.From.UTC().Format(time.DateOnly)
}

// hungUp says whether the peer closed the connection.
func hungUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

const (
	// caFolder holds every authority that Carbonio trusts, its own among them (CCU zmcertmgr).
	caFolder = "opt/zextras/conf/ca"
	// maxCAs bounds how many files of it are read.
	maxCAs = 64
)

// SystemRoots are the authorities that the system trusts; none where it names none.
func SystemRoots() *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		return x509.NewCertPool()
	}
	return roots
}

// TrustedRoots are the authorities that the system and Carbonio trust, and how many
// files of the latter there were to read.
func TrustedRoots(h checks.Host) (roots *x509.CertPool, carbonio int) {
	roots = SystemRoots()
	for _, text := range authorities(h) {
		if roots.AppendCertsFromPEM([]byte(text)) {
			carbonio++
		}
	}
	return roots, carbonio
}

// SelfSignedRoots are those of the Roots that sign themselves. Carbonio keeps the intermediate
// certificates of a commercial one beside them (CCU zmcertmgr installCA), which its own
// nodes then know, and no other client does.
func SelfSignedRoots(h checks.Host) *x509.CertPool {
	anchors := SystemRoots()
	for _, text := range authorities(h) {
		found, _ := ParseCertificates(text) // what cannot be read is no anchor
		for _, c := range found {
			if IsSelfSigned(c) {
				anchors.AddCert(c)
			}
		}
	}
	return anchors
}

// authorities are the files of those that Carbonio trusts, as far as they can be read.
func authorities(h checks.Host) []string {
	if h.Files == nil {
		return nil
	}
	var out []string
	files, _ := h.Glob(caFolder + "/*") // what may not be read is no anchor
	for _, file := range files[:min(len(files), maxCAs)] {
		if text, err := h.ReadFile(file); err == nil {
			out = append(out, text)
		}
	}
	return out
}

// IsSelfSigned says whether a certificate names itself as its authority.
func IsSelfSigned(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

// ParseCertificates reads the certificates of a text in PEM format, and says why one of
// them cannot be read.
func ParseCertificates(text string) (out []*x509.Certificate, err error) {
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, wrong := x509.ParseCertificate(block.Bytes)
		if wrong != nil {
			err = wrong
			continue
		}
		out = append(out, c)
	}
	return out, err
}
