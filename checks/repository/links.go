package repository

import (
	"io/fs"
	"path"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
)

// readLinkTarget returns the absolute path to which a symbolic link leads, or "" if the file is no link.
func readLinkTarget(host checks.Host, file string) string {
	const maxLinks = 8

	resolved := ""
	for range maxLinks {
		target, err := fs.ReadLink(host.Files, file[1:])
		if err != nil {
			break
		}
		if !path.IsAbs(target) {
			target = path.Join(path.Dir(file), target)
		}
		file = path.Clean(target)
		resolved = file
	}
	return resolved
}

// withLinkTargets changes the findings' tasks to edit the target of a source file that is a symbolic link, and returns
// the findings. Ansible fails to make a backup of a link.
func (n nodeSources) withLinkTargets(findings []checks.Finding) []checks.Finding {
	for _, finding := range findings {
		for _, step := range finding.Remedy {
			if step.Automation == nil {
				continue
			}
			for _, task := range step.Automation.Tasks {
				n.replaceLinkArguments(task)
			}
		}
	}
	return findings
}

func (n nodeSources) replaceLinkArguments(task checks.Task) {
	for _, file := range n.Files {
		for _, argument := range []string{"path", "dest"} {
			if file.LinkTarget != "" && shell.IsPlain(file.LinkTarget) && task.Args[argument] == checks.TaskText(file.Path) {
				task.Args[argument] = checks.TaskText(file.LinkTarget)
			}
		}
	}
}
