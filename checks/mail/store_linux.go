package mail

import (
	"io/fs"
	"syscall"
	"time"
)

// statusChangeTime returns a file's ctime, or zero if it is unknown.
func statusChangeTime(info fs.FileInfo) time.Time {
	stat, known := info.Sys().(*syscall.Stat_t)
	if !known {
		return time.Time{}
	}
	return time.Unix(stat.Ctim.Unix())
}
