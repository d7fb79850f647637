package access

import (
	"net/http"
	"net/url"

	"carbonio-check/internal/model/webpage"
)

func newRequest(name string, port uint16, path string) *http.Request {
	return &http.Request{
		Method: http.MethodGet,
		URL:    &url.URL{Path: path},
		Host:   webpage.Authority(name, port),
		Header: http.Header{"User-Agent": {webpage.UserAgent}, "Accept": {"*/*"}},
		Close:  true,
	}
}
