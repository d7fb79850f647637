//go:build !linux

package mail

import (
	"io/fs"
	"time"
)

// statusChangeTime returns zero, because Carbonio runs only on Linux.
func statusChangeTime(fs.FileInfo) time.Time { return time.Time{} }
