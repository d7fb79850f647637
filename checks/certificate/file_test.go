package certificate

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/platform"
)

// A file that OpenSSL rejects fails with a message that names the cause.
// The tests in fixtures/real compare these verdicts with OpenSSL's.
func TestCausesAreNamed(t *testing.T) {
	later, past := time.Now().AddDate(3, 0, 0), time.Now().AddDate(-1, 0, 0)
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", later))
	cross := issueCertificate(t, issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Old", later)), root.key, asCA("Root", later))
	expired := issueCertificate(t, keyPair{}, root.key, asCA("Root", past))
	middle := issueCertificate(t, root, newECDSAKey(t), asCA("Middle", later))
	leaf := issueCertificate(t, middle, newECDSAKey(t), keepDefaults)
	early := issueCertificate(t, middle, leaf.key, func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) })
	crt, key, chain := encodeCertificates(leaf), encodePrivateKey(t, leaf), encodeCertificates(middle, root)
	labelled := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, leaf.key)
	require.NoError(t, err)
	const pkcs7 = "\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02\xa0\x00"
	all := strings.ReplaceAll
	for want, files := range map[string]fileSet{
		"/tmp/crt: line 4 is blank":             {all(crt, "\n", "\n\n"), key, chain},
		"/tmp/key: line 4 is blank":             {crt, all(key, "\n", "\n\n"), chain},
		"ends one block and begins the next":    {crt, key, all(chain, "-\n-", "--")},
		"/tmp/chain: line 1 is not BEGIN":       {crt, key, " " + chain},
		"no matching END":                       {crt[:200], key, chain},
		"something is missing":                  {crt[:93] + crt[158:], key, chain},
		"a no-break space at line 1, column 11": {all(crt, " ", "\u00a0"), key, chain},
		"iconv -f UTF-16 ":                      {"\xff\xfe-\x00", key, chain},
		"pkcs7 -print_certs -in /tmp/crt":       {labelled("CERTIFICATE", []byte(pkcs7)), key, chain},
		"pkcs7 -print_certs -inform der":        {crt, key, pkcs7},
		"holds a certificate request":           {labelled("CERTIFICATE REQUEST", csr), key, chain},
		"holds a public key":                    {crt, labelled("PUBLIC KEY", leaf.cert.RawSubjectPublicKeyInfo), chain},
		"ssh-keygen -p":                         {crt, labelled("OPENSSH PRIVATE KEY", []byte("openssh-key-v1\x00")), chain},
		"/tmp/crt holds the private key":        {key, crt, chain},
		"services leave out of their chain":     {crt, key, all(chain, "CERTIFICATE", trustedCertificateLabel)},
		"CN=Root, signed by CN=Old":             {crt, key, encodeCertificates(middle, cross, root)},
		"the CA CN=Root in the chain of /tmp/crt expired on " + string(formatDate(past)): {crt, key, encodeCertificates(middle, expired)},
		early.cert.NotBefore.Format("not valid before 2006-01-02 15:04 UTC"):             {encodeCertificates(early), key, chain},
	} {
		assert.Contains(t, checkstest.RenderFindings(judgeBeforeInstall(t, files)), want)
	}
	for _, files := range []fileSet{
		{all(crt, "CERTIFICATE", trustedCertificateLabel), key, all(chain, "CERTIFICATE", "X509 CERTIFICATE")},
		{crt, key, encodeCertificates(middle, root, cross)},
		{crt, key, encodeCertificates(middle, expired, root)},
	} {
		assert.NotRegexp(t, `(?m)^(fail|warn|unknown)`, checkstest.RenderFindings(judgeBeforeInstall(t, files)))
	}
}

func TestServiceCanReadItsKey(t *testing.T) {
	const conf = "opt/zextras/conf"
	leaf := issueCertificate(t, keyPair{}, newECDSAKey(t), keepDefaults)
	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "", platform.ComponentProxy, platform.ComponentMTA))
	for name, tt := range map[string]struct {
		file       string
		mode       fs.FileMode
		uid, gid   uint32
		acl, fails bool
	}{
		"root's":              {file: "/nginx.key", mode: 0o640, fails: true},
		"root's certificate":  {file: "/nginx.crt", mode: 0o600, fails: true},
		"root's folder":       {mode: fs.ModeDir | 0o744, fails: true},
		"its own":             {file: "/nginx.key", mode: 0o600, uid: 987},
		"of its second group": {file: "/nginx.key", mode: 0o640, gid: 110},
		"with an ACL":         {file: "/nginx.key", mode: 0o640, acl: true},
		"of Postfix":          {file: "/smtpd.key", mode: 0o600},
	} {
		files := checkstest.FakeFiles(map[string]string{
			"etc/passwd": "zextras:x:987:987::/opt/zextras:/bin/bash\n", "etc/group": "ssl-cert:x:110:postgres,zextras\n",
			conf + "/nginx.crt": encodeCertificates(leaf), conf + "/nginx.key": encodePrivateKey(t, leaf),
			conf + "/smtpd.crt": encodeCertificates(leaf), conf + "/smtpd.key": encodePrivateKey(t, leaf),
		})
		files[conf] = &fstest.MapFile{Mode: fs.ModeDir | 0o755}
		files[conf+tt.file].Mode, files[conf+tt.file].Sys = tt.mode, &syscall.Stat_t{Uid: tt.uid, Gid: tt.gid}
		host := checks.Host{Files: files, Zextras: checkstest.FakeCommands(nil)}
		if tt.acl {
			host.Zextras = checkstest.FakeCommands(map[string]string{"test -r /" + conf + tt.file: ""})
		}
		got := checkstest.RenderFindings(checkstest.ObserveAndJudge(t, Module, scope, host))
		assert.Equal(t, tt.fails, strings.Contains(got, "fail certificate.key"), name)
		assert.Equal(t, tt.fails, strings.Contains(got, "chown zextras:zextras /"+conf+tt.file+" "), name)
	}
}
