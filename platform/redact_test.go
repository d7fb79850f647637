package platform

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// In each text, the word hunter2 stands for the secret. The rest of the text must be preserved.
func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		"deb https://bob:hunter2@repo.example.com/x jammy main":                                 "deb https://[redacted]@repo.example.com/x jammy main",
		"https://hunter2@repo.example.com":                                                      "https://[redacted]@repo.example.com",
		"https://bob:hunter2@hunter2@repo.example.com":                                          "https://[redacted]@repo.example.com",
		`Acquire::http::Proxy "http://bob:hunter2@proxy:3128/";`:                                `Acquire::http::Proxy "http://[redacted]@proxy:3128/";`,
		"https://b.s3.example.com/key?X-Amz-Credential=hunter2&X-Amz-Signature=hunter2 was bad": "https://b.s3.example.com/key?[redacted] was bad",
		"//nas/mail /opt cifs username=bob,password=hunter2,vers=3.0 0 0":                       "//nas/mail /opt cifs username=bob,password=[redacted],vers=3.0 0 0",
		"rw,pass=hunter2,noexec":                                                                "rw,pass=[redacted],noexec",
		"pwd=hunter2":                                                                           "pwd=[redacted]",
		"zimbra_ldap_password = hunter2\nx = 1":                                                 "zimbra_ldap_password = [redacted]\nx = 1",
		`license_key="hunter2 hunter2"`:                                                         "license_key=[redacted]",
		"proxy_password='hunter2'":                                                              "proxy_password=[redacted]",
		`host=db user=zextras password=hunter2`:                                                 `host=db user=zextras password=[redacted]`,
		`bindmethod=simple credentials="hunter2"`:                                               `bindmethod=simple credentials=[redacted]`,
		`{"user":"bob","api_key": "hunter2"}`:                                                   `{"user":"bob","api_key": [redacted]}`,
		"machine repo.example.com login bob password hunter2":                                   "machine repo.example.com login bob password [redacted]",
		"Authorization: Bearer hunter2":                                                         "Authorization: Bearer [redacted]",
		"-----BEGIN RSA PRIVATE KEY-----\nhunter2\n-----END RSA PRIVATE KEY-----":               "-----BEGIN RSA PRIVATE KEY-----[redacted]-----END RSA PRIVATE KEY-----",
	} {
		got := Redact(text)
		assert.Equal(t, want, got)
		assert.NotContains(t, got, "hunter2")
	}
}

// Text that is not a secret must be preserved, because a judge may base its verdict on it.
func TestRedactKeepsHarmlessText(t *testing.T) {
	for _, text := range []string{
		"UUID=1-2 /opt ext4 defaults,compress=zstd,x-systemd.passno=2 0 2",
		`LDAP Result Code 49 "Invalid Credentials": `,
		`password authentication failed for user "zextras"`,
		"token: ACL not found",
		"v=DKIM1; k=rsa; p=MIIBIjANBgkq", "v=spf1 include:_spf.example.com ?all",
		"deb [signed-by=/usr/share/keyrings/zextras.gpg] https://repo.zextras.io/release/ubuntu jammy main",
		"gpgkey=https://repo.zextras.io/repomd.xml.key",
		"root@svc1.example.com", "ldap://svc1.example.com:389/??base",
		"passwd: files systemd", "secret_access_key_set", "postgres://db.example.com/x",
	} {
		assert.Equal(t, text, Redact(text))
	}
}

func FuzzRedact(f *testing.F) {
	f.Add("https://a:b@c?d password=e")
	f.Fuzz(func(t *testing.T, text string) {
		once := Redact(text)
		assert.LessOrEqual(t, len(once), len(text)*(len(RedactionMarker)+1)+1)
		if !strings.Contains(text, RedactionMarker) {
			assert.Equal(t, once, Redact(once), "it is done in one go")
		}
	})
}

func TestRedactMountSource(t *testing.T) {
	for source, want := range map[string]string{
		"curlftpfs#me:p@ss/word@ftp.example.com": "curlftpfs#me:[redacted]@ftp.example.com",
		"//me%word@nas/mail":                     "//me%[redacted]@nas/mail",
	} {
		require.Equal(t, want, RedactMountSource(source))
	}

	for _, source := range []string{"nas:/volume1/@mail", "me@nas:/mail", "10.0.0.1:6789,10.0.0.2:6789:/", "/dev/disk/by-path/pci-0000:00:1f.2", "tank/mail@monday"} {
		require.Equal(t, source, RedactMountSource(source))
	}
}
