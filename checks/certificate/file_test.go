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
	later := time.Now().AddDate(3, 0, 0)
	past := time.Now().AddDate(-1, 0, 0)
	root := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Root", later))
	cross := issueCertificate(t, issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("Old", later)), root.key,
		asCA("Root", later))
	expired := issueCertificate(t, keyPair{}, root.key, asCA("Root", past))
	intermediate := issueCertificate(t, root, newECDSAKey(t), asCA("Middle", later))
	leaf := issueCertificate(t, intermediate, newECDSAKey(t), keepDefaults)

	early := issueCertificate(t, intermediate, leaf.key, func(c *x509.Certificate) {
		c.NotBefore = time.Now().Add(time.Hour)
	})

	crt := encodeCertificates(leaf)
	key := encodePrivateKey(t, leaf)
	chain := encodeCertificates(intermediate, root)

	encodePEM := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}

	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, leaf.key)
	require.NoError(t, err)

	const pkcs7 = "\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02\xa0\x00"
	replaceAll := strings.ReplaceAll

	tests := map[string]fileSet{
		"/tmp/crt because line 4 is blank":               {replaceAll(crt, "\n", "\n\n"), key, chain},
		"/tmp/key because line 4 is blank":               {crt, replaceAll(key, "\n", "\n\n"), chain},
		"ends one block and begins the next":             {crt, key, replaceAll(chain, "-\n-", "--")},
		"/tmp/chain because line 1 is a malformed BEGIN": {crt, key, " " + chain},
		"no matching END":                                {crt[:200], key, chain},
		"missing or duplicated data":                     {crt[:93] + crt[158:], key, chain},
		"a no-break space at line 1, column 11":          {replaceAll(crt, " ", "\u00a0"), key, chain},
		"iconv -f UTF-16 ":                               {"\xff\xfe-\x00", key, chain},
		`pkcs7 -print_certs -in "$file"`:                 {encodePEM("CERTIFICATE", []byte(pkcs7)), key, chain},
		"pkcs7 -print_certs -inform der":                 {crt, key, pkcs7},
		"contains a certificate request":                 {encodePEM("CERTIFICATE REQUEST", csr), key, chain},
		"contains a public key":                          {crt, encodePEM("PUBLIC KEY", leaf.cert.RawSubjectPublicKeyInfo), chain},
		"Use ssh-keygen": {
			crt,
			encodePEM("OPENSSH PRIVATE KEY", []byte("openssh-key-v1\x00")),
			chain,
		},
		"/tmp/crt contains the private key": {key, crt, chain},
		"services omit from the chain":      {crt, key, replaceAll(chain, "CERTIFICATE", trustedCertificateLabel)},
		"CN=Root, signed by CN=Old":         {crt, key, encodeCertificates(intermediate, cross, root)},
		"the CA CN=Root in the chain of /tmp/crt expired on " + string(formatDate(past)): {
			crt,
			key,
			encodeCertificates(intermediate, expired),
		},
		early.cert.NotBefore.Format("not valid before 2006-01-02 15:04 UTC"): {encodeCertificates(early), key, chain},
	}

	for want, files := range tests {
		assert.Contains(t, checkstest.RenderFindings(judgeBeforeInstall(t, files)), want)
	}

	validFileSets := []fileSet{
		{
			replaceAll(crt, "CERTIFICATE", trustedCertificateLabel),
			key,
			replaceAll(chain, "CERTIFICATE", "X509 CERTIFICATE"),
		},
		{crt, key, encodeCertificates(intermediate, root, cross)},
		{crt, key, encodeCertificates(intermediate, expired, root)},
	}

	for _, files := range validFileSets {
		assert.NotRegexp(t, `(?m)^(fail|warn|unknown)`, checkstest.RenderFindings(judgeBeforeInstall(t, files)))
	}
}

func TestServiceCanReadItsKey(t *testing.T) {
	const conf = "opt/zextras/conf"
	leaf := issueCertificate(t, keyPair{}, newECDSAKey(t), keepDefaults)
	scope := checkstest.Scope(checkstest.Node("proxy1.example.com", "", platform.ComponentProxy, platform.ComponentMTA))

	tests := map[string]struct {
		file          string
		mode          fs.FileMode
		uid, gid      uint32
		acl, wantFail bool
	}{
		"key owned by root":                     {file: "/nginx.key", mode: 0o640, wantFail: true},
		"certificate owned by root":             {file: "/nginx.crt", mode: 0o600, wantFail: true},
		"directory owned by root":               {mode: fs.ModeDir | 0o744, wantFail: true},
		"key owned by zextras":                  {file: "/nginx.key", mode: 0o600, uid: 987},
		"key readable by a supplementary group": {file: "/nginx.key", mode: 0o640, gid: 110},
		"with an ACL":                           {file: "/nginx.key", mode: 0o640, acl: true},
		"key used by Postfix":                   {file: "/smtpd.key", mode: 0o600},
	}

	for name, test := range tests {
		files := checkstest.FakeFiles(map[string]string{
			"etc/passwd":        "zextras:x:987:987::/opt/zextras:/bin/bash\n",
			"etc/group":         "ssl-cert:x:110:postgres,zextras\n",
			conf + "/nginx.crt": encodeCertificates(leaf),
			conf + "/nginx.key": encodePrivateKey(t, leaf),
			conf + "/smtpd.crt": encodeCertificates(leaf),
			conf + "/smtpd.key": encodePrivateKey(t, leaf),
		})

		files[conf] = &fstest.MapFile{Mode: fs.ModeDir | 0o755}
		files[conf+test.file].Mode = test.mode
		files[conf+test.file].Sys = &syscall.Stat_t{Uid: test.uid, Gid: test.gid}
		host := checks.Host{Files: files, Zextras: checkstest.FakeCommands(nil)}

		if test.acl {
			host.Zextras = checkstest.FakeCommands(map[string]string{"test -r /" + conf + test.file: ""})
		}

		got := checkstest.RenderFindings(checkstest.ObserveAndJudge(t, Module, scope, host))
		assert.Equal(t, test.wantFail, strings.Contains(got, "fail certificate.key"), name)
		assert.Equal(t, test.wantFail, strings.Contains(got, "for file in /"+conf+test.file+"; do\n"), name)
		assert.Equal(t, test.wantFail, strings.Contains(got, "chown zextras:zextras /dev/fd/3 &&"), name)
	}
}

// The fix does not follow symbolic links, so it must name the file that certbot's link points to.
func TestAccessDenialNamesTheTargetOfALink(t *testing.T) {
	files := fstest.MapFS{
		"etc/passwd":           {Data: []byte("zextras:x:987:987::/opt/zextras:/bin/bash\n")},
		"live/privkey.pem":     {Mode: fs.ModeSymlink, Data: []byte("../archive/privkey1.pem")},
		"archive/privkey1.pem": {Mode: 0o600, Sys: &syscall.Stat_t{}},
	}

	denial := findAccessDenial(t.Context(), checks.Host{Files: files}, "/live/privkey.pem")
	assert.Equal(t, &fileAccessDenial{File: "/live/privkey.pem", DeniedAt: "/archive/privkey1.pem", Mode: 0o600, Owner: "0:0"}, denial)
}
