package certificate

import (
	"cmp"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/model/programs"
)

// An observedCertificate is a certificate together with where and when it was observed.
type observedCertificate struct {
	leafCertificate
	// target is the file or the port that the certificate came from.
	target     string
	use        certPurpose
	observedAt time.Time
}

// A dateOwner names the certificate to which a date belongs, which may be a CA in the chain.
type dateOwner struct{ inMessage, inHeadline string }

// startOwner returns the owner of the date at which the validity period begins.
func (c observedCertificate) startOwner() dateOwner {
	if c.Starting != "" {
		return c.caInChain(c.Starting)
	}
	return c.itself()
}

// endOwner returns the owner of the date at which the validity period ends.
func (c observedCertificate) endOwner() dateOwner {
	if c.outlivesChain() {
		return c.caInChain(c.Ending)
	}
	return c.itself()
}

func (c observedCertificate) itself() dateOwner {
	if c.use == purposeCarbonioCA {
		return dateOwner{"Carbonio's internal CA in " + c.target, "Carbonio's CA"}
	}
	return dateOwner{describeCertificate(c.target).String(), "certificate"}
}

// caInChain returns the names of the CA with that subject. The observations of older releases lack the subject.
func (c observedCertificate) caInChain(subject string) dateOwner {
	ca := "a CA"
	if subject != "" {
		ca = "the CA " + subject
	}
	return dateOwner{ca + " in the chain of " + c.target, "certificate chain"}
}

func (o dateOwner) String() string { return o.inMessage }

// withHeadline returns the finding with a headline that says what is wrong with the validity period.
func (o dateOwner) withHeadline(finding checks.Finding, problem string) checks.Finding {
	return headline.Mark(finding, o.inHeadline+" "+problem, o.inHeadline+" is valid and current")
}

// judgeFileExpiry judges the validity period of the certificate in a file.
// The argument issuers is the set of CAs that issued any service's certificate.
func judgeFileExpiry(
	node nodeCertificates, result certFilesResult, data certFilesData, issuers map[string]bool,
) checks.Finding {
	cert := observedCertificate{
		leafCertificate: *data.Leaf,
		target:          result.Target.Name,
		use:             result.Target.Ask.Use,
		observedAt:      result.At,
	}

	switch {
	case cert.use == purposeCarbonioCA:
		return judgeCarbonioCAExpiry(node, result, cert, issuers[cert.Subject])
	case data.Detour != nil && cert.Ending != "":
		return judgeExpiry(node, result, cert).CausedBy(chainCheck.Ref(cert.target))
	case cert.use == purposeLDAP && !cert.isValidAt(cert.observedAt):
		return judgeExpiry(node, result, cert).WithAliases(ldapCertificateRef(result.Vantage))
	}
	return judgeExpiry(node, result, cert)
}

// ldapCertificateRef returns the name by which all nodes refer to the certificate that they see when they connect to LDAP.
func ldapCertificateRef(node string) checks.FindingRef {
	return checks.CertificateExpiryRef(checks.ServiceTarget(programs.LDAP.Unit, node))
}

// judgeExpiry judges the certificate's validity period, and measures the time that remains.
func judgeExpiry(node nodeCertificates, basis checks.Basis, cert observedCertificate) checks.Finding {
	remaining := cert.Until.Sub(cert.observedAt).Truncate(time.Second)
	finding := judgeValidityPeriod(node, basis, cert).WithMeasurement(remainingValidityMetric, remaining.Seconds())
	return summary.With(finding, expiry{target: cert.target, date: cert.Until, remaining: remaining, isOfChain: cert.outlivesChain()})
}

// judgeValidityPeriod judges whether the certificate is valid now and does not expire soon. The warning and failure
// periods are shorter for a certificate that lives less than four months, because such a certificate is normally
// renewed close to its expiry. Certbot, for example, renews when a third of the lifetime is left.
func judgeValidityPeriod(node nodeCertificates, basis checks.Basis, cert observedCertificate) checks.Finding {
	daysLeft := int(cert.Until.Sub(cert.observedAt).Hours() / 24)
	date := formatDate(cert.Until)
	owner := cert.endOwner()

	timeLeft := checks.CountOf(daysLeft, "day")
	if daysLeft == 0 {
		timeLeft = "less than a day"
	}

	var finding checks.Finding
	switch {
	case cert.observedAt.After(cert.Until):
		finding = expiryCheck.Fail(basis, cert.target, "%s expired on %s", owner, date)
		finding = owner.withHeadline(finding, "has expired")
	case cert.observedAt.Before(cert.From):
		validFrom := checks.Amount(cert.FormatValidFrom(cert.observedAt))
		finding = expiryCheck.Fail(basis, cert.target, "%s is not valid before %s", cert.startOwner(), validFrom)
		finding = cert.startOwner().withHeadline(finding, "is not valid yet")
		return finding.WithEvidence("issuer", "%s", cert.Issuer).
			CausedBy(checks.ClockOffsetRef(finding.Vantage)).
			WithRemedy(checks.Fixf("Check the system clock. If it is correct, wait until the certificate becomes valid.").
				InspectHere("date -u"))
	case daysLeft < min(expiryFailDaysSetting.Value(node.scope), cert.LifetimeDays/8):
		finding = expiryCheck.Fail(basis, cert.target, "%s expires in %s, on %s", owner, timeLeft, date)
		finding = owner.withHeadline(finding, "expires in "+string(timeLeft))
	case daysLeft < warningDays(node.scope, cert.LifetimeDays):
		finding = expiryCheck.Warn(basis, cert.target, "%s expires in %s, on %s", owner, timeLeft, date)
		finding = owner.withHeadline(finding, "expires in "+string(timeLeft))
	case cert.outlivesChain():
		return expiryCheck.Pass(basis, cert.target, "%s is valid until %s, but its chain only until %s",
			cert.itself(), formatDate(cert.NotAfter), date)
	default:
		return expiryCheck.Pass(basis, cert.target, "%s is valid until %s", owner, date)
	}

	if cert.outlivesChain() {
		finding = finding.WithEvidence("expires first", "%s", cmp.Or(cert.Ending, "a CA in its chain")).
			WithEvidence("certificate", "valid until %s", formatDate(cert.NotAfter))
		finding.Marks.SetVerboseEvidence("expires first")
		if isCarbonioCA(cert.Issuer) {
			finding = finding.CausedBy(expiryCheck.Ref(carbonioCAPath))
		}
	}

	finding = finding.WithEvidence("issuer", "%s", cert.Issuer)
	finding.Marks.SetCertificate(cert.Fingerprint)

	if remedy, found := cert.chainRemedy(node); found {
		return finding.WithRemedy(remedy)
	}

	lineage, isFromCertbot := node.findLineage(cert.leafCertificate)
	if !isFromCertbot || cert.use == purposeToBeDeployed {
		return finding.WithRemedy(cert.renewalRemedy(node))
	}

	if lineage.isDue() {
		finding.Units = []string{certbotUnit}
	}
	return finding.WithRemedy(node.certbotRemedy(lineage))
}

// warningDays returns how many days before its expiry a certificate with the given lifetime gets a warning.
func warningDays(scope checks.Scope, lifetimeDays int) int {
	return min(expiryWarnDaysSetting.Value(scope), lifetimeDays/4)
}

// judgeCarbonioCAExpiry judges the validity period of Carbonio's own CA.
// If every service has a commercial certificate, the CA is not in use, and its expiry is only a warning.
func judgeCarbonioCAExpiry(node nodeCertificates, basis checks.Basis, ca observedCertificate, inUse bool) checks.Finding {
	finding := judgeExpiry(node, basis, ca)
	if finding.Status == checks.Pass {
		return finding
	}

	if !inUse {
		finding.Status = checks.Warn
		finding.Message = checks.Textf("%s, but it did not sign any of the checked certificates", finding.Message)
		return finding
	}

	consequence := "so the services that use it cannot trust each other"
	if ca.isValidAt(ca.observedAt) {
		consequence = "and the services that use it will then stop trusting each other"
	}
	finding.Message = checks.Textf("%s, %s", finding.Message, consequence)

	if ca.observedAt.After(ca.Until) {
		return finding.AsOutage()
	}
	return finding
}

// formatDate returns the UTC date of t, without the time of day.
func formatDate(t time.Time) checks.Amount { return checks.Amount(t.UTC().Format(time.DateOnly)) }
