// Package certificate checks the certificates that are to be deployed, those that are, and
// those that the services present.
package certificate

import (
	"errors"
	"io/fs"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// Module is the subject.
var Module = &checks.Module{
	Name:     "certificate",
	Checks:   catalogue,
	Settings: []checks.AnySetting{toDeploy, warnDays, failDays},
	Judge:    judge,
}

var toDeploy = &checks.Setting[platform.CertificateFiles]{
	Key: "certificate",
	Doc: "A certificate to check before it is deployed. The files are those that `zmcertmgr verifycrt comm` " +
		"gets: the chain holds the intermediate certificates, then the root.",
	Sample:  `{certificate: commercial.crt, key: commercial.key, chain: commercial_ca.crt}`,
	Sources: []platform.Source{platform.Certificates},
	Check:   platform.CertificateFiles.Check,
}

var (
	warnDays = days("policy.certificate_warn", 30, "there is a warning", "a quarter", platform.CoreUtils.On("zmcertmgr checkcrtexpiration"))
	failDays = days("policy.certificate_fail", 7, "the check fails", "an eighth", platform.Policy)
)

func days(key string, value int, then, part string, source platform.Source) *checks.Setting[int] {
	return &checks.Setting[int]{
		Key:     key,
		Default: value,
		Unit:    "days",
		Sources: []platform.Source{source},
		Within:  checks.Between(0, 3650),
		Doc:     "How long before a certificate expires " + then + ", but never more than " + part + " of its lifetime.",
	}
}

var catalogue = []*checks.Check{format, key, chain, names, expiry, strength, served}

var (
	files = &checks.Probe[pair, bundle]{
		Kind:    "files",
		Root:    "private keys are read",
		Targets: fileTargets,
		Observe: observeFiles,
	}
	ports = &checks.Probe[port, answer]{Kind: "port", Targets: portTargets, Observe: observePort}
)

var format = &checks.Check{
	ID:    "certificate.pem",
	Title: "Certificates and keys are in PEM format",
	Why: "Carbonio's services and zmcertmgr read PEM only, by OpenSSL. It refuses a file in another format, and " +
		"one that mail or an editor has changed: blank lines, indentation, UTF-16.",
	Manual:  "file commercial.crt commercial.key commercial_ca.crt\nopenssl x509 -noout -subject -in commercial.crt",
	Remedy:  checks.Advise("convert the file to PEM with openssl, or ask the CA for a PEM file"),
	Sources: []platform.Source{platform.Certificates, platform.ScenarioHA.On("certificates in PEM format")},
	Probes:  []checks.AnyProbe{files},
	Wants:   toDeploy,
}

var key = &checks.Check{
	ID:    "certificate.key",
	Title: "Each private key belongs to its certificate, and its service can read it",
	Why: "A service does not start if its key does not match its certificate, waits for a passphrase, or is for " +
		"root only: nginx and slapd run as zextras.",
	Manual:  "su - zextras -c 'zmcertmgr verifycrtkey /tmp/commercial.key /tmp/commercial.crt'",
	Remedy:  checks.Advise("use the key that the certificate was requested with, without a passphrase and readable by the user zextras"),
	Sources: []platform.Source{platform.Certificates, platform.CoreUtils.On("zmcertmgr verifycrtkey")},
	Probes:  []checks.AnyProbe{files},
	Wants:   toDeploy,
	Needs:   []*checks.Check{format},
}

var chain = &checks.Check{
	ID:    "certificate.chain",
	Title: "Each certificate is complete up to its root, in the right order",
	Why: "Browsers, phones and other mail servers know only roots. If an intermediate certificate is missing, " +
		"some of them connect, because they remember it from elsewhere, and others do not.",
	Manual: "su - zextras -c 'zmcertmgr verifycrtchain /tmp/commercial_ca.crt /tmp/commercial.crt'\n" +
		"openssl s_client -connect mail.example.com:443 -servername mail.example.com -showcerts < /dev/null",
	Remedy:  checks.Advise("get the chain from the CA that issued the certificate, and put it in one file: the intermediate certificates first, the root last"),
	Sources: []platform.Source{platform.Certificates, platform.CoreUtils.On("zmcertmgr verifycrtchain"), platform.RFC5246.On("§7.4.2")},
	Probes:  []checks.AnyProbe{files},
	Wants:   toDeploy,
	Needs:   []*checks.Check{format, strength},
}

var names = &checks.Check{
	ID:      "certificate.names",
	Title:   "The certificate is valid for the public name of the webmail",
	Why:     "Browsers warn of any other name, and mobile apps refuse to connect.",
	Manual:  "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -ext subjectAltName",
	Remedy:  checks.Advise("request a certificate for the public name with zmcertmgr createcsr comm -new, and have it signed"),
	Sources: []platform.Source{platform.Certificates, platform.Installer.On("webmailHostname")},
	Probes:  []checks.AnyProbe{files, ports},
	Wants:   toDeploy,
	Needs:   []*checks.Check{format},
}

var remaining = &checks.Metric{
	Name: "certificate_remaining_seconds",
	Doc:  "How long the certificate is still valid; negative: since when it no longer is.",
}

var expiry = &checks.Check{
	ID:    "certificate.expiry",
	Title: "No certificate has expired, or soon will",
	Why: "Clients refuse an expired certificate at the next connection. Carbonio's own CA is the worst case: it signs the certificates of the directory, the mailboxes and the MTAs of all nodes, " +
		"and when it expires, all of them stop trusting each other at once. zmcertmgr does not look at it, nor at those of domains.",
	Manual: "su - zextras -c 'zmcertmgr checkcrtexpiration -days 30'\n" +
		"openssl x509 -noout -enddate -in /opt/zextras/conf/ca/ca.pem",
	Remedy:  checks.RunHere("su - zextras -c 'zmcertmgr viewdeployedcrt'     # find out who issued it, and renew it there").Repeatable(),
	Sources: []platform.Source{platform.CoreUtils.On("zmcertmgr checkcrtexpiration"), platform.Policy.On("certificate_warn, certificate_fail")},
	Probes:  []checks.AnyProbe{files, ports},
	Wants:   toDeploy,
	Needs:   []*checks.Check{format},
	Metrics: []*checks.Metric{remaining},
}

var strength = &checks.Check{
	ID:      "certificate.strength",
	Title:   "Keys and signatures are strong enough for today's clients",
	Why:     "Current systems refuse RSA keys of less than 2048 bits, and signatures with SHA-1 or MD5.",
	Manual:  "openssl x509 -noout -text -in commercial.crt | grep -E 'Signature Algorithm|Public-Key'",
	Remedy:  checks.Advise("request a new certificate with zmcertmgr createcsr comm -new -keysize 2048 -digest sha256, and have it signed"),
	Sources: []platform.Source{platform.CoreUtils.On("zmcertmgr: at least 2048 bits, sha256"), platform.ManPages.On("SSL_CTX_set_security_level(3), level 2")},
	Probes:  []checks.AnyProbe{files},
	Wants:   toDeploy,
	Needs:   []*checks.Check{format},
}

var served = &checks.Check{
	ID:    "certificate.served",
	Title: "Each service presents the certificate that is deployed",
	Why: "Services read their certificate when they start. After a renewal they go on presenting the old one " +
		"until it expires, although every file is right.",
	Manual: "openssl s_client -connect proxy1.example.com:443 -servername mail.example.com < /dev/null | openssl x509 -noout -enddate\n" +
		"openssl s_client -connect mta1.example.com:25 -starttls smtp < /dev/null | openssl x509 -noout -enddate",
	Remedy:     checks.RunHere("su - zextras -c '/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload'"),
	Sources:    []platform.Source{platform.CoreUtils.On("zmcertmgr deploycrt: restart services to use the new certificates")},
	Phases:     []checks.Phase{checks.Health},
	Components: []platform.Component{platform.Proxy, platform.MTA, platform.Directory, platform.Replica, platform.Mailstore},
	Probes:     []checks.AnyProbe{files, ports},
}

// A use is what a certificate is for.
type use string

const (
	deployment use = "deployment" // it is to be deployed
	directory  use = "directory"
	mta        use = "mta"
	proxy      use = "proxy"   // for every name that no domain has a certificate for
	domain     use = "domain"  // of the proxy, too
	renewed    use = "certbot" // the same, by Let's Encrypt
	mailbox    use = "mailbox" // in a keystore, which is not opened
	authority  use = "authority"
	mesh       use = "mesh"
)

// Where Carbonio keeps them (CCU certmgr.pl, zmdomaincertmgr; carbonio-certbot; SD).
const (
	confDir    = "/opt/zextras/conf"
	ownCA      = confDir + "/ca/ca.pem"
	domainDir  = confDir + "/domaincerts"
	certbotDir = "/opt/zextras/common/certbot/etc/letsencrypt/live"
	meshDir    = "/var/lib/service-discover"
	// maxFiles bounds how many of a folder are looked at.
	maxFiles = 100
)

type target = checks.Target[pair]

func fileTargets(scope checks.Scope, host checks.Host) ([]target, error) {
	self := scope.Self()
	node := scope.Node(self.Node)
	public, _ := scope.Topology.Webmail()
	var out []target
	add := func(name string, p pair) { out = append(out, target{Name: name, Node: self.Node, Ask: p}) }
	if f := toDeploy.Value(scope); f.Certificate != "" {
		add(f.Certificate, pair{deployment, f.Key, f.Chain, public})
	}
	if self.Phase != checks.Health {
		return out, nil
	}
	add(ownCA, pair{Use: authority})
	if node.Has(platform.Directory, platform.Replica) {
		add(confDir+"/slapd.crt", pair{Use: directory, Key: confDir + "/slapd.key"})
	}
	if node.Has(platform.MTA) {
		add(confDir+"/smtpd.crt", pair{Use: mta, Key: confDir + "/smtpd.key"})
	}
	if node.Has(platform.Proxy) {
		add(confDir+"/nginx.crt", pair{Use: proxy, Key: confDir + "/nginx.key"})
		for _, name := range list(host, domainDir, ".crt") {
			if file := strings.TrimSuffix(name, ".crt"); path.Ext(file) != ".ca" {
				add(name, pair{Use: domain, Key: file + ".key"})
			}
		}
		for _, name := range list(host, certbotDir, "") {
			if path.Base(name) != "README" {
				add(name+"/fullchain.pem", pair{Use: renewed, Key: name + "/privkey.pem"})
			}
		}
	}
	for _, name := range list(host, meshDir, ".pem") {
		if !strings.HasSuffix(name, "-key.pem") {
			add(name, pair{Use: mesh})
		}
	}
	return out, nil
}

// list are the paths in a folder that end so. One that cannot be listed has a * for
// them: looking at that says why.
func list(host checks.Host, folder, suffix string) []string {
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(folder, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []string{folder + "/*" + suffix}
	}
	var out []string
	for _, e := range entries[:min(len(entries), maxFiles)] {
		if strings.HasSuffix(e.Name(), suffix) {
			out = append(out, folder+"/"+e.Name())
		}
	}
	return out
}

// own are the ports that present a certificate on the nodes of a component. One port
// stands for all that the mailbox's keystore is for, and for those that nginx only
// forwards: 5222 and 8636 are mapped by name alone.
var own = []struct {
	use        use
	components []platform.Component
	numbers    []int
}{
	{proxy, []platform.Component{platform.Proxy}, []int{443, 993, 995, 143, 110}},
	{mta, []platform.Component{platform.MTA}, []int{25, 465, 587}},
	{directory, []platform.Component{platform.Directory, platform.Replica}, []int{389, 636}},
	{mailbox, []platform.Component{platform.Mailstore}, []int{7071}},
}

func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[port], error) {
	self := scope.Self()
	node := scope.Node(self.Node)
	if self.Phase != checks.Health {
		return nil, nil
	}
	public, _ := scope.Topology.Webmail()
	var out []checks.Target[port]
	for _, o := range own {
		if !node.Has(o.components...) {
			continue
		}
		name := node.Name
		if o.use == proxy && public != "" {
			name = public
		}
		for _, number := range o.numbers {
			out = append(out, checks.Target[port]{
				Name: socket(node.Name, number), Node: node.Name, Address: node.At(number), Ask: port{o.use, number, name},
			})
		}
	}
	return out, nil
}
