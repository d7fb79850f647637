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
)

// A certPath leads from a certificate towards its root.
type certPath []*x509.Certificate

// pathOf is the one path that `openssl verify -CAfile` tries, where crypto/x509 tries all: of
// several issuers it takes the first that is valid now, else the one that ends last
// (X509_STORE_CTX_get1_issuer).
func pathOf(c *x509.Certificate, authorities []*x509.Certificate, now time.Time) certPath {
	p := certPath{c}
	for !peer.IsSelfSigned(c) && len(p) < maxMembers {
		issuers := slices.DeleteFunc(slices.Clone(authorities), func(by *x509.Certificate) bool { return !issued(by, c) || slices.Contains(p, by) })
		if len(issuers) == 0 {
			break
		}
		c = slices.MaxFunc(issuers, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		if i := slices.IndexFunc(issuers, func(by *x509.Certificate) bool { return !now.Before(by.NotBefore) && !now.After(by.NotAfter) }); i >= 0 {
			c = issuers[i]
		}
		p = append(p, c)
	}
	return p
}

// root is the end of the path, if that is a root among the authorities.
func (p certPath) root(authorities []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	if last := p[len(p)-1]; peer.IsSelfSigned(last) && slices.ContainsFunc(authorities, last.Equal) {
		pool.AddCert(last)
	}
	return pool
}

// issued says whether a certificate names another as its issuer: by its name, and where it has
// them by its key and its serial number (RFC 5280, 4.2.1.1).
func issued(by, c *x509.Certificate) bool {
	var id struct {
		Key    []byte        `asn1:"optional,tag:0"`
		Issuer asn1.RawValue `asn1:"optional,tag:1"`
		Serial *big.Int      `asn1:"optional,tag:2"`
	}
	for _, e := range c.Extensions {
		if e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 35}) {
			_, _ = asn1.Unmarshal(e.Value, &id) // what cannot be read names nobody
		}
	}
	return bytes.Equal(by.RawSubject, c.RawIssuer) && (id.Serial == nil || id.Serial.Cmp(by.SerialNumber) == 0) &&
		(len(by.SubjectKeyId) == 0 || len(id.Key) == 0 || bytes.Equal(by.SubjectKeyId, id.Key))
}

// A detour is a cross-signed certificate that leads OpenSSL away from a root which is in the
// chain too.
type detour struct {
	Subject string `json:"subject"`
	Issuer  string `json:"issuer"`
	Tail    string `json:"tail"` // of its base64, by which it is found in the file
}

func (p certPath) detour(authorities []*x509.Certificate) *detour {
	const tail = 24
	for i, c := range p[1:] {
		if !peer.IsSelfSigned(c) && slices.ContainsFunc(authorities, func(root *x509.Certificate) bool { return peer.IsSelfSigned(root) && issued(root, p[i]) }) {
			encoded := base64.StdEncoding.EncodeToString(c.Raw)
			return &detour{c.Subject.String(), c.Issuer.String(), encoded[len(encoded)-tail:]}
		}
	}
	return nil
}

// follow goes from the first certificate to the authority of each. It returns the one
// that is not there, and whether any is sent before what it signed.
func follow(sent []*x509.Certificate) (missing string, disordered bool) {
	p := pathOf(sent[0], sent, time.Now())
	if last := p[len(p)-1]; !peer.IsSelfSigned(last) {
		missing = last.Issuer.String()
	}
	return missing, !slices.IsSortedFunc(p, func(a, b *x509.Certificate) int { return slices.Index(sent, a) - slices.Index(sent, b) })
}
