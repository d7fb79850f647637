package machine

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"
	"time"

	"carbonio-check/checks"
)

const (
	// zextrasUsername is the user as whom Carbonio's commands run.
	zextrasUsername = "zextras"
	// maxConcurrentCarbonioCommands is low because most of Carbonio's commands start a JVM on a busy mail server.
	maxConcurrentCarbonioCommands = 2
	// carbonioNiceness is the nice value of Carbonio's commands, which keeps them from slowing the mail server down.
	carbonioNiceness = 10
	// maxCarbonioOutputBytes limits the output of a Carbonio command. A list of 50,000 accounts and their replicas
	// takes a quarter of it.
	maxCarbonioOutputBytes = 64 << 20
)

// zextrasSearchPath is the PATH of a login shell of the user zextras (carbonio-core, core/conf/zextras.bashrc).
var zextrasSearchPath = append([]string{
	"/opt/zextras/bin",
	"/opt/zextras/libexec",
	"/opt/zextras/common/lib/jvm/java/bin",
	"/opt/zextras/common/bin",
	"/opt/zextras/common/sbin",
}, systemBinDirs...)

// zextrasEnv is the environment of a login shell of the user zextras (carbonio-core, core/conf/zextras.bashrc).
var zextrasEnv = []string{
	"HOME=/opt/zextras",
	"USER=zextras",
	"LOGNAME=zextras",
	// The locale is UTF-8 because account names may contain characters outside ASCII.
	"LC_ALL=C.UTF-8",
	// Without TERM, the Carbonio CLI draws a progress line into its output.
	"TERM=xterm-256color",
	"JAVA_HOME=/opt/zextras/common/lib/jvm/java",
	"PERL5LIB=/opt/zextras/common/lib/perl5/x86_64-linux-gnu-thread-multi:" +
		"/opt/zextras/common/lib/perl5/x86_64-linux-thread-multi:" +
		"/opt/zextras/common/lib/perl5",
	"JYTHONPATH=/opt/zextras/common/lib/jylibs",
}

// A streamingCommand runs a program and copies its standard output to a writer.
type streamingCommand = func(ctx context.Context, stdout io.Writer, name string, args ...string) error

// newZextrasCommands returns the [checks.Host.Zextras] and the [checks.Host.StreamZextras] of this machine.
// They share one limit on concurrent commands.
func newZextrasCommands(guard *mountGuard) (checks.Command, streamingCommand) {
	run := newZextrasRunner(zextrasUsername)

	stream := func(ctx context.Context, stdout io.Writer, name string, args ...string) error {
		started := time.Now()
		err := guard.checkProgram(ctx, name, zextrasSearchPath)
		if err == nil {
			err = run(ctx, stdout, name, args...)
		}
		logCommand(ctx, zextrasUsername, name, args, started, err)
		return err
	}
	capture := func(ctx context.Context, name string, args ...string) (string, error) {
		return captureOutput(name, maxCarbonioOutputBytes, func(stdout io.Writer) error {
			return stream(ctx, stdout, name, args...)
		})
	}
	return capture, stream
}

// newZextrasRunner returns a command that runs a program as a user, with the environment of zextras.
func newZextrasRunner(username string) streamingCommand {
	slots := make(chan struct{}, maxConcurrentCarbonioCommands)

	return func(ctx context.Context, stdout io.Writer, name string, args ...string) error {
		zextras, err := user.Lookup(username)
		if err != nil {
			return fmt.Errorf("%w: %w", err, fs.ErrNotExist)
		}
		credential, err := credentialForUser(zextras, "Carbonio's commands run")
		if err != nil {
			return err
		}

		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-ctx.Done():
			return fmt.Errorf("%s timed out waiting for other Carbonio commands: %w", name, ctx.Err())
		}

		programPath, err := findExecutable(name, zextrasSearchPath)
		if err != nil {
			return err
		}
		environment := runEnvironment{searchPath: zextrasSearchPath, env: zextrasEnv, credential: credential, nice: carbonioNiceness}
		return streamProgram(ctx, environment, stdout, programPath, name, args)
	}
}

// credentialForUser returns the user and group IDs that are needed to run a program as the given account. It returns
// nil if the account is the current user. Only root can switch users, so any other user gets an error. The parameter
// purpose is the start of that error's message, such as "check_disk runs".
func credentialForUser(account *user.User, purpose string) (*syscall.Credential, error) {
	uid, uidErr := strconv.ParseUint(account.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(account.Gid, 10, 32)
	switch {
	case uidErr != nil || gidErr != nil:
		return nil, fmt.Errorf("the user %s has an invalid user ID (%s) or group ID (%s)", account.Username, account.Uid, account.Gid)
	case os.Getuid() == int(uid):
		return nil, nil
	case os.Getuid() != 0:
		return nil, fmt.Errorf("%s as %s, so carbonio-check must run as root (%w)", purpose, account.Username, fs.ErrPermission)
	}

	groupIDs, err := account.GroupIds()
	if err != nil {
		return nil, err
	}

	credential := &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	for _, groupID := range groupIDs {
		if id, err := strconv.ParseUint(groupID, 10, 32); err == nil {
			credential.Groups = append(credential.Groups, uint32(id))
		}
	}
	return credential, nil
}
