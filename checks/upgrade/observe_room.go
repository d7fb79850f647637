package upgrade

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"syscall"
	"time"

	"carbonio-check/checks"
)

// room is what the upgrade writes on a node, and the space for it.
type room struct {
	Disks []disk `json:"disks"`
	// Small are /boot and /var/log, where they are file systems of their own.
	Small  []disk `json:"small,omitempty"`
	Backup disk   `json:"backup"` // of /bck
	// Saves is what the playbook copies there, in bytes.
	Saves uint64 `json:"saves"`
	// Dumped is when the directory was dumped last, to where the playbook or the manual do;
	// zero where there is no dump.
	Dumped time.Time `json:"dumped,omitzero"`
	Dump   string    `json:"dump,omitempty"`
}

// A disk is the file system that holds a path.
type disk struct {
	Path string `json:"path"`
	Free uint64 `json:"free"` // bytes
}

const directoryData = "opt/zextras/data/ldap/mdb/db/data.mdb"

func observeRoom(ctx context.Context, host checks.Host, _ checks.Target[checks.NoParams]) (room, error) {
	var r room
	for _, p := range []string{"/", "/opt/zextras", "/var"} {
		usage, err := host.Machine.Usage(ctx, p)
		if errors.Is(err, fs.ErrNotExist) && p != "/" {
			continue // a node of Kafka alone has no /opt/zextras
		} else if err != nil {
			return r, err
		}
		r.Disks = append(r.Disks, disk{p, usage.Free})
	}
	r.Backup = disk{"/bck", r.Disks[0].Free}
	if there, _ := host.Exists("bck"); there { // else it is made in /
		usage, err := host.Machine.Usage(ctx, "/bck")
		if err != nil {
			return r, err
		}
		r.Backup.Free = usage.Free
	}
	var smallErr, dumpErr, err error
	r.Small, smallErr = smallDisks(ctx, host)
	r.Dump, r.Dumped, dumpErr = newestDump(host)
	r.Saves, err = saved(host)
	return r, cmp.Or(smallErr, dumpErr, err)
}

// smallDisks tells a file system from the one above it by its size.
func smallDisks(ctx context.Context, host checks.Host) ([]disk, error) {
	var out []disk
	for _, p := range []string{"/boot", "/var/log"} {
		usage, err := host.Machine.Usage(ctx, p)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		above, aboveErr := host.Machine.Usage(ctx, path.Dir(p))
		if err = cmp.Or(err, aboveErr); err != nil {
			return out, err
		}
		if usage.Total != above.Total {
			out = append(out, disk{p, usage.Free})
		}
	}
	return out, nil
}

// saved is the size of what the playbook copies to /bck: the configuration and, of a
// directory server, two copies of its dump, which is no larger than the database.
func saved(host checks.Host) (uint64, error) {
	total := uint64(0)
	err := eachFile(host, []string{"opt/zextras/conf", "opt/zextras/common/conf", "etc/zextras", "etc/carbonio"}, func(_ string, d fs.DirEntry) {
		if info, err := d.Info(); err == nil { // else it was removed meanwhile
			total += allocated(info)
		}
	})
	if err != nil {
		return total, err
	}
	info, err := fs.Stat(host.Files, directoryData)
	if errors.Is(err, fs.ErrNotExist) {
		return total, nil
	} else if err != nil {
		return total, err
	}
	return total + 2*allocated(info), nil
}

// allocated is what a file takes of its disk: LMDB's is as long as it may ever become.
func allocated(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Blocks) * 512
	}
	return uint64(info.Size())
}

// newestDump finds the last dump of the directory.
func newestDump(host checks.Host) (file string, at time.Time, err error) {
	names, err := host.Glob("bck/*/ldap.bak")
	for _, name := range append(names, "tmp/ldap.bak") {
		info, statErr := fs.Stat(host.Files, name)
		switch {
		case errors.Is(statErr, fs.ErrPermission):
			err = statErr
		case statErr == nil && info.Size() > 0 && info.ModTime().After(at):
			file, at = path.Join("/", name), info.ModTime().UTC()
		}
	}
	return file, at, err
}
