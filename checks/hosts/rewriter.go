package hosts

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/xslices"
	"carbonio-check/platform"
)

// These files configure cloud-init. The user data of an instance overrides the files in /etc/cloud
// (cloud-init documentation, "Configuration sources").
const (
	cloudInitConfigPath   = "/etc/cloud/cloud.cfg"
	cloudInitConfigDir    = "/etc/cloud/cloud.cfg.d"
	cloudInitUserDataPath = "/var/lib/cloud/instance/cloud-config.txt"
	cloudInitDisabledPath = "/etc/cloud/cloud-init.disabled"
)

// proxmoxIgnorePath is the file whose existence stops Proxmox from editing a container's /etc/hosts
// (pve-container, PVE::LXC::Setup::Base).
const proxmoxIgnorePath = "/etc/.pve-ignore.hosts"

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
}

var (
	// cloudInitModulePattern matches update_etc_hosts in a module list of cloud.cfg.
	// Without that module, manage_etc_hosts has no effect.
	cloudInitModulePattern = regexp.MustCompile(`(?m)^[ \t]*-[ \t]*\[?[ \t]*['"]?update[_-]etc[_-]hosts\b`)
	manageEtcHostsPattern  = regexp.MustCompile(`(?m)^manage_etc_hosts[ \t]*:[ \t]*['"]?([A-Za-z0-9]+)`)
	proxmoxMarkerPattern   = regexp.MustCompile(`(?m)^#\s*---\s*BEGIN\s*PVE`)
)

func bootRewriteTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: cloudInitConfigPath}}, nil
}

func observeBootRewrite(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (bootRewriteConfig, error) {
	// A read error is ignored here, because the probe that records /etc/hosts reports it.
	content, _ := host.ReadFile(hostsPath)

	// Find out whether this is a container. Proxmox edits /etc/hosts only there; on any other host, its marker comments
	// may just have been copied along with the file.
	container, _ := host.ReadFile("/run/systemd/container")
	if proxmoxMarkerPattern.MatchString(content) && strings.TrimSpace(container) == "lxc" {
		ignored, err := host.Exists(proxmoxIgnorePath)
		if err != nil {
			return bootRewriteConfig{}, err
		}
		if !ignored {
			return bootRewriteConfig{Mode: rewriteModeProxmox}, nil
		}
	}
	return readCloudInitConfig(host)
}

// readCloudInitConfig returns how cloud-init changes /etc/hosts. The last manage_etc_hosts setting wins.
func readCloudInitConfig(host checks.Host) (bootRewriteConfig, error) {
	if disabled, err := host.Exists(cloudInitDisabledPath); disabled || err != nil {
		return bootRewriteConfig{}, err
	}
	dropIns, err := host.Glob(cloudInitConfigDir + "/*.cfg")
	if err != nil {
		return bootRewriteConfig{}, err
	}

	moduleEnabled := false
	setting := ""
	for _, name := range slices.Concat([]string{cloudInitConfigPath}, dropIns, []string{cloudInitUserDataPath}) {
		content, err := host.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return bootRewriteConfig{}, err
		}

		moduleEnabled = moduleEnabled || cloudInitModulePattern.MatchString(content)
		if matches := manageEtcHostsPattern.FindAllStringSubmatch(content, -1); matches != nil {
			setting = strings.ToLower(matches[len(matches)-1][1])
		}
	}
	if !moduleEnabled {
		return bootRewriteConfig{}, nil
	}

	switch setting {
	case rewriteModeLoopbackLine:
		return bootRewriteConfig{Mode: rewriteModeLoopbackLine}, nil
	case "true", "1", "on", "yes", rewriteModeTemplate:
		return readCloudInitTemplate(host)
	}
	return bootRewriteConfig{}, nil
}

// readCloudInitTemplate returns a bootRewriteConfig with the template from which cloud-init generates /etc/hosts on
// this operating system family. The template fields stay empty if no template is found.
func readCloudInitTemplate(host checks.Host) (bootRewriteConfig, error) {
	families := []struct{ name, releasePath string }{
		{"debian", "/etc/debian_version"},
		{"redhat", "/etc/redhat-release"},
	}

	rewriter := bootRewriteConfig{Mode: rewriteModeTemplate}
	for _, family := range families {
		templatePath := path.Join("/etc/cloud/templates", "hosts."+family.name+".tmpl")
		content, err := host.ReadFile(templatePath)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return rewriter, err
		}

		if isThisFamily, err := host.Exists(family.releasePath); isThisFamily || err != nil {
			rewriter.TemplatePath = templatePath
			rewriter.TemplateText = stripComments(content)
			return rewriter, err
		}
	}
	return rewriter, nil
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

// surviveRebootRemedy returns the commands that make an edit of /etc/hosts survive a reboot, or nil if none are needed.
func (r bootRewriteConfig) surviveRebootRemedy() checks.Remedy {
	switch {
	case r.Mode == rewriteModeProxmox:
		return checks.RunHere("touch " + proxmoxIgnorePath + "   # else Proxmox changes the file at every start").
			Automatable("ls " + proxmoxIgnorePath)
	case r.Mode == rewriteModeLoopbackLine, r.Mode == rewriteModeTemplate && r.TemplatePath == "":
		return editFileRemedy(cloudInitConfigPath,
			`[ ! -e /etc/cloud/cloud.cfg ] || sed -i -E 's/^( *- *)(update[_-]etc[_-]hosts)/#\1\2/' /etc/cloud/cloud.cfg   # else cloud-init changes the file at every boot`)
	case r.Mode == rewriteModeTemplate && checks.IsShellSafe(r.TemplatePath):
		return editFileRemedy(r.TemplatePath, fmt.Sprintf(
			"[ ! -e %s ] || cp %s %[1]s   # cloud-init writes the file from it at every boot",
			r.TemplatePath, hostsPath))
	}
	return nil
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
		return rewrittenAtBootCheck.Pass(result, hostsPath, "cloud-init leaves it alone")
	case rewriter.Mode == rewriteModeProxmox:
		return rewrittenAtBootCheck.Warn(result, hostsPath,
			"at every start of the container Proxmox rewrites the lines between BEGIN PVE and END PVE").
			Want("%s", proxmoxIgnorePath).
			WithSources(platform.SourceProxmoxContainerRepo).
			WithRemedy(rewriter.surviveRebootRemedy())
	}

	i := slices.IndexFunc(fleet.files, func(file nodeHostsFile) bool { return file.Vantage == result.Vantage })
	if i < 0 {
		return rewrittenAtBootCheck.Unknown(result, hostsPath, "cloud-init changes it at every boot, and it could not be read")
	}

	var finding checks.Finding
	lost := rewriter.nodesLostAtBoot(fleet.files[i])
	switch {
	case rewriter.Mode == rewriteModeLoopbackLine, len(lost) == 0 && rewriter.templatePutsSelfOnLoopback():
		finding = rewrittenAtBootCheck.Warn(result, hostsPath,
			"at every boot cloud-init puts the node's own name on a loopback address")
	case len(lost) > 0:
		finding = rewrittenAtBootCheck.Warn(result, hostsPath,
			"at every boot cloud-init overwrites it, and its template lacks the lines of %s", formatList(lost))
	default:
		return rewrittenAtBootCheck.Pass(result, hostsPath, "cloud-init writes it from a template with the lines of all nodes")
	}
	return finding.Want("manage_etc_hosts: false").WithRemedy(rewriter.surviveRebootRemedy())
}
