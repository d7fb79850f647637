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
	"carbonio-check/internal/judge/summary"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/words/limits"
	"carbonio-check/platform"
)

// Module holds the certificate checks and their judge.
var Module = &checks.Module{
	Name:      "certificate",
	Topic:     "certificates",
	Checks:    catalogue,
	Settings:  []checks.AnySetting{certToDeploySetting, expiryWarnDaysSetting, expiryFailDaysSetting},
	Judge:     judge,
	Summarize: summary.Func(summarize),
}

var certToDeploySetting = &checks.Setting[platform.CertificateFiles]{
	Key: "certificate",
	Doc: "A certificate to check before you deploy it. Specify the same files that you would pass to `zmcertmgr verifycrt comm`." +
		" The chain file contains the intermediate certificates, followed by the root. With fleet, the files must be on the control node.",
	Sample:  `{certificate: commercial.crt, key: commercial.key, chain: commercial_ca.crt}`,
	Sources: []platform.Source{platform.SourceManualCertificates},
	Check:   platform.CertificateFiles.Validate,
}

var (
	expiryWarnDaysSetting = newExpirySetting("policy.certificate_warn", 30, "Warn", "a quarter",
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr checkcrtexpiration"))
	expiryFailDaysSetting = newExpirySetting("policy.certificate_fail", 7, "Fail", "an eighth",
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
		Doc: consequence + " if a certificate expires within this many days. The period is limited to " + lifetimeShare +
			" of the certificate's lifetime.",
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
		Root:    "it reads private keys",
		Targets: fileTargets,
		Observe: observeFiles,
	}
	portProbe    = &checks.Probe[portParams, portData]{Kind: "port", Targets: portTargets, Observe: observePort}
	renewalProbe = &checks.LocalProbe[renewalData]{
		Kind:    "renewal",
		Root:    "it reads certbot's logs and the crontabs of all users",
		Targets: renewalTargets,
		Observe: observeRenewal,
	}
)

var filesPerDirLimit = limits.Sentence("The certificate checks examine at most %s certificates in one directory.",
	maxFilesPerDir)

var pemCheck = &checks.Check{
	ID:       checkid.CertificatePEM,
	Title:    "Certificates and keys are in PEM format",
	Headline: checks.Headline{Problem: "a certificate file is unusable", Repair: "certificate files are usable now"},
	Why: "Carbonio's services read only valid PEM files, so a damaged file or another format prevents them from " +
		"starting. Email programs and editors often damage PEM files by adding blank lines or indentation, or by " +
		"saving them as UTF-16.",
	Manual: "file commercial.crt commercial.key commercial_ca.crt\nopenssl x509 -noout -subject -in commercial.crt",
	Remedy: checks.Fixf("Convert the file to PEM with OpenSSL, or get a PEM file from the CA."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceManualScenarioHA.WithDetail("certificates in PEM format"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Limits: []string{filesPerDirLimit},
}

var keyCheck = &checks.Check{
	ID:       checkid.CertificateKey,
	Title:    "Each private key matches its certificate and is readable by the service that uses it",
	Headline: checks.Headline{Problem: "a certificate's key is unusable", Repair: "the certificate's key works now"},
	Why: "A service does not start if its key does not match the certificate, has a passphrase, or is not " +
		"readable. nginx and slapd run as the user zextras, so they cannot use a key that only root can read.",
	Manual: "su - zextras -c 'zmcertmgr verifycrtkey /tmp/commercial.key /tmp/commercial.crt'",
	Remedy: checks.Fixf("Use the private key that was created with the certificate request. Remove its passphrase, and make the key readable by the user " +
		"zextras."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr verifycrtkey"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
}

var chainCheck = &checks.Check{
	ID:       checkid.CertificateChain,
	Title:    "Each certificate chain is complete and in the correct order",
	Headline: checks.Headline{Problem: "a certificate chain is broken", Repair: "the certificate chain is fixed"},
	Why: "If the chain is incomplete or ends at a test CA, browsers, phones or mail servers refuse to connect. Clients store only " +
		"root certificates, so the server must send the intermediate certificates. Some clients still connect because they have cached the missing certificate.",
	Manual: "su - zextras -c 'zmcertmgr verifycrtchain /tmp/commercial_ca.crt /tmp/commercial.crt'\n" +
		"openssl s_client -connect mail.example.com:443 -servername mail.example.com -showcerts < /dev/null",
	Remedy: checks.Fixf("Get the chain from the CA that issued the certificate. Put the chain in one file, with the root certificate " +
		"last."),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr verifycrtchain"),
		platform.SourceRFC5246.WithDetail("§7.4.2"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck, strengthCheck},
	Limits: []string{"Clients are assumed to trust the root certificates in /opt/zextras/conf/ca, unless the issuer's name says that it is for staging."},
}

var hostnamesCheck = &checks.Check{
	ID:       checkid.CertificateNames,
	Title:    "The certificate is valid for the public webmail hostname",
	Headline: checks.Headline{Problem: "certificate lacks a host name", Repair: "certificate now has the name"},
	Why: "If the certificate does not cover the hostname, browsers show a warning and mobile apps refuse to " +
		"connect. If no public name is configured, the check warns of a certificate that fits no node, domain or virtual host.",
	Manual: "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -ext subjectAltName",
	Remedy: checks.Fixf("Request a certificate for the public hostname from your CA." + newKeyWarning),
	Sources: []platform.Source{
		platform.SourceManualCertificates,
		platform.SourceInstallPlaybook.WithDetail("webmailHostname"),
	},
	Probes: []checks.AnyProbe{filesProbe, portProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
	Limits: []string{
		"The proxy's own certificate is skipped if access.webmail, in the same run, gets a good one from a reverse proxy or " +
			"load balancer, unless port 993 there presents the proxy's own. \"outages\" skips it if the setting loadbalancer covers the proxy.",
	},
}

var remainingValidityMetric = &checks.Metric{
	Name:           "certificate_remaining_seconds",
	Doc:            "The time until the certificate or a CA in its chain expires. It is negative after expiry.",
	IsHigherBetter: true,
}

var expiryCheck = &checks.Check{
	ID:       checks.CertificateExpiryID,
	Title:    "No certificate has expired or is about to expire",
	Headline: checks.Headline{Problem: "certificate needs renewal", Repair: "certificate is valid and current"},
	Why: "Clients and other services refuse to connect to a service whose certificate has expired. Carbonio's " +
		"internal CA signs the LDAP, mailbox and MTA certificates of all nodes, so these services stop trusting each " +
		"other when that CA expires. zmcertmgr does not check the expiry of that CA or of domain certificates.",
	Manual: "su - zextras -c 'zmcertmgr checkcrtexpiration -days 30'\n" +
		"openssl x509 -noout -enddate -in /opt/zextras/conf/ca/ca.pem",
	Remedy: checks.Fixf("Find out which CA issued the certificate, and renew it with that CA.").
		InspectHere("%s", fix.AsZextras("zmcertmgr viewdeployedcrt")),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr checkcrtexpiration"),
		cite.Settings(expiryWarnDaysSetting, expiryFailDaysSetting),
	},
	Probes:  []checks.AnyProbe{filesProbe, portProbe},
	Wants:   certToDeploySetting,
	Needs:   []*checks.Check{pemCheck},
	Metrics: []*checks.Metric{remainingValidityMetric},
	Limits:  []string{filesPerDirLimit},
}

var renewalCheck = &checks.Check{
	ID:       "certificate.renewal",
	Title:    "Certificates from Carbonio's certbot are renewed automatically",
	Headline: checks.Headline{Problem: "certificate is not being renewed", Repair: "certificate renewal works again"},
	Why: "Without automatic renewal, a Let's Encrypt certificate expires within three months and clients refuse to " +
		"connect. The carbonio-certbot package does not enable its renewal timer.",
	Manual: "su - zextras -c 'certbot certificates'\nsystemctl status carbonio-certbot.timer",
	Remedy: checks.Fixf("Install or unmask carbonio-certbot.timer and enable it, or schedule the renewal in the zextras user's " +
		"crontab."),
	Sources:    []platform.Source{platform.SourceManualCertbotRenewal},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.ComponentProxy},
	Probes:     []checks.AnyProbe{renewalProbe},
	Limits: []string{
		limits.Sentence("The error of an overdue renewal is taken from the logs of certbot's last %s runs. Another ACME "+
			"client is not examined, and neither is the certbot of the operating system.", maxCertbotLogs),
	},
}

var strengthCheck = &checks.Check{
	ID:       "certificate.strength",
	Title:    "Keys and signatures are strong enough for current clients",
	Headline: checks.Headline{Problem: "a certificate is too weak", Repair: "the certificate is strong now"},
	Why: "Current clients refuse to connect if an RSA key has fewer than 2048 bits or a signature uses SHA-1 or " +
		"MD5.",
	Manual: "openssl x509 -noout -text -in commercial.crt | grep -E 'Signature Algorithm|Public-Key'",
	Remedy: checks.Fixf("Request a certificate with a key of at least 2048 bits and a SHA-256 signature." + newKeyWarning),
	Sources: []platform.Source{
		platform.SourceCoreUtilsRepo.WithDetail("zmcertmgr: at least 2048 bits, sha256"),
		cite.Page(cite.OpenSSLManual, "man3/SSL_CTX_set_security_level/", "SSL_CTX_set_security_level(3), level 2"),
	},
	Probes: []checks.AnyProbe{filesProbe},
	Wants:  certToDeploySetting,
	Needs:  []*checks.Check{pemCheck},
}

var servedCertificateCheck = &checks.Check{
	ID:       "certificate.served",
	Title:    "Each service presents the deployed certificate",
	Headline: checks.Headline{Problem: "an old certificate is still served", Repair: "the new certificate is served now"},
	Why: "A service keeps presenting its old certificate until it is reloaded, so clients get errors when the old " +
		"one expires.",
	Manual: "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -enddate\n" +
		"openssl s_client -connect mta1.example.com:25 -starttls smtp < /dev/null | openssl x509 -noout -enddate",
	Remedy: checks.Fixf("Fix this node's other certificate problems first, then reload the service."),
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
