package machine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"carbonio-check/checks"
)

// pluginFolders are where the packages of Ubuntu and of RHEL put Nagios plugins.
var pluginFolders = []string{"/usr/lib/nagios/plugins", "/usr/lib64/nagios/plugins"}

// plugin is the [checks.Host.Plugin] of this machine.
func plugin(username string) checks.Command {
	return func(ctx context.Context, name string, args ...string) (string, error) {
		u, err := pluginUser(username)
		if err != nil {
			return "", fmt.Errorf("%s was not run: %w", name, err)
		}
		who := account{
			path: slices.Concat(sbin, pluginFolders), most: maxOutput,
			env: []string{"LC_ALL=C", "HOME=" + u.HomeDir, "USER=" + u.Username, "LOGNAME=" + u.Username},
		}
		if who.credential, err = become(u, name+" runs"); err != nil {
			return "", err
		}
		if who.credential == nil {
			who.path = append(filepath.SplitList(os.Getenv("PATH")), who.path...)
		}
		program, err := locate(name, who.path)
		if err != nil {
			return "", err
		}
		if err := Protected(program, u.Uid); err != nil {
			return "", fmt.Errorf("%s was not run: %w", name, err)
		}
		out, err := execute(ctx, who, program, name, args)
		return out, plainly(program, u, err)
	}
}

// pluginUser is the user of that name; without a name, ours.
func pluginUser(name string) (*user.User, error) {
	if name == "" {
		if u, err := user.Current(); err == nil {
			return u, nil
		}
		id := strconv.Itoa(os.Getuid()) // as in a container, it has no name
		return &user.User{Uid: id, Gid: strconv.Itoa(os.Getgid()), Username: id, HomeDir: "/"}, nil
	}
	u, err := user.Lookup(name)
	if errors.Is(err, user.UnknownUserError(name)) {
		return nil, fmt.Errorf("there is no user %s in /etc/passwd", name)
	}
	return u, err
}

// locate is the first file of that name. Unlike [find] it takes one that we may not execute:
// another user may, and a script that lacks its chmod +x is installed all the same.
func locate(name string, path []string) (string, error) {
	if filepath.IsAbs(name) {
		return name, nil
	}
	for _, dir := range path {
		file := filepath.Join(dir, name)
		if info, err := os.Stat(file); err == nil && !info.IsDir() && filepath.IsAbs(dir) {
			return file, nil
		}
	}
	return "", fmt.Errorf("%s: %w", name, fs.ErrNotExist)
}

// plainly says why a program that exists gave no exit status, where the kernel's words mislead.
func plainly(program string, u *user.User, err error) error {
	switch exit, ended := errors.AsType[*exec.ExitError](err); {
	case ended:
		return fmt.Errorf("%s was ended by a signal: %s", program, exit.Sys().(syscall.WaitStatus).Signal())
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the interpreter of %s is missing: check its #! line, also for a Windows line ending", program)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is neither a program for this machine nor a script with a #! line", program)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is not executable for %s: %w", program, u.Username, fs.ErrPermission)
	}
	return err
}
