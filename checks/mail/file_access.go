package mail

// This file tells from owners and modes whether a local user can read a file.

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
)

// These are the positions of fields in /etc/passwd and /etc/group.
const (
	nameField         = 0
	idField           = 2
	primaryGroupField = 3 // in /etc/passwd
	membersField      = 3 // in /etc/group
)

// accountFile holds the lines of /etc/passwd or /etc/group, split into fields.
type accountFile [][]string

// readAccountFile returns the entries of the file, or none if it cannot be read.
func readAccountFile(host checks.Host, name string) accountFile {
	content, _ := host.ReadFile(name)

	var entries accountFile
	for line := range strings.Lines(content) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) > membersField {
			entries = append(entries, fields)
		}
	}
	return entries
}

// nameOf returns the name that belongs to an ID, or the ID itself if it has none.
func (f accountFile) nameOf(id string) string {
	for _, fields := range f {
		if fields[idField] == id {
			return fields[nameField]
		}
	}
	return id
}

// localUser is a user in /etc/passwd. Its IDs are decimal numbers, as in that file.
type localUser struct {
	uid          string
	primaryGroup string // primaryGroup is the name of the group.
	groupIDs     []string
}

// findLocalUser returns the user with the given name.
func findLocalUser(host checks.Host, name string) (user localUser, found bool) {
	users := readAccountFile(host, "/etc/passwd")
	i := slices.IndexFunc(users, func(fields []string) bool { return fields[nameField] == name })
	if i < 0 {
		return localUser{}, false
	}

	groups := readAccountFile(host, "/etc/group")
	gid := users[i][primaryGroupField]
	user = localUser{uid: users[i][idField], primaryGroup: groups.nameOf(gid), groupIDs: []string{gid}}
	for _, fields := range groups {
		if slices.Contains(strings.Split(fields[membersField], ","), name) {
			user.groupIDs = append(user.groupIDs, fields[idField])
		}
	}
	return user, true
}

// ownerIDs returns the IDs of the user and the group that own a file.
func ownerIDs(info fs.FileInfo) (uid, gid string, known bool) {
	stat, known := info.Sys().(*syscall.Stat_t)
	if !known {
		return "", "", false
	}
	return strconv.FormatUint(uint64(stat.Uid), 10), strconv.FormatUint(uint64(stat.Gid), 10), true
}

// closedPath is a file or a directory whose owner and mode keep a user out.
type closedPath struct {
	Path        string `json:"path"`
	IsDirectory bool   `json:"is_directory,omitempty"`
	Owner       string `json:"owner"`
	Group       string `json:"group"`
	Mode        string `json:"mode"` // Mode is in octal, such as "0640".
}

// findClosedPath returns the file if its mode does not let the user read it, or else the nearest directory above it
// that the user cannot enter. It does not see access control lists.
func (u localUser) findClosedPath(host checks.Host, file string) (closed closedPath, found bool) {
	const readBit, enterBit = 0o4, 0o1

	for name := path.Clean(file); path.IsAbs(name) && name != "/"; name = path.Dir(name) {
		info, err := fs.Stat(host.Files, name[1:])
		if err != nil {
			continue
		}
		uid, gid, known := ownerIDs(info)

		granted := info.Mode().Perm()
		if uid == u.uid {
			granted >>= 6
		} else if slices.Contains(u.groupIDs, gid) {
			granted >>= 3
		}

		needed := fs.FileMode(readBit)
		if info.IsDir() {
			needed = enterBit
		}
		if known && granted&needed == 0 {
			return closedPath{
				Path:        name,
				IsDirectory: info.IsDir(),
				Owner:       readAccountFile(host, "/etc/passwd").nameOf(uid),
				Group:       readAccountFile(host, "/etc/group").nameOf(gid),
				Mode:        fmt.Sprintf("%04o", info.Mode().Perm()),
			}, true
		}
	}
	return closedPath{}, false
}
