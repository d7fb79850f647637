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

const publicName = "mail.example.com"

// A keyPair is a certificate with its key.
type keyPair struct {
	cert *x509.Certificate
	key  crypto.Signer
}

var lastSerialNumber = big.NewInt(time.Now().UnixNano())

// issueCertificate returns a certificate for the public name that is valid for a year.
// It is self-signed if the issuer is the zero value.
func issueCertificate(t *testing.T, by keyPair, private crypto.Signer, change func(*x509.Certificate)) keyPair {
	t.Helper()
	lastSerialNumber = new(big.Int).Add(lastSerialNumber, big.NewInt(1))
	c := &x509.Certificate{
		SerialNumber: lastSerialNumber, Subject: pkix.Name{CommonName: publicName}, DNSNames: []string{publicName},
		NotBefore: time.Now().AddDate(0, -6, 0), NotAfter: time.Now().AddDate(0, 6, 0),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	change(c)
	if by.cert == nil {
		by = keyPair{c, private}
	}
	der, err := x509.CreateCertificate(rand.Reader, c, by.cert, private.Public(), by.key)
	require.NoError(t, err)
	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return keyPair{cert, private}
}

func keepDefaults(*x509.Certificate) {}

// asCA returns an option for issueCertificate that makes the certificate a CA.
func asCA(name string, until time.Time) func(*x509.Certificate) {
	return func(c *x509.Certificate) {
		c.Subject, c.DNSNames, c.NotBefore, c.NotAfter = pkix.Name{CommonName: name}, nil, time.Now().AddDate(-2, 0, 0), until
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage, c.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
	}
}

func newECDSAKey(t *testing.T) crypto.Signer {
	t.Helper()
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return k
}

// rsaKeysBySize generates one RSA key for each size. The keys are cached because generating them is slow.
var rsaKeysBySize = sync.OnceValue(func() map[int]crypto.Signer {
	out := map[int]crypto.Signer{}
	for _, size := range []int{1024, 2048} {
		out[size], _ = rsa.GenerateKey(rand.Reader, size)
	}
	return out
})

func encodeCertificates(all ...keyPair) string {
	var out strings.Builder
	for _, s := range all {
		out.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.cert.Raw}))
	}
	return out.String()
}

func encodePrivateKey(t *testing.T, s keyPair) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(s.key)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// A fileSet holds the contents of a certificate file, its key file and its chain file.
type fileSet struct{ crt, key, chain string }

// runOpenSSL runs the openssl command, which zmcertmgr also uses.
func runOpenSSL(t *testing.T, stdin string, args ...string) (string, error) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "openssl", args...)
	c.Stdin = strings.NewReader(stdin)
	var out, errors bytes.Buffer
	c.Stdout, c.Stderr = &out, &errors
	err := c.Run()
	return out.String() + errors.String(), err
}

func mustRunOpenSSL(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	out, err := runOpenSSL(t, stdin, args...)
	require.NoError(t, err, out)
	return out
}

// Each case is a common mistake with certificate files, and lists the checks that do not pass.
// If OpenSSL can read the certificate, its verdicts on the chain and the key must match ours.
func TestFilesToDeploy(t *testing.T) {
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Skip("openssl is not installed")
	}
	soon := time.Now().AddDate(3, 0, 0)
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", soon))
	middle := issueCertificate(t, root, newECDSAKey(t), asCA("Intermediate", soon))
	leaf := issueCertificate(t, middle, newECDSAKey(t), keepDefaults)
	good := fileSet{encodeCertificates(leaf), encodePrivateKey(t, leaf), encodeCertificates(middle, root)}
	with := func(change func(*fileSet)) fileSet {
		s := good
		change(&s)
		return s
	}
	of := func(key crypto.Signer, change func(*x509.Certificate)) fileSet {
		other := issueCertificate(t, middle, key, change)
		return fileSet{encodeCertificates(other), encodePrivateKey(t, other), good.chain}
	}
	dates := func(from, until int) func(*x509.Certificate) {
		return func(c *x509.Certificate) {
			c.NotBefore, c.NotAfter = time.Now().AddDate(0, 0, from), time.Now().AddDate(0, 0, until)
		}
	}
	old := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Old root", time.Now().AddDate(0, 0, -1)))
	orphan := issueCertificate(t, old, newECDSAKey(t), keepDefaults)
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
		files fileSet
		want  string // "status check", in the order of the catalogue
	}{
		"good":                 {good, ""},
		"CRLF":                 {fileSet{crlf.Replace(good.crt), crlf.Replace(good.key), crlf.Replace(good.chain)}, ""},
		"text before":          {with(func(s *fileSet) { s.crt = "subject=/CN=x\n" + s.crt }), ""},
		"RSA 2048":             {of(rsaKeysBySize()[2048], keepDefaults), ""},
		"Ed25519":              {of(ed, keepDefaults), ""},
		"wildcard":             {of(newECDSAKey(t), func(c *x509.Certificate) { c.DNSNames = []string{"*.example.com"} }), ""},
		"expired":              {of(newECDSAKey(t), dates(-365, -1)), "fail expiry"},
		"expires in 5 days":    {of(newECDSAKey(t), dates(-360, 5)), "fail expiry"},
		"expires in 20 days":   {of(newECDSAKey(t), dates(-345, 20)), "warn expiry"},
		"90 days, of which 25": {of(newECDSAKey(t), dates(-65, 25)), ""},
		"90 days, of which 20": {of(newECDSAKey(t), dates(-70, 20)), "warn expiry"},
		"not yet valid":        {of(newECDSAKey(t), dates(1, 365)), "fail expiry"},
		"expired authority":    {fileSet{encodeCertificates(orphan), encodePrivateKey(t, orphan), encodeCertificates(old)}, "fail expiry"},
		"wrong key":            {with(func(s *fileSet) { s.key = encodePrivateKey(t, middle) }), "fail key"},
		"encrypted key":        {with(func(s *fileSet) { s.key = mustRunOpenSSL(t, s.key, "pkcs8", "-topk8", "-passout", "pass:x") }), "fail key"},
		"encrypted, as of old": {with(func(s *fileSet) { s.key = mustRunOpenSSL(t, s.key, "ec", "-aes128", "-passout", "pass:x") }), "fail key"},
		"key with parameters": {with(func(s *fileSet) {
			s.key = mustRunOpenSSL(t, s.key, "ecparam", "-name", "prime256v1") + mustRunOpenSSL(t, s.key, "ec")
		}), ""},
		"authority first":        {with(func(s *fileSet) { s.crt = encodeCertificates(middle, leaf) }), "fail key, fail chain, fail names"},
		"two in one file":        {with(func(s *fileSet) { s.crt = encodeCertificates(leaf, middle) }), ""},
		"no intermediate":        {with(func(s *fileSet) { s.chain = encodeCertificates(root) }), "fail chain"},
		"no root":                {with(func(s *fileSet) { s.chain = encodeCertificates(middle) }), "fail chain"},
		"intermediate elsewhere": {with(func(s *fileSet) { s.crt, s.chain = encodeCertificates(leaf, middle), encodeCertificates(root) }), "fail chain"},
		"another authority":      {with(func(s *fileSet) { s.chain = encodeCertificates(old) }), "fail chain"},
		"wrong order":            {with(func(s *fileSet) { s.chain = encodeCertificates(root, middle) }), "warn chain"},
		"for clients":            {of(newECDSAKey(t), func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }), "fail chain"},
		"for signing others":     {of(newECDSAKey(t), func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign }), "fail chain"},
		"another name":           {of(newECDSAKey(t), func(c *x509.Certificate) { c.DNSNames = []string{"xn--mnchen-3ya.example"} }), "fail names"},
		"RSA 1024":               {of(rsaKeysBySize()[1024], keepDefaults), "fail strength"},
		"SHA-1":                  {sha1, "fail strength, fail chain"},
		"DER":                    {with(func(s *fileSet) { s.crt = string(leaf.cert.Raw) }), "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"key in DER":             {with(func(s *fileSet) { s.key = mustRunOpenSSL(t, s.key, "pkey", "-outform", "der") }), "fail pem, unknown key"},
		"chain in DER":           {with(func(s *fileSet) { s.chain = string(middle.cert.Raw) }), "fail pem, unknown chain"},
		"PFX": {with(func(s *fileSet) {
			s.crt = mustRunOpenSSL(t, "", "pkcs12", "-export", "-in", file("p.crt", s.crt), "-inkey", file("p.key", s.key), "-passout", "pass:x")
		}), "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"BOM":            {with(func(s *fileSet) { s.crt, s.key = "\ufeff"+s.crt, "\ufeff"+s.key }), ""},
		"chain with BOM": {with(func(s *fileSet) { s.chain = "\ufeff" + s.chain }), "fail pem"},
		"exchanged":      {fileSet{good.key, good.crt, good.chain}, "fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
		"empty":          {fileSet{}, "fail pem, fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength"},
	} {
		t.Run(name, func(t *testing.T) {
			found := judgeBeforeInstall(t, tt.files)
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
				require.NotRegexp(t, `fail certificate\.(pem|key)`, checkstest.RenderFindings(judgeBeforeInstall(t, applyRemedies(t, found, tt.files))))
			}
			if !strings.Contains(tt.want, "pem") {
				compareWithOpenSSL(t, found, file("crt", tt.files.crt), file("key", tt.files.key), file("chain", tt.files.chain))
			}
		})
	}
}

// applyRemedies runs the findings' remedies and returns the resulting files.
func applyRemedies(t *testing.T, found []checks.Finding, s fileSet) fileSet {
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

// compareWithOpenSSL compares our verdicts with those of the commands that zmcertmgr verifycrt runs.
func compareWithOpenSSL(t *testing.T, found []checks.Finding, crt, private, bundle string) {
	t.Helper()
	trusted, weak := true, false
	for _, f := range found {
		now := strings.Contains(f.Message.String(), "expired on") || strings.Contains(f.Message.String(), "not valid before")
		trusted = trusted && (f.Status != checks.Fail || f.Check != chainCheck && !(f.Check == expiryCheck && now))
		weak = weak || f.Check == strengthCheck && f.Status == checks.Fail
	}
	out, err := runOpenSSL(t, "", "verify", "-purpose", "sslserver", "-CAfile", bundle, crt)
	if !weak { // openssl verify accepts what clients do not
		assert.Equal(t, err == nil, trusted, out)
	}
	own, err := runOpenSSL(t, "", "pkey", "-pubout", "-in", private, "-passin", "pass:")
	matches := err == nil && own == mustRunOpenSSL(t, "", "x509", "-noout", "-pubkey", "-in", crt)
	for _, f := range found {
		if f.Check == keyCheck {
			assert.Equal(t, matches, f.Status == checks.Pass, f.Message)
		}
	}
}

// issueSHA1 has openssl sign with SHA-1, as crypto/x509 no longer does.
func issueSHA1(t *testing.T, file func(name, text string) string, root keyPair) fileSet {
	t.Helper()
	key := encodePrivateKey(t, keyPair{key: rsaKeysBySize()[2048]})
	request := mustRunOpenSSL(t, "", "req", "-new", "-key", file("sha1.key", key), "-subj", "/CN="+publicName)
	crt := mustRunOpenSSL(t, "", "x509", "-req", "-sha1", "-days", "300", "-in", file("sha1.csr", request),
		"-CA", file("root.crt", encodeCertificates(root)), "-CAkey", file("root.key", encodePrivateKey(t, root)), "-set_serial", "7",
		"-extfile", file("san", "subjectAltName=DNS:"+publicName))
	return fileSet{crt[strings.Index(crt, "-----BEGIN"):], key, encodeCertificates(root)}
}

// judgeBeforeInstall returns the findings for a certificate that is about to be deployed on a new node.
func judgeBeforeInstall(t *testing.T, s fileSet) []checks.Finding {
	t.Helper()
	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.1", platform.ComponentProxy))
	scope.Vantages[0].Phase = checks.Preinstall
	scope.Topology.Inventory = &platform.Inventory{Groups: []platform.InventoryGroup{
		{Name: string(platform.ComponentProxy), Vars: []platform.InventoryVar{{Key: "webmailHostname", Value: publicName}}},
	}}
	deploymentSetting.Set(scope.Settings, platform.CertificateFiles{Certificate: "/tmp/crt", Key: "/tmp/key", Chain: "/tmp/chain"})
	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: checkstest.FakeFiles(map[string]string{"tmp/crt": s.crt, "tmp/key": s.key, "tmp/chain": s.chain})})
}
