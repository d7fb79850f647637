package machine

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
)

// Protected is an error for a file that somebody could change who is not root, our own user, the
// one who called sudo, or one of the users with these IDs: by writing to it, or by replacing a
// folder or a link on the way to it.
func Protected(file string, users ...string) error {
	if !path.IsAbs(file) {
		here, err := os.Getwd()
		if err != nil {
			return err
		}
		file = here + "/" + file // not cleaned: after a link, .. leads elsewhere
	}
	trusted := append([]string{"0", strconv.Itoa(os.Getuid()), os.Getenv("SUDO_UID")}, users...)
	_, err := chroot{wary{os.DirFS("/").(fs.ReadLinkFS), trusted}}.walk(strings.Split(file, "/"), follow)
	return err
}

// A wary file system refuses to describe what others than the trusted users may change.
type wary struct {
	fs.ReadLinkFS
	trusted []string // by ID
}

func (w wary) Lstat(name string) (fs.FileInfo, error) {
	info, err := w.ReadLinkFS.Lstat(name)
	if err != nil {
		return nil, err
	}
	name = path.Join("/", name)
	switch mode, owner := info.Mode(), strconv.Itoa(int(info.Sys().(*syscall.Stat_t).Uid)); {
	case !slices.Contains(w.trusted, owner):
		if u, err := user.LookupId(owner); err == nil {
			owner = u.Username
		}
		return nil, fmt.Errorf("%s belongs to another user, %s", name, owner)
	case mode.Type() == fs.ModeSymlink: // its permissions mean nothing
	case mode.IsDir() && mode&fs.ModeSticky != 0: // as in /tmp, only its owner may replace an entry
	case mode&0o022 != 0: // with an ACL, the bits of the group are the most that it grants
		if !checks.IsShellSafe(name) {
			return nil, fmt.Errorf("%q is writable by group or others: it needs chmod go-w", name)
		}
		return nil, fmt.Errorf("%s is writable by group or others: chmod go-w %[1]s", name)
	}
	return info, nil
}
