package system

// This file reports a machine that needs another name, and makes a name outlast a reboot.

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/hostnames"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/fault"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/model/stage"
	"carbonio-check/internal/read/proxmox"
	"carbonio-check/platform"
)

// findWrongName returns what is wrong with the machine's name, unless Carbonio may have been set up under it.
// That is possible in any phase, because --phase overrides what is installed. The name in remains does not count.
func findWrongName(result pernode.Result[hostnameData]) (hostnames.WrongName, bool) {
	data := result.Data
	mayBeSetUp := data.ServerName != "" || data.ServerNameError != (checks.ProbeError{})
	if mayBeSetUp && result.Node.Stage != stage.Remains {
		return hostnames.WrongName{}, false
	}

	machine := hostnames.Machine{Node: result.Vantage, Hostname: data.Kernel, Addresses: data.Addresses}
	if data.Static != nil {
		machine.StaticHostname = *data.Static
	}
	wrong, isWrong := hostnames.FindWrongName(result.Scope, machine)

	// With --as, the node's name does not come from the resolver.
	return wrong, isWrong && (!wrong.IsOnlyResolved || isSameHostname(data.FQDN, wrong.Name))
}

// reportWrongName returns the failure that explains all findings about the wrong name, and about its domain.
func reportWrongName(result pernode.Result[hostnameData], wrong hostnames.WrongName) checks.Finding {
	node, data := result.Vantage, result.Data

	finding := hostnameCheck.Fail(result, node, "%s", describeWrongName(wrong)).
		Got("%s", data.Kernel).
		Want("a hostname that includes your mail domain").
		WithRemedy(wrong.Remedy(data.Setter.keepNameRemedy()))
	finding = fault.WrongHostname.On(node).Mark(finding)
	finding.Marks.Add(mark.AsksForNewHostname)

	if wrong.Name != data.Kernel {
		finding = finding.Got("%s from hostname -f", wrong.Name)
	}
	if wrong.IsOnlyResolved {
		finding = finding.Want("%s", wrong.Replacement)
	}
	return finding
}

func describeWrongName(wrong hostnames.WrongName) checks.Text {
	name := wrong.Name
	_, domain, _ := strings.Cut(name, ".")

	switch {
	case wrong.IsOnlyResolved:
		return checks.Textf("hostname -f returns %s, but the hostname is %s", name, wrong.Replacement)
	case wrong.Defect == hostnames.Unqualified:
		return checks.Textf("the hostname %s is not fully qualified", name)
	case wrong.Defect == hostnames.Invalid:
		return checks.Textf("the hostname %s is not a valid domain name", name)
	case wrong.Defect == hostnames.PlaceholderName:
		return checks.Textf("the hostname %s is only a placeholder", name)
	case wrong.Defect == hostnames.ContainsAddress:
		return checks.Textf("the hostname %s looks like a provider's default, because it contains an IP address", name)
	case wrong.Defect == hostnames.BareDomain:
		return checks.Textf("the hostname %s is a bare domain, so Carbonio's installer would take %q as the mail domain",
			name, domain)
	}
	return checks.Textf("the hostname %s looks like a provider's default, and Carbonio's installer would take %s as "+
		"the mail domain", name, domain)
}

// A hostnameSetter is a program that may replace the hostname at boot. Observations store its value.
type hostnameSetter string

const (
	// setByProxmox writes the container's configured name to /etc/hostname at every start. On Ubuntu, it writes only the
	// first label (pve-container, set_hostname in PVE::LXC::Setup::Base).
	setByProxmox hostnameSetter = "proxmox"
	// setByCloudInit leaves a changed hostname alone at most boots. It sets the provider's name again when the metadata
	// or the instance ID changes, or when its state is lost (cloud-init, cc_set_hostname and cc_update_hostname).
	setByCloudInit hostnameSetter = "cloud-init"
)

const (
	proxmoxIgnoreHostnamePath = "/etc/.pve-ignore.hostname"
	// cloudInitKeepHostnamePath is the file that the remedy writes. Its name sorts late, because the last drop-in wins.
	cloudInitKeepHostnamePath = "/etc/cloud/cloud.cfg.d/zz-keep-hostname.cfg"
)

// findHostnameSetter returns the program that may replace the hostname at boot, or "" if none was found.
// A file that cannot be examined counts as missing, so that the hostname itself is still judged.
func findHostnameSetter(host checks.Host) hostnameSetter {
	exists := func(path string) bool {
		found, _ := host.Exists(path)
		return found
	}

	switch {
	case proxmox.IsContainer(host) && !exists(proxmoxIgnoreHostnamePath):
		return setByProxmox
	case exists("/etc/cloud/cloud.cfg.d") && !exists("/etc/cloud/cloud-init.disabled") && !exists(cloudInitKeepHostnamePath):
		return setByCloudInit
	}
	return ""
}

// keepNameRemedy returns the steps that keep the program from replacing the hostname, or nil if there is no program.
func (s hostnameSetter) keepNameRemedy() checks.Remedy {
	switch s {
	case setByProxmox:
		return checks.Fixf("Stop Proxmox from changing /etc/hostname whenever the container starts.").
			Automate(fix.WriteFile{Path: proxmoxIgnoreHostnamePath, Lines: []string{"Proxmox leaves /etc/hostname alone."}})
	case setByCloudInit:
		return checks.Fixf("Stop cloud-init from restoring the old hostname.").
			Do(fix.WriteFile{Path: cloudInitKeepHostnamePath, Lines: []string{"preserve_hostname: true"}})
	}
	return nil
}

// withKeptName returns a remedy that sets the node's name, followed by the steps that make the name last. It adds nothing
// for a machine that may be another one. The nodes of an inventory get no step for cloud-init, because the playbook has
// no such task.
func withKeptName(result pernode.Result[hostnameData], setName checks.Remedy) checks.Remedy {
	setter := result.Data.Setter
	isLeftOut := setter == setByCloudInit && result.Scope.Topology.InventoryOrList() != nil
	if setName == nil || isLeftOut || result.Scope.Identity(result.Vantage).MayBeOtherMachine {
		return setName
	}
	return setName.Then(setter.keepNameRemedy())
}

// isShortenedByProxmox reports whether the container loses the domain of its hostname at its next start.
func isShortenedByProxmox(result pernode.Result[hostnameData]) bool {
	return result.Data.Setter == setByProxmox && result.Node.OS.Family() == "ubuntu"
}

func reportShortenedByProxmox(result pernode.Result[hostnameData]) checks.Finding {
	return hostnameCheck.Warn(result, result.Vantage,
		"the hostname is %s, but Proxmox writes a short name to /etc/hostname whenever the container starts", result.Data.Kernel).
		Want("%s", proxmoxIgnoreHostnamePath).
		WithSources(platform.SourceProxmoxContainerRepo).
		WithRemedy(setByProxmox.keepNameRemedy())
}
