package managed

import (
	"context"
	"slices"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
)

// editedFiles holds patterns for the existing text files that fixes edit.
var editedFiles = []string{
	"/etc/hosts", "/etc/hostname", "/etc/nsswitch.conf", "/etc/resolv.conf", "/etc/cloud/cloud.cfg", "/etc/cloud/cloud.cfg.d/*.cfg",
	"/etc/fstab",
	"/etc/chrony.conf", "/etc/chrony.d/*", "/etc/chrony/chrony.conf", "/etc/chrony/*.d/*",
	"/etc/ntp.conf", "/etc/ntpsec/ntp.conf", "/etc/openntpd/ntpd.conf",
	"/etc/systemd/timesyncd.conf", "/etc/systemd/timesyncd.conf.d/*",
	"/etc/apt/sources.list", "/etc/apt/sources.list.d/*", "/etc/apt/apt.conf", "/etc/apt/apt.conf.d/*",
	"/etc/yum.repos.d/*", "/etc/dnf/dnf.conf", "/etc/dnf/automatic.conf",
	"/etc/default/locale", "/etc/locale.conf", "/etc/locale.gen", "/etc/environment",
	"/etc/selinux/config", "/etc/iptables/rules.v4", "/etc/sysconfig/iptables",
	"/etc/haproxy/haproxy.cfg", "/opt/kafka/config/server.properties", "/etc/janus/janus.jcfg",
	"/etc/habeat/habeat.yml", "/etc/hamon/habeat.yml",
	"/etc/login.defs", "/etc/*bashrc", "/root/.bashrc", "/etc/sudoers", "/etc/sudoers-rs",
	"/etc/pam.d/common-session", "/etc/pam.d/password-auth", "/etc/pam.d/postlogin", "/etc/pam.d/sshd",
}

// maxFilesPerPattern limits how many files of one directory are read.
const maxFilesPerPattern = 256

// Files maps the path of each managed file to the name of its tool.
type Files map[string]string

// Observe returns the managed files among those that fixes edit. A symbolic link is listed together with its target,
// because a fix may name either. A file that cannot be read is left to the check that needs it.
func Observe(ctx context.Context, host checks.Host) (Files, error) {
	files := Files{}
	for _, pattern := range editedFiles {
		names, _ := host.Glob(pattern)
		for _, name := range names[:min(len(names), maxFilesPerPattern)] {
			if ctx.Err() != nil {
				return files, ctx.Err()
			}

			content, _ := host.ReadFile(name)
			tool := FindManager(content)
			if tool == "" {
				continue
			}

			files["/"+name] = tool
			if target := fix.ReadLinkTarget(host, "/"+name); target != "" {
				files[target] = tool
			}
		}
	}
	return files, nil
}

// WithKnownTools returns the files with [UnknownTool] in place of any other text that a stored observation may hold.
func (f Files) WithKnownTools() Files {
	known := Files{}
	for file, tool := range f {
		known[file] = UnknownTool
		if slices.Contains(knownTools, tool) {
			known[file] = tool
		}
	}
	return known
}

// Edit returns a command as an action that declares the files that it writes. It serves a change that needs no type of
// its own.
func Edit(command shell.Command, paths ...string) checks.FileAction { return edit{command, paths} }

type edit struct {
	command shell.Command
	paths   []string
}

// Command implements [checks.Action].
func (e edit) Command() shell.Command { return safecmd.Wrap(e.command) }

// Writes implements [checks.FileAction].
func (e edit) Writes() []string { return e.paths }
