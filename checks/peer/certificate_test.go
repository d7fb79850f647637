package peer_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/peer"
)

// epoch is day 0 of the test certificates.
var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func day(n int) time.Time { return epoch.Add(time.Duration(n) * 24 * time.Hour) }

// issueCertificate returns a certificate that is valid between two days. Without an issuer it is self-signed.
func issueCertificate(
	t *testing.T,
	from, to int,
	issuer *x509.Certificate,
	signer *ecdsa.PrivateKey,
	change func(*x509.Certificate),
) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "svc1.example.com"},
		NotBefore:             day(from),
		NotAfter:              day(to),
		BasicConstraintsValid: true,
		DNSNames:              []string{"svc1.example.com"},
		IPAddresses:           []net.IP{net.IPv4(10, 0, 0, 1)},
	}

	change(template)
	if issuer == nil {
		issuer = template
		signer = key
	}

	der, err := x509.CreateCertificate(rand.Reader, template, issuer, key.Public(), signer)
	require.NoError(t, err)
	certificate, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return certificate, key
}

func newCA(t *testing.T, from, to int) (*x509.Certificate, *ecdsa.PrivateKey) {
	return issueCertificate(t, from, to, nil, nil, func(c *x509.Certificate) {
		c.IsCA = true
		c.KeyUsage = x509.KeyUsageCertSign
		c.Subject.CommonName = "CA"
		c.DNSNames = nil
		c.IPAddresses = nil
	})
}

// A certificate is judged for the time of the observation, not for the current time.
func TestCertificates(t *testing.T) {
	ca, caKey := newCA(t, 0, 1000)
	leaf, _ := issueCertificate(t, 100, 200, ca, caKey, func(*x509.Certificate) {})
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	examined := peer.ExamineCertificate([]*x509.Certificate{leaf}, "svc1.example.com", roots)
	assert.Equal(t, []string{"svc1.example.com", "10.0.0.1"}, examined.Names)

	for at, want := range map[int]peer.CertificateFault{50: peer.NotYetValid, 150: "", 250: peer.Expired} {
		assert.Equal(t, want, examined.Fault(day(at)), "day %d", at)
	}

	for at, want := range map[int]string{50: "is not valid before 2026-04-11", 150: "", 250: "expired on 2026-07-20"} {
		assert.Equal(t, want, examined.DescribeFault(day(at), "svc1.example.com"))
	}

	wrongName := peer.ExamineCertificate([]*x509.Certificate{leaf}, "svc2.example.com", roots)
	untrusted := peer.ExamineCertificate([]*x509.Certificate{leaf}, "svc1.example.com", x509.NewCertPool())
	assert.Equal(t, "is not valid for svc2.example.com", wrongName.DescribeFault(day(150), "svc2.example.com"))
	assert.Contains(t, untrusted.DescribeFault(day(150), ""), "is not trusted (certificate signed by unknown authority)")
	assert.Equal(t, "is missing because the server did not send one",
		peer.ExamineCertificate(nil, "", roots).DescribeFault(day(150), ""))
	assert.Equal(t, peer.NameMismatch, wrongName.Fault(day(150)))
	assert.Equal(t, peer.UntrustedCA, untrusted.Fault(day(150)))
	assert.Equal(t, peer.NoCertificate, peer.ExamineCertificate(nil, "svc1.example.com", roots).Fault(day(150)))

	// A renewed CA has other dates than the certificates that it issued before.
	renewed, renewedKey := newCA(t, 190, 1000)
	old, _ := issueCertificate(t, 100, 200, renewed, renewedKey, func(*x509.Certificate) {})
	pool := x509.NewCertPool()
	pool.AddCert(renewed)
	assert.Empty(t, peer.ExamineCertificate([]*x509.Certificate{old}, "svc1.example.com", pool).Fault(day(195)))

	// A certificate expires with its CA, if the CA expires first.
	expiringCA, expiringKey := newCA(t, 0, 160)
	orphan, _ := issueCertificate(t, 100, 200, expiringCA, expiringKey, func(*x509.Certificate) {})
	pool = x509.NewCertPool()
	pool.AddCert(expiringCA)
	examined = peer.ExamineCertificate([]*x509.Certificate{orphan}, "svc1.example.com", pool)

	assert.Empty(t, examined.Fault(day(155)))
	assert.Equal(t, "has a CA in its chain ("+expiringCA.Subject.String()+") that expired on 2026-06-10",
		examined.DescribeFault(day(170), "svc1.example.com"))

	// A chain expires when the first of its certificates does.
	intermediate, intermediateKey := issueCertificate(t, 120, 150, ca, caKey, func(c *x509.Certificate) {
		c.IsCA, c.KeyUsage = true, x509.KeyUsageCertSign
	})

	below, _ := issueCertificate(t, 100, 200, intermediate, intermediateKey, func(*x509.Certificate) {})
	examined = peer.ExamineCertificate([]*x509.Certificate{below, intermediate}, "svc1.example.com", roots)
	assert.Empty(t, examined.Fault(day(130)))
	assert.Equal(t, peer.Expired, examined.Fault(day(160)))
	assert.Equal(t, peer.NotYetValid, examined.Fault(day(110)))

	// The dates are the CA's whether or not the chain is trusted.
	for _, trusted := range []*x509.CertPool{roots, x509.NewCertPool()} {
		examined = peer.ExamineCertificate([]*x509.Certificate{below, intermediate}, "svc1.example.com", trusted)
		blame := "has a CA in its chain (" + intermediate.Subject.String() + ") that "
		assert.Equal(t, blame+"is not valid before 2026-05-01", examined.DescribeFault(day(110), ""))
		assert.Equal(t, blame+"expired on 2026-05-31", examined.DescribeFault(day(160), ""))
	}

	withoutSANs, _ := issueCertificate(t, 100, 200, ca, caKey, func(c *x509.Certificate) {
		c.DNSNames, c.IPAddresses = nil, nil
	})

	examined = peer.ExamineCertificate([]*x509.Certificate{withoutSANs}, "svc1.example.com", roots)
	assert.True(t, examined.HasOnlyCommonName("svc1.example.com"))
	assert.False(t, examined.HasOnlyCommonName("svc2.example.com"))
	assert.True(t, examined.Misnamed)
}

func TestRoots(t *testing.T) {
	ca, _ := newCA(t, 0, 1000)
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw}))
	roots, carbonioRoots := peer.TrustedRoots(checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"opt/zextras/conf/ca/ca.pem": text,
			"opt/zextras/conf/ca/ca.key": "none",
		}),
	})

	assert.Equal(t, 1, carbonioRoots)

	leaf := peer.ExamineCertificate([]*x509.Certificate{ca}, "x", roots)
	assert.Empty(t, leaf.Untrusted)

	_, carbonioRoots = peer.TrustedRoots(checks.Host{})
	assert.Zero(t, carbonioRoots)
}

// serveHTTP returns a network and an address at which f answers every request.
func serveHTTP(t *testing.T, f http.HandlerFunc) (checks.Network, string) {
	t.Helper()
	s := httptest.NewServer(f)
	t.Cleanup(s.Close)
	return checkstest.FakeNetwork{}, s.URL
}
