package certificate

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// reloadCommands holds the command that makes each service load its deployed certificate.
// The sources are proxyctl.sh and postfix.sh in carbonio-core-utils.
var reloadCommands = map[certPurpose]string{
	purposeProxy: "su - zextras -c '/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload'",
	purposeMTA:   "/opt/zextras/common/sbin/postfix reload",
	purposeLDAP:  "systemctl restart carbonio-openldap     # Ubuntu 22.04, RHEL 8: su - zextras -c 'ldap restart'; one directory server at a time",
}

// isCarbonioCA reports whether the issuer is Carbonio's own CA, judging by the subject that zmcertmgr gives that CA.
func isCarbonioCA(issuer string) bool { return strings.Contains(issuer, "OU=Zextras Carbonio") }

// createCSRCommand returns the command that creates a certificate signing request. The altNames are comma-separated.
func createCSRCommand(commonName, altNames string) string {
	return "su - zextras -c 'zmcertmgr createcsr comm -new -subject /CN=" + commonName +
		" -subjectAltNames " + altNames + "'     # and have it signed"
}

// removeCertificateCommand returns a command that removes the certificate with the given base64 ending from a PEM file.
func removeCertificateCommand(file, base64Tail string) string {
	filter := `awk '{pem = pem $0 "\n"} /^-----END/ {s = pem; gsub(/[ \t\r\n]/, "", s); if (!index(s, "` + base64Tail +
		`")) printf "%s", pem; pem = ""}'`
	return convertInPlaceCommand(file, kindCertificate, filter)
}

// convertInPlaceCommand returns a command that replaces a file with the converter's output if the converter succeeds.
// The file keeps its owner, and the original stays as a backup.
func convertInPlaceCommand(file string, kind cryptoObjectKind, converter string) string {
	return convertFileCommand(file, file, kind, converter) + "     # the original is kept as a numbered backup"
}

// convertFileCommand returns a command that runs the converter on source and writes its output to destination.
func convertFileCommand(source, destination string, kind cryptoObjectKind, converter string) string {
	temporary := destination + ".converted"

	steps := []string{"cp -p " + source + " " + temporary}
	if kind == kindPrivateKey {
		steps = append(steps, "chmod o= "+temporary)
	}
	steps = append(steps, converter+" "+source+" > "+temporary, "mv --backup=numbered "+temporary+" "+destination)
	return strings.Join(steps, " &&\n  ")
}

// renewalRemedy returns the remedy that renews the certificate.
// It also returns the values in the remedy that came from files, which the caller must check for shell safety.
func (c observedCertificate) renewalRemedy(scope checks.Scope) (remedy checks.Remedy, untrusted []string) {
	switch c.use {
	case purposeToBeDeployed:
		if c.Ending != "" && c.observedAt.Before(c.NotAfter) {
			return checks.Advise("get the current chain from the CA that issued the certificate"), nil
		}
		altNames := strings.Join(c.Names, ",")
		return checks.RunHere(createCSRCommand(c.Common, altNames)), []string{c.Common, altNames}
	case purposeCarbonioCA:
		return renewCarbonioCARemedy(scope, c.Common), nil
	case purposeMailDomain:
		return checks.RunHere("su - zextras -c '/opt/zextras/libexec/zmdomaincertmgr deploycrts'     # after uploading the renewed one in the Admin Panel\n" +
			reloadCommands[purposeProxy]), nil
	case purposeCertbot:
		return checks.RunHere("systemctl enable --now carbonio-certbot.timer\nsu - zextras -c 'certbot renew'\n" +
			reloadCommands[purposeProxy]), nil
	case purposeMesh:
		return checks.RunHere("openssl x509 -noout -issuer -dates -in " + c.target).Repeatable(), []string{c.target}
	}

	if isCarbonioCA(c.Issuer) {
		return checks.RunHere("su - zextras -c 'zmcertmgr createcrt -new -days 1825 && zmcertmgr deploycrt self'     # then restart the services of this node"), nil
	}
	return checks.Advise("renew it with its CA, deploy it and its chain as zextras with zmcertmgr deploycrt comm, then restart the services of this node"), nil
}

// renewCarbonioCARemedy returns the remedy that renews Carbonio's own CA. Only an LDAP master can renew the CA. The
// remedy names the master that created the CA, which it recognises by the host name in the CA's common name.
func renewCarbonioCARemedy(scope checks.Scope, commonName string) checks.Remedy {
	master := ""
	if node, _ := scope.Topology.Node(commonName); node.Has(platform.ComponentDirectory) {
		master = node.Name
	}

	return checks.Advise("first on the directory master, which keeps the key, so that what it signed stays valid").Then(
		checks.RunOn(master, "su - zextras -c 'zmcertmgr createca -new && zmcertmgr deployca'"),
		checks.Advise("then on each other node, which gets it from the directory"),
		checks.Run("su - zextras -c 'mv /opt/zextras/ssl/carbonio/ca/ca.pem /tmp/ && zmcertmgr createca && zmcertmgr deployca'"),
		checks.Advise("then restart Carbonio, one node after the other"),
	)
}
