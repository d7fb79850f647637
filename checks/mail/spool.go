package mail

import (
	"context"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/checks/carbonio"
	"carbonio-check/internal/model/programs"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/remedy/safecmd"
	"carbonio-check/internal/x/xslices"
)

// defaultMailOwner is the user that Postfix's daemons run as, unless the parameter mail_owner names another.
const defaultMailOwner = "postfix"

// writtenQueueDirs are the directories of the spool in which Postfix creates or removes files to move mail.
var writtenQueueDirs = []string{
	maildropQueueName, incomingQueueName, activeQueueName, deferredQueueName, holdQueueName, "defer", "bounce",
}

// queueDirPath returns the path of a directory of the spool, in the form that checks.Host.Files needs.
func queueDirPath(name string) string { return strings.TrimPrefix(spoolDir, "/") + "/" + name }

// findUnwritableQueueDirs returns the queue directories whose owner and mode keep Postfix out.
// It returns nil if that cannot be determined.
func findUnwritableQueueDirs(ctx context.Context, host checks.Host) []string {
	if len(findQueueDirsClosedTo(host, defaultMailOwner)) == 0 {
		return nil
	}

	parameters, err := carbonio.PostfixParameters(ctx, host, "mail_owner")
	if err != nil {
		return nil
	}
	return findQueueDirsClosedTo(host, parameters["mail_owner"])
}

// findQueueDirsClosedTo returns the queue directories that a local user certainly cannot read and write.
func findQueueDirsClosedTo(host checks.Host, user string) []string {
	return xslices.Map(findDirsClosedTo(host, user, xslices.Map(writtenQueueDirs, queueDirPath)), path.Base)
}

// findDirsClosedTo returns the directories that a local user certainly cannot read and write.
func findDirsClosedTo(host checks.Host, user string, dirs []string) []string {
	account, found := localuser.Find(host, user)
	if !found {
		return nil
	}

	return xslices.Filter(dirs, func(dir string) bool {
		info, err := fs.Stat(host.Files, strings.TrimPrefix(dir, "/"))
		if err != nil {
			return false
		}
		stat, known := info.Sys().(*syscall.Stat_t)
		if !known {
			return false
		}

		grantsAll := func(bits fs.FileMode) bool { return info.Mode()&bits == bits }
		if strconv.Itoa(int(stat.Uid)) == account.UID {
			return !grantsAll(0o700)
		}
		// The bits of the group may stand for an access control list that admits the user.
		return !grantsAll(0o070) && !grantsAll(0o007)
	})
}

// spoolOwnersRemedy returns the steps that restore the owners in the whole spool. Postfix does not start while any of its
// directories has another one. The source is systemd-tmpfile.conf of Postfix in carbonio-thirds. The group has rights only
// in maildrop and public, which need postdrop.
func spoolOwnersRemedy(system checks.OS) checks.Remedy {
	queues := permissions.Change{
		Targets:     []permissions.Target{{Path: spoolDir}, {Path: "/opt/zextras/data/postfix/data"}},
		Owner:       defaultMailOwner,
		Group:       "postdrop",
		Mode:        "u+rwX",
		IsRecursive: true,
	}
	top := permissions.Change{Targets: []permissions.Target{{Path: spoolDir}, {Path: spoolDir + "/pid"}}, Owner: "root", Group: "root"}

	return checks.Fixf("Look at the owners of the queue directories, and at Postfix's errors.").
		InspectHere("ls -l %s/\ngrep -E 'postfix/.*(fatal|Permission denied)' %s | tail", spoolDir, programs.MailLog).
		Then(checks.Fixf("Give all queues and their messages back to the user postfix, and restart Postfix.").
			RunHere("%s", safecmd.Chain(queues.Command(), top.Command(), programs.Postfix.RecoverCommand(system))))
}
