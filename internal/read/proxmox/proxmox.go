// Package proxmox recognizes a container of Proxmox VE, which rewrites some of its files at every start.
package proxmox

import (
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/x/lazyregexp"
)

// IgnoreHostsPath is the file whose existence stops Proxmox from editing a container's /etc/hosts
// (pve-container, PVE::LXC::Setup::Base).
const IgnoreHostsPath = "/etc/.pve-ignore.hosts"

var markerPattern = lazyregexp.New(`(?m)^#\s*---\s*BEGIN\s*PVE`)

// IsContainer reports whether the machine is a container whose files Proxmox has edited. On any other machine, Proxmox's
// marker comments may just have been copied along with a file. A file that cannot be read counts as empty.
func IsContainer(host checks.Host) bool {
	if container, _ := host.ReadFile("/run/systemd/container"); strings.TrimSpace(container) != "lxc" {
		return false
	}

	// An administrator who rewrites /etc/hosts often removes the markers from it.
	for _, path := range []string{"/etc/hosts", "/etc/resolv.conf"} {
		if content, _ := host.ReadFile(path); markerPattern.MatchString(content) {
			return true
		}
	}

	isIgnored, _ := host.Exists(IgnoreHostsPath)
	return isIgnored
}
