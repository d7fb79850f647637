package english

// This file names Linux distributions for people.

import "cmp"

var distroNames = map[string]string{
	"almalinux": "AlmaLinux",
	"centos":    "CentOS",
	"debian":    "Debian",
	"ol":        "Oracle Linux",
	"pop":       "Pop!_OS",
	"rhel":      "RHEL",
	"rocky":     "Rocky Linux",
	"ubuntu":    "Ubuntu",
}

// DistroName returns the name for an ID of os-release(5), or the ID itself if it is not known.
func DistroName(id string) string { return cmp.Or(distroNames[id], id) }
