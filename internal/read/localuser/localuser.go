// Package localuser reads /etc/passwd and /etc/group, and tells from owners and modes whether a user can read a file.
// If one of those two files cannot be read, it counts as empty.
package localuser

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
)

const (
	usersPath  = "/etc/passwd"
	groupsPath = "/etc/group"
)

// These are the positions of fields in /etc/passwd and /etc/group.
const (
	nameField         = 0
	idField           = 2
	primaryGroupField = 3 // in /etc/passwd
	membersField      = 3 // in /etc/group
)

// A User is an entry of /etc/passwd. Its IDs are decimal numbers, as in that file.
type User struct {
	UID string
	// GID is the primary group.
	GID       string
	otherGIDs []string
}

// Find returns the user with the given name.
func Find(host checks.Host, name string) (user User, found bool) {
	fields := findEntry(host, usersPath, nameField, name)
	if fields == nil {
		return User{}, false
	}

	user = User{UID: fields[idField], GID: fields[primaryGroupField]}
	for _, group := range readEntries(host, groupsPath) {
		if slices.Contains(strings.Split(group[membersField], ","), name) {
			user.otherGIDs = append(user.otherGIDs, group[idField])
		}
	}
	return user, true
}

// Name returns the name of the user with the given ID, or "" if there is none.
func Name(host checks.Host, uid string) string { return findName(host, usersPath, uid) }

// GroupName returns the name of the group with the given ID, or "" if there is none.
func GroupName(host checks.Host, gid string) string { return findName(host, groupsPath, gid) }

// PrivateGID returns the ID of the user's private group, or "" if there is none. That group has the user's name and no
// other member, not even one whose primary group it is.
func PrivateGID(host checks.Host, uid string) string {
	name := Name(host, uid)
	group := findEntry(host, groupsPath, nameField, name)
	if group == nil {
		return ""
	}
	gid := group[idField]

	// Several entries may have the same ID.
	for _, entry := range readEntries(host, groupsPath) {
		if members := entry[membersField]; entry[idField] == gid && members != "" && members != name {
			return ""
		}
	}
	for _, entry := range readEntries(host, usersPath) {
		if entry[primaryGroupField] == gid && entry[idField] != uid {
			return ""
		}
	}
	return gid
}

func findName(host checks.Host, file, id string) string {
	if fields := findEntry(host, file, idField, id); fields != nil {
		return fields[nameField]
	}
	return ""
}

// findEntry returns the fields of the first entry that has the value in a field, or nil.
func findEntry(host checks.Host, file string, field int, value string) []string {
	for _, fields := range readEntries(host, file) {
		if fields[field] == value {
			return fields
		}
	}
	return nil
}

func readEntries(host checks.Host, file string) [][]string {
	content, _ := host.ReadFile(file)

	var entries [][]string
	for line := range strings.Lines(content) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) > membersField {
			entries = append(entries, fields)
		}
	}
	return entries
}

// A Barrier is a file or a directory whose owner and mode keep a user out.
type Barrier struct {
	Path     string
	Mode     fs.FileMode
	UID, GID string
}

// FindBarrier returns the file if the user cannot read it, or else the nearest directory above it that the user cannot
// enter. For a symbolic link, such as those that certbot creates, it examines the link's target and the directories
// above both. It does not see access control lists, which may grant what a mode denies.
func (u User) FindBarrier(files fs.FS, file string) (barrier Barrier, found bool) {
	absolute := path.Join("/", file)
	paths := []string{absolute}
	if target, err := fs.ReadLink(files, absolute[1:]); err == nil {
		if !path.IsAbs(target) {
			target = path.Join(path.Dir(absolute), target)
		}
		paths = []string{path.Dir(absolute), path.Clean(target)}
	}

	for _, start := range paths {
		for current := start; current != "/"; current = path.Dir(current) {
			info, err := fs.Stat(files, current[1:])
			if err != nil {
				continue
			}
			stat, hasOwner := info.Sys().(*syscall.Stat_t)
			if !hasOwner {
				continue
			}

			barrier = Barrier{Path: current, Mode: info.Mode(), UID: strconv.Itoa(int(stat.Uid)), GID: strconv.Itoa(int(stat.Gid))}
			if !u.canPass(barrier) {
				return barrier, true
			}
		}
	}
	return Barrier{}, false
}

// canPass reports whether the mode lets the user read the file, or enter the directory.
func (u User) canPass(file Barrier) bool {
	bit := fs.FileMode(0o4)
	if file.Mode.IsDir() {
		bit = 0o1
	}

	switch {
	case file.UID == u.UID:
		bit <<= 6
	case file.GID == u.GID, slices.Contains(u.otherGIDs, file.GID):
		bit <<= 3
	}
	return file.Mode&bit != 0
}
