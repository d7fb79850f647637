package access

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
	"carbonio-check/checks/systemd"
	"carbonio-check/fixtures/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/read/runstate"
)

// servePlainPages responds as Carbonio's nginx does, except for the paths in replies. An empty reply hangs up.
func servePlainPages(replies map[string]string) func(net.Conn) {
	return func(conn net.Conn) {
		request, err := http.ReadRequest(bufio.NewReader(conn))
		if err != nil {
			return
		}

		reply, isSet := replies[request.URL.Path]
		switch name, _, _ := strings.Cut(request.Host, ":"); {
		case name != publicName:
			reply = "400 Bad Request"
		case isSet && reply == "":
			return
		case request.URL.Path != webpage.Client && request.Header.Get("Cookie") != "":
			reply = "500 A Mailbox Got The Cookie"
		case !isSet && request.URL.Path == webpage.Start, request.URL.Path == webpage.Client && len(request.CookiesNamed("ZM_AUTH_TOKEN")) == 0:
			reply = "307 Temporary Redirect\r\nLocation: https://" + request.Host + webpage.Login
		case !isSet:
			reply = "200 OK"
		}
		_, _ = io.WriteString(conn, "HTTP/1.1 "+reply+"\r\nContent-Length: 0\r\n\r\n")
	}
}

// servePages is like servePlainPages over TLS. It rejects a client that does not send the public name.
func servePages(replies map[string]string) func(net.Conn) {
	return func(conn net.Conn) {
		secured := tls.Server(conn, serverTLS())
		if secured.Handshake() == nil && secured.ConnectionState().ServerName == publicName {
			servePlainPages(replies)(secured)
		}
	}
}

func TestWebmailResponses(t *testing.T) {
	const staticLocation, serverName = "alias /opt/zextras/web/$1;", "server_name mail.example.com;"
	type replies = map[string]string

	for name, test := range map[string]struct {
		replies     replies
		after, rule string
		want        string
	}{
		"healthy":                           {want: "pass works"},
		"wrong upstream":                    {replies: replies{mailboxPath: "502 Bad Gateway"}, want: "fail broken"},
		"mailbox without database":          {replies: replies{mailboxPath: "500 Server Error"}, want: "fail broken"},
		"unreadable login page":             {replies: replies{webpage.Login: "403 Forbidden"}, want: "fail broken"},
		"missing login page":                {replies: replies{webpage.Login: "404 Not Found"}, want: "fail broken"},
		"missing web client":                {replies: replies{webpage.Client: "404 Not Found"}, want: "fail broken"},
		"web client in a loop of try_files": {replies: replies{webpage.Client: "500 Server Error"}, want: "fail broken"},
		"web client verifies the session":   {replies: replies{webpage.Client: "307 Moved\r\nLocation: " + webpage.Login}, want: "pass works"},
		"hangs up":                          {replies: replies{webpage.Login: ""}, want: "fail broken"},
		"no HTTP":                           {replies: replies{webpage.Login: "nonsense"}, want: "fail broken"},
		"another server as upstream":        {replies: replies{mailboxPath: "404 Not Found"}, want: "warn not-seen"},
		"hidden health path":                {replies: replies{mailboxPath: "403 Forbidden"}, want: "skip not-seen"},
		"client certificate":                {replies: replies{webpage.Login: "400 Bad Request", mailboxPath: "400 Bad Request"}, want: "skip not-seen"},
		"basic authentication":              {replies: replies{webpage.Login: "401 Unauthorized"}, want: "skip not-seen"},
		"redirect to an identity provider":  {replies: replies{webpage.Login: "302 Found\r\nLocation: https://sso.example.com/"}, want: "skip not-seen"},
		"custom login URL":                  {replies: replies{webpage.Start: "307 Moved\r\nLocation: https://sso.example.com/"}, want: "skip not-seen"},
		"single sign-on without a mailbox": {
			replies: replies{webpage.Login: "302 Found\r\nLocation: https://sso.example.com/", mailboxPath: "502 Bad Gateway"},
			want:    "fail broken",
		},

		"deny in the location":     {replies{webpage.Login: "403 Forbidden"}, staticLocation, "allow 192.0.2.0/24; deny all;", "skip not-seen"},
		"deny of the web client":   {replies{webpage.Client: "403 Forbidden"}, serverName, "location /carbonio { deny all; }", "pass works"},
		"deny in the server":       {replies{webpage.Login: "403 Forbidden"}, serverName, "deny all;", "skip not-seen"},
		"deny for all servers":     {replies{webpage.Login: "403 Forbidden"}, "server_tokens off;", "deny all;", "skip not-seen"},
		"return by country":        {replies{webpage.Login: "404 Not Found"}, serverName, "if ($foreign) { return 404; }", "skip not-seen"},
		"hang-up by country":       {replies{webpage.Login: ""}, serverName, "if ($foreign) { return 444; }", "skip not-seen"},
		"deny for the Admin Panel": {replies{webpage.Login: "403 Forbidden"}, "alias /opt/zextras/admin/$1;", "deny all;", "fail broken"},
		"deny in a comment":        {replies{webpage.Login: "403 Forbidden"}, serverName, "# deny all;", "fail broken"},
		"deny of another path":     {replies{webpage.Login: "403 Forbidden"}, serverName, "location /static/x { deny all; }", "fail broken"},
		"deny explains no 404":     {replies{webpage.Login: "404 Not Found"}, serverName, "deny all;", "fail broken"},
		"maintenance page":         {replies{webpage.Login: "503 Unavailable"}, serverName, "return 503;", "fail broken"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.handlers[ownAddress(443)] = servePages(test.replies)
			server.editNginx(t, test.after, test.after+"\n"+test.rule+"\n")

			finding := server.judge(t, webmailCheck, nodeName)
			assert.Equal(t, test.want, summarize(finding, userservice.Webmail), finding.Message)
		})
	}
}

func TestWebmailIsAskedWhereNginxListens(t *testing.T) {
	const listen = "listen 443 default_server ssl so_keepalive=on;"
	afterProxyHeader := func(conn net.Conn) {
		header := make([]byte, len("PROXY UNKNOWN\r\n"))
		if _, err := io.ReadFull(conn, header); err == nil && string(header) == "PROXY UNKNOWN\r\n" {
			servePages(nil)(conn)
		}
	}

	for directive, test := range map[string]struct {
		address string
		handler func(net.Conn)
	}{
		"listen 8443 ssl;":                          {ownAddress(8443), servePages(nil)},
		"listen [::]:443 ipv6only=off ssl;":         {ownAddress(443), servePages(nil)},
		"listen 80;":                                {ownAddress(80), servePlainPages(nil)},
		"listen 80; listen 443 ssl;":                {ownAddress(443), servePages(nil)},
		"listen 10.0.0.12:443 ssl;":                 {"10.0.0.12:443", servePages(nil)},
		"listen 10.0.0.99:443 ssl; listen 444 ssl;": {ownAddress(444), servePages(nil)},
		"listen 443 ssl proxy_protocol;":            {ownAddress(443), afterProxyHeader},
	} {
		t.Run(directive, func(t *testing.T) {
			server := newTestServer()
			server.editNginx(t, listen, directive)
			delete(server.handlers, ownAddress(443))
			server.handlers[test.address] = test.handler

			assert.Equal(t, "pass works", summarize(server.judge(t, webmailCheck, nodeName), userservice.Webmail))
		})
	}
}

func TestWebmailBehindRequiredClientCertificateIsNotSeen(t *testing.T) {
	server := newTestServer()
	server.handlers[ownAddress(443)] = func(conn net.Conn) {
		config := &tls.Config{Certificates: serverTLS().Certificates, ClientAuth: tls.RequireAnyClientCert}
		_ = tls.Server(conn, config).Handshake()
		_, _ = io.Copy(io.Discard, conn)
	}

	assert.Equal(t, "skip not-seen", summarize(server.judge(t, webmailCheck, nodeName), userservice.Webmail))
}

// The lines are those of nginx 1.22.
func TestWebmailFailureQuotesTheErrorOfItsOwnRequest(t *testing.T) {
	const format = `2026/01/01 12:00:00 [error] 7#7: *5 %s, client: 203.0.113.50, server: , request: "GET %s HTTP/1.1", host: "x"` + "\n"
	const denied = `"/opt/zextras/web/login/index.html" is forbidden (13: Permission denied)`

	server := newTestServer()
	// The rule is for other clients, as the log shows.
	server.editNginx(t, "server_tokens off;", "deny 198.51.100.7;")
	disk := checkstest.NewDisk(t, map[string]string{
		"opt/zextras/conf/nginx.conf": string(server.files["opt/zextras/conf/nginx.conf"].Data),
		"opt/zextras/log/nginx.log":   fmt.Sprintf(format, "an error of yesterday", webpage.Login),
	})

	server.handlers[ownAddress(443)] = func(conn net.Conn) {
		log, err := os.OpenFile(filepath.Join(string(disk), programs.NginxLog), os.O_APPEND|os.O_WRONLY, 0)
		if assert.NoError(t, err) {
			fmt.Fprintf(log, format+format, denied, webpage.Login, "an error of a user", "/home/ann@example.com/inbox")
			assert.NoError(t, log.Close())
		}
		servePages(map[string]string{webpage.Login: "403 Forbidden"})(conn)
	}
	host := server.host(t)
	host.Files = disk.Files()

	finding := checkstest.ObserveAndJudge(t, Module, singleServerScope(), host)[0]
	require.Equal(t, checks.Fail, finding.Status)
	require.Len(t, finding.ErrorLines, 1)
	assert.Contains(t, finding.ErrorLines[0], denied)
	assert.NotRegexp(t, `203\.0\.113\.50|GET`, finding.ErrorLines[0])
	assert.Equal(t, []string{programs.Nginx.Unit}, finding.Units)
	assert.True(t, finding.IsSymptom)
}

func TestOnlyAStartingMailboxExcusesABadGateway(t *testing.T) {
	for name, test := range map[string]struct {
		unit       string
		properties []string
		want       checks.Status
	}{
		"running":         {programs.Mailbox.Unit, nil, checks.Fail},
		"starting":        {programs.Mailbox.Unit, []string{"ActiveState=activating", "SubState=start"}, checks.Skip},
		"just started":    {programs.Mailbox.Unit, []string{"ActiveEnterTimestampMonotonic=863995000000"}, checks.Skip},
		"between crashes": {programs.Mailbox.Unit, []string{"ActiveState=activating", "SubState=auto-restart"}, checks.Fail},
		"restart loop":    {programs.Mailbox.Unit, []string{"ActiveState=activating", "SubState=start", "NRestarts=3"}, checks.Fail},
		"init script":     {runstate.InitScript.Unit, []string{"ActiveState=activating", "SubState=start"}, checks.Skip},
		"another unit":    {programs.Nginx.Unit, []string{"ActiveState=activating", "SubState=start"}, checks.Fail},
	} {
		t.Run(name, func(t *testing.T) {
			server := newTestServer()
			server.handlers[ownAddress(443)] = servePages(map[string]string{mailboxPath: "502 Bad Gateway"})
			server.writeLog("proc/uptime", "864000.00 3300000.00\n")

			command := "systemctl show --property=" + systemd.UnitDetailPropertyNames +
				" carbonio-nginx.service carbonio-appserver.service carbonio-saslauthd.service carbonio.service"
			server.commands[command] = carbonio.WithUnitProperties(carbonio.RunningUnit(test.unit+".service", "carbonio.target"), test.properties...)

			assert.Equal(t, test.want, server.judge(t, webmailCheck, nodeName).Status)
		})
	}
}

func TestNginxConfigThatIncludesItselfIsAnError(t *testing.T) {
	host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"opt/zextras/conf/nginx.conf": "include nginx.*;"})}
	_, err := readNginxConfig(t.Context(), host, nginxConfigPath)
	require.ErrorIs(t, err, errNginxConfigTooLarge)
}

func FuzzNginxConfig(f *testing.F) {
	f.Add(carbonio.Output("conf/nginx.conf"))
	f.Add(`http { server { location { deny; } listen; } } } "`)

	f.Fuzz(func(t *testing.T, text string) {
		host := checks.Host{Files: checkstest.FakeFiles(map[string]string{"opt/zextras/conf/nginx.conf": text})}
		config, _ := readNginxConfig(t.Context(), host, nginxConfigPath)

		config.findIMAP(ownAddresses{})
		if server, _ := config.findWebmail(publicName, ownAddresses{}); server != nil {
			config.hasRuleFor(server, webpage.Login, http.StatusForbidden)
		}
	})
}
