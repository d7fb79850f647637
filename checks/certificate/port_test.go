package certificate

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/platform"
)

// A startTLSDialogue lists the requests that a server expects before TLS starts, each with its response.
// The first entry has no request, and its response is the greeting.
type startTLSDialogue [][2]string

var dialoguesByPort = map[string]startTLSDialogue{
	"25": {
		{"", "220-mta1 ESMTP\r\n220 mta1\r\n"},
		{"EHLO carbonio-check\r\n", "250-mta1\r\n250-starttls\r\n250 8BITMIME\r\n"},
		{"STARTTLS\r\n", "220 go\r\n"},
	},
	"143": {{"", "* OK IMAP4 ready\r\n"}, {"a STARTTLS\r\n", "a OK Begin\r\n"}},
	"110": {{"", "+OK\r\n"}, {"STLS\r\n", "+OK\r\n"}},
	"389": {
		{
			"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037",
			"\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x00\x04\x00\x04\x00",
		},
	},
}

// serveTLS starts a server that presents a certificate after the dialogue, and returns its address.
func serveTLS(t *testing.T, dialogue startTLSDialogue, pair keyPair) string {
	t.Helper()

	config := &tls.Config{}
	if pair.cert != nil {
		config.Certificates = []tls.Certificate{{Certificate: [][]byte{pair.cert.Raw}, PrivateKey: pair.key}}
	}

	return checkstest.Serve(t, func(conn net.Conn) {
		for _, turn := range dialogue {
			request := make([]byte, len(turn[0]))
			if _, err := io.ReadFull(conn, request); err != nil || string(request) != turn[0] {
				return
			}
			_, _ = io.WriteString(conn, turn[1])
		}

		if pair.cert != nil {
			_ = tls.Server(conn, config).Handshake()
		}

		_, _ = io.Copy(io.Discard, bufio.NewReader(conn))
	})
}

// judgeInstalledNode returns the findings for an installed node with the given files.
// Connections to the node's ports are redirected to the given test servers.
func judgeInstalledNode(
	t *testing.T, component platform.Component, serversByPort map[string]string, files map[string]string,
) []checks.Finding {
	t.Helper()

	scope := checkstest.Scope(checkstest.Node("node1.example.com", "10.0.0.1", component))
	return checkstest.ObserveAndJudge(t, Module, scope, newInstalledHost(serversByPort, files))
}

func newInstalledHost(serversByPort, files map[string]string) checks.Host {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, _ := net.SplitHostPort(address)
		if serversByPort[port] == "" {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}
		return (&net.Dialer{}).DialContext(ctx, network, serversByPort[port])
	}

	return checks.Host{Files: checkstest.FakeFiles(files), Network: checkstest.FakeNetwork{DialFunc: dial}}
}

// verdictsByTarget returns the verdicts of one check, keyed by target.
func verdictsByTarget(findings []checks.Finding, check *checks.Check) map[string]string {
	verdicts := map[string]string{}
	for _, finding := range findings {
		if finding.Check == check {
			verdicts[finding.Target] = string(finding.Status) + " " + finding.Message.String()
		}
	}

	return verdicts
}

func TestEachPortPresentsWhatIsDeployed(t *testing.T) {
	ca := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("CA", time.Now().AddDate(3, 0, 0)))
	old := issueCertificate(t, ca, newECDSAKey(t), keepDefaults)
	renewed := issueCertificate(t, ca, newECDSAKey(t), keepDefaults)
	site := issueCertificate(t, ca, newECDSAKey(t), keepDefaults)
	files := map[string]string{"opt/zextras/conf/ca/ca.pem": encodeCertificates(ca)}

	for _, name := range []string{"nginx", "smtpd", "slapd"} {
		files["opt/zextras/conf/"+name+".crt"] = encodeCertificates(renewed)
		files["opt/zextras/conf/"+name+".key"] = encodePrivateKey(t, renewed)
	}

	files["opt/zextras/conf/domaincerts/example.com.crt"] = encodeCertificates(site)
	files["opt/zextras/conf/domaincerts/example.com.key"] = encodePrivateKey(t, site)

	findings := judgeInstalledNode(t, platform.ComponentProxy, map[string]string{
		"443": serveTLS(t, nil, site),
		"993": serveTLS(t, nil, renewed),
		"143": serveTLS(t, dialoguesByPort["143"], old),
		"110": serveTLS(t, dialoguesByPort["110"], renewed),
	}, files)

	assert.Equal(t, map[string]string{
		"node1.example.com:443": "pass node1.example.com:443 presents the certificate in /opt/zextras/conf/domaincerts/example.com.crt",
		"node1.example.com:993": "pass node1.example.com:993 presents the certificate in /opt/zextras/conf/nginx.crt",
		"node1.example.com:995": "skip nothing is listening on node1.example.com:995",
		"node1.example.com:143": "fail node1.example.com:143 presents a certificate that is no longer deployed",
		"node1.example.com:110": "pass node1.example.com:110 presents the certificate in /opt/zextras/conf/nginx.crt",
	}, verdictsByTarget(findings, servedCertificateCheck))

	findings = judgeInstalledNode(t, platform.ComponentMTA, map[string]string{
		"25":  serveTLS(t, dialoguesByPort["25"], renewed),
		"587": serveTLS(t, startTLSDialogue{{"", "220 x\r\n"}, {"EHLO carbonio-check\r\n", "250 x\r\n"}}, keyPair{}),
		"465": serveTLS(t, startTLSDialogue{{"", "421 too busy\r\n"}}, keyPair{}),
	}, files)

	assert.Equal(t, "pass node1.example.com:25 presents the certificate in /opt/zextras/conf/smtpd.crt",
		verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:25"])
	assert.Equal(t, "skip node1.example.com:587 does not offer TLS",
		verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:587"])
	assert.Contains(t, verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:465"], "unknown not checked because ")

	findings = judgeInstalledNode(t, platform.ComponentDirectory,
		map[string]string{"389": serveTLS(t, dialoguesByPort["389"], renewed), "636": serveTLS(t, nil, old)}, files)
	assert.Equal(t, "pass node1.example.com:389 presents the certificate in /opt/zextras/conf/slapd.crt",
		verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:389"])
	assert.Contains(t, verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:636"], "no longer deployed")

	findings = judgeInstalledNode(t, platform.ComponentMailstore, map[string]string{"7071": serveTLS(t, nil, old)},
		files)
	assert.Contains(t, verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:7071"],
		"skip carbonio-check does not read the mailbox keystore")
	assert.Contains(t, verdictsByTarget(findings, expiryCheck)["node1.example.com:7071"],
		"pass the certificate on node1.example.com:7071 is valid until")
}

// The probe records the certificate even if the server's TLS is unusual.
func TestOddTLS(t *testing.T) {
	normal := issueCertificate(t, keyPair{}, newECDSAKey(t), keepDefaults)
	escaping := issueCertificate(t, keyPair{}, newECDSAKey(t), func(c *x509.Certificate) {
		c.Subject.CommonName = "\x1b[2J\nevil"
		c.DNSNames = nil
	})

	config := func(pair keyPair, change func(*tls.Config)) *tls.Config {
		c := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{pair.cert.Raw}, PrivateKey: pair.key}}}
		change(c)
		return c
	}

	serve := func(c *tls.Config) func(net.Conn) {
		return func(conn net.Conn) {
			_ = tls.Server(conn, c).Handshake()
			_, _ = io.Copy(io.Discard, conn)
		}
	}

	const valid = "pass the certificate on node1.example.com:7071 is valid until"

	tests := map[string]struct {
		serve func(net.Conn)
		want  string
	}{
		"TLS 1.0 only": {
			serve: serve(config(normal, func(c *tls.Config) {
				c.MinVersion = tls.VersionTLS10
				c.MaxVersion = tls.VersionTLS10
			})),
			want: valid,
		},
		"client certificate required, TLS 1.2": {
			serve: serve(config(normal, func(c *tls.Config) {
				c.ClientAuth = tls.RequireAnyClientCert
				c.MaxVersion = tls.VersionTLS12
			})),
			want: valid,
		},
		"client certificate required, TLS 1.3": {
			serve: serve(config(normal, func(c *tls.Config) { c.ClientAuth = tls.RequireAnyClientCert })),
			want:  valid,
		},
		"a name with control characters": {serve: serve(config(escaping, func(*tls.Config) {})), want: valid},
		"byte by byte": {
			serve: func(conn net.Conn) { serve(config(normal, func(*tls.Config) {}))(byteByByteConn{conn}) },
			want:  valid,
		},
		"a key of 16,384 bits": {
			serve: serve(config(keyPair{cert: newHugeKeyCertificate(t), key: normal.key}, func(*tls.Config) {})),
			want:  "unknown not checked because",
		},
		"no TLS at all": {
			serve: func(conn net.Conn) { _, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\n\r\n") },
			want:  "unknown not checked because",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			findings := judgeInstalledNode(t, platform.ComponentMailstore,
				map[string]string{"7071": checkstest.Serve(t, test.serve)}, nil)
			const target = "node1.example.com:7071"
			assert.Contains(t,
				cmp.Or(verdictsByTarget(findings, expiryCheck)[target],
					verdictsByTarget(findings, servedCertificateCheck)[target]), test.want)
		})
	}
}

// byteByByteConn writes one byte at a time.
type byteByByteConn struct{ net.Conn }

func (c byteByByteConn) Write(b []byte) (int, error) {
	for i := range b {
		if _, err := c.Conn.Write(b[i : i+1]); err != nil {
			return i, err
		}
	}
	return len(b), nil
}

// If a service refuses to start TLS, its certificate is not reported as wrong.
func TestServicesThatDoNotStartTLS(t *testing.T) {
	tests := map[string]struct {
		port, component string
		dialogue        startTLSDialogue
		want            string
	}{
		"SMTP, too busy": {
			port:      "25",
			component: "mtaServers",
			dialogue:  startTLSDialogue{{"", "421 4.3.2 too many connections\r\n"}},
			want:      "unknown not checked because the server replied \"421 4.3.2 too many connections\"",
		},
		"SMTP, not now": {
			port:      "25",
			component: "mtaServers",
			dialogue: startTLSDialogue{
				dialoguesByPort["25"][0],
				dialoguesByPort["25"][1],
				{"STARTTLS\r\n", "454 not now\r\n"},
			},
			want: "unknown not checked because the server replied \"454 not now\"",
		},
		"IMAP refuses": {
			port:      "143",
			component: "proxyServers",
			dialogue:  startTLSDialogue{dialoguesByPort["143"][0], {"a STARTTLS\r\n", "a BAD no\r\n"}},
			want:      "skip node1.example.com:143 does not offer TLS",
		},
		"another greeting": {
			port:      "110",
			component: "proxyServers",
			dialogue:  startTLSDialogue{{"", "SSH-2.0\r\n"}},
			want:      "unknown not checked because the greeting does not begin with +OK",
		},
		"LDAP refuses": {
			port:      "389",
			component: "masterDirectoryServers",
			dialogue: startTLSDialogue{
				{dialoguesByPort["389"][0][0], "\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x01\x04\x00\x04\x00"},
			},
			want: "skip node1.example.com:389 does not offer TLS",
		},
		"not an LDAP server": {
			port:      "389",
			component: "masterDirectoryServers",
			dialogue:  startTLSDialogue{{dialoguesByPort["389"][0][0], "HTTP/1.1 400\r\n"}},
			want:      "unknown not checked because the response to StartTLS is not an LDAP message",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			findings := judgeInstalledNode(t, platform.Component(test.component),
				map[string]string{test.port: serveTLS(t, test.dialogue, keyPair{})}, nil)
			assert.Equal(t, test.want, verdictsByTarget(findings, servedCertificateCheck)["node1.example.com:"+test.port])
		})
	}
}

// Files and directories that an unprivileged user cannot read yield unknown findings.
func TestFilesThatMayNotBeRead(t *testing.T) {
	scope := checkstest.Scope(checkstest.Node("node1.example.com", "", platform.ComponentProxy))
	findings := checkstest.ObserveAndJudge(t, Module, scope, checks.Host{Files: checkstest.DenyingFS{}})
	require.NotEmpty(t, findings)

	for _, finding := range findings {
		if finding.Check != hostnamesCheck && finding.Check != servedCertificateCheck {
			assert.Equal(t, checks.Unknown, finding.Status, checkstest.RenderFindings([]checks.Finding{finding}))
		}
	}

	assert.Contains(t, verdictsByTarget(findings, pemCheck), "/opt/zextras/conf/domaincerts/*.crt")
	assert.Contains(t, verdictsByTarget(findings, pemCheck),
		"/opt/zextras/common/certbot/etc/letsencrypt/live/*/fullchain.pem")
}

func FuzzFiles(f *testing.F) {
	f.Add("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n")
	f.Add("\x30\x03\x02\x01\x03")
	f.Add("-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nMAA=\n-----END EC PRIVATE KEY-----\n")

	f.Fuzz(func(t *testing.T, text string) {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"c": text, "k": text})}
		data, err := observeFiles(t.Context(), host,
			certFilesTarget{Name: "/c", Ask: certFilesParams{purposeToBeDeployed, "/k", "/c", publicName}})
		if err == nil && data.CertFormat == formatPEM && !strings.Contains(text, "CERTIFICATE-----") {
			t.Error("found a PEM certificate in a file that has none")
		}
	})
}

// newHugeKeyCertificate returns a certificate whose key is too large to verify in time. The key is not a real one.
func newHugeKeyCertificate(t *testing.T) *x509.Certificate {
	t.Helper()

	modulus := new(big.Int).Lsh(big.NewInt(1), 16383)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().AddDate(1, 0, 0)}
	signer := newECDSAKey(t)

	raw, err := x509.CreateCertificate(rand.Reader, template, template,
		&rsa.PublicKey{N: modulus.Add(modulus, big.NewInt(1)), E: 65537}, signer)
	require.NoError(t, err)

	cert, err := x509.ParseCertificate(raw)
	require.NoError(t, err)

	return cert
}

func TestPortThatLDAPHasMoved(t *testing.T) {
	const node = "node1.example.com"
	ca := issueCertificate(t, keyPair{}, newECDSAKey(t), asCA("CA", time.Now().AddDate(3, 0, 0)))
	deployed := issueCertificate(t, ca, newECDSAKey(t), keepDefaults)
	foreign := issueCertificate(t, ca, newECDSAKey(t), keepDefaults)

	host := newInstalledHost(map[string]string{"443": serveTLS(t, nil, foreign), "8443": serveTLS(t, nil, deployed)}, map[string]string{
		"opt/zextras/conf/nginx.crt": encodeCertificates(deployed),
		"opt/zextras/conf/nginx.key": encodePrivateKey(t, deployed),
	})
	host = provisioningtest.Serve(host, node, provisioningtest.Directory{
		Global: provisioningtest.Values{provisioning.MailSSLProxyPort: {"8443"}},
	})

	findings := checkstest.ObserveAndJudge(t, Module, checkstest.Scope(checkstest.Node(node, "10.0.0.1", platform.ComponentProxy)), host)
	served := verdictsByTarget(findings, servedCertificateCheck)
	assert.Equal(t, "pass node1.example.com:8443 presents the certificate in /opt/zextras/conf/nginx.crt", served[node+":8443"])
	assert.NotContains(t, served, node+":443")
}
