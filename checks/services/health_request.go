package services

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/read/meshdef"
)

// This file sends a health request as Consul does (CheckHTTP in its agent/checks/check.go). A service may reply
// differently to any other request: MongooseIM rejects a GET that does not prefer text.

// These are the headers that Consul sends unless the definition of a check has its own.
const (
	consulAccept    = "text/plain, text/*, */*"
	consulUserAgent = "Consul Health Check"
)

const (
	maxHealthReplyBytes = 64 << 10
	// maxHealthRequests is the number of requests after which net/http, and so Consul, stops following redirects.
	maxHealthRequests = 10
)

// errForeignRedirect means that a service redirects its health request to another server. Consul follows such a
// redirect, but a service must not be able to send the probe to any host.
var errForeignRedirect = errors.New("the service redirects its health check to another server")

// healthResponse is a response with the start of its body.
type healthResponse struct {
	peer.HTTPResponse
	// bodyErr is the reason why the body is incomplete. Consul judges a response by its status alone.
	bodyErr error
}

// sendHealthRequest sends the request of a check. An error does not repeat the URL.
// errForeignRedirect comes with the status of the redirect.
func sendHealthRequest(ctx context.Context, network checks.Network, check meshdef.HTTPCheck) (healthResponse, error) {
	request, err := http.NewRequestWithContext(ctx, check.Method, check.URL, strings.NewReader(check.Body))
	if err != nil {
		return healthResponse{}, withoutURL(err)
	}

	maps.Copy(request.Header, check.Header)
	request.Host = cmp.Or(check.Header.Get("Host"), request.Host)
	for name, value := range map[string]string{"Accept": consulAccept, "User-Agent": consulUserAgent} {
		if request.Header.Get(name) == "" {
			request.Header.Set(name, value)
		}
	}

	client := http.Client{
		Transport: &http.Transport{
			DialContext:            network.Dial,
			DisableKeepAlives:      true,
			MaxResponseHeaderBytes: maxHealthReplyBytes,
		},
		CheckRedirect: func(next *http.Request, previous []*http.Request) error {
			switch {
			case check.DisableRedirects, len(previous) >= maxHealthRequests:
				return http.ErrUseLastResponse
			case next.URL.Scheme != request.URL.Scheme, next.URL.Host != request.URL.Host:
				return errForeignRedirect
			}
			return nil
		},
	}

	response, err := client.Do(request)
	if errors.Is(err, errForeignRedirect) {
		return healthResponse{Status: response.StatusCode}, errForeignRedirect
	}
	if err != nil {
		return healthResponse{}, withoutURL(err)
	}
	defer response.Body.Close()

	body, err := io.ReadAll(io.LimitReader(response.Body, maxHealthReplyBytes+1))
	if len(body) > maxHealthReplyBytes {
		err = fmt.Errorf("the response is larger than %d bytes", maxHealthReplyBytes)
	}
	return healthResponse{Status: response.StatusCode, Body: body, bodyErr: err}, nil
}

func withoutURL(err error) error {
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		return urlErr.Err
	}
	return err
}

// requestRemedy returns a remedy with the given sentence, and the curl command that repeats the probe's request.
// The parts of the request that may be secret are left for the administrator to add.
func (e healthEndpoint) requestRemedy(sentence shell.Format, healthURL string) checks.Remedy {
	options := shell.Commandf("-siL")
	if e.DisableRedirects {
		options = shell.Commandf("-si")
	}

	switch {
	case healthURL != e.URL, e.Method == "", e.Method == http.MethodGet:
	case e.Method == http.MethodHead:
		options = shell.Commandf("%s -I", options) // With "-X HEAD", curl would wait for a body.
	default:
		options = shell.Commandf("%s -X %s", options, e.Method)
	}

	remedy := checks.Fixf(sentence)
	if e.PrivatePartsFile != "" {
		remedy = checks.Fixf(sentence+" Add the headers, body, login and query of the check in %s to the curl command. "+
			"They are not shown because they may be secret.", e.PrivatePartsFile)
	}
	return remedy.InspectHere("curl %s -H %s -A %s %s", options, "Accept: "+consulAccept, consulUserAgent, healthURL)
}
