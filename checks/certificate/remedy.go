package certificate

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// reload is how a service takes the certificate that is deployed (CCU proxyctl.sh, postfix.sh).
var reload = map[use]string{
	proxy:     "su - zextras -c '/opt/zextras/common/sbin/nginx -c /opt/zextras/conf/nginx.conf -s reload'",
	mta:       "/opt/zextras/common/sbin/postfix reload",
	directory: "systemctl restart carbonio-openldap     # Ubuntu 22.04, RHEL 8: su - zextras -c 'ldap restart'; one directory server at a time",
}

// internal says whether Carbonio's own CA signed the certificate, by the subject
// that zmcertmgr gives it.
func internal(issuer string) bool { return strings.Contains(issuer, "OU=Zextras Carbonio") }

// request asks for a new certificate.
func request(common, names string) string {
	return "su - zextras -c 'zmcertmgr createcsr comm -new -subject /CN=" + common + " -subjectAltNames " + names + "'     # and have it signed"
}

// without takes the certificate out of a file whose base64 ends so.
func without(name, tail string) string {
	return converted(name, certificateKind, `awk '{pem = pem $0 "\n"} /^-----END/ {s = pem; gsub(/[ \t\r\n]/, "", s); if (!index(s, "`+tail+`")) printf "%s", pem; pem = ""}'`)
}

// renewal is how a certificate is renewed, and the words of files in it.
func (c dated) renewal(scope checks.Scope) (remedy checks.Remedy, words []string) {
	switch c.use {
	case deployment:
		if c.Ending != "" && c.at.Before(c.End) {
			return checks.Advise("get the current chain from the CA that issued the certificate"), nil
		}
		list := strings.Join(c.Names, ",")
		return checks.RunHere(request(c.Common, list)), []string{c.Common, list}
	case authority:
		// Only a directory master may, and the same one gives the CA the same name.
		master := ""
		if n, ok := scope.Topology.Node(c.Common); ok && n.Has(platform.Directory) {
			master = n.Name
		}
		return checks.Advise("first on the directory master, which keeps the key, so that what it signed stays valid").Then(
			checks.RunOn(master, "su - zextras -c 'zmcertmgr createca -new && zmcertmgr deployca'"),
			checks.Advise("then on each other node, which gets it from the directory"),
			checks.Run("su - zextras -c 'mv /opt/zextras/ssl/carbonio/ca/ca.pem /tmp/ && zmcertmgr createca && zmcertmgr deployca'"),
			checks.Advise("then restart Carbonio, one node after the other")), nil
	case domain:
		return checks.RunHere("su - zextras -c '/opt/zextras/libexec/zmdomaincertmgr deploycrts'     # after uploading the renewed one in the Admin Panel\n" + reload[proxy]), nil
	case renewed:
		return checks.RunHere("systemctl enable --now carbonio-certbot.timer\nsu - zextras -c 'certbot renew'\n" + reload[proxy]), nil
	case mesh:
		return checks.RunHere("openssl x509 -noout -issuer -dates -in " + c.name).Repeatable(), []string{c.name}
	}
	if internal(c.Issuer) {
		return checks.RunHere("su - zextras -c 'zmcertmgr createcrt -new -days 1825 && zmcertmgr deploycrt self'     # then restart the services of this node"), nil
	}
	return checks.Advise("renew it with its CA, deploy it and its chain as zextras with zmcertmgr deploycrt comm, then restart the services of this node"), nil
}
