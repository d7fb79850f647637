package access

// This file queries the route lookup as nginx does before each IMAP login (ngx_zm_lookup.c in Carbonio's nginx).
// The handler is NginxLookupExtension.java in carbonio-mailbox. It verifies no password, ignores the status of the
// account and of its domain, and does not contact the account's mailstore.

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/silence"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	lookupConfigPath = "/opt/zextras/conf/nginx/includes/nginx.conf.zmlookup"

	// lookupTimeout is as long as nginx waits by default (zimbraReverseProxyRouteLookupTimeout).
	lookupTimeout     = 15 * time.Second
	maxLookupHandlers = 100
	// missingAccount is looked up if no system account is suitable. The handler must still search LDAP for it.
	missingAccount = "carbonio-check@carbonio-check.invalid"
)

type routesParams struct {
	Address    netip.Addr `json:",omitzero"`
	Mailstores []string   `json:",omitempty"`
}

type routesData struct {
	// Handlers is empty if nginx is configured without IMAP or without a route lookup.
	Handlers []lookupHandler `json:",omitempty"`
}

func (d routesData) isCertain() bool {
	return !slices.ContainsFunc(d.Handlers, func(handler lookupHandler) bool { return handler.Contact.HasTimedOut() })
}

// A lookupHandler is the result of a query at one address in nginx's configuration.
type lookupHandler struct {
	Address netip.AddrPort
	dial.Outcome
	Works bool `json:",omitempty"`
	// Refusal describes the response of a handler that does not work. It names no account.
	Refusal       string `json:",omitempty"`
	HasAuthStatus bool   `json:",omitempty"`
}

func routesTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[routesParams], error) {
	node, ok := installedNodeWith(scope, platform.ComponentProxy)
	if !ok {
		return nil, nil
	}

	mailstores := xslices.Map(scope.Topology.NodesWith(platform.ComponentMailstore), func(n platform.Node) string { return n.Name })
	params := routesParams{Address: node.Address, Mailstores: mailstores}
	return []checks.Target[routesParams]{{Name: routesTarget(node.Name), Node: node.Name, Ask: params}}, nil
}

// observeRoutes looks up one account at each of nginx's handlers.
func observeRoutes(ctx context.Context, host checks.Host, target checks.Target[routesParams]) (routesData, error) {
	urls, err := listLookupHandlers(ctx, host)
	if err != nil || len(urls) == 0 {
		return routesData{}, err
	}
	if !target.Ask.Address.IsValid() {
		return routesData{}, checks.ErrNoAddress
	}
	query := routeQuery{routesParams: target.Ask, account: chooseAccount(ctx, host, target.Ask.Mailstores)}

	handlers := make([]lookupHandler, len(urls))
	errs := make([]error, len(urls))
	var queries sync.WaitGroup
	for i, handlerURL := range urls {
		queries.Go(func() { handlers[i], errs[i] = query.sendTo(ctx, host.Network, handlerURL) })
	}
	queries.Wait()

	return routesData{Handlers: handlers}, cmp.Or(errs...)
}

// listLookupHandlers returns the URLs in zm_lookup_handlers, or none if nginx serves no IMAP.
func listLookupHandlers(ctx context.Context, host checks.Host) ([]string, error) {
	config, err := readNginxConfig(ctx, host, nginxConfigPath)
	servesIMAP := slices.ContainsFunc(config.servers, func(server *nginxServer) bool { return server.servesIMAP })
	if servesIMAP && len(config.lookupHandlers) == 0 {
		config, err = readNginxConfig(ctx, host, lookupConfigPath)
	}

	if !servesIMAP && err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return config.lookupHandlers[:min(len(config.lookupHandlers), maxLookupHandlers)], err
}

// chooseAccount returns a system account that must have a route. One that was left on a removed mailstore has none.
func chooseAccount(ctx context.Context, host checks.Host, mailstores []string) string {
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return missingAccount
	}

	for _, account := range snapshot.SystemAccounts {
		isItsMailstore := func(name string) bool { return strings.EqualFold(name, account.MailHost) }
		if slices.ContainsFunc(mailstores, isItsMailstore) && shell.IsPlain(account.Address) && !strings.Contains(account.Address, "%") {
			return account.Address
		}
	}
	return missingAccount
}

type routeQuery struct {
	routesParams
	account string
}

func (q routeQuery) sendTo(ctx context.Context, network checks.Network, handlerURL string) (lookupHandler, error) {
	location, handlerEndpoint, err := resolveHandler(ctx, network, handlerURL)
	if err != nil {
		return lookupHandler{}, err
	}

	request := newRequest(location.Hostname(), handlerEndpoint.Address.Port(), location.Path)
	request.Header.Set("Auth-Method", "passwd")
	request.Header.Set("Auth-User", q.account)
	request.Header.Set("Auth-Protocol", "imap")
	request.Header.Set("Auth-Login-Attempt", "1")
	request.Header.Set("Client-IP", q.Address.String())
	request.Header.Set("X-Proxy-IP", q.Address.String())

	ctx, stop := silence.Watch(ctx, silence.OfMailboxes(network, handlerEndpoint.Address.Addr()))
	defer stop()

	handler := lookupHandler{Address: handlerEndpoint.Address}
	handler.Outcome, err = handlerEndpoint.Converse(ctx, network, "", lookupTimeout, func(conn net.Conn) error {
		reply, err := dial.SendRequest(conn, request)
		if err != nil {
			return err
		}

		status := reply.Header.Get("Auth-Status")
		handler.Works = q.isAnsweredBy(status)
		if !handler.Works {
			handler.HasAuthStatus = status != ""
			handler.Refusal = cmp.Or(withoutAccount(status), "HTTP "+strconv.Itoa(reply.StatusCode))
		}
		return nil
	})
	return handler, err
}

// resolveHandler returns the parts of a URL in zm_lookup_handlers. Carbonio writes addresses, but nginx accepts names.
func resolveHandler(ctx context.Context, network checks.Network, handlerURL string) (*url.URL, dial.Endpoint, error) {
	if !strings.Contains(handlerURL, "://") {
		handlerURL = "http://" + handlerURL
	}
	location, err := url.Parse(handlerURL)
	if err != nil {
		return nil, dial.Endpoint{}, errInvalidHandler
	}
	port, err := strconv.ParseUint(location.Port(), 10, 16)
	if err != nil {
		return nil, dial.Endpoint{}, errInvalidHandler
	}

	address, err := netip.ParseAddr(location.Hostname())
	if err != nil {
		addresses, err := network.Lookup(ctx, location.Hostname())
		if len(addresses) == 0 {
			return nil, dial.Endpoint{}, cmp.Or(err, errInvalidHandler)
		}
		address = addresses[0]
	}
	return location, dial.Endpoint{Address: netip.AddrPortFrom(address, uint16(port)), HasTLS: location.Scheme == "https"}, nil
}

var errInvalidHandler = errors.New("zm_lookup_handlers has a URL without a valid host and port")

// isAnsweredBy reports whether an Auth-Status shows that the handler has searched LDAP, with the expected result.
func (q routeQuery) isAnsweredBy(status string) bool {
	return status == "OK" ||
		q.account == missingAccount && strings.HasPrefix(status, "user not found") ||
		// The name of the account's mailstore does not resolve, which leaves the users of the others a route.
		len(q.Mailstores) > 1 && strings.HasPrefix(status, "java.net.UnknownHostException") ||
		// The domain admits only some clients (zimbraDomainAllowedIPs).
		strings.HasSuffix(status, "is not allowed on this domain")
}

// withoutAccount returns the start of an Auth-Status. The details after a colon may name the account, and so may a word.
func withoutAccount(status string) string {
	summary, _, _ := strings.Cut(status, ":")
	words := slices.DeleteFunc(strings.Fields(summary), func(word string) bool { return strings.Contains(word, "@") })
	return checks.TruncateErrorDetail(strings.Join(words, " "))
}
