package mail

import (
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

func TestOwnerOfTheStore(t *testing.T) {
	// withStore returns a server whose mailstore has deferred all mail, and whose store was last changed so long ago.
	withStore := func(uid uint32, modified, changed time.Duration) mailServer {
		ctime := syscall.NsecToTimespec(time.Now().Add(-changed).UnixNano())
		return mailServer{
			log: recordedLog(t, "store_owned_by_root"),
			files: fstest.MapFS{
				"etc/passwd": {Data: []byte("zextras:x:997:997::/opt/zextras:/bin/bash\n")},
				storeDir[1:]: {Mode: fs.ModeDir | 0o755, ModTime: time.Now().Add(-modified), Sys: &syscall.Stat_t{Uid: uid, Ctim: ctime}},
			},
		}
	}

	mountPoint := withStore(0, day, time.Hour)
	mountPoint.files[storeDir[1:]+"/0"] = &fstest.MapFile{Mode: fs.ModeDir | 0o755, Sys: &syscall.Stat_t{Uid: 997}}

	runOutcomeTests(t, map[string]outcomeTest{
		"it belongs to root":        {withStore(0, day, time.Hour), "fail broken works", []string{"zextras cannot write to " + storeDir, "chown -hR"}},
		"only its mount point does": {mountPoint, "fail broken works", []string{"mailbox.log"}},
		"it was given back":         {withStore(997, day, -time.Minute), "warn not-seen works", []string{"postqueue -f"}},
		"it failed after that":      {withStore(997, day, time.Hour), "fail broken works", []string{"mailbox.log"}},
		"a new file is no repair":   {withStore(997, -time.Minute, -time.Minute), "fail broken works", nil},
		"it was changed, not back":  {withStore(0, day, -time.Minute), "fail broken works", nil},
	})
}
