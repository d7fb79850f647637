package access

// This file plans the round trip of each test account. The accounts share the proxies and the MTAs between them, so that each
// node is used once, and not in every combination.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/judge/testaccount"
	"carbonio-check/internal/model/webpage"
	"carbonio-check/internal/probe/confine"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/probe/roundtrip"
	"carbonio-check/internal/read/postqueue"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	smtpPort = 25
	// settingsTimeout limits the wait for LDAP, without which the round trip can do.
	settingsTimeout = 15 * time.Second
)

type tripParams struct {
	// Login has no password on a node that never makes the round trip, so that fleet does not send it there.
	testaccount.Login
	// Position is 0 for the first account of the setting.
	Position int `json:",omitempty"`
	// MustDeliver is set by --mail-flow.
	MustDeliver bool `json:",omitempty"`

	scope        checks.Scope
	accountCount int
}

type tripData struct {
	roundtrip.Data
	// LeftTo is the node that makes the round trip of a fleet run, if this one does not.
	LeftTo string `json:",omitempty"`

	// Mailstore is the account's own. It is empty if that is unknown.
	Mailstore string `json:",omitempty"`
	// InactiveDomain is set if the account's domain is not active.
	InactiveDomain inactiveDomain `json:",omitzero"`
	// HasOutsideDirectory is set if the users of any domain log in through one.
	HasOutsideDirectory bool `json:",omitempty"`
	// LDAPError is set if LDAP did not respond to this node.
	LDAPError *checks.ProbeError `json:",omitempty"`
	// UnsteadyProgram is set if the login was refused while this node's LDAP or mailbox was starting, or had just started.
	UnsteadyProgram string `json:",omitempty"`
	// OnlyLogsIn is set under "outages". The messages in the attempts are then those of the last full run.
	OnlyLogsIn bool `json:",omitempty"`
}

func tripTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[tripParams], error) {
	logins, mustDeliver := testaccount.RoundTripLogins(scope), testaccount.MailFlow.Value(scope)
	self := scope.Node(scope.Self().Node)
	_, isInFleet := roundtrip.InFleet.Value(scope)

	var targets []checks.Target[tripParams]
	for i, login := range logins {
		if isInFleet && !self.Has(platform.ComponentProxy) {
			login.Password = platform.SecretRef{}
		}
		params := tripParams{Login: login, scope: scope, Position: i, MustDeliver: mustDeliver, accountCount: len(logins)}
		targets = append(targets, checks.Target[tripParams]{Name: login.User, Ask: params})
	}
	return targets, nil
}

func observeRoundTrip(ctx context.Context, host checks.Host, target checks.Target[tripParams]) (tripData, error) {
	params, scope := target.Ask, target.Ask.scope
	if other := findOtherTripMaker(ctx, host, scope); other != "" {
		return tripData{LeftTo: other}, nil
	}

	password, err := host.Secret(params.Password)
	if err != nil {
		return tripData{}, fmt.Errorf("could not read the password of %s: %w", params.User, err)
	}

	data, settings := describeAccount(ctx, host, scope, params.User)
	data.OnlyLogsIn = confine.IsConfined(host)

	publicName, _ := scope.Topology.WebmailHostname()
	plan := roundtrip.Plan{
		User:                 params.User,
		Password:             password,
		Self:                 scope.Self().Node,
		PublicName:           publicName,
		Edition:              scope.Edition(),
		FirstRequests:        webpage.FirstRequests(scope.Release, scope.Edition()),
		OnlyLogsIn:           data.OnlyLogsIn,
		HasSeveralMailstores: len(scope.Topology.NodesWith(platform.ComponentMailstore)) > 1,
		HasSeveralMTAs:       len(scope.Topology.NodesWith(platform.ComponentMTA)) > 1,
		Mailstores:           listMailstoreAddresses(scope),
		IsIMAPOffByDefault:   settings.DefaultCOS.Has(provisioning.ImapEnabled, "FALSE"),
		Routes:               routeFinder{params, host, settings, data.Mailstore}.listRoutes(ctx),
	}
	if scope.Node(plan.Self).Has(platform.ComponentMTA) {
		plan.ListQueue = func(ctx context.Context) ([]roundtrip.QueuedMessage, error) {
			return listQueuedMessages(ctx, host, params.User)
		}
	}

	data.Data, err = runInTurn(ctx, host, scope, plan)
	if data.IsRefused {
		data.UnsteadyProgram = findUnsteadyLoginProgram(ctx, host, scope.Node(plan.Self))
	}
	return data, err
}

// runInTurn makes the round trip within the limits of the account.
func runInTurn(ctx context.Context, host checks.Host, scope checks.Scope, plan roundtrip.Plan) (data roundtrip.Data, err error) {
	if scheduler, isSet := roundtrip.Schedule.Value(scope); isSet {
		turn := roundtrip.Turn{User: plan.User, Password: plan.Password, OnlyLogsIn: plan.OnlyLogsIn}
		if plan.Schedule, err = scheduler.Begin(ctx, turn); err != nil {
			return data, err
		}
		defer func() { scheduler.End(turn, data, err == nil) }()
	}
	return roundtrip.Run(ctx, host, plan)
}

// listQueuedMessages returns the queued messages that are only for the address. After an error, they may be only some.
func listQueuedMessages(ctx context.Context, host checks.Host, address string) ([]roundtrip.QueuedMessage, error) {
	const maxMessages = 10_000

	var messages []roundtrip.QueuedMessage
	err := postqueue.List(ctx, host, func(listed postqueue.Message) {
		if len(messages) == maxMessages || len(listed.Recipients) != 1 || !strings.EqualFold(listed.Recipients[0].Address, address) {
			return
		}

		message := roundtrip.QueuedMessage{Arrival: listed.ArrivalTime()}
		if listed.Queue == "deferred" {
			message.Deferral = listed.Recipients[0].Reason
		}
		messages = append(messages, message)
	})
	return messages, err
}

// findOtherTripMaker returns the node that makes the round trip of a fleet run, or "" if that is this one. The nodes cannot
// talk to each other, so it is the first proxy whose machine responds.
func findOtherTripMaker(ctx context.Context, host checks.Host, scope checks.Scope) string {
	if _, isInFleet := roundtrip.InFleet.Value(scope); !isInFleet {
		return ""
	}

	self := scope.Node(scope.Self().Node)
	if !self.Has(platform.ComponentProxy) {
		return "a proxy"
	}
	for _, proxy := range scope.Topology.NodesWith(platform.ComponentProxy) {
		if proxy.Name == self.Name {
			break
		}

		dialCtx, cancel := context.WithTimeout(ctx, replyTimeout)
		contact, _ := dial.Once(dialCtx, host.Network, "tcp", proxy.AddressWithPort(httpsPort)) // An error is no response either.
		cancel()
		if contact.State == peer.Open || contact.State == peer.Refused {
			return proxy.Name
		}
	}
	return ""
}

// describeAccount returns what LDAP holds about the account. The settings are empty if it cannot be read.
func describeAccount(ctx context.Context, host checks.Host, scope checks.Scope, user string) (tripData, *provisioning.Snapshot) {
	var data tripData
	if mailstores := scope.Topology.NodesWith(platform.ComponentMailstore); len(mailstores) == 1 {
		data.Mailstore = mailstores[0].Name
	}

	ctx, cancel := context.WithTimeout(ctx, settingsTimeout)
	defer cancel()
	settings, err := provisioning.Read(confine.ForOptionalStep(ctx), host)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, confine.ErrLeftOut) {
			data.LDAPError = dial.OptionalError(err)
		}
		return data, &provisioning.Snapshot{}
	}

	for _, account := range settings.SystemAccounts {
		if mailstore := scope.Node(strings.ToLower(account.MailHost)); strings.EqualFold(account.Address, user) &&
			mailstore.Has(platform.ComponentMailstore) {
			data.Mailstore = mailstore.Name
		}
	}

	_, name, _ := strings.Cut(user, "@")
	if domain, exists := settings.Domain(name); exists && domain.Status() != provisioning.Active {
		data.InactiveDomain = inactiveDomain{Name: domain.Name, Status: domain.Status()}
	}
	data.HasOutsideDirectory = slices.ContainsFunc(settings.Domains, usesOutsideDirectory)
	return data, settings
}

// A routeFinder finds the routes of one account.
type routeFinder struct {
	tripParams
	host      checks.Host
	settings  *provisioning.Snapshot
	mailstore string
}

// listRoutes returns the routes in the order of their logins. That of webmail comes first, because it is refused without
// delay, and with the best reason.
func (f routeFinder) listRoutes(ctx context.Context) []roundtrip.Route {
	var routes []roundtrip.Route
	for _, way := range []roundtrip.Way{roundtrip.Webmail, roundtrip.IMAP, roundtrip.Submission, roundtrip.Port25} {
		// Other checks report a node without an address.
		nodes := xslices.Filter(f.scope.Topology.NodesWith(ways[way].component), func(node platform.Node) bool { return node.Address.IsValid() })
		own, spares := share(nodes, f.Position, f.accountCount)

		for _, node := range own {
			routes = append(routes, f.findRoute(ctx, way, node))
		}
		if len(spares) > 0 && way != roundtrip.Port25 {
			spare := f.findRoute(ctx, way, spares[0])
			spare.IsSpare = true
			routes = append(routes, spare)
		}
	}
	return routes
}

// share returns the nodes that fall to the account at a position, and the others. Each account gets a node, and each node an
// account.
func share(nodes []platform.Node, position, accountCount int) (own, others []platform.Node) {
	for i, node := range nodes {
		if i%accountCount == position || i == position%len(nodes) && accountCount > len(nodes) {
			own = append(own, node)
		} else {
			others = append(others, node)
		}
	}
	return own, others
}

func (f routeFinder) findRoute(ctx context.Context, way roundtrip.Way, node platform.Node) roundtrip.Route {
	route := roundtrip.Route{Way: way, Node: node.Name}

	mailstoreSwitches := joinIfAllOff(f.entryOf(f.mailstore), provisioning.ImapServerEnabled, provisioning.ImapSSLServerEnabled)
	if way == roundtrip.IMAP && mailstoreSwitches != "" {
		route.Switch = roundtrip.Switch{Owner: roundtrip.OfMailstore, Attributes: mailstoreSwitches}
		return route
	}

	route.Endpoints = f.listEndpoints(ctx, way, node)
	if way == roundtrip.IMAP && len(route.Endpoints) == 0 {
		route.Switch = roundtrip.Switch{Owner: roundtrip.OfProxy, Attributes: findIMAPSwitch(f.entryOf(node.Name))}
	}
	return route
}

// listEndpoints returns the ports of a way on a node, the usual one first. There are none if the way is switched off.
func (f routeFinder) listEndpoints(ctx context.Context, way roundtrip.Way, node platform.Node) []dial.Endpoint {
	at := func(port uint16, hasTLS bool) dial.Endpoint {
		return dial.Endpoint{Address: netip.AddrPortFrom(node.Address, port), HasTLS: hasTLS}
	}

	switch way {
	case roundtrip.Port25:
		return []dial.Endpoint{at(smtpPort, false)}
	case roundtrip.Submission:
		return []dial.Endpoint{at(protocols[logins.Submission].plainPort, false), at(protocols[logins.Submission].tlsPort, true)}
	case roundtrip.Webmail, roundtrip.IMAP:
	}
	if endpoints, isKnown := f.findInLocalNginx(ctx, way, node); isKnown {
		return endpoints
	}

	proxy := f.entryOf(node.Name)
	var endpoints []dial.Endpoint
	add := func(attribute provisioning.Attribute, usual uint16, hasTLS bool, switches ...provisioning.Attribute) {
		if port, isSet := proxy.Port(attribute); isSet {
			usual = uint16(port)
		}
		if !slices.ContainsFunc(switches, func(name provisioning.Attribute) bool { return proxy.Has(name, "FALSE") }) {
			endpoints = append(endpoints, at(usual, hasTLS))
		}
	}

	switch {
	case way == roundtrip.IMAP:
		add(provisioning.ImapSSLProxyBindPort, protocols[logins.IMAP].tlsPort, true,
			provisioning.ReverseProxyMailEnabled, provisioning.ReverseProxyMailImapsEnabled)
		add(provisioning.ImapProxyBindPort, protocols[logins.IMAP].plainPort, false,
			provisioning.ReverseProxyMailEnabled, provisioning.ReverseProxyMailImapEnabled)
	case !proxy.Has(provisioning.ReverseProxyMailMode, "http"):
		add(provisioning.MailSSLProxyPort, httpsPort, true)
	}
	return endpoints
}

// findInLocalNginx returns the endpoints in nginx's configuration, if the node is this one, and that can be read.
func (f routeFinder) findInLocalNginx(ctx context.Context, way roundtrip.Way, node platform.Node) (_ []dial.Endpoint, isKnown bool) {
	if node.Name != f.scope.Self().Node {
		return nil, false
	}

	own, addressErr := listOwnAddresses(f.host, node.Address)
	config, configErr := readNginxConfig(ctx, f.host, nginxConfigPath)
	if addressErr != nil || configErr != nil {
		return nil, false
	}

	if way == roundtrip.IMAP {
		endpoints := config.findIMAP(own)
		hasTLS := func(endpoint dial.Endpoint) bool { return endpoint.HasTLS }
		return slices.Concat(xslices.Filter(endpoints, hasTLS), slices.DeleteFunc(slices.Clone(endpoints), hasTLS)), true
	}
	if server, endpoint := config.findWebmail(publicNameOf(f.scope, node), own); server != nil {
		return []dial.Endpoint{endpoint}, true
	}
	return nil, true
}

// entryOf returns a node's entry in LDAP, which has no values if it is unknown.
func (f routeFinder) entryOf(node string) provisioning.Entry {
	for _, entry := range slices.Concat([]provisioning.Entry{f.settings.Server}, f.settings.Peers) {
		if strings.EqualFold(entry.Name, node) {
			return entry
		}
	}
	return provisioning.Entry{}
}
