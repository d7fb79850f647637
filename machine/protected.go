package machine

import (
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"carbonio-check/checks"
	"carbonio-check/checks/shell"
	"carbonio-check/internal/read/localuser"
	"carbonio-check/internal/read/searchpath"
)

const (
	rootUID = "0"
	// carbonioDir holds Carbonio's own files. Its services depend on their owners and permissions,
	// so no message may advise changing them.
	carbonioDir = "/opt/zextras"
)

// VerifyProtected returns an error if an untrusted user could change the file, either by writing to it or by
// replacing a directory or link on its path. The trusted users are root, the current user, and the users whose IDs
// are given. Unless the current user is root, that user's private group may write too. The error says how to proceed.
func VerifyProtected(file string, trustedUIDs ...string) error {
	privateGID := sync.OnceValue(findPrivateGID)

	return visitPathElements(file, func(name string, info fs.FileInfo) error {
		if owner := OwnerUID(info); !IsTrustedUser(owner, trustedUIDs...) {
			return &untrustedOwnerError{cause: &searchpath.ExposedError{Path: name, Owner: usernameForUID(owner)}}
		}
		if isWritableByOthers(name, info, privateGID) {
			return writableByOthersError(name)
		}
		return nil
	})
}

// IsTrustedUser reports whether the user is root, the current user, or one of trustedUIDs.
func IsTrustedUser(uid string, trustedUIDs ...string) bool {
	return uid == rootUID || uid == strconv.Itoa(os.Getuid()) || slices.Contains(trustedUIDs, uid)
}

// SudoCallerUID returns the ID of the user who started this program through sudo, or "" if sudo was not used.
//
// That user is not trusted in general, because sudo may allow the user only one fixed command line, as is usual for a
// monitoring agent. The user is trusted only for a configuration file that the user owns, because the owner of that
// file already decides which commands run.
func SudoCallerUID() string { return os.Getenv("SUDO_UID") }

// OwnerUID returns the ID of the user who owns a file of this machine.
func OwnerUID(info fs.FileInfo) string {
	return strconv.FormatUint(uint64(info.Sys().(*syscall.Stat_t).Uid), 10)
}

func ownerGID(info fs.FileInfo) string {
	return strconv.FormatUint(uint64(info.Sys().(*syscall.Stat_t).Gid), 10)
}

// An untrustedOwnerError reports that a file, or a directory or link on its path, belongs to an untrusted user.
// It does not advise chown, because the owner may need the file.
type untrustedOwnerError struct {
	cause *searchpath.ExposedError
	// isProgram is set if the file is a command configured under "site:", or its interpreter.
	// The error can then advise running the command as the file's owner.
	isProgram bool
}

func (e *untrustedOwnerError) Error() string {
	advice := adviceToCopyFile()
	if e.isProgram {
		advice = adviceForProgramOf(e.cause.Owner)
	}
	return fmt.Sprintf("%s; %s", e.cause, advice)
}

func (e *untrustedOwnerError) Unwrap() error { return e.cause }

// writableByOthersError returns the error for a file or directory that group or others may write to.
func writableByOthersError(name string) error {
	switch {
	case strings.HasPrefix(name+"/", carbonioDir+"/"):
		return fmt.Errorf("%w; %s", &searchpath.ExposedError{Path: name}, adviceToCopyFile())
	case !shell.IsPlain(name):
		return fmt.Errorf("%w; remove that permission with chmod go-w", &searchpath.ExposedError{Path: strconv.Quote(name)})
	}
	return fmt.Errorf("%w; run chmod go-w %s", &searchpath.ExposedError{Path: name}, name)
}

// adviceToCopyFile returns the advice to use a copy of an untrusted file, for a file whose owner and permissions must
// stay as they are.
func adviceToCopyFile() string {
	if os.Getuid() == 0 {
		return "use a copy that is owned by root, in a directory owned by root"
	}
	return "use a copy that you own, in a directory that you own"
}

// adviceForProgramOf returns the advice for a site command whose program or interpreter belongs to an untrusted user.
func adviceForProgramOf(owner string) string {
	if os.Getuid() == 0 {
		return "set user: " + owner + " for this command, or " + adviceToCopyFile()
	}
	return adviceToCopyFile()
}

// visitPathElements calls visit for each directory and link on the way to file, and for the file itself.
// It follows links, and returns the first error.
func visitPathElements(file string, visit func(name string, info fs.FileInfo) error) error {
	if !path.IsAbs(file) {
		workDir, err := os.Getwd()
		if err != nil {
			return err
		}
		// path.Join would remove "..", which changes the meaning of a path that contains a link.
		file = workDir + "/" + file
	}

	files := lstatCallbackFS{ReadLinkFS: os.DirFS("/").(fs.ReadLinkFS), visit: visit}
	_, err := chrootFS{files}.resolveLinks(file, finalLinkFollow)
	return err
}

// A lstatCallbackFS is a file system whose Lstat passes each entry to visit, and fails if visit does.
type lstatCallbackFS struct {
	fs.ReadLinkFS
	visit func(name string, info fs.FileInfo) error
}

func (v lstatCallbackFS) Lstat(name string) (fs.FileInfo, error) {
	info, err := v.ReadLinkFS.Lstat(name)
	if err != nil {
		return nil, err
	}
	return info, v.visit(path.Join("/", name), info)
}

// isWritableByOthers reports whether users other than the owner and the current user can change a file, or replace the
// files in a directory.
func isWritableByOthers(name string, info fs.FileInfo, privateGID func() string) bool {
	switch mode := info.Mode(); {
	case mode.Type() == fs.ModeSymlink:
		// The permissions of a symbolic link have no effect.
		return false
	case mode.IsDir() && mode&fs.ModeSticky != 0:
		// In a sticky directory such as /tmp, only the owner of an entry may replace it.
		return false
	case mode&0o002 != 0:
		return true
	case mode&0o020 != 0:
		// The group's write bit is also set if an access control list (ACL) lets any further user write.
		return ownerGID(info) != privateGID() || hasACL(name)
	}
	return false
}

// findPrivateGID returns the ID of the group that has only the current user, or "". Ubuntu and RHEL give each user such
// a group, and so often a umask of 002. Root has none here, because system programs may run with root's group.
func findPrivateGID() string {
	if os.Getuid() == 0 {
		return ""
	}
	return localuser.PrivateGID(checks.Host{Files: os.DirFS("/")}, strconv.Itoa(os.Getuid()))
}

// usernameForUID returns the name of the user with the given ID, or the ID itself if the user has no name.
func usernameForUID(uid string) string {
	if account, err := user.LookupId(uid); err == nil {
		return account.Username
	}
	return uid
}

// InheritedSearchPath returns the directories of this process's PATH in which programs are looked up. They are needed
// to find the administrator's own Ansible, which is often in a virtual environment. For root, it leaves out each
// directory to which another user could add a program.
func InheritedSearchPath() []string {
	if os.Getuid() != 0 {
		return filepath.SplitList(os.Getenv("PATH"))
	}

	searched, _ := searchpath.Split(func(dir string) error { return VerifyProtected(dir) })

	// The result is never nil, which fleet.Play would take to mean the whole PATH.
	return append([]string{}, searched...)
}
