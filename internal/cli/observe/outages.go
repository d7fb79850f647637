package observe

import (
	"errors"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/internal/model/checkid"
)

// OutagesKeyword is the name that selects the checks for a run every few minutes.
const OutagesKeyword = "outages"

// outageChecks find what keeps users from their mail, and its causes, so that a problem has the same head as under "all".
var outageChecks = []string{
	checks.ServicesUnitsID, checks.ServicesPortsID, checkid.ServicesHealth,

	checkid.MailAccepts, checkid.MailLookups, checkid.MailFilters, checkid.MailQueue,
	"mail.traffic", "mail.policy", "mail.mailstore", "mail.sockets",
	checkid.AccessWebmail, checkid.AccessClients, checkid.AccessDomains,

	checks.DirectoryReachableID, checks.DirectoryPasswordsID, checkid.PostgresHAProxy,
	// Consul shows whether another node can take over.
	checks.MeshAgentID, checkid.MeshServices,

	checks.CertificateExpiryID, "certificate.served", checkid.CertificateKey, checkid.CertificatePEM,
	checks.StorageSpaceID, "storage.inodes", checkid.StorageErrors, checkid.StorageDisks, checkid.StorageOptMount,
	checks.DNSResolversID, checks.NetworkGatewayID, checkid.NetworkFirewall,
	checks.SystemInstallationID, checkid.SystemHostname, "hosts.self",
}

var (
	errOutagesNotAlone = errors.New(
		`"outages" must be the only name, and works only on this node: run carbonio-check outages, or carbonio-check help outages`)
	errOutagesBeforeInstallation = errors.New(
		"there can be no outage because Carbonio is not installed on this machine; before an installation, run carbonio-check all")
)

// ExpandOutages returns the options and the check IDs that the name "outages" stands for, if it is the only name.
// Any other command line is returned unchanged.
func ExpandOutages(opts Options, names []string) (Options, []string) {
	if !slices.Equal(names, []string{OutagesKeyword}) {
		return opts, names
	}

	opts.OnlyOutages = true
	return opts, slices.Clone(outageChecks)
}
