package machine

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"slices"
	"strconv"
	"syscall"

	"carbonio-check/checks"
)

// VerifyProtected returns an error if an untrusted user could change the file, either by writing to it or by
// replacing a directory or link on its path. The trusted users are root, the current user, the user who called
// sudo, and the users whose IDs are given.
func VerifyProtected(file string, trustedUIDs ...string) error {
	if !path.IsAbs(file) {
		workDir, err := os.Getwd()
		if err != nil {
			return err
		}
		// path.Join would remove "..", which changes the meaning of a path that contains a link.
		file = workDir + "/" + file
	}

	checked := protectionCheckingFS{
		ReadLinkFS:  os.DirFS("/").(fs.ReadLinkFS),
		trustedUIDs: append([]string{"0", strconv.Itoa(os.Getuid()), os.Getenv("SUDO_UID")}, trustedUIDs...),
	}
	_, err := chrootFS{checked}.resolveLinks(file, finalLinkFollow)
	return err
}

// A protectionCheckingFS is a file system whose Lstat fails for any entry that an untrusted user could change.
type protectionCheckingFS struct {
	fs.ReadLinkFS
	trustedUIDs []string
}

func (p protectionCheckingFS) Lstat(name string) (fs.FileInfo, error) {
	info, err := p.ReadLinkFS.Lstat(name)
	if err != nil {
		return nil, err
	}
	name = path.Join("/", name)

	ownerUID := strconv.Itoa(int(info.Sys().(*syscall.Stat_t).Uid))
	if !slices.Contains(p.trustedUIDs, ownerUID) {
		return nil, fmt.Errorf("%s belongs to another user, %s", name, usernameForUID(ownerUID))
	}

	if !isWritableByOthers(info.Mode()) {
		return info, nil
	}
	if !checks.IsShellSafe(name) {
		return nil, fmt.Errorf("%q is writable by group or others: it needs chmod go-w", name)
	}
	return nil, fmt.Errorf("%s is writable by group or others: chmod go-w %[1]s", name)
}

// isWritableByOthers reports whether the mode lets users other than the owner change a file or replace its entries.
func isWritableByOthers(mode fs.FileMode) bool {
	switch {
	case mode.Type() == fs.ModeSymlink:
		// The permissions of a symbolic link have no effect.
		return false
	case mode.IsDir() && mode&fs.ModeSticky != 0:
		// In a sticky directory such as /tmp, only the owner of an entry may replace it.
		return false
	}

	// This also covers an ACL, because the group bits then hold the most that the ACL grants.
	return mode&0o022 != 0
}

// usernameForUID returns the name of the user with the given ID, or the ID itself if the user has no name.
func usernameForUID(uid string) string {
	if account, err := user.LookupId(uid); err == nil {
		return account.Username
	}
	return uid
}
