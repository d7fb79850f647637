package certificate

import (
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/platform"
)

// certbotTimerUnit renews the certificates of Carbonio's certbot. The package leaves it disabled.
const certbotTimerUnit = "carbonio-certbot.timer"

// reloadProxyCommand makes nginx load its certificates. The source is proxyctl.sh in carbonio-core-utils.
var reloadProxyCommand = fix.AsZextras("/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload")

var reloadProxyRemedy = checks.Fixf("Reload nginx so that it reads its certificates again.").RunHere("%s", reloadProxyCommand)

// reloadRemedy returns the remedy that makes a service load its deployed certificate.
func reloadRemedy(service certPurpose, system checks.OS) checks.Remedy {
	switch service {
	case purposeMTA:
		return checks.Fixf("Reload Postfix so that it reads its certificate again.").
			RunHere("/opt/zextras/common/sbin/postfix reload")
	case purposeLDAP:
		restart := shell.Commandf("systemctl restart carbonio-openldap")
		if system.UsesZmcontrol() {
			restart = fix.AsZextras("ldap restart")
		}
		return checks.Fixf("Restart LDAP on one server at a time, because logins through that server fail during the restart.").
			RunHere("%s", restart)
	}
	return reloadProxyRemedy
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

// convertInPlaceCommand returns a command that replaces a file with the converter's output if the converter succeeds.
// The file keeps its owner, a symbolic link stays one, and the original stays as a numbered backup.
func convertInPlaceCommand(file string, kind cryptoObjectKind, converter shell.Command) shell.Command {
	target := shell.Commandf(`"$file"`)
	return safecmd.Chain(shell.Commandf("file=$(realpath %s)", file), convertFileCommand(target, target, kind, converter))
}

// convertToPEMRemedy returns the remedy that replaces a file with the converter's output.
func convertToPEMRemedy(file observedFile, converter shell.Command) checks.Remedy {
	return checks.Fixf("Convert the file to PEM format. The original file is kept as a numbered backup.").
		RunHere("%s", convertInPlaceCommand(file.name, file.expected, converter))
}

// convertFileCommand returns a command that runs the converter on source and writes its output to destination.
// The copy only gives the new file the owner and the mode of the source. It is in a private directory, because the user
// zextras could put a link beside the destination.
func convertFileCommand(source, destination shell.Command, kind cryptoObjectKind, converter shell.Command) shell.Command {
	var hideKey shell.Command
	if kind == kindPrivateKey {
		hideKey = shell.Commandf(`chmod o= "$dir/new"`)
	}
	return safecmd.Chain(
		shell.Commandf(`dir=$(mktemp -d) && cp -p %s "$dir/new"`, source),
		hideKey,
		shell.Commandf(`%s -in %s > "$dir/new"`, converter, source),
		shell.Commandf(`mv -TZ --backup=numbered "$dir/new" %s && rmdir "$dir"`, destination),
	)
}

// zmcertmgrServiceNames holds the names that the option -deploy of zmcertmgr has for the services.
var zmcertmgrServiceNames = map[certPurpose]string{
	purposeLDAP:    "ldap",
	purposeMTA:     "mta",
	purposeProxy:   "proxy",
	purposeMailbox: "mailboxd",
}

// renewalRemedy returns the remedy that renews the certificate.
func (c observedCertificate) renewalRemedy(scope checks.Scope) checks.Remedy {
	switch c.use {
	case purposeToBeDeployed:
		if c.Ending != "" && c.observedAt.Before(c.NotAfter) {
			return checks.Fixf("Get the current chain from the CA that issued the certificate.")
		}
		return requestCertificateRemedy(c.Names...)
	case purposeCarbonioCA:
		return renewCarbonioCARemedy(scope, c.Common)
	case purposeMailDomain:
		return checks.Fixf("Upload the renewed certificate in the Admin Panel, then deploy it to the proxy and reload nginx.").
			RunHere("%s", safecmd.Chain(
				fix.AsZextras("%s", safecmd.BackupDirectory(domainCertsDir)),
				fix.AsZextras("/opt/zextras/libexec/zmdomaincertmgr deploycrts"),
				reloadProxyCommand,
			))
	case purposeCertbot:
		return checks.Fixf("Renew the certificate with Carbonio's certbot, and reload nginx.").
			RunHere("%s", safecmd.Chain(fix.AsZextras("certbot renew"), reloadProxyCommand))
	case purposeMesh:
		return checks.Fixf("Find out which CA issued the certificate, and renew it with that CA.").
			InspectHere("openssl x509 -noout -issuer -dates -in %s", c.target)
	}

	if !isCarbonioCA(c.Issuer) {
		return checks.Fixf("Request a renewed certificate from the CA. Deploy the certificate and its chain with zmcertmgr, " +
			"then restart the services on this node.")
	}

	// Without -deploy, zmcertmgr would also overwrite a commercial certificate of the node's other services.
	// createcrt first copies all keys and certificates to a dated directory (backupSSLDirs in certmgr.pl).
	return checks.Fixf("Create a new self-signed certificate, and deploy it for this service only.").
		RunHere("%s", fix.AsZextras("zmcertmgr createcrt -new -days 1825 && zmcertmgr deploycrt self -deploy %s",
			zmcertmgrServiceNames[c.use])).
		Then(checks.Fixf("Then restart the service."))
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
