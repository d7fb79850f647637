// Package dns checks name resolution: that each resolver of a node responds, that the resolvers know every node of
// the platform, and that the mail domain has the records it needs to send and receive mail.
//
// The probes do not use the system's resolver library. They read /etc/resolv.conf (resolvconf.go) and send every
// question (questions.go) to each listed server directly and concurrently (exchange.go), so that one broken server
// cannot hide behind the others. On an MTA, more probes collect the DKIM key (dkim.go), the records that a
// receiver looks up for outgoing mail (outgoing.go), and the address that Postfix uses for a mailstore (lmtp_route.go).
//
// The judge combines everything that one node observed in a probingNode (state.go). Start reading at judge in
// judge.go.
//
// Mail records are judged against the mail domain, the public name and the public address. They are stated or guessed
// (setup.go), and for a single server also inferred from its interfaces and DNS (single_server.go).
//
// systemd-resolved and dnsmasq answer some questions from /etc/hosts, authoritatively and with a TTL of 0. Such an
// answer from a loopback server proves nothing about DNS, so it is ignored wherever DNS is judged. A node's records
// are then unknown, unless the servers behind systemd-resolved are listed in its own resolv.conf and were queried.
package dns

import (
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/probe/provisioning"
)

// Module bundles the probes, the judge and the checks whose IDs start with "dns.".
var Module = &checks.Module{
	Name:   "dns",
	Topic:  "DNS",
	Checks: allChecks,
	Settings: []checks.AnySetting{
		mailsetup.Domain, mailsetup.PublicName, mailsetup.PublicAddress, mailsetup.Gateway, mailsetup.RelayHost,
		maxResolverLatencySetting, dkimSelectorSetting, senderIPsSetting,
	},
	AddFacts:    addFacts,
	Judge:       judge,
	Summarize:   summary.Func(summarize),
	RemedyScope: checks.RemedyOutsideNode,
}

// mtaProbeTimeout is the deadline of the probes that run Carbonio's commands on an MTA.
// It is long because reading LDAP may need `carbonio prov`, which takes seconds.
const mtaProbeTimeout = 30 * time.Second

var (
	resolvConfProbe = &checks.LocalProbe[resolvConf]{
		Kind:    "configuration",
		Targets: resolvConfTargets,
		Observe: observeResolvConf,
	}
	hostsFileProbe = &checks.Probe[[]string, hostsFileAddressMap]{
		Kind:    "hosts",
		Repeats: true,
		Common:  true,
		Targets: hostsFileTargets,
		Observe: observeHostsFile,
	}
	resolverProbe = &checks.Probe[[]dnsQuestion, resolverData]{
		Kind:    "resolver",
		Repeats: true,
		Common:  true,
		Targets: resolverTargets,
		Observe: observeResolver,
	}
	// statementProbe records what the administrator has stated, because the questions to the resolvers depend on it.
	statementProbe = &checks.Probe[mailsetup.Statement, mailsetup.Statement]{
		Kind:     "statement",
		Optional: true,
		Repeats:  true,
		Targets:  statementTargets,
		Observe:  observeStatement,
	}
	// externalNamesProbe only explains why outside services are unreachable.
	externalNamesProbe = &checks.LocalProbe[externalNamesData]{
		Kind:     "external",
		Optional: true,
		Targets:  externalNamesTargets,
		Observe:  observeExternalNames,
	}
	// ownIPv6Probe is separate from resolverProbe, whose data must stay the same on all nodes.
	ownIPv6Probe = &checks.LocalProbe[ownIPv6Data]{
		Kind:     "own-ipv6",
		Optional: true,
		Targets:  ownIPv6Targets,
		Observe:  observeOwnIPv6,
	}
	// lmtpRouteProbe only decides whether a mailstore's public address in DNS is a problem.
	lmtpRouteProbe = &checks.Probe[[]mailstoreAddress, []lmtpRoute]{
		Kind:     "lmtp",
		Optional: true,
		Repeats:  true,
		Timeout:  checks.CarbonioCommandTimeout,
		Targets:  lmtpRouteTargets,
		Observe:  observeLMTPRoutes,
	}
	dkimProbe = &checks.Probe[dkimParams, dkimData]{
		Kind:    "dkim",
		Root:    provisioning.RootReason,
		Timeout: mtaProbeTimeout,
		Targets: dkimTargets,
		Observe: observeDKIM,
	}
	outgoingMailProbe = &checks.Probe[outgoingMailParams, outgoingMailData]{
		Kind:    "outgoing",
		Root:    checks.RootForCarbonioCommands,
		Timeout: mtaProbeTimeout,
		Targets: outgoingMailTargets,
		Observe: observeOutgoingMail,
	}
)

// recordProbes are the probes of a check that judges DNS records. They include resolvConfProbe for the addresses of the
// interfaces. Without them, the judge recognizes neither NAT nor a stale address in /etc/hosts.
var recordProbes = []checks.AnyProbe{resolverProbe, hostsFileProbe, resolvConfProbe, statementProbe}

type (
	resolverResult     = checks.ProbeResult[[]dnsQuestion, resolverData]
	hostsFileResult    = checks.ProbeResult[[]string, hostsFileAddressMap]
	dkimResult         = checks.ProbeResult[dkimParams, dkimData]
	outgoingMailResult = checks.ProbeResult[outgoingMailParams, outgoingMailData]
)
