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
	"carbonio-check/platform"
)

// Where cloud-init is configured. What the user data of an instance says goes before
// its own files (cloud-init documentation, "Configuration sources").
const (
	cloudFile     = "/etc/cloud/cloud.cfg"
	cloudFolder   = "/etc/cloud/cloud.cfg.d"
	cloudUserData = "/var/lib/cloud/instance/cloud-config.txt"
	cloudDisabled = "/etc/cloud/cloud-init.disabled"
)

// The modes of manage_etc_hosts.
const (
	byTemplate  = "template"  // the whole file is written at every boot
	byLocalhost = "localhost" // the own name is put on a loopback address at every boot
	byProxmox   = "proxmox"   // not of cloud-init: the lines between two marks are written at every start
)

// A manager is what cloud-init or Proxmox does to /etc/hosts at every boot.
type manager struct {
	Mode     string `json:"mode,omitempty"`     // empty: nothing
	Template string `json:"template,omitempty"` // the file that /etc/hosts is written from
	Text     string `json:"text,omitempty"`     // what is in it
}

// cloudModule is the module in one of the lists of cloud.cfg: without it the setting has no effect.
var (
	cloudModule  = regexp.MustCompile(`(?m)^[ \t]*-[ \t]*\[?[ \t]*['"]?update[_-]etc[_-]hosts\b`)
	cloudSetting = regexp.MustCompile(`(?m)^manage_etc_hosts[ \t]*:[ \t]*['"]?([A-Za-z0-9]+)`)
)

func managerTargets(checks.Scope, checks.Host) ([]checks.Target[checks.NoParams], error) {
	return []checks.Target[checks.NoParams]{{Name: cloudFile}}, nil
}

// Proxmox marks its lines in the file of a container, and leaves the file alone beside this one
// (pve-container, PVE::LXC::Setup::Base).
const proxmoxIgnore = "/etc/.pve-ignore.hosts"

var proxmoxMark = regexp.MustCompile(`(?m)^#\s*---\s*BEGIN\s*PVE`)

func observeManager(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (manager, error) {
	text, _ := host.ReadFile(hostsFile)                     // the look at the file says why not
	container, _ := host.ReadFile("/run/systemd/container") // the marks may have been copied to another machine
	if proxmoxMark.MatchString(text) && strings.TrimSpace(container) == "lxc" {
		switch ignored, err := host.Exists(proxmoxIgnore); {
		case err != nil:
			return manager{}, err
		case !ignored:
			return manager{Mode: byProxmox}, nil
		}
	}
	return readCloudInit(host)
}

func readCloudInit(host checks.Host) (manager, error) {
	if disabled, err := host.Exists(cloudDisabled); disabled || err != nil {
		return manager{}, err
	}
	names, err := host.Glob(cloudFolder + "/*.cfg")
	if err != nil {
		return manager{}, err
	}
	module, setting := false, ""
	for _, name := range slices.Concat([]string{cloudFile}, names, []string{cloudUserData}) {
		text, err := host.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return manager{}, err
		}
		module = module || cloudModule.MatchString(text)
		if all := cloudSetting.FindAllStringSubmatch(text, -1); all != nil {
			setting = strings.ToLower(all[len(all)-1][1])
		}
	}
	switch {
	case !module:
		return manager{}, nil
	case setting == byLocalhost:
		return manager{Mode: byLocalhost}, nil
	case slices.Contains([]string{"true", "1", "on", "yes", byTemplate}, setting):
		return readTemplate(host)
	}
	return manager{}, nil
}

// readTemplate reads the template of the family of the operating system.
func readTemplate(host checks.Host) (manager, error) {
	m := manager{Mode: byTemplate}
	for _, family := range []string{"debian", "redhat"} {
		name := path.Join("/etc/cloud/templates", "hosts."+family+".tmpl")
		text, err := host.ReadFile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return m, err
		}
		if release := map[string]string{"debian": "/etc/debian_version", "redhat": "/etc/redhat-release"}[family]; err == nil {
			if is, err := host.Exists(release); err != nil || is {
				m.Template, m.Text = name, uncommented(text)
				return m, err
			}
		}
	}
	return m, nil
}

// keeps says whether a line of /etc/hosts is in the template too.
func (m manager) keeps(l platform.HostsLine) bool {
	return slices.ContainsFunc(platform.ParseHosts(m.Text), func(t platform.HostsLine) bool {
		return t.Read() && t.Address == l.Address && slices.Equal(t.Names, l.Names)
	})
}

// loopback says whether the template puts the node's own name on a loopback address.
func (m manager) loopback() bool {
	return slices.ContainsFunc(platform.ParseHosts(m.Text), func(t platform.HostsLine) bool {
		return t.Address.IsLoopback() && (strings.Contains(t.Raw, "fqdn") || strings.Contains(t.Raw, "hostname"))
	})
}

// keep makes a change of /etc/hosts last; empty where nothing overwrites it.
func (m manager) keep() checks.Remedy {
	switch {
	case m.Mode == byProxmox:
		return checks.RunHere("touch " + proxmoxIgnore + "   # else Proxmox changes the file at every start").Automatable("ls " + proxmoxIgnore)
	case m.Mode == byLocalhost, m.Mode == byTemplate && m.Template == "":
		return changing(cloudFile, `[ ! -e /etc/cloud/cloud.cfg ] || sed -i -E 's/^( *- *)(update[_-]etc[_-]hosts)/#\1\2/' /etc/cloud/cloud.cfg   # else cloud-init changes the file at every boot`)
	case m.Mode == byTemplate && checks.IsShellSafe(m.Template):
		return changing(m.Template, fmt.Sprintf("[ ! -e %s ] || cp %s %[1]s   # cloud-init writes the file from it at every boot", m.Template, hostsFile))
	}
	return nil
}

// lost are the nodes whose lines the next boot removes.
func (m manager) lost(v view) []string {
	var out []string
	for _, n := range v.scope.Topology.Nodes {
		if slices.ContainsFunc(v.lookup(n.Name), func(l platform.HostsLine) bool { return !m.keeps(l) }) {
			out = append(out, n.Name)
		}
	}
	return out
}

// judgeManaged judges whether the next boot leaves the lines of the nodes as they are.
func (all fleet) judgeManaged(s checks.ProbeResult[checks.NoParams, manager]) checks.Finding {
	m, got := s.Data()
	switch {
	case !got:
		return managed.UnknownFromProbe(s, hostsFile)
	case m.Mode == "":
		return managed.Pass(s, hostsFile, "cloud-init leaves it alone")
	case m.Mode == byProxmox:
		return managed.Warn(s, hostsFile, "at every start of the container Proxmox rewrites the lines between BEGIN PVE and END PVE").
			Want("%s", proxmoxIgnore).WithSources(platform.Proxmox).WithRemedy(m.keep())
	}
	i := slices.IndexFunc(all.views, func(v view) bool { return v.Vantage == s.Vantage })
	if i < 0 {
		return managed.Unknown(s, hostsFile, "cloud-init changes it at every boot, and it could not be read")
	}
	f := managed.Warn(s, hostsFile, "at every boot cloud-init puts the node's own name on a loopback address")
	lost := m.lost(all.views[i])
	switch {
	case m.Mode == byLocalhost || len(lost) == 0 && m.loopback():
	case len(lost) > 0:
		f = managed.Warn(s, hostsFile, "at every boot cloud-init overwrites it, and its template lacks the lines of %s", some(lost))
	default:
		return managed.Pass(s, hostsFile, "cloud-init writes it from a template with the lines of all nodes")
	}
	return f.Want("manage_etc_hosts: false").WithRemedy(m.keep())
}
