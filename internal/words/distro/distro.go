// Package distro names Linux distributions for people.
package distro

import "cmp"

var namesByID = map[string]string{
	"almalinux": "AlmaLinux",
	"centos":    "CentOS",
	"debian":    "Debian",
	"ol":        "Oracle Linux",
	"pop":       "Pop!_OS",
	"rhel":      "RHEL",
	"rocky":     "Rocky Linux",
	"ubuntu":    "Ubuntu",
}

// Name returns the name for an ID of os-release(5), or the ID itself if it is not known.
func Name(id string) string { return cmp.Or(namesByID[id], id) }
