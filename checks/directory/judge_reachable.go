package directory

import (
	"cmp"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/probe/ldapclient"
)

// judgeReachable checks that a server responds on port 389, and that its TLS works for those who require it.
func (d directoryState) judgeReachable(server *serverState) checks.Finding {
	node := server.Name
	contact := server.LDAP.Contact

	switch {
	case server.isResponding() == cluster.Unknown:
		return d.unknownForServer(reachableCheck, server)
	case contact.State == peer.ConnectionBroken:
		finding := reachableCheck.Fail(d, node, "%s does not return a valid LDAP response on port 389", node).Got("%s", contact.Words)
		return headline.Mark(finding, "LDAP sends invalid replies", "LDAP responds again")
	case server.Descriptors.isExhausted():
		finding := d.reportExhaustedDescriptors(server)
		finding.Units = []string{programs.LDAP.Unit}
		finding.ExplainsUnits = true
		return finding
	case contact.State != peer.Open:
		finding := reachableCheck.Fail(d, node, "the LDAP server on %s %s", node, contact).
			Got("%s", cmp.Or(server.StartTLSError, contact.String())).
			Want("LDAP on 389/tcp").
			CausedBy(checks.PingRef(node)).
			WithRemedy(d.unresponsiveServerRemedy(server))
		finding = headline.Mark(finding, "LDAP does not respond", "LDAP responds again")
		if contact.State == peer.Refused || contact.State == peer.AcceptsButSilent || contact.State == peer.HungUp {
			// The node itself has replied, so the network is not at fault.
			finding.Units = []string{programs.LDAP.Unit}
		}
		return fault.MarkUnresponsive(finding, node, contact, ldapPort, ldapsPort).
			CausedBy(programs.LDAP.Ref(node), checks.DataDiskRef(checks.LDAPData, node))
	case server.StartTLSError != "":
		return d.judgeRefusedStartTLS(server)
	}

	for _, certificate := range []*peer.Certificate{server.LDAP.Certificate, server.LDAPS.Certificate} {
		if finding, found := d.findCertificateProblem(server, certificate); found {
			return finding.
				WithEvidence("subject", "%s", certificate.Subject).
				WithEvidence("issuer", "%s", certificate.Issuer)
		}
	}
	return d.judgeLDAPSPort(server)
}

// judgeRefusedStartTLS returns the finding for a server that responds on port 389, but only without TLS.
func (d directoryState) judgeRefusedStartTLS(server *serverState) checks.Finding {
	node := server.Name

	switch clients := d.tlsClientsOf(server); {
	case len(clients) > 0:
		return reachableCheck.Fail(d, node, "%s refuses StartTLS on port 389", node).
			Got("%s", server.StartTLSError).
			Want("TLS, which %s requires", clients[0].description)
	case d.TLSPolicy == nil:
		return d.unknownTLSPolicy(server).Got("%s", server.StartTLSError)
	}
	return d.judgeLDAPSPort(server)
}

// unknownTLSPolicy returns the finding for a server whose TLS has a fault that matters only if TLS is required.
func (d directoryState) unknownTLSPolicy(server *serverState) checks.Finding {
	return reachableCheck.Unknown(d, server.Name,
		"LDAP on %s has a TLS problem, but without localconfig.xml it is unknown whether Carbonio requires TLS",
		server.Name)
}

// findCertificateProblem returns the finding for a fault of the certificate that matters, and whether there is one.
// A certificate that is not valid now is always reported, and any other fault only if TLS may be required.
func (d directoryState) findCertificateProblem(server *serverState, certificate *peer.Certificate) (checks.Finding, bool) {
	flaw := ldapclient.CertificateFault(certificate, server.Name, d.At)
	if flaw == "" {
		return checks.Finding{}, false
	}

	node := server.Name
	clients := d.tlsClientsOf(server)
	description := certificate.DescribeFault(d.At, node)
	if flaw == peer.Expired || flaw == peer.NotYetValid {
		return d.reportCertificateDates(node, clients).Got("%s", description), true
	}
	if len(clients) == 0 && d.TLSPolicy != nil {
		return checks.Finding{}, false
	}

	// The name is examined apart from the fault, because an unknown CA would hide it.
	if certificate.Misnamed && !certificate.HasOnlyCommonName(node) {
		names := cmp.Or(strings.Join(certificate.Names, ", "), certificate.Common)
		if len(clients) == 0 {
			return d.unknownTLSPolicy(server).Got("a certificate for %s", names), true
		}

		for _, client := range clients {
			if !client.acceptsNamesOf(certificate) {
				return d.reportWrongName(node, client).Got("%s", names), true
			}
		}
	}

	// Without Carbonio's CA certificates, the probing node cannot tell whether an issuer is trusted.
	if flaw == peer.NameMismatch || flaw == peer.UntrustedCA && d.CarbonioCAFiles == 0 {
		return checks.Finding{}, false
	}
	finding := reachableCheck.Warn(d, node, "Carbonio's services may reject the LDAP certificate on %s", node).
		Got("%s", description).
		CausedBy(presentedCertificateRef(node)).
		WithRemedy(checks.Fixf("On %s, deploy a certificate with zmcertmgr whose CA each node has in "+
			"/opt/zextras/conf/ca.", node))
	finding.MayBeConsequence = true
	return finding, true
}

// presentedCertificateRef names the finding on the certificate that a node's slapd presents, if it has expired or if
// a newer one is deployed.
func presentedCertificateRef(node string) checks.FindingRef {
	return checks.CertificateExpiryRef(checks.ServiceTarget(programs.LDAP.Unit, node))
}

// reportCertificateDates returns the finding for a certificate that has expired or is not yet valid.
func (d directoryState) reportCertificateDates(node string, clients []tlsClient) checks.Finding {
	finding := reachableCheck.Warn(d, node, "the LDAP certificate on %s is expired or not yet valid", node)
	if len(clients) > 0 {
		finding = reachableCheck.Fail(d, node,
			"the LDAP certificate on %s is expired or not yet valid, and %s requires TLS", node, clients[0].description)
	}
	return finding.CausedBy(presentedCertificateRef(node)).
		WithRemedy(renewCertificateRemedy(node))
}

func (d directoryState) reportWrongName(node string, client tlsClient) checks.Finding {
	return reachableCheck.Fail(d, node,
		"the LDAP certificate on %s does not match the hostname, and %s requires TLS", node, client.description).
		Want("%s", node).
		CausedBy(presentedCertificateRef(node)).
		WithRemedy(checks.Fixf("Get a certificate that also includes the name %s. Deploy it on that server with zmcertmgr, and "+
			"restart slapd.", node))
}

// renewCertificateRemedy returns the advice for a certificate that is not valid now. It has no command to paste, because
// zmcertmgr deploys to all of the node's services, and a self-signed certificate would replace a commercial one.
func renewCertificateRemedy(node string) checks.Remedy {
	return checks.Fixf("Check the clock, then renew the certificate on %s and deploy it with zmcertmgr.", node).
		Then(checks.Fixf(
			"If the certificate is self-signed, this command replaces it for all services on that server:\n%s",
			fix.AsZextras("zmcertmgr createcrt self -new -days 1825 && zmcertmgr deploycrt self")))
}

// judgeLDAPSPort returns the finding on port 636 (LDAPS) of a server whose port 389 works. Carbonio uses port 636 only
// if the setting ldap_url names it, so the check passes if port 636 is closed. If something listens on port 636 but
// does not speak TLS, the finding is a warning.
func (d directoryState) judgeLDAPSPort(server *serverState) checks.Finding {
	node := server.Name
	pass := reachableCheck.Pass(d, node, "LDAP on %s responds on port 389 and offers StartTLS", node)
	if server.StartTLSError != "" {
		pass = reachableCheck.Pass(d, node, "LDAP on %s responds on port 389, and localconfig.xml does not require TLS", node)
	}
	if certificate := server.LDAP.Certificate; certificate != nil {
		pass = pass.WithEvidence("certificate", "valid until %s", checks.Amount(certificate.Until.Format(time.DateOnly)))
	}

	const unusedPortFormat = "%s (Carbonio does not use this port)"
	ldaps := server.LDAPS
	switch {
	case isProbeErrorSet(ldaps.ProbeError):
		return pass.WithEvidence("636", unusedPortFormat, ldaps.ProbeError)
	case ldaps.Contact.State == peer.HungUp || ldaps.Contact.State == peer.ConnectionBroken:
		return reachableCheck.Warn(d, node, "LDAP on %s is listening on port 636, but the TLS handshake fails", node).
			Got("a server that %s", ldaps.Contact)
	case ldaps.Certificate == nil:
		return pass.WithEvidence("636", unusedPortFormat, ldaps.Contact)
	}
	return pass.WithEvidence("636", "TLS")
}
