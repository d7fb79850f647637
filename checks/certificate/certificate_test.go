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
	"carbonio-check/fixtures/need"
	"carbonio-check/platform"
)

func TestCatalogue(t *testing.T) { checkstest.RequireValidModule(t, Module) }

func TestJudge(t *testing.T) { checkstest.RunCasesInFull(t, Module) }

const publicName = "mail.example.com"

// A keyPair is a certificate with its key.
type keyPair struct {
	cert *x509.Certificate
	key  crypto.Signer
}

var lastSerialNumber = big.NewInt(time.Now().UnixNano())

// issueCertificate returns a certificate for the public name that is valid for a year.
// It is self-signed if the issuer is the zero value.
func issueCertificate(t *testing.T, issuer keyPair, key crypto.Signer, change func(*x509.Certificate)) keyPair {
	t.Helper()

	lastSerialNumber = new(big.Int).Add(lastSerialNumber, big.NewInt(1))

	template := &x509.Certificate{
		SerialNumber: lastSerialNumber,
		Subject:      pkix.Name{CommonName: publicName},
		DNSNames:     []string{publicName},
		NotBefore:    time.Now().AddDate(0, -6, 0),
		NotAfter:     time.Now().AddDate(0, 6, 0),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}

	change(template)
	if issuer.cert == nil {
		issuer = keyPair{template, key}
	}

	der, err := x509.CreateCertificate(rand.Reader, template, issuer.cert, key.Public(), issuer.key)
	require.NoError(t, err)

	cert, err := x509.ParseCertificate(der)
	require.NoError(t, err)

	return keyPair{cert, key}
}

func keepDefaults(*x509.Certificate) {}

// asCA returns an option for issueCertificate that makes the certificate a CA.
func asCA(name string, until time.Time) func(*x509.Certificate) {
	return func(c *x509.Certificate) {
		c.Subject = pkix.Name{CommonName: name}
		c.DNSNames = nil
		c.NotBefore = time.Now().AddDate(-2, 0, 0)
		c.NotAfter = until
		c.IsCA = true
		c.BasicConstraintsValid = true
		c.KeyUsage = x509.KeyUsageCertSign
		c.ExtKeyUsage = nil
	}
}

func newECDSAKey(t *testing.T) crypto.Signer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return key
}

// rsaKeysBySize generates one RSA key for each size. The keys are cached because generating them is slow.
var rsaKeysBySize = sync.OnceValue(func() map[int]crypto.Signer {
	keys := map[int]crypto.Signer{}
	for _, size := range []int{1024, 2048} {
		keys[size], _ = rsa.GenerateKey(rand.Reader, size)
	}
	return keys
})

func encodeCertificates(pairs ...keyPair) string {
	var text strings.Builder
	for _, pair := range pairs {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.cert.Raw}))
	}
	return text.String()
}

func encodePrivateKey(t *testing.T, pair keyPair) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(pair.key)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// A fileSet holds the contents of a certificate file, its key file and its chain file.
type fileSet struct{ crt, key, chain string }

// runOpenSSL runs the openssl command, which zmcertmgr also uses.
func runOpenSSL(t *testing.T, stdin string, args ...string) (string, error) {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "openssl", args...)
	cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+os.DevNull) // Loading the system's CAs would take most of its time.
	cmd.Stdin = strings.NewReader(stdin)
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	return stdout.String() + stderr.String(), err
}

func mustRunOpenSSL(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	output, err := runOpenSSL(t, stdin, args...)
	require.NoError(t, err, output)
	return output
}

// Each case is a common mistake with certificate files, and lists the checks that do not pass.
// If OpenSSL can read the certificate, its verdicts on the chain and the key must match ours.
func TestFilesToDeploy(t *testing.T) {
	need.Tool(t, "openssl")

	caExpiry := time.Now().AddDate(3, 0, 0)
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", caExpiry))
	intermediate := issueCertificate(t, root, newECDSAKey(t), asCA("Intermediate", caExpiry))
	leaf := issueCertificate(t, intermediate, newECDSAKey(t), keepDefaults)
	good := fileSet{encodeCertificates(leaf), encodePrivateKey(t, leaf), encodeCertificates(intermediate, root)}

	withFiles := func(change func(*fileSet)) fileSet {
		files := good
		change(&files)
		return files
	}

	withLeaf := func(key crypto.Signer, change func(*x509.Certificate)) fileSet {
		other := issueCertificate(t, intermediate, key, change)
		return fileSet{encodeCertificates(other), encodePrivateKey(t, other), good.chain}
	}

	validDays := func(from, until int) func(*x509.Certificate) {
		return func(c *x509.Certificate) {
			c.NotBefore = time.Now().AddDate(0, 0, from)
			c.NotAfter = time.Now().AddDate(0, 0, until)
		}
	}

	expiredRoot := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Old root", time.Now().AddDate(0, 0, -1)))
	orphan := issueCertificate(t, expiredRoot, newECDSAKey(t), keepDefaults)
	crlf := strings.NewReplacer("\n", "\r\n")

	_, ed25519Key, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)

	dir := t.TempDir()
	writeFile := func(name, text string) string {
		name = filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		return name
	}

	sha1 := issueSHA1(t, writeFile, root)

	tests := map[string]struct {
		files fileSet
		want  string // want lists the status and check of each problem, separated by commas.
	}{
		"good": {files: good, want: ""},
		"CRLF": {
			files: fileSet{crlf.Replace(good.crt), crlf.Replace(good.key), crlf.Replace(good.chain)},
			want:  "",
		},
		"text before": {files: withFiles(func(s *fileSet) { s.crt = "subject=/CN=x\n" + s.crt }), want: ""},
		"RSA 2048":    {files: withLeaf(rsaKeysBySize()[2048], keepDefaults), want: ""},
		"Ed25519":     {files: withLeaf(ed25519Key, keepDefaults), want: ""},
		"wildcard": {
			files: withLeaf(newECDSAKey(t), func(c *x509.Certificate) { c.DNSNames = []string{"*.example.com"} }),
			want:  "",
		},
		"expired":            {files: withLeaf(newECDSAKey(t), validDays(-365, -1)), want: "fail expiry"},
		"expires in 5 days":  {files: withLeaf(newECDSAKey(t), validDays(-360, 5)), want: "fail expiry"},
		"expires in 20 days": {files: withLeaf(newECDSAKey(t), validDays(-345, 20)), want: "warn expiry"},
		"25 of 90 days left": {files: withLeaf(newECDSAKey(t), validDays(-65, 25)), want: ""},
		"20 of 90 days left": {files: withLeaf(newECDSAKey(t), validDays(-70, 20)), want: "warn expiry"},
		"not yet valid":      {files: withLeaf(newECDSAKey(t), validDays(1, 365)), want: "fail expiry"},
		"expired authority": {
			files: fileSet{encodeCertificates(orphan), encodePrivateKey(t, orphan), encodeCertificates(expiredRoot)},
			want:  "fail expiry",
		},
		"wrong key": {
			files: withFiles(func(s *fileSet) { s.key = encodePrivateKey(t, intermediate) }),
			want:  "fail key",
		},
		"encrypted key": {
			files: withFiles(func(s *fileSet) {
				s.key = mustRunOpenSSL(t, s.key, "pkcs8", "-topk8", "-passout", "pass:x")
			}),
			want: "fail key",
		},
		"encrypted in the legacy format": {
			files: withFiles(func(s *fileSet) {
				s.key = mustRunOpenSSL(t, s.key, "ec", "-aes128", "-passout", "pass:x")
			}),
			want: "fail key",
		},
		"key with parameters": {
			files: withFiles(func(s *fileSet) {
				s.key = mustRunOpenSSL(t, s.key, "ecparam", "-name", "prime256v1") + mustRunOpenSSL(t, s.key, "ec")
			}),
			want: "",
		},
		"authority first": {
			files: withFiles(func(s *fileSet) { s.crt = encodeCertificates(intermediate, leaf) }),
			want:  "fail key, fail chain, fail names",
		},
		"two in one file": {
			files: withFiles(func(s *fileSet) { s.crt = encodeCertificates(leaf, intermediate) }),
			want:  "",
		},
		"no intermediate": {
			files: withFiles(func(s *fileSet) { s.chain = encodeCertificates(root) }),
			want:  "fail chain",
		},
		"no root": {
			files: withFiles(func(s *fileSet) { s.chain = encodeCertificates(intermediate) }),
			want:  "fail chain",
		},
		"intermediate elsewhere": {
			files: withFiles(func(s *fileSet) {
				s.crt = encodeCertificates(leaf, intermediate)
				s.chain = encodeCertificates(root)
			}),
			want: "fail chain",
		},
		"another authority": {
			files: withFiles(func(s *fileSet) { s.chain = encodeCertificates(expiredRoot) }),
			want:  "fail chain",
		},
		"wrong order": {
			files: withFiles(func(s *fileSet) { s.chain = encodeCertificates(root, intermediate) }),
			want:  "warn chain",
		},
		"for clients": {
			files: withLeaf(newECDSAKey(t), func(c *x509.Certificate) {
				c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
			}),
			want: "fail chain",
		},
		"for signing others": {
			files: withLeaf(newECDSAKey(t), func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCertSign }),
			want:  "fail chain",
		},
		"another name": {
			files: withLeaf(newECDSAKey(t), func(c *x509.Certificate) {
				c.DNSNames = []string{"xn--mnchen-3ya.example"}
			}),
			want: "fail names",
		},
		"RSA 1024": {files: withLeaf(rsaKeysBySize()[1024], keepDefaults), want: "fail strength"},
		"SHA-1":    {files: sha1, want: "fail strength, fail chain"},
		"DER": {
			files: withFiles(func(s *fileSet) { s.crt = string(leaf.cert.Raw) }),
			want:  "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength",
		},
		"key in DER": {
			files: withFiles(func(s *fileSet) { s.key = mustRunOpenSSL(t, s.key, "pkey", "-outform", "der") }),
			want:  "fail pem, unknown key",
		},
		"chain in DER": {
			files: withFiles(func(s *fileSet) { s.chain = string(intermediate.cert.Raw) }),
			want:  "fail pem, unknown chain",
		},
		"PFX": {
			files: withFiles(func(s *fileSet) {
				s.crt = mustRunOpenSSL(t, "", "pkcs12", "-export", "-in", writeFile("p.crt", s.crt), "-inkey",
					writeFile("p.key", s.key), "-passout", "pass:x")
			}),
			want: "fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength",
		},
		"BOM":            {files: withFiles(func(s *fileSet) { s.crt, s.key = "\ufeff"+s.crt, "\ufeff"+s.key }), want: ""},
		"chain with BOM": {files: withFiles(func(s *fileSet) { s.chain = "\ufeff" + s.chain }), want: "fail pem"},
		"certificate and key swapped": {
			files: fileSet{good.key, good.crt, good.chain},
			want:  "fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength",
		},
		"empty": {
			files: fileSet{},
			want:  "fail pem, fail pem, fail pem, unknown key, unknown chain, unknown names, unknown expiry, unknown strength",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			findings := judgeBeforeInstall(t, test.files)
			var got []string
			for _, check := range catalogue {
				for _, finding := range findings {
					if finding.Check == check && finding.Status != checks.Pass && finding.Status != checks.Skip {
						got = append(got, string(finding.Status)+" "+strings.TrimPrefix(check.ID, "certificate."))
					}
				}
			}

			if len(got) == 0 {
				got = []string{""} // Splitting an empty string also yields one empty element.
			}

			assert.ElementsMatch(t, strings.Split(test.want, ", "), got, checkstest.RenderFindings(findings))
			assert.NotContains(t, checkstest.RenderFindings(findings), "PRIVATE")

			fixedByRemedy := []string{
				"DER",
				"key in DER",
				"chain in DER",
				"chain with BOM",
				"encrypted key",
				"encrypted in the legacy format",
			}

			if slices.Contains(fixedByRemedy, name) {
				afterRemedies := judgeBeforeInstall(t, applyRemedies(t, findings, test.files))
				require.NotRegexp(t, `fail certificate\.(pem|key)`, checkstest.RenderFindings(afterRemedies))
			}

			if !strings.Contains(test.want, "pem") {
				compareWithOpenSSL(t, findings, writeFile("crt", test.files.crt), writeFile("key", test.files.key),
					writeFile("chain", test.files.chain))
			}
		})
	}
}

// applyRemedies runs the findings' remedies and returns the resulting files.
func applyRemedies(t *testing.T, findings []checks.Finding, files fileSet) fileSet {
	t.Helper()

	disk := checkstest.NewDisk(t,
		map[string]string{"tmp/crt": files.crt, "tmp/key": files.key, "tmp/chain": files.chain})
	for _, finding := range findings {
		if finding.Status == checks.Fail {
			disk.RunRemedy(t, finding.Remedy.String(), `openssl() { command openssl "$@" -passin pass:x; }`)
		}
	}

	for name, text := range map[string]*string{"crt": &files.crt, "key": &files.key, "chain": &files.chain} {
		content, err := fs.ReadFile(disk.Files(), "tmp/"+name)
		require.NoError(t, err)
		*text = string(content)
	}

	return files
}

// compareWithOpenSSL compares our verdicts with those of the commands that zmcertmgr verifycrt runs.
func compareWithOpenSSL(t *testing.T, findings []checks.Finding, certPath, keyPath, chainPath string) {
	t.Helper()

	trusted := true
	weak := false

	for _, finding := range findings {
		invalidNow := strings.Contains(finding.Message.String(), "expired on") ||
			strings.Contains(finding.Message.String(), "not valid before")
		affectsTrust := finding.Check == chainCheck || finding.Check == expiryCheck && invalidNow
		trusted = trusted && (finding.Status != checks.Fail || !affectsTrust)
		weak = weak || finding.Check == strengthCheck && finding.Status == checks.Fail
	}

	output, err := runOpenSSL(t, "", "verify", "-purpose", "sslserver", "-CAfile", chainPath, certPath)
	if !weak { // openssl verify accepts weak certificates, which clients reject.
		assert.Equal(t, err == nil, trusted, output)
	}

	publicKey, err := runOpenSSL(t, "", "pkey", "-pubout", "-in", keyPath, "-passin", "pass:")
	matches := err == nil && publicKey == mustRunOpenSSL(t, "", "x509", "-noout", "-pubkey", "-in", certPath)

	for _, finding := range findings {
		if finding.Check == keyCheck {
			assert.Equal(t, matches, finding.Status == checks.Pass, finding.Message)
		}
	}
}

// issueSHA1 returns files for a certificate signed with SHA-1. It uses openssl because crypto/x509 refuses SHA-1.
func issueSHA1(t *testing.T, writeFile func(name, text string) string, root keyPair) fileSet {
	t.Helper()

	key := encodePrivateKey(t, keyPair{key: rsaKeysBySize()[2048]})
	request := mustRunOpenSSL(t, "", "req", "-new", "-key", writeFile("sha1.key", key), "-subj", "/CN="+publicName)

	crt := mustRunOpenSSL(t, "", "x509", "-req", "-sha1", "-days", "300", "-in", writeFile("sha1.csr", request),
		"-CA", writeFile("root.crt", encodeCertificates(root)), "-CAkey",
		writeFile("root.key", encodePrivateKey(t, root)), "-set_serial", "7",
		"-extfile", writeFile("san", "subjectAltName=DNS:"+publicName))

	return fileSet{crt[strings.Index(crt, "-----BEGIN"):], key, encodeCertificates(root)}
}

// judgeBeforeInstall returns the findings for a certificate that is about to be deployed on a new node.
func judgeBeforeInstall(t *testing.T, files fileSet) []checks.Finding {
	t.Helper()

	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "10.0.0.1", platform.ComponentProxy))
	scope.Vantages[0].Phase = checks.Preinstall

	scope.Topology.Inventory = &platform.Inventory{Groups: []platform.InventoryGroup{
		{
			Name: string(platform.ComponentProxy),
			Vars: []platform.InventoryVar{{Key: "webmailHostname", Value: publicName}},
		},
	}}

	certToDeploySetting.Set(scope.Settings,
		platform.CertificateFiles{Certificate: "/tmp/crt", Key: "/tmp/key", Chain: "/tmp/chain"})

	return checkstest.ObserveAndJudge(t, Module, scope, checks.Host{
		Files: checkstest.FakeFiles(map[string]string{
			"tmp/crt":   files.crt,
			"tmp/key":   files.key,
			"tmp/chain": files.chain,
		}),
	})
}
