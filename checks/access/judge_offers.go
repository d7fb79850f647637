package access

import (
	"slices"
	"strconv"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/address"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/model/userservice"
	"carbonio-check/internal/probe/provisioning"
	"carbonio-check/internal/remedy/apply"
	"carbonio-check/internal/traffic/logins"
	"carbonio-check/internal/words/english"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

type offersResult = checks.ProbeResult[offersParams, offersData]

func (o portOffer) isComplete() bool { return o.FailedStep == "" }

// isFaulty reports whether the port greets, but then keeps every client from logging in safely, and not on purpose.
// A port that does not greet is left to services.ports, which knows the ports that are disabled or still starting.
func (o portOffer) isFaulty() bool {
	return !o.isComplete() && o.FailedStep != stepGreeting && o.SwitchedOffBy == "" && !o.RefusesOurTLS
}

func (o portOffer) describe() string {
	port := "port " + strconv.Itoa(o.Port)
	switch {
	case o.SwitchedOffBy != "":
		return port + " is limited by " + o.SwitchedOffBy
	case o.RefusesOurTLS:
		return port + " requires a client certificate or other TLS settings"
	case o.FailedStep == stepGreeting:
		return port + " does not greet this node"
	case o.FailedStep == stepTLSOffer:
		return port + " does not offer STARTTLS"
	case o.FailedStep == stepTLS:
		return port + " fails after STARTTLS"
	case o.FailedStep == stepLoginOffer:
		return port + " offers no login"
	}
	return port + " offers TLS and a login"
}

func describeOffers(ports []portOffer) string {
	return strings.Join(xslices.Map(ports, portOffer.describe), ", and ")
}

// describeFaults is like describeOffers, but names the ports together if none of them lets a client log in.
func describeFaults(ports []portOffer) string {
	if !xslices.All(ports, func(port portOffer) bool { return port.FailedStep == stepLoginOffer }) {
		return describeOffers(ports)
	}

	numbers := xslices.Map(ports, func(port portOffer) string { return strconv.Itoa(port.Port) })
	return "authentication is not offered on " + english.Named("port", numbers)
}

func judgeOffers(scope checks.Scope, observations checks.Observations) []checks.Finding {
	var findings []checks.Finding
	for result := range offersProbe.Results(observations) {
		finding := judgeOffer(scope, result)
		// One of several proxies may be meant only for webmail, which does not explain why no client has logged in.
		if lacksIMAP(result) && len(scope.Topology.NodesWith(platform.ComponentProxy)) == 1 {
			finding = finding.Shows(userservice.MailClients.NotSeen("%s", finding.Message))
		}
		findings = append(findings, finding)
	}
	return findings
}

// lacksIMAP reports whether the result is that of an nginx which is configured without IMAP.
func lacksIMAP(result offersResult) bool {
	data, _ := result.Data()
	return result.Proof().IsComplete() && len(data.Ports) == 0
}

// describeProxySwitch returns the sentence for a proxy without IMAP. The attributes are empty if none was seen to be off.
func describeProxySwitch(attributes string) string {
	if attributes == "" {
		return "IMAP is switched off on the proxy; see " + string(provisioning.ReverseProxyMailEnabled)
	}
	return "IMAP is switched off on the proxy (" + attributes + ")"
}

func judgeOffer(scope checks.Scope, result offersResult) checks.Finding {
	data, _ := result.Data()
	target, node, protocol := result.Target.Name, result.Vantage, result.Target.Ask.Protocol

	complete := xslices.Filter(data.Ports, portOffer.isComplete)
	faulty := xslices.Filter(data.Ports, portOffer.isFaulty)
	undecided := slices.IndexFunc(faulty, func(port portOffer) bool { return port.SettingsError != nil })

	switch {
	case !result.Proof().IsComplete():
		return clientsCheck.UnknownFromProbe(result, target).CausedBy(checks.AddressRefs(node)...)
	case lacksIMAP(result):
		return clientsCheck.Skip(result, target, "%s", describeProxySwitch(data.SwitchedOffBy))
	case len(faulty) == 0 && len(complete) == 0:
		return clientsCheck.Skip(result, target, "%s", describeOffers(data.Ports))
	case len(faulty) == 0:
		ports := xslices.Map(complete, func(port portOffer) string { return strconv.Itoa(port.Port) })
		return clientsCheck.Pass(result, target, "%s offers TLS and authentication on %s", target, english.Named("port", ports))
	case undecided >= 0:
		return clientsCheck.Unknown(result, target, "%s, which may be intended; the settings could not be read because %s",
			faulty[undecided].describe(), *faulty[undecided].SettingsError).
			CausedBy(certificateCauses(protocols[protocol].certificatePath)...).
			CausedBy(address.LDAP(node))
	}

	effect := userservice.MailClients.Broken("%s offers no login over TLS", protocol)
	if len(complete) > 0 {
		effect = userservice.MailClients.Degraded("%s", faulty[0].describe())
	}

	info := protocols[protocol]
	finding := clientsCheck.Fail(result, target, "mail clients cannot use %s because %s", protocol, describeFaults(faulty)).
		Got("%s", describeOffers(data.Ports)).
		Want("TLS and a login on each port").
		WithRemedy(offerRemedy(apply.On(scope, result.Vantage), protocol, faulty[0].FailedStep)).
		CausedBy(checks.UnitRef(info.unit, node)).
		CausedBy(certificateCauses(info.certificatePath)...).
		Shows(effect.Through(info.component, node))
	if protocol == logins.Submission && faulty[0].FailedStep == stepTLS {
		finding = finding.CausedBy(programs.Saslauthd.Ref(node), address.Program(node, int(info.tlsPort)), address.LDAP(node),
			fault.SilentMilter.On(node).Ref())
	}
	finding = withOfferHeadline(finding, protocol == logins.Submission)
	finding.Units = []string{info.unit}
	return finding
}

func offerRemedy(node apply.Node, protocol logins.Protocol, step offerStep) checks.Remedy {
	switch {
	case protocol == logins.IMAP:
		return checks.Fixf("Check the directive starttls of nginx's IMAP server, which comes from zimbraReverseProxyImapStartTlsMode.").
			InspectHere("grep -r starttls /opt/zextras/conf/nginx/includes").
			Then(node.Edit(apply.IMAPStartTLS))
	case step == stepTLS:
		return checks.Fixf("Look in the mail log for the reason why Postfix cannot start TLS or SASL.").
			InspectHere("grep -E 'smtpd.*(warning|fatal):.*(TLS|SASL)' %s | tail -n 5", programs.MailLog)
	}
	return checks.Fixf("Enable TLS and SASL on Postfix's ports 465 and 587 (zimbraMtaTlsSecurityLevel and zimbraMtaSaslAuthEnable).").
		InspectHere("%s", fix.AsZextras("postconf smtpd_tls_security_level smtpd_sasl_auth_enable")).
		InspectHere("%s", fix.AsZextras("postconf -M submission/inet 465/inet")).
		Then(checks.Fixf(`To restore the defaults, run "carbonio prov ms $(zmhostname) zimbraMtaTlsSecurityLevel may zimbraMtaSaslAuthEnable yes" `+
			`as the user zextras.`), node.Load(apply.ServerTLSLevel, apply.SASLAuth))
}
