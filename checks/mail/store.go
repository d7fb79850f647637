package mail

// This file looks at the message store of a mailstore on the MTA's own node. The mailstore's reply is the same for every
// fault, and the most common one, a restore that has left the files to root, shows in the store's directories.

import (
	"io/fs"
	"time"

	"carbonio-check/checks"
	"carbonio-check/internal/remedy/permissions"
	"carbonio-check/internal/x/xslices"
)

const (
	storeDir  = "/opt/zextras/store"
	storeUser = "zextras"
)

// writtenStoreDirs are the directories in which the mailbox creates files for a new message (Volume.java in
// carbonio-mailbox). It needs to write to the store itself only to create them.
var writtenStoreDirs = []string{storeDir + "/incoming", storeDir + "/0"}

// storeState is what the directories of the message store show.
type storeState struct {
	// ClosedDir is the first directory to which the mailbox cannot write, if there is one.
	ClosedDir string `json:"closed_dir,omitempty"`
	// Target is where the path of the store leads. It is set with ClosedDir.
	Target permissions.Target `json:"target,omitzero"`
	// Changed is when the owner or the mode of the store was last set.
	Changed time.Time `json:"changed,omitzero"`
}

func readStoreState(host checks.Host) storeState {
	dirs := xslices.Filter(writtenStoreDirs, func(dir string) bool {
		_, err := fs.Stat(host.Files, dir[1:])
		return err == nil
	})
	if len(dirs) == 0 {
		dirs = []string{storeDir}
	}
	if closed := findDirsClosedTo(host, storeUser, dirs); len(closed) > 0 {
		return storeState{ClosedDir: closed[0], Target: permissions.Observe(host.Files, storeDir)}
	}

	info, err := fs.Stat(host.Files, storeDir[1:])
	if err != nil {
		return storeState{}
	}

	// A new file in the directory changes both times, and chown only the status.
	if changed := statusChangeTime(info); changed.After(info.ModTime()) {
		return storeState{Changed: changed.UTC()}
	}
	return storeState{}
}

func closedStoreRemedy(node string, store storeState) checks.Remedy {
	change := permissions.Change{
		Targets:     []permissions.Target{store.Target.Or(storeDir)},
		Owner:       storeUser,
		Group:       storeUser,
		Mode:        "u+rwX",
		IsRecursive: true,
	}
	return change.Remedy(checks.Fixf("Give the message store back to the user zextras. Postfix then retries the deferred mail.")).
		OnNode(node)
}
