package hosts

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/checks/fix"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var permissionsCheck = &checks.Check{
	ID:       "hosts.permissions",
	Title:    "All users can read /etc/hosts",
	Headline: checks.Headline{Problem: "services can't read /etc/hosts", Repair: "/etc/hosts is readable again"},
	Why: "If only root can read /etc/hosts, Carbonio's services cannot resolve the names in it, because they do not " +
		"run as root. " +
		"Tests that you run as root still succeed.",
	Manual:  "ls -lL /etc/hosts\nrunuser -u nobody -- head -1 /etc/hosts",
	Remedy:  checks.Fixf("Make /etc/hosts readable by all users.").Do(makeHostsReadable(permissions.Target{})),
	Sources: []platform.Source{cite.ManPage("hosts", 5)},
	Probes:  []checks.AnyProbe{permissionsProbe},
}

var permissionsProbe = checks.NewLocalProbe("permissions", observePermissions)

// permissionsData describes whether ordinary users can read /etc/hosts.
type permissionsData struct {
	Missing bool        `json:"missing,omitempty"`
	Mode    fs.FileMode `json:"mode"`
	// Target is set if the mode keeps ordinary users out.
	Target permissions.Target `json:"target,omitzero"`
	// ClosedDir is a directory above the file, or above the target of its link, that ordinary users cannot enter.
	ClosedDir string `json:"closed_dir,omitempty"`
	// RestrictingRule is the file of systemd-tmpfiles that makes /etc/hosts unreadable at boot, if there is one.
	RestrictingRule string `json:"restricting_rule,omitempty"`
}

const (
	readableByOthers   fs.FileMode = 0o004
	searchableByOthers fs.FileMode = 0o001
)

func observePermissions(_ context.Context, host checks.Host) (permissionsData, error) {
	info, err := fs.Stat(host.Files, hostsPath[1:])
	if errors.Is(err, fs.ErrNotExist) {
		return permissionsData{Missing: true}, nil
	}
	if err != nil {
		return permissionsData{}, err
	}

	data := permissionsData{Mode: info.Mode().Perm(), RestrictingRule: findRestrictingRule(host)}
	if data.Mode&readableByOthers == 0 {
		data.Target = permissions.Observe(host.Files, hostsPath)
	}
	if target := fix.ReadLinkTarget(host, hostsPath); target != "" {
		data.ClosedDir = findClosedDir(host, target)
	}
	return data, nil
}

// findClosedDir returns a directory above the file that ordinary users cannot enter, or "".
func findClosedDir(host checks.Host, file string) string {
	for dir := path.Dir(file); dir != "/"; dir = path.Dir(dir) {
		if info, err := fs.Stat(host.Files, dir[1:]); err == nil && info.Mode()&searchableByOthers == 0 {
			return dir
		}
	}
	return ""
}

// tmpfilesRulePattern captures the mode in a line of tmpfiles.d(5) that sets the mode of /etc/hosts.
var tmpfilesRulePattern = lazyregexp.New(`(?m)^\s*[fzZ]\S*\s+/etc/hosts\s+~?([0-7]{3,4})\b`)

// findRestrictingRule returns the administrator's file in tmpfiles.d that makes /etc/hosts unreadable, or "".
// It ignores the files that it cannot read.
func findRestrictingRule(host checks.Host) string {
	files, _ := host.Glob("etc/tmpfiles.d/*.conf")
	for _, file := range files {
		content, _ := host.ReadFile(file)
		if match := tmpfilesRulePattern.FindStringSubmatch(content); match != nil {
			if mode, err := strconv.ParseUint(match[1], 8, 32); err == nil && fs.FileMode(mode)&readableByOthers == 0 {
				return "/" + file
			}
		}
	}
	return ""
}

func judgePermissions(result checks.LocalResult[permissionsData]) checks.Finding {
	data, hasData := result.Data()

	var changeRule checks.Remedy
	if data.RestrictingRule != "" {
		changeRule = checks.Fixf("Remove the rule that sets the permissions of /etc/hosts from %s.", data.RestrictingRule)
	}

	switch {
	case !hasData:
		return permissionsCheck.UnknownFromProbe(result, hostsPath)
	case data.Missing:
		return permissionsCheck.Skip(result, hostsPath, "/etc/hosts does not exist")

	case data.Mode&readableByOthers == 0:
		mode := strconv.FormatUint(uint64(data.Mode), 8)
		return permissionsCheck.Fail(result, hostsPath, "/etc/hosts has mode %s, so Carbonio's services cannot read it", mode).
			Got("%s", mode).
			Want("644").
			WithRemedy(makeHostsReadable(data.Target).Remedy(checks.Fixf("Make /etc/hosts readable by all users.")).Then(changeRule))

	case data.ClosedDir != "":
		return permissionsCheck.Fail(result, hostsPath,
			"/etc/hosts is a link to a file in %s, which Carbonio's services cannot access", data.ClosedDir).
			WithRemedy(checks.Fixf("Replace the symbolic link /etc/hosts with a copy of its target file, and make the " +
				"copy readable by all users."))

	case data.RestrictingRule != "":
		return permissionsCheck.Fail(result, hostsPath,
			"%s will make /etc/hosts unreadable to Carbonio's services at the next boot", data.RestrictingRule).
			WithRemedy(changeRule)
	}
	return permissionsCheck.Pass(result, hostsPath, "all users can read /etc/hosts")
}

// makeHostsReadable returns the action that lets all users read /etc/hosts. The target may be zero.
func makeHostsReadable(target permissions.Target) permissions.Change {
	change := permissions.SetMode(cmp.Or(target, permissions.SystemFile(hostsPath)), "a+r")
	change.TaskName = "Make /etc/hosts readable by all users"
	return change
}
