package system

// This file compares the hostname with the name under which Carbonio was installed. LDAP, Consul, nginx and the
// certificates all use that name, so they fail after the machine has been renamed.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/headline"
	"carbonio-check/platform"
)

func isSameHostname(a, b string) bool {
	return strings.EqualFold(strings.TrimSuffix(a, "."), strings.TrimSuffix(b, "."))
}

// findChangedName returns the name that the machine has in place of Carbonio's, or "" if it has not been renamed.
func findChangedName(result pernode.Result[hostnameData]) string {
	data := result.Data
	if data.ServerName == "" || result.Node.Phase != checks.Health && !result.Node.IsNamed {
		return ""
	}

	// A short hostname, or a wrong line in /etc/hosts for the right name, has a more specific finding.
	shortName, _, _ := strings.Cut(data.ServerName, ".")
	hasRightKernelName := isSameHostname(data.Kernel, data.ServerName) || isSameHostname(data.Kernel, shortName)

	switch {
	case !hasRightKernelName:
		return data.Kernel
	case !isSameHostname(result.Vantage, data.ServerName) && !isSameHostname(data.FQDN, data.ServerName):
		return data.FQDN
	}
	return ""
}

// reportChangedName returns the failure for a renamed machine. Its fix restores the name, because renaming Carbonio
// means changing LDAP, Consul and the certificates too.
func reportChangedName(result pernode.Result[hostnameData], current string) checks.Finding {
	node, serverName := result.Vantage, result.Data.ServerName

	remedy := checks.Fixf("Restore the hostname with which Carbonio was installed.")
	if platform.IsValidFQDN(serverName) {
		remedy = withKeptName(result, remedy.RunHere("%s", fix.SetHostname{Name: serverName}.Command()))
	}
	remedy = remedy.Then(checks.Fixf("In /etc/hosts, put %s directly after this node's address, and restore the DNS "+
		"records for that name. Then restart Carbonio.", serverName))

	// The aliases make this failure the cause of whatever depends on the node's name or on its LDAP server.
	finding := hostnameCheck.Fail(result, node, "the hostname is %s, but Carbonio was installed as %s", current, serverName).
		Got("%s", current).
		Want("%s (zimbra_server_hostname)", serverName).
		WithRemedy(remedy).
		WithAliases(checks.ServerNameRef(node), checks.HostsSelfRef(node), checks.LDAPReachableRef(node))
	return headline.Mark(finding, "the hostname changed after installation", "the hostname is as installed again")
}
