package system

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/netip"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/checkid"
	"carbonio-check/internal/model/headline"
	"carbonio-check/internal/probe/installation"
	"carbonio-check/platform"
)

var hostnameCheck = &checks.Check{
	ID:       checkid.SystemHostname,
	Title:    "The hostname is the node's fully qualified domain name",
	Headline: checks.Headline{Problem: "the hostname is not the node's FQDN", Repair: "the hostname is now the node's FQDN"},
	Why: "A wrong hostname breaks the installation, because LDAP, Consul, Kafka and the certificates use it. " +
		"From release 26.6, Carbonio's installer stops with \"FQDN MISMATCH\". After the installation, the " +
		"hostname must stay equal to zimbra_server_hostname, which is compared if the check runs as root. The installer " +
		"also takes the mail domain from the hostname. So before an installation without an inventory, a provider's " +
		"default name and a bare domain are problems too.",
	Manual: "uname -n; hostname -f\n" +
		"su - zextras -c 'zmlocalconfig zimbra_server_hostname'   # after the installation",
	Remedy: checks.Fixf("Set the hostname to the node's fully qualified name, and add that name and the node's address to /etc/hosts."),
	Sources: []platform.Source{
		platform.SourceManualPreliminaries,
		platform.SourceInstallPlaybookDevel.WithDetail("validate_fqdn_checks"),
		platform.SourceBootstrapScript.WithDetail("CREATEDOMAIN"),
	},
	Probes: []checks.AnyProbe{hostnameProbe},

	FixFirst: true, // Fix the hostname first, because the remedies for /etc/hosts depend on it.
	Limits: []string{
		"A provider's default hostname is recognized if it contains an IPv4 address, is under .internal, or is in the " +
			"domain of one of a few large providers. For any other, the DNS checks show the mail domain as a guess.",
		"To keep a provider's name on purpose, use --domain or set public_name. To keep a bare domain, set " +
			"public_name.",
	},
}

var hostnameProbe = &checks.LocalProbe[hostnameData]{
	Kind:    "hostname",
	Root:    "after the installation, Carbonio's name for the node is read",
	Targets: checks.ThisNode,
	Observe: observeHostname,
}

type hostnameData struct {
	// Kernel is the current hostname, as "uname -n" prints it.
	Kernel string `json:"kernel"`
	// FQDN is the output of "hostname -f".
	FQDN string `json:"fqdn,omitempty"`
	// LookupError is the error message of "hostname -f" if that command finds no name.
	LookupError string `json:"refused,omitempty"`
	// Static is the name in /etc/hostname, which the next boot sets.
	// It is empty if there is no such name, and nil if the file was not read.
	Static *string `json:"static,omitempty"`
	// Addresses lists the addresses of the network interfaces.
	Addresses []netip.Addr `json:"addresses,omitempty"`
	// ServerName is zimbra_server_hostname. It is empty if Carbonio has not been set up, or if the name was not read.
	ServerName string `json:"server_name,omitempty"`
	// ServerNameError is the reason why the name was not read. Only root and zextras may read it.
	ServerNameError checks.ProbeError `json:"server_name_error,omitzero"`
	// Setter is the program that may replace the hostname at boot. It is empty if none was found.
	Setter hostnameSetter `json:"setter,omitempty"`
}

func observeHostname(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (hostnameData, error) {
	kernelName, err := host.Machine.Hostname()
	if err != nil {
		return hostnameData{}, err
	}
	data := hostnameData{Kernel: kernelName, Addresses: reachableAddresses(host), Setter: findHostnameSetter(host)}

	data.ServerName, err = installation.ServerName(host)
	data.ServerNameError = checks.ClassifyError(err)

	content, err := host.ReadFile("/etc/hostname")
	switch {
	case err == nil:
		data.Static = new(parseStaticHostname(content))
	case errors.Is(err, fs.ErrNotExist):
		data.Static = new("")
	default:
		return data, err
	}

	output, err := host.Run(ctx, "hostname", "-f")
	if exitErr, ok := errors.AsType[*checks.ExitError](err); ok {
		data.LookupError = exitErr.Error()
		return data, nil
	}
	data.FQDN = strings.TrimSpace(output)
	return data, err
}

// parseStaticHostname returns the first line of /etc/hostname that is neither blank nor a comment (hostname(5)).
func parseStaticHostname(content string) string {
	for line := range strings.Lines(content) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			return line
		}
	}
	return ""
}

const maxRecordedAddresses = 16

// reachableAddresses returns the addresses at which other nodes may reach this machine.
func reachableAddresses(host checks.Host) []netip.Addr {
	// An error is ignored, because the addresses serve only to make a remedy more specific.
	interfaces, _ := host.Machine.Interfaces()

	var addresses []netip.Addr
	for _, link := range interfaces {
		for _, prefix := range link.Addresses {
			if prefix.Addr().IsGlobalUnicast() && !link.Loopback && len(addresses) < maxRecordedAddresses {
				addresses = append(addresses, prefix.Addr())
			}
		}
	}
	return addresses
}

// addHostnameFacts adds each machine's names and addresses to facts.
func addHostnameFacts(_ checks.Scope, observations checks.Observations, facts checks.Facts) {
	for result := range hostnameProbe.Results(observations) {
		data, ok := result.Data()
		if !ok {
			continue
		}

		node := facts.About(result.Vantage)
		node.Hostname = data.Kernel
		node.Interfaces = append(node.Interfaces, data.Addresses...)
		if data.Static != nil {
			node.StaticHostname = *data.Static
		}
	}
}

// judgeHostname judges the node's hostname. If the machine may be another one, hosts.self reports that as the cause.
func judgeHostname(result pernode.Result[hostnameData]) checks.Finding {
	// Carbonio's own name shows that the machine is the right one, whatever its hostname is now.
	mayBeOtherMachine := result.Scope.Identity(result.Vantage).MayBeOtherMachine
	isRightMachine := !mayBeOtherMachine || isSameHostname(result.Data.ServerName, result.Vantage)
	if current := findChangedName(result); current != "" && isRightMachine {
		return reportChangedName(result, current)
	}

	if wrong, isWrong := findWrongName(result); isWrong {
		return reportWrongName(result, wrong)
	}

	finding := findHostnameProblem(result)
	if err := result.Data.ServerNameError; finding.Status == checks.Pass && err != (checks.ProbeError{}) {
		return reportUncomparedHostname(result, err)
	}
	if finding.Status == checks.Fail && mayBeOtherMachine {
		return finding.
			WithRemedy(fix.IdentityConflictRemedy(result.Scope, result.Vantage)).
			CausedBy(checks.HostsSelfRef(result.Vantage))
	}
	return finding
}

// reportUncomparedHostname returns the finding for a hostname that has no problem of its own, if Carbonio's name for the
// node could not be read. The check runs as any user, so a lack of privileges only narrows the pass.
func reportUncomparedHostname(result pernode.Result[hostnameData], err checks.ProbeError) checks.Finding {
	node, hostname := result.Vantage, result.Data.Kernel
	if err.Code != checks.CodePermissionDenied {
		return hostnameCheck.Unknown(result, node,
			"the hostname is %s, but it could not be compared with zimbra_server_hostname because %s", hostname, err)
	}

	return hostnameCheck.Pass(result, node,
		"the hostname is %s; it was not compared with zimbra_server_hostname, which only root can read", hostname).
		WithEvidence("not compared", "zimbra_server_hostname: %s", err)
}

// findHostnameProblem returns a finding for the first problem with the current hostname, with "hostname -f", or with
// the hostname after the next boot.
func findHostnameProblem(result pernode.Result[hostnameData]) checks.Finding {
	node, data := result.Vantage, result.Data
	setHostname := withKeptName(result, fix.HostnameRemedy(result.Scope, node, data.Kernel))
	editHosts := checks.Fixf("In /etc/hosts, put the node's full name directly after its address, and remove that name " +
		"from any earlier line. The command \"carbonio-check hosts\" shows what to change.")

	lowerName := strings.ToLower(node)
	needsExactName := result.Node.Phase == checks.Preinstall && result.Node.Release.Requires(platform.GateExactHostname)

	switch {
	case !strings.Contains(data.Kernel, "."):
		return hostnameCheck.Fail(result, node, "the hostname %s is not fully qualified", cmp.Or(data.Kernel, `""`)).
			Got("%s", data.Kernel).
			Want("a hostname that includes the domain").
			WithRemedy(setHostname)

	case !platform.IsValidFQDN(data.Kernel):
		return hostnameCheck.Fail(result, node, "the hostname %s is not a valid domain name", data.Kernel).
			Got("%s", data.Kernel).
			Want("only letters, digits, dots and hyphens, with no hyphen at the start or end of a label").
			WithRemedy(setHostname)

	case !strings.EqualFold(data.Kernel, node):
		return hostnameCheck.Fail(result, node, "the hostname is %s, but the node's name is %s", data.Kernel, node).
			Got("%s", data.Kernel).
			Want("%s", node).
			WithRemedy(setHostname)

	case data.LookupError != "":
		return hostnameCheck.Fail(result, node, "hostname -f cannot resolve the node's name").
			Got("%s", data.LookupError).
			Want("%s", node).
			WithRemedy(editHosts).
			CausedBy(checks.HostsSelfRef(node))

	case !result.Proof().IsComplete():
		return hostnameCheck.Unknown(result, node,
			"the hostname is %s, but the fully qualified name is unknown because %s", data.Kernel, result.ProbeError())

	case !strings.EqualFold(strings.TrimSuffix(data.FQDN, "."), node):
		return hostnameCheck.Fail(result, node, "hostname -f returns %q, but the node's name is %s", data.FQDN, node).
			Got("%s", data.FQDN).
			Want("%s", node).
			WithRemedy(editHosts).
			CausedBy(checks.HostsSelfRef(node))

	case needsExactName && data.FQDN != lowerName:
		remedy := checks.Fixf("In /etc/hosts and the inventory, write the name in lowercase and without a trailing dot.").
			Then(checks.Fixf("Then set the hostname to the corrected name.").Do(fix.SetHostname{Name: lowerName}))
		return hostnameCheck.Fail(result, node,
			"hostname -f returns %q, but Carbonio's installer requires exactly %s", data.FQDN, lowerName).
			WithSources(platform.SourceInstallPlaybookDevel.WithDetail("validate_fqdn_checks")).
			WithRemedy(remedy)
	}
	return judgeHostnameAfterBoot(result, setHostname)
}

// judgeHostnameAfterBoot returns the finding on whether a correct hostname survives the next boot.
func judgeHostnameAfterBoot(result pernode.Result[hostnameData], setHostname checks.Remedy) checks.Finding {
	node, data := result.Vantage, result.Data
	isSaved := data.Static == nil || strings.EqualFold(*data.Static, node)

	switch {
	case isSaved && isShortenedByProxmox(result):
		return reportShortenedByProxmox(result)
	case isSaved:
		return hostnameCheck.Pass(result, node, "the hostname is %s", data.Kernel)
	case *data.Static == "":
		finding := hostnameCheck.Warn(result, node, "the hostname is %s, but it is not saved in /etc/hostname and may change after a reboot", data.Kernel).
			Got("no name in /etc/hostname").
			Want("%s", node).
			WithRemedy(setHostname)
		return headline.Mark(finding, "a reboot may change the hostname", "the hostname now survives a reboot")
	}

	finding := hostnameCheck.Fail(result, node,
		"the hostname is %s, but it will be %s after a reboot", data.Kernel, *data.Static).
		Got("%s in /etc/hostname", *data.Static).
		Want("%s", node).
		WithRemedy(setHostname)
	return headline.Mark(finding, "a reboot may change the hostname", "the hostname now survives a reboot")
}
