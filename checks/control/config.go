package control

import (
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// settings are those of ansible.cfg that matter here.
type settings struct {
	home        string
	Collections []string // the folders that are searched for collections, in their order
	Chosen      bool     // by a variable of the user's own environment
	Key         string   // private_key_file
	Trusting    bool     // host keys are not checked
	Others      []string // settings of logins that are not followed here
}

// configured reads the first ansible.cfg that there is, as Ansible does; first are those to try
// before the usual ones.
func configured(host checks.Host, first []string, folder, home string) settings {
	for _, file := range append(first, folder+"/ansible.cfg", home+"/.ansible.cfg", "/etc/ansible/ansible.cfg") {
		if text, err := host.ReadFile(file); err == nil && (folder != "" || file != "/ansible.cfg") {
			return parseConfig(text, path.Dir(file), home)
		}
	}
	return parseConfig("", "/", home)
}

const ownCollections = "/.ansible/collections"

// parseConfig reads an ansible.cfg. Paths in it are relative to its folder.
func parseConfig(text, folder, home string) settings {
	s := settings{home: home, Collections: []string{home + ownCollections, "/usr/share/ansible/collections"}}
	section := ""
	for line := range strings.Lines(text) {
		if line = strings.TrimRight(line, " \t\r\n"); line == "" || strings.ContainsRune("#; \t", rune(line[0])) {
			continue // an indented line continues a value: a list that nobody breaks here
		}
		if line[0] == '[' {
			section, _, _ = strings.Cut(line[1:], "]")
			continue
		}
		at := strings.IndexAny(line, "=:")
		if at < 0 {
			continue
		}
		value, _, _ := strings.Cut(line[at+1:], " ;")
		s.set(section, strings.ToLower(strings.TrimSpace(line[:at])), strings.TrimSpace(value), folder)
	}
	return s
}

func (s *settings) set(section, key, value, folder string) {
	switch section + "." + key {
	case "defaults.collections_path", "defaults.collections_paths":
		s.Collections = nil
		for one := range strings.SplitSeq(value, ":") {
			s.Collections = append(s.Collections, strings.TrimSuffix(s.absolute(one, folder), "/ansible_collections"))
		}
	case "defaults.private_key_file":
		s.Key = s.absolute(value, folder)
	case "defaults.host_key_checking", "ssh_connection.host_key_checking":
		s.Trusting = slices.Contains([]string{"false", "no", "off", "0", "n", "f"}, strings.ToLower(value))
	case "defaults.transport", "defaults.remote_port", "ssh_connection.ssh_args", "ssh_connection.ssh_common_args",
		"ssh_connection.ssh_extra_args", "ssh_connection.ssh_executable":
		if !usual(value) {
			s.Others = append(s.Others, key)
		}
	}
}

// absolute is a path of ansible.cfg as Ansible understands it.
func (s *settings) absolute(name, folder string) string {
	if rest, ok := strings.CutPrefix(name, "~"); ok {
		return path.Join("/", s.home, rest)
	}
	if !path.IsAbs(name) {
		return path.Join("/", folder, name)
	}
	return path.Clean(name)
}

// usual says whether arguments of ssh change nothing about who can log in: compression,
// and connections that are shared.
func usual(arguments string) bool {
	return slices.Contains([]string{"ssh", "smart", "22"}, arguments) || platform.UsualSSH(arguments)
}
