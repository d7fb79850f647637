package access

import (
	"bufio"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
)

const loginPage = "<html><title>Carbonio Authentication</title></html>"

// A frontServer is what responds at the public address. Its zero value passes on the login page.
type frontServer struct {
	issuer, name, status, page string
	hasExpired                 bool
}

func (f frontServer) handler(t *testing.T) func(net.Conn) {
	template := &x509.Certificate{
		Subject:  pkix.Name{CommonName: f.issuer},
		DNSNames: []string{cmp.Or(f.name, publicName)},
		NotAfter: time.Now().Add(time.Hour),
	}
	if f.hasExpired {
		template.NotAfter = time.Now().Add(-time.Hour)
	}
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)

	return func(conn net.Conn) {
		secured := tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}})
		if _, err := http.ReadRequest(bufio.NewReader(secured)); err == nil {
			_, _ = io.WriteString(secured, "HTTP/1.0 "+cmp.Or(f.status, "200 OK")+"\r\n\r\n"+cmp.Or(f.page, loginPage))
		}
	}
}

func newServerWithPublicName() *testServer {
	server := newTestServer()
	server.writeLog(loginFile, loginPage)
	server.publicAddresses = []netip.Addr{netip.MustParseAddr("192.0.2.11")}
	return server
}

func TestPublicName(t *testing.T) {
	for name, test := range map[string]struct {
		front frontServer
		want  string
	}{
		"healthy":                {frontServer{}, "pass"},
		"expired":                {frontServer{hasExpired: true}, "fail broken"},
		"expired, changed page":  {frontServer{hasExpired: true, page: loginPage + "<script></script>"}, "fail broken"},
		"expired router":         {frontServer{hasExpired: true, page: "<title>Router</title>"}, "skip"},
		"expired, redirect":      {frontServer{hasExpired: true, status: "302 Found"}, "skip"},
		"staging":                {frontServer{issuer: "(STAGING) Counterfeit Cashew R10"}, "warn not-seen"},
		"server error":           {frontServer{status: "502 Bad Gateway"}, "warn not-seen"},
		"another device's error": {frontServer{status: "502 Bad Gateway", name: "router.example"}, "skip"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newServerWithPublicName()
			server.handlers["192.0.2.11:443"] = test.front.handler(t)

			finding := server.judge(t, webmailCheck, publicTarget)
			assert.Equal(t, test.want, summarize(finding, userservice.Webmail), finding.Message)
		})
	}
}

func TestPublicPort(t *testing.T) {
	const port, name = provisioning.PublicServicePort, provisioning.PublicServiceHostname

	for title, test := range map[string]struct {
		global, domain ldapValues
		want           string
	}{
		"global":                 {global: ldapValues{port: {"8443"}}, want: "8443"},
		"of the default domain":  {domain: ldapValues{port: {"8443"}, name: {publicName}}, want: "8443"},
		"of a domain's own name": {domain: ldapValues{port: {"8443"}, name: {"other.example.com"}}, want: "443"},
		"without TLS":            {global: ldapValues{port: {"80"}, provisioning.PublicServiceProtocol: {"http"}}, want: "443"},
	} {
		server := newServerWithPublicName()
		maps.Copy(server.ldap.Global, test.global)
		server.ldap.Domains["example.com"] = test.domain
		server.handlers["192.0.2.11:"+test.want] = frontServer{}.handler(t)

		assert.Equal(t, checks.Pass, server.judge(t, webmailCheck, publicTarget).Status, title)
	}
}

func TestTheProxysOwnCertificateIsNotReportedAgain(t *testing.T) {
	server := newServerWithPublicName()
	handler := frontServer{hasExpired: true, issuer: "STAGING"}.handler(t)
	server.handlers["192.0.2.11:443"] = handler
	server.handlers[ownAddress(443)] = handler

	assert.Equal(t, checks.Pass, server.judge(t, webmailCheck, publicTarget).Status)
}

func TestWhoseCertificateUsersGet(t *testing.T) {
	inner, outer := frontServer{name: "inner.example"}.handler(t), frontServer{}.handler(t)
	good := mark.PublicCertificate{IsGood: true}

	for name, test := range map[string]struct {
		webmail, imap func(net.Conn)
		want          mark.PublicCertificate
	}{
		"a proxy for both":       {outer, outer, good},
		"a proxy without IMAP":   {outer, nil, good},
		"IMAP passes by":         {outer, inner, mark.PublicCertificate{IsGood: true, IsOwnForIMAP: true}},
		"TCP passes through":     {inner, inner, mark.PublicCertificate{IsOwn: true}},
		"an expired certificate": {frontServer{hasExpired: true}.handler(t), nil, mark.PublicCertificate{}},
	} {
		server := newServerWithPublicName()
		server.handlers[ownAddress(443)] = inner
		server.handlers["192.0.2.11:443"] = test.webmail
		if test.imap != nil {
			server.handlers["192.0.2.11:993"] = test.imap
		}

		assert.Equal(t, &test.want, server.judge(t, webmailCheck, publicTarget).Marks.PublicCertificate(), name)
	}
}

func FuzzFindTitle(f *testing.F) {
	f.Add(loginPage)
	f.Fuzz(func(t *testing.T, page string) { assert.Contains(t, page, findTitle(page)) })
}
