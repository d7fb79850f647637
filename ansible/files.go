// Package ansible embeds the Ansible collection carbonio.check, which runs the checks on every node of a platform.
package ansible

import (
	"embed"
	"strings"
)

// Collection holds the files of the collection.
//
//go:embed galaxy.yml README.md meta playbooks plugins roles
var Collection embed.FS

//go:embed galaxy.yml
var galaxyYAML string

// Version returns the version of the collection, such as "0.4.0", which is also the version of the program.
// Ansible needs the number in galaxy.yml, so that file is the only place that states it.
func Version() string {
	_, rest, _ := strings.Cut(galaxyYAML, "\nversion: ")
	version, _, _ := strings.Cut(rest, "\n")
	return version
}
