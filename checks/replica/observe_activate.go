package replica

import (
	"context"
	"errors"
	"io/fs"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

const (
	activateScriptPath = "/usr/local/sbin/activateReplica.pl"
	// defaultActivateConfigPath is where the Carbonio manual puts the configuration of the script activateReplica.
	// The job that runs the script may name any other path.
	defaultActivateConfigPath = "/usr/local/sbin/activateReplica.yml"
)

// scheduledJobGlobs match the files in which root's cron jobs and systemd services are defined.
var scheduledJobGlobs = []string{
	"etc/crontab", "etc/cron.d/*", "etc/cron.hourly/*", "etc/cron.daily/*",
	"var/spool/cron/*", "var/spool/cron/crontabs/*", "etc/systemd/system/*.service",
}

// activateScriptJobPattern matches a line that runs activateReplica, and captures the path of its configuration file.
var activateScriptJobPattern = lazyregexp.New(`(?m)^[^#\n]*activateReplica\.pl[ \t]+["']?(/[^\s"';&|]+)`)

// activateScriptData describes the setup of activateReplica, the script that gives new accounts a replica.
type activateScriptData struct {
	Scheduled bool                   `json:"scheduled,omitempty"`
	Files     []activateScriptConfig `json:"files,omitempty"`
}

// activateScriptConfig summarizes one configuration file of activateReplica.
type activateScriptConfig struct {
	Path string `json:"path"`
	// Destination is the mailstore on which the script creates replicas.
	Destination string `json:"destination,omitempty"`
	// HasSamplePassword is set if the PostgreSQL password is empty or still that of the sample file.
	HasSamplePassword bool `json:"sample,omitempty"`
	// WorldReadable is set if every user can read the file, and with it the passwords.
	WorldReadable bool `json:"public,omitempty"`
	// Target is set with WorldReadable.
	Target    permissions.Target `json:"target,omitzero"`
	ReadError string             `json:"unread,omitempty"`
	// Denied is set if the probe lacks permission to read the file.
	// The script activateReplica can still read it, because the script runs as root.
	Denied bool `json:"denied,omitempty"`
}

// observeActivateScript returns whether a job runs activateReplica, and the configuration files that the jobs name.
// If there is no such job, it reads the default configuration file.
func observeActivateScript(_ context.Context, host checks.Host, _ targetWithoutParams) (activateScriptData, error) {
	var data activateScriptData
	alreadyRead := map[string]bool{}

	for _, glob := range scheduledJobGlobs {
		jobFiles, err := host.Glob(glob)
		if err != nil {
			return data, err
		}

		for _, jobFile := range jobFiles {
			configPaths, err := findActivateConfigPaths(host, jobFile)
			if err != nil {
				return data, err
			}
			for _, path := range configPaths {
				data.Scheduled = true
				if !alreadyRead[path] {
					alreadyRead[path] = true
					data.Files = append(data.Files, readActivateScriptConfig(host, path))
				}
			}
		}
	}

	if exists, _ := host.Exists(defaultActivateConfigPath); exists && !data.Scheduled {
		data.Files = append(data.Files, readActivateScriptConfig(host, defaultActivateConfigPath))
	}
	return data, nil
}

// findActivateConfigPaths returns the configuration file of each activateReplica job in a crontab or unit file.
// It ignores directories, and any error except a denied permission.
func findActivateConfigPaths(host checks.Host, jobFile string) ([]string, error) {
	if info, err := fs.Stat(host.Files, jobFile); err == nil && info.IsDir() {
		return nil, nil
	}
	jobs, err := host.ReadFile(jobFile)
	if errors.Is(err, fs.ErrPermission) {
		return nil, err
	}

	var paths []string
	for _, match := range activateScriptJobPattern.FindAllStringSubmatch(jobs, -1) {
		paths = append(paths, match[1])
	}
	return paths, nil
}

// readActivateScriptConfig returns the summary of a configuration file, and registers its passwords as secrets.
func readActivateScriptConfig(host checks.Host, path string) activateScriptConfig {
	content, err := host.ReadFile(path)
	if err != nil {
		return activateScriptConfig{Path: path, ReadError: err.Error(), Denied: errors.Is(err, fs.ErrPermission)}
	}

	var settings map[string]any
	document, err := platform.ParseYAML([]byte(content))
	if err == nil && document != nil {
		err = platform.DecodeYAML(document, &settings)
	}
	if err != nil {
		// The parser's error is dropped, because it may quote a password from the file.
		return activateScriptConfig{Path: path, ReadError: "the file is not valid YAML"}
	}

	setting := func(key string) string {
		value, _ := settings[key].(string)
		return strings.TrimSpace(value)
	}
	for _, key := range []string{"pg_password", "local_ldap_password", "ldap_password"} {
		host.RegisterSecret(setting(key))
	}

	password := setting("pg_password")
	config := activateScriptConfig{
		Path:              path,
		Destination:       setting("dst_hostname"),
		HasSamplePassword: strings.Trim(password, "*") == "" || password == "secure!password",
	}
	if info, err := fs.Stat(host.Files, strings.TrimPrefix(path, "/")); err == nil && info.Mode().Perm()&0o004 != 0 {
		config.WorldReadable = true
		config.Target = permissions.Observe(host.Files, path)
	}
	return config
}
