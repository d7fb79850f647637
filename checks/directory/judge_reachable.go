package directory

import (
	"cmp"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/cluster"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/peer"
)

// judgeReachable checks that a server responds on port 389, offers StartTLS and has a valid certificate.
func (d directoryState) judgeReachable(server *serverState) checks.Finding {
	node := server.Name
	contact := server.LDAP.Contact

	switch {
	case server.isResponding() == cluster.Unknown:
		return d.unknownForServer(reachableCheck, server)
	case contact.State == peer.ConnectionBroken:
		return reachableCheck.Fail(d, node, "%s does not return a valid LDAP response on port 389", node).Got("%s", contact.Words)
	case server.Descriptors.isExhausted():
		return d.reportExhaustedDescriptors(server)
	case contact.State != peer.Open:
		return reachableCheck.Fail(d, node, "the LDAP server on %s %s", node, contact).
			Got("%s", cmp.Or(server.StartTLSError, string(contact.State))).
			Want("LDAP on 389/tcp").
			CausedBy(checks.PingRef(node), checks.PortRef(node, ldapPort, "tcp"), checks.UnitRef("carbonio-openldap", node)).
			CausedBy(checks.DataDiskRef(checks.LDAPData, node)).
			WithRemedy(d.unresponsiveServerRemedy(server))
	case server.StartTLSError != "":
		return reachableCheck.Fail(d, node, "%s refuses StartTLS on port 389", node).
			Got("%s", server.StartTLSError).
			Want("StartTLS, which replication requires")
	}

	for _, certificate := range []*peer.Certificate{server.LDAP.Certificate, server.LDAPS.Certificate} {
		fault := server.certificateFault(certificate, d.At)
		// Without Carbonio's CA certificates, the probing node cannot tell whether an issuer is trusted.
		issuerIsUnverifiable := d.CarbonioCAFiles == 0 && fault == peer.UntrustedCA
		if fault != "" && !issuerIsUnverifiable {
			return d.reportCertificateFault(node, certificate, fault)
		}
	}
	return d.judgeLDAPSPort(server)
}

// reportCertificateFault returns the finding for a faulty certificate. A certificate that has expired or is not yet
// valid is a failure. Any other fault is a warning.
func (d directoryState) reportCertificateFault(
	node string, certificate *peer.Certificate, fault peer.CertificateFault,
) checks.Finding {
	finding := reachableCheck.Warn(d, node, "other servers may reject the LDAP certificate on %s", node)
	if fault == peer.Expired || fault == peer.NotYetValid {
		finding = reachableCheck.Fail(d, node,
			"the LDAP certificate on %s is expired or not yet valid, so replication will stop at the next "+
				"reconnection", node).
			WithRemedy(renewCertificateRemedy(node))
	}
	if fault == peer.NameMismatch {
		finding = finding.WithEvidence("names", "%s", cmp.Or(strings.Join(certificate.Names, ", "), certificate.Common))
	}

	return finding.
		Got("%s", certificate.DescribeFault(d.At, node)).
		WithEvidence("subject", "%s", certificate.Subject).
		WithEvidence("issuer", "%s", certificate.Issuer)
}

// renewCertificateRemedy returns the advice for a certificate that is not valid now. It has no command to paste, because
// zmcertmgr deploys to all of the node's services, and a self-signed certificate would replace a commercial one.
func renewCertificateRemedy(node string) checks.Remedy {
	return checks.Fixf("Check the clock, then renew the certificate on %s and deploy it with zmcertmgr.", node).
		Then(checks.Fixf(
			"If the node uses a self-signed certificate, this command replaces it for all services on the node:\n%s",
			fix.AsZextras("zmcertmgr createcrt self -new -days 1825 && zmcertmgr deploycrt self")))
}

// judgeLDAPSPort returns the finding on port 636 (LDAPS) of a server whose port 389 works. Carbonio uses port 636 only
// if the setting ldap_url names it, so the check passes if port 636 is closed. If something listens on port 636 but
// does not speak TLS, the finding is a warning.
func (d directoryState) judgeLDAPSPort(server *serverState) checks.Finding {
	node := server.Name
	pass := reachableCheck.Pass(d, node, "%s responds on port 389 and offers StartTLS", node)
	if certificate := server.LDAP.Certificate; certificate != nil {
		pass = pass.WithEvidence("certificate", "valid until %s", checks.Amount(certificate.Until.Format(time.DateOnly)))
	}

	const unusedPortFormat = "%s (Carbonio does not use this port)"
	ldaps := server.LDAPS
	switch {
	case isProbeErrorSet(ldaps.ProbeError):
		return pass.WithEvidence("636", unusedPortFormat, ldaps.ProbeError)
	case ldaps.Contact.State == peer.HungUp || ldaps.Contact.State == peer.ConnectionBroken:
		return reachableCheck.Warn(d, node, "%s listens on port 636, but the TLS handshake fails", node).
			Got("%s", ldaps.Contact)
	case ldaps.Certificate == nil:
		return pass.WithEvidence("636", unusedPortFormat, ldaps.Contact)
	}
	return pass.WithEvidence("636", "TLS")
}
