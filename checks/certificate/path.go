package certificate

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"math/big"
	"slices"
	"time"

	"carbonio-check/checks/peer"
	"carbonio-check/internal/x/xslices"
)

// A certPath is a certificate followed by its issuers, up to a root or to the first missing issuer.
type certPath []*x509.Certificate

// buildOpenSSLPath returns the chain of issuers that "openssl verify -CAfile" would follow from cert.
// OpenSSL tries only this one path, whereas crypto/x509 tries every path.
func buildOpenSSLPath(cert *x509.Certificate, authorities []*x509.Certificate, now time.Time) certPath {
	path := certPath{cert}
	for !peer.IsSelfSigned(cert) && len(path) < maxChainLength {
		issuers := xslices.Filter(authorities, func(ca *x509.Certificate) bool {
			return isIssuerOf(ca, cert) && !slices.Contains(path, ca)
		})
		if len(issuers) == 0 {
			break
		}

		cert = chooseIssuer(issuers, now)
		path = append(path, cert)
	}
	return path
}

// chooseIssuer returns the first issuer that is valid now, or else the issuer that expires last.
// OpenSSL's X509_STORE_CTX_get1_issuer makes the same choice.
func chooseIssuer(issuers []*x509.Certificate, now time.Time) *x509.Certificate {
	for _, issuer := range issuers {
		if !now.Before(issuer.NotBefore) && !now.After(issuer.NotAfter) {
			return issuer
		}
	}
	return slices.MaxFunc(issuers, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
}

// rootPool returns a pool that holds only the last certificate of the path, if that certificate is a root and is one of
// the given authorities. Otherwise the pool is empty.
func (p certPath) rootPool(authorities []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	if last := p[len(p)-1]; peer.IsSelfSigned(last) && slices.ContainsFunc(authorities, last.Equal) {
		pool.AddCert(last)
	}
	return pool
}

var authorityKeyIdentifierOID = asn1.ObjectIdentifier{2, 5, 29, 35}

// isIssuerOf reports whether cert names ca as its issuer. It compares the name, and also the key ID and the serial
// number if cert specifies them (RFC 5280, section 4.2.1.1). It does not verify the signature.
func isIssuerOf(ca, cert *x509.Certificate) bool {
	var authorityID struct {
		Key    []byte        `asn1:"optional,tag:0"`
		Issuer asn1.RawValue `asn1:"optional,tag:1"`
		Serial *big.Int      `asn1:"optional,tag:2"`
	}
	for _, extension := range cert.Extensions {
		if extension.Id.Equal(authorityKeyIdentifierOID) {
			// A malformed extension is treated as absent.
			_, _ = asn1.Unmarshal(extension.Value, &authorityID)
		}
	}

	serialMatches := authorityID.Serial == nil || authorityID.Serial.Cmp(ca.SerialNumber) == 0
	keyMatches := len(ca.SubjectKeyId) == 0 || len(authorityID.Key) == 0 || bytes.Equal(ca.SubjectKeyId, authorityID.Key)
	return bytes.Equal(ca.RawSubject, cert.RawIssuer) && serialMatches && keyMatches
}

// A crossSignedCertificate is a cross-signed certificate that OpenSSL follows instead of a root in the same chain file.
type crossSignedCertificate struct {
	Subject string `json:"subject"`
	Issuer  string `json:"issuer"`
	// Base64Tail is the end of the certificate's base64 text. The remedy uses it to find the certificate in the file.
	Base64Tail string `json:"tail"`
}

// findNeedlessCrossSign returns the first cross-signed CA certificate in the path that is not needed. It is not needed
// if the given CA certificates also include a self-signed root version of the same CA. The result is nil if there is no
// such certificate.
func (p certPath) findNeedlessCrossSign(authorities []*x509.Certificate) *crossSignedCertificate {
	const tailLength = 24

	for i, issuer := range p[1:] {
		hasMatchingRoot := slices.ContainsFunc(authorities, func(ca *x509.Certificate) bool {
			return peer.IsSelfSigned(ca) && isIssuerOf(ca, p[i])
		})
		if peer.IsSelfSigned(issuer) || !hasMatchingRoot {
			continue
		}

		encoded := base64.StdEncoding.EncodeToString(issuer.Raw)
		return &crossSignedCertificate{
			Subject:    issuer.Subject.String(),
			Issuer:     issuer.Issuer.String(),
			Base64Tail: encoded[len(encoded)-tailLength:],
		}
	}
	return nil
}

// findChainProblems follows the issuers from the first certificate. It returns the name of the first issuer that is
// missing, and whether any issuer precedes a certificate that it signed.
func findChainProblems(sent []*x509.Certificate) (missingIssuer string, disordered bool) {
	path := buildOpenSSLPath(sent[0], sent, time.Now())
	if last := path[len(path)-1]; !peer.IsSelfSigned(last) {
		missingIssuer = last.Issuer.String()
	}

	byPosition := func(a, b *x509.Certificate) int { return slices.Index(sent, a) - slices.Index(sent, b) }
	return missingIssuer, !slices.IsSortedFunc(path, byPosition)
}
