package httpproxy

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"carbonio-check/checks"
	"carbonio-check/checks/checkstest"
)

func FuzzNoPartOfAPasswordIsShown(f *testing.F) {
	for _, punctuation := range "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~ \t\n" {
		f.Add("Plum7" + string(punctuation) + "x")
	}
	f.Fuzz(func(t *testing.T, password string) {
		assert.Equal(t, "proxy:3128 (here)", Parse("http://bob:"+password+"@proxy:3128/", "here").String())
	})
}

func TestTry(t *testing.T) {
	for _, test := range []struct {
		setting, server string
		status          int
		want            Outcome
	}{
		{"http://proxy:3128", "a:443", http.StatusOK, Reached},
		{"proxy", "a:443", http.StatusOK, Reached},
		{"http://proxy:3128", "a:443", http.StatusForbidden, Failed},
		{"http://proxy:3128", "a:80", http.StatusForbidden, Reached},
		{"http://proxy:3128", "a:8080", http.StatusForbidden, Failed},
		{"http://proxy:3128", "a:8080", http.StatusNotFound, Reached},
		{"http://proxy:3128", "a:80", http.StatusBadGateway, Failed},
		{"http://proxy:3128", "a:443", http.StatusProxyAuthRequired, LoginRequired},
		{"http://bob:wrong@proxy:3128", "a:80", http.StatusProxyAuthRequired, Failed},
		{"socks5h://proxy:1080", "a:443", http.StatusOK, Untested},
		{"http://bob:a/b@proxy:3128", "a:443", http.StatusOK, Untested},
		{"DIRECT", "a:443", http.StatusOK, Failed},
	} {
		host := checks.Host{Network: checkstest.FakeNetwork{DialFunc: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() {
				defer server.Close()
				_, _ = http.ReadRequest(bufio.NewReader(server))
				fmt.Fprintf(server, "HTTP/1.1 %d Words\r\n\r\n", test.status)
			}()
			return client, nil
		}}}

		assert.Equal(t, test.want, Parse(test.setting, "").Try(t.Context(), host, test.server).Outcome, "%v", test)
	}
}
