package fix

// This file makes the playbook's tasks edit the target of a symbolic link. Ansible's modules follow a link themselves,
// but their backup of it fails on ext4 with "chattr failed" (seen with ansible-core 2.14).

import (
	"io/fs"
	"path"
	"strings"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

// ReadLinkTarget returns the absolute path of the file that a symbolic link leads to, or "" if name is no link.
// A probe records it for [RedirectTasks].
func ReadLinkTarget(host checks.Host, name string) string {
	const maxLinks = 8

	target := ""
	for range maxLinks {
		next, err := fs.ReadLink(host.Files, strings.TrimPrefix(name, "/"))
		if err != nil {
			break
		}
		if !path.IsAbs(next) {
			next = path.Join(path.Dir(name), next)
		}
		name = path.Clean(next)
		target = name
	}
	return target
}

// RedirectTasks makes the remedy's tasks that edit link edit target instead. It changes the tasks in place, and does
// nothing if target is empty.
func RedirectTasks(remedy checks.Remedy, link, target string) {
	if !path.IsAbs(target) || !shell.IsPlain(target) {
		return
	}

	for _, step := range remedy {
		if step.Automation == nil {
			continue
		}
		for _, task := range step.Automation.Tasks {
			for _, argument := range []string{"path", "dest"} {
				if task.Args[argument] == checks.TaskText(link) {
					task.Args[argument] = checks.TaskText(target)
				}
			}
		}
	}
}
