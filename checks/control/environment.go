package control

import (
	"cmp"
	"io/fs"

	"carbonio-check/checks"
)

// overrides are the variables of the environment that come before a key of ansible.cfg
// (ansible-config list). Of two for the same key the later one counts.
var overrides = []struct{ variable, section, key string }{
	{"ANSIBLE_COLLECTIONS_PATHS", "defaults", "collections_path"},
	{"ANSIBLE_COLLECTIONS_PATH", "defaults", "collections_path"},
	{"ANSIBLE_PRIVATE_KEY_FILE", "defaults", "private_key_file"},
	{"ANSIBLE_HOST_KEY_CHECKING", "defaults", "host_key_checking"},
	{"ANSIBLE_SSH_HOST_KEY_CHECKING", "ssh_connection", "host_key_checking"},
	{"ANSIBLE_TRANSPORT", "defaults", "transport"},
	{"ANSIBLE_REMOTE_PORT", "defaults", "remote_port"},
	{"ANSIBLE_SSH_ARGS", "ssh_connection", "ssh_args"},
	{"ANSIBLE_SSH_COMMON_ARGS", "ssh_connection", "ssh_common_args"},
	{"ANSIBLE_SSH_EXTRA_ARGS", "ssh_connection", "ssh_extra_args"},
	{"ANSIBLE_SSH_EXECUTABLE", "ssh_connection", "ssh_executable"},
}

// effective are the settings that Ansible has when it is started as we were.
func effective(host checks.Host, folder, home string) settings {
	env, _ := host.Environ("ANSIBLE_") // a process can read its own
	cwd, _ := fs.ReadLink(host.Files, "proc/self/cwd")
	cwd = cmp.Or(cwd, folder)
	s := settings{home: home}
	var first []string
	if named := env["ANSIBLE_CONFIG"]; named != "" {
		named = s.absolute(named, cwd)
		first = []string{named, named + "/ansible.cfg"}
	}
	s = configured(host, first, folder, home)
	if moved := env["ANSIBLE_HOME"]; moved != "" && s.Collections[0] == home+ownCollections {
		s.Collections[0], s.Chosen = s.absolute(moved, cwd)+"/collections", true
	}
	for _, o := range overrides {
		if value := env[o.variable]; value != "" {
			s.set(o.section, o.key, value, cwd)
			s.Chosen = s.Chosen || o.key == "collections_path"
		}
	}
	return s
}
