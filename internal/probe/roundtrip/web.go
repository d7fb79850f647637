package roundtrip

// This file logs in to webmail as its login page does (carbonio-login-ui: zimbra-form.jsx, v2-service.js).

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/silence"
)

const (
	// LoginPageRequest names the requests that nginx answers without a mailbox.
	LoginPageRequest = "the request for the login page"
	// authRequest names the request with the password, in either edition.
	authRequest        = "the login request"
	sendMessageRequest = "SendMsgRequest"

	// HTTPReplyPrefix starts a reply that has only a status, which is mostly that of nginx.
	HTTPReplyPrefix = "HTTP "

	advancedLoginPath = "/zx/auth/v2/login"

	maxWebResponseBytes = 4 << 20
)

type webSession struct {
	*trip
	server server
	// token and csrfToken are secrets.
	token, csrfToken string
	// isBroken is set if a request got no response.
	isBroken bool
	// failedPath is the first request of the pages that has failed.
	failedPath string
}

// openWebmail loads the login page, logs in, and opens the account.
func (t *trip) openWebmail(s server) (session, error) {
	if !s.HasTLS {
		return nil, NoSafeLogin
	}

	web := &webSession{trip: t, server: s}
	if err := during(LoginPageRequest, web.loadLoginPage()); err != nil {
		return nil, err
	}

	web.failedPath = web.makeFirstRequests()

	isAdvanced, err := web.hasAdvancedLogin()
	switch {
	case err != nil:
		return nil, during("the request for "+webpage.LoginVersions.Path, err)
	case isAdvanced:
		err = web.logInToAdvanced()
	default:
		err = web.logInWithSOAP()
	}
	if err != nil {
		return nil, during(authRequest, err)
	}

	t.isPasswordAccepted = true
	if err := web.openAccount(); err != nil {
		web.close()
		return nil, err
	}
	return web, nil
}

func (w *webSession) loadLoginPage() error {
	start, err := w.exchange(webpage.Start, nil, nil)
	if err != nil {
		return err
	}
	if location, err := url.Parse(start.header.Get("Location")); err == nil && start.isRedirect() && !webpage.IsOwn(location) {
		return SingleSignOn
	}

	page, err := w.exchange(webpage.Login, nil, nil)
	if err != nil || page.status == http.StatusOK {
		return err
	}
	return page.asError()
}

// makeFirstRequests returns the path of the first that fails, or "". The login is tried all the same, because no real server
// has confirmed these paths.
func (w *webSession) makeFirstRequests() string {
	for _, request := range w.FirstRequests {
		if request == webpage.LoginVersions {
			continue // The login itself needs that answer.
		}
		if response, err := w.exchange(request.Path, nil, nil); err != nil || request.IsFault(response.status) {
			return request.Path
		}
	}
	return ""
}

// hasAdvancedLogin reports whether the login page would use the login of Advanced.
func (w *webSession) hasAdvancedLogin() (bool, error) {
	if w.Edition == checks.EditionCommunity {
		return false, nil
	}

	response, err := w.exchange(webpage.LoginVersions.Path, nil, nil)
	if err == nil && w.Edition == checks.EditionAdvanced && response.status >= http.StatusInternalServerError {
		err = response.asError()
	}
	return response.status == http.StatusOK && bytes.Contains(response.body, []byte("minApiVersion")), err
}

func (w *webSession) logInToAdvanced() error {
	credentials := map[string]string{"auth_method": "password", "user": w.User, "password": w.Password}
	header := http.Header{"X-Service": {"WebUI"}, "X-Device-Model": {webpage.UserAgent}, "X-Device-Id": {webpage.UserAgent}}
	response, err := w.exchange(advancedLoginPath, header, credentials)
	if err != nil {
		return err
	}

	var reply struct {
		NeedsSecondFactor bool `json:"2FA"`
	}
	_ = peer.DecodeJSON(response.body, &reply) // Any other body asks for none.

	cookies := (&http.Response{Header: response.header}).Cookies()
	session := slices.IndexFunc(cookies, func(cookie *http.Cookie) bool { return cookie.Name == webpage.SessionCookie })
	switch {
	case response.status == http.StatusUnauthorized, response.isRedirect(): // The redirect leads to a change of the password.
		return refusal{reply: response.formatStatus(), outcome: Denied}
	case response.status == http.StatusForbidden, response.status >= http.StatusInternalServerError:
		return response.asError()
	case reply.NeedsSecondFactor:
		w.isPasswordAccepted, w.hasSecondFactor = true, true
		return SecondFactor
	case response.status != http.StatusOK, session < 0:
		return refusal{reply: response.formatStatus(), outcome: Untested, obstacle: UnknownLogin}
	}

	w.token = cookies[session].Value
	w.host.RegisterSecret(w.token)
	return nil
}

type webResponse struct {
	status int
	header http.Header
	body   []byte
}

func (r webResponse) isRedirect() bool { return r.status/100 == 3 }

func (r webResponse) formatStatus() string {
	return strings.TrimSpace(HTTPReplyPrefix + strconv.Itoa(r.status) + " " + http.StatusText(r.status))
}

// asError returns the error for a response that is not the expected one. A rule of nginx may admit users, but not this node.
func (r webResponse) asError() error {
	switch {
	case r.isRedirect(), r.status == http.StatusUnauthorized:
		return SingleSignOn
	case r.status == http.StatusBadRequest, r.status == http.StatusForbidden:
		return refusal{reply: r.formatStatus(), outcome: Untested, obstacle: Policy}
	}
	return refusal{reply: r.formatStatus(), outcome: Failed}
}

// exchange sends a request on a new connection, and follows no redirect. If there is a payload, it is posted as JSON.
func (w *webSession) exchange(path string, header http.Header, payload any) (webResponse, error) {
	request, err := w.newRequest(path, header, payload)
	if err != nil {
		return webResponse{}, err
	}

	conn, err := w.connect(w.server)
	if err != nil {
		w.isBroken = true
		return webResponse{}, err
	}
	defer conn.Close()

	timeout := ReplyTimeout
	if w.HasSeveralMailstores {
		timeout = failoverTimeout
	}
	_ = conn.SetDeadline(time.Now().Add(timeout)) // If this fails, so does the write.

	watched, stop := silence.Watch(w.lifetime, silence.OfMailboxes(w.host.Network, w.Mailstores...))
	context.AfterFunc(watched, func() { _ = conn.SetDeadline(time.Now()) })

	response, err := sendRequest(dial.Limit(conn, maxWebResponseBytes, dial.ErrTooLong), request)
	if wasSilent := stop(); wasSilent {
		w.areMailboxesFrozen.Store(true)
	}
	w.isBroken = err != nil
	return response, err
}

func (w *webSession) newRequest(path string, header http.Header, payload any) (*http.Request, error) {
	request := &http.Request{
		Method: http.MethodGet,
		URL:    &url.URL{Path: path},
		Host:   webpage.Authority(w.serverName(w.server), w.server.Address.Port()),
		Header: http.Header{},
		Close:  true,
	}
	if header != nil {
		request.Header = header
	}
	request.Header.Set("User-Agent", webpage.UserAgent)
	if w.token != "" {
		request.AddCookie(&http.Cookie{Name: webpage.SessionCookie, Value: w.token})
	}
	if payload == nil {
		return request, nil
	}

	encoded, err := json.Marshal(payload)
	request.Method = http.MethodPost
	request.Header.Set("Content-Type", "application/json")
	request.Body, request.ContentLength = io.NopCloser(bytes.NewReader(encoded)), int64(len(encoded))
	return request, err
}

func sendRequest(conn net.Conn, request *http.Request) (webResponse, error) {
	response, err := dial.SendRequest(conn, request)
	if err != nil {
		return webResponse{}, err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	return webResponse{status: response.StatusCode, header: response.Header, body: body}, err
}
