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

// A barrier is what keeps the user zextras from reading a file: the file, or a folder above it.
type barrier struct {
	File  string      `json:"file"`
	At    string      `json:"at"`
	Mode  fs.FileMode `json:"mode"`
	Owner string      `json:"owner"` // "0:0"
}

// readers are the programs that read a key and its certificate as zextras (carbonio-thirds,
// carbonio-nginx.service and carbonio-openldap.service). Postfix reads them as root.
var readers = map[use]string{deployment: "zmcertmgr", directory: "slapd", proxy: "nginx", domain: "nginx", renewed: "nginx"}

// barrierOf finds the first file that zextras cannot read; nil also where there is no such user.
func barrierOf(ctx context.Context, host checks.Host, names ...string) *barrier {
	user, exists := zextras(host)
	for _, name := range names {
		if !exists || name == "" {
			continue
		}
		if b := user.barrier(host.Files, name); b != nil && !granted(ctx, host, name) {
			return b
		}
	}
	return nil
}

// granted asks the kernel, where it can be asked: an ACL may allow what the modes do not.
func granted(ctx context.Context, host checks.Host, name string) bool {
	ctx, cancel := checks.WithTimeFraction(ctx, 0.5)
	defer cancel()
	if host.Zextras == nil {
		return false
	}
	_, err := host.Zextras(ctx, "test", "-r", name)
	return err == nil
}

// An account is the IDs of a user.
type account struct {
	uid  string
	gids []string
}

func zextras(host checks.Host) (a account, exists bool) {
	passwd, _ := host.ReadFile("etc/passwd") // without it there is no such user
	for line := range strings.Lines(passwd) {
		if f := strings.Split(line, ":"); len(f) > 3 && f[0] == "zextras" {
			a, exists = account{f[2], []string{f[3]}}, true
		}
	}
	groups, _ := host.ReadFile("etc/group")
	for line := range strings.Lines(groups) {
		if f := strings.Split(strings.TrimSuffix(line, "\n"), ":"); len(f) > 3 && slices.Contains(strings.Split(f[3], ","), "zextras") {
			a.gids = append(a.gids, f[2])
		}
	}
	return a, exists
}

// barrier looks at a file and at the folders above it; for a link, as certbot makes them, also at
// those above its target.
func (a account) barrier(files fs.FS, name string) *barrier {
	ways := []string{path.Join("/", name)}
	if target, err := fs.ReadLink(files, ways[0][1:]); path.IsAbs(target) {
		ways = append(ways, path.Clean(target))
	} else if err == nil {
		ways = append(ways, path.Join(path.Dir(ways[0]), target))
	}
	for _, way := range ways {
		for at := way; at != "/"; at = path.Dir(at) {
			info, err := fs.Stat(files, at[1:])
			if err != nil {
				continue
			}
			if owner, ok := info.Sys().(*syscall.Stat_t); ok && !a.may(info.Mode(), owner) {
				return &barrier{name, at, info.Mode(), fmt.Sprintf("%d:%d", owner.Uid, owner.Gid)}
			}
		}
	}
	return nil
}

// may says whether the user may read a file, or enter a folder.
func (a account) may(mode fs.FileMode, owner *syscall.Stat_t) bool {
	bit := fs.FileMode(0o4)
	if mode.IsDir() {
		bit = 0o1
	}
	switch {
	case strconv.Itoa(int(owner.Uid)) == a.uid:
		bit <<= 6
	case slices.Contains(a.gids, strconv.Itoa(int(owner.Gid))):
		bit <<= 3
	}
	return mode&bit != 0
}
