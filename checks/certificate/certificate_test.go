package certificate

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io/fs"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCases(t, Module) }

const public = "mail.example.com"

// A signer is a certificate with its key.
type signer struct {
	cert *x509.Certificate
	key  crypto.Signer
}

var serial = big.NewInt(time.Now().UnixNano())

// issue makes a certificate for the public name that is valid for a year, signed by
// another, or by itself.
func issue(t *testing.T, by signer, private crypto.Signer, change func(*x509.Certificate)) signer {
	t.Helper()
	serial = new(big.Int).Add(serial, big.NewInt(1))
	c := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: public}, DNSNames: []string{public},
		NotBefore: time.Now().AddDate(0, -6, 0), NotAfter: time.Now().AddDate(0, 6, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	change(c)
	if by.cert == nil {
		by = signer{c, private}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, by.cert, private.Public(), by.key)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return signer{cert, private}
}

func none(*x509.Certificate) {}

// authorityOf makes a certificate that signs others.
func authorityOf(name string, until time.Time) func(*x509.Certificate) {
	return func(c *x509.Certificate) {
		c.Subject, c.DNSNames, c.NotBefore, c.NotAfter = pkix.Name{CommonName: name}, nil, time.Now().AddDate(-2, 0, 0), until
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage, c.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
	}
}

func curve(t *testing.T) crypto.Signer {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return k
}

// bits makes an RSA key once for each size: it takes long.
var bits = sync.OnceValue(func() map[int]crypto.Signer {
	out := map[int]crypto.Signer{}
	for _, size := range []int{1024, 2048} {
		out[size], _ = rsa.GenerateKey(rand.Reader, size)
	}
	return out
})

func certificates(all ...signer) string {
	var out strings.Builder
	for _, s := range all {
		out.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.cert.Raw}))
	}
	return out.String()
}

func private(t *testing.T, s signer) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(s.key)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// A set is the files of a certificate.
type set struct{ crt, key, chain string }

// openssl runs the program that zmcertmgr runs.
func openssl(t *testing.T, stdin string, args ...string) (string, error) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "openssl", args...)
	c.Stdin = strings.NewReader(stdin)
	var out, errors bytes.Buffer
	c.Stdout, c.Stderr = &out, &errors
	err := c.Run()
	return out.String() + errors.String(), err
}

func opensslOK(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	out, err := openssl(t, stdin, args...)
	require.NoError(t, err, out)
	return out
}

// Every wrong way in which people get a certificate, each with what is found of it; all
// that is not named passes. Where openssl reads the certificate, zmcertmgr's own verdicts
// on the chain and the key are compared with ours.
func TestFilesToDeploy(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not installed")
	}
	soon := time.Now().AddDate(3, 0, 0)
	root := issue(t, signer{}, curve(t), authorityOf("Root", soon))
	middle := issue(t, root, curve(t), authorityOf("Intermediate", soon))
	leaf := issue(t, middle, curve(t), none)
	good := set{certificates(leaf), private(t, leaf), certificates(middle, root)}
	with := func(change func(*set)) set {
		s := good
		change(&s)
		return s
	}
	of := func(key crypto.Signer, change func(*x509.Certificate)) set {
		other := issue(t, middle, key, change)
		return set{certificates(other), private(t, other), good.chain}
	}
	dates := func(from, until int) func(*x509.Certificate) {
		return func(c *x509.Certificate) {
			c.NotBefore, c.NotAfter = time.Now().AddDate(0, 0, from), time.Now().AddDate(0, 0, until)
		}
	}
	old := issue(t, signer{}, curve(t), authorityOf("Old root", time.Now().AddDate(0, 0, -1)))
	orphan := issue(t, old, curve(t), none)
	crlf := strings.NewReplacer("\n", "\r\n")
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	folder := t.TempDir()
	file := func(name, text string) string {
		name = filepath.Join(folder, name)
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		return name
	}
	sha1 := issueSHA1(t, file, root)

	for name, tt := range map[string]struct {
		files set
		want  string // "status check", in the order of the catalogue
	}{
		"good":                 {good, ""},
		"CRLF":                 {set{crlf.Replace(good.crt), crlf.Replace(good.key), crlf.Replace(good.chain)}, ""},
		"text before":          {with(func(s *set) { s.crt = "subject=/CN=x\n" + s.crt }), ""},
		"RSA 2048":             {of(bits()[2048], none), ""},
		"Ed25519":              {of(ed, none), ""},
		"wildcard":             {of(curve(t), func(c *x509.Certificate) { c.DNSNames = []string{"*.example.com"} }), ""},
		"expired":              {of(curve(t), dates(-365, -1)), "fail expiry"},
		"expires in 5 days":    {of(curve(t), dates(-360, 5)), "fail expiry"},
		"expires in 20 days":   {of(curve(t), dates(-345, 20)), "warn expiry"},
		"90 days, of which 25": {of(curve(t), dates(-65, 25)), ""},
		"90 days, of which 20": {of(curve(t), dates(-70, 20)), "warn expiry"},
		"not yet valid":        {of(curve(t), dates(1, 365)), "fail expiry"},
		"expired authority":    {set{certificates(orphan), private(t, orphan), certificates(old)}, "fail expiry"},
		"wrong key":            {with(func(s *set) { s.key = private(t, middle) }), "fail key"},
		"encrypted key":        {with(func(s *set) { s.key = opensslOK(t, s.key, "pkcs8", "-topk8", "-passout", "pass:x") }), "fail key"},
		"encrypted, as of old": {with(func(s *set) { s.key = opensslOK(t, s.key, "ec", "-aes128", "-passout", "pass:x") }), "fail key"},
		"key with parameters": {with(func(s *set) {
			s.key = opensslOK(t, s.key, "ecparam", "-name", "prime256v1") + opensslOK(t, s.key, "ec")
		}), ""},
		"authority first":        {with(func(s *set) { s.crt = certificates(middle, leaf) }), "fail key, fail chain, fail names"},
		"two in one file":        {with(func(s *set) { s.crt = certificates(leaf, middle) }), ""},
		"no intermediate":        {with(func(s *set) { s.chain = certificates(root) }), "fail chain"},
		"no root":                {with(func(s *set) { s.chain = certificates(middle) }), "fail chain"},
		"intermediate elsewhere": {with(func(s *set) { s.crt, s.chain = certificates(leaf, middle), certificates(root) }), "fail chain"},
		"another authority":      {with(func(s *set) { s.chain = certificates(old) }), "fail chain"},
		"wrong order":            {with(func(s *set) { s.chain = certificates(root, middle) }), "warn chain"},
		"for clients":            {of(curve(t), func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }), "fail chain"},
		"for signing others":     {of(curve(t), func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign }), "fail chain"},
		"another name":           {of(curve(t), func(c *x509.Certificate) { c.DNSNames = []string{"xn--mnchen-3ya.example"} }), "fail names"},
		"RSA 1024":               {of(bits()[1024], none), "fail strength"},
		"SHA-1":                  {sha1, "fail strength, fail chain"},
		"DER":                    {with(func(s *set) { s.crt = string(leaf.cert.Raw) }), "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"key in DER":             {with(func(s *set) { s.key = opensslOK(t, s.key, "pkey", "-outform", "der") }), "fail pem, unknown key"},
		"chain in DER":           {with(func(s *set) { s.chain = string(middle.cert.Raw) }), "fail pem, unknown chain"},
		"PFX": {with(func(s *set) {
			s.crt = opensslOK(t, "", "pkcs12", "-export", "-in", file("p.crt", s.crt), "-inkey", file("p.key", s.key), "-passout", "pass:x")
		}), "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"BOM":            {with(func(s *set) { s.crt, s.key = "\ufeff"+s.crt, "\ufeff"+s.key }), ""},
		"chain with BOM": {with(func(s *set) { s.chain = "\ufeff" + s.chain }), "fail pem"},
		"exchanged":      {set{good.key, good.crt, good.chain}, "fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"empty":          {set{}, "fail pem, fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
	} {
		t.Run(name, func(t *testing.T) {
			found := findings(t, tt.files)
			var got []string
			for _, c := range catalogue {
				for _, f := range found {
					if f.Check == c && f.Status != checks.Pass && f.Status != checks.Skip {
						got = append(got, string(f.Status)+" "+strings.TrimPrefix(c.ID, "certificate."))
					}
				}
			}
			assert.ElementsMatch(t, strings.Split(tt.want, ", "), append(got, make([]string, max(0, 1-len(got)))...), checkstest.RenderFindings(found))
			assert.NotContains(t, checkstest.RenderFindings(found), "PRIVATE")
			if slices.Contains([]string{"DER", "key in DER", "chain in DER", "chain with BOM", "PFX", "encrypted key", "encrypted, as of old"}, name) {
				require.NotRegexp(t, `fail certificate\.(pem|key)`, checkstest.RenderFindings(findings(t, pasted(t, found, tt.files))))
			}
			if !strings.Contains(tt.want, "pem") {
				asOpenSSL(t, found, file("crt", tt.files.crt), file("key", tt.files.key), file("chain", tt.files.chain))
			}
		})
	}
}

// pasted are the files after what is found is done.
func pasted(t *testing.T, found []checks.Finding, s set) set {
	t.Helper()
	disk := checkstest.NewDisk(t, map[string]string{"tmp/crt": s.crt, "tmp/key": s.key, "tmp/chain": s.chain})
	for _, f := range found {
		if f.Status == checks.Fail {
			disk.RunRemedy(t, f.Remedy.String(), `openssl() { command openssl "$@" -passin pass:x; }`)
		}
	}
	for name, text := range map[string]*string{"crt": &s.crt, "key": &s.key, "chain": &s.chain} {
		b, err := fs.ReadFile(disk.Files(), "tmp/"+name)
		require.NoError(t, err)
		*text = string(b)
	}
	return s
}

// asOpenSSL compares our verdicts with those of the commands that zmcertmgr verifycrt runs.
func asOpenSSL(t *testing.T, found []checks.Finding, crt, private, bundle string) {
	t.Helper()
	trusted, weak := true, false
	for _, f := range found {
		now := strings.Contains(f.Message.String(), "expired on") || strings.Contains(f.Message.String(), "not valid before")
		trusted = trusted && (f.Status != checks.Fail || f.Check != chain && !(f.Check == expiry && now))
		weak = weak || f.Check == strength && f.Status == checks.Fail
	}
	out, err := openssl(t, "", "verify", "-purpose", "sslserver", "-CAfile", bundle, crt)
	if !weak { // openssl verify accepts what clients do not
		assert.Equal(t, err == nil, trusted, out)
	}
	own, err := openssl(t, "", "pkey", "-pubout", "-in", private, "-passin", "pass:")
	matches := err == nil && own == opensslOK(t, "", "x509", "-noout", "-pubkey", "-in", crt)
	for _, f := range found {
		if f.Check == key {
			assert.Equal(t, matches, f.Status == checks.Pass, f.Message)
		}
	}
}

// issueSHA1 has openssl sign with SHA-1, as crypto/x509 no longer does.
func issueSHA1(t *testing.T, file func(name, text string) string, root signer) set {
	t.Helper()
	key := private(t, signer{key: bits()[2048]})
	request := opensslOK(t, "", "req", "-new", "-key", file("sha1.key", key), "-subj", "/CN="+public)
	crt := opensslOK(t, "", "x509", "-req", "-sha1", "-days", "300", "-in", file("sha1.csr", request),
		"-CA", file("root.crt", certificates(root)), "-CAkey", file("root.key", private(t, root)), "-set_serial", "7",
		"-extfile", file("san", "subjectAltName=DNS:"+public))
	return set{crt[strings.Index(crt, "-----BEGIN"):], key, certificates(root)}
}

// findings looks at a certificate before the installation.
func findings(t *testing.T, s set) []checks.Finding {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.1", platform.Proxy))
	scope.Vantages[0].Phase = checks.Preinstall
	scope.Topology.Inventory = &platform.Inventory{Groups: []platform.Group{
		{Name: string(platform.Proxy), Vars: []platform.Var{{Key: "webmailHostname", Value: public}}},
	}}
	toDeploy.Set(scope.Settings, platform.CertificateFiles{Certificate: "/tmp/crt", Key: "/tmp/key", Chain: "/tmp/chain"})
	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: checkstest.FakeFiles(map[string]string{"tmp/crt": s.crt, "tmp/key": s.key, "tmp/chain": s.chain})})
}
