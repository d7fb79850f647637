// Package outages lists the checks that the name "outages" selects. They find what keeps users from their mail, and its
// causes, so that a problem has the same head as under "all".
package outages

import (
	"cmp"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/runkind"
	"carbonio-check/internal/x/xslices"
)

// coreChecks report all of their problems, except for the loss of a standby. The runs of earlier releases are recognized by
// this list, so it must not grow.
var coreChecks = []string{
	checks.ServicesUnitsID, checks.ServicesPortsID, checkid.ServicesHealth,

	checkid.MailAccepts, checkid.MailLookups, checkid.MailFilters, checkid.MailQueue,
	"mail.traffic", "mail.policy", "mail.mailstore", checkid.MailSockets,
	checkid.AccessWebmail, checkid.AccessClients, checkid.AccessDomains,

	checks.DirectoryReachableID, checks.DirectoryPasswordsID, checkid.PostgresHAProxy,
	// Consul shows whether another node can take over.
	checks.MeshAgentID, checkid.MeshServices,

	checks.CertificateExpiryID, "certificate.served", checkid.CertificateKey, checkid.CertificatePEM,
	checks.StorageSpaceID, "storage.inodes", checkid.StorageErrors, checkid.StorageDisks, checkid.StorageOptMount,
	checks.DNSResolversID, checks.NetworkGatewayID, checkid.NetworkFirewall,
	checks.SystemInstallationID, checkid.SystemHostname, "hosts.self",
}

// furtherChecks also find much that no user notices, which is left to a full run.
var furtherChecks = []string{
	checkid.CertificateChain, checkid.CertificateNames, checks.DNSForwardID, checkid.MailRelay, "mesh.pending", checks.PostgresServerID,
	"services.packages",
}

// Checks returns the IDs of the checks.
func Checks() []string { return slices.Concat(coreChecks, furtherChecks, []string{LeaderCheck}) }

// KindOf returns the kind of a stored run. Releases up to 0.8.0 stored only the names, which "outages" had filled in.
func KindOf(stored runkind.Kind, names []string) runkind.Kind {
	hasCoreChecks := xslices.All(coreChecks, func(id string) bool { return slices.Contains(names, id) })
	hasNoOthers := xslices.All(names, func(name string) bool { return IsStandardCheck(name) || name == checkid.AccessRoundTrip })

	if stored == runkind.Outages || stored == "" && hasCoreChecks && hasNoOthers {
		return runkind.Outages
	}
	return runkind.Checks
}

// IsStandardCheck reports whether "outages" selects a check on some node, whatever the configuration.
func IsStandardCheck(checkID string) bool {
	return slices.Contains(Checks(), checkID) || IsClusterCheck(checkID)
}

// ReportsOnlyHarm reports whether "outages" leaves out those problems of a check that neither affect a service nor
// explain another problem.
func ReportsOnlyHarm(checkID string) bool { return slices.Contains(furtherChecks, checkID) }

// LeftOutReason is the message of whatever "outages" leaves to a full run.
const LeftOutReason = "only a full run checks this"

// LeaveToFullRun returns the skip that stands for a finding. It keeps what a full run has found there from counting as fixed.
func LeaveToFullRun(finding checks.Finding) checks.Finding {
	skip := finding.Check.Skip(checks.Unobserved(finding.Vantage), finding.Target, LeftOutReason)
	skip.Marks.Add(mark.SawNothing)
	return skip.Shows(finding.Effects...)
}

// HideProblem is like [LeaveToFullRun] for a problem that the run has found. Its subject then gets no tick. If the check would
// have seen an outage, the skip also ends an earlier one.
func HideProblem(problem checks.Finding, seesOutages bool) checks.Finding {
	skip := LeaveToFullRun(problem)
	skip.Marks.SetHidden(mark.Hidden{
		IsFailure:     problem.Status == checks.Fail,
		ShowsNoOutage: seesOutages && problem.Status != checks.Unknown,
	})

	// The check's headline states a fault, so it does not apply to an unknown result.
	headline := problem.Marks.Headline()
	if problem.Status != checks.Unknown {
		headline = cmp.Or(headline, problem.Check.Headline)
	}
	skip.Marks.SetHeadline(headline)
	return skip
}
