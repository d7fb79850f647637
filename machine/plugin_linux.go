package machine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"syscall"

	"carbonio-check/checks"
)

// newPluginCommand returns a command that runs a plugin, which is a program that the administrator has configured, as
// the named user. It implements [checks.Host.Plugin]. The command refuses a program that an untrusted user could have
// changed. The trusted users are root, the current user, the named user and the users in trustedUIDs.
func newPluginCommand(username string, trustedUIDs ...string) checks.Command {
	return func(ctx context.Context, name string, args ...string) (string, error) {
		account, err := lookupPluginUser(username)
		if err != nil {
			return "", fmt.Errorf("%s was not run: %w", name, err)
		}
		search := newPluginSearch(append([]string{account.Uid}, trustedUIDs...))
		environment, err := pluginEnvironment(account, name, search.dirs)
		if err != nil {
			return "", err
		}

		programPath, err := search.findPlugin(name)
		if err != nil {
			return "", err
		}
		if err := verifyProgramIsTrusted(programPath, search); err != nil {
			return "", fmt.Errorf("%s was not run: %w", name, err)
		}

		output, err := runProgram(ctx, environment, programPath, name, args)
		return output, search.explainMissingCommand(explainPluginError(programPath, account, err))
	}
}

// lookupPluginUser returns the user with the given name, or the current user if the name is empty.
func lookupPluginUser(username string) (*user.User, error) {
	if username == "" {
		return currentUser(), nil
	}

	account, err := user.Lookup(username)
	if errors.Is(err, user.UnknownUserError(username)) {
		return nil, fmt.Errorf("the user %s does not exist in /etc/passwd", username)
	}
	return account, err
}

// currentUser returns the user of this process. If that user has no name, as in some containers,
// its ID serves as the name.
func currentUser() *user.User {
	if account, err := user.Current(); err == nil {
		return account
	}

	uid := strconv.Itoa(os.Getuid())
	return &user.User{Uid: uid, Gid: strconv.Itoa(os.Getgid()), Username: uid, HomeDir: "/"}
}

// pluginEnvironment returns the environment in which a plugin runs as account.
func pluginEnvironment(account *user.User, pluginName string, searchPath []string) (runEnvironment, error) {
	credential, err := credentialForUser(account, pluginName+" runs")
	if err != nil {
		return runEnvironment{}, err
	}

	return runEnvironment{
		searchPath:     searchPath,
		env:            []string{"LC_ALL=C", "HOME=" + account.HomeDir, "USER=" + account.Username, "LOGNAME=" + account.Username},
		credential:     credential,
		maxOutputBytes: maxCommandOutputBytes,
	}, nil
}

// explainPluginError returns a clearer error for a plugin that exists but gave no exit status.
// The kernel's errors mislead here: a missing interpreter, for example, is reported as "no such file".
func explainPluginError(programPath string, account *user.User, err error) error {
	if exitErr, ok := errors.AsType[*exec.ExitError](err); ok {
		return fmt.Errorf("%s was terminated by a signal: %s", programPath, exitErr.Sys().(syscall.WaitStatus).Signal())
	}

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return missingInterpreterError(programPath)
	case errors.Is(err, syscall.ENOEXEC):
		return fmt.Errorf("%s is neither a program for this machine nor a script with a #! line", programPath)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is not executable for %s: %w", programPath, account.Username, fs.ErrPermission)
	}
	return err
}
