package access

// This file requests the login page as a visitor does, through whatever stands in front of the proxies.

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/model/issuer"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	publicTarget = "public name"

	// publicTimeout is short, because every run waits for it behind a router that does not loop back.
	publicTimeout      = 2 * time.Second
	maxPublicAddresses = 4
	maxPageBytes       = 64 << 10
)

type publicData struct {
	Port uint16
	// Responses holds one for each address that has responded.
	Responses []publicResponse `json:",omitempty"`
}

type publicResponse struct {
	Address     netip.Addr
	Status      int
	Certificate certificate
	// IsLoginPage is set if the page has the title of this proxy's login page.
	IsLoginPage bool `json:",omitempty"`
	// IMAPCertificate is the one that IMAPS presents at the address of a login page.
	IMAPCertificate certificate `json:",omitzero"`
}

// A certificate holds the facts about the one that a server has presented. It is zero without TLS.
type certificate struct {
	Until time.Time
	// IsStaging is set if the issuer is the test environment of a CA, which no client trusts.
	IsStaging  bool `json:",omitempty"`
	IsMisnamed bool `json:",omitempty"`
}

func examineCertificate(conn net.Conn, name string) certificate {
	secured, ok := conn.(*tls.Conn)
	if !ok || len(secured.ConnectionState().PeerCertificates) == 0 {
		return certificate{}
	}

	leaf := secured.ConnectionState().PeerCertificates[0]
	return certificate{
		Until:      leaf.NotAfter.UTC(),
		IsStaging:  issuer.IsStaging(leaf.Issuer.String()),
		IsMisnamed: leaf.VerifyHostname(name) != nil,
	}
}

func publicTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[string], error) {
	name, _ := scope.Topology.WebmailHostname()
	if _, ok := installedNodeWith(scope, platform.ComponentProxy); !ok || name == "" {
		return nil, nil
	}
	return []checks.Target[string]{{Name: publicTarget, Ask: name}}, nil
}

// observePublicName requests the login page from each address of the public name.
func observePublicName(ctx context.Context, host checks.Host, target checks.Target[string]) (publicData, error) {
	if confine.IsConfined(host) {
		return publicData{}, confine.ErrLeftOut
	}

	name := target.Ask
	snapshot, err := provisioning.Read(ctx, host)
	if err != nil {
		return publicData{}, err
	}
	page, _ := host.ReadFile(loginFile) // The request to the proxy itself reports a missing page.

	port := findPublicPort(snapshot, name)
	addresses := resolvePublicName(ctx, host.Network, name)
	responses := make([]publicResponse, len(addresses))

	var requests sync.WaitGroup
	for i, address := range addresses {
		requests.Go(func() {
			responses[i] = requestLoginPage(ctx, host.Network, name, netip.AddrPortFrom(address, port), findTitle(page))
			if responses[i].IsLoginPage {
				responses[i].IMAPCertificate = fetchIMAPCertificate(ctx, host.Network, name, address)
			}
		})
	}
	requests.Wait()

	hasResponded := func(response publicResponse) bool { return response.Status != 0 }
	return publicData{Port: port, Responses: xslices.Filter(responses, hasResponded)}, ctx.Err()
}

// findPublicPort returns the port of the links that Carbonio makes with the name. The default domain may have its own.
func findPublicPort(snapshot *provisioning.Snapshot, name string) uint16 {
	settings := snapshot.Global
	domain, _ := snapshot.Domain(snapshot.Global.Value(provisioning.DefaultDomainName))
	if domain.Has(provisioning.PublicServiceHostname, name) {
		settings = domain.Entry
	}

	port, isSet := settings.Port(provisioning.PublicServicePort)
	if !isSet || settings.Has(provisioning.PublicServiceProtocol, "http") {
		return httpsPort
	}
	return uint16(port)
}

// resolvePublicName returns the addresses that a visitor could use. A name that does not resolve is left to dns.public.
func resolvePublicName(ctx context.Context, network checks.Network, name string) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, publicTimeout)
	defer cancel()

	addresses, _ := network.Lookup(ctx, name)
	addresses = xslices.Filter(addresses, netip.Addr.IsGlobalUnicast)
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses[:min(len(addresses), maxPublicAddresses)]
}

// requestLoginPage returns a response without a status if none arrives. The reason does not matter.
func requestLoginPage(ctx context.Context, network checks.Network, name string, address netip.AddrPort, title string) publicResponse {
	response := publicResponse{Address: address.Addr()}

	_, _ = dial.Endpoint{Address: address, HasTLS: true}.Converse(ctx, network, name, publicTimeout, func(conn net.Conn) error {
		reply, err := dial.SendRequest(conn, newRequest(name, address.Port(), webpage.Login))
		if err != nil {
			return err
		}
		page, err := io.ReadAll(io.LimitReader(reply.Body, maxPageBytes))

		response.Status = reply.StatusCode
		response.Certificate = examineCertificate(conn, name)
		response.IsLoginPage = reply.StatusCode == http.StatusOK && title != "" && findTitle(string(page)) == title
		return err
	})
	return response
}

// fetchIMAPCertificate returns the certificate that mail clients get at a public address, or the zero value if they get none.
// Many a reverse proxy has only webmail, and the router beside it passes the other ports to the server.
func fetchIMAPCertificate(ctx context.Context, network checks.Network, name string, address netip.Addr) (presented certificate) {
	endpoint := dial.Endpoint{Address: netip.AddrPortFrom(address, protocols[logins.IMAP].tlsPort)}

	_, _ = endpoint.Converse(ctx, network, name, publicTimeout, func(conn net.Conn) error {
		secured := dial.UnverifiedTLS(conn, name)
		err := secured.HandshakeContext(ctx)
		presented = examineCertificate(secured, name)
		return err
	})
	return presented
}

var titlePattern = lazyregexp.New(`(?i)<title>([^<]*)</title>`)

// findTitle returns the title of an HTML page, or "". It identifies a page even if a reverse proxy adds to the page.
func findTitle(page string) string {
	if match := titlePattern.FindStringSubmatch(page); match != nil {
		return strings.TrimSpace(match[1])
	}
	return ""
}
