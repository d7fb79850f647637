package hosts

import (
	"context"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/judge/soleserver"
	"carbonio-check/internal/model/mark"
	"carbonio-check/internal/read/proxmox"
	"carbonio-check/internal/x/xslices"
	"carbonio-check/platform"
)

// These are the ways in which /etc/hosts is rewritten at boot. "template" and "localhost" are values of cloud-init's
// setting manage_etc_hosts.
const (
	rewriteModeTemplate     = "template"  // cloud-init writes the whole file from a template.
	rewriteModeLoopbackLine = "localhost" // cloud-init puts the node's own name on a loopback address.
	rewriteModeProxmox      = "proxmox"   // Proxmox rewrites the lines between its two marker comments.
)

// A bootRewriteConfig describes how cloud-init or Proxmox changes /etc/hosts at every boot.
type bootRewriteConfig struct {
	// Mode states how /etc/hosts is rewritten at boot: "template", "localhost" or "proxmox".
	// It is empty if nothing changes the file.
	Mode string `json:"mode,omitempty"`
	// TemplatePath is the file from which cloud-init generates /etc/hosts.
	TemplatePath string `json:"template,omitempty"`
	// TemplateText is the content of the template without its comments.
	TemplateText string `json:"text,omitempty"`
	// SettingFile is the file whose value of manage_etc_hosts counts. Observations of 0.3.0 and earlier lack it.
	SettingFile string `json:"set_in,omitempty"`
	// Stages holds the lists of modules that have update_etc_hosts.
	Stages []cloudInitStage `json:"stages,omitempty"`
	// MayBeInactive is set if cloud-init is not installed, or was skipped at the last boot.
	MayBeInactive bool `json:"may_be_inactive,omitempty"`
}

func bootRewriteTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: cloudInitConfigPath}}, nil
}

func observeBootRewrite(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (bootRewriteConfig, error) {
	if proxmox.IsContainer(host) {
		ignored, err := host.Exists(proxmox.IgnoreHostsPath)
		if err != nil {
			return bootRewriteConfig{}, err
		}
		if !ignored {
			return bootRewriteConfig{Mode: rewriteModeProxmox}, nil
		}
	}
	return readCloudInitConfig(host)
}

// templateHasLine reports whether a line of /etc/hosts is in the template too.
func (r bootRewriteConfig) templateHasLine(line platform.HostsLine) bool {
	return slices.ContainsFunc(platform.ParseHosts(r.TemplateText), func(other platform.HostsLine) bool {
		return other.IsUsedByResolver() && other.Address == line.Address && slices.Equal(other.Names, line.Names)
	})
}

// templatePutsSelfOnLoopback reports whether the template gives the node's own name a loopback address.
func (r bootRewriteConfig) templatePutsSelfOnLoopback() bool {
	return slices.ContainsFunc(platform.ParseHosts(r.TemplateText), func(line platform.HostsLine) bool {
		return isLoopbackLine(line) && (strings.Contains(line.Raw, "fqdn") || strings.Contains(line.Raw, "hostname"))
	})
}

// stopRewritingRemedy returns the remedy that makes /etc/hosts survive a reboot, or nil if nothing rewrites the file.
func (r bootRewriteConfig) stopRewritingRemedy() checks.Remedy {
	switch r.Mode {
	case "":
		return nil
	case rewriteModeProxmox:
		return checks.Fixf("Stop Proxmox from changing /etc/hosts whenever the container starts.").
			Automate(fix.WriteFile{Path: proxmox.IgnoreHostsPath, Lines: []string{"Proxmox leaves /etc/hosts alone."}})
	}
	return r.stopCloudInitRemedy()
}

// nodesLostAtBoot returns the nodes that have a line in /etc/hosts but not in cloud-init's template.
func (r bootRewriteConfig) nodesLostAtBoot(file nodeHostsFile) []string {
	var lost []string
	for _, node := range file.scope.Topology.Nodes {
		if !xslices.All(file.lookup(node.Name), r.templateHasLine) {
			lost = append(lost, node.Name)
		}
	}
	return lost
}

// judgeRewriteAtBoot judges whether the lines of the platform's nodes survive the next boot.
func (fleet allHostsFiles) judgeRewriteAtBoot(result checks.LocalResult[bootRewriteConfig]) checks.Finding {
	rewriter, ok := result.Data()
	switch {
	case !ok:
		return rewrittenAtBootCheck.UnknownFromProbe(result, hostsPath)
	case rewriter.Mode == "":
		return rewrittenAtBootCheck.Pass(result, hostsPath, "cloud-init does not change /etc/hosts")
	case rewriter.Mode == rewriteModeProxmox:
		return rewrittenAtBootCheck.Warn(result, hostsPath,
			"Proxmox rewrites the BEGIN PVE section of /etc/hosts whenever the container starts").
			Want("the file %s, which turns off the rewriting", proxmox.IgnoreHostsPath).
			WithSources(platform.SourceProxmoxContainerRepo).
			WithRemedy(rewriter.stopRewritingRemedy())
	}

	i := slices.IndexFunc(fleet.files, func(file nodeHostsFile) bool { return file.Vantage == result.Vantage })
	if i < 0 {
		return rewrittenAtBootCheck.Unknown(result, hostsPath,
			"cloud-init changes /etc/hosts at every boot, but the current file could not be read")
	}

	file := fleet.files[i]
	lost := rewriter.nodesLostAtBoot(file)
	damage := rewriter.predictDamage(file, lost)
	report := chooseFailOrWarn(rewrittenAtBootCheck, damage.fails)

	var finding checks.Finding
	_, needsNewName := file.findWrongName()
	switch {
	case rewriter.Mode == rewriteModeLoopbackLine, (len(lost) == 0 || needsNewName) && rewriter.templatePutsSelfOnLoopback():
		finding = report(result, hostsPath, "cloud-init maps the hostname to a loopback address at every boot")
	case len(lost) > 0 && needsNewName:
		finding = report(result, hostsPath, "cloud-init overwrites /etc/hosts at every boot")
	case len(lost) > 0:
		finding = report(result, hostsPath,
			"cloud-init overwrites /etc/hosts at every boot, and its template has no correct entry for %s", listInSentence(lost))
	case damage.newFailure != "":
		finding = report(result, hostsPath,
			"cloud-init overwrites /etc/hosts at every boot, and its template would fail %s", damage.newFailure)
	default:
		return rewrittenAtBootCheck.Pass(result, hostsPath, "cloud-init writes /etc/hosts from a template that lists all nodes")
	}

	finding = finding.Want("no changes to /etc/hosts by cloud-init").WithRemedy(rewriter.stopRewritingRemedy())
	if damage.isGuess {
		return soleserver.AsGuess(finding, mark.Guess{}, soleserver.HowToNameNodes)
	}
	return finding
}
