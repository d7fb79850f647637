package system

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"

	"carbonio-check/checks"
	"carbonio-check/platform"
)

var umaskLook = func() *look[mask] {
	l := of("umask", observeUmask)
	l.Root = "root's .bashrc is read"
	return l
}()

// A mask is a umask, and the file that sets it; without a file, none does.
type mask struct {
	Bits uint64 `json:"bits"`
	File string `json:"file,omitempty"`
	// Unread: root's own script, which has the last word, may not be read.
	Unread bool `json:"unread,omitempty"`
}

const rootScript = "/root/.bashrc"

// closes says whether other users cannot read what is created with it.
func (m mask) closes() bool { return m.Bits&0o005 != 0 }

var (
	pamUmask    = regexp.MustCompile(`(?m)^[ \t]*-?session\s[^#\n]*pam_umask\.so`)
	pamArgument = regexp.MustCompile(pamUmask.String() + `[^#\n]*\sumask=([0-7]{1,4})\b`)
	loginUmask  = regexp.MustCompile(`(?m)^[ \t]*UMASK[ \t]+([0-7]{1,4})\b`)
	shellUmask  = regexp.MustCompile(`(?m)^[ \t]*umask[ \t]+([0-7]{1,4})\b`)
	// interactive is the rest of a script, from where it returns unless a person types.
	interactive = regexp.MustCompile(`(?ms)^(?:\[ -z "\$PS1" \] && return|case \$- in).*`)
)

// observeUmask finds the umask of a command that root runs over SSH, as Ansible does.
// Our own umask would be that of a terminal, of sudo or of a service.
func observeUmask(_ context.Context, host checks.Host) (mask, error) {
	const defaults = "/etc/login.defs"
	sessions := []string{"/etc/pam.d/common-session", "/etc/pam.d/password-auth", "/etc/pam.d/postlogin", "/etc/pam.d/sshd"}
	scripts, err := startupScripts(host)
	if err != nil {
		return mask{}, err
	}
	var last mask
	texts := map[string]string{}
	for _, file := range slices.Concat([]string{defaults}, sessions, scripts) {
		switch texts[file], err = host.ReadFile(file); {
		case file == rootScript && errors.Is(err, fs.ErrPermission):
			last.Unread = true
		case err != nil && (file == defaults || !errors.Is(err, fs.ErrNotExist)):
			return mask{}, err
		}
	}
	set := func(file string, by *regexp.Regexp) {
		if all := by.FindAllStringSubmatch(interactive.ReplaceAllString(texts[file], ""), -1); all != nil {
			bits, _ := strconv.ParseUint(all[len(all)-1][1], 8, 16) // it matched
			last.Bits, last.File = bits, path.Join("/", file)
		}
	}
	for _, file := range sessions {
		if pamArgument.MatchString(texts[file]) {
			set(file, pamArgument)
		} else if pamUmask.MatchString(texts[file]) {
			set(defaults, loginUmask)
		}
	}
	for _, file := range scripts {
		set(file, shellUmask)
	}
	return last, nil
}

// startupScripts are those that bash reads when sshd starts it for a command. Only RHEL's
// /etc/bashrc goes on to profile.d then.
func startupScripts(host checks.Host) ([]string, error) {
	if rhel, err := host.Exists("/etc/bashrc"); !rhel {
		return []string{"/etc/bash.bashrc", rootScript}, err
	}
	profile, err := host.Glob("/etc/profile.d/*.sh")
	return slices.Concat([]string{"/etc/bashrc"}, profile, []string{rootScript}), err
}

func judgeUmask(s sight[mask]) checks.Finding {
	m := s.saw
	bits := fmt.Sprintf("%03o", m.Bits)
	switch {
	case m.Unread && !m.closes():
		return umask.Skip(s, s.Vantage, "the system's umask is right; only root can tell whether its .bashrc sets another")
	case m.File == "":
		return umask.Pass(s, s.Vantage, "neither PAM nor the shell's startup files change root's umask")
	case !m.closes():
		return umask.Pass(s, s.Vantage, "root's umask is %s", bits)
	}
	f := umask.Warn(s, s.Vantage, "root's umask is %s: services cannot read the files that the playbook writes without a mode", bits)
	if !m.Unread && s.scope.Node(s.Vantage).Has(platform.Database) && len(s.scope.Topology.With(platform.Database)) > 1 {
		f = umask.Fail(s, s.Vantage, "root's umask is %s: Patroni cannot read the configuration that the playbook writes", bits)
	}
	edit := fmt.Sprintf(`sed -i -E '/^\s*#/!s/(umask[[:space:]=]+)0*%o\b/\1022/I' %s     # until Carbonio is installed; holds from the next login`, m.Bits, m.File)
	return f.Got("%s in %s", bits, m.File).Want("022").WithRemedy(checks.RunHere(edit), m.File)
}
