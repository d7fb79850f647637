package control

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

// ansibleConfig holds the Ansible settings that decide which collections are used and how Ansible logs in.
type ansibleConfig struct {
	home string
	// collectionDirs is the search path for collections, in order.
	collectionDirs []string
	// collectionsFromEnv is set if an environment variable of the user changed the search path for collections.
	collectionsFromEnv bool
	privateKeyFile     string
	skipHostKeyCheck   bool
	// unsupportedOptions names the connection settings that the login probe does not reproduce.
	unsupportedOptions []string
}

// userCollectionsDir is the default directory for a user's collections, relative to the home directory.
const userCollectionsDir = "/.ansible/collections"

// ansibleConfigEnvOverrides lists the environment variables that override a key of ansible.cfg (see "ansible-config
// list"). If two variables set the same key, the later one in this list wins.
var ansibleConfigEnvOverrides = []struct{ variable, section, key string }{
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

// effectiveAnsibleConfig returns the configuration that Ansible would have in this process's environment.
func effectiveAnsibleConfig(host checks.Host, inventoryDir, home string) ansibleConfig {
	// The error is ignored because a process can always read its own environment.
	env, _ := host.Environ("ANSIBLE_")
	cwd, _ := fs.ReadLink(host.Files, "proc/self/cwd")
	cwd = cmp.Or(cwd, inventoryDir)

	var preferred []string
	if configPath := env["ANSIBLE_CONFIG"]; configPath != "" {
		configPath = resolveConfigPath(configPath, cwd, home)
		preferred = []string{configPath, configPath + "/ansible.cfg"}
	}
	config := readAnsibleConfig(host, preferred, inventoryDir, home)

	if ansibleHome := env["ANSIBLE_HOME"]; ansibleHome != "" && config.collectionDirs[0] == home+userCollectionsDir {
		config.collectionDirs[0] = resolveConfigPath(ansibleHome, cwd, home) + "/collections"
		config.collectionsFromEnv = true
	}

	for _, override := range ansibleConfigEnvOverrides {
		if value := env[override.variable]; value != "" {
			config.applySetting(override.section, override.key, value, cwd)
			config.collectionsFromEnv = config.collectionsFromEnv || override.key == "collections_path"
		}
	}
	return config
}

// readAnsibleConfig reads the first ansible.cfg that exists, trying the preferred paths before Ansible's usual ones.
func readAnsibleConfig(host checks.Host, preferred []string, inventoryDir, home string) ansibleConfig {
	candidates := append(preferred, inventoryDir+"/ansible.cfg", home+"/.ansible.cfg", "/etc/ansible/ansible.cfg")
	for _, file := range candidates {
		if content, err := host.ReadFile(file); err == nil && (inventoryDir != "" || file != "/ansible.cfg") {
			return parseAnsibleConfig(content, path.Dir(file), home)
		}
	}
	return parseAnsibleConfig("", "/", home)
}

// parseAnsibleConfig parses the content of an ansible.cfg. Relative paths are resolved against dir, the file's directory.
func parseAnsibleConfig(content, dir, home string) ansibleConfig {
	config := ansibleConfig{
		home:           home,
		collectionDirs: []string{home + userCollectionsDir, "/usr/share/ansible/collections"},
	}

	section := ""
	for line := range strings.Lines(content) {
		// Indented lines continue the previous value, so only the right side is trimmed.
		// Such lines are then skipped like comments, because the settings of interest fit on one line.
		line = strings.TrimRight(line, " \t\r\n")
		if line == "" || strings.ContainsRune("#; \t", rune(line[0])) {
			continue
		}
		if line[0] == '[' {
			section, _, _ = strings.Cut(line[1:], "]")
			continue
		}

		separator := strings.IndexAny(line, "=:")
		if separator < 0 {
			continue
		}
		key := strings.ToLower(strings.TrimSpace(line[:separator]))
		value, _, _ := strings.Cut(line[separator+1:], " ;")
		config.applySetting(section, key, strings.TrimSpace(value), dir)
	}
	return config
}

// applySetting sets one key of ansible.cfg. Relative paths in the value are resolved against dir.
func (c *ansibleConfig) applySetting(section, key, value, dir string) {
	switch section + "." + key {
	case "defaults.collections_path", "defaults.collections_paths":
		c.collectionDirs = nil
		for entry := range strings.SplitSeq(value, ":") {
			resolved := resolveConfigPath(entry, dir, c.home)
			c.collectionDirs = append(c.collectionDirs, strings.TrimSuffix(resolved, "/ansible_collections"))
		}

	case "defaults.private_key_file":
		c.privateKeyFile = resolveConfigPath(value, dir, c.home)

	case "defaults.host_key_checking", "ssh_connection.host_key_checking":
		c.skipHostKeyCheck = slices.Contains([]string{"false", "no", "off", "0", "n", "f"}, strings.ToLower(value))

	case "defaults.transport", "defaults.remote_port", "ssh_connection.ssh_args", "ssh_connection.ssh_common_args",
		"ssh_connection.ssh_extra_args", "ssh_connection.ssh_executable":
		if !isHarmlessConnectionValue(value) {
			c.unsupportedOptions = append(c.unsupportedOptions, key)
		}
	}
}

// resolveConfigPath returns the absolute form of a path in Ansible's configuration. A leading "~" stands for home.
func resolveConfigPath(name, dir, home string) string {
	if rest, ok := strings.CutPrefix(name, "~"); ok {
		return path.Join("/", home, rest)
	}
	if !path.IsAbs(name) {
		return path.Join("/", dir, name)
	}
	return path.Clean(name)
}

// isHarmlessConnectionValue reports whether a connection setting's value has no effect on whether a login succeeds.
// That holds for Ansible's defaults, and for ssh options that only enable compression or connection sharing.
func isHarmlessConnectionValue(value string) bool {
	return slices.Contains([]string{"ssh", "smart", "22"}, value) || platform.SSHArgsOnlyTuneConnection(value)
}
