package system

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/internal/judge/pernode"
	"carbonio-check/internal/model/cite"
	"carbonio-check/internal/remedy/fixtext"
	"carbonio-check/internal/remedy/managed"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/lazyregexp"
	"carbonio-check/platform"
)

var umaskCheck = &checks.Check{
	ID:       "system.umask",
	Title:    "Root's umask lets services read the files that Carbonio's installer creates",
	Headline: checks.Headline{Problem: "root's umask is too strict", Repair: "root's umask is suitable"},
	Why: "With a strict umask such as 027, services cannot read some of the files that Carbonio's installer creates. " +
		"These include Patroni's configuration and the repository key.",
	Manual: "ssh root@svc1.example.com umask     # 0022",
	Remedy: checks.Fixf("Find where root's umask is set, and change it to 022 until Carbonio is installed.").
		InspectHere("grep -ri umask /etc/login.defs /etc/pam.d /etc/profile.d /etc/*bashrc /root/.bashrc"),
	Sources: []platform.Source{
		platform.SourceHAPlaybook.WithDetail("install_patroni"),
		platform.SourceInstallPlaybook.WithDetail("set-zextras-repos"),
		cite.ManPage("pam_umask", 8),
	},
	Phases: preinstallPhases,
	Probes: []checks.AnyProbe{umaskProbe},
}

var umaskProbe = func() *checks.LocalProbe[umaskData] {
	probe := checks.NewLocalProbe("umask", observeUmask)
	probe.Root = "root's .bashrc is read"
	return probe
}()

// umaskData is root's umask and the file that sets it.
type umaskData struct {
	Bits uint64 `json:"bits"`
	// File is the path of the file that sets the umask. It is empty if no file does.
	File string `json:"file,omitempty"`
	// BashrcDenied is set if the probe may not read root's .bashrc, which can override every other umask setting.
	BashrcDenied bool `json:"unread,omitempty"`
}

// deniesAccessToOthers reports whether the umask keeps other users from reading new files or entering new directories.
func (d umaskData) deniesAccessToOthers() bool { return d.Bits&0o005 != 0 }

const (
	rootBashrcPath = "/root/.bashrc"
	loginDefsPath  = "/etc/login.defs"
)

// pamSessionPaths are the PAM files that may load pam_umask for an SSH session.
var pamSessionPaths = []string{
	"/etc/pam.d/common-session", "/etc/pam.d/password-auth", "/etc/pam.d/postlogin", "/etc/pam.d/sshd",
}

var (
	pamUmaskModulePattern   = lazyregexp.New(`(?m)^[ \t]*-?session\s[^#\n]*pam_umask\.so`)
	pamUmaskArgumentPattern = lazyregexp.New(pamUmaskModulePattern.String() + `[^#\n]*\sumask=([0-7]{1,4})\b`)
	loginDefsUmaskPattern   = lazyregexp.New(`(?m)^[ \t]*UMASK[ \t]+([0-7]{1,4})\b`)
	shellUmaskPattern       = lazyregexp.New(`(?m)^[ \t]*umask[ \t]+([0-7]{1,4})\b`)

	// interactiveShellSectionPattern matches the last part of a startup script, which only an interactive shell
	// reaches.
	interactiveShellSectionPattern = lazyregexp.New(`(?ms)^(?:\[ -z "\$PS1" \] && return|case \$- in).*`)
)

// observeUmask returns the umask of a command that root runs over SSH, as Ansible does.
//
// It reads PAM's configuration and bash's startup files, because this process has inherited its own umask from a
// terminal, sudo or a service. It misses a umask that sudoers sets or that is written in letters.
func observeUmask(_ context.Context, host checks.Host) (umaskData, error) {
	scripts, err := bashStartupScripts(host)
	if err != nil {
		return umaskData{}, err
	}

	var data umaskData
	contents := map[string]string{}
	for _, file := range slices.Concat([]string{loginDefsPath}, pamSessionPaths, scripts) {
		contents[file], err = host.ReadFile(file)
		switch {
		case file == rootBashrcPath && errors.Is(err, fs.ErrPermission):
			data.BashrcDenied = true
		case err != nil && (file == loginDefsPath || !errors.Is(err, fs.ErrNotExist)):
			return umaskData{}, err
		}
	}

	// The files are applied in the order of a login, so the last umask wins.
	apply := func(file string, pattern *lazyregexp.Regexp) {
		if bits, ok := findLastUmask(contents[file], pattern); ok {
			data.Bits = bits
			data.File = path.Join("/", file)
		}
	}
	for _, file := range pamSessionPaths {
		if pamUmaskArgumentPattern.MatchString(contents[file]) {
			apply(file, pamUmaskArgumentPattern)
		} else if pamUmaskModulePattern.MatchString(contents[file]) {
			apply(loginDefsPath, loginDefsUmaskPattern)
		}
	}
	for _, file := range scripts {
		apply(file, shellUmaskPattern)
	}
	return data, nil
}

// findLastUmask returns the last umask that pattern captures in content. It ignores the part for interactive shells.
func findLastUmask(content string, pattern *lazyregexp.Regexp) (bits uint64, ok bool) {
	matches := pattern.FindAllStringSubmatch(interactiveShellSectionPattern.ReplaceAllString(content, ""), -1)
	if matches == nil {
		return 0, false
	}

	// Parsing cannot fail, because the patterns capture at most four octal digits.
	bits, _ = strconv.ParseUint(matches[len(matches)-1][1], 8, 16)
	return bits, true
}

// bashStartupScripts returns the scripts that bash reads when sshd starts bash to run a command. The scripts in
// /etc/profile.d are included only on RHEL, where /etc/bashrc reads them.
func bashStartupScripts(host checks.Host) ([]string, error) {
	hasRHELBashrc, err := host.Exists("/etc/bashrc")
	if !hasRHELBashrc {
		return []string{"/etc/bash.bashrc", rootBashrcPath}, err
	}

	profileScripts, err := host.Glob("/etc/profile.d/*.sh")
	return slices.Concat([]string{"/etc/bashrc"}, profileScripts, []string{rootBashrcPath}), err
}

// judgeUmask returns a warning for a restrictive umask, or a failure if the node will run Patroni. If the umask looks
// right but root's .bashrc could not be read, the check is skipped, because that file may override the umask.
func judgeUmask(result pernode.Result[umaskData]) checks.Finding {
	node, data := result.Vantage, result.Data
	octal := fmt.Sprintf("%03o", data.Bits)

	switch {
	case data.BashrcDenied && !data.deniesAccessToOthers():
		return umaskCheck.Skip(result, node,
			"the system umask is correct, but checking /root/.bashrc requires root privileges")
	case data.File == "":
		return umaskCheck.Pass(result, node, "neither PAM nor the shell's startup files change root's umask")
	case !data.deniesAccessToOthers():
		return umaskCheck.Pass(result, node, "root's umask is %s", octal)
	}

	finding := umaskCheck.Warn(result, node,
		"root's umask is %s instead of 022, so services cannot read some files that Carbonio's installer creates", octal)
	runsPatroni := result.Scope.Node(node).Has(platform.ComponentDatabase) &&
		len(result.Scope.Topology.NodesWith(platform.ComponentDatabase)) > 1
	if runsPatroni && !data.BashrcDenied {
		finding = umaskCheck.Fail(result, node,
			"root's umask is %s instead of 022, so Patroni cannot read the configuration that Carbonio's installer creates", octal)
	}

	relax := safecmd.Edit(data.File, `sed -E -i --follow-symlinks '/^\s*#/!s/(umask[[:space:]=]+)0*%o\b/\1022/I' %s`, data.Bits, data.File)
	relax = fixtext.AsEdits(relax, checks.Edit{Path: data.File, Remark: "replace the umask " + octal + " with 022"})
	remedy := checks.Fixf("If your security policy allows it, set the umask to 022 until Carbonio is installed, and log " +
		"in again. With this umask, everyone can read the files that the affected users create.").
		Do(managed.Edit(relax, data.File))
	return finding.Got("%s in %s", octal, data.File).Want("022").WithRemedy(remedy)
}
