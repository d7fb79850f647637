package network

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/probe/dial"
	"carbonio-check/internal/x/xslices"
)

// judgeOutboundServices judges the outside services that a node needs.
// The list comes from the setting policy.outbound, which may have changed since the probes ran.
func judgeOutboundServices(scope checks.Scope, vantage checks.Vantage, observations checks.Observations) []checks.Finding {
	results := map[string]checks.LocalResult[outboundData]{}
	for result := range outboundProbe.Results(observations) {
		results[result.Target.Name] = result
	}
	if len(results) == 0 {
		return nil
	}

	outages := findOutagesOfHosts(scope, vantage, collectOutboundAttempts(observations))

	var findings []checks.Finding
	for _, service := range requiredOutboundServices(scope, vantage) {
		mayBeUnneeded := service.Edition != checks.EditionUnknown && isEditionOpen(scope, vantage)
		service.Optional = service.Optional || mayBeUnneeded

		result, wasProbed := results[service.String()]
		switch {
		case isReplacedByRelay(scope, service):
			findings = append(findings, outboundCheck.Skip(checks.Unobserved(vantage.Node), service.String(),
				"mail is sent through the relay host %s", mailsetup.Stated(scope).RelayHost))
			continue
		case !wasProbed && (mayNeed(scope, vantage.Node, service) || mayHaveHadUnknownRoles(scope, vantage, service)):
			findings = append(findings, outboundCheck.Skip(checks.Unobserved(vantage.Node), service.String(),
				"it was not tried when the observations were made"))
			continue
		case mayNeed(scope, vantage.Node, service):
			findings = append(findings, soleserver.ForRoles(scope, judgeServiceOrMirrors(result, service)[0], service.Components...))
			continue
		case !wasProbed:
			findings = append(findings, outboundCheck.Unknown(checks.Unobserved(vantage.Node), service.String(),
				"%s was not tested from this node", service.describe()))
			continue
		}

		// A package mirror may also be listed in the setting policy.outbound.
		// The loop reports each host and port only once.
		for _, finding := range judgeServiceOrMirrors(result, service) {
			if outages[finding.Target] {
				finding = asOutageOfHost(finding)
			}
			if mayBeUnneeded && finding.Status == checks.Warn {
				finding = finding.WithRemedy(finding.Remedy.Then(checks.Fixf(
					"Only %s needs this service. If you are installing a different edition, set \"edition\" in the configuration file.",
					service.Edition.Title())))
			}
			if finding.Status == checks.Fail && service.Port == smtpPort {
				finding = fault.NoWayForMail.On(vantage.Node).Mark(finding)
			}
			if finding.Status == checks.Fail && slices.Contains(keyServers, finding.Target) {
				finding = fault.NoKeyServer.On(vantage.Node).Mark(finding)
			}
			if !slices.ContainsFunc(findings, func(other checks.Finding) bool { return other.Target == finding.Target }) {
				findings = append(findings, finding)
			}
		}
	}
	return findings
}

// isEditionOpen reports whether the node is not installed yet, and nothing says which edition it will get.
func isEditionOpen(scope checks.Scope, vantage checks.Vantage) bool {
	return scope.Edition() == checks.EditionUnknown && vantage.Phase == checks.Preinstall
}

// judgeServiceOrMirrors judges an outside service, or the mirrors that the node uses in its place.
func judgeServiceOrMirrors(result checks.LocalResult[outboundData], service Outbound) []checks.Finding {
	data, ok := result.Data()
	target := service.String()
	switch {
	case !ok || result.ProbeError() != checks.ProbeError{}:
		return []checks.Finding{outboundCheck.UnknownFromProbe(result, target)}
	case data.RelaySetting != "":
		return []checks.Finding{outboundCheck.Skip(result, target,
			"this MTA sends mail through a relay (%s)", data.RelaySetting)}
	case data.MirrorListPath == "":
		return []checks.Finding{judgeServiceConnection(result.Origin, data, service)}
	}

	// An unreachable mirror is only a warning while another one works.
	if slices.ContainsFunc(data.Mirrors, func(mirror mirrorData) bool { return mirror.Connection.State == peer.Open }) {
		service.Optional = true
	}
	findings := xslices.Map(data.Mirrors, func(mirror mirrorData) checks.Finding {
		return judgeMirror(result.Origin, mirror, service)
	})
	return append(findings,
		outboundCheck.Skip(result, target, "this node uses a mirror instead, which is configured in %s", data.MirrorListPath))
}

// judgeMirror judges whether the node reaches a mirror that it uses in place of the replaced service.
func judgeMirror(origin checks.Origin, mirror mirrorData, replaced Outbound) checks.Finding {
	// The probe built the address with net.JoinHostPort, so splitting it fails only for a damaged observation.
	host, portText, _ := net.SplitHostPort(mirror.Address)
	port, _ := strconv.Atoi(portText)

	finding := judgeServiceConnection(origin, mirror.Connection, Outbound{
		Host:     cmp.Or(host, mirror.Address),
		Port:     port,
		Why:      replaced.Why + configuredIn + mirror.File,
		Optional: replaced.Optional,
		Sources:  replaced.Sources,
	})
	if len(finding.Remedy) > 0 && mirror.Connection.Proxy == "" && mirror.Address != zextrasRepositoryAddress {
		finding = finding.WithRemedy(checks.Fixf(
			"Check that the mirror is running and reachable from this node, or correct its address in %s.", mirror.File))
	}
	return finding
}

// judgeServiceConnection judges whether the node reached an outside service.
// An unreachable service is only a warning if it is optional or the node has a proxy.
func judgeServiceConnection(origin checks.Origin, data outboundData, service Outbound) checks.Finding {
	target := service.String()
	subject := service.describe()
	problem := dial.Describe(data.Contact)
	if data.LookupError != "" {
		problem = "is unreachable because its name does not resolve"
	}

	switch {
	case data.IsProxyUntested:
		return outboundCheck.Skip(origin, target,
			"%s (%s) is not reachable directly, and the proxy %s cannot be tested", target, service.Why, data.Proxy)
	case data.State == peer.Open && wasReachedThroughForeignProxy(data, service):
		return outboundCheck.Warn(origin, target,
			"%s was reached only through a proxy that is meant for package downloads", subject).
			WithSources(service.Sources...).
			WithRemedy(checks.Fixf("Run this version of carbonio-check on the node, because it also tries a direct connection."))
	case data.IsOnlyForApt:
		finding := outboundCheck.Warn(origin, target,
			"%s is reachable only through the proxy %s, which the installer does not use to fetch keys",
			subject, data.Proxy).
			WithSources(service.Sources...).
			WithRemedy(installerProxyRemedy(service))
		finding.Marks.Add(mark.StopsAnsibleInstallation)
		return finding
	case data.State == peer.Open && data.Proxy != "":
		return outboundCheck.Pass(origin, target, "%s is reachable through the proxy %s", subject, data.Proxy)
	case data.State == peer.Open:
		return outboundCheck.Pass(origin, target, "%s is reachable", subject)
	case data.LookupTimedOut:
		finding := outboundCheck.Unknown(origin, target,
			"%s could not be tested because no name server is responding", subject).
			CausedBy(checks.ResolversRef(origin.Vantage))
		if data.Proxy == "" && !service.Optional {
			finding.Whole = checks.ExternalNamesRef(origin.Vantage)
		}
		return finding
	case problem == "":
		return outboundCheck.Unknown(origin, target, unknownConnectionStateFormat, data.State)
	}

	message := checks.Textf("%s %s", subject, problem)
	if service.isBuiltInSMTP() && data.looksBlocked() && data.State != peer.Unreachable {
		message = checks.Textf("outgoing port 25 seems to be blocked, because %s", message)
	}

	found := problem
	var finding checks.Finding
	switch {
	case data.Proxy != "":
		finding = outboundCheck.Warn(origin, target,
			"%s cannot be reached directly or through the proxy %s", subject, data.Proxy)
		found = "a server that " + problem
		finding.Whole = checks.PackageProxyRef(origin.Vantage)
	case service.Optional:
		finding = outboundCheck.Warn(origin, target, "%s", message)
	default:
		finding = outboundCheck.Fail(origin, target, "%s", message)
	}
	finding = service.markUnreachable(finding)
	if data.Proxy == "" && data.LookupError != "" {
		finding = finding.CausedBy(checks.ResolversRef(origin.Vantage))
		finding.Whole = checks.ExternalNamesRef(origin.Vantage)
	}

	return finding.
		Got("%s", cmp.Or(data.LookupError, data.Words, found)).
		Want("a TCP connection").
		WithSources(service.Sources...).
		WithRemedy(unreachableServiceRemedy(data, service))
}

var (
	blockedSMTPRemedy = checks.Fixf("Ask your provider to unblock outgoing port 25, and open it in your own firewall. If Carbonio " +
		`will send mail through a relay host instead (zimbraMtaRelayHost), set "relay_host: NAME" in the configuration (-c).`)

	packageProxyFile = shell.PerOS(shell.Sentencef("/etc/apt/apt.conf.d/95proxy"), shell.Sentencef("/etc/dnf/dnf.conf"))
	packageProxyLine = shell.PerOS(
		shell.Commandf(`# Acquire::https::Proxy "http://HOST:PORT";`),
		shell.Commandf("# proxy=http://HOST:PORT"))
)

func unreachableServiceRemedy(data outboundData, service Outbound) checks.Remedy {
	switch {
	case data.Proxy != "":
		return checks.Fixf("Make sure that the proxy works, and that it allows this node to connect to %s.", service)
	case data.LookupError != "":
		showResolvers := shell.PerOS(shell.Commandf("resolvectl status"), shell.Commandf("nmcli device show"))
		return checks.Fixf("In the node's network configuration, set name servers that can resolve public names.").
			InspectHere("getent ahosts %s\ncat /etc/resolv.conf\n%s", service.Host, showResolvers)
	case service.isBuiltInSMTP():
		return blockedSMTPRemedy
	case slices.Contains(keyServers, service.String()):
		return installerProxyRemedy(service)
	case !slices.Contains(builtInRepositories, service.String()):
		return checks.Fixf("Allow outgoing connections on %d/tcp to %s in the firewall. If the program that needs "+
			"this service has a proxy of its own, waive this check.", service.Port, service.Host)
	}

	return checks.Fixf("Allow outgoing connections on %d/tcp to %s in the firewall, or configure a proxy in %s with a line like this.",
		service.Port, service.Host, packageProxyFile).
		RunHere("%s", packageProxyLine).AsText()
}

func installerProxyRemedy(service Outbound) checks.Remedy {
	return checks.Fixf("Allow outgoing connections on %d/tcp to %s in the firewall, or configure a proxy in "+
		"/etc/environment with a line like this.", service.Port, service.Host).
		RunHere("# https_proxy=http://HOST:PORT").AsText()
}
