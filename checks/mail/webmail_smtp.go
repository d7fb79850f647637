package mail

// This file greets the SMTP servers through which the mailbox sends the mail that users write in webmail. A domain's own
// host and port each come before the mailstore's. The mailbox tries the hosts in random order until it can connect to one
// (JMSession.java and MailSender.java in carbonio-mailbox).

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/delivery"
	"carbonio-check/internal/words/errortext"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

const (
	maxSMTPRoutes = 8
	maxSMTPHosts  = 4

	// By default the mailbox sends to its sidecar, which passes the connection on to port 25 of any MTA
	// (carbonio-mailbox.hcl in carbonio-mailbox).
	sidecarHost     = "127.78.0.7"
	sidecarSMTPPort = 20025
	// sidecarAttempts allows for the minute in which the sidecar still takes turns with an MTA that has stopped.
	sidecarAttempts = 3
)

// An smtpRoute is a port and the hosts to which the mailbox sends the mail of some domains.
type smtpRoute struct {
	// Domain is the first domain that has this route. It is empty for the mailstore's own route.
	Domain  string       `json:"domain,omitempty"`
	Port    int          `json:"port"`
	Servers []smtpServer `json:"servers"`
}

// An smtpServer is one host of a route, with its reply to EHLO.
type smtpServer struct {
	Host string `json:"host"`
	peer.Contact
	Refusal       string            `json:"refusal,omitempty"`
	IsUnknownName bool              `json:"is_unknown_name,omitempty"`
	ProbeErr      checks.ProbeError `json:"probe_err,omitzero"`
}

func (s smtpServer) responds() bool { return s.State == peer.Open && s.Refusal == "" }

func observeWebmailSMTP(ctx context.Context, host checks.Host, _ targetWithoutParams) ([]smtpRoute, error) {
	settings, err := provisioning.Read(ctx, host)
	if err != nil {
		return nil, err
	}
	routes := listSMTPRoutes(settings)

	var sessions sync.WaitGroup
	for _, route := range routes {
		for i := range route.Servers {
			sessions.Go(func() { route.Servers[i].greet(ctx, host.Network, route.Port, settings.Server.Name) })
		}
	}
	sessions.Wait()

	// If the probe ran out of time, a silent server did not get its full timeout and must not be blamed.
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return routes, nil
}

// listSMTPRoutes returns the different routes of the domains whose users can log in.
func listSMTPRoutes(settings *provisioning.Snapshot) []smtpRoute {
	domains := xslices.Filter(settings.Domains, func(domain provisioning.Domain) bool {
		return domain.Status() == provisioning.Active && !domain.IsAlias() && domain.HasUsers != cluster.No
	})
	if len(domains) == 0 {
		domains = []provisioning.Domain{{}} // This one has no values of its own.
	}

	routes := []smtpRoute{}
	for _, domain := range domains {
		var route smtpRoute
		sourceOf := func(attribute provisioning.Attribute) provisioning.Entry {
			if domain.Value(attribute) == "" {
				return settings.Server
			}
			route.Domain = domain.Name
			return domain.Entry
		}

		route.Port, _ = sourceOf(provisioning.SMTPPort).Port(provisioning.SMTPPort)
		hosts := xslices.SortedUnique(slices.Clone(sourceOf(provisioning.SMTPHostname).Values(provisioning.SMTPHostname)))
		route.Servers = xslices.Map(hosts[:min(len(hosts), maxSMTPHosts)], func(host string) smtpServer { return smtpServer{Host: host} })

		isListed := slices.ContainsFunc(routes, func(other smtpRoute) bool {
			return other.Port == route.Port && slices.Equal(other.Servers, route.Servers) && (other.Domain == "") == (route.Domain == "")
		})
		if !isListed && route.Port != 0 && len(hosts) > 0 && (len(routes) < maxSMTPRoutes-1 || route.Domain == "") {
			routes = append(routes, route)
		}
	}
	return routes
}

// greet sends EHLO and QUIT, and records the outcome in s.
func (s *smtpServer) greet(ctx context.Context, network checks.Network, port int, hostname string) {
	handshake := func(ctx context.Context, conn net.Conn) (contact peer.Contact, err error) {
		client, err := newSMTPClient(conn)
		if err == nil {
			err = client.Hello(hostname)
			_ = client.Quit() // The outcome is already known, so an error is ignored.
		}
		contact, s.Refusal, err = classifySMTPError(ctx, err)
		return contact, err
	}

	var err error
	for range sidecarAttempts {
		s.Contact, err = dialAndHandshakeWithin(ctx, acceptanceTimeout, network.Dial, "tcp", s.endpoint(port), handshake)
		if s.Host != sidecarHost || s.State != peer.HungUp {
			break
		}
	}

	if lookupErr, isLookup := errors.AsType[*net.DNSError](err); isLookup && lookupErr.IsNotFound {
		s.IsUnknownName = true
		return
	}
	s.ProbeErr = checks.ClassifyError(err)
}

func (s smtpServer) endpoint(port int) string { return net.JoinHostPort(s.Host, strconv.Itoa(port)) }

// describeFailure returns the server with what went wrong, such as "mta1.example.com:2525 refuses connections".
func (s smtpServer) describeFailure(port int) checks.Text {
	switch {
	case s.IsUnknownName:
		return checks.Textf("%s does not resolve", s.Host)
	case s.Refusal != "":
		return checks.Textf("%s refuses the session (%s)", s.endpoint(port), errortext.Quote(s.Refusal))
	}
	return checks.Textf("%s %s", s.endpoint(port), s.Contact)
}

// judgeWebmailSMTP returns a finding for each route of a mailstore.
func judgeWebmailSMTP(scope checks.Scope, result checks.LocalResult[[]smtpRoute]) []checks.Finding {
	judge := smtpRouteJudge{scope: scope, basis: result, mailstore: result.Target.Name}
	routes, ok := result.Data()

	switch {
	case !ok:
		return []checks.Finding{mailstoreCheck.UnknownFromProbe(result, judge.target()).CausedBy(address.LDAP(judge.mailstore))}
	case len(routes) == 0:
		return []checks.Finding{mailstoreCheck.Skip(result, judge.target(), "LDAP has no zimbraSmtpHostname or no zimbraSmtpPort")}
	}

	return xslices.Map(routes, func(route smtpRoute) checks.Finding {
		judge.smtpRoute = route
		return judge.judge(len(routes) == 1)
	})
}

// smtpRouteJudge judges one route of a mailstore.
type smtpRouteJudge struct {
	smtpRoute
	scope     checks.Scope
	basis     checks.Basis
	mailstore string
}

func (j smtpRouteJudge) target() string {
	if j.Domain == "" {
		return checks.ServiceTarget("SMTP", j.mailstore)
	}
	return checks.ServiceTarget("SMTP for "+j.Domain, j.mailstore)
}

func (j smtpRouteJudge) judge(isOnlyRoute bool) checks.Finding {
	failed := xslices.Filter(j.Servers, func(server smtpServer) bool { return !server.responds() })
	if len(failed) == 0 {
		endpoints := xslices.Map(j.Servers, func(server smtpServer) string { return server.endpoint(j.Port) })
		return mailstoreCheck.Pass(j.basis, j.target(), "the mailbox can connect to %s to send mail", strings.Join(endpoints, " and "))
	}
	if i := slices.IndexFunc(failed, func(server smtpServer) bool { return server.ProbeErr != checks.ProbeError{} }); i >= 0 {
		return mailstoreCheck.CouldNotCheck(j.basis, j.target(), "%s", failed[i].ProbeErr).CausedBy(checks.ResolversRef(j.mailstore))
	}

	webmail := checks.Textf("webmail on %s", j.mailstore)
	if j.Domain != "" {
		webmail = checks.Textf("%s for %s", webmail, j.Domain)
	}
	reason := failed[0].describeFailure(j.Port)
	leadsToPostfix := slices.ContainsFunc(failed, j.leadsToPostfix)

	finding := mailstoreCheck.Fail(j.basis, j.target(), "%s cannot send mail, because its SMTP server %s", webmail, reason)
	finding = headline.Mark(finding, "webmail cannot send mail", "webmail can send mail again")
	switch {
	case len(failed) < len(j.Servers):
		finding = mailstoreCheck.Warn(j.basis, j.target(), "%s has lost one of its SMTP servers, because %s", webmail, reason)
		finding = headline.Mark(finding, "webmail lost an SMTP server", "webmail has its SMTP servers again")
		finding.MayBeConsequence = true
	case leadsToPostfix && isOnlyRoute:
		finding = finding.Shows(webmailBrokenAt(j.mailstore, "webmail cannot send mail"))
	case isOnlyRoute:
		finding = finding.Shows(webmailCannotSend(j.mailstore, "webmail cannot send mail")...)
	default:
		finding = finding.Shows(mailServices{userservice.Webmail, userservice.OutgoingMail}.degraded("webmail cannot send for some domains")...)
	}

	for _, server := range failed {
		finding = finding.CausedBy(j.causes(server)...)
	}
	return finding.WithRemedy(j.remedy(failed[0]))
}

func (j smtpRouteJudge) isSidecar(server smtpServer) bool {
	return server.Host == sidecarHost && j.Port == sidecarSMTPPort
}

// leadsToPostfix reports whether the server is a usual way to one of the platform's MTAs.
func (j smtpRouteJudge) leadsToPostfix(server smtpServer) bool {
	return j.isSidecar(server) || j.Port == smtpPort && j.nodeOf(server).Has(platform.ComponentMTA)
}

// nodeOf returns the node that a host stands for, or the zero value.
func (j smtpRouteJudge) nodeOf(server smtpServer) platform.Node {
	if isLoopbackEndpoint(server.endpoint(j.Port)) {
		return j.scope.Node(j.mailstore)
	}
	ip, _ := netip.ParseAddr(server.Host) // A name has no address here.
	return findNode(j.scope, delivery.Hop{Name: server.Host, Address: ip})
}

// causes returns the findings that would explain the failure of a server. A port that no program owns has none.
func (j smtpRouteJudge) causes(server smtpServer) []checks.FindingRef {
	node := j.nodeOf(server).Name
	switch {
	case server.IsUnknownName && node == "":
		return []checks.FindingRef{checks.ResolversRef(j.mailstore)}
	case server.IsUnknownName:
		return append(checks.AddressRefs(node), checks.ResolversRef(j.mailstore))
	case j.isSidecar(server):
		return j.sidecarCauses(server)
	case node == "":
		return []checks.FindingRef{checks.DefaultRouteRef(j.mailstore)}
	case j.Port == smtpPort:
		return []checks.FindingRef{address.Port(node, smtpPort), acceptanceCheck.Ref(node), nodeUnitsRef(node)}
	}
	return []checks.FindingRef{address.Port(node, j.Port)}
}

func (j smtpRouteJudge) sidecarCauses(server smtpServer) []checks.FindingRef {
	causes := []checks.FindingRef{programs.MailboxSidecar.Ref(j.mailstore), nodeUnitsRef(j.mailstore)}

	// A sidecar that takes the connection closes it if it reaches no MTA.
	if server.State != peer.Refused {
		for _, mta := range j.scope.Topology.NodesWith(platform.ComponentMTA) {
			causes = append(causes,
				address.Port(mta.Name, smtpPort), acceptanceCheck.Ref(mta.Name), checks.UnitRef("carbonio-mta-sidecar", mta.Name))
		}

		// A node that has lost this package no longer counts itself as an MTA.
		causes = append(causes, fault.NoPackage.Of(string(platform.ComponentMTA), j.mailstore).Ref())
	}
	return append(causes, checks.MeshAgentRef(j.mailstore))
}

func (j smtpRouteJudge) remedy(server smtpServer) checks.Remedy {
	show, modify, owner := "gs", "ms", j.mailstore
	if j.Domain != "" {
		show, modify, owner = "gd", "md", j.Domain
	}

	usualPort := smtpPort
	if server.Host == sidecarHost {
		usualPort = sidecarSMTPPort
	}
	leadsToMTA := server.Host == sidecarHost || j.nodeOf(server).Has(platform.ComponentMTA)

	advice := checks.Fixf("Correct zimbraSmtpHostname and zimbraSmtpPort, or make that server accept connections from %s.", j.mailstore)
	switch {
	case j.isSidecar(server):
		return checks.Fixf("Make sure that Postfix and the sidecars of the mailbox and of the MTA run. The mailbox's " +
			"sidecar leads to Postfix, and its log shows why it fails.").
			InspectHere("journalctl -u carbonio-mailbox-sidecar -n 20")
	case leadsToMTA && j.Port != usualPort && !server.IsUnknownName && len(j.Servers) == 1:
		return checks.Fixf("Set zimbraSmtpPort to %s so that webmail sends through Postfix, unless you run another SMTP server on port %s. "+
			"The mailstore tries again after a minute.", strconv.Itoa(usualPort), strconv.Itoa(j.Port)).
			RunHere("%s", fix.AsZextras("carbonio prov %s %s zimbraSmtpPort %s", modify, owner, strconv.Itoa(usualPort))).
			Or(advice)
	}
	return advice.InspectHere("%s", fix.AsZextras("carbonio prov %s %s zimbraSmtpHostname zimbraSmtpPort", show, owner)).
		Then(apply.HowToSetWith(modify+" "+owner, "zimbraSmtpHostname")).
		Then(checks.Fixf("The defaults are %s and port %s, which lead to Postfix through the mailbox's sidecar.", sidecarHost, strconv.Itoa(sidecarSMTPPort))).
		Or(advice)
}
