package access

import (
	"bufio"
	"net"
	"net/http"
	"net/url"
	"strconv"
)

// userAgent marks our requests in the logs.
const userAgent = "carbonio-check"

// formatAuthority returns the part of an HTTPS URL that names the server.
func formatAuthority(name string, port uint16) string {
	if port == httpsPort {
		return name
	}
	return net.JoinHostPort(name, strconv.Itoa(int(port)))
}

func newRequest(name string, port uint16, path string) *http.Request {
	return &http.Request{
		Method: http.MethodGet,
		URL:    &url.URL{Path: path},
		Host:   formatAuthority(name, port),
		Header: http.Header{"User-Agent": {userAgent}, "Accept": {"*/*"}},
		Close:  true,
	}
}

// sendRequest returns the response without reading its body. The caller closes the connection instead of the body,
// because closing the body would read it.
func sendRequest(conn net.Conn, request *http.Request) (*http.Response, error) {
	if err := request.Write(conn); err != nil {
		return nil, err
	}

	reader := bufio.NewReader(conn)
	if _, err := reader.Peek(1); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(reader, request)
	if err != nil {
		return nil, unexpectedReplyError("web server")
	}
	return response, nil
}
