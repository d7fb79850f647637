package certificate

// This file tells the reports which findings belong to the incident of a service's unit.

import (
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/peer"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/programs"
)

// programsByPurpose maps the purpose of a certificate to the program that presents it.
var programsByPurpose = map[certPurpose]*programs.Program{
	purposeLDAP:    programs.LDAP,
	purposeMTA:     programs.Postfix,
	purposeProxy:   programs.Nginx,
	purposeMailbox: programs.Mailbox,
}

// unit returns the unit that presents certificates of this purpose, or "" if there is none.
func (p certPurpose) unit() string {
	if program := programsByPurpose[p]; program != nil {
		return program.Unit
	}
	return ""
}

// A serviceOnNode is a service of one node that presents certificates.
type serviceOnNode struct {
	service certPurpose
	node    string
}

// findServicesWithoutTLS returns the services that behave as if they could not use their files. No port of such a
// service presents a certificate. A service that still has its old files in memory is not among them, and neither is
// one that merely hangs, because its other problems then have another cause.
func findServicesWithoutTLS(observations checks.Observations) map[serviceOnNode]bool {
	withoutTLS := map[serviceOnNode]bool{}
	var working []serviceOnNode

	for _, result := range portResults(observations) {
		service := serviceOnNode{result.Target.Ask.Use, result.Vantage}
		data, _ := result.Data()

		switch {
		case data.Leaf != nil:
			working = append(working, service)
		case data.Contact.State == peer.ConnectionBroken:
			withoutTLS[service] = true
		case service.service == purposeMTA:
			// Postfix starts even with unusable files. It then refuses STARTTLS, and hangs up on port 465.
			withoutTLS[service] = withoutTLS[service] || data.NoTLS || data.Contact.State == peer.HungUp
		case data.Contact.State == peer.Refused:
			withoutTLS[service] = true
		}
	}

	for _, service := range working {
		delete(withoutTLS, service)
	}
	return withoutTLS
}

// asCauseOfService returns a finding on the files of a service that has no TLS.
// If the finding shows that the files are unusable, it then explains the other problems of the service's unit.
func asCauseOfService(finding checks.Finding, service certPurpose, system checks.OS) checks.Finding {
	unit := service.unit()
	if finding.Status != checks.Fail || !slices.Contains([]*checks.Check{keyCheck, pemCheck}, finding.Check) {
		return finding
	}

	finding = fault.NoCertificate.Of(unit, finding.Vantage).Mark(finding)
	finding.Units = []string{unit}
	finding.ExplainsUnits = true
	finding.Marks.Add(mark.FixStartsUnits)
	return finding.WithRemedy(finding.Remedy.Or(finding.Check.Remedy).
		Then(checks.Fixf("When the certificate and key files are correct, restart %s.", unit).
			RunHere("%s", programs.ByUnit(unit).RecoverCommand(system))))
}
