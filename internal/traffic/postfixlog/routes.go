package postfixlog

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"carbonio-check/internal/traffic/delivery"
)

// A RouteKind says where failed mail was going. Observations store the values, so they must not change.
type RouteKind string

// These are the kinds of routes.
const (
	RouteMailstore   RouteKind = "mailstore"
	RouteFilter      RouteKind = "filter"
	RouteRelay       RouteKind = "relay"       // the server in relayhost
	RouteOtherRelay  RouteKind = "other-relay" // a relay for some senders or domains
	RouteHosted      RouteKind = "hosted"      // mail for the platform's domains that Postfix passes to no server
	RouteTransport   RouteKind = "transport"   // other mail that Postfix, or a script, passes to no server
	RouteOwnMail     RouteKind = "own-mail"    // the mail that the platform's nodes submit
	RouteSubmission  RouteKind = "submission"  // the mail that clients submit after a login
	RouteFromOutside RouteKind = "outside"     // the mail that outside clients and gateways submit
	RouteStoppedIn   RouteKind = "stopped-in"  // mail from outside that a filter or a rule has stopped
	RouteStoppedOut  RouteKind = "stopped-out" // the same for the users' own mail
	RouteInternet    RouteKind = "internet"    // all other mail servers together
	RouteProvider    RouteKind = "provider"
)

// IsToOneServer reports whether a route of this kind leads to one mailstore, filter or relay.
func (k RouteKind) IsToOneServer() bool {
	return k == RouteMailstore || k == RouteFilter || k == RouteRelay || k == RouteOtherRelay
}

// A route is a kind of route with the name of one server, domain or provider.
type route struct {
	kind RouteKind
	name string
}

// scriptRoute is that of the users' mail through a command. Forwarded mail and bounces may pass it by, so they do not end its failures.
var scriptRoute = route{RouteTransport, pipeService}

// key returns the route's name in [mark.Attempts]. A provider is given by a short hash, because an observation must not
// list whom the users write to.
func (r route) key() string {
	if r.kind == RouteProvider {
		return fmt.Sprintf("%s %.3x", r.kind, sha256.Sum256([]byte(r.name)))
	}
	return strings.TrimSpace(string(r.kind) + " " + r.name)
}

// These tell apart the refusals of outside clients and of gateways. Mail from a gateway does not show that others get in.
const (
	originOutside = "outside"
	originGateway = "gateway"
)

func originOf(message *tracedMessage) string {
	if message.client == trustedClient {
		return originGateway
	}
	return originOutside
}

// These tell apart the refusals of mail for the platform and for others, because a rule may hit only one of the two.
const (
	directionLocal = "local"
	directionOut   = "out"
)

// routeTo returns the route to a server, which the given Postfix service has contacted.
func routeTo(hop delivery.Hop, service, relayHost string) route {
	isFilterPort := delivery.FilterOnPort(hop.Port) != nil

	switch {
	case hop.Port == delivery.LMTPPort, service == "lmtp" && !hop.Address.IsLoopback() && !isFilterPort:
		return route{RouteMailstore, hop.Endpoint()}
	case hop.IsRelayHost(relayHost) && !isFilterPort:
		return route{RouteRelay, ""}
	case hop.Port == delivery.SMTPPort, hop.Port == 0:
		return route{RouteInternet, ""}
	case hop.MayBeFilter():
		return route{RouteFilter, hop.Endpoint()}
	}
	return route{RouteOtherRelay, hop.Endpoint()}
}
