package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"

	"golang.org/x/sys/unix"

	"carbonio-check/platform"
)

// These are the permission bits of one class of users: owner, group or others.
const (
	permissionRead   fs.FileMode = 0o4
	permissionSearch fs.FileMode = 0o1
)

// errNoAccess ends the walk along a path at the first entry that the user may not access.
var errNoAccess = errors.New("no access")

// ReadSecretFor is like [ReadSecret], but refuses a secret file that the user with the ID ownerUID cannot read. That
// user owns the configuration file that names the secret. The configuration also names the server to which the secret
// is sent, so without this restriction the user could steal any secret.
func ReadSecretFor(ref platform.SecretRef, ownerUID string) (string, error) {
	if ref.File == "" || IsTrustedUser(ownerUID) {
		return ReadSecret(ref)
	}
	if err := ref.Validate(); err != nil {
		return "", err
	}

	owner := lookupAccessingUser(ownerUID)
	var verified fs.FileInfo
	err := visitPathElements(ref.File, func(name string, info fs.FileInfo) error {
		if !owner.canAccess(name, info) {
			return errNoAccess
		}
		verified = info
		return nil
	})

	switch {
	case errors.Is(err, errNoAccess):
		return "", fmt.Errorf("the configuration belongs to %s, who cannot read %s; for the configuration, %s",
			usernameForUID(ownerUID), ref.File, adviceToCopyFile())
	case err != nil:
		return "", &fs.PathError{Op: "open", Path: ref.File, Err: err}
	}

	// Make sure that the opened file is the one whose permissions were verified, because the user may have replaced a
	// link on the path since then.
	return readSecretFile(ref.File, func(opened fs.FileInfo) error {
		if !os.SameFile(opened, verified) || OwnerUID(opened) != OwnerUID(verified) {
			return fmt.Errorf("%s was replaced while it was being read", ref.File)
		}
		return nil
	})
}

// An accessingUser is a user whose permission to read a file is tested.
type accessingUser struct {
	uid      string
	groupIDs []string
}

// lookupAccessingUser returns the user with the given ID. A user who is not in /etc/passwd has no groups.
func lookupAccessingUser(uid string) accessingUser {
	account, err := user.LookupId(uid)
	if err != nil {
		return accessingUser{uid: uid}
	}

	// The error is ignored, because a missing list of groups can only reduce the user's access.
	groupIDs, _ := account.GroupIds()
	return accessingUser{uid: uid, groupIDs: groupIDs}
}

// canAccess reports whether the user may search a directory, follow a link, or read a file.
func (u accessingUser) canAccess(name string, info fs.FileInfo) bool {
	switch {
	case info.Mode().Type() == fs.ModeSymlink:
		return true
	case info.IsDir():
		return u.permissions(name, info)&permissionSearch != 0
	}
	return u.permissions(name, info)&permissionRead != 0
}

// permissions returns the permission bits that apply to the user, in the lowest three bits.
func (u accessingUser) permissions(name string, info fs.FileInfo) fs.FileMode {
	mode := info.Mode().Perm()

	switch {
	case OwnerUID(info) == u.uid:
		return mode >> 6
	case slices.Contains(u.groupIDs, ownerGID(info)) && !hasACL(name):
		// The group bits are used only for a file without an ACL.
		// With an ACL they hold the most that any entry grants, which may be more than the group has (acl(5)).
		return mode >> 3
	}
	return mode
}

// hasACL reports whether a file has a POSIX access control list.
func hasACL(name string) bool {
	_, err := unix.Getxattr(name, "system.posix_acl_access", nil)
	return err == nil
}
