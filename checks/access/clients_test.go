package access

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"io"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// startTLS is a step of serveReplies that starts TLS.
const startTLS = ""

// serveReplies sends the first reply at once, and each other one after a line from the client. Then it hangs up.
func serveReplies(replies ...string) func(net.Conn) {
	return func(conn net.Conn) {
		hasGreeted := false
		for _, reply := range replies {
			if reply == startTLS {
				conn = tls.Server(conn, serverTLS())
				continue
			}
			if hasGreeted {
				_, _ = bufio.NewReader(conn).ReadString('\n')
			}
			hasGreeted = true
			_, _ = io.WriteString(conn, reply+"\r\n")
		}
	}
}

// The replies are those of Postfix 3.7.
func TestSubmissionOffers(t *testing.T) {
	const (
		greeting, ready       = "220 mail.example.com ESMTP Postfix", "220 2.0.0 Ready to start TLS"
		offersTLS, offersNone = "250-mail.example.com\r\n250-STARTTLS\r\n250 DSN", "250-mail.example.com\r\n250 DSN"
	)
	withoutLogin := serveReplies(greeting, offersTLS, ready, startTLS, offersNone)

	for name, test := range map[string]struct {
		port587        func(net.Conn)
		is465Closed    bool
		sasl, tlsLevel string
		postfixRule    string
		want           string
	}{
		"no login":             {port587: withoutLogin, is465Closed: true, want: "fail broken"},
		"no login on one port": {port587: withoutLogin, want: "fail degraded"},
		"no STARTTLS":          {port587: serveReplies(greeting, offersNone), want: "fail degraded"},
		"no key":               {port587: serveReplies(greeting, offersTLS, "454 4.7.0 TLS not available due to local problem"), want: "fail degraded"},
		"SASL cannot start":    {port587: serveReplies(greeting, offersTLS, ready, startTLS), is465Closed: true, want: "fail broken"},

		"login switched off":   {port587: withoutLogin, sasl: "no", want: "pass"},
		"TLS switched off":     {port587: serveReplies(greeting, offersNone), is465Closed: true, tlsLevel: "none", want: "skip"},
		"login hidden from us": {port587: withoutLogin, is465Closed: true, postfixRule: "10.0.0.0/24", want: "skip"},
		"this node is refused": {port587: serveReplies("554 5.7.1 Access denied"), is465Closed: true, want: "skip"},
		"PROXY protocol":       {port587: serveReplies(), is465Closed: true, want: "skip"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.handlers[ownAddress(587)] = test.port587
			if test.is465Closed {
				delete(server.handlers, ownAddress(465))
			}

			server.setServerAttribute("zimbraMtaSaslAuthEnable", cmp.Or(test.sasl, "yes"))
			server.setServerAttribute("zimbraMtaTlsSecurityLevel", cmp.Or(test.tlsLevel, "may"))

			const postconf = "/opt/zextras/common/sbin/postconf -x smtpd_discard_ehlo_keyword_address_maps"
			server.commands[postconf] = "smtpd_discard_ehlo_keyword_address_maps =\n"
			server.commands[postconf+" smtpd_sasl_exceptions_networks"] = server.commands[postconf] +
				"smtpd_sasl_exceptions_networks = " + test.postfixRule + "\n"

			finding := server.judge(t, clientsCheck, "submission on "+nodeName)
			assert.Equal(t, test.want, summarize(finding, userservice.MailClients), finding.Message)
		})
	}
}

func TestIMAPOffers(t *testing.T) {
	for mode, want := range map[string]string{"only": "fail degraded", "off": "pass"} {
		server := newTestServer()
		server.handlers[ownAddress(143)] = serveReplies("* OK IMAP4 ready", "* CAPABILITY IMAP4rev1 AUTH=PLAIN\r\na OK completed")
		server.setServerAttribute("zimbraReverseProxyImapStartTlsMode", mode)

		assert.Equal(t, want, summarize(server.judge(t, clientsCheck, "IMAP on "+nodeName), userservice.MailClients), mode)
	}

	server := newTestServer()
	server.editNginx(t, "mail\n{", "stream\n{")
	assert.Equal(t, "IMAP is switched off on the proxy; see zimbraReverseProxyMailEnabled",
		server.judge(t, clientsCheck, "IMAP on "+nodeName).Message.String())

	server.setServerAttribute("zimbraReverseProxyMailEnabled", "FALSE")
	finding := server.judge(t, clientsCheck, "IMAP on "+nodeName)
	assert.Equal(t, "IMAP is switched off on the proxy (zimbraReverseProxyMailEnabled)", finding.Message.String())
	assert.Equal(t, "skip not-seen", summarize(finding, userservice.MailClients))
}

func TestALoginProvesNothingWithoutBothProtocols(t *testing.T) {
	server := newTestServer()
	newTestLogs().submit(alice, accepted).writeTo(server)

	onlyMTA := checkstest.Scope(checkstest.Node(nodeName, "10.0.0.11", platform.ComponentMTA))
	findings := checkstest.ObserveAndJudge(t, Module, onlyMTA, server.host(t))
	findings = xslices.Filter(findings, func(f checks.Finding) bool { return len(f.Effects) > 0 })
	require.Len(t, findings, 1)
	assert.Equal(t, []userservice.Effect{userservice.MailClients.NotSeen("IMAP runs on another node; use fleet")}, findings[0].Effects)

	delete(server.handlers, ownAddress(143))
	delete(server.handlers, ownAddress(993))
	assert.Equal(t, "pass not-seen", summarize(server.judge(t, clientsCheck, "logins on "+nodeName), userservice.MailClients))
}

func TestIMAPThatIsOffByDefaultIsNamedWithoutAnyLogin(t *testing.T) {
	server := newTestServer()
	server.ldap.DefaultCOS = ldapValues{provisioning.ImapEnabled: {"FALSE"}}

	finding := server.judge(t, clientsCheck, "logins on "+nodeName)
	assert.Equal(t, "skip not-seen", summarize(finding, userservice.MailClients))
	assert.Contains(t, finding.Effects[0].Evidence, "class of service")
}

func FuzzLogsAndListings(f *testing.F) {
	f.Add(carbonio.Output("nginx/log-no-lookup", "TIME", "2026/01/01 12:00:00"))
	f.Add("ldap://[::1]:389 ldaps://dc")

	f.Fuzz(func(t *testing.T, text string) {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"opt/zextras/log/nginx.log": text})}
		nginxLogMark(0).readErrorsFor(t.Context(), host, webpage.Login)
		listDirectoryServers([]string{text})
	})
}
