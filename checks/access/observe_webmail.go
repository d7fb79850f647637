package access

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/read/errorlines"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// mailboxPath is passed to a mailbox, which returns 200 if it reaches its database, and 500 if not (HealthServlet.java in
// carbonio-mailbox).
const mailboxPath = "/service/health/ready"

const (
	httpsPort = 443
	// sessionCookie holds no token. It is sent only for the web client, so no mailbox sees it.
	sessionCookie = webpage.SessionCookie + "=none"
	// mailboxTimeout leaves nginx the time to give up on one dead mailstore.
	mailboxTimeout = 30 * time.Second
)

type webmailParams struct {
	// PublicName is the name in SNI and in the Host header.
	PublicName string
	Address    netip.Addr `json:",omitzero"`

	mailstores    []netip.Addr
	firstRequests []webpage.Request
}

type webmailData struct {
	Endpoint dial.Endpoint
	// ConfigError is set if nginx's configuration could not be read. Endpoint is then Carbonio's default.
	ConfigError *checks.ProbeError `json:",omitempty"`
	// IsUnconfigured is set if the configuration has no server for webmail. Endpoint is then Carbonio's default.
	IsUnconfigured bool `json:",omitempty"`

	Login webResponse
	// WebRoot holds where the path of webmail's files leads. It is examined only if the login page or the web client is forbidden.
	WebRoot permissions.Target `json:",omitzero"`
	// Client and Mailbox are zero if the request for the login page got no response.
	Client  webResponse `json:",omitzero"`
	Mailbox webResponse `json:",omitzero"`
	// FirstRequests holds the responses to what the pages request first, by path.
	FirstRequests map[string]webResponse `json:",omitempty"`
	// HasOutsideLogin is set if the start page sends browsers to another login page than Carbonio's.
	HasOutsideLogin bool `json:",omitempty"`
}

func (d webmailData) isCertain() bool {
	responses := slices.AppendSeq([]webResponse{d.Login, d.Client, d.Mailbox}, maps.Values(d.FirstRequests))
	return !slices.ContainsFunc(responses, func(response webResponse) bool { return response.Contact.HasTimedOut() })
}

// A webResponse is the result of one request.
type webResponse struct {
	dial.Outcome
	// Status is zero if there was no response.
	Status int `json:",omitempty"`
	// IsRestricted is set if a rule in nginx's configuration explains the result.
	IsRestricted bool `json:",omitempty"`
	// ErrorLines holds the last error that nginx has logged for a request that failed.
	ErrorLines errorlines.Lines `json:"error_lines,omitempty"`
	// Certificate is recorded only for the login page.
	Certificate certificate `json:",omitzero"`

	location *url.URL
}

func webmailTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[webmailParams], error) {
	node, ok := installedNodeWith(scope, platform.ComponentProxy)
	if !ok {
		return nil, nil
	}

	params := webmailParams{
		PublicName:    publicNameOf(scope, node),
		Address:       node.Address,
		mailstores:    listMailstoreAddresses(scope),
		firstRequests: webpage.FirstRequests(scope.Release, scope.Edition()),
	}
	return []checks.Target[webmailParams]{{Name: node.Name, Node: node.Name, Ask: params}}, nil
}

// publicNameOf returns the public name of webmail, or the proxy's own name if that is unknown.
func publicNameOf(scope checks.Scope, proxy platform.Node) string {
	name, _ := scope.Topology.WebmailHostname()
	return cmp.Or(name, proxy.Name)
}

func listMailstoreAddresses(scope checks.Scope) []netip.Addr {
	return xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore), func(node platform.Node) netip.Addr { return node.Address })
}

// observeWebmail requests the login page, the web client, a path of the mailbox, what the pages request first, and the
// start page from the local nginx.
func observeWebmail(ctx context.Context, host checks.Host, target checks.Target[webmailParams]) (webmailData, error) {
	own, err := listOwnAddresses(host, target.Ask.Address)
	if err != nil {
		return webmailData{}, err
	}

	site := website{host: host, name: target.Ask.PublicName, mailstores: target.Ask.mailstores}
	site.config, err = readNginxConfig(ctx, host, nginxConfigPath)
	site.server, site.endpoint = site.config.findWebmail(site.name, own)

	var data webmailData
	if !errors.Is(err, fs.ErrNotExist) {
		data.ConfigError = dial.OptionalError(err)
	}
	if site.server == nil {
		data.IsUnconfigured = err == nil
		site.server = &nginxServer{}
		site.endpoint = dial.Endpoint{Address: netip.AddrPortFrom(own.primary, httpsPort), HasTLS: true}
	}
	data.Endpoint = site.endpoint

	if data.Login, err = site.get(ctx, webpage.Login, replyTimeout); err != nil || data.Login.State != peer.Open {
		return data, err
	}
	if data.Client, err = site.get(ctx, webpage.Client, replyTimeout); err != nil {
		return data, err
	}
	if data.Login.Status == http.StatusForbidden || data.Client.Status == http.StatusForbidden {
		data.WebRoot = permissions.Observe(host.Files, webRoot)
	}
	if data.Mailbox, err = site.get(ctx, mailboxPath, mailboxTimeout); err != nil {
		return data, err
	}

	if data.Mailbox.Status == http.StatusOK {
		if data.FirstRequests, err = site.getAll(ctx, target.Ask.firstRequests); err != nil {
			return data, err
		}
	}

	start, err := site.get(ctx, webpage.Start, replyTimeout)
	data.HasOutsideLogin = start.location != nil && !webpage.IsOwn(start.location)
	return data, err
}

// A website is webmail on the local nginx.
type website struct {
	host     checks.Host
	name     string
	config   nginxConfig
	server   *nginxServer
	endpoint dial.Endpoint
	// mailstores are those to which nginx passes requests.
	mailstores []netip.Addr
}

// get requests a path on a new connection, and looks for the reason if that fails.
func (w website) get(ctx context.Context, path string, timeout time.Duration) (webResponse, error) {
	log := markNginxLog(w.host)

	watched, stop := silence.Watch(ctx, silence.OfMailboxes(w.host.Network, w.mailstores...))
	defer stop()

	var response webResponse
	var err error
	response.Outcome, err = w.endpoint.Converse(watched, w.host.Network, w.name, timeout, func(conn net.Conn) error {
		return w.exchange(conn, path, &response)
	})
	if err != nil || response.Status > 0 && response.Status < http.StatusBadRequest {
		return response, err
	}

	logged := log.readErrorsFor(ctx, w.host, path)
	if line := cmp.Or(logged.ofRequest, logged.ofServer); line != "" {
		response.ErrorLines = errorlines.Last(ctx, w.host, []string{line})
	}

	status := response.Status
	if response.State == peer.HungUp {
		status = statusHangUp
	}

	// A rule may be meant for other clients, so the error that nginx has logged for this request outweighs it.
	response.IsRestricted = strings.Contains(logged.ofRequest, "access forbidden by rule") ||
		logged.ofRequest == "" && w.config.hasRuleFor(w.server, path, status)
	return response, nil
}

func (w website) getAll(ctx context.Context, requests []webpage.Request) (map[string]webResponse, error) {
	responses := map[string]webResponse{}
	for _, request := range requests {
		response, err := w.get(ctx, request.Path, replyTimeout)
		if err != nil {
			return nil, err
		}
		responses[request.Path] = response
	}
	return responses, nil
}

// exchange sends the request, and records the status and the target of a redirect. It does not read the body.
func (w website) exchange(conn net.Conn, path string, response *webResponse) error {
	request := newRequest(w.name, w.endpoint.Address.Port(), path)
	if path == webpage.Client {
		request.Header.Set("Cookie", sessionCookie)
	}

	reply, err := dial.SendRequest(conn, request)
	if err != nil {
		return err
	}

	response.Status = reply.StatusCode
	response.location, _ = reply.Location() // A response without a valid location is no redirect.
	if path == webpage.Login {
		response.Certificate = examineCertificate(conn, w.name)
	}
	return nil
}
