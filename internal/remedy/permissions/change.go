package permissions

import (
	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// A Change is the action that sets the owner, the group or the mode of files. An empty field is left as it is.
type Change struct {
	Targets []Target
	// Owner needs a Group.
	Owner, Group string
	// Mode has the syntax of chmod.
	Mode        string
	IsRecursive bool
	// TaskName names the playbook's task, if there is to be one. A task only sets the mode of one protected file,
	// and counts as done once the file has at least the permissions of Mode.
	TaskName string
}

// SetMode returns the change of one file's mode.
func SetMode(target Target, mode string) Change { return Change{Targets: []Target{target}, Mode: mode} }

// Remedy returns the sentence followed by the change, or the [Objection] to it.
func (c Change) Remedy(sentence checks.Remedy) checks.Remedy {
	if objection := Objection(c.Targets...); objection != nil {
		return objection
	}
	return sentence.Automate(c)
}

// Objection returns the remedy that takes the place of a change to targets behind a foreign link, or nil.
func Objection(targets ...Target) checks.Remedy {
	for _, target := range targets {
		if target.ForeignLink != "" {
			return checks.Fixf("Find out who made the link %s, and whether it should lead to %s, before you change "+
				"any owner or mode.", target.ForeignLink, target.Path).
				InspectHere("namei -l %s", target.ForeignLink).
				Or(checks.Fixf("Examine the links on this path before you change any owner or mode."))
		}
	}
	return nil
}

func (c Change) isProtected() bool {
	return !c.IsRecursive && xslices.All(c.Targets, func(target Target) bool { return target.IsProtected })
}

// Command implements [checks.Action]. It is empty without targets, and refused if there is an [Objection].
//
// Where another user could add a link, the command opens each file, verifies the path of the open file, and changes it
// through its descriptor. A test of the path alone would leave time to exchange it.
func (c Change) Command() shell.Command {
	paths := xslices.Map(c.Targets, func(target Target) string { return target.Path })
	switch {
	case len(paths) == 0:
		return shell.Command{}
	case Objection(c.Targets...) != nil:
		return shell.Refused
	case c.isProtected():
		return safecmd.Wrap(c.changeFile(shell.Commandf("%s", paths)))
	}

	loop := shell.Commandf("for file in %s", paths)
	change := c.changeFile(shell.Commandf("/dev/fd/3"))
	switch {
	case c.IsRecursive && c.Owner != "":
		change = c.handOverTree(shell.Commandf("/dev/fd/3/"), shell.Commandf(`"$file"`))
	case c.IsRecursive:
		loop = shell.Commandf("find -H %s -type d,f -print0 |\nwhile IFS= read -rd '' file", paths)
	}

	return safecmd.Wrap(shell.Commandf(`(%s; do
  exec 3< "$file" && test "$(realpath /dev/fd/3)" = "$file" ||
    { echo "$file is missing or behind a link" >&2; exit 1; }
  %s || exit
done)`, loop, change)).ByHand(c.byHand(paths)...)
}

// byHand returns the steps of a person, who looks for links first.
func (c Change) byHand(paths []string) []shell.Command {
	change := c.changeFile(shell.Commandf("%s", paths))
	switch {
	case c.IsRecursive && c.Owner != "":
		change = c.handOverTree(shell.Commandf("%s", paths), shell.Commandf("%s", paths))
	case c.IsRecursive:
		change = shell.Commandf("find %s -type d,f -exec %s +", paths, c.changeFile(shell.Commandf("{}")))
	}
	return []shell.Command{safecmd.StopIf("namei -l shows a symbolic link in a path below"), change}
}

func (c Change) changeFile(file shell.Command) shell.Command {
	var setOwner, setMode shell.Command
	if c.Owner != "" {
		setOwner = shell.Commandf("chown %s %s", c.Owner+":"+c.Group, file)
	} else if c.Group != "" {
		setOwner = shell.Commandf("chgrp %s %s", c.Group, file)
	}
	if c.Mode != "" {
		setMode = shell.Commandf("chmod %s %s", c.Mode, file)
	}
	return shell.Join(" && ", setOwner, setMode)
}

// handOverTree returns the commands for a directory and everything below it, given the paths that root and the new
// owner use for it. Root never runs "chmod -R", which before coreutils 9.5 follows a link that replaces a file
// while it runs.
func (c Change) handOverTree(forRoot, forOwner shell.Command) shell.Command {
	var setMode shell.Command
	if c.Mode != "" {
		setMode = shell.Commandf(`runuser -u %s -- chmod -R %s %s`, c.Owner, c.Mode, forOwner)
	}
	return shell.Join(" &&\n  ", shell.Commandf("chown -hR %s %s", c.Owner+":"+c.Group, forRoot), setMode)
}

// Automation implements [checks.AutomatableAction]. Ansible follows links, so an unprotected file needs a person.
func (c Change) Automation() checks.Automation {
	if c.TaskName == "" || !c.isProtected() {
		return checks.Automation{}
	}

	task := checks.Task{
		Name:   c.TaskName,
		Module: "ansible.builtin.file",
		Args:   map[string]checks.TaskValue{"path": checks.TaskText(c.Targets[0].Path), "mode": checks.TaskText(c.Mode)},
	}
	return checks.Automation{
		Tasks:    []checks.Task{task},
		DoneTest: shell.Commandf("find -H %s -maxdepth 0 -perm -%s | grep -q .", c.Targets[0].Path, c.Mode),
	}
}
