package machine

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"carbonio-check/checks"
)

// Most of Carbonio's commands start a JVM, and this is a busy mail server.
const (
	maxCarbonio    = 2        // at once
	carbonioOutput = 64 << 20 // bytes: 50,000 accounts and their replicas take a quarter
	carbonioNice   = 10
)

// What a login of the user zextras finds (carbonio-core, core/conf/zextras.bashrc).
var (
	zextrasPath = append([]string{
		"/opt/zextras/bin", "/opt/zextras/libexec", "/opt/zextras/common/lib/jvm/java/bin", "/opt/zextras/common/bin", "/opt/zextras/common/sbin",
	}, sbin...)
	zextrasEnv = []string{
		"HOME=/opt/zextras", "USER=zextras", "LOGNAME=zextras",
		"LC_ALL=C.UTF-8",      // names of accounts are not ASCII only
		"TERM=xterm-256color", // without one the CLI draws a progress line
		"JAVA_HOME=/opt/zextras/common/lib/jvm/java",
		"PERL5LIB=/opt/zextras/common/lib/perl5/x86_64-linux-gnu-thread-multi:/opt/zextras/common/lib/perl5/x86_64-linux-thread-multi:/opt/zextras/common/lib/perl5",
		"JYTHONPATH=/opt/zextras/common/lib/jylibs",
	}
)

// newZextras makes the [checks.Host.Zextras] of this machine.
func newZextras() checks.Command {
	slots := make(chan struct{}, maxCarbonio)
	return func(ctx context.Context, name string, args ...string) (string, error) {
		u, err := user.Lookup("zextras")
		if err != nil {
			return "", fmt.Errorf("%w: %w", err, fs.ErrNotExist)
		}
		credential, err := become(u, "carbonio commands run")
		if err != nil {
			return "", err
		}
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-ctx.Done():
			return "", fmt.Errorf("%s waited for other commands of Carbonio: %w", name, ctx.Err())
		}
		return runAs(ctx, account{path: zextrasPath, env: zextrasEnv, credential: credential, nice: carbonioNice, most: carbonioOutput}, name, args)
	}
}

// become is how to run a program as the user: root may, and the user itself need not.
func become(u *user.User, whatRuns string) (*syscall.Credential, error) {
	uid, uidErr := strconv.ParseUint(u.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(u.Gid, 10, 32)
	switch {
	case uidErr != nil || gidErr != nil:
		return nil, fmt.Errorf("the user %s has the IDs %s and %s", u.Username, u.Uid, u.Gid)
	case os.Getuid() == int(uid):
		return nil, nil
	case os.Getuid() != 0:
		return nil, fmt.Errorf("%s as %s: run carbonio-check as root (%w)", whatRuns, u.Username, fs.ErrPermission)
	}
	groups, err := u.GroupIds()
	if err != nil {
		return nil, err
	}
	out := &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	for _, g := range groups {
		if id, err := strconv.ParseUint(g, 10, 32); err == nil {
			out.Groups = append(out.Groups, uint32(id))
		}
	}
	return out, nil
}
