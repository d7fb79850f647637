package certificate

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"carbonio-check/checks"
)

// A fileAccessDenial is a file or directory whose permissions keep the user zextras from reading a file.
type fileAccessDenial struct {
	// File is the file that zextras cannot read.
	File string `json:"file"`
	// DeniedAt is the path with the restrictive permissions, either the file itself or a directory above it.
	DeniedAt string      `json:"at"`
	Mode     fs.FileMode `json:"mode"`
	// Owner is the numeric user and group, such as "0:0".
	Owner string `json:"owner"`
}

// nonRootProgramsByPurpose maps a certificate's purpose to the program that reads the certificate and its key as the
// user zextras. See carbonio-nginx.service and carbonio-openldap.service in carbonio-thirds. Postfix reads its files as
// root.
var nonRootProgramsByPurpose = map[certPurpose]string{
	purposeToBeDeployed: "zmcertmgr",
	purposeLDAP:         "slapd",
	purposeProxy:        "nginx",
	purposeMailDomain:   "nginx",
	purposeCertbot:      "nginx",
}

// findAccessDenial returns the first file that the user zextras cannot read, with the path whose permissions deny
// access. It returns nil if zextras can read every file, or if that user does not exist.
func findAccessDenial(ctx context.Context, host checks.Host, files ...string) *fileAccessDenial {
	user, exists := lookupZextrasUser(host)
	if !exists {
		return nil
	}

	for _, file := range files {
		if file == "" {
			continue
		}
		if barrier := user.findAccessDenial(host.Files, file); barrier != nil && !canZextrasRead(ctx, host, file) {
			return barrier
		}
	}
	return nil
}

// canZextrasRead reports whether "test -r" succeeds as the user zextras. An ACL may grant access that the mode denies.
func canZextrasRead(ctx context.Context, host checks.Host, file string) bool {
	if host.Zextras == nil {
		return false
	}

	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()

	_, err := host.Zextras(ctx, "test", "-r", file)
	return err == nil
}

// A userAccount holds the user ID and the group IDs of a Unix user.
type userAccount struct {
	uid  string
	gids []string
}

func lookupZextrasUser(host checks.Host) (user userAccount, exists bool) {
	// If /etc/passwd cannot be read, the user counts as missing.
	passwd, _ := host.ReadFile("etc/passwd")
	for line := range strings.Lines(passwd) {
		if fields := strings.Split(line, ":"); len(fields) > 3 && fields[0] == "zextras" {
			user = userAccount{uid: fields[2], gids: []string{fields[3]}}
			exists = true
		}
	}

	groups, _ := host.ReadFile("etc/group")
	for line := range strings.Lines(groups) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), ":")
		if len(fields) > 3 && slices.Contains(strings.Split(fields[3], ","), "zextras") {
			user.gids = append(user.gids, fields[2])
		}
	}
	return user, exists
}

// findAccessDenial returns the file or parent directory whose mode denies the user access, or nil if there is none.
// For a symbolic link, such as those that certbot creates, it examines the link's target and the directories above both.
func (u userAccount) findAccessDenial(files fs.FS, file string) *fileAccessDenial {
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
			if stat, ok := info.Sys().(*syscall.Stat_t); ok && !u.canAccess(info.Mode(), stat) {
				owner := fmt.Sprintf("%d:%d", stat.Uid, stat.Gid)
				return &fileAccessDenial{File: file, DeniedAt: current, Mode: info.Mode(), Owner: owner}
			}
		}
	}
	return nil
}

// canAccess reports whether the mode lets the user read a file, or enter a directory.
func (u userAccount) canAccess(mode fs.FileMode, stat *syscall.Stat_t) bool {
	bit := fs.FileMode(0o4)
	if mode.IsDir() {
		bit = 0o1
	}

	switch {
	case strconv.Itoa(int(stat.Uid)) == u.uid:
		bit <<= 6
	case slices.Contains(u.gids, strconv.Itoa(int(stat.Gid))):
		bit <<= 3
	}
	return mode&bit != 0
}
