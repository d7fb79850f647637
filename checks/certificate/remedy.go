package certificate

import (
	"path"
	"slices"
	"strings"
	"time"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// configureProxyCommand copies certbot's certificates to LDAP and from there to the proxy, writes
// the configuration of nginx, and loads it. The source is ProxyConfGen.java in carbonio-proxy.
var configureProxyCommand = safecmd.Chain(
	fix.AsZextras("%s", safecmd.BackupDirectory(domainCertsDir)),
	fix.AsZextras("/opt/zextras/libexec/zmproxyconfgen"),
	programs.Nginx.Reload,
)

// A chainedRemedy is a remedy whose commands form one chain, so that no service is restarted after a failure.
type chainedRemedy struct {
	advice   checks.Remedy
	commands []shell.Command
}

func (c *chainedRemedy) add(sentence shell.Format, command shell.Command) {
	c.advice = c.advice.Then(checks.Fixf(sentence))
	c.commands = append(c.commands, command)
}

func (c *chainedRemedy) remedy() checks.Remedy {
	if len(c.commands) == 0 {
		return nil
	}
	return c.advice.RunHere("%s", safecmd.Chain(c.commands...))
}

// reloadRemedy returns the remedy that makes the node's services load their deployed certificates. It is the same for all
// ports, so that they share one entry.
func (n nodeCertificates) reloadRemedy(node string) checks.Remedy {
	ports := n.portsToReload()
	system := n.scope.Vantage(node).OS

	var steps chainedRemedy
	if hasPortOf(ports, purposeLDAP) {
		steps.add("Restart LDAP, which interrupts the logins through this server.", programs.LDAP.Command(system, programs.Restart))
	}
	if slices.ContainsFunc(ports, n.sharesOldCertificateWithMailbox) {
		steps.add("Restart the mailbox, which disconnects its users.", programs.Mailbox.Command(system, programs.Restart))
	}

	// The order is that of [apply.InLoadOrder].
	if hasPortOf(ports, purposeMTA) {
		steps.add("Reload Postfix so that it reads its certificate again.", programs.Postfix.Reload)
	}
	if hasPortOf(ports, purposeProxy) {
		steps.add("Reload nginx so that it reads its certificates again.", programs.Nginx.Reload)
	}

	if hasPortOf(ports, purposeLDAP) {
		return n.asRestartOfLDAP(steps.remedy())
	}
	return steps.remedy()
}

// useDomainCertificateRemedy returns the remedy for a domain's certificate that nginx does not present for the name.
func useDomainCertificateRemedy(file deployedFile, name string) checks.Remedy {
	if file.use == purposeCertbot {
		// zmproxyconfgen would delete the certificate if its name does not belong to a domain with a virtual host.
		return checks.Fixf("Deploy the certificate that certbot has obtained for %s, which is in %s.", name, path.Dir(file.path))
	}
	return checks.Fixf("Make nginx use %s, which is valid for %s. In the Admin Panel, that hostname must be listed as a virtual host of the domain.",
		file.path, name).
		RunHere("%s", configureProxyCommand)
}

const renewWithCertbotAdvice = "Renew the certificate with Carbonio's certbot."

var renewWithCertbotCommand = fix.AsZextras("certbot renew")

// certbotRemedy returns the remedy that makes certbot get a good certificate, unless it has one, and deploys it.
func (n nodeCertificates) certbotRemedy(lineage certbotLineage) checks.Remedy {
	var steps chainedRemedy
	switch {
	case lineage.Leaf.isFromStagingCA():
		// Certbot remembers the server for later renewals. Without --agree-tos it cannot create an account there.
		steps.add("Get the certificate from Let's Encrypt's production CA, whose terms of service the command accepts.", fix.AsZextras(
			"certbot renew --cert-name %s --force-renewal --agree-tos --server https://acme-v02.api.letsencrypt.org/directory", lineage.name()))
	case lineage.isDue():
		steps.add(renewWithCertbotAdvice, renewWithCertbotCommand)
	}

	hasCopy := func(uses ...certPurpose) bool {
		_, found := n.findFile(func(file deployedFile) bool { return lineage.includes(*file.Leaf) }, uses...)
		return found
	}
	isForServices := hasCopy(purposeProxy, purposeMTA, purposeLDAP) || n.mailboxPresents(*lineage.Leaf)

	if hasCopy(purposeMailDomain) {
		steps.add("Copy certbot's new certificate to the proxy, and reload nginx.", configureProxyCommand)
	} else if !isForServices {
		steps.add("Reload nginx, in case it reads certbot's files.", programs.Nginx.Reload)
	}

	if !isForServices {
		return steps.remedy()
	}
	return steps.remedy().Then(checks.Fixf("The new certificate is in %s.", path.Dir(lineage.path)), n.deployRemedy())
}

// isCarbonioCA reports whether the issuer is Carbonio's own CA, judging by the subject that zmcertmgr gives that CA.
func isCarbonioCA(issuer string) bool { return strings.Contains(issuer, "OU=Zextras Carbonio") }

// newKeyWarning follows each advice to request a certificate. That request is never a command to paste, because
// "zmcertmgr createcsr" overwrites the private key, on disk and in LDAP (source: certmgr.pl in carbonio-core-utils).
const newKeyWarning = " Back up commercial.key first, because zmcertmgr replaces it when it creates a new request."

// requestCertificateRemedy returns the advice to get a new certificate for the names.
func requestCertificateRemedy(names ...string) checks.Remedy {
	if len(names) == 0 {
		return nil
	}
	return checks.Fixf("Request a new certificate for %s from your CA."+newKeyWarning, names)
}

// convertToPEMRemedy returns the remedy that replaces a file with the converter's output.
func convertToPEMRemedy(file observedFile, converter shell.Command) checks.Remedy {
	return checks.Fixf("Convert the file to PEM format. The original file is kept as a numbered backup.").
		RunHere("%s", convertInPlaceCommand(file.name, file.expected, converter))
}

// removePassphraseRemedy returns the remedy for an encrypted key. OpenSSL writes only the key, so a file that also holds
// the certificates is not replaced.
func removePassphraseRemedy(certFile string, params certFilesParams) checks.Remedy {
	decrypt := shell.Commandf("openssl pkey")
	if params.Key != certFile && params.Key != params.Chain {
		return checks.Fixf("Remove the passphrase. The original file is kept as a numbered backup.").
			RunHere("%s", convertInPlaceCommand(params.Key, kindPrivateKey, decrypt))
	}

	key := derivedFile{source: params.Key, part: "key", converter: decrypt}
	return checks.Fixf("Write the key without its passphrase into a new file.").
		RunHere("%s", writeBesideCommand(key)).
		Then(checks.Fixf("Then, in the setting certificate, name %s as key.", key.path()))
}

// convertInPlaceCommand returns a command that replaces a file with the converter's output if the converter succeeds.
// The output must hold everything that the file holds. A symbolic link stays one, and the original stays as a numbered backup.
//
// The copy only gives the new file the owner and the mode of the original. It is in a private directory, because the user
// zextras could put a link beside the file.
func convertInPlaceCommand(file string, kind cryptoObjectKind, converter shell.Command) shell.Command {
	draft := shell.Commandf("~/carbonio-check-new.pem")

	var hideKey shell.Command
	if kind == kindPrivateKey {
		hideKey = shell.Commandf(`chmod o= "$dir/new"`).ByHand(shell.Commandf("chmod o= %s", draft))
	}
	return safecmd.Chain(
		shell.Commandf("file=$(realpath %s)", file),
		shell.Commandf(`dir=$(mktemp -d) && cp -p "$file" "$dir/new"`),
		hideKey,
		shell.Commandf(`%s -in "$file" > "$dir/new"`, converter),
		shell.Commandf(`mv -TZ --backup=numbered "$dir/new" "$file" && rmdir "$dir"`),
	).ByHand(
		shell.Commandf("cp -p %s %s", file, draft),
		hideKey,
		shell.Commandf("%s -in %s -out %s", converter, file, draft),
		shell.Commandf("mv -TZ --backup=numbered %s %s", draft, file),
	)
}

// A derivedFile is a new PEM file with one part of another file.
type derivedFile struct {
	source string
	// part ends the file's name, and also names a shell variable.
	part      string
	converter shell.Command
}

// path keeps the source's extension, because files such as mail.crt and mail.key often exist beside mail.pfx.
func (f derivedFile) path() string { return f.source + "-" + f.part + ".pem" }

// writeBesideCommand returns a command that creates the files, which only their owner can read. It writes nothing until
// every converter has succeeded, so a wrong password leaves no trace. With noclobber, the shell neither overwrites a file
// nor follows a link to create one.
func writeBesideCommand(files ...derivedFile) shell.Command {
	var conversions, writes []shell.Command
	for _, file := range files {
		conversions = append(conversions, shell.Commandf("%s=$(%s -in %s)", file.part, file.converter, file.source))
		writes = append(writes, shell.Commandf(`printf '%%s\n' "$%s" > %s`, file.part, file.path()))
	}

	steps := slices.Concat([]shell.Command{shell.Commandf("umask 077 && set -o noclobber")}, conversions, writes)
	return safecmd.Wrap(shell.Commandf("(%s)", shell.Join(" &&\n ", steps...)))
}

// zmcertmgrServiceNames holds the names that the option -deploy of zmcertmgr has for the services.
var zmcertmgrServiceNames = map[certPurpose]string{
	purposeLDAP:    "ldap",
	purposeMTA:     "mta",
	purposeProxy:   "proxy",
	purposeMailbox: "mailboxd",
}

var deployDomainCertificatesCommand = safecmd.Chain(
	fix.AsZextras("%s", safecmd.BackupDirectory(domainCertsDir)),
	fix.AsZextras("/opt/zextras/libexec/zmdomaincertmgr deploycrts"),
	programs.Nginx.Reload,
)

// chainRemedy returns the remedy for a CA that expires before the certificate, and whether that CA is all that needs
// renewal. A certificate that is due as well gets a new chain with its own renewal.
func (c observedCertificate) chainRemedy(node nodeCertificates) (checks.Remedy, bool) {
	lineage, isFromCertbot := node.findLineage(c.leafCertificate)
	warnFrom := c.NotAfter.AddDate(0, 0, -warningDays(node.scope, c.LifetimeDays))
	if !c.outlivesChain() || c.observedAt.After(warnFrom) || isFromCertbot && lineage.isDue() {
		return nil, false
	}

	if isCarbonioCA(c.Issuer) && c.use != purposeToBeDeployed {
		// If Carbonio has another CA by now, only a new certificate can have that one in its chain.
		ca, found := node.findFile(func(file deployedFile) bool { return file.Leaf.NotAfter.Equal(c.Until) }, purposeCarbonioCA)
		if !found {
			return nil, false
		}
		return renewCarbonioCARemedy(node.scope, ca.Leaf.Common), true
	}

	remedy := checks.Fixf("Get the current chain from the CA that issued the certificate.")
	switch {
	case zmcertmgrServiceNames[c.use] != "":
		return remedy.Then(checks.Fixf("The present certificate and its key are in %s.", commercialDir), node.deployRemedy()), true
	case c.use == purposeMailDomain && !isFromCertbot:
		return remedy.Then(checks.Fixf("Upload it with the present certificate in the Admin Panel, then deploy it to the proxy and reload nginx.").
			RunHere("%s", deployDomainCertificatesCommand)), true
	}
	return remedy, true
}

// renewalRemedy returns the remedy that renews a certificate that is not certbot's.
func (c observedCertificate) renewalRemedy(node nodeCertificates) checks.Remedy {
	switch c.use {
	case purposeToBeDeployed:
		return requestCertificateRemedy(c.Names...)
	case purposeCarbonioCA:
		return renewCarbonioCARemedy(node.scope, c.Common)
	case purposeMailDomain:
		return checks.Fixf("Upload the renewed certificate in the Admin Panel, then deploy it to the proxy and reload nginx.").
			RunHere("%s", deployDomainCertificatesCommand)
	case purposeMailbox:
		isRenewal := func(file deployedFile) bool {
			return file.isAcceptable() && file.Leaf.NotAfter.After(c.NotAfter) && file.Leaf.From.After(c.From)
		}
		isLastCopy := len(node.findServicesWith(c.leafCertificate)) == 1
		if file, found := node.findFile(isRenewal, purposeProxy, purposeMTA, purposeLDAP); found && isLastCopy {
			return checks.Fixf("If the new certificate was deployed for the mailbox too, restart the mailbox, which disconnects its users.").
				RunHere("%s", programs.Mailbox.Command(node.scope.Vantage(file.result.Vantage).OS, programs.Restart)).
				Then(checks.Fixf("Otherwise first deploy it with zmcertmgr. This node has it in %s.", file.path))
		}
	case purposeMesh:
		return checks.Fixf("Find out which CA issued the certificate, and renew it with that CA.").
			InspectHere("openssl x509 -noout -issuer -dates -in %s", c.target)
	}

	if !isCarbonioCA(c.Issuer) {
		if file, found := c.findRenewal(node); found {
			return checks.Fixf("Use the renewed certificate that %s already has, in %s.", file.result.Vantage, commercialDir).
				Then(node.deployRemedy())
		}
		return checks.Fixf("Request a renewed certificate from the CA. The present key is in %s.", commercialDir).Then(node.deployRemedy())
	}

	return node.selfSignedRemedy(node.findServicesWith(c.leafCertificate))
}

// selfSignedRemedy returns the remedy that gives one new certificate from Carbonio's own CA to some of the node's services.
func (n nodeCertificates) selfSignedRemedy(services []certPurpose) checks.Remedy {
	// Without -deploy, zmcertmgr would also overwrite a commercial certificate of the node's other services.
	deploy := shell.Commandf("zmcertmgr deploycrt self")
	if len(services) < len(servicePurposes) {
		names := xslices.Map(services, func(service certPurpose) string { return zmcertmgrServiceNames[service] })
		deploy = shell.Commandf("%s -deploy %s", deploy, strings.Join(names, ","))
	}

	// createcrt first copies all keys and certificates to a dated directory (backupSSLDirs in certmgr.pl).
	commands := append([]shell.Command{fix.AsZextras("zmcertmgr createcrt -new -days 1825 && %s", deploy)}, n.loadCommands(services)...)
	remedy := checks.Fixf("Create a new self-signed certificate, deploy it for the services that have the old one, and make them load it. "+
		"A restart disconnects users.").
		RunHere("%s", safecmd.Chain(commands...))
	if slices.Contains(services, purposeLDAP) {
		return n.asRestartOfLDAP(remedy)
	}
	return remedy
}

// renewCarbonioCARemedy returns the remedy that renews Carbonio's own CA. Only an LDAP master can renew the CA. The
// remedy names the master that created the CA, which it recognises by the host name in the CA's common name.
func renewCarbonioCARemedy(scope checks.Scope, commonName string) checks.Remedy {
	const localCAPath = "/opt/zextras/ssl/carbonio/ca/ca.pem"

	master := ""
	if node, _ := scope.Topology.Node(commonName); node.Has(platform.ComponentDirectory) {
		master = node.Name
	}

	// Unlike createcrt, createca makes no backup.
	remedy := checks.Fixf("Renew the CA on the LDAP master. The CA's key does not change, so existing certificates stay valid.").
		RunOn(master, "%s", safecmd.Chain(
			fix.AsZextras("%s", safecmd.BackupDirectory(path.Dir(localCAPath))),
			fix.AsZextras("zmcertmgr createca -new && zmcertmgr deployca"),
		))
	if scope.Scenario() == checks.SingleServer {
		return remedy.Then(checks.Fixf("Then restart Carbonio."))
	}

	return remedy.Then(
		checks.Fixf("Then, on every other node, rename the old CA file and download the new one from LDAP.").
			Run("%s", safecmd.Chain(
				fix.AsZextras("%s", safecmd.MoveAside(localCAPath)),
				fix.AsZextras("zmcertmgr createca && zmcertmgr deployca"),
			)),
		checks.Fixf("Then restart Carbonio on one node at a time."),
	)
}

// findRenewal returns a file on any node with a later, bought certificate for the same names and for one of the same
// services, and whether there is one.
func (c observedCertificate) findRenewal(node nodeCertificates) (deployedFile, bool) {
	const minGain = 30 * 24 * time.Hour

	return nodeCertificates{files: node.platformFiles}.findFile(func(file deployedFile) bool {
		return file.isAcceptable() && !file.Leaf.isHomeMade() &&
			len(c.Names) > 0 && slices.Equal(file.Leaf.Names, c.Names) && file.Leaf.Until.Sub(c.Until) > minGain
	}, node.findServicesWith(c.leafCertificate)...)
}
