package access

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks/checkstest"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/fixtures/provisioningtest"
	"carbonio-check/internal/model/userservice"
)

const (
	systemAccount = "virus-quarantine.r5t8m6@example.com"
	handlerURL    = "https://10.0.0.11:7072/service/extension/nginx-lookup"
)

// serveRouteLookup responds with the status, in which USER stands for the account, or else as a healthy mailbox does.
// The statuses are those of NginxLookupExtension.java.
func serveRouteLookup(t *testing.T, status string) func(net.Conn) {
	return func(conn net.Conn) {
		secured := tls.Server(conn, serverTLS())
		request, err := http.ReadRequest(bufio.NewReader(secured))
		if err != nil {
			return
		}
		assert.Equal(t, "/service/extension/nginx-lookup", request.URL.Path)
		assert.Empty(t, request.Header.Get("Auth-Pass"))

		user, reply := request.Header.Get("Auth-User"), status
		switch {
		case reply != "":
		case user == systemAccount:
			reply = "OK"
		default:
			reply = "user not found:USER"
		}
		_, _ = io.WriteString(secured, "HTTP/1.1 200 OK\r\nAuth-Status: "+strings.ReplaceAll(reply, "USER", user)+"\r\n\r\n")
	}
}

func TestRouteLookup(t *testing.T) {
	const elsewhere = "https://10.0.0.11:7079/service/extension/nginx-lookup"

	for name, test := range map[string]struct{ handlers, mailHost, status, want string }{
		"healthy":                        {handlerURL, nodeName, "", "pass"},
		"wrong port":                     {elsewhere, nodeName, "", "fail broken"},
		"one of two":                     {elsewhere + " " + handlerURL, nodeName, "", "warn"},
		"no LDAP":                        {handlerURL, nodeName, "unable to search LDAP", "fail broken"},
		"finds no account":               {handlerURL, nodeName, "user not found:USER", "fail broken"},
		"names the account first":        {handlerURL, nodeName, "User 'USER' not found", "fail broken"},
		"no Auth-Status":                 {handlerURL, nodeName, " ", "fail broken"},
		"the domain admits some clients": {handlerURL, nodeName, "Client-IP 10.0.0.11 is not allowed on this domain", "pass"},
		"account on a removed mailstore": {handlerURL, "old.example.com", "user not found:USER", "pass"},
		"no account, and no LDAP":        {handlerURL, "old.example.com", "unable to search LDAP", "fail broken"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.writeLog(lookupConfigPath, carbonio.Output("conf/nginx.conf.zmlookup", "HANDLERS", test.handlers))
			server.ldap.Accounts[systemAccount] = provisioningtest.SystemAccount(test.mailHost)
			server.handlers[ownAddress(7072)] = serveRouteLookup(t, test.status)

			finding := server.judge(t, clientsCheck, routesTarget(nodeName))
			assert.Equal(t, test.want, summarize(finding, userservice.MailClients), finding.Message)

			stored, err := json.Marshal(checkstest.Observe(t, Module, singleServerScope(), server.host(t)))
			require.NoError(t, err)
			assert.NotContains(t, string(stored), "r5t8m6")
		})
	}
}

func TestTheHandlersThatNginxIncludesAreQueried(t *testing.T) {
	server := newTestServer()
	server.writeLog(lookupConfigPath, carbonio.Output("conf/nginx.conf.zmlookup", "HANDLERS", "https://10.0.0.11:7079/"))
	server.editNginx(t, "mail\n{", carbonio.Output("conf/nginx.conf.zmlookup", "HANDLERS", handlerURL)+"mail\n{")
	server.handlers[ownAddress(7072)] = serveRouteLookup(t, "")
	assert.Equal(t, "pass", summarize(server.judge(t, clientsCheck, routesTarget(nodeName)), userservice.MailClients))

	server.editNginx(t, "mail\n{", "stream\n{")
	assert.Equal(t, "skip", summarize(server.judge(t, clientsCheck, routesTarget(nodeName)), userservice.MailClients))
}

func TestAnUnresolvedMailstoreStopsTheLookupOnlyIfItIsTheOnlyOne(t *testing.T) {
	const status = "java.net.UnknownHostException: mbox1.example.com"

	query := routeQuery{Mailstores: []string{"mbox1.example.com"}, account: systemAccount}
	assert.False(t, query.isAnsweredBy(status))

	query.Mailstores = append(query.Mailstores, "mbox2.example.com")
	assert.True(t, query.isAnsweredBy(status))
}

func FuzzRouteLookup(f *testing.F) {
	f.Add(handlerURL)
	f.Add("User '" + systemAccount + "' not found: x")

	f.Fuzz(func(t *testing.T, text string) {
		_, _, _ = resolveHandler(t.Context(), checkstest.FakeNetwork{}, text)
		assert.NotContains(t, withoutAccount(text), "@")
	})
}
