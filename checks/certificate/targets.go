package certificate

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/mailsetup"
	"carbonio-check/platform"
)

// A certPurpose is the service or purpose that a certificate is for.
type certPurpose string

const (
	purposeToBeDeployed certPurpose = "deployment" // The certificate is about to be deployed.
	purposeLDAP         certPurpose = "directory"
	purposeMTA          certPurpose = "mta"
	purposeProxy        certPurpose = "proxy"   // The proxy's default, for host names that have no certificate of their own.
	purposeMailDomain   certPurpose = "domain"  // The proxy presents this certificate for one mail domain.
	purposeCertbot      certPurpose = "certbot" // This is a domain certificate that certbot obtains from Let's Encrypt.
	purposeMailbox      certPurpose = "mailbox" // The mailbox keeps its certificate in a Java keystore.
	purposeCarbonioCA   certPurpose = "authority"
	purposeMesh         certPurpose = "mesh"
)

// Carbonio keeps its certificates in these places. The sources are certmgr.pl and zmdomaincertmgr in
// carbonio-core-utils, and the packages carbonio-certbot and service-discover.
const (
	carbonioConfDir = "/opt/zextras/conf"
	carbonioCAPath  = carbonioConfDir + "/ca/ca.pem"
	domainCertsDir  = carbonioConfDir + "/domaincerts"
	certbotLiveDir  = "/opt/zextras/common/certbot/etc/letsencrypt/live"
	meshCertsDir    = "/var/lib/service-discover"
)

// maxFilesPerDir limits how many certificates in one directory are examined.
const maxFilesPerDir = 100

type certFilesTarget = checks.Target[certFilesParams]

// fileTargets returns the certificate that is about to be deployed, if any, and the certificate files of this node.
func fileTargets(scope checks.Scope, host checks.Host) ([]certFilesTarget, error) {
	self := scope.Self()
	node := scope.Node(self.Node)

	var targets []certFilesTarget
	add := func(file string, params certFilesParams) {
		targets = append(targets, certFilesTarget{Name: file, Node: self.Node, Ask: params})
	}

	if files := certToDeploySetting.Value(scope); files.Certificate != "" {
		publicName, _ := scope.Topology.WebmailHostname()
		publicName = cmp.Or(publicName, mailsetup.Stated(scope).PublicName)
		add(files.Certificate, certFilesParams{Use: purposeToBeDeployed, Key: files.Key, Chain: files.Chain, Name: publicName})
	}
	if self.Phase != checks.Health {
		return targets, nil
	}

	add(carbonioCAPath, certFilesParams{Use: purposeCarbonioCA})
	if node.Has(platform.ComponentDirectory, platform.ComponentDirectoryReplica) {
		add(carbonioConfDir+"/slapd.crt", certFilesParams{Use: purposeLDAP, Key: carbonioConfDir + "/slapd.key"})
	}
	if node.Has(platform.ComponentMTA) {
		add(carbonioConfDir+"/smtpd.crt", certFilesParams{Use: purposeMTA, Key: carbonioConfDir + "/smtpd.key"})
	}

	if node.Has(platform.ComponentProxy) {
		add(carbonioConfDir+"/nginx.crt", certFilesParams{Use: purposeProxy, Key: carbonioConfDir + "/nginx.key"})
		for _, file := range listFilesBySuffix(host, domainCertsDir, ".crt") {
			if stem := strings.TrimSuffix(file, ".crt"); path.Ext(stem) != ".ca" {
				add(file, certFilesParams{Use: purposeMailDomain, Key: stem + ".key"})
			}
		}
		for _, dir := range listFilesBySuffix(host, certbotLiveDir, "") {
			if path.Base(dir) != "README" {
				add(dir+"/fullchain.pem", certFilesParams{Use: purposeCertbot, Key: dir + "/privkey.pem"})
			}
		}
	}

	for _, file := range listFilesBySuffix(host, meshCertsDir, ".pem") {
		if !strings.HasSuffix(file, "-key.pem") {
			add(file, certFilesParams{Use: purposeMesh})
		}
	}
	return targets, nil
}

// listFilesBySuffix returns the paths in dir that end in suffix.
// If dir cannot be listed, it returns a single path with a "*", so that probing that path reports the error.
func listFilesBySuffix(host checks.Host, dir, suffix string) []string {
	entries, err := fs.ReadDir(host.Files, strings.TrimPrefix(dir, "/"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []string{dir + "/*" + suffix}
	}

	var paths []string
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), suffix) && len(paths) < maxFilesPerDir {
			paths = append(paths, dir+"/"+entry.Name())
		}
	}
	return paths
}

// tlsPortsByComponent lists the ports on which each component presents a certificate. The mailbox uses one keystore for
// all its ports, so only port 7071 is listed. The proxy's ports 5222 and 8636 are left out: nginx only forwards them,
// and the proxy's certificate is already checked on its other ports.
var tlsPortsByComponent = []struct {
	use        certPurpose
	components []platform.Component
	ports      []int
}{
	{purposeProxy, []platform.Component{platform.ComponentProxy}, []int{443, 993, 995, 143, 110}},
	{purposeMTA, []platform.Component{platform.ComponentMTA}, []int{25, 465, 587}},
	{purposeLDAP, []platform.Component{platform.ComponentDirectory, platform.ComponentDirectoryReplica}, []int{389, 636}},
	{purposeMailbox, []platform.Component{platform.ComponentMailstore}, []int{7071}},
}

// portTargets returns this node's TLS ports. It returns none before Carbonio is installed.
func portTargets(scope checks.Scope, _ checks.Host) ([]checks.Target[portParams], error) {
	self := scope.Self()
	if self.Phase != checks.Health {
		return nil, nil
	}
	node := scope.Node(self.Node)
	publicName, _ := scope.Topology.WebmailHostname()

	var targets []checks.Target[portParams]
	for _, service := range tlsPortsByComponent {
		if !node.Has(service.components...) {
			continue
		}

		serverName := node.Name
		if service.use == purposeProxy && publicName != "" {
			serverName = publicName
		}
		for _, port := range service.ports {
			targets = append(targets, checks.Target[portParams]{
				Name:    formatHostPort(node.Name, port),
				Node:    node.Name,
				Address: node.AddressWithPort(port),
				Ask:     portParams{Use: service.use, Number: port, Name: serverName},
			})
		}
	}
	return targets, nil
}
