// Package certificate checks the certificate that is about to be deployed, the deployed certificates, and the
// certificates that the services present.
//
// Each node examines its own certificates (targets.go), because only there can the files be compared with the ports
// without a firewall in between. The files probe (observe.go) reads PEM and builds chains the way OpenSSL does, since
// zmcertmgr and the services use OpenSSL and Go's libraries are more lenient (pem.go, file.go, path.go). It records
// nothing about a private key except which certificate it matches. The port probe (observe_port.go) performs a TLS
// handshake with each service. The judge starts in judge.go.
package certificate

import (
	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/platform"
)

// Module holds the certificate checks and their judge.
var Module = &checks.Module{
	Name:     "certificate",
	Checks:   catalogue,
	Settings: []checks.AnySetting{certToDeploySetting, expiryWarnDaysSetting, expiryFailDaysSetting},
	Judge:    judge,
}

var certToDeploySetting = &checks.Setting[platform.CertificateFiles]{
	Key: "certificate",
	Doc: "A certificate to check before it is deployed. The files are those that `zmcertmgr verifycrt comm` " +
		"gets: the chain holds the intermediate certificates, then the root.",
	Sample:  `{certificate: commercial.crt, key: commercial.key, chain: commercial_ca.crt}`,
	Sources: []platform.Source{platform.SourceManualCertificates},
	Check:   platform.CertificateFiles.Validate,
}

var (
	expiryWarnDaysSetting = newExpirySetting("policy.certificate_warn", 30, "there is a warning", "a quarter",
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr checkcrtexpiration"))
	expiryFailDaysSetting = newExpirySetting("policy.certificate_fail", 7, "the check fails", "an eighth",
		platform.SourcePolicy)
)

// newExpirySetting returns a setting for the number of days before expiry at which certificate.expiry reports a problem.
func newExpirySetting(
	key string, defaultDays int, consequence, lifetimeShare string, source platform.Source,
) *checks.Setting[int] {
	return &checks.Setting[int]{
		Key:     key,
		Default: defaultDays,
		Unit:    "days",
		Sources: []platform.Source{source},
		Within:  checks.Between(0, 3650),
		Doc: "How long before a certificate expires " + consequence + ", but never more than " + lifetimeShare +
			" of its lifetime.",
	}
}

var catalogue = []*checks.Check{
	pemCheck,
	keyCheck,
	chainCheck,
	hostnamesCheck,
	expiryCheck,
	renewalCheck,
	strengthCheck,
	servedCertificateCheck,
}

var (
	filesProbe = &checks.Probe[certFilesParams, certFilesData]{
		Kind:    "files",
		Root:    "private keys are read",
		Targets: fileTargets,
		Observe: observeFiles,
	}
	portProbe    = &checks.Probe[portParams, portData]{Kind: "port", Targets: portTargets, Observe: observePort}
	renewalProbe = &checks.LocalProbe[renewalData]{
		Kind:    "renewal",
		Root:    "the crontabs of all users are read",
		Targets: renewalTargets,
		Observe: observeRenewal,
	}
)

var pemCheck = &checks.Check{
	ID:    "certificate.pem",
	Title: "Certificates and keys are in PEM format",
	Why: "Carbonio's services and zmcertmgr read PEM only, by OpenSSL. It refuses a file in another format, and " +
		"one that mail or an editor has changed: blank lines, indentation, UTF-16.",
	Manual: "file commercial.crt commercial.key commercial_ca.crt\nopenssl x509 -noout -subject -in commercial.crt",
	Remedy: checks.Fixf("Convert the file to PEM with openssl, or ask the CA for a PEM file."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceManualScenarioHA.WithDetail("certificates in PEM format"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
}

var keyCheck = &checks.Check{
	ID:    "certificate.key",
	Title: "Each private key belongs to its certificate, and its service can read it",
	Why: "A service does not start if its key does not match its certificate, waits for a passphrase, or is for " +
		"root only: nginx and slapd run as zextras.",
	Manual: "su - zextras -c 'zmcertmgr verifycrtkey /tmp/commercial.key /tmp/commercial.crt'",
	Remedy: checks.Fixf("Use the key that the certificate was requested with, without a passphrase and readable by the user zextras."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr verifycrtkey"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
}

var chainCheck = &checks.Check{
	ID:    "certificate.chain",
	Title: "Each certificate is complete up to its root, in the right order",
	Why: "Browsers, phones and other mail servers know only roots. If an intermediate certificate is missing, " +
		"some of them connect, because they remember it from elsewhere, and others do not.",
	Manual: "su - zextras -c 'zmcertmgr verifycrtchain /tmp/commercial_ca.crt /tmp/commercial.crt'\n" +
		"openssl s_client -connect mail.example.com:443 -servername mail.example.com -showcerts < /dev/null",
	Remedy: checks.Fixf("Get the chain from the CA that issued the certificate, and put it in one file: the intermediate certificates first, the root last."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr verifycrtchain"),
		platform.SourceRFC5246.WithDetail("§7.4.2"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck, strengthCheck},
}

var hostnamesCheck = &checks.Check{
	ID:     "certificate.names",
	Title:  "The certificate is valid for the public name of the webmail",
	Why:    "Browsers warn of any other name, and mobile apps refuse to connect.",
	Manual: "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -ext subjectAltName",
	Remedy: checks.Fixf("Request a certificate for the public name from your CA." + newKeyWarning),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceInstallPlaybook.WithDetail("webmailHostname"),
	},
	Probes: []checks.AnyProbe{filesProbe, portProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
}

var remainingValidityMetric = &checks.Metric{
	Name: "certificate_remaining_seconds",
	Doc:  "How long the certificate is still valid; negative: since when it no longer is.",
}

var expiryCheck = &checks.Check{
	ID:    checks.CertificateExpiryID,
	Title: "No certificate has expired, or soon will",
	Why: "Clients refuse an expired certificate at the next connection. Carbonio's own CA is the worst case: it signs the certificates of the directory, the mailboxes and the MTAs of all nodes, " +
		"and when it expires, all of them stop trusting each other at once. zmcertmgr does not look at it, nor at those of domains.",
	Manual: "su - zextras -c 'zmcertmgr checkcrtexpiration -days 30'\n" +
		"openssl x509 -noout -enddate -in /opt/zextras/conf/ca/ca.pem",
	Remedy: checks.Fixf("Find out who issued the certificate, and renew it there.").
		RunHere("%s", fix.AsZextras("zmcertmgr viewdeployedcrt")).Repeatable(),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr checkcrtexpiration"),
		platform.SourcePolicy.WithDetail("certificate_warn, certificate_fail"),
	},
	Probes:  []checks.AnyProbe{filesProbe, portProbe},
	Wants:   certToDeploySetting,
	Needs:   []*checks.Check{pemCheck},
	Metrics: []*checks.Metric{remainingValidityMetric},
}

var renewalCheck = &checks.Check{
	ID:    "certificate.renewal",
	Title: "A deployed certificate of Carbonio's certbot is renewed automatically",
	Why: "Certificates of Let's Encrypt last three months or less, and the package carbonio-certbot leaves the timer " +
		"that renews them disabled.",
	Manual:     "su - zextras -c 'certbot certificates'\nsystemctl status carbonio-certbot.timer",
	Remedy:     checks.Fixf("Install or unmask carbonio-certbot.timer and enable it, or run certbot renew from the crontab of zextras."),
	Sources:    []platform.Source{platform.SourceManualCertbotRenewal},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentProxy},
	Probes:     []checks.AnyProbe{renewalProbe},
}

var strengthCheck = &checks.Check{
	ID:     "certificate.strength",
	Title:  "Keys and signatures are strong enough for today's clients",
	Why:    "Current systems refuse RSA keys of less than 2048 bits, and signatures with SHA-1 or MD5.",
	Manual: "openssl x509 -noout -text -in commercial.crt | grep -E 'Signature Algorithm|Public-Key'",
	Remedy: checks.Fixf("Request a certificate with a key of at least 2048 bits and a signature with SHA-256." + newKeyWarning),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr: at least 2048 bits, sha256"),
		platform.SourceManPages.WithDetail("SSL_CTX_set_security_level(3), level 2"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
}

var servedCertificateCheck = &checks.Check{
	ID:    "certificate.served",
	Title: "Each service presents the certificate that is deployed",
	Why: "Services read their certificate when they start. After a renewal they go on presenting the old one " +
		"until it expires, although every file is right.",
	Manual: "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -enddate\n" +
		"openssl s_client -connect mta1.example.com:25 -starttls smtp < /dev/null | openssl x509 -noout -enddate",
	Remedy: checks.Fixf("Fix the other certificate problems of this node first, then reload the service."),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr deploycrt: restart services to use the new certificates"),
	},
	Phases: []checks.Phase{checks.Health},
	Components: []platform.Component{
		platform.ComponentProxy,
		platform.ComponentMTA,
		platform.ComponentDirectory,
		platform.ComponentDirectoryReplica,
		platform.ComponentMailstore,
	},
	Probes: []checks.AnyProbe{filesProbe, portProbe},
}
