package mail

import (
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"carbonio-check/internal/model/mark"

	"github.com/stretchr/testify/assert"
)

func TestOwnerOfTheStore(t *testing.T) {
	// withStore returns a server whose mailstore has deferred all mail, and whose store was last changed so long ago.
	withStore := func(modified, changed time.Duration) mailServer {
		ctime := syscall.NsecToTimespec(time.Now().Add(-changed).UnixNano())
		return mailServer{
			log: recordedLog(t, "store_owned_by_root"),
			files: fstest.MapFS{
				storeDir[1:]: {Mode: fs.ModeDir | 0o755, ModTime: time.Now().Add(-modified), Sys: &syscall.Stat_t{Ctim: ctime}},
			},
		}
	}

	onlyIncoming := withStore(day, day)
	onlyIncoming.files[storeDir[1:]+"/incoming"] = withStore(day, -time.Minute).files[storeDir[1:]]

	runOutcomeTests(t, map[string]outcomeTest{
		"it was given back":            {withStore(day, -time.Minute), "warn not-seen works", []string{string(mark.HasWaitingMail)}},
		"one directory was given back": {onlyIncoming, "warn not-seen works", []string{string(mark.HasWaitingMail)}},
		"it failed after that":         {withStore(day, time.Hour), "fail broken works", []string{"mailbox.log"}},
		"a new file is no repair":      {withStore(-time.Minute, -time.Minute), "fail broken works", nil},
	})

	failure := withStore(day, time.Hour).check(t)[1]
	assert.Contains(t, failure.Needs, mailstoreCheck.Ref(storeTarget("mta1.example.com")))
}
