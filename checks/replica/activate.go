package replica

import (
	"context"
	"errors"
	"io/fs"
	"regexp"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

const (
	scriptFile = "/usr/local/sbin/activateReplica.pl"
	// scriptConfig is where the manual has its file. It may be anywhere: who schedules the
	// script says where.
	scriptConfig = "/usr/local/sbin/activateReplica.yml"
)

// A script is activateReplica, which gives new accounts a replica.
type script struct {
	Scheduled bool   `json:"scheduled,omitempty"`
	Files     []plan `json:"files,omitempty"`
}

// A plan is one of its files: which accounts get a replica, and where.
type plan struct {
	Path        string `json:"path"`
	Destination string `json:"destination,omitempty"`
	// Sample: the password is that of the sample.
	Sample bool   `json:"sample,omitempty"`
	Public bool   `json:"public,omitempty"` // everybody may read it, and its passwords
	Unread string `json:"unread,omitempty"`
	Denied bool   `json:"denied,omitempty"` // to us: the script runs as root
}

// schedules are where root's jobs are.
var schedules = []string{
	"etc/crontab", "etc/cron.d/*", "etc/cron.hourly/*", "etc/cron.daily/*", "var/spool/cron/*", "var/spool/cron/crontabs/*",
	"etc/systemd/system/*.service",
}

// scheduled is a line that runs the script, with its file.
var scheduled = regexp.MustCompile(`(?m)^[^#\n]*activateReplica\.pl[ \t]+["']?(/[^\s"';&|]+)`)

func observeScript(_ context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (script, error) {
	var out script
	files := map[string]bool{}
	for _, pattern := range schedules {
		jobs, err := host.Glob(pattern)
		if err != nil {
			return out, err
		}
		for _, job := range jobs {
			if info, err := fs.Stat(host.Files, job); err == nil && info.IsDir() {
				continue
			}
			text, err := host.ReadFile(job)
			if errors.Is(err, fs.ErrPermission) {
				return out, err
			}
			for _, m := range scheduled.FindAllStringSubmatch(text, -1) {
				out.Scheduled = true
				if !files[m[1]] {
					files[m[1]] = true
					out.Files = append(out.Files, readPlan(host, m[1]))
				}
			}
		}
	}
	if there, _ := host.Exists(scriptConfig); there && !out.Scheduled {
		out.Files = append(out.Files, readPlan(host, scriptConfig))
	}
	return out, nil
}

func readPlan(host checks.Host, file string) plan {
	p := plan{Path: file}
	text, err := host.ReadFile(file)
	if err != nil {
		p.Unread, p.Denied = err.Error(), errors.Is(err, fs.ErrPermission)
		return p
	}
	var conf map[string]any
	node, err := platform.ParseYAML([]byte(text))
	if err == nil && node != nil {
		err = platform.DecodeYAML(node, &conf)
	}
	if err != nil { // its words may hold a value of the file
		p.Unread = "it is no YAML"
		return p
	}
	word := func(key string) string {
		s, _ := conf[key].(string)
		return strings.TrimSpace(s)
	}
	for _, key := range []string{"pg_password", "local_ldap_password", "ldap_password"} {
		host.RegisterSecret(word(key))
	}
	p.Destination = word("dst_hostname")
	p.Sample = strings.Trim(word("pg_password"), "*") == "" || word("pg_password") == "secure!password"
	if info, err := fs.Stat(host.Files, strings.TrimPrefix(file, "/")); err == nil {
		p.Public = info.Mode().Perm()&0o004 != 0
	}
	return p
}
